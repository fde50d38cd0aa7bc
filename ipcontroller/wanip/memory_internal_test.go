package wanip

import (
	"errors"
	"net/netip"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// After any sequence of events, a known address is the last valid one of a ConfigMap, or was detected by the Reader itself. Both its time
// of detection and the time at which it was first read are at most StaleAfter ago. A family is only absent if a ConfigMap did not have
// it.
func TestMemoryReturnsOnlyValidReadings(t *testing.T) {
	addresses := []netip.Addr{
		netip.MustParseAddr("8.8.8.8"), netip.MustParseAddr("9.9.9.9"), netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("2a00::1"), {},
	}
	rapid.Check(t, func(t *rapid.T) {
		var m memory
		now := time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)
		type seen struct {
			addr     netip.Addr
			detected time.Time
		}
		firstRead := map[seen]time.Time{} // when each detection was first read
		var last netip.Addr               // last valid address in a ConfigMap
		lastUnmanaged := now.Add(-24 * time.Hour)
		unmanaged := false // the current ConfigMap does not have IPv4
		endUnmanaged := func() {
			if unmanaged {
				lastUnmanaged = now
				unmanaged = false
			}
		}

		t.Repeat(map[string]func(*rapid.T){
			"time": func(t *rapid.T) {
				now = now.Add(time.Duration(rapid.IntRange(1, 700).Draw(t, "seconds")) * time.Second)
			},
			"read": func(t *rapid.T) {
				f := Finding{
					Status: rapid.SampledFrom([]Status{Verified, Holding, Ambiguous, Static}).Draw(t, "status"),
					Addr:   rapid.SampledFrom(addresses).Draw(t, "address"),
					// Whole minutes, so that some times occur twice.
					DetectedAt: now.Truncate(time.Minute).Add(time.Duration(rapid.IntRange(-15, 3).Draw(t, "minutes")) * time.Minute),
				}
				if _, ok := firstRead[seen{f.Addr, f.DetectedAt}]; !ok {
					firstRead[seen{f.Addr, f.DetectedAt}] = now
				}
				firstRead[seen{f.Addr, now}] = now // if the clocks differ, a Reading has the time of reading
				if f.Addr.Is4() && Public(f.Addr) == nil {
					last = f.Addr
				}
				endUnmanaged()
				sequence := int64(rapid.IntRange(0, 100).Draw(t, "sequence"))
				m.configMapRead(State{IPv4: f, Sequence: sequence}, nil, now)
			},
			"unmanaged": func(*rapid.T) {
				m.configMapRead(State{}, nil, now)
				unmanaged = true
			},
			"garbage": func(*rapid.T) {
				endUnmanaged()
				broken := Finding{Problem: "garbage"}
				m.configMapRead(State{IPv4: broken, IPv6: broken}, errors.New("garbage"), now)
			},
			"lost": func(*rapid.T) {
				endUnmanaged()
				m.configMapMissing("gone", now)
			},
			"detected": func(t *rapid.T) {
				a := addresses[rapid.IntRange(0, 1).Draw(t, "address")] // one of the public IPv4 addresses
				firstRead[seen{a, now}] = now
				m.fallbackResult(IPv4, a, nil, now)
			},
			"": func(t *rapid.T) { // rapid runs this after every action
				switch r := m.reading(IPv4, now); r.Kind {
				case Known:
					at, ok := firstRead[seen{r.Addr, r.At}]
					if !ok || Public(r.Addr) != nil || !r.Addr.Is4() {
						t.Fatalf("%+v was never seen", r)
					}
					if r.Origin != FromFallback && r.Addr != last {
						t.Fatalf("%+v was replaced by %s", r, last)
					}
					if now.Sub(r.At) > StaleAfter || r.At.Sub(now) > Skew {
						t.Fatalf("%+v at %v", r, now)
					}
					if r.Origin == FromFallback && now.Sub(at) > StaleAfter {
						t.Fatalf("%+v was detected at %v, and now it is %v", r, at, now)
					}
				case Absent:
					if !unmanaged && now.Sub(lastUnmanaged) > StaleAfter {
						t.Fatalf("absent at %v, but the family was last unmanaged at %v", now, lastUnmanaged)
					}
				case Unknown:
					if r.Addr.IsValid() {
						t.Fatalf("%+v", r)
					}
				}
			},
		})
	})
}

// An address that was replaced is never used again, even if the clocks of both machines are changed.
func TestAReplacedAddressNeverReturns(t *testing.T) {
	noon := time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)
	first, second, third := netip.MustParseAddr("8.8.8.8"), netip.MustParseAddr("9.9.9.9"), netip.MustParseAddr("1.1.1.1")
	var m memory
	configMapRead := func(a netip.Addr, at time.Time, ahead time.Duration) {
		m.configMapRead(State{Sequence: m.state.Sequence + 1, IPv4: Finding{Status: Verified, Addr: a, DetectedAt: at.Add(ahead)}}, nil, at)
	}

	configMapRead(first, noon, 0)
	configMapRead(second, noon.Add(time.Minute), 0)
	configMapRead(third, noon.Add(2*time.Minute), time.Hour)
	corrected := noon.Add(2 * time.Minute)
	if r := m.reading(IPv4, corrected); r.Addr != third || r.Why != clockAhead || m.clockProblem(corrected) != clockAhead {
		t.Errorf("%+v, want the address that was written last, and a warning", r)
	}

	m.configMapMissing("gone", corrected)
	if r := m.reading(IPv4, corrected); r.Addr != third {
		t.Errorf("without the ConfigMap: %+v", r)
	}

	configMapRead(third, corrected.Add(time.Minute), 0)
	if r := m.reading(IPv4, corrected.Add(time.Minute)); r.Addr != third || r.Why != "" {
		t.Errorf("with the right time: %+v", r)
	}
}

// If the first ConfigMap that is read has a time in the future, its age is unknown.
func TestFutureTimeInTheFirstConfigMapIsNotTrusted(t *testing.T) {
	noon := time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)
	var m memory
	m.configMapRead(State{IPv4: Finding{Status: Verified, Addr: netip.MustParseAddr("8.8.8.8"), DetectedAt: noon.Add(time.Hour)}}, nil, noon)
	if r := m.reading(IPv4, noon); r.Kind != Unknown || m.clockProblem(noon) != clockAhead {
		t.Errorf("%+v, want an unknown address, and a warning", r)
	}
}

// A new address is used even if the clock of its writer is behind, if the Reader has seen the change. Otherwise its time of detection
// counts.
func TestObservedChangeIsUsedIfTheWritersClockIsBehind(t *testing.T) {
	noon := time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)
	first, second := netip.MustParseAddr("8.8.8.8"), netip.MustParseAddr("9.9.9.9")
	for after, want := range map[time.Duration]Reading{
		time.Minute: {Kind: Known, Addr: second, Why: clockBehind},
		time.Hour:   {Why: "9.9.9.9 is stale: last confirmed 1h0m0s ago (Verified)"},
	} {
		var m memory
		now := noon.Add(after)
		m.configMapRead(State{Sequence: 1, IPv4: Finding{Status: Verified, Addr: first, DetectedAt: noon}}, nil, noon)
		m.configMapRead(State{Sequence: 2, IPv4: Finding{Status: Verified, Addr: second, DetectedAt: now.Add(-time.Hour)}}, nil, now)
		if r := m.reading(IPv4, now); r.Kind != want.Kind || r.Addr != want.Addr || r.Why != want.Why {
			t.Errorf("after %s: %+v, want %+v", after, r, want)
		}
	}
}
