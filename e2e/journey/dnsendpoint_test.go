package journey_test

import (
	"testing"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The rules do not rewrite MX, SRV and TXT records.
func TestDNSEndpointRecordsArePublished(t *testing.T) {
	t.Parallel()
	forEachDNSService(t, func(t *testing.T, s *site, svc dnsService, dns server) {
		// The crd source of v0.21 rejects SRV targets with a trailing dot, and a later step rejects those without one. The SRV record therefore
		// comes from a connector source.
		sip := stack.NewConnector(s, record(s, "_sip._tcp", "SRV", "10 60 5060 sip.example.net."))
		externalDNS := sip.ExternalDNS()
		externalDNS.Sources = append(externalDNS.Sources, "crd")
		externalDNS.ExtraArgs = append(externalDNS.ExtraArgs, managed("A", "AAAA", "CNAME", "MX", "SRV", "TXT")...)
		s.start(setup{views: []view{{name: "public", backend: svc.backend(s), rules: hubRules}}}, externalDNS)

		mail := &endpoint.Endpoint{DNSName: "mail", RecordType: "MX", Targets: endpoint.Targets{"10 " + s.name("mx1"), "20 " + s.name("mx2")}}
		s.apply(dnsEndpoint{name: "records", records: []*endpoint.Endpoint{
			mail,
			{DNSName: "note", RecordType: "TXT", Targets: endpoint.Targets{"v=spf1 -all"}},
			{DNSName: "host", RecordType: "A", Targets: endpoint.Targets{"10.1.0.40"}, RecordTTL: 120},
		}})
		dns.answers("mail", "MX", "10 "+s.name("mx1"), "20 "+s.name("mx2"))
		dns.answers("_sip._tcp", "SRV", "10 60 5060 sip.example.net")
		dns.answers("note", "TXT", "v=spf1 -all")
		dns.answers("host", "A", hub4)
		dns.checkTTL("host", "A", "2m")

		mail.Targets = endpoint.Targets{"10 " + s.name("mx3")}
		s.apply(dnsEndpoint{name: "records", records: []*endpoint.Endpoint{mail}})
		sip.Serve() // withdraws the SRV record
		dns.answers("mail", "MX", "10 "+s.name("mx3"))
		dns.awaitNoRecords("_sip._tcp", "SRV")
		dns.awaitNoRecords("host", "A")
		s.settle()
		s.staysSettled(3)
		s.checkRunning()
	})
}

// The apex works in both backends. If a backend does not support wildcards, the webhook logs them and publishes the other names.
func TestApexAndSupportedWildcardsArePublished(t *testing.T) {
	t.Parallel()
	forEachDNSService(t, func(t *testing.T, s *site, svc dnsService, dns server) {
		s.hasFaults = true
		s.start(setup{views: []view{{name: "public", backend: svc.backend(s), rules: hubRules}}}, stack.ExternalDNSConfig{})

		s.apply(ingress{name: "all", class: "nginx", hosts: []string{"@", "*.apps", "www"}, at: []string{"10.1.0.10"}})
		dns.answers("@", "A", hub4)
		dns.answers("www", "A", hub4)
		if svc.wildcards {
			dns.answers("anything.apps", "A", hub4)
		} else {
			s.logged(s.webhook.Part, "*.apps."+s.zone)
		}
		s.settle()
		s.staysSettled(3)

		s.remove(ingress{name: "all"})
		dns.awaitNoRecords("@", "A")
		dns.awaitNoRecords("anything.apps", "A")
		s.settle()
		s.checkRunning()
	})
}

// managed are the flags that make external-dns manage these record types.
func managed(types ...string) []string {
	var flags []string
	for _, typ := range types {
		flags = append(flags, "--managed-record-types="+typ)
	}
	return flags
}
