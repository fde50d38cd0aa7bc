package journey_test

import (
	"fmt"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Each cluster has its own external-dns, webhook and owner ID.
func TestClustersInOneZoneKeepTheirOwnNames(t *testing.T) {
	t.Parallel()
	for _, svc := range dnsServices() {
		t.Run(svc.name, func(t *testing.T) {
			t.Parallel()
			east, west := newFaultySite(t), newFaultySite(t)
			west.zone = east.zone
			dns := svc.in(east)
			setupOf := func(hub string) setup {
				return setup{hub: []string{hub}, views: []view{{name: "public", backend: svc.backend(east), rules: hubRules}}}
			}
			east.start(setupOf("203.0.113.1"), stack.ExternalDNSConfig{Owner: "east"})
			west.start(setupOf("203.0.113.2"), stack.ExternalDNSConfig{Owner: "west"})

			shop := ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{"10.1.0.10"}}
			east.apply(shop)
			dns.answers("shop", "A", "203.0.113.1")

			// west cannot publish the name that east owns, but it publishes its other names.
			west.apply(shop, ingress{name: "west", class: "nginx", hosts: []string{"west"}, at: []string{"10.1.0.10"}})
			dns.answers("west", "A", "203.0.113.2")
			east.settle()
			west.settle()
			dns.answersNow("shop", "A", "203.0.113.1")

			// Deleting west's Ingress does not affect east's record.
			west.remove(shop)
			west.settle()
			dns.answersNow("shop", "A", "203.0.113.1")

			// west requests the name again, and gets it after east has deleted its record.
			west.apply(shop)
			east.remove(shop)
			dns.answers("shop", "A", "203.0.113.2")
			east.settle()
			west.settle()
			dns.answersNow("west", "A", "203.0.113.2")
			east.checkRunning()
			west.checkRunning()
		})
	}
}

// Two instances watch one namespace each. They share a zone and, by mistake, the owner ID, so each external-dns considers the other's
// records orphaned. Both webhooks must refuse to delete them, and log why.
func TestDuplicateOwnerIDCausesNoDeletions(t *testing.T) {
	t.Parallel()
	for _, withNamespace := range []bool{true, false} {
		t.Run(fmt.Sprintf("namespace configured %t", withNamespace), func(t *testing.T) {
			t.Parallel()
			east, west := newFaultySite(t), newFaultySite(t)
			west.zone = east.zone
			dns := bind(east)
			start := func(s *site, hub string) {
				c := setup{hub: []string{hub}, views: []view{{name: "public", backend: s.bind(), rules: hubRules}}}
				if withNamespace {
					c.options = "externalDNS: {txtOwnerID: spoke-1, txtPrefix: '_owner-%{record_type}.', txtWildcardReplacement: any, " +
						"namespace: " + s.ns + "}\n"
				}
				s.start(c, stack.ExternalDNSConfig{Owner: "spoke-1"})
			}
			shop := ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{"10.1.0.10"}}
			cafe := ingress{name: "cafe", class: "nginx", hosts: []string{"cafe"}, at: []string{"10.1.0.10"}}

			start(east, "203.0.113.1")
			publishShopInEast := func() {
				east.settle()
				east.apply(shop)
				dns.answers("shop", "A", "203.0.113.1")
			}
			if withNamespace {
				publishShopInEast()
				start(west, "203.0.113.2")
			} else {
				// Without the namespace setting, west must run before east's names appear.
				start(west, "203.0.113.2")
				west.settle()
				publishShopInEast()
			}
			west.apply(cafe)
			dns.answers("cafe", "A", "203.0.113.2")

			const refusal = "another external-dns instance with the same owner ID"
			east.logged(east.webhook.Part, refusal, west.name("cafe"), "ingress/"+west.ns+"/cafe")
			west.logged(west.webhook.Part, refusal, east.name("shop"), "ingress/"+east.ns+"/shop")
			serial := dns.serial()
			for _, s := range []*site{east, west} {
				s.checkRunning()
				if n := s.metric("spokedns_changes_total", "op=delete", "result=success"); n != 0 {
					t.Errorf("%g records were deleted:\n%s", n, s.webhook.LogTail(20))
				}
			}
			if now := dns.serial(); now != serial {
				t.Errorf("the zone changed: serial %d, then %d", serial, now)
			}

			// Each instance can still delete its own names.
			east.remove(shop)
			dns.awaitNoRecords("shop", "A")
			west.settle()
			dns.answersNow("cafe", "A", "203.0.113.2")
			east.checkRunning()
		})
	}
}

// everyVersion runs a test with each supported external-dns, which reads its ownership records itself or has the webhook do so.
func everyVersion(t *testing.T, test func(s *site, config stack.ExternalDNSConfig, readsOwnership bool)) {
	t.Parallel()
	for _, version := range []string{"v0.20", "v0.24"} {
		for _, readsOwnership := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s reads ownership records itself %t", version, readsOwnership), func(t *testing.T) {
				t.Parallel()
				test(newSite(t), stack.ExternalDNSConfig{Version: version}, readsOwnership)
			})
		}
	}
}

// restart starts another external-dns in the place of the one that runs, if any.
func (s *site) restart(name string, config stack.ExternalDNSConfig, readsOwnership bool) {
	s.Helper()
	if s.dns != nil {
		s.dns.Stop()
	}
	config.Name = "external-dns-" + name
	if readsOwnership {
		config.WebhookURL = s.webhook.API // with the default URL, the webhook reads the ownership records and reports the owners as labels
	}
	s.startExternalDNS(config)
}

// setupWithOwner is the configuration for an owner ID, with which internal names keep their addresses.
func (s *site) setupWithOwner(id string) setup {
	return setup{
		views:   []view{{name: "public", backend: s.bind(), rules: hubRules}},
		options: "externalDNS: {txtOwnerID: " + id + ", txtPrefix: '_owner-%{record_type}.', txtWildcardReplacement: any}\n",
	}
}

// A cluster gets another owner ID. external-dns replaces it in all ownership records, and the flag for that can be removed afterwards.
func TestOwnerIDIsChanged(t *testing.T) {
	everyVersion(t, func(s *site, config stack.ExternalDNSConfig, readsOwnership bool) {
		s.hasFaults = true
		dns := bind(s)
		shop := ingress{name: "shop", class: "nginx-internal", hosts: []string{"shop", "*.shop"}, at: []string{"10.1.0.10"}}
		ownershipText := func(id string) string {
			return "heritage=external-dns,external-dns/owner=" + id + ",external-dns/resource=ingress/" + s.ns + "/shop"
		}
		s.startWebhook(stack.WebhookConfig{ConfigYAML: s.setupWithOwner("blue").yaml(s)})
		config.Owner = "blue"
		s.restart("before", config, readsOwnership)
		s.apply(shop)
		dns.answers("_owner-a.shop", "TXT", ownershipText("blue"))
		s.settle()

		if readsOwnership { // in the other variant, the webhook keeps the former owner ID
			s.reload(s.setupWithOwner("green"))
		}
		config.Owner = "green"
		config.ExtraArgs = []string{"--migrate-from-txt-owner=blue"}
		s.restart("migrating", config, readsOwnership)
		dns.answers("_owner-a.shop", "TXT", ownershipText("green"))
		dns.answers("_owner-a.any.shop", "TXT", ownershipText("green"))
		s.settle()

		config.ExtraArgs = nil
		s.restart("after", config, readsOwnership)
		s.settle()
		shop.at = []string{"10.1.0.11"}
		s.apply(shop)
		dns.answers("shop", "A", "10.1.0.11")
		s.remove(shop)
		dns.awaitNoRecords("shop", "A")
		dns.awaitNoRecords("_owner-a.any.shop", "TXT")
		s.checkRunning()
	})
}

// In the args of a Deployment, the quotes of --txt-owner-id="blue" are a part of the value.
func TestQuotedOwnerIDWorksWithAWarning(t *testing.T) {
	everyVersion(t, func(s *site, config stack.ExternalDNSConfig, readsOwnership bool) {
		s.hasFaults = true
		dns := bind(s)
		shop := ingress{name: "shop", class: "nginx-internal", hosts: []string{"shop"}, at: []string{"10.1.0.10"}}
		s.startWebhook(stack.WebhookConfig{ConfigYAML: s.setupWithOwner("blue").yaml(s)})
		config.Owner = `"blue"`
		s.restart("quoted", config, readsOwnership)
		s.apply(shop)
		dns.answers("shop", "A", "10.1.0.10")
		s.logged(s.webhook.Part, "level=WARN", "write --txt-owner-id=blue without quotes")
		s.settle()
		shop.at = []string{"10.1.0.11"}
		s.apply(shop)
		dns.answers("shop", "A", "10.1.0.11")
		s.remove(shop)
		dns.awaitNoRecords("shop", "A")
		s.checkRunning()
	})
}

// external-dns has another --txt-prefix than the webhook is configured with. It gets no error when an object is deleted.
func TestMismatchedTXTPrefixCausesNoErrors(t *testing.T) {
	everyVersion(t, func(s *site, config stack.ExternalDNSConfig, readsOwnership bool) {
		s.hasFaults = true
		dns := bind(s)
		shop := ingress{name: "shop", class: "nginx", hosts: []string{"shop", "*.shop"}, at: []string{"10.1.0.10"}}
		s.startWebhook(stack.WebhookConfig{ConfigYAML: s.setupWithOwner("e2e").yaml(s)})
		config.TXTPrefix, config.Wildcard = "x-%{record_type}-y.", "star"
		s.restart("prefixed", config, readsOwnership)
		s.apply(shop)
		dns.answers("shop", "A", hub4)
		dns.answers("other.shop", "A", hub4)
		s.settle()
		s.remove(shop)
		dns.awaitNoRecords("shop", "A")
		dns.awaitNoRecords("other.shop", "A")
		s.settle()
		if l := s.loops(); l.Errors != 0 {
			s.Errorf("external-dns got %g errors:\n%s", l.Errors, s.dns.LogTail(20))
		}
	})
}
