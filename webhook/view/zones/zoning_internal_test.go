package zones

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
)

// FuzzZoneOf compares ZoneOf with its definition: the longest zone of the view that contains the name. ok is false if that zone is not
// updated. served and waiting are the zones that are updated and those that are not, separated by spaces.
func FuzzZoneOf(f *testing.F) {
	f.Add("www.sub.example.org", "example.org sub.example.org", "org")
	f.Add("www.sub.example.org", "example.org", "sub.example.org")
	f.Add("sub.example.org", "ub.example.org example.org", "")
	f.Add("*.example.org", "example.org", "*.example.org")
	f.Fuzz(func(t *testing.T, name, served, waiting string) {
		name, err := backend.Name(name)
		if err != nil {
			return
		}

		v, other := &View{Name: "a"}, &View{Name: "b"}
		var found []zonesource.Zone
		waits := map[string]bool{} // has an entry for every zone
		addZones := func(zones string, state zonesource.State) {
			for text := range strings.FieldsSeq(zones) {
				zone, err := backend.Name(text)
				if _, isDuplicate := waits[zone]; err != nil || isDuplicate {
					continue
				}
				waits[zone] = state == zonesource.Leaving
				found = append(found, zonesource.Zone{Name: zone, State: state})
			}
		}
		addZones(served, zonesource.Ready)
		addZones(waiting, zonesource.Leaving)
		views := []*View{v, other}
		z := configuredZoning(views).withFound(views, map[string][]zonesource.Zone{"a": found})

		want := ""
		for zone := range waits {
			if backend.InZone(name, zone) && len(zone) > len(want) {
				want = zone
			}
		}
		wantOK := want != "" && !waits[want]
		if got, ok := z.ZoneOf(v, name); got != want || ok != wantOK {
			t.Errorf("%s is in %q (published: %t), want %q", name, got, ok, want)
		}
		if got, ok := z.ZoneOf(other, name); got != "" || ok {
			t.Errorf("%s is in %q of a view without zones", name, got)
		}

		updatedZones := z.Places
		for _, at := range updatedZones {
			if waits[at.Zone] {
				t.Errorf("%s is listed although it is not ready", at.Zone)
			}
		}
		for at, inside := range z.inside {
			for _, zone := range inside {
				if zone == at.Zone || !backend.InZone(zone, at.Zone) {
					t.Errorf("%s is wrongly recorded as a subzone of %s", zone, at.Zone)
				}
			}
		}
	})
}
