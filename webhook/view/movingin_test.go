package view_test

import (
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/view"
)

// migratedWithTXTPrefix returns an external-dns that manages addresses and CNAMEs with a --txt-prefix.
func migratedWithTXTPrefix(t *testing.T, prefix string) *externalDNS {
	dns := withDefaultDelaysAndFlags(t, ownership.Config{TXTPrefix: prefix})
	dns.config.ManagedDNSRecordTypes = []string{"A", "AAAA", "CNAME"}
	return dns
}

const withoutTXTPrefix = ""

const ownedByMe = "heritage=external-dns,external-dns/owner=me"

// The filter only includes dev.example.org. That name is created and updated, although its ownership record a-dev.example.org is outside
// the filter. Other names are neither created nor deleted, even if they have our owner ID.
func TestNamesOutsideTheDomainFilterAreNotTouched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := migratedWithTXTPrefix(t, withoutTXTPrefix)
		dns.putManually("other.example.org", "A", "10.0.0.9")
		dns.putManually("a-other.example.org", "TXT", ownedByMe)
		dns.restartWebhook(t, func(c *view.Config) { c.Views[0].Names = endpoint.NewDomainFilter([]string{"dev.example.org"}) })
		for _, address := range []string{"10.0.0.1", "10.0.0.2"} {
			dns.setObjects([]object{host("a", "A", "dev.example.org", address), host("b", "A", "www.example.org", address)})
			dns.synchronizeFor(t, 2*time.Hour, 10*time.Minute)
			dns.wantRecord(t, "its ownership record is outside the filter", "dev.example.org", "A", address)
		}
		dns.restartWebhook(t, nil) // without the filter
		dns.wantRecord(t, "it has our owner ID", "other.example.org", "A", "10.0.0.9")
		dns.wantNoRecord(t, "it is requested, but outside the filter", "www.example.org", "A")
	})
}

// The apex only has an ownership record in the old format without a record type. Its address is changed, deleted, and created again.
func TestTheZonesOwnNameFollowsWithAnOldOwnershipRecord(t *testing.T) {
	for _, prefix := range []string{"", "k8s."} {
		synctest.Test(t, func(t *testing.T) {
			dns := migratedWithTXTPrefix(t, prefix)
			dns.putManually("example.org", "A", "10.0.0.1")
			dns.putManually(prefix+"example.org", "TXT", ownedByMe)
			for _, addresses := range [][]string{{"10.0.0.2"}, nil, {"10.0.0.3"}} {
				dns.setObjects(nil)
				if addresses != nil {
					dns.setObjects([]object{host("a", "A", "example.org", addresses[0])})
				}
				dns.synchronizeFor(t, 10*time.Minute, time.Minute)
				dns.settle(t)
				dns.wantRecord(t, "prefix "+prefix, "example.org", "A", addresses...)
			}
		})
	}
}

// shopAt returns an object that requests a CNAME for shop.example.org.
func shopAt(team, target string) object {
	o := host(team, "CNAME", "shop.example.org", target)
	o.claim.Targets = []string{target}
	return o
}

// A name can only have one CNAME. It stays with the object that had it first, even if its target changes and that of a rival sorts first.
func TestANameStaysWithItsLoadBalancer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const shop = "shop.example.org"
		dns := migratedWithTXTPrefix(t, withoutTXTPrefix)
		rival := shopAt("a", "a.example.net")
		for _, step := range []struct {
			objects []object
			want    string
		}{
			{[]object{shopAt("b", "m.example.net")}, "m.example.net"},
			{[]object{shopAt("b", "m.example.net"), rival}, "m.example.net"},
			{[]object{shopAt("b", "y.example.net"), rival}, "y.example.net"},
			{[]object{shopAt("b", "z.example.net"), rival}, "z.example.net"},
			{[]object{rival}, "a.example.net"},
		} {
			dns.setObjects(step.objects)
			dns.synchronizeFor(t, time.Minute, 10*time.Second) // a name changes hands after deleteAfter
			dns.wantRecord(t, "the object that has the name", shop, "CNAME", step.want)
		}
	})
}

// A RouteGroup, which the webhook only knows from the label of its endpoint, has the name first. It keeps the name while its target
// changes, although the target of a rival sorts first.
func TestANameStaysWithAnObjectThatTheWebhookDoesNotRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const shop = "shop.example.org"
		dns := migratedWithTXTPrefix(t, withoutTXTPrefix)
		for i, target := range []string{"m.example.net", "y.example.net", "z.example.net"} {
			o := shopAt("a", "a.example.net")
			if i == 0 { // no rival yet, so that the RouteGroup gets the name
				o = host("a", "A", "other.example.org", "10.0.0.1")
			}
			dns.ofOtherKinds = eps{endpoint.NewEndpoint(shop, "CNAME", target).WithLabel(endpoint.ResourceLabelKey, "routegroup/a/z")}
			dns.setObjects([]object{o})
			dns.settle(t)
			dns.wantRecord(t, "the RouteGroup has the name", shop, "CNAME", target)
		}
	})
}

// The OwnershipTTL of a backend applies only to ownership records. Other records keep their TTL.
func TestOwnershipRecordsHaveTheTTLThatTheFormerProviderExpects(t *testing.T) {
	s := hub()
	s.limits = memory.Everything()
	s.limits.OwnershipTTL = 5 * time.Minute
	r := start(t, s)
	r.apply(t, plan.Changes{Create: eps{a("www.example.org", "10.0.0.1"), owner("me", "a", "www.example.org")}})
	check(t, "records", lines(r.records(t)), "a-www.example.org TXT 5m0s "+ownedByMe, "www.example.org A 1m0s 10.0.0.1")
}

// The object z has the name. It keeps the name if its target changes in the same synchronization in which the rival a appears.
func TestACNAMEFollowsItsObjectAmongSeveralOfAnUnwatchedKind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const shop = "shop.example.org"
		cnameOf := func(name, target string) *endpoint.Endpoint {
			return endpoint.NewEndpoint(shop, "CNAME", target).WithLabel(endpoint.ResourceLabelKey, "host/a/"+name)
		}
		dns := migratedWithTXTPrefix(t, withoutTXTPrefix)
		alone := eps{cnameOf("z", "m.example.net")}
		withRival := eps{cnameOf("z", "n.example.net"), cnameOf("a", "a.example.net")}
		for _, all := range []eps{alone, withRival} {
			want := all[0].Targets[0]
			dns.ofOtherKinds = all
			dns.synchronizeFor(t, 10*time.Minute, time.Minute)
			dns.wantRecord(t, "host/a/z has the name", shop, "CNAME", want)
		}
	})
}
