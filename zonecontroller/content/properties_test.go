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
		without, rest := content.Records(zone(), good)
		if len(rest) > 0 {
			t.Errorf("without the invalid objects, others are invalid: %v", rest)
		}
		if diff := cmp.Diff(wanted, without); diff != "" {
			t.Errorf("invalid objects change the wanted RRsets (-with +without):\n%s", diff)
		}

		cutoff := time.Unix(int64(rapid.IntRange(1, 4).Draw(t, "younger ones")), 0)
		older := slices.DeleteFunc(records, func(r v1alpha1.DNSRecord) bool { return !r.CreationTimestamp.Time.Before(cutoff) })
		_, faultsOfOlder := content.Records(zone(), older)
		for _, r := range older {
			wantRefused := contained(faultsOfOlder, id(r.Name))
			if r.Spec.Type == "DS" && wantRefused {
				continue // the NS records beside it may be younger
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
		records := drawRecords(t)
		taken := map[string]bool{}
		records = slices.DeleteFunc(records, func(r v1alpha1.DNSRecord) bool {
			name, err := content.FQDN("example.org", r.Spec.Name)
			twice := taken[name]
			taken[name] = true
			return err != nil || twice
		})
		renamed := slices.Clone(records)
		for i, n := range rapid.Permutation(records).Draw(t, "names") {
			records[i].CreationTimestamp, renamed[i].CreationTimestamp = metav1.Time{}, metav1.Time{}
			renamed[i].Name = n.Name
		}
		wanted, _ := content.Records(zone(), records)
		wanted2, _ := content.Records(zone(), renamed)
		if diff := cmp.Diff(wanted.Sets, wanted2.Sets); diff != "" {
			t.Errorf("the wanted RRsets depend on the names of objects:\n%s", diff)
		}
	})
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
		seen := map[string][]string{}
		for _, s := range all {
			if len(s.Values) == 0 || !slices.IsSorted(s.Values) || s.TTL <= 0 {
				t.Errorf("%s: %q, %s", s.Key, s.Values, s.TTL)
			}
			if slices.Contains(seen[s.Name], s.Type) {
				t.Errorf("%s is there twice", s.Key)
			}
			seen[s.Name] = append(seen[s.Name], s.Type)
		}

		for name, types := range seen {
			if slices.Contains(types, "CNAME") && len(types) > 1 {
				t.Errorf("%s has %q", name, types)
			}
			if slices.Contains(types, "DS") && !slices.Contains(types, "NS") {
				t.Errorf("%s has %q", name, types)
			}
			if name == "a.b.child.example.org" && slices.Contains(seen["child.example.org"], "NS") {
				t.Errorf("%s is below a delegation", name)
			}
		}
	})
}
