package view_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/external-dns/registry/txt"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/status/report"
)

// withForeignShop returns an external-dns that manages many types, in zones where another program has a record at shopHost.
func withForeignShop(t *testing.T, s setup, record string) *externalDNS {
	dns := withOwnershipNames(t, ownership.Config{})
	dns.config.ManagedDNSRecordTypes = []string{"A", "AAAA", "CNAME", "TXT", "MX", "NS"}
	dns.configure(t, s)
	typ, value, _ := strings.Cut(record, " ")
	set := backend.RRset{Key: backend.Key{Name: shopHost, Type: typ}, TTL: time.Hour, Values: []string{value}}
	for _, zone := range dns.zones {
		zone.(*memory.Backend).Put("example.org", set)
	}
	return dns
}

// checkShopRecords checks that all views have exactly the foreign record, and our records with their ownership records.
func (dns *externalDNS) checkShopRecords(t *testing.T, foreign string, own ...string) {
	t.Helper()
	want := []string{foreign}
	for _, record := range own {
		want = append(want, record, dns.webhookRegistry.TextName(shopHost, strings.Fields(record)[0]))
	}
	slices.Sort(want)
	for name, zone := range dns.zones {
		listed, err := zone.List(t.Context(), "example.org")
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, r := range listed {
			// Ownership records are compared by name. No record may have a set identifier, so appending one causes a mismatch.
			if r.Name == shopHost {
				got = append(got, r.Type+r.SetID+" "+strings.Join(r.Values, " "))
			} else {
				got = append(got, r.Name+r.SetID)
			}
		}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("view %s has %q, want %q\n%s", name, got, want, dns.rig.log)
		}
	}
}

func (dns *externalDNS) checkShopState(t *testing.T, want status.State) {
	t.Helper()
	for _, n := range dns.rig.Explain(shopHost) {
		if n.State != want {
			t.Errorf("in view %s, the name is %s (%s), want %s", n.View, n.State, n.Why, want)
		}
	}
}

// Another program's TXT or MX record does not keep a name from getting addresses, and is never changed.
func TestAddressesArePublishedBesideForeignRecords(t *testing.T) {
	for foreign, s := range map[string]setup{"TXT v=spf1 -all": one(), "MX 10 mx.example.net": twoViewsWith(policy.Names{})} {
		onBothPaths(t, foreign, func(t *testing.T, readsOwnership bool) {
			dns := withForeignShop(t, s, foreign)
			dns.readsOwnership = readsOwnership
			dns.setObjects([]object{shopOf("a", "A", "203.0.113.1")})
			dns.synchronize(t)
			dns.checkShopState(t, status.Waiting)
			dns.synchronize(t)
			dns.checkShopRecords(t, foreign, "A 203.0.113.1")
			dns.settle(t)
			dns.checkShopState(t, status.Published)

			dns.setObjects([]object{shopOf("a", "AAAA", "2001:db8::1")})
			dns.synchronize(t)
			dns.checkShopRecords(t, foreign, "AAAA 2001:db8::1")

			// A requested record of the same type does not replace the foreign one.
			dns.setObjects([]object{shopOf("a", "A", "203.0.113.1"), shopOf("a", strings.Fields(foreign)[0], "20 other.example.net")})
			dns.settle(t)
			dns.checkShopRecords(t, foreign, "A 203.0.113.1")
			dns.checkShopState(t, status.LeftAlone)

			dns.setObjects(nil)
			dns.settle(t)
			dns.checkShopRecords(t, foreign)
		})
	}
}

func TestAddressBesideAForeignRecordSurvivesTheCacheOfExternalDNS(t *testing.T) {
	const foreign = "TXT v=spf1 -all"
	dns := withForeignShop(t, one(), foreign)
	dns.config.TXTCacheInterval = time.Hour
	var err error
	if dns.customRegistry, err = txt.New(&dns.config, dns); err != nil {
		t.Fatal(err)
	}
	dns.setObjects([]object{shopOf("a", "A", "203.0.113.1")})
	dns.synchronize(t)
	for range 4 {
		dns.synchronize(t)
		dns.checkShopRecords(t, foreign, "A 203.0.113.1")
	}
}

func TestNamesThatForeignRecordsObstructAreLeft(t *testing.T) {
	ipv4 := shopOf("a", "A", "203.0.113.1")
	ipv6 := shopOf("a", "AAAA", "2001:db8::1")
	for foreign, objects := range map[string][]object{
		"AAAA 2001:db8::f":        {ipv4},
		"A 198.51.100.1":          {ipv6},
		"CNAME mail.example.net":  {shopOf("a", "MX", "10 mx.example.net")},
		"CNAME other.example.net": {ipv4, ipv6},
		"NS ns.example.net":       {ipv4},
		"TXT v=spf1 -all":         {shopOf("a", "CNAME", "lb.example.net")},
	} {
		onBothPaths(t, foreign, func(t *testing.T, readsOwnership bool) {
			dns := withForeignShop(t, one(), foreign)
			dns.readsOwnership = readsOwnership
			dns.setObjects(objects)
			dns.settle(t)
			dns.checkShopRecords(t, foreign)
			dns.checkShopState(t, status.LeftAlone)
		})
	}
}

func TestARecordIsCreatedBesideAForeignOneThatDoesNotConflict(t *testing.T) {
	for _, foreign := range []string{"A 198.51.100.2", "TXT site-verification=abc"} {
		onBothPaths(t, foreign, func(t *testing.T, readsOwnership bool) {
			dns := withForeignShop(t, one(), foreign)
			dns.readsOwnership = readsOwnership
			for _, value := range []string{"10 mx.example.net", "20 other.example.net"} {
				dns.setObjects([]object{shopOf("a", "MX", value)})
				dns.settle(t)
				dns.checkShopRecords(t, foreign, "MX "+value)
			}
			dns.setObjects(nil)
			dns.settle(t)
			dns.checkShopRecords(t, foreign)
		})
	}
}

func TestObjectsCannotUseTheSetIdentifierForForeignRecords(t *testing.T) {
	limits := memory.Everything()
	limits.SetIDs = true
	zone, err := memory.New(memory.Config{Zones: []string{"example.org"}, Limits: limits})
	if err != nil {
		t.Fatal(err)
	}
	dns := withOwnershipNames(t, ownership.Config{})
	dns.zones["public"] = zone
	dns.configure(t, one())
	o := shopOf("a", "A", "203.0.113.1")
	o.claim.SetIDs = []string{"~spokedns-beside"} // reserved by the webhook: see besideSuffix
	o.endpoints[0].SetIdentifier = o.claim.SetIDs[0]
	dns.setObjects([]object{o})
	dns.settle(t)
	dns.checkShopState(t, status.Refused)
}

func TestAWildcardAndItsReplacementDoNotShareAnOwnershipRecord(t *testing.T) {
	for requested, manual := range map[string]string{"*.apps": "any.apps", "any.apps": "*.apps"} {
		synctest.Test(t, func(t *testing.T) {
			s := startSpokes(t, "spoke-1")[0]
			s.ownership.TXTWildcardReplacement, s.config.TXTWildcardReplacement = "any", "any"
			s.reload()
			s.changeByHand(manual, noAddress, "198.51.100.9")
			s.request("a public " + requested + " 10.1.0.1")
			s.expect(manual, "198.51.100.9", noAddress)
			s.expect(requested, noAddress, "10.1.0.1")
			s.expectReport(report.Refused, "--txt-wildcard-replacement")
		})
	}
}
