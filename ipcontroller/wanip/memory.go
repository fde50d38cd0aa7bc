package wanip

import (
	"net/netip"
	"time"
)

// memory stores what a Reader has read from the ConfigMap, and decides which addresses are valid at a given time. It does no I/O, and the
// current time is an argument. Ages are measured with the local monotonic clock.
type memory struct {
	problem      string    // why the ConfigMap is missing or invalid; empty if it is valid
	watchProblem string    // why changes of the ConfigMap cannot be read now; empty if they can
	read         bool      // the ConfigMap has been read, or does not exist
	state        State     // content of the ConfigMap as last read
	readAt       time.Time // when state was read

	// These arrays have one element for each address family; see index.
	current        [2]observation // the address that is in the ConfigMap now
	lastValid      [2]observation // the last valid address in an earlier version of the ConfigMap
	fallback       [2]observation // the address that the Reader has detected itself
	fallbackErrors [2]string      // why the Reader's own detection failed
}

// observation is a Finding, the state of one address family, with the time at which the Reader has read it.
type observation struct {
	Finding
	seen     time.Time // when this value of DetectedAt was first read; there was no heartbeat since
	until    time.Time // when the Finding was last in the ConfigMap; only set in memory.lastValid
	observed bool      // false for the zero value
	// renewed is true if the Finding replaced a Finding that was read shortly before. It is recent then, even if the machines' clocks differ.
	renewed bool
}

// clockProblem returns why the time of detection contradicts this machine's clock, or "".
func (s observation) clockProblem(now time.Time) string {
	switch {
	case !s.observed || !s.Addr.IsValid():
		return ""
	case s.DetectedAt.Sub(now) > Skew:
		return clockAhead
	case s.renewed && s.seen.Sub(s.DetectedAt) > StaleAfter:
		return clockBehind
	}
	return ""
}

// Results of clockProblem.
const (
	clockAhead  = "its time is in the future: the clock of the ipcontroller or of this machine is wrong"
	clockBehind = "its time is long past, although it was written now: the clock of the ipcontroller or of this machine is wrong"
)

// index returns the position of a family in the arrays of memory.
func index(f Family) int {
	if f == IPv4 {
		return 0
	}
	return 1
}

// at is like Finding.at, but also uses the local time at which the Finding was read.
func (s observation) at(f Family, now time.Time) Reading {
	if !s.observed {
		return Reading{}
	}
	r := s.Finding.at(f, now)
	if problem := s.clockProblem(now); s.renewed && problem != "" {
		r = s.Finding.at(f, s.DetectedAt) // ignores the age by the writer's clock
		if r.Kind == Known {
			r.At = s.seen
			r.Why = problem
		}
	}
	if age := now.Sub(s.seen); r.Kind == Known && age > StaleAfter {
		return Reading{Why: s.Addr.String() + " is stale: it has not been confirmed for " + rounded(age).String()}
	}
	return r
}

// configMapRead stores a State that was read now.
func (m *memory) configMapRead(s State, problem error, now time.Time) {
	m.saveValid(now)
	isNextWrite := s.Sequence == m.state.Sequence+1 && now.Sub(m.readAt) <= StaleAfter // false for a restored backup
	m.state = s
	m.problem = ""
	m.read = true
	m.readAt = now
	if problem != nil {
		m.problem = problem.Error()
	}

	for _, f := range Families() {
		old := &m.current[index(f)]
		lastValid := &m.lastValid[index(f)]
		found := s.Of(f)

		replaced := !old.DetectedAt.IsZero() && !found.DetectedAt.Equal(old.DetectedAt)
		next := observation{Finding: found, seen: now, observed: true, renewed: isNextWrite && replaced}
		for _, known := range []*observation{old, lastValid} {
			if known.observed && found.Addr == known.Addr && found.DetectedAt.Equal(known.DetectedAt) { // the same Finding as before
				next.seen = known.seen
				next.renewed = known.renewed
				break
			}
		}
		*old = next

		isNewAddress := found.Addr.IsValid() && found.Addr != lastValid.Addr
		if isNewAddress && FamilyOf(found.Addr) == f && Public(found.Addr) == nil {
			*lastValid = observation{} // the site no longer has the last valid address, even if the clocks differ
		}
	}
}

// clockProblem returns why a time in the ConfigMap contradicts this machine's clock, or "".
func (m *memory) clockProblem(now time.Time) string {
	for _, f := range Families() {
		if problem := m.current[index(f)].clockProblem(now); m.problem == "" && problem != "" {
			return problem
		}
	}
	return ""
}

// configMapMissing stores that the ConfigMap does not exist, with the text that describes this.
func (m *memory) configMapMissing(problem string, now time.Time) {
	m.saveValid(now)
	m.problem = problem
	m.read = true
	m.current = [2]observation{}
}

// saveValid copies the current Findings to lastValid if they are valid now.
func (m *memory) saveValid(now time.Time) {
	for _, f := range Families() {
		if s := m.current[index(f)]; s.observed && s.at(f, now).Kind != Unknown {
			s.until = now
			m.lastValid[index(f)] = s
		}
	}
}

// fallbackResult stores the address that the Reader has detected itself, or why that failed.
func (m *memory) fallbackResult(f Family, a netip.Addr, err error, now time.Time) {
	if err != nil {
		m.fallbackErrors[index(f)] = err.Error()
		return
	}
	m.fallbackErrors[index(f)] = ""
	found := Finding{Status: Verified, Addr: a, DetectedAt: now, VerifiedAt: now, ChangedAt: now}
	m.fallback[index(f)] = observation{Finding: found, seen: now, observed: true}
}

// reading returns the valid address of a family. It prefers the current ConfigMap, then the last valid address from the ConfigMap unless it
// is stale, then the address that the Reader has detected itself.
func (m *memory) reading(f Family, now time.Time) Reading {
	why := m.problem
	if why == "" {
		current := m.current[index(f)].at(f, now)
		if current.Kind != Unknown {
			return current
		}
		why = current.Why
	}
	why = joinReasons(why, m.watchProblem)

	last := m.lastValid[index(f)]
	old := last.at(f, now)
	wasRecentlyAbsent := old.Kind == Absent && now.Sub(last.until) <= StaleAfter
	if old.Kind == Known || wasRecentlyAbsent {
		old.Origin = FromMemory
		old.Why = why
		return old
	}

	if own := m.fallback[index(f)].at(f, now); own.Kind == Known {
		own.Origin = FromFallback
		own.Why = why
		return own
	}
	if failed := m.fallbackErrors[index(f)]; failed != "" {
		why = joinReasons(why, "detecting it here failed: "+failed)
	}
	return Reading{Why: why}
}

func joinReasons(a, b string) string {
	if a == "" {
		return b
	}
	if b == "" {
		return a
	}
	return a + "; " + b
}
