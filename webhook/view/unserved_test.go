package view_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// The view lists x.test, and a DNSZone has sub.x.test.
func TestAZoneWithoutStatusOrServerFreezesNoName(t *testing.T) {
	notServed, down := listError(backend.Denied, "sub.x.test"), listError(backend.Temporary, "sub.x.test")
	for label, row := range map[string]struct {
		age      time.Duration
		message  string  // of its status
		listings []error // one for each synchronization
		want     string  // the zone that gets the name a.sub.x.test
	}{
		"not served":            {age: time.Hour, listings: []error{notServed}, want: "x.test"},
		"new":                   {age: time.Second, listings: []error{notServed}},
		"with a status":         {age: time.Hour, message: "it is being created", listings: []error{notServed}},
		"served":                {age: time.Hour, listings: []error{nil}, want: "sub.x.test"},
		"served later":          {age: time.Hour, listings: []error{notServed, nil}, want: "sub.x.test"},
		"served earlier":        {age: time.Hour, listings: []error{nil, notServed, notServed}},
		"unreachable":           {age: time.Hour, listings: []error{down}},
		"not served, then down": {age: time.Hour, listings: []error{notServed, down}, want: "x.test"},
	} {
		t.Run(label, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				objects := []zonesource.Object{
					{Namespace: "blog", Name: "sub", Zone: "sub.x.test", Created: time.Now().Add(-row.age), Message: row.message},
				}
				views := []zonesource.View{{Name: "public", Zones: []string{"x.test"}, From: &zonesource.From{}}}
				server := &dynamicZones{failing: map[string]error{}}
				r := start(t, setup{
					views: []policy.View{{Name: "public", Zones: []string{"x.test", "sub.x.test"}}},
					wrap: func(b backend.Backend) backend.Backend {
						server.Backend = b
						return server
					},
					change: func(c *view.Config) {
						c.Views[0].Zones = views[0].Zones
						c.Found = func() (map[string][]zonesource.Zone, error) { return zonesource.Assign(views, objects), nil }
					},
				})
				for _, err := range row.listings {
					server.fail("sub.x.test", err)
					r.records(t)
				}
				r.apply(t, *planned(nil, r.adjust(t, inZone("sub.x.test"))))
				got := ""
				for _, zone := range []string{"x.test", "sub.x.test"} {
					if sets, _ := server.Backend.List(t.Context(), zone); len(sets) > 0 {
						got += zone
					}
				}
				check(t, "the zone of the name", got, row.want)
			})
		})
	}
}
