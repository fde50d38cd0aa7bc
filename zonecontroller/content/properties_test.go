package content_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// drawRecords generates DNSRecords that are often in conflict, with a few names, all types, and often the same age.
func drawRecords(t *rapid.T) []v1alpha1.DNSRecord {
	owner := rapid.SampledFrom(
		[]string{"@", "www", "child", "ns1", "ns1.child", "a.b.child", "*.www", "WWW.example.org.", "www.example.org", "x.example.net."},
	)
	target := rapid.SampledFrom(
		[]string{"www.example.org", "ns1.child.example.org.", "child.example.org", "host.example.net", "192.0.2.1", "short"},
	)
	values := map[string]*rapid.Generator[string]{
		"A":     rapid.SampledFrom([]string{"192.0.2.1", "192.0.2.2", "no"}),
		"AAAA":  rapid.SampledFrom([]string{"2001:db8::1", "2001:DB8::1"}),
		"TXT":   rapid.SampledFrom([]string{"a", "b", "heritage=external-dns,x"}),
		"CNAME": target,
		"NS":    target,
		"MX":    rapid.Map(target, func(s string) string { return "10 " + s }),
		"CAA":   rapid.SampledFrom([]string{`0 issue "a"`, "bad"}),
		"DS":    rapid.SampledFrom([]string{"1 13 2 " + strings.Repeat("0A", 32), "1 13 2 0A"}),
	}
	types := []string{"A", "AAAA", "TXT", "CNAME", "NS", "MX", "CAA", "DS"}
	n := rapid.IntRange(1, 12).Draw(t, "objects")
	var all []v1alpha1.DNSRecord
	for i := range n {
		typ := rapid.SampledFrom(types).Draw(t, "type")
		r := record(
			"r"+strconv.Itoa(i), rapid.IntRange(1, 3).Draw(t, "age"), owner.Draw(t, "owner"), typ,
			rapid.SliceOfN(values[typ], 1, 3).Draw(t, "values")...,
		)
		if rapid.Bool().Draw(t, "has a TTL") {
			r = ttl(r, int64(rapid.IntRange(0, 3).Draw(t, "TTL")))
		}
		all = append(all, r)
	}
	return all
}

func TestOrderOfObjectsDoesNotMatter(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		records := drawRecords(t)
		wanted, faults := content.Records(zone(), records)
		shuffled := rapid.Permutation(records).Draw(t, "shuffled")
		wanted2, faults2 := content.Records(zone(), shuffled)
		if diff := cmp.Diff(wanted, wanted2) + cmp.Diff(faults, faults2); diff != "" {
			t.Errorf("%s", diff)
		}
	})
}

// TestInvalidObjectsAffectNoOthers checks that results do not depend on invalid objects, and that younger objects do
// not affect older ones.
func TestInvalidObjectsAffectNoOthers(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		records := drawRecords(t)
		wanted, faults := content.Records(zone(), records)
		good := slices.DeleteFunc(slices.Clone(records), func(r v1alpha1.DNSRecord) bool { return contained(faults, id(r.Name)) })
		without, newFaults := content.Records(zone(), good)
		if len(newFaults) > 0 {
			t.Errorf("without the invalid objects, others are invalid: %v", newFaults)
		}
		if diff := cmp.Diff(wanted, without); diff != "" {
			t.Errorf("invalid objects change the wanted RRsets (-with +without):\n%s", diff)
		}

		// Without the younger objects, the same older ones are refused.
		cutoff := time.Unix(int64(rapid.IntRange(1, 4).Draw(t, "younger ones")), 0)
		older := slices.DeleteFunc(records, func(r v1alpha1.DNSRecord) bool { return !r.CreationTimestamp.Time.Before(cutoff) })
		_, faultsOfOlder := content.Records(zone(), older)
		for _, r := range older {
			wantRefused := contained(faultsOfOlder, id(r.Name))
			if r.Spec.Type == "DS" && wantRefused {
				continue // a DS record needs NS records, which may be among the removed younger objects
			}
			if refused := contained(faults, id(r.Name)); refused != wantRefused {
				t.Errorf("younger objects change the result for %s", r.Name)
			}
		}
	})
}

// TestNamesOfObjectsDoNotMatter checks that the names of objects with the same age do not matter, unless they have the same DNS
// name.
func TestNamesOfObjectsDoNotMatter(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		records := firstPerValidName(drawRecords(t))
		for i := range records {
			records[i].CreationTimestamp = metav1.Time{}
		}
		renamed := slices.Clone(records)
		for i, other := range rapid.Permutation(records).Draw(t, "names") {
			renamed[i].Name = other.Name
		}
		wanted, _ := content.Records(zone(), records)
		wanted2, _ := content.Records(zone(), renamed)
		if diff := cmp.Diff(wanted.Sets, wanted2.Sets); diff != "" {
			t.Errorf("the wanted RRsets depend on the names of objects:\n%s", diff)
		}
	})
}

// firstPerValidName returns the first record for each valid DNS name.
func firstPerValidName(records []v1alpha1.DNSRecord) []v1alpha1.DNSRecord {
	kept := []v1alpha1.DNSRecord{}
	taken := map[string]bool{}
	for _, r := range records {
		name, err := content.FQDN("example.org", r.Spec.Name)
		if err == nil && !taken[name] {
			kept = append(kept, r)
		}
		taken[name] = true
	}
	return kept
}

func contained[K comparable, V any](m map[K]V, k K) bool {
	_, ok := m[k]
	return ok
}

// TestWantedIsConsistent checks that the wanted RRsets are canonical, and that a server would accept them in one zone.
func TestWantedIsConsistent(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		own, _ := content.Zone(zone())
		wanted, _ := content.Records(zone(), drawRecords(t))
		all := append(own, wanted.Sets...)
		typesAt := map[string][]string{}
		for _, s := range all {
			if len(s.Values) == 0 || !slices.IsSorted(s.Values) || s.TTL <= 0 {
				t.Errorf("%s: %q, %s", s.Key, s.Values, s.TTL)
			}
			if slices.Contains(typesAt[s.Name], s.Type) {
				t.Errorf("%s is there twice", s.Key)
			}
			typesAt[s.Name] = append(typesAt[s.Name], s.Type)
		}

		for name, types := range typesAt {
			if slices.Contains(types, "CNAME") && len(types) > 1 {
				t.Errorf("%s has %q", name, types)
			}
			if slices.Contains(types, "DS") && !slices.Contains(types, "NS") {
				t.Errorf("%s has %q", name, types)
			}
			// Of the generated names below child, only a.b.child is never glue.
			if name == "a.b.child.example.org" && slices.Contains(typesAt["child.example.org"], "NS") {
				t.Errorf("%s is below a delegation", name)
			}
		}
	})
}
