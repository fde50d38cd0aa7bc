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
// or its Result.Err.
func (g *Group) Record(answers map[netip.Addr]error, now time.Time) (changed bool) {
	g.start()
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
	wasFailing, missedEnough := g.failing(m) != nil, m.missedChecks+1 == g.Failures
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
	return changed || beginsFailing || missedEnough
}

// member returns the state of an address, and adds it if it is new.
func (g *Group) member(addr netip.Addr) *member {
	if g.members[addr] == nil {
		g.members[addr] = &member{}
	}
	return g.members[addr]
}

func (g *Group) start() {
	if g.members == nil {
		g.lastAnswers = map[family]time.Time{}
		g.members = map[netip.Addr]*member{}
	}
}

// Reconfigured returns the group for a changed configuration of the target, with the state of the remaining addresses. If the check itself
// has changed, an address that is out only returns after a pass and its delay. No other can fail before a pass: the check may be wrong.
func (g *Group) Reconfigured(addresses []netip.Addr, failures int, sameCheck bool) Group {
	if g.members == nil {
		return Group{Failures: failures}
	}
	next := Group{
		Failures:    failures,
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
		default:
			next.members[addr] = &member{Tracker: m.Tracker}
		}
	}
	return next
}

// Result is the health of an address at one time. The zero value is that of an address that has not been checked.
type Result struct {
	Last    State // Up if it has passed its last check, and Down if it has missed enough of them, whatever the others do
	Err     error // why it does not respond; nil if it does, or has not missed enough checks yet
	MayWait bool  // it works again, and has not done so for long

	tracker Tracker
	asOf    time.Time // nothing is known about the time since then, so it does not count towards a recovery
}

// State returns whether the address belongs into an answer beside the others of its target, if resolvers cache that for ttl. An address
// that has never responded is Unknown, because the check may be wrong.
func (r Result) State(ttl time.Duration) State { return r.tracker.State(r.asOf, time.Time{}, ttl) }

// Equals reports whether both have the same effect.
func (r Result) Equals(o Result) bool {
	return r.Last == o.Last && (r.Err == nil) == (o.Err == nil) && r.MayWait == o.MayWait && r.State(0) == o.State(0)
}

// Results returns the Result of each address.
func (g *Group) Results() map[string]Result {
	all := make(map[string]Result, len(g.members))
	for addr, m := range g.members {
		r := Result{Err: g.failing(m), asOf: g.lastAnswers[familyOf(addr)]}
		if m.answered || m.state == Down {
			r.tracker = m.Tracker
		}
		if m.passes {
			r.Last, r.MayWait = Up, m.falls > 0 && (r.asOf.Sub(m.since) < forgetAfter || r.State(0) == Recovering)
		} else if m.missedChecks >= g.Failures {
			r.Last = Down
		}
		all[addr.String()] = r
	}
	return all
}

// Release calls Tracker.Release for each address.
func (g *Group) Release(at time.Time) {
	for _, m := range g.members {
		m.Release(at)
	}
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
	g.start()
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
