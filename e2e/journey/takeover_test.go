package journey_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

const ownerForTakeover = "externalDNS: {txtOwnerID: here, txtPrefix: '_owner-%{record_type}.', txtWildcardReplacement: any}\n" +
	"rails: {deleteAfter: 0s}\n"

// entryFor returns the setting names, with an entry of takeOver for the host legacy.
func (s *site) entryFor(namespace string) string {
	return fmt.Sprintf("{takeOver: [{host: %s, namespace: '%s'}]}", s.name("legacy"), namespace)
}

func (s *site) withEntry() setup {
	return setup{views: []view{{name: "public", backend: s.bind(), rules: hubRules}}, options: ownerForTakeover + "names: " + s.entryFor(s.ns)}
}

// The CNAME can never be published, so the manual address must not leave with the Ingress.
func TestTakeoverEntryLeavesWhatItCannotReplace(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	s.nsupdate("A", "legacy", "198.51.100.7")
	s.nsupdate("MX", "legacy", "10 mail.example.net.")
	www := ingress{name: "www", class: "nginx-internal", hosts: []string{"legacy"}, at: []string{"lb.example.net"}}
	s.apply(www, ingress{name: "other", class: "nginx", hosts: []string{"other"}, at: []string{"10.1.0.10"}})
	s.start(s.withEntry(), stack.ExternalDNSConfig{Owner: "here"})
	s.settle()
	bind(s).answersNow("legacy", "A", "198.51.100.7")
	s.remove(www)
	s.settle()
	s.settle()
	bind(s).answersNow("legacy", "A", "198.51.100.7")
}

// An entry that was used for the address does not take a record of another type that somebody makes later.
func TestTakeoverEntryIsUsedForAllTypes(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	s.nsupdate("A", "legacy", "198.51.100.7")
	s.apply(ingress{name: "www", class: "nginx", hosts: []string{"legacy"}, at: []string{"10.1.0.10"}})
	types := managed("A", "AAAA", "CNAME", "TXT")
	asInChart := `FLAGS_OF_EXTERNAL_DNS=["--source=ingress","--source=crd","` + strings.Join(types, `","`) + `"]`
	s.startWebhook(stack.WebhookConfig{ConfigYAML: s.withEntry().yaml(s), Env: []string{asInChart}})
	s.startExternalDNS(stack.ExternalDNSConfig{Owner: "here", Sources: []string{"ingress", "crd"}, ExtraArgs: types})
	bind(s).answers("legacy", "A", hub4)
	s.settle()

	s.nsupdate("TXT", "legacy", `"made-by-hand-later"`)
	s.settle()
	s.must(s.shared.api.ApplyYAML(s.ctx, fmt.Sprintf(`apiVersion: externaldns.k8s.io/v1alpha1
kind: DNSEndpoint
metadata: {name: text, namespace: %s}
spec: {endpoints: [{dnsName: %s, recordType: TXT, targets: [of-the-team]}]}`, s.ns, s.name("legacy"))))
	s.settle()
	s.settle()
	bind(s).answersNow("legacy", "TXT", "made-by-hand-later")
}

// Only external-dns has the key, so the webhook never sees that the record has become ours.
func TestTakeoverEntryWorksOnceWithAnUnknownKey(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	s.nsupdate("A", "legacy", "198.51.100.7")
	www := ingress{name: "www", class: "nginx", hosts: []string{"legacy"}, at: []string{"10.1.0.10"}}
	s.apply(www)
	encrypts := []string{"--txt-encrypt-enabled", "--txt-encrypt-aes-key=" + strings.Repeat("k", 32)}
	s.start(s.withEntry(), stack.ExternalDNSConfig{Owner: "here", ExtraArgs: encrypts})
	bind(s).answers("legacy", "A", hub4)
	s.remove(www)
	bind(s).awaitNoRecords("legacy", "A")
	s.settle()

	s.nsupdate("A", "legacy", "198.51.100.8")
	s.settle()
	s.apply(www)
	s.settle()
	s.settle()
	bind(s).answersNow("legacy", "A", "198.51.100.8")
}

// An entry does not change which namespace has a name. The record stays until the older request is gone.
func TestTakeoverEntryBesideAnOlderRequest(t *testing.T) {
	s := newFaultySite(t)
	s.nsupdate("A", "legacy", "198.51.100.7")
	blog, shop := s.team("blog"), s.team("shop")
	old := ingress{name: "old", class: "nginx", hosts: []string{"legacy"}, at: []string{"10.1.0.9"}}
	blog.create(old)
	time.Sleep(time.Second) // ages have whole seconds
	shop.create(ingress{name: "new", class: "nginx", hosts: []string{"legacy"}, at: []string{"10.1.0.10"}})
	s.startForTeams(s.entryFor(shop.ns))
	shop.awaitIngressEvent("new", "NameRefused", "belongs to namespace "+blog.ns)
	bind(s).answersNow("legacy", "A", "198.51.100.7")
	blog.remove(old)
	bind(s).answers("legacy", "A", hub4)
}

// The object of the entry is only one of those that request the name, and need not be the one in the label of the endpoint.
func TestTakeoverEntryForOneOfSeveralObjects(t *testing.T) {
	for _, listed := range []string{"blog", "shop"} {
		t.Run(listed, func(t *testing.T) {
			s := newFaultySite(t)
			s.nsupdate("A", "legacy", "198.51.100.7")
			for _, name := range []string{"blog", "shop"} {
				s.team(name).create(ingress{name: "www", class: "nginx", hosts: []string{"legacy"}, at: []string{"10.1.0.9"}})
			}
			s.startForTeams(fmt.Sprintf("{exclusive: false, takeOver: [{host: %s, namespace: %s-%s}]}", s.name("legacy"), listed, s.ns))
			s.settle()
			bind(s).answersNow("legacy", "A", hub4)
		})
	}
}
