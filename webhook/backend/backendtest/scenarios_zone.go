package backendtest

import (
	"maps"
	"slices"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
)

// zoneScenarios test unknown and separate zones, calls that change nothing, and the results of List.
func zoneScenarios() []scenario {
	return []scenario{
		{"unknown zone", func(t *testing.T, h Harness, z *zone) {
			if h.Unknown == "" {
				if got := list(t, z.Backend, "no-such-zone.example"); len(got) != 0 {
					t.Errorf("a zone nobody wrote to has %d RRsets", len(got))
				}
				return
			}
			if sets, err := z.Backend.List(t.Context(), h.Unknown); err == nil || sets != nil {
				t.Errorf("list of unknown zone %s: %d RRsets and error %v, want an error and no RRsets", h.Unknown, len(sets), err)
			} else {
				requireZoneError(t, err, h.Unknown)
			}
			set := backend.RRset{Key: backend.Key{Name: "www." + h.Unknown, Type: "A"}, TTL: z.limits.Clamp(0), Values: []string{"192.0.2.1"}}
			err := z.Backend.Apply(t.Context(), h.Unknown, []backend.Change{{New: &set}})
			if err == nil {
				t.Fatalf("apply to unknown zone %s succeeded", h.Unknown)
			}
			requireZoneError(t, err, h.Unknown)
		}},
		{"no changes", func(t *testing.T, _ Harness, z *zone) {
			z.syncTo(t, a("www", "192.0.2.1"))
			z.requireListed(t, "in a second listing")
			if err := z.Backend.Apply(t.Context(), z.Zone, nil); err != nil {
				t.Errorf("apply without changes: %v", err)
			}
			z.requireListed(t, "after an apply without changes")
		}},
		{"delete of a nonexistent RRset", func(t *testing.T, _ Harness, z *zone) {
			never := z.rrset(t, a("never", "192.0.2.1"))
			if err := z.Backend.Apply(t.Context(), z.Zone, []backend.Change{{Old: &never}}); err != nil {
				t.Errorf("delete of a nonexistent RRset: %v", err)
			}
			z.requireListed(t, "after deleting a nonexistent RRset")
		}},
		{"zones are independent", func(t *testing.T, _ Harness, z *zone) {
			if z.Other == "" {
				t.Log("the subject has one zone only")
				z.syncTo(t, a("www", "192.0.2.1"))
				return
			}
			other := *z
			other.Zone = z.Other
			other.want = map[backend.Key]backend.RRset{}
			other.units = map[backend.Key]string{}
			z.syncTo(t, a("www", "192.0.2.1"), txt("@", "first"))
			other.requireListed(t, "in the other zone")
			other.syncTo(t, a("www", "192.0.2.2"), txt("@", "second"))
			z.requireListed(t, "after writing the other zone")
			z.syncTo(t)
			other.requireListed(t, "after emptying the first zone")
		}},
		{"apply does not modify earlier lists", func(t *testing.T, _ Harness, z *zone) {
			z.syncTo(t, a("www", "192.0.2.1", "192.0.2.2"), txt("note", "x"))
			before, err := z.Backend.List(t.Context(), z.Zone)
			if err != nil {
				t.Fatal(err)
			}
			remembered := map[backend.Key]backend.RRset{}
			for _, set := range before {
				set.Values = slices.Clone(set.Values)
				set.Attrs = maps.Clone(set.Attrs)
				remembered[set.Key] = set
			}
			z.syncTo(t, a("www", "192.0.2.3"), a("new", "192.0.2.4"))
			after := map[backend.Key]backend.RRset{}
			for _, set := range before {
				after[set.Key] = set
			}
			requireEqual(t, "after a change, in the slice listed before,", remembered, after)
		}},
		{"values are sorted and canonical", func(t *testing.T, _ Harness, z *zone) {
			z.syncTo(t, a("www", "192.0.2.9", "192.0.2.10", "10.0.0.1"), txt("note", "b", "a", "B"), mx("mail", "20 b", "10 a", "5 c"))
			for key, set := range z.list(t) {
				canonical, err := backend.Canonical(set)
				if err != nil || !canonical.Same(&set) {
					t.Errorf("%s is listed as %q, canonical is %q (%v)", key, set.Values, canonical.Values, err)
				}
			}
		}},
	}
}

// requireZoneError requires that every error in err names the zone and is not a conflict.
func requireZoneError(t *testing.T, err error, zone string) {
	t.Helper()
	for _, e := range backend.Errors(err) {
		if e.Zone != zone || e.Kind == backend.Conflict {
			t.Errorf("the error is %s about zone %q, want a failure of zone %q: %v", e.Kind, e.Zone, zone, err)
		}
	}
}
