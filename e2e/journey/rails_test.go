package journey_test

import (
	"fmt"
	"testing"

	"github.com/spokedns/spokedns/e2e/alerttest"
	"github.com/spokedns/spokedns/e2e/stack"
)

// Most names of a zone vanish at once, as they do when a filter is wrong. That is refused and explained,
// other changes flow, and who means it can say so.
func TestMassDeletionIsRefusedUntilItIsMeant(t *testing.T) {
	t.Parallel()
	inEveryHome(t, func(t *testing.T, s *site, home home, dns server) {
		c := setup{views: []view{{name: "public", backend: home.backend(s), rules: classic}}}
		s.start(c, stack.ExternalDNSConfig{})
		fleet := ingress{name: "fleet", class: "nginx", at: []string{"10.1.0.10"}}
		for i := range 30 {
			fleet.hosts = append(fleet.hosts, fmt.Sprintf("ship-%d", i))
		}
		s.apply(fleet, oneShop())
		dns.answers("ship-0", "A", hub4)
		dns.answers("ship-29", "A", hub4)
		s.settle()

		s.remove(fleet)
		s.logged(s.webhook.Part, s.zone, "maxDeleteShare")
		s.apply(ingress{name: "later", class: "nginx", hosts: []string{"later"}, at: []string{"10.1.0.10"}})
		dns.answers("later", "A", hub4)
		dns.holds("ship-0", "A", hub4)
		dns.holds("ship-29", "A", hub4)
		s.alive()

		c.options = "rails: {maxDeleteShare: 1}\n"
		s.reload(c)
		dns.answers("ship-0", "A")
		dns.answers("ship-29", "A")
		s.settle()
		dns.holds("shop", "A", hub4)
	})
}

// One --source fewer leaves out objects that are there. Their names stay, and a Service that is really gone goes.
func TestNamesOutliveAForgottenSource(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dns := bind(s)
	s.start(setup{views: []view{{name: "public", backend: s.bind(), rules: classic}}}, stack.ExternalDNSConfig{})
	for i := range 6 {
		n := fmt.Sprintf("shop%d", i)
		s.apply(ingress{name: n, class: "nginx", hosts: []string{n}, at: []string{"10.1.0.10"}})
	}
	mqtt, gone := service{name: "mqtt", hosts: []string{"mqtt"}, at: []string{"10.1.0.30"}}, service{
		name:  "gone",
		hosts: []string{"gone"},
		at:    []string{"10.1.0.31"},
	}
	s.apply(mqtt, gone)
	dns.answers("gone", "A", hub4)
	dns.answers("shop5", "A", hub4)
	s.settle()
	refused := alerttest.Watch(t, "webhook", "SpokednsDeletionsRefused", s.webhook.Status)
	refused.Silent()
	s.dns.Stop()

	s.remove(gone)
	s.startExternalDNS(stack.ExternalDNSConfig{Name: "external-dns-forgetful", Sources: []string{"service"}})
	dns.answers("gone", "A")
	s.logged(s.webhook.Part, "refused to delete many records at once", "a missing --source, or no permission to read the object")
	refused.Fires()
	for i := range 6 {
		dns.holds(fmt.Sprintf("shop%d", i), "A", hub4)
	}
	s.dns.Stop()
	s.startExternalDNS(stack.ExternalDNSConfig{Name: "external-dns-again"})
	s.settle()
	dns.holds("shop0", "A", hub4)
	s.alive()
}
