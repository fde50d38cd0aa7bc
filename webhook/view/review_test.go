package view_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/external-dns/registry/txt"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

func dropsHidden(s *setup) {
	s.views[0].Rules = []policy.Rule{{Match: policy.Match{IngressClasses: []string{"hidden"}}, Action: policy.Drop}}
}

// If external-dns does not delete a record that a rule excludes, the webhook names --policy=upsert-only as the probable cause.
func TestAnExcludedRecordThatIsNeverDeletedIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelays(t, dropsHidden)
		dns.setObjects([]object{ingressFor("", "www.example.org")})
		dns.settle(t)
		dns.setObjects([]object{ingressFor("hidden", "www.example.org")})
		// For 100 seconds, external-dns synchronizes without applying the deletion, as it does with that policy.
		registry, err := txt.New(&dns.config, dns)
		for range 20 {
			err = errors.Join(err, readAndAdjust(t.Context(), registry, dns.sourceEndpoints()))
			time.Sleep(5 * time.Second)
		}
		if err != nil {
			t.Fatal(err)
		}

		for place, text := range map[string]string{
			"explain": dns.rig.Explain("www.example.org")[0].Why, "notes": fmt.Sprint(dns.rig.Notes()), "log": dns.rig.log.String(),
		} {
			if strings.Count(text, "upsert-only") != 1 {
				t.Errorf("%s: want the policy named once in %q", place, text)
			}
		}

		dns.settle(t)
		if dns.isPublished(t, "www.example.org") || len(dns.rig.Notes()) > 0 {
			t.Errorf("with --policy=sync, the zone has %q, and the notes are %q", dns.published(t), dns.rig.Notes())
		}
	})
}

// external-dns does not manage CNAME records, so it only plans the deletion.
func TestARecordStaysIfItsReplacementIsNotWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelays(t, nil)
		dns.setObjects([]object{ingressFor("", "www.example.org")})
		dns.settle(t)
		alias := ingressFor("", "www.example.org")
		alias.claim.Targets = []string{"lb.example.net"}
		alias.endpoints[0].RecordType = "CNAME"
		alias.endpoints[0].Targets = alias.claim.Targets
		dns.setObjects([]object{alias})
		if got := dns.publishedFor(t, "www.example.org"); got != maxWait { // publishedFor returns maxWait if the record is never deleted
			t.Errorf("the record is deleted after %v", got)
		}
		dns.synchronize(t)
		if why := dns.rig.Explain("www.example.org")[0].Why; !strings.Contains(why, "--managed-record-types") {
			t.Errorf("the reason is %q", why)
		}
	})
}

// All 40 objects disappear together with the definition of their kind. It returns with only 25 of them, and no name may be deleted.
func TestDeletionsStayBlockedWhenTheirDefinitionReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelays(t, nil)
		all := ingressesIn("a", 40)
		dns.setObjects(all)
		dns.settle(t)
		dns.setObjects(nil)
		dns.index.Watch("ingress", kindIsUnread, "")
		dns.synchronizeFor(t, time.Minute, 10*time.Second)
		dns.index.Watch("ingress", kindIsRead, "")
		dns.setObjects(all[:25])
		dns.synchronizeFor(t, 2*time.Minute, 10*time.Second)
		if got := dns.count(t, ".a.example.org"); got != 40 {
			t.Errorf("%d of 40 names are left", got)
		}
	})
}

// A router of Traefik has the host of an Ingress, but never gets an address. So the deletion only waits for the usual delay.
func TestARouterDoesNotKeepTheAddressOfADeletedIngress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dns := withDefaultDelays(t, nil)
		www := ingressFor("", "www.example.org")
		router := www.withClaim(func(c *claim.Claim) { c.Kind, c.Targets = "ingressroute", nil })
		dns.setObjects([]object{www, router})
		dns.settle(t)
		dns.setObjects([]object{router})
		if got := dns.publishedFor(t, "www.example.org"); got != deleteAfter {
			t.Errorf("the address is kept for %v, want %v", got, deleteAfter)
		}
	})
}

// external-dns v0.20 gives the alias of type A an ownership record for a CNAME.
func TestBothAliasesStayIfTheirChangeIsRefused(t *testing.T) {
	s := one()
	s.change = func(c *view.Config) { c.Registry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "me"}) }
	r := start(t, s)
	for typ, ownershipName := range map[string]string{"A": "cname-www.example.org", "AAAA": "aaaa-www.example.org"} {
		r.backends[0].Put("example.org", backend.RRset{
			Key: backend.Key{Name: "www.example.org", Type: typ}, Values: []string{"lb.example.net"}, Attrs: map[string]string{"alias": "true"},
		})
		r.backends[0].Put("example.org", backend.RRset{
			Key: backend.Key{Name: ownershipName, Type: "TXT"}, Values: []string{"heritage=external-dns,external-dns/owner=me"},
		})
	}
	r.records(t)
	const invalidTarget = "10.0.0.300"
	if kept := r.adjust(t, record("CNAME", "www.example.org", invalidTarget)); len(kept) != 2 {
		t.Errorf("the response is\n%s\nwant both aliases", lines(kept))
	}
}

// Two clusters have the same owner ID and an object of the same name, which only one of them drops.
func TestAnExcludedRecordThatReturnsIsLeftToItsPublisher(t *testing.T) {
	both := twoInstances(t, noConfiguredNamespace)
	dropping, publishing := both[0], both[1]
	s := one()
	dropsHidden(&s)
	dropping.configure(t, s)
	dropping.setObjects([]object{ingressFor("hidden", "www.example.org")})
	publishing.setObjects([]object{ingressFor("", "www.example.org")})
	dropping.synchronize(t)
	// The record is deleted once. When it returns, it is recognized as that of the other cluster.
	for round, want := range []int{0, 1, 1} {
		publishing.synchronize(t)
		dropping.synchronize(t)
		if got := dropping.existingHosts(t); len(got) != want {
			t.Errorf("round %d: the zone has %v, want %d names", round, got, want)
		}
	}
}

// external-dns omits shop, but reports the address that blog has got later. So external-dns is up to date, and filters out shop.
// That does not follow if blog had the same address before.
func TestALaterAddressShowsThatAnObjectIsFilteredOut(t *testing.T) {
	shop := ingressFor("", "www.example.org")
	blog := ingressFor("", "blog.example.org")
	for want, initial := range map[string][]object{"does not report the object": {shop}, "has just got its address": {shop, blog}} {
		synctest.Test(t, func(t *testing.T) {
			dns := withDefaultDelays(t, nil)
			dns.setObjects(initial)
			dns.settle(t)
			// The webhook sees both objects without an address, and then with one: shop first, and blog a second later.
			for _, o := range []object{shop.withoutAddress(), blog.withoutAddress(), shop, blog} {
				time.Sleep(time.Second)
				dns.index.Put(o.claim)
			}
			dns.objects = []object{blog} // what external-dns reports
			dns.synchronizeFor(t, 2*time.Minute, 10*time.Second)
			if why := dns.rig.Explain("www.example.org")[0].Why; !strings.Contains(why, want) {
				t.Errorf("the reason is %q, want %q", why, want)
			}
		})
	}
}
