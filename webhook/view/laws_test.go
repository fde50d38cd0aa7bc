package view_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/policy"
)

// desired draws endpoints of every type, in all valid non-canonical spellings.
func desired() *rapid.Generator[eps] {
	anyEndpoint := rapid.Custom(func(t *rapid.T) *endpoint.Endpoint {
		name := rapid.SampledFrom([]string{"a", "B", "c.d", "*.w", "_x._tcp", "münchen", "xn--mnchen-3ya", "deep.er.st"}).Draw(t, "name") +
			rapid.SampledFrom([]string{".example.org", ".EXAMPLE.org.", ".sub.example.org"}).Draw(t, "zone")
		typ := rapid.SampledFrom([]string{"A", "AAAA", "CNAME", "TXT", "MX", "SRV"}).Draw(t, "type")
		value := map[string]*rapid.Generator[string]{
			"A":     rapid.SampledFrom([]string{"192.0.2.1", "192.0.2.2", "198.51.100.7", "wrong"}),
			"AAAA":  rapid.SampledFrom([]string{"2001:DB8::1", "2001:db8:0:0::2", "::ffff:192.0.2.1"}),
			"CNAME": rapid.SampledFrom([]string{"lb.example.net", "LB.example.net.", "Österreich.example.net"}),
			"TXT": rapid.OneOf(rapid.String(), rapid.SampledFrom([]string{`"a" "b"`, `"\200"`, `"open`, ``, `""`, `"a\"b"`}),
				rapid.Map(rapid.SliceOfN(rapid.Byte(), 0, 6), func(b []byte) string { return string(b) })),
			"MX":  rapid.SampledFrom([]string{"10 mx.example.org", "010  MX.example.org.", "x"}),
			"SRV": rapid.SampledFrom([]string{"0 5 443 Srv.example.org.", "1 2 3 ."}),
		}[typ]
		e := record(typ, name, rapid.SliceOfN(value, 1, 3).Draw(t, "targets")...)
		e.RecordTTL = endpoint.TTL(rapid.SampledFrom([]int64{0, 1, 60, 3600}).Draw(t, "ttl"))
		e.Labels = endpoint.Labels{"resource": "crd/a/b"}
		return e
	})
	return rapid.Map(rapid.SliceOfN(anyEndpoint, 0, 8), func(all eps) eps {
		seen := map[string]bool{} // external-dns sends each key once
		return slices.DeleteFunc(all, func(e *endpoint.Endpoint) bool {
			key := e.RecordType + " " + e.DNSName
			isDuplicate := seen[key]
			seen[key] = true
			return isDuplicate
		})
	})
}

func clone(in eps) eps {
	var out eps
	for _, e := range in {
		c := *e
		c.Targets = slices.Clone(e.Targets)
		c.Labels = maps.Clone(e.Labels)
		c.ProviderSpecific = slices.Clone(e.ProviderSpecific)
		out = append(out, &c)
	}
	return out
}

var everyType = []string{"A", "AAAA", "CNAME", "TXT", "MX", "SRV"}

// planned returns the changes that external-dns plans.
func planned(current, want eps) *plan.Changes {
	p := &plan.Plan{Current: clone(current), Desired: clone(want), Policies: []plan.Policy{&plan.SyncPolicy{}}, ManagedRecords: everyType}
	return p.Calculate().Changes
}

func describe(c *plan.Changes) string {
	return fmt.Sprintf("create\n%s\nold\n%s\nnew\n%s\ndelete\n%s", lines(c.Create), lines(c.UpdateOld), lines(c.UpdateNew), lines(c.Delete))
}

// After Apply, Records returns the result of Adjust, and external-dns plans no more changes.
func TestSecondRunPlansNothing(t *testing.T) {
	differentZones := func() setup {
		return setup{views: []policy.View{{Name: "a", Zones: []string{"example.org"}}, {Name: "b", Zones: []string{"sub.example.org"}}}}
	}
	for name, s := range map[string]func() setup{"one view": one, "two views": twoViews, "two zones": differentZones} {
		t.Run(name, func(t *testing.T) {
			rapid.Check(t, func(rt *rapid.T) {
				r := start(t, s())
				for range rapid.IntRange(1, 3).Draw(rt, "runs") {
					want := desired().Draw(rt, "desired")
					adjusted := r.adjust(t, clone(want)...)
					if again := r.adjust(t, clone(adjusted)...); name == "one view" && lines(again) != lines(adjusted) {
						rt.Fatalf("adjusting twice gives\n%s\nafter\n%s", lines(again), lines(adjusted))
					}
					changes := planned(r.records(t), adjusted)
					if err := r.Apply(t.Context(), changes); err != nil {
						rt.Fatalf("apply: %v\n%s", err, describe(changes))
					}

					// The second run has nothing to do.
					applied := r.records(t)
					if rest := planned(applied, r.adjust(t, clone(want)...)); rest.HasChanges() {
						rt.Fatalf("the second run plans\n%s", describe(rest))
					}

					// Repeating the changes is harmless.
					if err := r.Apply(t.Context(), changes); err != nil {
						rt.Fatalf("applying again: %v\n%s", err, describe(changes))
					}
					if lines(r.records(t)) != lines(applied) {
						rt.Fatalf("applying again gives\n%s\nafter\n%s", lines(r.records(t)), lines(applied))
					}
				}
			})
		})
	}
}

// external-dns only manages A records, so it never writes the type that the object requests instead. A CNAME still counts as a
// replacement, for which the old address is kept. An AAAA record does not, so the address is deleted.
func TestAnAddressWaitsForItsReplacementButNotForAnUnmanagedFamily(t *testing.T) {
	const www, old = "www.example.org", "192.0.2.1"
	for requested, want := range map[*endpoint.Endpoint][]string{
		record("CNAME", www, "lb.example.net"): {old},
		record("AAAA", www, "2001:db8::1"):     nil,
	} {
		dns := withExistingRecords(t, externaldns.Config{})
		dns.config.ManagedDNSRecordTypes = []string{"A"}
		dns.request(t, a(www, old))
		dns.request(t, requested)
		dns.wantRecord(t, requested.RecordType+" is requested", www, "A", want...)
	}
}
