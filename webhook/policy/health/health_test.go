package health_test

import (
	"errors"
	"net/netip"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/policy/health"
)

const ttl = time.Minute

var errNoAnswer = errors.New("no answer")

// With any results and restarts, a name always keeps an address, and nothing changes if no address responds. An address that has recovered
// returns after the time for which resolvers cache answers, unless no other is healthy. One that has never responded is kept.
func TestGroupWithRandomResults(t *testing.T) {
	all := []string{"203.0.113.1", "203.0.113.2", "203.0.113.3"}
	rapid.Check(t, func(t *rapid.T) {
		group := health.Group{Failures: rapid.IntRange(1, 4).Draw(t, "failures")}
		now := time.Unix(1e9, 0)
		published := slices.Clone(all)
		healthy := map[string]bool{}
		// A restart resets these two, because the group forgets its history, too.
		removedAt := map[string]time.Time{}
		hasEverResponded := map[string]bool{}
		for range rapid.IntRange(1, 200).Draw(t, "rounds") {
			seconds := rapid.SampledFrom([]int{1, 2, 2, 2, 30, 70, 600}).Draw(t, "seconds")
			now = now.Add(time.Duration(seconds) * time.Second)
			if rapid.IntRange(0, 50).Draw(t, "restarts") == 0 {
				group = health.Group{Failures: group.Failures}
				hasEverResponded = map[string]bool{}
				removedAt = map[string]time.Time{}
			}
			if rapid.IntRange(0, 3).Draw(t, "changes") == 0 {
				one := rapid.SampledFrom(all).Draw(t, "address")
				healthy[one] = !healthy[one]
			}

			group.Record(resultsOfCheck(all, healthy), now)
			anyResponds := false
			for _, address := range all {
				if healthy[address] {
					anyResponds = true
					hasEverResponded[address] = true
				}
			}

			state := func(address string) health.State {
				return group.Results()[address].State(ttl)
			}

			next := health.Choose(all, published, state)
			if len(next) == 0 {
				t.Fatal("the name has lost its last address")
			}

			// If no address is up, the answer falls back to recovering ones, and may change at once.
			isAnyUp := slices.ContainsFunc(next, func(a string) bool { return state(a) == health.Up })
			for _, address := range all {
				wasPublished := slices.Contains(published, address)
				isPublished := slices.Contains(next, address)
				isRemoved := wasPublished && !isPublished
				isBack := !wasPublished && isPublished && !removedAt[address].IsZero()
				switch {
				case isRemoved && !anyResponds && isAnyUp:
					t.Fatalf("%s is removed, but no address responds", address)
				case isRemoved && !hasEverResponded[address]:
					t.Fatalf("%s is removed, but has never responded", address)
				case isRemoved:
					removedAt[address] = now
				case isBack && now.Sub(removedAt[address]) < ttl && isAnyUp:
					t.Fatalf("%s returns after %v", address, now.Sub(removedAt[address]))
				}
			}
			if again := health.Choose(all, next, state); !slices.Equal(again, next) {
				t.Fatalf("the answer changes from %v to %v without new results", next, again)
			}
			published = next
		}
	})
}

// resultsOfCheck returns the results of a check to which only the healthy addresses respond.
func resultsOfCheck(all []string, healthy map[string]bool) map[netip.Addr]error {
	results := map[netip.Addr]error{}
	for _, address := range all {
		var err error
		if !healthy[address] {
			err = errNoAnswer
		}
		results[netip.MustParseAddr(address)] = err
	}
	return results
}

func TestTracker(t *testing.T) {
	start := time.Unix(1e9, 0)
	const passed, failed = true, false
	var tracker health.Tracker
	expect := func(after time.Duration, want health.State) {
		t.Helper()
		if got := tracker.State(start.Add(after), start, ttl); got != want {
			t.Errorf("the state after %v is %v, want %v", after, got, want)
		}
	}

	expect(0, health.Unknown)
	tracker.Record(passed, start)
	expect(0, health.Unknown) // it may have recovered just before
	expect(time.Minute, health.Up)

	tracker.Record(failed, start.Add(2*time.Minute))
	expect(2*time.Minute, health.Down)
	tracker.Record(passed, start.Add(3*time.Minute))
	expect(3*time.Minute, health.Recovering)
	expect(4*time.Minute, health.Up)

	tracker.Record(failed, start.Add(5*time.Minute))
	tracker.Record(passed, start.Add(6*time.Minute))
	expect(7*time.Minute, health.Recovering) // the second delay is longer
	expect(8*time.Minute, health.Up)

	tracker.Record(failed, start.Add(80*time.Minute)) // earlier failures are forgotten
	tracker.Record(passed, start.Add(81*time.Minute))
	expect(82*time.Minute, health.Up)
}

// If the webhook has no IPv6 connection, no IPv6 address is removed.
func TestAddressFamiliesAreIndependent(t *testing.T) {
	group := health.Group{Failures: 1}
	now := time.Unix(1e9, 0)
	v4 := netip.MustParseAddr("203.0.113.1")
	v6 := netip.MustParseAddr("2001:db8::1")
	group.Record(map[netip.Addr]error{v4: nil, v6: nil}, now)
	group.Record(map[netip.Addr]error{v4: nil, v6: errNoAnswer}, now.Add(time.Second))
	group.Record(map[netip.Addr]error{v4: nil, v6: errNoAnswer}, now.Add(time.Hour))
	if r := group.Results()[v6.String()]; r.State(ttl) == health.Down || !errors.Is(r.Err, errNoAnswer) {
		t.Errorf("the IPv6 address is %v (%v), want that it is not down", r.State(ttl), r.Err)
	}
}

// An address that has only just begun to respond replaces a failed address without the usual delay.
func TestRespondingAddressReplacesFailedOne(t *testing.T) {
	group := health.Group{Failures: 1}
	now := time.Unix(1e9, 0)
	one := netip.MustParseAddr("203.0.113.1")
	other := netip.MustParseAddr("203.0.113.2")
	unanswered := netip.MustParseAddr("203.0.113.3")
	group.Record(map[netip.Addr]error{one: nil, other: nil, unanswered: errNoAnswer}, now)
	group.Record(map[netip.Addr]error{one: errNoAnswer, other: nil, unanswered: errNoAnswer}, now.Add(time.Second))
	stateOf := func(address string) health.State {
		return group.Results()[address].State(ttl)
	}
	all := []string{one.String(), other.String(), unanswered.String()}
	published := []string{one.String()}
	chosen := health.Choose(all, published, stateOf)
	if !slices.Equal(chosen, []string{other.String()}) {
		t.Errorf("the answer has %v, want %v", chosen, other)
	}
}
