package health_test

import (
	"errors"
	"net/netip"
	"testing"
	"time"

	"github.com/spokedns/spokedns/webhook/policy/health"
)

// A webhook can finish its first checks before it has read the state from the API server.
func TestResumeAfterFirstChecks(t *testing.T) {
	one := netip.MustParseAddr("203.0.113.1")
	two := netip.MustParseAddr("203.0.113.2")
	down := errors.New("connection refused")
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	const ttl = time.Minute

	// Before the restart, address two goes down.
	before := health.Group{Failures: 1}
	before.Record(map[netip.Addr]error{one: nil, two: nil}, now)
	before.Record(map[netip.Addr]error{one: nil, two: down}, now.Add(time.Minute))

	// After the restart, both addresses fail their first check. Only the stored state shows which one is really down.
	now = now.Add(2 * time.Minute)
	after := health.Group{Failures: 1}
	after.Record(map[netip.Addr]error{one: down, two: down}, now)
	after.Resume(before.Trackers(), now.Add(time.Second))
	if state := after.Results()[two.String()].State(ttl); state != health.Down {
		t.Errorf("an address that was down before the restart, and fails since, is %v, want %v", state, health.Down)
	}
	if state := after.Results()[one.String()].State(ttl); state == health.Down {
		t.Error("an address is down although it has only failed together with all others")
	}

	// If both pass their first check instead, address two returns to the answer after one TTL.
	after = health.Group{Failures: 1}
	after.Record(map[netip.Addr]error{one: nil, two: nil}, now)
	after.Resume(before.Trackers(), now.Add(time.Second))
	if tracker := after.Trackers()[two]; tracker.InUseAt(ttl).Sub(now) != ttl {
		t.Errorf("an address that has just recovered is in use after %v, want a minute", tracker.InUseAt(ttl).Sub(now))
	}
}
