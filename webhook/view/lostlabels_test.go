package view_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
)

// The name of an ownership record has several possible meanings if external-dns has a prefix that the configuration lacks. When a host is
// deleted with its ownership record, a manual record with a similar name must not get its labels: external-dns would delete it.
func TestManualRecordsAreKeptWithAnotherPrefix(t *testing.T) {
	// prefix is the --txt-prefix that external-dns really uses, and configured is the one that the webhook expects.
	for name, c := range map[string]struct{ manual, host, prefix, configured string }{
		// _owner-a.a.example.org could also be a longer prefix before example.org.
		"the zone's own name": {manual: "example.org", host: "a.example.org", prefix: "_owner-%{record_type}."},
		// edns.a-a.shop.example.org could also be a longer prefix before shop.example.org.
		"a prefix with a dot": {manual: "shop.example.org", host: "a.shop.example.org", prefix: "edns."},
		// edns-a-a-shop.example.org could also be the prefix edns-a-, the type a, and shop.example.org.
		"a prefix with a hyphen": {manual: "shop.example.org", host: "a-shop.example.org", prefix: "edns-"},
		"the configured prefix": {
			manual:     "shop.example.org",
			host:       "a-shop.example.org",
			prefix:     "edns-",
			configured: "edns-",
		},
		"no prefix, as configured":      {manual: "shop.example.org", host: "a-shop.example.org"},
		"no prefix, but one configured": {manual: "shop.example.org", host: "a-shop.example.org", configured: "edns-"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dns := withDefaultDelaysAndFlags(t, ownership.Config{TXTPrefix: c.configured})
				dns.config.TXTPrefix = c.prefix
				dns.putManually(c.manual, "A", "10.9.9.9")
				bystanders := ingressesIn("b", 5) // so that the deletion affects only a small part of the zone
				dns.setObjects(append(slices.Clone(bystanders), ingressFor("", c.host)))
				dns.synchronizeFor(t, 2*time.Minute, time.Second)
				if !dns.isPublished(t, c.host) {
					t.Fatalf("%s was never published:\n%s", c.host, dns.published(t))
				}
				dns.setObjects(bystanders)
				dns.synchronizeFor(t, 5*time.Minute, time.Second)
				if !strings.Contains(lines(dns.rig.records(t)), c.manual+" A 5m0s 10.9.9.9") {
					t.Error("the manual record was deleted")
				}
			})
		})
	}
}

// An ownership record without its host remains from an external-dns with another prefix, and is deleted manually.
// Its name edns-a-a-shop belongs to the host a-shop, but could also be read as the prefix edns-a- for shop. shop must be kept.
func TestManualRecordsAreKeptWithoutAnOldOwnershipRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelaysAndFlags(t, ownership.Config{TXTPrefix: "_owner-%{record_type}."})
		dns.putManually("shop.example.org", "A", "10.9.9.9")
		dns.putManually("edns-a-a-shop.example.org", "TXT", ownershipValue("a"))
		dns.setObjects(ingressesIn("b", 5))
		dns.synchronizeFor(t, 2*time.Minute, time.Second)
		dns.zones["public"].(*memory.Backend).Remove("example.org", backend.Key{Name: "edns-a-a-shop.example.org", Type: "TXT"})
		dns.synchronizeFor(t, 5*time.Minute, time.Second)
		if !strings.Contains(lines(dns.rig.records(t)), "shop.example.org A 5m0s 10.9.9.9") {
			t.Error("the manual record was deleted")
		}
	})
}
