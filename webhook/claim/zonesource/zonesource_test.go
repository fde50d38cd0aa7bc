package zonesource_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
)

// object returns a DNSZone with the given age in days.
func object(zone string, age int, labels string) zonesource.Object {
	o := zonesource.Object{Namespace: "dns", Name: fmt.Sprintf("%s-%d", zone, age), Zone: zone, Ready: true,
		Created: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).AddDate(0, 0, -age), Labels: map[string]string{}}
	for l := range strings.FieldsSeq(labels) {
		key, value, _ := strings.Cut(l, "=")
		o.Labels[key] = value
	}
	return o
}

func withLabels(labels ...string) *zonesource.From {
	f := &zonesource.From{Selector: zonesource.Selector{MatchLabels: map[string]string{}}}
	for _, l := range labels {
		key, value, _ := strings.Cut(l, "=")
		f.Selector.MatchLabels[key] = value
	}
	return f
}

// summarize returns the zones of each view as text, such as "one.test ready, two.test refused".
func summarize(found map[string][]zonesource.Zone) map[string]string {
	out := map[string]string{}
	for view, zones := range found {
		var parts []string
		for _, z := range zones {
			parts = append(parts, z.Name+" "+string(z.State))
		}
		out[view] = strings.Join(parts, ", ")
	}
	return out
}

func TestAssign(t *testing.T) {
	unready := object("one.test", 1, "to=public")
	unready.Ready = false
	unready.Message = "0 of 2 servers serve it"
	leaving := object("one.test", 3, "to=public")
	leaving.Leaving = true
	public := zonesource.View{Name: "public", From: withLabels("to=public")}
	internal := zonesource.View{Name: "internal", From: withLabels("to=internal")}
	static := zonesource.View{Name: "static", Zones: []string{"fixed.test"}}
	everything := func(name string, backend int) zonesource.View {
		return zonesource.View{Name: name, From: &zonesource.From{}, Backend: backend}
	}

	for label, row := range map[string]struct {
		views   []zonesource.View
		objects []zonesource.Object
		want    map[string]string
	}{
		"selected by label": {
			[]zonesource.View{public, internal},
			[]zonesource.Object{object("One.test.", 1, "to=public"), object("two.test", 1, "to=internal"), object("three.test", 1, "")},
			map[string]string{"public": "one.test ready", "internal": "two.test ready"},
		},
		"not ready": {
			[]zonesource.View{public}, []zonesource.Object{unready}, map[string]string{"public": "one.test unready"},
		},
		"being deleted": {
			[]zonesource.View{public}, []zonesource.Object{leaving}, map[string]string{"public": "one.test leaving"},
		},
		"the best state of several objects applies": {
			[]zonesource.View{public},
			[]zonesource.Object{leaving, unready, object("one.test", 0, "to=public")},
			map[string]string{"public": "one.test ready"},
		},
		"an invalid name": {
			[]zonesource.View{public},
			[]zonesource.Object{object("a..b", 1, "to=public"), object("one.test", 1, "to=public")},
			map[string]string{"public": "a..b refused, one.test ready"},
		},
		"nested in one view": {
			[]zonesource.View{public},
			[]zonesource.Object{object("one.test", 1, "to=public"), object("deep.one.test", 1, "to=public")},
			map[string]string{"public": "deep.one.test ready, one.test ready"},
		},
		"configured in the same view": {
			[]zonesource.View{{Name: "static", Zones: []string{"fixed.test"}, From: &zonesource.From{}}},
			[]zonesource.Object{unready, object("fixed.test", 1, "")},
			map[string]string{"static": "one.test unready"},
		},
		"configured in another view": {
			[]zonesource.View{public, static},
			[]zonesource.Object{
				object("fixed.test", 1, "to=public"), object("deep.fixed.test", 1, "to=public"), object("test", 1, "to=public"),
				object("one.test", 1, "to=public"),
			},
			map[string]string{"public": "deep.fixed.test refused, fixed.test refused, one.test ready, test refused"},
		},
		"the older object wins": {
			[]zonesource.View{public, internal},
			[]zonesource.Object{object("one.test", 1, "to=public"), object("deep.one.test", 2, "to=internal")},
			map[string]string{"public": "one.test refused", "internal": "deep.one.test ready"},
		},
		"one object for two views": {
			[]zonesource.View{everything("first", 0), everything("second", 0)},
			[]zonesource.Object{object("one.test", 1, "")},
			map[string]string{"first": "one.test ready", "second": "one.test refused"},
		},
		"views with different backends can have the same zone": {
			[]zonesource.View{everything("first", 0), everything("second", 1)},
			[]zonesource.Object{object("one.test", 1, "")},
			map[string]string{"first": "one.test ready", "second": "one.test ready"},
		},
		"a common suffix inside a label is no overlap": {
			[]zonesource.View{public, internal},
			[]zonesource.Object{object("one.test", 1, "to=public"), object("done.test", 2, "to=internal")},
			map[string]string{"public": "one.test ready", "internal": "done.test ready"},
		},
	} {
		t.Run(label, func(t *testing.T) {
			got := zonesource.Assign(row.views, row.objects)
			if diff := cmp.Diff(row.want, summarize(got)); diff != "" {
				t.Error(diff)
			}
			for view, zones := range got {
				for _, z := range zones {
					hasReason := z.Why != ""
					needsReason := z.State == zonesource.Refused || z.State == zonesource.Unready
					if needsReason && !hasReason {
						t.Errorf("view %s: %s is %s without a reason", view, z.Name, z.State)
					}
					if hasReason && !needsReason {
						t.Errorf("view %s: %s is %s with the reason %q", view, z.Name, z.State, z.Why)
					}
				}
			}
		})
	}
}

func drawViewsToAssign(t *rapid.T) []zonesource.View {
	var views []zonesource.View
	for i := range rapid.IntRange(1, 4).Draw(t, "views") {
		v := zonesource.View{Name: fmt.Sprint("v", i), Backend: rapid.IntRange(0, 1).Draw(t, "backend")}
		if rapid.Bool().Draw(t, "found") {
			v.From = withLabels(rapid.SliceOfN(rapid.SampledFrom([]string{"a=1", "b=1"}), 0, 1).Draw(t, "selector")...)
		} else {
			v.Zones = []string{fmt.Sprintf("z%d.test", i)}
		}
		views = append(views, v)
	}
	return views
}

func drawObjectsToAssign(t *rapid.T) []zonesource.Object {
	names := rapid.SampledFrom([]string{"test", "a.test", "b.test", "x.a.test", "y.x.a.test", "A.test.", "xa.test", "..", ""})
	var objects []zonesource.Object
	for i := range rapid.IntRange(0, 6).Draw(t, "objects") {
		zone := names.Draw(t, "zone")
		age := rapid.IntRange(0, 2).Draw(t, "age")
		labels := rapid.SampledFrom([]string{"", "a=1", "b=1", "a=1 b=1"}).Draw(t, "labels")
		o := object(zone, age, labels)
		o.Name = fmt.Sprint("o", i)
		o.Namespace = rapid.SampledFrom([]string{"dns", "shop"}).Draw(t, "namespace")
		o.Leaving = rapid.Bool().Draw(t, "leaving")
		o.Ready = rapid.Bool().Draw(t, "ready")
		objects = append(objects, o)
	}
	return objects
}

// For any objects in any order, the zones of two views with the same backend never overlap, including their configured zones. A valid
// zone is refused only because of such an overlap.
func TestAssignIsSafe(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		views := drawViewsToAssign(t)
		objects := drawObjectsToAssign(t)
		got := zonesource.Assign(views, objects)
		shuffled := rapid.Permutation(objects).Draw(t, "order")
		if diff := cmp.Diff(got, zonesource.Assign(views, shuffled)); diff != "" {
			t.Fatalf("the order of objects matters: %s", diff)
		}

		for _, v := range views {
			requireNoOverlap(t, v, views, got)
			requireReasonsForRefusals(t, v, views, got)
		}
	})
}

// zonesByView is a result of Assign.
type zonesByView map[string][]zonesource.Zone

// usedBy returns the configured zones of a view, and the assigned ones that are not refused.
func (assigned zonesByView) usedBy(v zonesource.View) []string {
	zones := slices.Clone(v.Zones)
	for _, z := range assigned[v.Name] {
		if z.State != zonesource.Refused {
			zones = append(zones, z.Name)
		}
	}
	return zones
}

// findOverlap looks for a zone that overlaps a zone of v, in the other views with the same backend.
func (assigned zonesByView) findOverlap(zone string, v zonesource.View, views []zonesource.View) (otherView, otherZone string, found bool) {
	for _, other := range views {
		if other.Name == v.Name || other.Backend != v.Backend {
			continue
		}
		for _, used := range assigned.usedBy(other) {
			if backend.InZone(zone, used) || backend.InZone(used, zone) {
				return other.Name, used, true
			}
		}
	}
	return "", "", false
}

func requireNoOverlap(t *rapid.T, v zonesource.View, views []zonesource.View, assigned zonesByView) {
	for _, zone := range assigned.usedBy(v) {
		if otherView, otherZone, found := assigned.findOverlap(zone, v, views); found {
			t.Fatalf("views %s and %s have %s and %s on one backend", v.Name, otherView, zone, otherZone)
		}
	}
}

// requireReasonsForRefusals fails unless each refused zone of v has an invalid name or an overlap.
func requireReasonsForRefusals(t *rapid.T, v zonesource.View, views []zonesource.View, assigned zonesByView) {
	for _, z := range assigned[v.Name] {
		_, err := backend.Name(z.Name)
		hasValidName := err == nil
		_, _, overlaps := assigned.findOverlap(z.Name, v, views)
		if z.State == zonesource.Refused && hasValidName && !overlaps {
			t.Fatalf("%s is refused in view %s without a conflict: %s", z.Name, v.Name, z.Why)
		}
	}
}
