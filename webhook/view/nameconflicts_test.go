package view_test

import (
	"strconv"
	"strings"
	"testing"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status"
)

// host returns an object of a team that requests one record.
func host(team, typ, name, target string) object {
	ref := claim.Ref{Kind: "crd", Namespace: team, Name: strings.ReplaceAll(name, "_", "-") + "-" + strings.ToLower(typ)}
	return object{
		claim:     &claim.Claim{Ref: ref, Hosts: []string{name}},
		endpoints: eps{endpoint.NewEndpoint(name, typ, target).WithLabel(endpoint.ResourceLabelKey, ref.String())},
	}
}

// withOwnershipNames starts an external-dns and a webhook that use the same names for ownership records.
func withOwnershipNames(t *testing.T, names ownership.Config) *externalDNS {
	t.Helper()
	dns := newExternalDNS(t, one(), externaldns.Config{
		TXTOwnerID: "me", ManagedDNSRecordTypes: []string{"A", "AAAA", "CNAME", "TXT"},
		TXTPrefix: names.TXTPrefix, TXTSuffix: names.TXTSuffix, TXTWildcardReplacement: names.TXTWildcardReplacement,
	})
	names.Registry, names.TXTOwnerID = "txt", "me"
	dns.webhookRegistry = ownership.New(names)
	s := one()
	s.names.Exclusive = new(false) // otherwise, names with an underscore already belong to the owner of their host
	dns.configure(t, s)
	return dns
}

// Team B must not block team A's host by requesting a name that is needed for its ownership record, or for sharing it. A's host is always
// published, whether it existed before or not.
func TestNamesOfOwnershipRecordsAreReserved(t *testing.T) {
	plainHost := host("a", "A", "later.example.org", "192.0.2.1")
	wild := host("a", "A", "*.apps.example.org", "192.0.2.1")
	template := ownership.Config{TXTPrefix: "_owner-%{record_type}."}
	for _, c := range []struct {
		name    string
		names   ownership.Config
		teamB   object
		teamA   object
		refused bool // B's record is not published
	}{
		{
			name:    "an alias",
			names:   template,
			teamB:   host("b", "CNAME", "_owner-a.later.example.org", "b.example.net"),
			teamA:   plainHost,
			refused: true,
		},
		{
			name:    "another case",
			names:   template,
			teamB:   host("b", "CNAME", "_Owner-A.Later.example.org", "b.example.net"),
			teamA:   plainHost,
			refused: true,
		},
		{
			name:    "a TXT record",
			names:   template,
			teamB:   host("b", "TXT", "_owner-a.later.example.org", "b"),
			teamA:   plainHost,
			refused: true,
		},
		{
			name:    "forged owner",
			names:   template,
			teamB:   host("b", "TXT", "_owner-a.later.example.org", `"heritage=external-dns,external-dns/owner=b"`),
			teamA:   plainHost,
			refused: true,
		},
		{
			name:    "an address, which may become an alias",
			names:   template,
			teamB:   host("b", "A", "_owner-a.later.example.org", "192.0.2.2"),
			teamA:   plainHost,
			refused: true,
		},
		{
			name:    "a name with an underscore",
			names:   template,
			teamB:   host("b", "CNAME", "_owner.later.example.org", "b.example.net"),
			teamA:   plainHost,
			refused: false,
		},
		{
			name:    "a fixed prefix",
			names:   ownership.Config{TXTPrefix: "_owner."},
			teamB:   host("b", "CNAME", "_owner.a-later.example.org", "b.example.net"),
			teamA:   plainHost,
			refused: true,
		},
		{
			name:    "a prefix of host names",
			names:   ownership.Config{TXTPrefix: "dns."},
			teamB:   host("b", "CNAME", "dns.a-later.example.org", "b.example.net"),
			teamA:   plainHost,
			refused: true,
		},
		{
			name:    "a suffix",
			names:   ownership.Config{TXTSuffix: "-owner"},
			teamB:   host("b", "CNAME", "a-later-owner.example.org", "b.example.net"),
			teamA:   plainHost,
			refused: true,
		},
		{
			name:    "an alias without a prefix",
			names:   ownership.Config{},
			teamB:   host("b", "CNAME", "a-later.example.org", "b.example.net"),
			teamA:   plainHost,
			refused: true,
		},
		{
			name:    "a TXT record without a prefix",
			names:   ownership.Config{},
			teamB:   host("b", "TXT", "a-later.example.org", "b"),
			teamA:   plainHost,
			refused: true,
		},
		{
			name:    "an address without a prefix",
			names:   ownership.Config{},
			teamB:   host("b", "A", "a-later.example.org", "192.0.2.2"),
			teamA:   plainHost,
			refused: false,
		},
		{
			name:    "no host needs the name",
			names:   ownership.Config{},
			teamB:   host("b", "CNAME", "a-team.example.org", "b.example.net"),
			teamA:   plainHost,
			refused: false,
		},
		{
			name:    "the TXT record of a shared name",
			names:   template,
			teamB:   host("b", "TXT", "_shared.later.example.org", "b"),
			teamA:   plainHost,
			refused: true,
		},
		{
			name:    "a forged owner for the TXT record of a shared name",
			names:   ownership.Config{},
			teamB:   host("b", "TXT", "txt-_shared.later.example.org", `"heritage=external-dns,external-dns/owner=b"`),
			teamA:   plainHost,
			refused: true,
		},
		{
			name:    "an address at _shared",
			names:   template,
			teamB:   host("b", "A", "_Shared.later.example.org", "192.0.2.2"),
			teamA:   plainHost,
			refused: true,
		},
		{
			name:    "an alias at _shared-any",
			names:   template,
			teamB:   host("b", "CNAME", "_shared-any.apps.example.org", "b.example.net"),
			teamA:   wild,
			refused: true,
		},
		{
			name:    "the name of the heartbeats",
			names:   template,
			teamB:   host("b", "CNAME", "_clusters.example.org", "b.example.net"),
			teamA:   plainHost,
			refused: true,
		},
		{
			name:    "a wildcard replacement",
			names:   ownership.Config{TXTWildcardReplacement: "any"},
			teamB:   host("b", "CNAME", "a-any.apps.example.org", "b.example.net"),
			teamA:   wild,
			refused: true,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, before := range [][]object{nil, {c.teamA}} {
				dns := withOwnershipNames(t, c.names)
				dns.setObjects(before)
				dns.settle(t)
				dns.setObjects([]object{c.teamB, c.teamA})
				dns.settle(t)
				got := lines(dns.rig.records(t))
				if !strings.Contains(got, c.teamA.endpoints[0].DNSName+" A ") {
					t.Errorf("a's name is not published:\n%s", got)
				}

				e := c.teamB.endpoints[0]
				published := strings.Contains(got, strings.ToLower(e.DNSName)+" "+e.RecordType+" 5m0s "+e.Targets[0])
				if want := !c.refused; published != want {
					t.Errorf("b's name is published: %t\n%s\n%s", published, got, dns.rig.log)
				}

				wantLogged := 0
				if c.refused {
					wantLogged = 1
				}
				if n := strings.Count(dns.rig.log.String(), "record not published"); n != wantLogged {
					t.Errorf("it was logged %d times:\n%s", n, dns.rig.log)
				}
			}
		})
	}
}

// Existing records with the name of an ownership record are kept, and updated if hosts can have such names.
func TestExistingRecordsWithReservedNamesAreUpdated(t *testing.T) {
	for prefix, name := range map[string]string{"": "a-later.example.org", "_owner-%{record_type}.": "_owner-a.later.example.org"} {
		dns := newExternalDNS(t, one(), externaldns.Config{TXTOwnerID: "me", TXTPrefix: prefix, ManagedDNSRecordTypes: []string{"A", "CNAME"}})
		dns.setObjects([]object{host("b", "CNAME", name, "b.example.net")})
		dns.synchronize(t)
		// Only now does the webhook learn the names of ownership records.
		dns.webhookRegistry = ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: "me", TXTPrefix: prefix})
		dns.configure(t, one())
		dns.setObjects([]object{host("b", "CNAME", name, "new.example.net"), host("a", "A", "later.example.org", "192.0.2.1")})
		dns.synchronize(t)
		want := name + " CNAME 5m0s new.example.net"
		if prefix != "" { // no host name has an underscore, so the record is not updated
			want = name + " CNAME 5m0s b.example.net"
		}
		if got := lines(dns.rig.records(t)); !strings.Contains(got, want) {
			t.Errorf("the published records are\n%s\nwant %s", got, want)
		}
	}
}

// A name whose ownership record would be too long could never be deleted.
func TestNamesTooLongForTheirOwnershipRecord(t *testing.T) {
	// A label has at most 63 characters, including the prefix "a-", "aaaa-" or "cname-".
	for typ, maxLength := range map[string]int{"A": 61, "AAAA": 58, "CNAME": 57} {
		target := map[string]string{"A": "192.0.2.1", "AAAA": "2001:db8::1", "CNAME": "a.example.net"}[typ]
		fits := strings.Repeat("x", maxLength) + ".example.org"
		long := strings.Repeat("x", maxLength+1) + ".example.org"
		dns := withOwnershipNames(t, ownership.Config{})
		dns.setObjects([]object{host("a", typ, fits, target), host("a", typ, long, target)})
		dns.settle(t)
		got := lines(dns.rig.records(t))
		hasFittingName := strings.Contains(got, "\n"+fits+" "+typ) || strings.HasPrefix(got, fits+" "+typ)
		if !hasFittingName || strings.Contains(got, long) {
			t.Errorf("%s: want only the label with %d characters, got\n%s", typ, maxLength, got)
		}
		if log := dns.rig.log.String(); !strings.Contains(log, "must have at most "+strconv.Itoa(maxLength)+" characters") {
			t.Errorf("%s: the log is\n%s", typ, log)
		}
	}
}

func TestACNAMEIsRefusedBesideAddressesWithoutTheirSetIdentifier(t *testing.T) {
	const www = "www.example.org"
	dns := withExistingRecords(t, externaldns.Config{})
	alias := record("CNAME", www, "lb.example.net")
	address := a(www, "192.0.2.1").WithSetIdentifier("blue")
	for _, requested := range []eps{{alias}, {alias, address}} {
		dns.ofOtherKinds = requested
		dns.settle(t)
	}
	dns.wantRecord(t, "preferred", www, "A", "192.0.2.1")
	dns.wantNoRecord(t, "replaced", www, "CNAME")
	if got := dns.rig.Explain(www)[0]; got.State != status.Refused || !strings.Contains(got.Why, "a CNAME cannot have addresses") {
		t.Errorf("the name is %s: %s", got.State, got.Why)
	}
}

func TestACNAMEStaysWithItsObjectInAViewWithoutSetIdentifiers(t *testing.T) {
	const www = "www.example.org"
	weighted := func(setID, target string) object {
		o := host(setID, "CNAME", www, target)
		o.claim.Targets = []string{target}
		o.claim.SetIDs = []string{setID}
		o.endpoints[0].SetIdentifier = setID
		return o
	}

	dns := withExistingRecords(t, externaldns.Config{})
	canary := weighted("canary", "canary.example.net")
	for _, objects := range [][]object{
		{weighted("stable", "old.example.net")},
		{weighted("stable", "old.example.net"), canary},
		{weighted("stable", "new.example.net"), canary},
		{canary},
	} {
		dns.setObjects(objects)
		dns.settle(t)
		dns.wantRecord(t, "of the first object", www, "CNAME", objects[0].claim.Targets...)
	}
}
