package zonefinder

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
)

// service has zones whose IDs are their names.
type service struct {
	zones []string
	err   error
	delay time.Duration
}

func (s *service) FindZones(_ context.Context, selects func(string) bool) (found []backend.HostedZone, _ error) {
	time.Sleep(s.delay)
	for _, name := range s.zones {
		if selects(name) {
			found = append(found, backend.HostedZone{Name: name, ID: name})
		}
	}
	return found, s.err
}

// viewOf returns a view that selects the zones in the included domains, or all zones if there are none.
func viewOf(name string, s *service, include ...string) View {
	return View{Name: name, Service: s, Selects: zonesource.DomainFilter{Include: include}.Zones()}
}

// zonesUnknown is the placeholder that a view has until its service has responded: a refused zone with the name "*".
const zonesUnknown = "* refused"

// Whether Finder.Zones is expected to return an error.
const withError, withoutError = true, false

// expect checks the zones of a view after the next refresh. want has the name and the state of each zone.
func expect(t *testing.T, f *Finder, view, want string, wantError bool) {
	t.Helper()
	time.Sleep(refreshInterval)
	_, _ = f.Zones(t.Context()) // starts the refresh in the background
	synctest.Wait()
	found, err := f.Zones(t.Context())
	var got []string
	for _, z := range found[view] {
		got = append(got, z.Name+" "+string(z.State))
	}
	if strings.Join(got, ", ") != want {
		t.Errorf("view %s has %q with the error %v, want %q", view, got, err, want)
	}
	if gotError := err != nil; gotError != wantError {
		t.Errorf("view %s: got the error %v, want an error: %t", view, err, wantError)
	}
}

func TestZonesFollowTheServiceButNotItsFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &service{err: errors.New("denied")}
		f := New([]View{viewOf("a", s, "org")})
		expect(t, f, "a", zonesUnknown, withError)
		*s = service{zones: []string{"b.org", "a.net", "a.org"}}
		expect(t, f, "a", "a.org ready, b.org ready", withoutError)
		*s = service{err: errors.New("throttled")}
		expect(t, f, "a", "a.org ready, b.org ready", withoutError)
		*s = service{zones: []string{"c.org"}, delay: time.Second} // the former zones stay until it responds
		expect(t, f, "a", "a.org ready, b.org ready", withoutError)
		f.Await(t.Context())
		s.delay = 0
		expect(t, f, "a", "c.org ready", withoutError)
	})
}

// The view "second" selects all zones, but "fixed" has c.org, and "first" has a.org. The zone a.org is already refused while the service
// of "first" fails, because that view may have it.
func TestAZoneHasOneView(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &service{zones: []string{"a.org", "b.org", "c.org"}}
		fixed := viewOf("fixed", s, "c.org")
		fixed.IsFixed = true
		serviceOfFirst := &service{zones: s.zones, err: errors.New("denied")}
		f := New([]View{fixed, viewOf("first", serviceOfFirst, "a.org"), viewOf("second", s)})
		expect(t, f, "second", "a.org refused, b.org ready, c.org refused", withError)
		serviceOfFirst.err = nil
		expect(t, f, "first", "a.org ready", withoutError)
		expect(t, f, "second", "a.org refused, b.org ready, c.org refused", withoutError)
	})
}
