package journey_test

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

const (
	firstWAN4, secondWAN4 = "8.8.4.4", "9.9.9.10"
	firstWAN6             = "2620:fe::10"
	noWAN6                = "" // IPv6 is not managed
)

// toWAN keeps internal names and rewrites all others to the site's address.
const toWAN = `
- match: {ingressClasses: [nginx-internal]}
  action: keep
- action: rewrite
  target: wan`

// atWAN configures a webhook that publishes the site's address.
type atWAN struct {
	backend string
	detect  string   // YAML of the target's detect setting; empty disables detection
	options string   // YAML at top level; empty: those that fit the stack's external-dns
	env     []string // further variables of the webhook
	program string   // path of the webhook binary; default: the shared one
}

// startAtWAN starts external-dns, and a webhook that may read the ipcontroller's ConfigMap.
func (s *site) startAtWAN(c atWAN, x stack.ExternalDNSConfig) {
	s.Helper()
	s.startWebhookAtWAN(c)
	s.startExternalDNS(x)
}

func (s *site) startWebhookAtWAN(c atWAN) {
	s.Helper()
	s.hasFaults = true // the webhook may read no routes, and has no Lease
	read := []string{"get", "list", "watch"}
	identity, err := s.shared.api.Identity(s.ctx, "wan-"+s.ns, []rbacv1.PolicyRule{
		{APIGroups: []string{"networking.k8s.io"}, Resources: []string{"ingresses", "ingressclasses"}, Verbs: read},
		{APIGroups: []string{""}, Resources: []string{"services"}, Verbs: read},
		{APIGroups: []string{"externaldns.k8s.io"}, Resources: []string{"dnsendpoints"}, Verbs: read},
		{APIGroups: []string{""}, Resources: []string{"configmaps"}, ResourceNames: []string{wanip.DefaultName}, Verbs: read},
		{APIGroups: []string{""}, Resources: []string{"events"}, Verbs: []string{"create"}},
	})
	s.must(err)

	target := "namespace: " + s.ns
	if c.detect != "" {
		target += ", detect: " + c.detect
	}
	options := cmp.Or(c.options, `externalDNS: {txtOwnerID: e2e, txtPrefix: "_owner-%{record_type}.", txtWildcardReplacement: any}`)
	config := setup{views: []view{{name: "public", backend: c.backend, rules: toWAN}}, options: options}.yaml(s)
	config = strings.Replace(config, "targets:\n", "targets:\n  wan: {wanIP: {"+target+"}}\n", 1)
	s.startWebhook(stack.WebhookConfig{
		Program:    c.program,
		Kubeconfig: identity,
		ConfigYAML: config,
		Env:        append(c.env, "POD_NAME="+podName, "POD_NAMESPACE="+s.ns),
	})
}

// podName is where the webhook writes its Events.
const podName = "webhook-0"

// awaitEvent waits for an Event of the webhook.
func (s *site) awaitEvent(typ, reason, text string) {
	s.Helper()
	client, err := kubernetes.NewForConfig(s.shared.api.Config)
	s.must(err)
	s.must(stack.Eventually(s.ctx, waitTimeout, func(ctx context.Context) error {
		events, err := client.CoreV1().Events(s.ns).List(ctx,
			metav1.ListOptions{FieldSelector: "involvedObject.name=" + podName + ",type=" + typ + ",reason=" + reason})
		if err != nil {
			return err
		}
		for _, e := range events.Items {
			if strings.Contains(e.Message, text) {
				return nil
			}
		}
		return fmt.Errorf("no Event %s with %q among %d", reason, text, len(events.Items))
	}))
}

// writeWAN writes the ConfigMap as the ipcontroller does; an empty address is a family that is not managed.
func (s *site) writeWAN(v4, v6 string, detected time.Time) {
	s.Helper()
	finding := func(addr string) wanip.Finding {
		if addr == "" {
			return wanip.Finding{}
		}
		return wanip.Finding{
			Status: wanip.Verified, Addr: netip.MustParseAddr(addr),
			DetectedAt: detected, VerifiedAt: detected, ChangedAt: detected,
		}
	}
	state := wanip.State{
		IPv4: finding(v4), IPv6: finding(v6), WrittenAt: detected, Sequence: 1, Leader: wanip.Leader{Holder: "ipcontroller-0", Epoch: 1},
	}
	if v6 != "" {
		state.IPv6.Mode = wanip.ModeEcho
	}
	cm, err := wanip.Encode(state)
	s.must(err)
	cm.TypeMeta = metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"}
	cm.Name, cm.Namespace = wanip.DefaultName, s.ns
	s.must(s.shared.api.Apply(s.ctx, cm))
}

func TestNamesFollowTheSitesAddress(t *testing.T) {
	t.Parallel()
	forEachDNSService(t, func(t *testing.T, s *site, svc dnsService, dns server) {
		s.hasFaults = true
		s.startAtWAN(atWAN{backend: svc.backend(s)}, stack.ExternalDNSConfig{})
		shop := shopIngress()
		s.apply(shop, ingress{name: "admin", class: "nginx-internal", hosts: []string{"admin"}, at: []string{"10.1.0.11"}})

		// While the address is unknown, only the names that depend on it are held.
		dns.answers("admin", "A", "10.1.0.11")
		s.settle()
		dns.checkNoRecords("shop", "A")
		s.logged(s.webhook.Part, "no ConfigMap")

		s.writeWAN(firstWAN4, firstWAN6, time.Now())
		dns.answers("shop", "A", firstWAN4)
		dns.answers("shop", "AAAA", firstWAN6)
		dns.answersNow("admin", "A", "10.1.0.11")
		s.settle()

		// The IPv4 address changes, and IPv6 is no longer managed.
		s.writeWAN(secondWAN4, noWAN6, time.Now())
		dns.answers("shop", "A", secondWAN4)
		dns.awaitNoRecords("shop", "AAAA")
		s.settle()
		s.staysSettled(2)

		// If the ConfigMap is invalid or missing, published records are kept and other changes are applied.
		for what, corrupt := range map[string]func(){
			"a private address": func() { s.corruptWAN("ipv4", "192.168.1.1") },
			"garbage":           func() { s.corruptWAN("ipv4", "<html>") },
			"stale":             func() { s.writeWAN(firstWAN4, noWAN6, time.Now().Add(-time.Hour)) },
			"from the future":   func() { s.writeWAN(firstWAN4, noWAN6, time.Now().Add(time.Hour)) },
			"gone": func() {
				s.must(s.shared.api.Delete(s.ctx, "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: "+wanip.DefaultName+", namespace: "+s.ns+"}"))
			},
		} {
			corrupt()
			other := ingress{name: "other", class: "nginx-internal", hosts: []string{"other"}, at: []string{"10.1.0.12"}}
			s.apply(other)
			dns.answers("other", "A", "10.1.0.12")
			s.settle()
			if t.Failed() {
				t.Fatalf("with an address that is %s", what)
			}
			dns.answersNow("shop", "A", secondWAN4)
			s.remove(other)
			dns.awaitNoRecords("other", "A")
		}
		s.writeWAN(firstWAN4, noWAN6, time.Now())
		dns.answers("shop", "A", firstWAN4)
		s.settle()
		s.checkRunning()
	})
}

// corruptWAN writes one key of the ConfigMap by hand.
func (s *site) corruptWAN(key, value string) {
	s.Helper()
	s.must(s.shared.api.Apply(s.ctx, &corev1.ConfigMap{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"},
		ObjectMeta: metav1.ObjectMeta{Name: wanip.DefaultName, Namespace: s.ns},
		Data:       map[string]string{key: value},
	}))
}

// This is the typical job of a dynamic DNS script. The DNSEndpoint has a placeholder address, because its author cannot know the real one.
func TestApexFollowsTheSitesAddress(t *testing.T) {
	t.Parallel()
	forEachDNSService(t, func(t *testing.T, s *site, svc dnsService, dns server) {
		s.hasFaults = true
		s.startAtWAN(atWAN{backend: svc.backend(s)}, stack.ExternalDNSConfig{Sources: []string{"crd"}})
		s.writeWAN(firstWAN4, noWAN6, time.Now())
		s.apply(dnsEndpoint{name: "root", records: []*endpoint.Endpoint{{DNSName: "@", RecordType: "A", Targets: endpoint.Targets{"192.0.2.1"}}}})
		dns.answers("@", "A", firstWAN4)
		s.writeWAN(secondWAN4, noWAN6, time.Now())
		dns.answers("@", "A", secondWAN4)
		s.settle()
		s.staysSettled(2)
	})
}
