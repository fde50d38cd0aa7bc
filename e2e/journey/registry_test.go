package journey_test

import (
	"errors"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
)

// With --registry=crd, external-dns stores ownership in Kubernetes objects and does not read the zone. A manually created record must be
// kept, even if an object requests the same name and address and is then deleted.
func TestCRDRegistryKeepsUnownedRecords(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	zone := bind(s)
	s.allow("external-dns", `
  - {apiGroups: [externaldns.k8s.io], resources: [dnsrecords], verbs: [get, list, watch, create, update, delete]}
  - {apiGroups: [externaldns.k8s.io], resources: [dnsrecords/status], verbs: [get, update]}`)
	s.nsupdate("A", "written", hub4)
	config := setup{
		views:   []view{{name: "public", backend: s.bind(), rules: hubRules}},
		options: "externalDNS: {registry: crd, txtOwnerID: e2e, txtPrefix: '_owner-%{record_type}.'}\n",
	}
	s.start(config, stack.ExternalDNSConfig{Registry: "crd", ExtraArgs: []string{"--crd-registry-namespace=" + s.ns}})
	named := func(name string) ingress {
		return ingress{name: name, class: "nginx", hosts: []string{name}, at: []string{"10.1.0.10"}}
	}

	s.apply(named("shop"), named("written"))
	zone.answers("shop", "A", hub4)
	s.logged(s.webhook.Part, hub4+" already exists", "written."+s.zone)
	s.settle() // external-dns must not keep retrying the record
	s.remove(named("written"))
	s.settle()
	zone.answersNow("written", "A", hub4)

	// After a restart, only external-dns knows which records were written.
	s.webhook.Stop()
	s.startWebhook(stack.WebhookConfig{ConfigYAML: config.yaml(s)})
	s.dns.Stop()
	s.startExternalDNS(stack.ExternalDNSConfig{
		Name:      "external-dns-again",
		Registry:  "crd",
		ExtraArgs: []string{"--crd-registry-namespace=" + s.ns},
	})
	s.settle()
	zone.answersNow("shop", "A", hub4)
	s.remove(named("shop"))
	zone.awaitNoRecords("shop", "A")

	// With the ownership record that the log suggests, external-dns owns the record.
	s.nsupdate("TXT", "_owner-a.written", `"heritage=external-dns,external-dns/owner=e2e"`)
	s.apply(named("written"))
	s.settle()
	s.remove(named("written"))
	zone.awaitNoRecords("written", "A")
	s.checkRunning()
}

// nsupdate adds a record to the site's zone directly on BIND, as an administrator would.
func (s *site) nsupdate(typ, host, value string) {
	s.Helper()
	server := s.shared.bind
	rr, err := dns.NewRR(s.name(host) + ". 60 IN " + typ + " " + value)
	s.must(err)
	m := new(dns.Msg).SetUpdate(dns.Fqdn(s.zone))
	m.Insert([]dns.RR{rr})
	const fudgeSeconds = 300 // the clock difference that the signature allows
	m.SetTsig(dns.Fqdn(server.Key.Name), dns.Fqdn(server.Key.Algorithm), fudgeSeconds, time.Now().Unix())
	c := dns.Client{Net: "tcp", Timeout: 5 * time.Second, TsigSecret: map[string]string{dns.Fqdn(server.Key.Name): server.Key.Secret}}
	in, _, err := c.ExchangeContext(s.ctx, m, server.Addr)
	s.must(err)
	if in.Rcode != dns.RcodeSuccess {
		s.must(errors.New(dns.RcodeToString[in.Rcode]))
	}
}
