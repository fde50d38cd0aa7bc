package journey_test

import (
	"fmt"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Two clusters share a zone: each with its own external-dns and webhook. Nobody takes the other's names.
func TestTwoClustersOnOneZone(t *testing.T) {
	t.Parallel()
	for _, home := range homes() {
		t.Run(home.name, func(t *testing.T) {
			t.Parallel()
			east, west := newSite(t), newSite(t)
			west.zone = east.zone
			dns := home.in(east)
			setupOf := func(hub string) setup {
				return setup{hub: []string{hub}, views: []view{{name: "public", backend: home.backend(east), rules: classic}}}
			}
			east.start(setupOf("203.0.113.1"), stack.ExternalDNSConfig{Owner: "east"})
			west.start(setupOf("203.0.113.2"), stack.ExternalDNSConfig{Owner: "west"})

			shop := ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{"10.1.0.10"}}
			east.apply(shop)
			dns.answers("shop", "A", "203.0.113.1")

			// The same name in the other cluster waits; that cluster's own names do not.
			west.apply(shop, ingress{name: "west", class: "nginx", hosts: []string{"west"}, at: []string{"10.1.0.10"}})
			dns.answers("west", "A", "203.0.113.2")
			east.settle()
			west.settle()
			dns.holds("shop", "A", "203.0.113.1")

			// It removes what it never owned: nothing happens.
			west.remove(shop)
			west.settle()
			dns.holds("shop", "A", "203.0.113.1")

			// It wants the name again, and gets it once its owner lets go.
			west.apply(shop)
			east.remove(shop)
			dns.answers("shop", "A", "203.0.113.2")
			east.settle()
			west.settle()
			dns.holds("west", "A", "203.0.113.2")
			east.alive()
			west.alive()
		})
	}
}

// Two installs for a namespace each share a zone and, by mistake, the owner id, so that each takes the other's names for
// its own that lost their objects. Nobody deletes them, and both logs say why.
func TestTwoInstallsWithOneOwner(t *testing.T) {
	t.Parallel()
	for _, told := range []bool{true, false} {
		t.Run(fmt.Sprintf("told of namespaces %t", told), func(t *testing.T) {
			t.Parallel()
			east, west := newSite(t), newSite(t)
			west.zone = east.zone
			dns := bind(east)
			start := func(s *site, hub string) {
				c := setup{hub: []string{hub}, views: []view{{name: "public", backend: s.bind(), rules: classic}}}
				if told {
					c.options = "externalDNS: {txtOwnerID: spoke-1, txtPrefix: '_owner-%{record_type}.', txtWildcardReplacement: any, " +
						"namespace: " + s.ns + "}\n"
				}
				s.start(c, stack.ExternalDNSConfig{Owner: "spoke-1"})
			}
			shop := ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{"10.1.0.10"}}
			cafe := ingress{name: "cafe", class: "nginx", hosts: []string{"cafe"}, at: []string{"10.1.0.10"}}

			start(east, "203.0.113.1")
			if !told { // then it has to be there before the other one's names are
				start(west, "203.0.113.2")
				west.settle()
			}
			east.settle()
			east.apply(shop)
			dns.answers("shop", "A", "203.0.113.1")
			if told {
				start(west, "203.0.113.2")
			}
			west.apply(cafe)
			dns.answers("cafe", "A", "203.0.113.2")

			const refusal = "another external-dns instance with the same owner ID"
			east.logged(east.webhook.Part, refusal, west.name("cafe"), "ingress/"+west.ns+"/cafe")
			west.logged(west.webhook.Part, refusal, east.name("shop"), "ingress/"+east.ns+"/shop")
			serial := dns.serial()
			for _, s := range []*site{east, west} {
				s.alive()
				if n := s.counted("spokedns_changes_total", "op=delete", "result=success"); n != 0 {
					t.Errorf("%g records were deleted:\n%s", n, s.webhook.LogTail(20))
				}
			}
			if now := dns.serial(); now != serial {
				t.Errorf("the zone changed: serial %d, then %d", serial, now)
			}

			// Its own names come and go as ever.
			east.remove(shop)
			dns.answers("shop", "A")
			west.settle()
			dns.holds("cafe", "A", "203.0.113.2")
			east.alive()
		})
	}
}

// everyVersion runs a test with each supported external-dns, which reads its ownership records itself or has the webhook do so.
func everyVersion(t *testing.T, test func(s *site, x stack.ExternalDNSConfig, readsItself bool)) {
	t.Parallel()
	for _, version := range []string{"v0.20", "v0.24"} {
		for _, readsItself := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s reads ownership records itself %t", version, readsItself), func(t *testing.T) {
				t.Parallel()
				test(newSite(t), stack.ExternalDNSConfig{Version: version}, readsItself)
			})
		}
	}
}

// restart starts another external-dns in the place of the one that runs, if any.
func (s *site) restart(name string, x stack.ExternalDNSConfig, readsItself bool) {
	s.Helper()
	if s.dns != nil {
		s.dns.Stop()
	}
	if x.Name = "external-dns-" + name; readsItself {
		x.WebhookURL = s.webhook.API
	}
	s.startExternalDNS(x)
}

// owned is the configuration for an owner ID, with which internal names keep their addresses.
func (s *site) owned(id string) setup {
	return setup{
		views:   []view{{name: "public", backend: s.bind(), rules: classic}},
		options: "externalDNS: {txtOwnerID: " + id + ", txtPrefix: '_owner-%{record_type}.', txtWildcardReplacement: any}\n",
	}
}

// A cluster gets another owner ID. external-dns replaces it in all ownership records, and the flag for that can be removed afterwards.
func TestOwnerIDIsChanged(t *testing.T) {
	everyVersion(t, func(s *site, x stack.ExternalDNSConfig, readsItself bool) {
		dns := bind(s)
		shop := ingress{name: "shop", class: "nginx-internal", hosts: []string{"shop", "*.shop"}, at: []string{"10.1.0.10"}}
		owner := func(id string) string {
			return "heritage=external-dns,external-dns/owner=" + id + ",external-dns/resource=ingress/" + s.ns + "/shop"
		}
		s.startWebhook(stack.WebhookConfig{ConfigYAML: s.owned("blue").yaml(s)})
		x.Owner = "blue"
		s.restart("before", x, readsItself)
		s.apply(shop)
		dns.answers("_owner-a.shop", "TXT", owner("blue"))
		s.settle()

		if readsItself { // else the webhook keeps the former owner ID
			s.reload(s.owned("green"))
		}
		x.Owner, x.ExtraArgs = "green", []string{"--migrate-from-txt-owner=blue"}
		s.restart("migrating", x, readsItself)
		dns.answers("_owner-a.shop", "TXT", owner("green"))
		dns.answers("_owner-a.any.shop", "TXT", owner("green"))
		s.settle()

		x.ExtraArgs = nil
		s.restart("after", x, readsItself)
		s.settle()
		shop.at = []string{"10.1.0.11"}
		s.apply(shop)
		dns.answers("shop", "A", "10.1.0.11")
		s.remove(shop)
		dns.answers("shop", "A")
		dns.answers("_owner-a.any.shop", "TXT")
		s.alive()
	})
}

// In the args of a Deployment, the quotes of --txt-owner-id="blue" are a part of the value.
func TestOwnerIDInQuotes(t *testing.T) {
	everyVersion(t, func(s *site, x stack.ExternalDNSConfig, readsItself bool) {
		dns := bind(s)
		shop := ingress{name: "shop", class: "nginx-internal", hosts: []string{"shop"}, at: []string{"10.1.0.10"}}
		s.startWebhook(stack.WebhookConfig{ConfigYAML: s.owned("blue").yaml(s)})
		x.Owner = `"blue"`
		s.restart("quoted", x, readsItself)
		s.apply(shop)
		dns.answers("shop", "A", "10.1.0.10")
		s.logged(s.webhook.Part, "level=WARN", "write --txt-owner-id=blue without quotes")
		s.settle()
		shop.at = []string{"10.1.0.11"}
		s.apply(shop)
		dns.answers("shop", "A", "10.1.0.11")
		s.remove(shop)
		dns.answers("shop", "A")
		s.alive()
	})
}

// external-dns has another --txt-prefix than the webhook is configured with. It gets no error when an object is deleted.
func TestAnotherPrefixThanConfigured(t *testing.T) {
	everyVersion(t, func(s *site, x stack.ExternalDNSConfig, readsItself bool) {
		dns := bind(s)
		shop := ingress{name: "shop", class: "nginx", hosts: []string{"shop", "*.shop"}, at: []string{"10.1.0.10"}}
		s.startWebhook(stack.WebhookConfig{ConfigYAML: s.owned("e2e").yaml(s)})
		x.TXTPrefix, x.Wildcard = "x-%{record_type}-y.", "star"
		s.restart("prefixed", x, readsItself)
		s.apply(shop)
		dns.answers("shop", "A", hub4)
		dns.answers("other.shop", "A", hub4)
		s.settle()
		s.remove(shop)
		dns.answers("shop", "A")
		dns.answers("other.shop", "A")
		s.settle()
		if l := s.loops(); l.Errors != 0 {
			s.Errorf("external-dns met %g errors:\n%s", l.Errors, s.dns.LogTail(20))
		}
	})
}
