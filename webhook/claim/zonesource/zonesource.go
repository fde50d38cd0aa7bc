// Package zonesource selects the zones of views: those of DNSZone objects, among which it resolves conflicts, and those that a domain
// filter matches. It does no I/O: package follow reads the objects.
package zonesource

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Object contains the fields of a DNSZone that the webhook needs.
type Object struct {
	Namespace, Name string
	Labels          map[string]string
	Created         time.Time
	Zone            string // spec.zoneName, not canonical
	Leaving         bool   // the object is being deleted, and awaits no confirmation
	Ready           bool   // the Ready condition is true: the name servers serve the zone
	Message         string // the message of the Ready condition
	Unaccepted      bool   // the Ready condition says that the object is rejected, or selects no server that allows it

	ChildNamespaces []string // spec.childNamespaces
	Servers         []string // the DNSServers in its status, which may have the zone
}

// hasStatus reports whether zonecontroller has examined the object.
func (o *Object) hasStatus() bool {
	return o.Ready || o.Unaccepted || o.Message != "" || len(o.Servers) > 0
}

// View is a view that zones are assigned to.
type View struct {
	Name    string
	Zones   []string // the zones in its configuration, canonical
	From    *From    // nil if the view selects no DNSZones
	Backend int      // views with the same number write to the same backend
}

// State is the state of a zone in a view.
type State string

// The states. Names in a Leaving or Refused zone are pending until the zone is usable. They are not published in another zone instead.
const (
	Ready   State = "ready"   // names are published in the zone
	Unready State = "unready" // the object is not ready; names are published if the zone is served anyway
	Leaving State = "leaving" // its object is being deleted, and awaits no confirmation
	Refused State = "refused" // the zone has an invalid name, or overlaps a zone of another view
)

// Zone is a zone that a DNSZone adds to a view, or that the view has found at its DNS service. The latter has no Object.
type Zone struct {
	Name   string // canonical, unless the name is invalid
	Object string // namespace/name of the DNSZone; if several DNSZones have this zone, the best state wins, then the oldest object
	State  State
	Why    string // the reason for Unready or Refused
	// AwaitsStatusSince is when the DNSZone was created, if it has no status and is below a zone in the view's configuration. No object can
	// permit such a child, so the view ignores it if neither zonecontroller nor the server confirms it.
	AwaitsStatusSince time.Time
}

// Assign returns the sorted zones that the objects add to each view, by the name of the view. The order of the objects does not matter.
//
// Views with the same backend must not have overlapping zones, because each would treat the other's records as its own. In a conflict, a
// zone in the configuration wins, then the older object, then the earlier view. An object that no server accepts has no effect.
func Assign(views []View, objects []Object) map[string][]Zone {
	objects = slices.Clone(objects)
	slices.SortFunc(objects, func(a, b Object) int {
		return cmp.Or(a.Created.Compare(b.Created), strings.Compare(a.Namespace, b.Namespace), strings.Compare(a.Name, b.Name))
	})
	a := assignment{views: views, found: make([]map[string]*Zone, len(views))}
	for i, v := range views {
		a.found[i] = map[string]*Zone{}
		for _, z := range v.Zones {
			a.assigned = append(a.assigned, assigned{i, z})
		}
	}
	inEffect := make([]map[*Object]bool, len(views))
	for i, v := range views {
		inEffect[i] = v.From.inEffect(objects)
	}
	for i := range objects {
		for j := range views {
			if inEffect[j][&objects[i]] {
				a.add(j, &objects[i])
			}
		}
	}
	return a.byView()
}

// assignment is the state of one call of Assign.
type assignment struct {
	views    []View
	found    []map[string]*Zone // the result so far, by view index and zone name
	assigned []assigned
}

// assigned is a zone that belongs to a view.
type assigned struct {
	view int
	zone string
}

// add assigns the object's zone to the view, or records why the zone is refused.
func (a *assignment) add(view int, o *Object) {
	z := Zone{Name: o.Zone, Object: o.Namespace + "/" + o.Name}
	name, err := backend.Name(o.Zone)
	if err != nil {
		z.State = Refused
		z.Why = err.Error()
		a.found[view][o.Zone] = &z
		return
	}

	z.Name = name
	z.State, z.Why = stateOf(o)
	if slices.Contains(a.views[view].Zones, name) {
		return // the zone is in the view's configuration already
	}
	isBelow := func(configured string) bool { return backend.InZone(name, configured) }
	if !o.hasStatus() && slices.ContainsFunc(a.views[view].Zones, isBelow) {
		z.AwaitsStatusSince = o.Created
	}
	if existing := a.found[view][name]; existing != nil {
		if o.hasStatus() {
			existing.AwaitsStatusSince = time.Time{}
		}
		if existing.State != Refused && rank(z.State) < rank(existing.State) {
			*existing = z
		}
		return
	}
	if other, ok := a.overlapping(view, name); ok {
		z.State, z.Why = Refused, fmt.Sprintf(
			"it overlaps %s of view %s on the same backend; let only one of the views select it, or give one of them another backend",
			other.zone, a.views[other.view].Name,
		)
	} else {
		a.assigned = append(a.assigned, assigned{view, name})
	}
	a.found[view][name] = &z
}

// overlapping finds a zone of another view with the same backend that overlaps zone.
func (a *assignment) overlapping(view int, zone string) (assigned, bool) {
	for _, other := range a.assigned {
		if other.view == view || a.views[other.view].Backend != a.views[view].Backend {
			continue
		}
		if backend.InZone(zone, other.zone) || backend.InZone(other.zone, zone) {
			return other, true
		}
	}
	return assigned{}, false
}

func (a *assignment) byView() map[string][]Zone {
	out := map[string][]Zone{}
	for i, v := range a.views {
		if v.From == nil {
			continue
		}
		zones := make([]Zone, 0, len(a.found[i]))
		for _, z := range a.found[i] {
			zones = append(zones, *z)
		}
		slices.SortFunc(zones, func(x, y Zone) int { return strings.Compare(x.Name, y.Name) })
		out[v.Name] = zones
	}
	return out
}

func stateOf(o *Object) (State, string) {
	switch {
	case o.Leaving:
		return Leaving, ""
	case o.Ready:
		return Ready, ""
	}
	return Unready, cmp.Or(o.Message, "its DNSZone is not ready")
}

// rank orders the states from best to worst. If several objects have the same zone, the best state applies.
func rank(s State) int { return slices.Index([]State{Ready, Unready, Leaving, Refused}, s) }
