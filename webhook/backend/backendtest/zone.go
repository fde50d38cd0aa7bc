package backendtest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

// zone is a Subject together with its expected RRsets and their units.
type zone struct {
	Subject
	limits backend.Limits
	want   map[backend.Key]backend.RRset
	units  map[backend.Key]string
}

func open(t *testing.T, h Harness) *zone {
	t.Helper()
	s := h.Fresh(t)
	z := &zone{Subject: s, limits: s.Backend.Limits(), want: map[backend.Key]backend.RRset{}, units: map[backend.Key]string{}}
	z.requireListed(t, "in a fresh zone")
	return z
}

// rrsets converts records to RRsets, and notes their units. It omits those that Limits excludes, and requires that they are rejected.
func (z *zone) rrsets(t *testing.T, records ...record) map[backend.Key]backend.RRset {
	t.Helper()
	out := make(map[backend.Key]backend.RRset, len(records))
	for _, r := range records {
		set, unit, err := r.rrset(z.Zone, z.limits)
		if err != nil {
			t.Fatal(err)
		}
		if why := z.limits.Check(z.Zone, set); why != nil {
			z.requireRejected(t, set, why)
			continue
		}
		out[set.Key] = set
		z.units[set.Key] = unit
	}
	return out
}

// rrset returns the RRset of a record that every backend can store.
func (z *zone) rrset(t *testing.T, r record) backend.RRset {
	t.Helper()
	for _, set := range z.rrsets(t, r) { // at most one
		return set
	}
	t.Fatalf("%s %s is rejected, but every backend has to store it", r.label, r.typ)
	return backend.RRset{}
}

// requireRejected creates an RRset that Limits excludes, and requires that the backend rejects it and changes nothing.
func (z *zone) requireRejected(t *testing.T, set backend.RRset, why error) {
	t.Helper()
	t.Logf("Limits excludes %s, so the backend must reject it: %v", set.Key, why)
	err := z.Backend.Apply(t.Context(), z.Zone, []backend.Change{{New: &set}})
	requireErrors(t, err, backend.Rejected, set.Key)
	z.requireListed(t, "after a rejected change")
}

// plan returns the changes that turn have into want, each with its unit, in the order of their keys.
func (z *zone) plan(have, want map[backend.Key]backend.RRset) []backend.Change {
	var changes []backend.Change
	for key, old := range have {
		wanted, ok := want[key]
		switch {
		case !ok:
			changes = append(changes, backend.Change{Old: &old, Unit: z.units[key]})
		case !wanted.Same(&old) || wanted.TTL != old.TTL:
			changes = append(changes, backend.Change{Old: &old, New: &wanted, Unit: z.units[key]})
		}
	}
	for key, wanted := range want {
		if _, ok := have[key]; !ok {
			changes = append(changes, backend.Change{New: &wanted, Unit: z.units[key]})
		}
	}
	slices.SortFunc(changes, func(a, b backend.Change) int { return compare(a.Key(), b.Key()) })
	return changes
}

// syncRRsets changes the zone to want. It requires that List then returns want, also after the same Apply has been repeated.
func (z *zone) syncRRsets(t *testing.T, want map[backend.Key]backend.RRset) {
	t.Helper()
	changes := z.plan(z.list(t), want)
	if err := z.Backend.Apply(t.Context(), z.Zone, changes); err != nil {
		t.Fatalf("apply %d changes: %v", len(changes), err)
	}
	previous := z.want
	z.want = want
	z.requireListed(t, "after apply")
	if err := z.Backend.Apply(t.Context(), z.Zone, changes); err != nil {
		t.Fatalf("apply the same changes again: %v", err)
	}
	listed := z.requireListed(t, "after repeating the apply")
	if again := z.plan(listed, want); len(again) != 0 {
		t.Fatalf("a second plan has %d changes, the first is %s", len(again), again[0].Key())
	}
	z.requireServedInsteadOf(t, previous)
}

// syncTo converts the records to RRsets and calls syncRRsets.
func (z *zone) syncTo(t *testing.T, records ...record) {
	t.Helper()
	z.syncRRsets(t, z.rrsets(t, records...))
}

// requireServed checks over DNS that the expected RRsets are served.
func (z *zone) requireServed(t *testing.T) {
	t.Helper()
	z.requireServedInsteadOf(t, nil)
}

// requireServedInsteadOf is like requireServed, and also checks that the deleted RRsets of previous are gone. It skips those for which a
// wildcard may answer.
func (z *zone) requireServedInsteadOf(t *testing.T, previous map[backend.Key]backend.RRset) {
	t.Helper()
	if z.Verify == nil {
		return
	}
	expected := slices.Collect(maps.Values(z.want))
	for key := range previous {
		if _, still := z.want[key]; !still && !z.wildcardAbove(key.Name) {
			expected = append(expected, backend.RRset{Key: key}) // without values, no answer is expected
		}
	}
	slices.SortFunc(expected, func(a, b backend.RRset) int { return compare(a.Key, b.Key) })
	z.Verify(t, z.Zone, expected)
}

func (z *zone) wildcardAbove(name string) bool {
	for key := range z.want {
		if parent, ok := strings.CutPrefix(key.Name, "*."); ok && backend.InZone(name, parent) {
			return true
		}
	}
	return false
}

func (z *zone) list(t *testing.T) map[backend.Key]backend.RRset {
	t.Helper()
	return list(t, z.Backend, z.Zone)
}

func (z *zone) requireListed(t *testing.T, when string) map[backend.Key]backend.RRset {
	t.Helper()
	listed := z.list(t)
	requireEqual(t, when, z.want, listed)
	return listed
}

func list(t *testing.T, b backend.Backend, name string) map[backend.Key]backend.RRset {
	t.Helper()
	sets, err := b.List(t.Context(), name)
	if err != nil {
		t.Fatalf("list: %v", err)
	}
	out := make(map[backend.Key]backend.RRset, len(sets))
	for _, set := range sets {
		if _, twice := out[set.Key]; twice {
			t.Fatalf("%s is listed twice", set.Key)
		}
		out[set.Key] = set
	}
	return out
}

func requireEqual(t *testing.T, when string, want, got map[backend.Key]backend.RRset) {
	t.Helper()
	var wrong []string
	for key, w := range want {
		if g, ok := got[key]; !ok {
			wrong = append(wrong, fmt.Sprintf("missing %s %s %.200q", key, w.TTL, w.Values))
		} else if !g.Same(&w) || g.TTL != w.TTL {
			wrong = append(wrong, fmt.Sprintf("%s is %s %.200q %v, want %s %.200q %v", key, g.TTL, g.Values, g.Attrs, w.TTL, w.Values, w.Attrs))
		}
	}
	for key, g := range got {
		if _, ok := want[key]; !ok {
			wrong = append(wrong, fmt.Sprintf("unexpected %s %s %.200q", key, g.TTL, g.Values))
		}
	}
	if len(wrong) > 0 {
		slices.Sort(wrong)
		const maxShown = 10
		shown := wrong[:min(len(wrong), maxShown)]
		t.Fatalf("%s the listed RRsets are wrong in %d places:\n\t%s", when, len(wrong), strings.Join(shown, "\n\t"))
	}
}

// requireErrors requires that err reports exactly these keys, and that the error for the first key has this kind.
func requireErrors(t *testing.T, err error, kind backend.Kind, keys ...backend.Key) {
	t.Helper()
	if err == nil {
		t.Fatalf("no error, want %s about %s", kind, keys[0])
	}
	named := map[backend.Key]backend.Kind{}
	for _, e := range backend.Errors(err) {
		named[e.Key] = e.Kind
	}
	if got, ok := named[keys[0]]; !ok || got != kind {
		t.Errorf("want %s about %s, got: %v", kind, keys[0], err)
	}
	want := map[backend.Key]bool{}
	for _, k := range keys {
		want[k] = true
		if _, ok := named[k]; !ok {
			t.Errorf("%s failed but is not named in: %v", k, err)
		}
	}
	for k := range named {
		if !want[k] {
			t.Errorf("%s is named but did not fail: %v", k, err)
		}
	}
	if t.Failed() {
		t.FailNow()
	}
}

func compare(a, b backend.Key) int {
	return strings.Compare(a.Name+" "+a.Type+" "+a.SetID, b.Name+" "+b.Type+" "+b.SetID)
}
