package events_test

import (
	"fmt"
	"testing"

	"github.com/spokedns/spokedns/webhook/server/events"
)

func TestTheGistChangesOnlyWithTheFacts(t *testing.T) {
	for _, c := range []struct {
		format, a, b string
		isFact       bool
	}{
		{"%s.example.org: not published", "pr-101", "pr-102", true},
		{"%s.example.org: not published", "5m", "6m", true},
		{"%s.example.org", "0f8fad5b-d9cb-469f-a165-70867728950e", "1f8fad5b-d9cb-469f-a165-70867728950e", true},
		{"A %s", "10.0.0.1", "10.0.0.2", true},
		{"AAAA %s", "fd00::10:10:10", "fd00::10:10:11", true},
		{"belongs to namespace %s,", "team-1", "team-2", true},
		{"excluded by rule %s", "1", "2", true},
		{"dial tcp 10.0.0.1:%s: refused", "53", "5353", true},
		{"the annotation has the value %q", "5s", "6s", true},
		{"stale for %s.", "59s", "1h2m0.5s", false},
		{"unreachable since %s UTC: timeout", "2027-01-05 23:59:59", "2027-01-06 00:00:01", false},
		{"kept (until %s)", "2027-01-05T23:59:59Z", "2027-01-06T00:00:01Z", false},
		{"read udp 10.0.0.9:%s->10.0.0.1:53: i/o timeout", "40001", "51234", false},
		{"RequestID: %s, throttled", "0f8fad5b-d9cb-469f-a165-70867728950e", "7c9e6679-7425-40de-944b-e07fc1f90ae7", false},
	} {
		a, b := fmt.Sprintf(c.format, c.a), fmt.Sprintf(c.format, c.b)
		if differs := events.Gist(a) != events.Gist(b); differs != c.isFact {
			t.Errorf("the gists of %q and %q differ: %t", a, b, differs)
		}
	}
}
