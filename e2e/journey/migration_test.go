package journey_test

import (
	"fmt"
	"net"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The test migrates from plain external-dns with its chart's defaults to the webhook, and back. With a wrong TXT prefix, the webhook logs
// what to set and keeps all records. With the right prefix, all names follow the rules.
func TestMigrationFromPlainExternalDNSKeepsNames(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	key := s.shared.bind.Key
	host, port, err := net.SplitHostPort(s.shared.bind.Addr)
	s.must(err)
	withoutWebhook := stack.ExternalDNSConfig{
		Name: "external-dns-alone", Owner: "spoke-1", NoPrefix: true,
		Provider: []string{
			"--provider=rfc2136", "--rfc2136-host=" + host, "--rfc2136-port=" + port, "--rfc2136-zone=" + s.zone, "--rfc2136-tsig-axfr",
			"--rfc2136-tsig-keyname=" + key.Name, "--rfc2136-tsig-secret=" + key.Secret, "--rfc2136-tsig-secret-alg=" + key.Algorithm,
		},
	}
	s.startExternalDNS(withoutWebhook)
	const names = 12
	for i := range names {
		n := fmt.Sprintf("n%02d", i)
		s.apply(ingress{name: n, class: "nginx", hosts: []string{n}, at: []string{"10.1.0.10"}})
	}
	awaitAll := func(addr string) {
		t.Helper()
		for i := range names {
			dns.answers(fmt.Sprintf("n%02d", i), "A", addr)
		}
	}
	awaitAll("10.1.0.10")
	s.dns.Stop()

	withPrefix := func(prefix string) setup {
		return setup{
			views:   []view{{name: "public", backend: s.bind(), rules: hubRules}},
			options: fmt.Sprintf("externalDNS: {txtOwnerID: spoke-1, txtPrefix: '%s'}\n", prefix),
		}
	}

	// With the wrong prefix, the records are kept unchanged.
	const wrongPrefix = "_owner-%{record_type}."
	s.start(withPrefix(wrongPrefix), stack.ExternalDNSConfig{Owner: "spoke-1"})
	s.logged(s.webhook.Part, "12 names have ownership records with another prefix", `externalDNS.txtPrefix to \"\"`)
	s.settle()
	awaitAll("10.1.0.10")
	s.dns.Stop()

	// With the right prefix, which is empty, names are updated and deleted together with their ownership records.
	s.reload(withPrefix(""))
	s.startExternalDNS(stack.ExternalDNSConfig{Name: "external-dns-moved", Owner: "spoke-1", NoPrefix: true})
	awaitAll(hub4)
	s.remove(ingress{name: "n00", class: "nginx", hosts: []string{"n00"}})
	dns.awaitNoRecords("n00", "A")
	dns.awaitNoRecords("a-n00", "TXT")
	dns.answersNow("n01", "A", hub4)

	// Plain external-dns returns, and can still update and delete the names.
	s.dns.Stop()
	s.webhook.Stop()
	withoutWebhook.Name = "external-dns-alone-again"
	s.startExternalDNS(withoutWebhook)
	for i := 1; i < names; i++ { // n00 is deleted
		dns.answers(fmt.Sprintf("n%02d", i), "A", "10.1.0.10")
	}
	s.remove(ingress{name: "n01", class: "nginx", hosts: []string{"n01"}})
	dns.awaitNoRecords("n01", "A")
	dns.answersNow("n02", "A", "10.1.0.10")
}
