package content_test

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// published returns the history after the objects were published. Wanted.Parts has the RRset of each accepted object.
func published(records []v1alpha1.DNSRecord) content.History {
	wanted, _ := content.Records(zone(), records)
	return content.History{Published: wanted.Parts}
}

func TestRefusedEditsKeepThePublishedVersion(t *testing.T) {
	t.Parallel()
	// The arguments of record are the object's name, its creation time in seconds, and the DNS name, type and values.
	type records = []v1alpha1.DNSRecord
	for name, tt := range map[string]struct {
		before, after records
		refused       []string // names of objects
		want          []string
	}{
		"another type is refused": {
			before:  records{record("a", 1, "www", "TXT", "x"), record("b", 2, "www", "A", "192.0.2.1")},
			after:   records{record("a", 1, "www", "TXT", "x"), record("b", 2, "www", "CNAME", "lb.example.net")},
			refused: []string{"b"},
			want:    []string{`www.example.org A 300 ["192.0.2.1"]`, `www.example.org TXT 300 ["x"]`},
		},
		"one object of an RRset is refused while the other changes": {
			before:  records{record("a", 1, "@", "MX", "10 a.example.net"), record("b", 2, "@", "MX", "20 b.example.net")},
			after:   records{record("a", 1, "@", "MX", "10 short"), record("b", 2, "@", "MX", "20 c.example.net")},
			refused: []string{"a"},
			want:    []string{`example.org MX 300 ["10 a.example.net" "20 c.example.net"]`},
		},
		"an older object requests a published name that is being edited": {
			before:  records{record("a", 1, "test", "CNAME", "a.example.net"), record("b", 2, "shop", "A", "192.0.2.1")},
			after:   records{record("a", 1, "shop", "CNAME", "a.example.net"), record("b", 2, "shop", "AAAA", "2001:db8::1")},
			refused: []string{"a"},
			want:    []string{`shop.example.org AAAA 300 ["2001:db8::1"]`, `test.example.org CNAME 300 ["a.example.net"]`},
		},
		"two objects swap their names": {
			before: records{record("a", 1, "x", "CNAME", "a.example.net"), record("b", 2, "y", "CNAME", "b.example.net")},
			after:  records{record("a", 1, "y", "CNAME", "a.example.net"), record("b", 2, "x", "CNAME", "b.example.net")},
			want:   []string{`x.example.org CNAME 300 ["b.example.net"]`, `y.example.org CNAME 300 ["a.example.net"]`},
		},
		"the name of a refused rename is not free": {
			before: records{
				record("a", 1, "w", "CNAME", "a.example.net"),
				record("b", 2, "x", "A", "192.0.2.1"),
				record("c", 3, "y", "CNAME", "c.example"),
			},
			after: records{
				record("a", 1, "x", "CNAME", "a.example.net"),
				record("b", 2, "y", "A", "192.0.2.1"),
				record("c", 3, "y", "CNAME", "c.example"),
			},
			refused: []string{"a", "b"},
			want: []string{
				`w.example.org CNAME 300 ["a.example.net"]`,
				`x.example.org A 300 ["192.0.2.1"]`,
				`y.example.org CNAME 300 ["c.example"]`,
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			wanted, faults := published(tt.before).Records(zone(), tt.after)
			var refused []string
			for object := range faults {
				refused = append(refused, object.Name)
			}
			slices.Sort(refused)
			if diff := cmp.Diff(tt.want, text(wanted.Sets)) + cmp.Diff(tt.refused, refused); diff != "" {
				t.Error(diff)
			}
		})
	}
}

// A namespace that has lost a name keeps its record only until an allowed object requests it.
func TestNameThatIsNoLongerAllowed(t *testing.T) {
	t.Parallel()
	z, tenant := zone(), record("a", 1, "www", "A", "192.0.2.1")
	tenant.Namespace = "tenant"
	tenant.Spec.Zone.Namespace = "dns"
	z.Spec.RecordNamespaces = []string{"*"}
	before, _ := content.Records(z, []v1alpha1.DNSRecord{tenant})
	z.Spec.RecordNames = []v1alpha1.NameRule{{Names: []string{"other"}}}
	for want, records := range map[string][]v1alpha1.DNSRecord{
		"192.0.2.1": {tenant},
		"192.0.2.2": {tenant, record("b", 2, "www", "A", "192.0.2.2")},
	} {
		wanted, _ := content.History{Published: before.Parts}.Records(z, records)
		if diff := cmp.Diff([]backend.RRset{set("www.example.org", "A", 300, want)}, wanted.Sets); diff != "" {
			t.Error(diff)
		}
	}
}

func TestAgeDoesNotAffectPublishedRecords(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		records := drawRecords(t)
		history := published(records)
		for i := range records {
			records[i].CreationTimestamp = metav1.NewTime(time.Unix(rapid.Int64Range(1, 3).Draw(t, "new age"), 0))
		}
		wanted, faults := history.Records(zone(), records)
		for object, part := range history.Published {
			if diff := cmp.Diff(part, wanted.Parts[object]); diff != "" || contained(faults, object) {
				t.Errorf("%s: %v %s", object, faults[object], diff)
			}
		}
	})
}

// After any edits, an object has its current version or its published one, and the next reconciliation loses nothing.
func TestEditsLoseNothing(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		records := drawRecords(t)
		history := published(records)
		unchanged := editSome(t, records)
		wanted, faults := history.Records(zone(), records)
		for object, part := range history.Published {
			hasDelegation := contained(wanted.Of, backend.Key{Name: part.Name, Type: "NS"})
			if part.Type == "DS" && !hasDelegation {
				continue // DS records cannot exist without the NS records, which an edit has removed
			}
			isRefused := contained(faults, object)
			mustKeep := unchanged[object] || isRefused
			if diff := cmp.Diff(part, wanted.Parts[object]); diff != "" && mustKeep {
				t.Errorf("%s: %v %s", object, faults[object], diff)
			}
		}

		// The next reconciliation keeps all objects. DS records, which depend on NS records, are exempt.
		next, _ := content.History{Published: wanted.Parts}.Records(zone(), records)
		for object, part := range wanted.Parts {
			if part.Type != "DS" && !contained(next.Parts, object) {
				t.Errorf("%s is lost in the next reconciliation", object)
			}
		}
	})
}

// editSome gives some of the records a random spec, and returns the objects that it has skipped.
func editSome(t *rapid.T, records []v1alpha1.DNSRecord) (unchanged map[types.NamespacedName]bool) {
	unchanged = map[types.NamespacedName]bool{}
	replacements := slices.Concat(drawRecords(t), records) // the draw alone may have too few records
	for i := range records {
		if rapid.Bool().Draw(t, "unchanged") {
			unchanged[id(records[i].Name)] = true
		} else {
			records[i].Spec = replacements[i].Spec
		}
	}
	return unchanged
}

func TestPairsOfChangesShareAUnit(t *testing.T) {
	t.Parallel()
	a, b, c, d := set("a", "A", 1), set("b", "A", 1), set("c", "A", 1), set("d", "A", 1)
	changes := content.Units([]backend.Change{{Old: &a}, {Old: &b, New: &b}, {New: &c}, {New: &d}})
	content.Together(changes, [][2]backend.Key{
		{a.Key, b.Key},
		{b.Key, c.Key},
		{c.Key, a.Key},               // closes a cycle
		{d.Key, {Name: "unchanged"}}, // the second RRset has no change
	})
	if units := backend.Units(changes); len(units) != 2 || len(units[0]) != 3 {
		t.Errorf("the units are %v, want a, b and c together, and d alone", units)
	}
}

func TestWhenThePublishedRecordOfAForbiddenNamespaceStays(t *testing.T) {
	t.Parallel()
	tenant := types.NamespacedName{Namespace: "tenant", Name: "a"}
	marked := map[types.NamespacedName]bool{tenant: true}
	for name, tt := range map[string]struct {
		history                content.History
		otherName              string // Another object requests an address for this name.
		isOtherPublished, want bool
	}{
		"neither held nor absent":          {otherName: "api"},
		"held":                             {history: content.History{Held: marked}, otherName: "www", want: true},
		"absent":                           {history: content.History{Absent: marked}, otherName: "api", want: true},
		"absent beside a new object":       {history: content.History{Absent: marked}, otherName: "www"},
		"absent beside a published object": {history: content.History{Absent: marked}, otherName: "www", isOtherPublished: true, want: true},
	} {
		tt.history.Published = map[types.NamespacedName]backend.RRset{tenant: set("www.example.org", "A", 300, "192.0.2.1")}
		if tt.isOtherPublished {
			tt.history.Published[tenant] = set("www.example.org", "AAAA", 300, "2001:db8::1")
			tt.history.Published[id("b")] = set("www.example.org", "A", 300, "192.0.2.2")
		}
		wanted, _ := tt.history.Records(zone(), []v1alpha1.DNSRecord{record("b", 1, tt.otherName, "A", "192.0.2.2")})
		if contained(wanted.Parts, tenant) != tt.want {
			t.Errorf("%s: got %q", name, text(wanted.Sets))
		}
	}
}

func TestAnAbsentObjectKeepsItsValueInASharedRRset(t *testing.T) {
	t.Parallel()
	records := []v1alpha1.DNSRecord{record("a", 1, "www", "A", "192.0.2.1"), record("b", 2, "www", "A", "192.0.2.2")}
	history := published(records)
	history.Absent = map[types.NamespacedName]bool{id("a"): true}
	wanted, _ := history.Records(zone(), records[1:])
	if diff := cmp.Diff([]string{`www.example.org A 300 ["192.0.2.1" "192.0.2.2"]`}, text(wanted.Sets)); diff != "" {
		t.Error(diff)
	}
}
