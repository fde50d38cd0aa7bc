package view_test

import (
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/view"
)

// movedFrom returns an external-dns that manages addresses and CNAMEs with a --txt-prefix.
func movedFrom(t *testing.T, prefix string) *externalDNS {
	l := withDefaultDelaysAndFlags(t, ownership.Config{TXTPrefix: prefix})
	l.config.ManagedDNSRecordTypes = []string{"A", "AAAA", "CNAME"}
	return l
}

const ownedByMe = "heritage=external-dns,external-dns/owner=me"

func TestNamesOutsideTheDomainFilterAreNotTouched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := movedFrom(t, "")
		l.putManually("other.example.org", "A", "10.0.0.9")
		l.putManually("a-other.example.org", "TXT", ownedByMe)
		l.restartWebhook(t, func(c *view.Config) { c.Views[0].Names = endpoint.NewDomainFilter([]string{"dev.example.org"}) })
		for _, address := range []string{"10.0.0.1", "10.0.0.2"} {
			l.setObjects([]object{host("a", "A", "dev.example.org", address), host("b", "A", "www.example.org", address)})
			l.synchronizeFor(t, 2*time.Hour, 10*time.Minute)
			l.wantRecord(t, "its ownership record is outside the filter", "dev.example.org", "A", address)
		}
		l.restartWebhook(t, nil)
		l.wantRecord(t, "it has our owner ID", "other.example.org", "A", "10.0.0.9")
		l.wantRecord(t, "it is requested", "www.example.org", "A")
	})
}

func TestTheZonesOwnNameFollowsWithAnOldOwnershipRecord(t *testing.T) {
	for _, prefix := range []string{"", "k8s."} {
		synctest.Test(t, func(t *testing.T) {
			l := movedFrom(t, prefix)
			l.putManually("example.org", "A", "10.0.0.1")
			l.putManually(prefix+"example.org", "TXT", ownedByMe)
			for _, addresses := range [][]string{{"10.0.0.2"}, nil, {"10.0.0.3"}} {
				l.setObjects(nil)
				if addresses != nil {
					l.setObjects([]object{host("a", "A", "example.org", addresses[0])})
				}
				l.synchronizeFor(t, 10*time.Minute, time.Minute)
				l.settle(t)
				l.wantRecord(t, "prefix "+prefix, "example.org", "A", addresses...)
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

func TestANameStaysWithItsLoadBalancer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const shop = "shop.example.org"
		l := movedFrom(t, "")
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
			l.setObjects(step.objects)
			l.settle(t)
			l.wantRecord(t, "the object that has the name", shop, "CNAME", step.want)
		}
	})
}

func TestANameStaysWithAnObjectThatTheWebhookDoesNotRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const shop = "shop.example.org"
		l := movedFrom(t, "")
		for i, target := range []string{"m.example.net", "y.example.net", "z.example.net"} {
			o := shopAt("a", "a.example.net")
			if i == 0 {
				o = host("a", "A", "other.example.org", "10.0.0.1")
			}
			l.ofOtherKinds = eps{endpoint.NewEndpoint(shop, "CNAME", target).WithLabel(endpoint.ResourceLabelKey, "routegroup/a/z")}
			l.setObjects([]object{o})
			l.settle(t)
			l.wantRecord(t, "the RouteGroup has the name", shop, "CNAME", target)
		}
	})
}

func TestOwnershipRecordsHaveTheTTLThatTheFormerProviderExpects(t *testing.T) {
	s := hub()
	s.limits = memory.Everything()
	s.limits.OwnershipTTL = 5 * time.Minute
	r := start(t, s)
	r.apply(t, plan.Changes{Create: eps{a("www.example.org", "10.0.0.1"), owner("me", "a", "www.example.org")}})
	check(t, "records", lines(r.records(t)), "a-www.example.org TXT 5m0s "+ownedByMe, "www.example.org A 1m0s 10.0.0.1")
}

func TestACNAMEFollowsItsObjectAmongSeveralOfAnUnwatchedKind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const shop = "shop.example.org"
		of := func(name, target string) *endpoint.Endpoint {
			return endpoint.NewEndpoint(shop, "CNAME", target).WithLabel(endpoint.ResourceLabelKey, "host/a/"+name)
		}
		l := movedFrom(t, "")
		for _, all := range []eps{{of("z", "m.example.net")}, {of("z", "n.example.net"), of("a", "a.example.net")}} {
			want := all[0].Targets[0]
			l.ofOtherKinds = all
			l.synchronizeFor(t, 10*time.Minute, time.Minute)
			l.wantRecord(t, "host/a/z has the name", shop, "CNAME", want)
		}
	})
}
