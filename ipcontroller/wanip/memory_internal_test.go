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
	rapid.Check(t, func(t *rapid.T) {
		noon := time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)
		m := &memoryModel{now: noon, firstRead: map[detection]time.Time{}, lastUnmanaged: noon.Add(-24 * time.Hour)}
		t.Repeat(map[string]func(*rapid.T){
			"time":      m.passTime,
			"read":      m.readAddress,
			"unmanaged": m.readWithoutIPv4,
			"garbage":   m.readGarbage,
			"lost":      m.loseConfigMap,
			"detected":  m.detectLocally,
			"":          m.checkReading, // rapid runs this after every action
		})
	})
}

// detection is an address with the time at which it was detected.
type detection struct {
	addr netip.Addr
	at   time.Time
}

// memoryModel passes events to a memory, and records which Readings of IPv4 they justify.
type memoryModel struct {
	tested memory
	now    time.Time

	firstRead     map[detection]time.Time // when each detection was first read
	lastPublic    netip.Addr              // the last public IPv4 address in a ConfigMap
	unmanaged     bool                    // the current ConfigMap does not have IPv4
	lastUnmanaged time.Time               // when such a ConfigMap was last replaced or lost
}

func publicTestAddresses() []netip.Addr {
	return []netip.Addr{netip.MustParseAddr("8.8.8.8"), netip.MustParseAddr("9.9.9.9")}
}

func (m *memoryModel) passTime(t *rapid.T) {
	m.now = m.now.Add(time.Duration(rapid.IntRange(1, 700).Draw(t, "seconds")) * time.Second)
}

// readAddress reads a ConfigMap whose address may be invalid, stale, or from the future.
func (m *memoryModel) readAddress(t *rapid.T) {
	addresses := append(publicTestAddresses(), netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("2a00::1"), netip.Addr{})
	status := rapid.SampledFrom([]Status{Verified, Holding, Ambiguous, Static}).Draw(t, "status")
	addr := rapid.SampledFrom(addresses).Draw(t, "address")
	offset := time.Duration(rapid.IntRange(-15, 3).Draw(t, "minutes")) * time.Minute
	detectedAt := m.now.Truncate(time.Minute).Add(offset) // whole minutes, so that some times occur twice

	if _, ok := m.firstRead[detection{addr, detectedAt}]; !ok {
		m.firstRead[detection{addr, detectedAt}] = m.now
	}
	m.firstRead[detection{addr, m.now}] = m.now // if the clocks differ, a Reading has the time of reading instead of detectedAt
	if addr.Is4() && Public(addr) == nil {
		m.lastPublic = addr
	}
	m.endUnmanaged()

	sequence := int64(rapid.IntRange(0, 100).Draw(t, "sequence"))
	found := Finding{Status: status, Addr: addr, DetectedAt: detectedAt}
	m.tested.configMapRead(State{IPv4: found, Sequence: sequence}, nil, m.now)
}

func (m *memoryModel) readWithoutIPv4(*rapid.T) {
	m.tested.configMapRead(State{}, nil, m.now)
	m.unmanaged = true
}

func (m *memoryModel) readGarbage(*rapid.T) {
	m.endUnmanaged()
	broken := Finding{Problem: "garbage"}
	m.tested.configMapRead(State{IPv4: broken, IPv6: broken}, errors.New("garbage"), m.now)
}

func (m *memoryModel) loseConfigMap(*rapid.T) {
	m.endUnmanaged()
	m.tested.configMapMissing("gone", m.now)
}

func (m *memoryModel) detectLocally(t *rapid.T) {
	addr := publicTestAddresses()[rapid.IntRange(0, 1).Draw(t, "address")]
	m.firstRead[detection{addr, m.now}] = m.now
	m.tested.fallbackResult(IPv4, addr, nil, m.now)
}

func (m *memoryModel) endUnmanaged() {
	if m.unmanaged {
		m.lastUnmanaged = m.now
		m.unmanaged = false
	}
}

func (m *memoryModel) checkReading(t *rapid.T) {
	switch r := m.tested.reading(IPv4, m.now); r.Kind {
	case Known:
		m.checkKnownAddress(t, r)
	case Absent:
		if !m.unmanaged && m.now.Sub(m.lastUnmanaged) > StaleAfter {
			t.Fatalf("absent at %v, but the family was last unmanaged at %v", m.now, m.lastUnmanaged)
		}
	case Unknown:
		if r.Addr.IsValid() {
			t.Fatalf("%+v", r)
		}
	}
}

func (m *memoryModel) checkKnownAddress(t *rapid.T, r Reading) {
	readAt, wasRead := m.firstRead[detection{r.Addr, r.At}]
	if !wasRead || Public(r.Addr) != nil || !r.Addr.Is4() {
		t.Fatalf("%+v was never seen", r)
	}
	if r.Origin != FromFallback && r.Addr != m.lastPublic {
		t.Fatalf("%+v was replaced by %s", r, m.lastPublic)
	}
	if m.now.Sub(r.At) > StaleAfter || r.At.Sub(m.now) > Skew {
		t.Fatalf("%+v at %v", r, m.now)
	}
	if r.Origin == FromFallback && m.now.Sub(readAt) > StaleAfter {
		t.Fatalf("%+v was detected at %v, and now it is %v", r, readAt, m.now)
	}
}

// An address that was replaced is never used again, even if the clocks of both machines are changed.
func TestAReplacedAddressNeverReturns(t *testing.T) {
	noon := time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)
	first, second, third := netip.MustParseAddr("8.8.8.8"), netip.MustParseAddr("9.9.9.9"), netip.MustParseAddr("1.1.1.1")
	var m memory
	// configMapRead reads the next write of a writer whose clock is ahead by a duration.
	configMapRead := func(a netip.Addr, at time.Time, ahead time.Duration) {
		m.configMapRead(State{Sequence: m.state.Sequence + 1, IPv4: Finding{Status: Verified, Addr: a, DetectedAt: at.Add(ahead)}}, nil, at)
	}

	configMapRead(first, noon, 0)
	configMapRead(second, noon.Add(time.Minute), 0)
	configMapRead(third, noon.Add(2*time.Minute), time.Hour)
	now := noon.Add(2 * time.Minute)
	if r := m.reading(IPv4, now); r.Addr != third || r.Why != clockAhead || m.clockProblem(now) != clockAhead {
		t.Errorf("%+v, want the address that was written last, and a warning", r)
	}

	m.configMapMissing("gone", now)
	if r := m.reading(IPv4, now); r.Addr != third {
		t.Errorf("without the ConfigMap: %+v", r)
	}

	configMapRead(third, now.Add(time.Minute), 0)
	if r := m.reading(IPv4, now.Add(time.Minute)); r.Addr != third || r.Why != "" {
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
