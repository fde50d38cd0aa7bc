package updateurl

import (
	"net/netip"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestWhenACallIsDue(t *testing.T) {
	at := time.Date(2026, 11, 21, 3, 0, 0, 0, time.UTC)
	same, other := addresses{first4, first6}, addresses{second4, first6}
	accepted := record{result: result{State: Accepted}}
	failed := func(attempts int) record { return record{result: result{State: Failed}, Attempts: attempts} }
	unclear := record{result: result{State: Failed}, Attempts: 20, Unclear: 20}
	for name, c := range map[string]struct {
		last  record
		a     addresses
		after time.Duration
		want  bool
	}{
		"never called":                   {record{}, same, 0, true},
		"unchanged":                      {accepted, same, usualRefresh - time.Second, false},
		"refresh":                        {accepted, same, usualRefresh, true},
		"refresh without IPv6":           {accepted, addresses{IPv4: first4}, usualRefresh, true},
		"accepted with a wrong clock":    {accepted, same, -2 * day, true},
		"lost IPv4":                      {accepted, addresses{IPv6: first6}, 0, false},
		"lost IPv6 during the backoff":   {failed(9), addresses{IPv4: first4}, time.Minute, false},
		"outage of hours":                {failed(manyAttempts), same, usualRetry, true},
		"outage of days":                 {failed(manyAttempts + 1), same, usualRetry, false},
		"unclear responses":              {unclear, same, unclearRetry - time.Second, false},
		"longest unclear backoff":        {unclear, same, unclearRetry, true},
		"new address while unclear":      {unclear, other, 0, true},
		"new IPv4":                       {accepted, other, 0, true},
		"new IPv6":                       {accepted, addresses{first4, second6}, 0, true},
		"lost IPv6":                      {accepted, addresses{IPv4: first4}, 0, false},
		"new IPv4 without IPv6":          {accepted, addresses{IPv4: second4}, 0, true},
		"refused":                        {record{result: result{State: Refused}}, other, 9000 * time.Hour, false},
		"before the third retry":         {failed(3), same, 119 * time.Second, false},
		"third retry":                    {failed(3), same, 2 * time.Minute, true},
		"longest backoff":                {failed(999), same, lastRetry, true},
		"new address during the backoff": {failed(9), other, 0, true},
		"new address during a pause":     {record{result: result{State: Failed, Pause: 60}}, other, 59 * time.Second, false},
		"another replica calls":          {record{}.begin(same, at), other, callTimeout + 2*apiTimeout, false},
		"that replica has crashed":       {record{}.begin(same, at), same, firstRetry, true},
		"stored with a wrong clock":      {failed(0), same, -time.Hour, true},
	} {
		c.last.Addresses, c.last.At = same, at
		if got := c.last.isDue(c.a, usualRefresh, at.Add(c.after)); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

// In any history, an accepted call is not repeated, a refusal and a pause are obeyed, and the last address arrives.
func TestRandomHistoriesOfCalls(t *testing.T) {
	outcomes := []outcome{{state: Accepted}, {state: Accepted}, {state: Failed}, {state: Failed, pause: outagePause}, {state: Refused}}
	rapid.Check(t, func(t *rapid.T) {
		now := time.Date(2026, 11, 21, 3, 0, 0, 0, time.UTC)
		var stored string
		var a, sent addresses
		var last outcome
		var notBefore time.Time
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			now = now.Add(time.Duration(rapid.IntRange(0, 2000).Draw(t, "seconds")) * time.Second)
			a.IPv4 = rapid.SampledFrom([]netip.Addr{first4, second4}).Draw(t, "address")
			r := decodeRecord(stored)
			if !r.isDue(a, 0, now) {
				continue
			}
			if last.state == Refused || last.state == Accepted && a == sent || now.Before(notBefore) {
				t.Fatalf("a call for %s follows %+v", a, r)
			}
			last, sent = rapid.SampledFrom(outcomes).Draw(t, "outcome"), a
			notBefore = now.Add(last.pause)
			stored = encodeRecord(r.begin(a, now).end(last, now))
		}
		isFinal := last.state == Refused || last.state == Accepted && a == sent
		if decodeRecord(stored).isDue(a, 0, now.Add(outagePause)) == isFinal {
			t.Fatalf("with %s, the last record is %s", a, stored)
		}
	})
}

// Whatever is stored, the next call is never further away than the refresh, a demanded pause and the tolerance for a wrong clock.
func TestOnlyARefusalEndsTheCalls(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		now, a := time.Date(2026, 11, 21, 3, 0, 0, 0, time.UTC), addresses{IPv4: first4}
		r := record{
			Addresses: a, At: now.Add(time.Duration(rapid.IntRange(-1000, 24).Draw(t, "hours")) * time.Hour),
			Attempts: rapid.IntRange(0, 1e6).Draw(t, "attempts"), Unclear: rapid.IntRange(0, 1e6).Draw(t, "unclear"),
			result: result{
				State: rapid.SampledFrom([]State{Calling, Accepted, Failed, Refused}).Draw(t, "state"),
				Pause: rapid.Int64Range(0, seconds(longestPause)).Draw(t, "pause"),
			},
		}
		if decodeRecord(encodeRecord(r)).isDue(a, day, now.Add(2*day)) == (r.State == Refused) {
			t.Fatalf("%+v", r)
		}
	})
}

func TestRecordsOfTheFirstFormatOpenCompletely(t *testing.T) {
	const start = `{"fingerprint":"f","addresses":{"ipv4":"5.9.10.11","ipv6":"2620:fe::10"},"at":"2026-11-21T03:00:00Z",`
	for rest, want := range map[string]result{
		`"state":"accepted","why":"good","attempts":3}`:                  {Accepted, "good", 0},
		`"state":"calling","attempts":3,"pauseSeconds":30}`:              {Calling, "", 30},
		`"state":"failed","why":"911","attempts":3,"pauseSeconds":1800}`: {Failed, "911", 1800},
		`"state":"refused","why":"badauth","attempts":3}`:                {Refused, "badauth", 0},
		`"state":"refused","why":"status 404 Not Found","attempts":3}`:   {Failed, "status 404 Not Found", 0},
	} {
		at := time.Date(2026, 11, 21, 3, 0, 0, 0, time.UTC)
		whole := record{Fingerprint: "f", Addresses: addresses{first4, first6}, At: at, Attempts: 3, result: want}
		if got := decodeRecord(start + rest); !reflect.DeepEqual(got, whole) {
			t.Errorf("%s: %+v", rest, got)
		}
	}
}
