package view_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

const shopHost = "shop.example.org"

// shopOf returns an object of a namespace that requests a record for shopHost.
func shopOf(namespace, typ, value string) object {
	o := host(namespace, typ, shopHost, value)
	o.claim.Created = time.Now()
	if typ == "TXT" || typ == "MX" {
		o.claim.Beside = o.claim.Hosts // the object requests no address for the host
	} else {
		o.claim.Targets = []string{value}
	}
	return o
}

// twoViewsWith returns two views of one zone, with restrictions of names.
func twoViewsWith(names policy.Names) setup {
	s := one()
	s.names = names
	s.views = append(s.views, policy.View{Name: "internal", Zones: []string{"example.org"}})
	return s
}

// withOldShop returns an external-dns that has published shopHost for namespace old.
func withOldShop(t *testing.T, s setup) *externalDNS {
	dns := withOwnershipNames(t, ownership.Config{})
	dns.configure(t, s)
	dns.setObjects([]object{shopOf("old", "A", "203.0.113.1")})
	dns.settle(t)
	return dns
}

func (dns *externalDNS) checkShopNamespace(t *testing.T, want string) {
	t.Helper()
	for _, n := range dns.rig.Explain(shopHost) {
		if ownership.Namespace(n.Object) != want {
			t.Errorf("view %s has the name for %q, want namespace %s\n%s", n.View, n.Object, want, dns.rig.log)
		}
	}
}

// onBothPaths runs a test in simulated time, for an external-dns that receives labels, and for one that reads the ownership records.
func onBothPaths(t *testing.T, name string, test func(t *testing.T, readsOwnership bool)) {
	for _, path := range []string{"/labels", "/records"} {
		t.Run(name+path, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { test(t, path == "/records") })
		})
	}
}

// The object of namespace old is replaced by one of namespace new with the same host. The ownership record then names the new namespace,
// but only if the new object can be published. The name was published with the owner ID "me".
func TestOwnershipRecordFollowsTheNamespace(t *testing.T) {
	exclusive := twoViewsWith(policy.Names{Exclusive: new(true)})
	allowing := func(g policy.Grant) setup {
		g.Hosts = []string{"*"}
		return twoViewsWith(policy.Names{Allow: []policy.Grant{g}})
	}

	dryRun := exclusive
	dryRun.change = func(c *view.Config) { c.DryRun = true }
	for _, c := range []struct {
		name, owner, address string
		setup                setup
		want                 string // the namespace in the ownership record
	}{
		{name: "exclusive", owner: "me", address: "203.0.113.1", setup: exclusive, want: "new"},
		{name: "allowed", owner: "me", address: "203.0.113.1", setup: allowing(policy.Grant{}), want: "new"},
		{name: "no restrictions", owner: "me", address: "203.0.113.1", setup: twoViewsWith(policy.Names{}), want: "new"},
		{
			name:    "held",
			owner:   "me",
			address: "203.0.113.1",
			setup:   allowing(policy.Grant{NamespaceLabels: map[string]string{"dns": "*"}}), // the labels of namespaces are unknown here
			want:    "old",
		},
		{name: "invalid record", owner: "me", address: "203.0.113.256", setup: exclusive, want: "old"},
		{name: "another owner", owner: "other", address: "203.0.113.1", setup: exclusive, want: "old"},
		{name: "dry run", owner: "me", address: "203.0.113.1", setup: dryRun, want: "old"},
	} {
		onBothPaths(t, c.name, func(t *testing.T, readsOwnership bool) {
			dns := withOldShop(t, exclusive)
			dns.readsOwnership = readsOwnership
			dns.config.TXTOwnerID = c.owner
			dns.configure(t, c.setup)
			dns.setObjects([]object{shopOf("new", "A", c.address)})
			dns.settle(t)
			dns.checkShopNamespace(t, c.want)
		})
	}
}

// The ownership record names the first object while that requests the name, and then the second one, although the address stays the same.
func TestOwnershipRecordFollowsItsObject(t *testing.T) {
	onBothPaths(t, "move", func(t *testing.T, readsOwnership bool) {
		dns := withOldShop(t, twoViewsWith(policy.Names{}))
		dns.readsOwnership = readsOwnership
		first, second := shopOf("old", "A", "203.0.113.1"), shopOf("old", "A", "203.0.113.1")
		second.claim.Name = "a-successor"
		second.endpoints[0].Labels["resource"] = second.claim.Ref.String()

		for _, objects := range [][]object{{first, second}, {second}} {
			dns.setObjects(objects)
			dns.settle(t)
			for _, n := range dns.rig.Explain(shopHost) {
				if want := objects[0].claim.Ref.String(); n.Object != want {
					t.Errorf("with %d objects, view %s has the name for %q, want %s", len(objects), n.View, n.Object, want)
				}
			}
		}
	})
}

func TestRefusedNamespaceDoesNotGetTheOwnershipRecord(t *testing.T) {
	dns := withOldShop(t, twoViewsWith(policy.Names{}))
	dns.configure(t, twoViewsWith(policy.Names{Allow: []policy.Grant{}})) // an empty list allows no namespace
	dns.setObjects([]object{shopOf("new", "A", "203.0.113.1"), shopOf("old", "A", "203.0.113.1")})
	dns.settle(t)
	dns.checkShopNamespace(t, "old")
}

func TestFormerNamespaceOnlyGetsTheNameBackWithinAnHour(t *testing.T) {
	for away, want := range map[time.Duration]string{59 * time.Minute: "old", time.Hour: "new"} {
		synctest.Test(t, func(t *testing.T) {
			dns := withOldShop(t, twoViewsWith(policy.Names{Exclusive: new(true)}))
			former := shopOf("old", "A", "203.0.113.66")
			current := shopOf("new", "A", "203.0.113.1")
			dns.setObjects([]object{current})
			dns.settle(t)
			time.Sleep(away)
			dns.setObjects([]object{former, current})
			dns.settle(t)
			dns.checkShopNamespace(t, want)
		})
	}
}

func TestOwnershipRecordDoesNotFollowUnwatchedObjects(t *testing.T) {
	dns := withOldShop(t, twoViewsWith(policy.Names{Allow: []policy.Grant{{Hosts: []string{"*"}}}}))
	o := shopOf("new", "A", "203.0.113.1")
	// No watched object requests the host. external-dns reports it for a pod.
	o.claim.Hosts = nil
	o.endpoints[0].Labels["resource"] = claim.Ref{Kind: "pod", Namespace: "new", Name: "shop"}.String()
	dns.setObjects([]object{o})
	dns.settle(t)
	dns.checkShopNamespace(t, "old")
}

// Both clusters take the ownership record for theirs, and write their own namespace into it. That must not continue forever.
func TestClustersWithOneOwnerIDStopRewritingTheNamespace(t *testing.T) {
	s := twoViewsWith(policy.Names{Exclusive: new(true)})
	first := withOldShop(t, s)
	second := withOwnershipNames(t, ownership.Config{})
	second.zones = first.zones
	second.configure(t, s)
	second.setObjects([]object{shopOf("new", "A", "203.0.113.1")})
	for round := range 8 {
		for _, dns := range []*externalDNS{second, first} {
			if changes := dns.synchronize(t); changes != nil && round > 3 { // a webhook stops after it has made the same change three times
				t.Fatalf("round %d still plans\n%s", round, describe(changes))
			}
		}
	}
}

func TestOwnershipRecordOfASharedNameFollowsTheNamespace(t *testing.T) {
	onBothPaths(t, "shared", func(t *testing.T, readsOwnership bool) {
		s := one()
		s.names.Exclusive = new(true)
		s.views[0].Rules = []policy.Rule{{Action: policy.Keep, Share: &policy.Share{Mode: policy.ShareAll}}}
		all := sharingClusters(t, "blue", "green")
		// Each pair has the namespaces of the objects in blue and green. First the object of blue moves, and then that of green.
		for _, namespaces := range [][]string{{"old", "other"}, {"new", "other"}, {"new", "next"}} {
			for i, address := range []string{"203.0.113.1", "203.0.113.2"} {
				all[i].readsOwnership = readsOwnership
				all[i].configure(t, s)
				all[i].setObjects([]object{shopOf(namespaces[i], "A", address)})
				all[i].runCycle(t)
			}
			for i := range all {
				all[i].settle(t)
				all[i].checkShopNamespace(t, namespaces[i])
			}
			if got := all[0].answers(t, shopHost); got != "203.0.113.1 203.0.113.2" {
				t.Errorf("the answer is %q", got)
			}
		}
	})
}

// The apex can only have an ownership record in the old format, which external-dns never writes again.
func TestOwnershipRecordOfTheApexIsNotRequestedForEver(t *testing.T) {
	dns := migratedWithTXTPrefix(t, withoutTXTPrefix)
	dns.putManually("example.org", "A", "203.0.113.1")
	dns.putManually("example.org", "TXT", ownedByMe+",external-dns/resource=ingress/shop/former")
	apex := host("shop", "A", "example.org", "203.0.113.1")
	apex.claim.Targets = []string{"203.0.113.1"}
	dns.setObjects([]object{apex})
	dns.settle(t)
	dns.wantRecord(t, "the apex stays", "example.org", "A", "203.0.113.1")
}
