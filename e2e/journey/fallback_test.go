package journey_test

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The webhook uses the same quorum as the ipcontroller. It never writes the ConfigMap, and uses it as soon as it exists.
func TestWebhookDetectsTheAddressWithoutAConfigMap(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	providers, err := stack.NewSite(s.own.Dir, stack.SiteConfig{}, netip.MustParseAddr(firstWAN4))
	s.must(err)
	t.Cleanup(providers.Close)
	providers.Lie(netip.MustParseAddr("1.2.3.4"), 1) // one of five, which must not matter
	var sources []string
	for _, arg := range providers.Args() {
		if source, ok := strings.CutPrefix(arg, "--ipv4-sources="); ok {
			sources = append(sources, "'"+source+"'")
		}
	}

	s.apply(shopIngress())
	s.startAtWAN(atWAN{
		backend: s.bind(), detect: "{sources: [" + strings.Join(sources, ", ") + "]}",
		env: []string{"SSL_CERT_FILE=" + providers.CAFile},
	}, stack.ExternalDNSConfig{})
	dns.answers("shop", "A", firstWAN4)
	s.settle()
	s.staysSettled(2)

	s.writeWAN(secondWAN4, noWAN6, time.Now())
	dns.answers("shop", "A", secondWAN4)
	s.settle()

	s.checkRunning()
	queries := 0
	for _, n := range providers.Asked() {
		queries += n
	}
	const maxRounds = 3 // two for a first address, and one to spare
	if rounds := queries / len(providers.Asked()); rounds > maxRounds {
		t.Errorf("the providers were queried in %d rounds, want two for a first address", rounds)
	}
}
