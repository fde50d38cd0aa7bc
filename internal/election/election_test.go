package election

import (
	"log/slog"
	"math"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"

	"github.com/spokedns/spokedns/internal/program"
)

func leaseOf(holder string, seconds, transitions int32) *coordinationv1.Lease {
	return &coordinationv1.Lease{
		Spec: coordinationv1.LeaseSpec{HolderIdentity: &holder, LeaseDurationSeconds: &seconds, LeaseTransitions: &transitions},
	}
}

// TestWaitForExpiry checks that a follower makes its next attempt when the Lease expires, not up to a period later.
// It also checks whether the follower may take the Lease. The follower is "a", and "b" is another replica.
func TestWaitForExpiry(t *testing.T) {
	const period = 2 * time.Second
	const justExpired = 15*time.Second + time.Nanosecond
	const afterExpiry = time.Second + time.Millisecond // the attempt is made just after the expiry
	heldBy := func(holder string, seconds int32) *coordinationv1.Lease { return leaseOf(holder, seconds, 1) }
	now := time.Now()
	for name, c := range map[string]struct {
		lease     *coordinationv1.Lease
		age       time.Duration // how long ago the Lease was read
		want      time.Duration // until the next attempt
		available bool
	}{
		"unknown":                          {lease: nil, want: period},
		"just renewed":                     {lease: heldBy("b", 15), want: period},
		"about to expire":                  {lease: heldBy("b", 15), age: 14 * time.Second, want: afterExpiry},
		"expired":                          {lease: heldBy("b", 15), age: justExpired, want: period, available: true},
		"released":                         {lease: heldBy("", 1), want: afterExpiry, available: true},
		"of this replica before a restart": {lease: heldBy("a", 15), want: period, available: true},

		// A duration below a second counts as a second, and one above a minute as a minute.
		"without a duration":          {lease: heldBy("b", 0), want: afterExpiry},
		"very long duration":          {lease: heldBy("b", math.MaxInt32), age: 61 * time.Second, want: period, available: true},
		"very long duration, renewed": {lease: heldBy("b", math.MaxInt32), age: 30 * time.Second, want: period},
		"negative duration":           {lease: heldBy("b", -5), age: 2 * time.Second, want: period, available: true},
	} {
		e := New(Config{Identity: "a", Times: program.Election{LeaseDuration: 15 * time.Second}})
		e.lease = c.lease
		e.seen = now.Add(-c.age)
		if got := e.wait(now, period); got != c.want {
			t.Errorf("%s: wait %s, want %s", name, got, c.want)
		}
		if c.lease != nil && e.available(now) != c.available {
			t.Errorf("%s: available is %t", name, e.available(now))
		}
	}
}

// A leaseTransitions counts as 0 if it is negative, or so high that later terms would overflow it.
func TestInvalidTransitions(t *testing.T) {
	const highest = 1<<30 - 1 // the highest valid number
	for in, want := range map[int32]int64{0: 0, 7: 7, highest: highest, highest + 1: 0, math.MaxInt32: 0, -3: 0} {
		if got := transitionsOf(leaseOf("b", 15, in)); got != want {
			t.Errorf("%d: got %d, want %d", in, got, want)
		}
	}
}

// TestLeaderAddress checks that the address of a former leader is ignored, because a leader without an address does not
// remove it.
func TestLeaderAddress(t *testing.T) {
	e := New(Config{Identity: "b", Times: program.Election{LeaseDuration: 15 * time.Second}, Log: slog.New(slog.DiscardHandler)})
	leader := New(Config{Identity: "a", Address: "10.0.0.1:8080", Times: e.config.Times})
	lease := leaseOf("a", 15, 1)
	const anyEpoch = 2
	leader.setHolder(lease, anyEpoch, time.Now())
	// The Lease keeps the address of "a" while its holder changes.
	for holder, want := range map[string]string{"a": "10.0.0.1:8080", "b": "", "c": "", "": ""} {
		lease.Spec.HolderIdentity = &holder
		e.storeLease(lease)
		if e.LeaderAddress() != want {
			t.Errorf("leader %q: address %q, want %q", holder, e.LeaderAddress(), want)
		}
	}
}

// A Lease has whole seconds. If they were fewer than configured, another replica could lead before the leader has stopped.
func TestLeaseDurationIsRoundedUp(t *testing.T) {
	const anyEpoch = 2
	for configured, want := range map[time.Duration]int32{15 * time.Second: 15, 2900 * time.Millisecond: 3, 1001 * time.Millisecond: 2} {
		lease := leaseOf("", 1, 1)
		e := New(Config{Identity: "a", Times: program.Election{LeaseDuration: configured}})
		e.setHolder(lease, anyEpoch, time.Now())
		if got := *lease.Spec.LeaseDurationSeconds; got != want {
			t.Errorf("%s: got %d seconds, want %d", configured, got, want)
		}
	}
}
