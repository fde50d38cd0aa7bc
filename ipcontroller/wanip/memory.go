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
	firstRead time.Time // when this value of DetectedAt was first read; there was no heartbeat since
	until     time.Time // when the Finding was last in the ConfigMap; only set in memory.lastValid
	observed  bool      // false for the zero value
	// witnessed is true if the Reader has seen DetectedAt change from one write to the next. So the Finding was new when it was read,
	// whatever the writer's clock shows.
	witnessed bool
}

// clockProblem returns why the time of detection contradicts this machine's clock, or "".
func (s observation) clockProblem(now time.Time) string {
	switch {
	case !s.observed || !s.Addr.IsValid():
		return ""
	case s.DetectedAt.Sub(now) > Skew:
		return clockAhead
	case s.witnessed && s.firstRead.Sub(s.DetectedAt) > StaleAfter:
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

// at returns whether the observed address is valid now. It must be recent both by the time of detection that the writer has stored, and by
// the local time at which it was first read.
func (s observation) at(f Family, now time.Time) Reading {
	if !s.observed {
		return Reading{}
	}
	r := s.byTimeOfDetection(f, now)
	if age := now.Sub(s.firstRead); r.Kind == Known && age > StaleAfter {
		return Reading{Why: s.Addr.String() + " is stale: it has not been confirmed for " + rounded(age).String()}
	}
	return r
}

// byTimeOfDetection returns whether the address is valid now according to DetectedAt. If the Reader has witnessed the write, an implausible
// DetectedAt only shows that a clock is wrong. Then the time of reading replaces it, and the Reading has a warning.
func (s observation) byTimeOfDetection(f Family, now time.Time) Reading {
	warning := s.clockProblem(now)
	if warning == "" || !s.witnessed {
		return s.Finding.at(f, now)
	}
	r := s.Finding.at(f, s.DetectedAt) // checks everything except the age
	if r.Kind == Known {
		r.At = s.firstRead
		r.Why = warning
	}
	return r
}

// isSameDetection reports whether found has the same address and time of detection as the observation.
func (s observation) isSameDetection(found Finding) bool {
	return s.observed && found.Addr == s.Addr && found.DetectedAt.Equal(s.DetectedAt)
}

// configMapRead stores a State that was read now.
func (m *memory) configMapRead(s State, problem error, now time.Time) {
	m.saveValid(now)
	isNextWrite := s.Sequence == m.state.Sequence+1 && now.Sub(m.readAt) <= StaleAfter // false for a restored backup

	// With an invalid ConfigMap, the last valid addresses stay in use. So what speaks against them must stay, too.
	if problem != nil {
		s.IPv4.Down, s.IPv6.Down, s.BehindCGNAT = m.state.IPv4.Down, m.state.IPv6.Down, m.state.BehindCGNAT
	}
	m.state = s
	m.problem = ""
	m.read = true
	m.readAt = now
	if problem != nil {
		m.problem = problem.Error()
	}

	for _, f := range Families() {
		m.observe(f, s.Of(f), isNextWrite, now)
		m.forgetReplacedAddress(f, s.Of(f).Addr)
	}
}

// observe makes found the current Finding of a family. isNextWrite is true if its ConfigMap directly follows one that was read recently.
func (m *memory) observe(f Family, found Finding, isNextWrite bool, now time.Time) {
	previous, lastValid := m.current[index(f)], m.lastValid[index(f)]
	next := observation{Finding: found, observed: true}
	// Reading a detection again does not make it younger, even if the ConfigMap was deleted and restored in between.
	switch {
	case previous.isSameDetection(found):
		next.firstRead, next.witnessed = previous.firstRead, previous.witnessed
	case lastValid.isSameDetection(found):
		next.firstRead, next.witnessed = lastValid.firstRead, lastValid.witnessed
	default:
		hasNewTime := !previous.DetectedAt.IsZero() && !found.DetectedAt.Equal(previous.DetectedAt)
		next.firstRead = now
		next.witnessed = isNextWrite && hasNewTime
	}
	m.current[index(f)] = next
}

// forgetReplacedAddress forgets the last valid address of a family if the ConfigMap now has another public one. The site no longer has the
// old address, even if the new one cannot be used because the clocks differ.
func (m *memory) forgetReplacedAddress(f Family, latest netip.Addr) {
	isNewAddress := latest.IsValid() && latest != m.lastValid[index(f)].Addr
	if isNewAddress && FamilyOf(latest) == f && Public(latest) == nil {
		m.lastValid[index(f)] = observation{}
	}
}

// clockProblem returns why a time in the ConfigMap contradicts this machine's clock, or "".
func (m *memory) clockProblem(now time.Time) string {
	if m.problem != "" {
		return "" // there is no valid ConfigMap
	}
	for _, f := range Families() {
		if problem := m.current[index(f)].clockProblem(now); problem != "" {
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
	m.fallback[index(f)] = observation{Finding: found, firstRead: now, observed: true}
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
	remembered := last.at(f, now)
	// An absent family has no time of detection that could become stale, so its age counts from when it was last in the ConfigMap.
	wasRecentlyAbsent := remembered.Kind == Absent && now.Sub(last.until) <= StaleAfter
	if remembered.Kind == Known || wasRecentlyAbsent {
		remembered.Origin = FromMemory
		remembered.Why = why
		return remembered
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
