package zones

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/alerttest"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

func keyOf(o client.Object) types.NamespacedName { return client.ObjectKeyFromObject(o) }

// setKey changes the Secret of a key.
func (s *fixture) setKey(name string, key stack.TSIGKey) {
	s.Helper()
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: s.ns, Name: name}}
	change(s, secret, func(o *corev1.Secret) {
		o.Data = map[string][]byte{"name": []byte(key.Name), "algorithm": []byte(key.Algorithm), "secret": []byte(key.Secret)}
	})
}

// The newer DNSZone reports the conflict, and takes over when the older one is deleted.
func TestOlderDuplicateZoneWins(t *testing.T) {
	s := newFixture(t)
	a := s.primary("a")
	old := s.dnszone("old", s.zone)
	s.create(old, s.dnsrecord("old", "old", "A", "192.0.2.1"))
	s.awaitCondition(old, v1alpha1.Ready, "True Serving")

	time.Sleep(time.Until(old.CreationTimestamp.Add(1100 * time.Millisecond))) // creation timestamps have a resolution of one second
	young := s.dnszone("young", s.zone)
	record := s.dnsrecord("young", "young", "A", "192.0.2.2")
	s.create(young, record)
	s.awaitCondition(young, v1alpha1.Accepted, "False DuplicateZone")
	s.awaitCondition(record, v1alpha1.Ready, "False ZoneNotReady")
	s.awaitAnswer("old."+s.zone, "A", []string{"192.0.2.1"}, a)

	s.delete(old)
	s.awaitCondition(young, v1alpha1.Ready, "True Serving")
	s.awaitAnswer("young."+s.zone, "A", []string{"192.0.2.2"}, a)
	s.awaitAnswer("old."+s.zone, "A", nil, a)
}

// BIND refuses an MX record whose host is in the zone but has no address. Other types of the same name can still be created, changed and
// deleted.
func TestRefusalAffectsOneRRset(t *testing.T) {
	s := newFixture(t)
	a := s.primary("a")
	v4 := s.dnsrecord("shop", "zone", "A", "192.0.2.1")
	v6 := s.dnsrecord("shop", "zone", "AAAA", "2001:db8::1")
	mail := s.dnsrecord("shop", "zone", "MX", "10 mail."+s.zone+".")
	s.create(s.dnszone("zone", s.zone), v4)
	s.awaitCondition(v4, v1alpha1.Ready, "True Answered")
	s.create(mail) // only now, because BIND would load it with a new zone
	s.awaitCondition(mail, v1alpha1.Ready, "False Refused")

	change(s, v4, func(r *v1alpha1.DNSRecord) { r.Spec.Values = []string{"192.0.2.2"} })
	s.create(v6)
	s.awaitCondition(v6, v1alpha1.Ready, "True Answered")
	s.awaitAnswer("shop."+s.zone, "A", []string{"192.0.2.2"}, a)

	s.delete(v4)
	s.awaitAnswer("shop."+s.zone, "A", nil, a)

	s.create(s.dnsrecord("mail", "zone", "A", "192.0.2.25"))
	s.awaitCondition(mail, v1alpha1.Ready, "True Answered")
	s.awaitAnswer("shop."+s.zone, "AAAA", []string{"2001:db8::1"}, a)
}

// The servers are a BIND, a Knot, and a server without a control channel whose zone already exists.
func TestMixedServersServeAZone(t *testing.T) {
	s := newFixture(t)
	a := s.primary("a")

	k, err := s.st.Knot(s.ctx, stack.KnotConfig{Name: "knot"})
	s.must(err)
	s.secret("knot", k.Key)
	o := s.server("knot", v1alpha1.Primary, k.Addr)
	o.Spec.TSIG = &v1alpha1.SecretReference{Name: "knot"}
	o.Spec.Control = &v1alpha1.Control{Knot: &v1alpha1.Knot{Socket: k.Socket}}

	n, err := s.st.Named(s.ctx, stack.NamedConfig{Zones: []string{s.zone}})
	s.must(err)
	s.secret("elsewhere", n.Key)
	existingServer := s.server("elsewhere", v1alpha1.Primary, n.Addr)
	existingServer.Spec.TSIG = &v1alpha1.SecretReference{Name: "elsewhere"}

	zone := s.dnszone("zone", s.zone)
	www := s.dnsrecord("www", "zone", "A", "192.0.2.1")
	s.create(o, existingServer, zone, www)
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	for _, addr := range []string{a.Addr, k.Addr, n.Addr} {
		s.awaitAnswerAt(addr, "www."+s.zone, "A", "192.0.2.1")
		s.awaitAnswerAt(addr, s.zone, "NS", "ns1."+s.zone+".")
	}

	change(s, www, func(r *v1alpha1.DNSRecord) { r.Spec.Values = []string{"192.0.2.2"} })
	for _, addr := range []string{a.Addr, k.Addr, n.Addr} {
		s.awaitAnswerAt(addr, "www."+s.zone, "A", "192.0.2.2")
	}

	s.delete(zone)
	s.awaitNotServed(s.zone, a)
	s.awaitNoAddressAt(n.Addr, "www."+s.zone) // the unmanaged zone remains, without the managed record
	s.awaitAnswerAt(n.Addr, s.zone, "NS", "ns1."+s.zone+".")
}

// After orphanAfter, an unreachable server no longer blocks the deletion of a zone, and its DNSServer can be deleted.
func TestDeadServerIsOrphaned(t *testing.T) {
	s := newFixture(t)
	a, b := s.primary("a"), s.primary("b")
	zone := s.dnszone("zone", s.zone)
	zone.Spec.OrphanAfter = &metav1.Duration{Duration: 5 * time.Second}
	s.create(zone)
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")

	b.Kill()
	s.delete(zone)
	s.awaitNotServed(s.zone, a)
	gone := func(ctx context.Context) error {
		var zones v1alpha1.DNSZoneList
		if err := shared.client.List(ctx, &zones, client.InNamespace(s.ns)); err != nil {
			return err
		}
		if len(zones.Items) > 0 {
			return fmt.Errorf("the zone is still there: %+v", zones.Items[0].Status)
		}
		return nil
	}
	s.must(stack.Eventually(s.ctx, waitTimeout, gone))
	s.delete(&v1alpha1.DNSServer{ObjectMeta: metav1.ObjectMeta{Namespace: s.ns, Name: "b"}})
}

// The controller is killed repeatedly while zones and records are created, changed and deleted.
func TestKilledControllerConverges(t *testing.T) {
	s := newFixture(t)
	a, b := s.primary("a"), s.primary("b")
	noLeader := alerttest.Watch(t, "zonecontroller", "SpokednsZoneLeaderAbsent", shared.controller.URL)
	noLeader.Silent()

	const rounds = 8
	var zones []*v1alpha1.DNSZone
	for i := range rounds {
		zone := s.dnszone(fmt.Sprintf("zone%d", i), fmt.Sprintf("z%d.%s", i, s.zone))
		record := s.dnsrecord(fmt.Sprintf("r%d", i), zone.Name, "A", "192.0.2.1")
		record.Spec.Name = "www"
		s.create(zone, record)
		zones = append(zones, zone)
		// The kill can come before the controller sees the objects, while it creates the zones, or afterwards.
		time.Sleep(time.Duration(rand.IntN(400)) * time.Millisecond)
		if i%2 == 1 { // every second round also changes its record, and deletes the previous zone
			change(s, record, func(r *v1alpha1.DNSRecord) { r.Spec.Values = []string{"192.0.2.2"} })
			s.delete(zones[i-1])
			time.Sleep(time.Duration(rand.IntN(100)) * time.Millisecond)
		}
		shared.controller.Kill()
		if i == 0 {
			noLeader.Fires()
		}
		s.must(shared.controller.Restart(s.ctx))
	}

	for i, zone := range zones {
		if wasDeleted := i%2 == 0; wasDeleted {
			s.awaitNotServed(zone.Spec.ZoneName, a, b)
			continue
		}
		s.awaitAnswer("www."+zone.Spec.ZoneName, "A", []string{"192.0.2.2"}, a, b)
		s.awaitCondition(zone, v1alpha1.Ready, "True Serving")
	}
}

// The real external-dns and the webhook publish Ingresses in a zone that also has DNSRecords. Neither side overwrites the other's records,
// and the records of both are restored after a loss.
func TestExternalDNSSharesAZone(t *testing.T) {
	s := newFixture(t)
	a, b := s.primary("a"), s.primary("b")
	zone := s.dnszone("zone", s.zone)
	zone.Labels = map[string]string{"publish": "yes"}
	s.create(zone, s.dnsrecord("www", "zone", "A", "192.0.2.1"))
	s.awaitCondition(zone, v1alpha1.Ready, "True Serving")

	permissions := []rbacv1.PolicyRule{stack.ReadZones()}
	w, err := s.st.Webhook(s.ctx, stack.WebhookConfig{Cluster: shared.api, Permissions: permissions, ConfigYAML: fmt.Sprintf(`
targets:
  hub: {static: [203.0.113.10]}
views:
- name: public
  zonesFrom: {selector: {matchLabels: {publish: "yes"}}}
  ttl: 1m
  rules:
  - action: rewrite
    target: hub
  backend:
    rfc2136:
      servers: [%q, %q]
      tsig: {name: %s, algorithm: %s, secret: %q}
`, a.Addr, b.Addr, a.Key.Name, a.Key.Algorithm, a.Key.Secret)})
	s.must(err)
	_, err = s.st.ExternalDNS(s.ctx,
		stack.ExternalDNSConfig{Cluster: shared.api, WebhookURL: w.Labelled, Sources: []string{"ingress"}, Namespace: s.ns})
	s.must(err)

	shop := "shop." + s.zone
	for _, name := range []string{"shop", "bank", "cafe", "museum", "www"} { // www is taken
		s.must(shared.api.ApplyYAML(s.ctx, ingress(s.ns, name, name+"."+s.zone)))
	}
	s.awaitAnswer(shop, "A", []string{"203.0.113.10"}, a, b)
	s.awaitAnswer("www."+s.zone, "A", []string{"192.0.2.1"}, a, b)

	t.Log("a DNSRecord requests a name that external-dns owns")
	conflicting := s.dnsrecord("shop", "zone", "A", "192.0.2.66")
	s.create(conflicting)
	s.awaitCondition(conflicting, v1alpha1.Ready, "False OwnedByExternalDNS")
	s.awaitAnswer(shop, "A", []string{"203.0.113.10"}, a, b)

	t.Log("a server is emptied")
	a.Kill()
	erase(t, a)
	s.must(a.Restart(s.ctx))
	s.awaitAnswer(shop, "A", []string{"203.0.113.10"}, a, b)
	s.awaitAnswer("www."+s.zone, "A", []string{"192.0.2.1"}, a, b)

	t.Log("deleting the Ingress frees the name; in a new zone, the webhook deletes nothing for a minute")
	s.must(shared.api.Delete(s.ctx, ingress(s.ns, "shop", shop)))
	s.must(stack.EventuallyAnswers(s.ctx, a.Addr, shop, "A", "192.0.2.66"))
	s.awaitAnswer(shop, "A", []string{"192.0.2.66"}, a, b)
	s.awaitCondition(conflicting, v1alpha1.Ready, "True Answered")
}

// ingress returns an Ingress that has an address.
func ingress(namespace, name, host string) string {
	return fmt.Sprintf(`
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: %s, namespace: %s}
spec: {rules: [{host: %s, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: x, port: {number: 80}}}}]}}]}
status: {loadBalancer: {ingress: [{ip: 10.1.0.10}]}}
`, name, namespace, host)
}
