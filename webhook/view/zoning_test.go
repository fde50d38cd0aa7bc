package view_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// dynamicZones has the zones that DNSZones add to a view, and the zones that its server serves.
type dynamicZones struct {
	backend.Backend
	mu      sync.Mutex
	found   map[string]zonesource.State
	unknown error            // why the zones are unknown
	failing map[string]error // the error of List, by zone
}

func (dynamic *dynamicZones) Found() (map[string][]zonesource.Zone, error) {
	dynamic.mu.Lock()
	defer dynamic.mu.Unlock()
	var zones []zonesource.Zone
	for _, name := range slices.Sorted(maps.Keys(dynamic.found)) {
		z := zonesource.Zone{Name: name, Object: "dns/" + name, State: dynamic.found[name]}
		if z.State == zonesource.Unready || z.State == zonesource.Refused {
			z.Why = "some reason"
		}
		zones = append(zones, z)
	}
	return map[string][]zonesource.Zone{"public": zones}, dynamic.unknown
}

func (dynamic *dynamicZones) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	dynamic.mu.Lock()
	err := dynamic.failing[zone]
	dynamic.mu.Unlock()
	if err != nil {
		return nil, err
	}
	return dynamic.Backend.List(ctx, zone)
}

// noDNSZone is the state of a zone whose DNSZone does not exist.
const noDNSZone zonesource.State = ""

func (dynamic *dynamicZones) set(zone string, state zonesource.State) {
	dynamic.mu.Lock()
	defer dynamic.mu.Unlock()
	if state == noDNSZone {
		delete(dynamic.found, zone)
	} else {
		dynamic.found[zone] = state
	}
}

func (dynamic *dynamicZones) fail(zone string, err error) {
	dynamic.mu.Lock()
	defer dynamic.mu.Unlock()
	dynamic.failing[zone] = err
}

// withDynamicZones returns a Provider with one view. Its only configured zone is static.test, but its server has more zones.
func withDynamicZones(t testing.TB) (*rig, *dynamicZones) {
	t.Helper()
	dynamic := &dynamicZones{found: map[string]zonesource.State{}, failing: map[string]error{}}
	r := start(t, setup{
		views: []policy.View{{Name: "public", Zones: []string{"static.test", "x.test", "sub.x.test", "y.test"}}},
		wrap: func(b backend.Backend) backend.Backend {
			dynamic.Backend = b
			return dynamic
		},
		change: func(c *view.Config) {
			c.Views[0].Zones = []string{"static.test"}
			c.Found = dynamic.Found
		},
	})
	return r, dynamic
}

func listError(kind backend.Kind, zone string) error {
	return &backend.Error{Kind: kind, Op: "list", Zone: zone, Err: errors.New("not a primary of it")}
}

// names returns the sorted names of the endpoints.
func names(eps []*endpoint.Endpoint) string {
	var out []string
	for _, e := range eps {
		out = append(out, e.DNSName)
	}
	slices.Sort(out)
	return strings.Join(out, " ")
}

func inZone(zone string) *endpoint.Endpoint { return endpoint.NewEndpoint("a."+zone, "A", "192.0.2.1") }

// After a restart, external-dns can send the changes that it has planned with the previous process.
func TestApplyAsTheFirstRequestUsesFoundZones(t *testing.T) {
	r, dynamic := withDynamicZones(t)
	dynamic.set("x.test", zonesource.Ready)
	if err := r.Apply(t.Context(), &plan.Changes{Create: []*endpoint.Endpoint{inZone("x.test")}}); err != nil {
		t.Fatal(err)
	}
	if got, err := dynamic.List(t.Context(), "x.test"); err != nil || len(got) != 1 {
		t.Errorf("the zone has %v: %v", got, err)
	}
}

func TestRecordsUpdatesTheListOfZones(t *testing.T) {
	r, dynamic := withDynamicZones(t)
	if f, err := r.Filter(true); err != nil || f.IsConfigured() {
		t.Errorf("the domain filter is limited to %v: %v", f, err)
	}

	adjusted := func(want string) {
		t.Helper()
		if got := names(r.adjust(t, inZone("static.test"), inZone("x.test"), inZone("sub.x.test"), inZone("y.test"))); got != want {
			t.Errorf("adjusted to %q, want %q", got, want)
		}
	}

	adjusted("a.static.test")
	dynamic.set("x.test", zonesource.Ready)
	adjusted("a.static.test") // the new zone is only used after the next call of Records
	r.records(t)
	adjusted("a.static.test a.sub.x.test a.x.test")
	dynamic.set("sub.x.test", zonesource.Leaving)
	dynamic.set("y.test", zonesource.Refused)
	r.records(t)
	adjusted("a.static.test a.x.test") // names of a waiting zone are not written to its parent
	if got := r.counter(t, "spokedns_zones", "state", "published"); got != 2 {
		t.Errorf("%v zones are published, want 2", got)
	}

	waiting := r.counter(t, "spokedns_zones", "state", "waiting")
	refused := r.counter(t, "spokedns_zones", "state", "refused")
	if waiting != 1 || refused != 1 {
		t.Errorf("%v wait and %v are refused, want 1 and 1", waiting, refused)
	}

	var page strings.Builder
	if err := r.ZoneTable().Write(&page); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{
		"public  static.test  published  configuration", "public  x.test       published  DNSZone dns/x.test",
		"public  sub.x.test   waiting    DNSZone dns/sub.x.test  its DNSZone is being deleted",
		"public  y.test       refused    DNSZone dns/y.test      some reason",
	} {
		if !strings.Contains(page.String(), line) {
			t.Errorf("the page is\n%s\nwant %s", page.String(), line)
		}
	}

	r.records(t)
	if got := strings.Count(r.log.String(), "zone not in use"); got != 2 {
		t.Errorf("logged %d times, want once for each zone:\n%s", got, r.log)
	}
}

func TestUnknownZonesAreAnError(t *testing.T) {
	r, dynamic := withDynamicZones(t)
	dynamic.unknown = errors.New("forbidden")
	if _, err := r.Records(t.Context()); err == nil || !strings.Contains(err.Error(), "list of zones: forbidden") {
		t.Errorf("Records returned %v", err)
	}
	if _, err := r.Adjust(t.Context(), []*endpoint.Endpoint{inZone("static.test")}); err == nil {
		t.Error("adjusted without knowing any zone")
	}
	if err := r.Ready(); err == nil {
		t.Error("the webhook reports that it is ready")
	}
	dynamic.unknown = nil
	r.records(t)
	dynamic.unknown = errors.New("gone")
	if _, err := r.Records(t.Context()); err == nil {
		t.Error("listed without knowing which zones there are")
	}
	r.adjust(t, inZone("static.test")) // Adjust uses the last successful listing
}

// A zone from a DNSZone waits if it cannot be listed, whatever the state of the DNSZone. The other zones are still published.
func TestZoneThatCannotBeListed(t *testing.T) {
	for label, row := range map[string]struct {
		state zonesource.State
		err   error
		waits bool
	}{
		"unready, unreachable":  {state: zonesource.Unready, err: listError(backend.Temporary, "x.test"), waits: true},
		"unready, not served":   {state: zonesource.Unready, err: listError(backend.Denied, "x.test"), waits: true},
		"unready, served":       {state: zonesource.Unready, err: nil, waits: false},
		"ready, unreachable":    {state: zonesource.Ready, err: listError(backend.Temporary, "x.test"), waits: true},
		"ready, not served":     {state: zonesource.Ready, err: listError(backend.Denied, "x.test"), waits: true},
		"ready, not a primary":  {state: zonesource.Ready, err: listError(backend.Rejected, "x.test"), waits: true},
		"ready, another reason": {state: zonesource.Ready, err: errors.New("broken"), waits: true},
	} {
		t.Run(label, func(t *testing.T) {
			r, dynamic := withDynamicZones(t)
			dynamic.set("x.test", row.state)
			dynamic.fail("x.test", row.err)
			_, err := r.Records(t.Context())
			if err != nil {
				t.Fatalf("Records returned %v", err)
			}

			want := "a.static.test a.x.test"
			if row.waits {
				want = "a.static.test"
			}
			if got := names(r.adjust(t, inZone("static.test"), inZone("x.test"))); got != want {
				t.Errorf("adjusted to %q, want %q", got, want)
			}

			err = r.Apply(t.Context(), &plan.Changes{Create: []*endpoint.Endpoint{inZone("static.test"), inZone("x.test")}})
			isNotInUse := err != nil && strings.Contains(err.Error(), "zone x.test of view public is not in use")
			if row.waits && !isNotInUse {
				t.Errorf("Apply returned %v, want that the zone is not in use", err)
			}
			if !row.waits && err != nil {
				t.Errorf("Apply returned %v", err)
			}
			if got, err := dynamic.Backend.List(t.Context(), "static.test"); err != nil || len(got) != 1 {
				t.Errorf("the other zone has %v: %v", got, err)
			}
		})
	}
}

func TestChangesOfAZoneThatLeftAreNotMade(t *testing.T) {
	r, dynamic := withDynamicZones(t)
	dynamic.set("x.test", zonesource.Ready)
	r.records(t)
	states := map[string]zonesource.State{"gone": noDNSZone, "being deleted": zonesource.Leaving, "refused": zonesource.Refused}
	for label, state := range states {
		dynamic.set("x.test", state)
		err := r.Apply(t.Context(), &plan.Changes{Create: []*endpoint.Endpoint{inZone("static.test"), inZone("x.test")}})
		if err == nil || !strings.Contains(err.Error(), "zone x.test has left view public") {
			t.Errorf("%s: Apply returned %v", label, err)
		}
		if got, err := dynamic.Backend.List(t.Context(), "x.test"); err != nil || len(got) > 0 {
			t.Errorf("%s: it has %v: %v", label, got, err)
		}
	}
}

// If external-dns called Adjust just before a zone joined, the response lacked that zone's names, so external-dns may try to delete them.
// Deletions are therefore refused for a minute, each time the zone joins.
func TestNothingIsDeletedInAZoneThatHasJustJoined(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, dynamic := withDynamicZones(t)
		dynamic.set("x.test", zonesource.Ready)
		r.records(t)
		create := &plan.Changes{Create: []*endpoint.Endpoint{inZone("static.test"), inZone("x.test")}}
		remove := &plan.Changes{Delete: []*endpoint.Endpoint{inZone("static.test"), inZone("x.test")}}
		if err := r.Apply(t.Context(), create); err != nil {
			t.Fatal(err)
		}
		err := r.Apply(t.Context(), remove)
		if err == nil || !strings.Contains(err.Error(), "1 of 2 changes made") ||
			!strings.Contains(err.Error(), "zone x.test has joined view public only now") {
			t.Errorf("deleted at once: %v", err)
		}
		time.Sleep(time.Minute)
		dynamic.set("x.test", noDNSZone)
		r.records(t)
		dynamic.set("x.test", zonesource.Ready)
		r.records(t)
		time.Sleep(59 * time.Second)
		if err := r.Apply(t.Context(), remove); err == nil {
			t.Error("deleted 59 seconds after the zone came back")
		}
		time.Sleep(time.Second)
		if err := r.Apply(t.Context(), remove); err != nil {
			t.Errorf("a minute later: %v", err)
		}
		if left := names(r.records(t)); left != "" {
			t.Errorf("%s is left", left)
		}
	})
}

// A rule that excludes a name must apply at once, also in a zone from a DNSZone.
func TestReloadDoesNotDelayDeletionsInAZoneThatStays(t *testing.T) {
	for _, c := range []struct {
		name    string
		age     time.Duration // of the zone at the reloads; deletions are refused in its first minute
		servers []string      // the view's DNS server after each reload
		leaves  bool          // the zone is missing in the first listing after the reloads
		deleted bool
	}{
		{name: "one reload", age: time.Minute, servers: []string{"a"}, deleted: true},
		{name: "two reloads without a listing", age: time.Minute, servers: []string{"a", "a"}, deleted: true},
		{name: "the zone is new", age: 59 * time.Second, servers: []string{"a"}, deleted: false},
		{name: "another server", age: time.Minute, servers: []string{"b", "b"}, deleted: false},
		{name: "the zone leaves and returns", age: time.Minute, servers: []string{"a"}, leaves: true, deleted: false},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dynamic := &dynamicZones{found: map[string]zonesource.State{"x.test": zonesource.Ready}}
				var current view.Switch
				load := func(server string) *rig {
					r := start(t, setup{
						views: []policy.View{{Name: "public", Zones: []string{"static.test", "x.test"}}},
						wrap: func(b backend.Backend) backend.Backend {
							dynamic.Backend = cmp.Or(dynamic.Backend, b) // all configurations use the first backend
							return dynamic
						},
						change: func(c *view.Config) {
							c.Views[0].Zones = []string{"static.test"}
							c.Found = dynamic.Found
							c.Places = map[string]string{"public": server}
						},
					})
					current.Replace(r.Provider)
					return r
				}

				r := load("a")
				r.records(t)
				r.apply(t, plan.Changes{Create: eps{inZone("x.test")}})
				time.Sleep(c.age)
				for _, server := range c.servers {
					r = load(server)
				}
				if c.leaves {
					dynamic.set("x.test", noDNSZone)
					r.records(t)
					dynamic.set("x.test", zonesource.Ready)
				}
				r.records(t)
				r.adjust(t)
				err := r.Apply(t.Context(), &plan.Changes{Delete: eps{inZone("x.test")}})
				isDelayed := err != nil && strings.Contains(err.Error(), "has joined view public only now")
				failsWrongly := c.deleted && err != nil
				lacksDelay := !c.deleted && !isDelayed
				if failsWrongly || lacksDelay {
					t.Errorf("the deletion returned %v", err)
				}
			})
		})
	}
}

// Two external-dns instances share a webhook. The first one calls Adjust while a zone is unreadable. The second one then finds the zone
// readable again, before the first one requests the deletion of all its records.
func TestNothingIsDeletedInAZoneThatCanJustBeReadAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var all []*flaky
		s := twoViews()
		s.wrap = func(b backend.Backend) backend.Backend {
			all = append(all, &flaky{Backend: b})
			return all[len(all)-1]
		}
		r := start(t, s)
		www := a("www.example.org", "192.0.2.1")
		r.records(t)
		r.apply(t, plan.Changes{Create: r.adjust(t, www)})
		time.Sleep(time.Hour)
		current := r.records(t)
		internal := all[1]
		internal.failList(errDown)
		r.records(t) // called by the second instance
		wanted := r.adjust(t, www)
		internal.repair()
		r.records(t) // called by the second instance
		gone := slices.DeleteFunc(slices.Clone(current), func(e *endpoint.Endpoint) bool {
			return slices.ContainsFunc(wanted, func(w *endpoint.Endpoint) bool { return w.Key() == e.Key() })
		})
		if len(gone) != 1 {
			t.Fatalf("to be deleted: %s", lines(gone))
		}

		err := r.Apply(t.Context(), &plan.Changes{Delete: gone})
		if err == nil || !strings.Contains(err.Error(), "of view internal can be read again only since") {
			t.Errorf("the deletion returned %v", err)
		}
		if left := r.records(t); len(left) != len(current) {
			t.Errorf("the remaining records are\n%s\nof\n%s", lines(left), lines(current))
		}
	})
}

// syncLoop is the state of an external-dns during a synchronization. It always requests the same names, and owns all records.
type syncLoop struct {
	stage    int
	current  []*endpoint.Endpoint
	wanted   []*endpoint.Endpoint
	adjusted time.Time
}

// The stages of a syncLoop, named after its next call.
const (
	syncStageRecords = iota
	syncStageAdjust
	syncStageApply
	syncStageCount
)

func (l *syncLoop) step(ctx context.Context, r *rig, want []*endpoint.Endpoint) {
	var err error
	switch l.stage {
	case syncStageRecords:
		l.current, err = r.Records(ctx)
	case syncStageAdjust:
		l.wanted, err = r.Adjust(ctx, want)
		l.adjusted = time.Now()
	case syncStageApply:
		changes := &plan.Changes{Create: without(l.wanted, l.current), Delete: without(l.current, l.wanted)}
		err = r.Apply(ctx, changes)
	}
	l.stage = (l.stage + 1) % syncStageCount
	if err != nil {
		l.stage = syncStageRecords
	}
}

// without returns the endpoints whose names are not among the others.
func without(all, others []*endpoint.Endpoint) []*endpoint.Endpoint {
	var out []*endpoint.Endpoint
	for _, e := range all {
		if !slices.ContainsFunc(others, func(o *endpoint.Endpoint) bool { return o.DNSName == e.DNSName }) {
			out = append(out, e)
		}
	}
	return out
}

// event is one step of a scenario.
type event struct {
	action, syncLoop, seconds int
	zone                      string
	state                     zonesource.State
	err                       error
}

// The actions of an event.
const (
	zoneEventSet = iota
	zoneEventFail
	zoneEventSleep
	zoneEventSync
)

// events draws a scenario. Values are repeated to make them more likely.
func events(t *rapid.T) []event {
	zone := rapid.SampledFrom([]string{"x.test", "x.test", "sub.x.test", "y.test"})
	state := rapid.SampledFrom([]zonesource.State{
		noDNSZone, noDNSZone, zonesource.Ready, zonesource.Ready, zonesource.Ready, zonesource.Unready, zonesource.Leaving, zonesource.Refused,
	})
	const noError backend.Kind = -1
	kind := rapid.SampledFrom([]backend.Kind{noError, noError, backend.Temporary, backend.Denied})
	action := rapid.SampledFrom([]int{
		zoneEventSet, zoneEventSet, zoneEventSet, zoneEventFail, zoneEventSleep,
		zoneEventSync, zoneEventSync, zoneEventSync, zoneEventSync, zoneEventSync, zoneEventSync, zoneEventSync,
	})
	return rapid.SliceOfN(rapid.Custom(func(t *rapid.T) event {
		e := event{
			action:   action.Draw(t, "what"),
			syncLoop: rapid.IntRange(0, 1).Draw(t, "loop"),
			seconds:  rapid.SampledFrom([]int{1, 5, 30, 90}).Draw(t, "seconds"),
			zone:     zone.Draw(t, "zone"),
			state:    state.Draw(t, "state"),
		}
		if k := kind.Draw(t, "kind"); k != noError {
			e.err = listError(k, e.zone)
		}
		return e
	}), 10, 100).Draw(t, "events")
}

// play runs the events with two external-dns instances with policy sync, and reports any violation.
func play(t *testing.T, events []event) error {
	zones := []string{"static.test", "x.test", "sub.x.test", "y.test"}
	var want []*endpoint.Endpoint
	r, dynamic := withDynamicZones(t)
	var loops [2]syncLoop
	published := map[string]bool{}
	for i, e := range events {
		switch e.action {
		case zoneEventSet:
			dynamic.set(e.zone, e.state)
		case zoneEventFail:
			dynamic.fail(e.zone, e.err)
		case zoneEventSleep:
			time.Sleep(time.Duration(e.seconds) * time.Second)
		case zoneEventSync:
			active := &loops[e.syncLoop]
			if active.stage == syncStageApply && time.Since(active.adjusted) >= time.Minute {
				active.stage = syncStageRecords // no real synchronization lasts that long
			}
			want = want[:0]
			for _, z := range zones {
				want = append(want, inZone(z))
			}
			active.step(t.Context(), r, want)
		}
		for _, z := range zones {
			sets, err := dynamic.Backend.List(t.Context(), z)
			if err != nil {
				return err
			}
			has := slices.ContainsFunc(sets, func(s backend.RRset) bool { return s.Name == "a."+z })
			if published[z] && !has {
				return fmt.Errorf("event %d: a.%s is gone", i, z)
			}
			published[z] = has
		}
	}
	return nil
}

// A requested name is never deleted, even if zones are added, removed, fail or recover between the calls of two external-dns instances.
func TestRequestedNamesSurviveChangesOfZones(t *testing.T) {
	rapid.Check(t, func(check *rapid.T) {
		script := events(check)
		var violation error
		synctest.Test(t, func(t *testing.T) { violation = play(t, script) })
		if violation != nil {
			check.Fatal(violation)
		}
	})
}
