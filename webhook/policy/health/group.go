package health

import (
	"maps"
	"net/netip"
	"time"
)

// Group tracks the addresses of one target, which are checked together. An address only fails while another one of its family responds.
// If none responds, the webhook's own network connection may be down, and the health is unknown.
type Group struct {
	Failures int // failed checks in a row until an address is down

	startedAt   time.Time
	lastAnswers map[family]time.Time // the time of the last response in each family
	members     map[netip.Addr]*member
}

// family is IPv4 or IPv6.
type family struct{ isIPv4 bool }

func familyOf(addr netip.Addr) family { return family{isIPv4: addr.Is4()} }

// member is the state of one address.
type member struct {
	Tracker
	answered       bool  // it has responded at least once
	passes         bool  // it has responded to the last check of this process
	missedChecks   int   // consecutive checks without a response
	provenFailures int   // those of the missed checks in which another address responded; only they can make it Down
	err            error // of the last check
}

// failing returns why an address does not respond; nil if it does, or has not missed enough checks yet.
func (g *Group) failing(m *member) error {
	if m.answered && m.missedChecks < g.Failures {
		return nil
	}
	return m.err
}

// Record stores the results of a check; nil means that the address has responded. It reports whether the state of an address has changed,
// or the error that State returns.
func (g *Group) Record(answers map[netip.Addr]error, now time.Time) (changed bool) {
	g.start(now)
	for addr, err := range answers {
		if err == nil {
			g.lastAnswers[familyOf(addr)] = now
		}
	}
	for addr, err := range answers {
		if g.recordCheck(addr, err, now) {
			changed = true
		}
	}
	return changed
}

// recordCheck is Record for one address, after lastAnswers was updated.
func (g *Group) recordCheck(addr netip.Addr, err error, now time.Time) (changed bool) {
	const checkPassed, checkFailed = true, false
	m := g.member(addr)
	wasFailing := g.failing(m) != nil
	m.err, m.passes = err, err == nil
	if err == nil {
		m.answered = true
		m.missedChecks, m.provenFailures = 0, 0
		changed = m.Record(checkPassed, now)
		return changed || wasFailing
	}

	m.missedChecks++
	hasOtherAnswered := g.lastAnswers[familyOf(addr)].Equal(now)
	if m.answered && hasOtherAnswered {
		m.provenFailures++
		if m.provenFailures >= g.Failures {
			changed = m.Record(checkFailed, now)
		}
	}
	beginsFailing := !wasFailing && g.failing(m) != nil
	return changed || beginsFailing
}

// member returns the state of an address, and adds it if it is new.
func (g *Group) member(addr netip.Addr) *member {
	if g.members[addr] == nil {
		g.members[addr] = &member{}
	}
	return g.members[addr]
}

func (g *Group) start(now time.Time) {
	if g.members == nil {
		g.startedAt = now
		g.lastAnswers = map[family]time.Time{}
		g.members = map[netip.Addr]*member{}
	}
}

// Reconfigured returns the group for a changed configuration of the target, with the state of the remaining addresses. If the check itself
// has changed, an address that is down stays down until it passes. Other addresses become Unknown, because the new check may be wrong.
func (g *Group) Reconfigured(addresses []netip.Addr, failures int, sameCheck bool) Group {
	if g.members == nil {
		return Group{Failures: failures}
	}
	next := Group{
		Failures:    failures,
		startedAt:   g.startedAt,
		lastAnswers: maps.Clone(g.lastAnswers),
		members:     map[netip.Addr]*member{},
	}
	for _, addr := range addresses {
		m := g.members[addr]
		switch {
		case m == nil:
			continue
		case sameCheck:
			next.members[addr] = new(*m)
		case m.state == Down:
			next.members[addr] = &member{Tracker: m.Tracker}
		}
	}
	return next
}

// State returns the health of an address, and the error of its last checks. An address that has never responded is Unknown, because the
// check may be wrong.
func (g *Group) State(addr netip.Addr, ttl time.Duration) (State, error) {
	m := g.members[addr]
	if m == nil {
		return Unknown, nil
	}
	asOf := g.lastAnswers[familyOf(addr)] // nothing is known about the time since then, so it does not count towards a recovery
	state := m.State(asOf, g.startedAt, ttl)
	if state == Unknown && m.answered { // checked too briefly to be Up, but preferable to a failing address
		state = Recovering
	}
	return state, g.failing(m)
}

// Responds returns Up if an address has passed its last check, and Down if it has missed enough of them, whatever the others do.
func (g *Group) Responds(addr netip.Addr) (State, error) {
	switch m := g.members[addr]; {
	case m != nil && m.passes:
		return Up, nil
	case m != nil && m.missedChecks >= g.Failures:
		return Down, m.err
	}
	return Unknown, nil
}

// NeverAnswered returns the addresses that have never responded, with their errors.
func (g *Group) NeverAnswered() map[netip.Addr]error {
	unanswered := map[netip.Addr]error{}
	for addr, m := range g.members {
		if !m.answered && m.err != nil {
			unanswered[addr] = m.err
		}
	}
	return unanswered
}

// Trackers returns the state of the addresses that have responded, to store it for the next start.
func (g *Group) Trackers() map[netip.Addr]Tracker {
	all := map[netip.Addr]Tracker{}
	for addr, m := range g.members {
		if m.state != Unknown {
			all[addr] = m.Tracker
		}
	}
	return all
}

// Resume restores the state that was stored before a restart, or by another replica, and adds this process's results to it. A restored
// address counts as having responded, so it is not Unknown even if all its checks in this process have failed.
func (g *Group) Resume(trackers map[netip.Addr]Tracker, now time.Time) {
	g.start(now)
	for addr, tracker := range trackers {
		if tracker.since.After(now) { // the clock was wrong
			tracker.since = now
		}
		m := g.member(addr)
		if hasOwnResult := m.state != Unknown; hasOwnResult {
			tracker.Record(m.state == Up, m.since)
		}
		m.Tracker = tracker
		m.answered = true
	}
}
