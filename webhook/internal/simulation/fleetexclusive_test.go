package simulation

import (
	"slices"
	"time"
)

// isTaken reports whether a cluster must not begin to publish a name, because another one has it. Clusters that share a name in one view
// have it together in all views.
func (f *fleet) isTaken(at name, s *spoke, shares bool) bool {
	if n := f.stored[at]; n.parts != nil {
		return !n.shared || !shares
	}
	if !f.Settings.Exclusive {
		return false
	}

	hasJustHad := func(host string) bool { return time.Since(s.releasedAt[host]) < time.Second }
	inOtherView := f.stored[name{otherFleetServer(at.server), at.host}]
	rivals := inOtherView.owners()
	related := []storedName{inOtherView}
	if at.host == challenge {
		internalHost := f.stored[name{internalServer, www}]
		publicHost := f.stored[name{publicServer, www}]
		related = append(related, internalHost, publicHost)
		if ofHost := slices.Concat(internalHost.owners(), publicHost.owners()); !slices.Contains(ofHost, s.Name) {
			rivals = append(rivals, ofHost...)
		}
	}

	hasJustHadHostOfChallenge := at.host == challenge && hasJustHad(www)
	if hasJustHad(at.host) || hasJustHadHostOfChallenge {
		return false
	}
	for _, rival := range rivals {
		isSharedWithRival := func(n storedName) bool { return n.has(rival) && n.has(s.Name) }
		if !slices.ContainsFunc(related, isSharedWithRival) {
			return true
		}
	}
	return false
}

// otherFleetServer returns the DNS server of the other view.
func otherFleetServer(server int) int {
	if server == internalServer {
		return publicServer
	}
	return internalServer
}

// reliesOnHost reports whether a cluster cannot read the other view, and need not wait for it, because it has the host of a challenge.
func (f *fleet) reliesOnHost(s *spoke, at name) bool {
	lacksOtherView := func(state spokeState) bool { return slices.Contains(state.unreachable, otherFleetServer(at.server)) }
	return at.host == challenge && f.stored[name{at.server, www}].has(s.Name) && slices.ContainsFunc(s.recent(), lacksOtherView)
}

// sign identifies the records of one cluster on a DNS server.
type sign struct {
	server int
	owner  string
}

// noteSigns stores since when a zone has shown each cluster. The caller must hold mu.
func (f *fleet) noteSigns(server int) {
	for _, s := range f.spokes {
		key := sign{server, s.Name}
		hasName := slices.ContainsFunc(f.hosts, func(host string) bool { return f.stored[name{server, host}].has(s.Name) })
		if !hasName && len(f.heartbeatsOf(s, server)) == 0 {
			delete(f.signs, key)
		} else if f.signs[key].IsZero() {
			f.signs[key] = time.Now()
		}
	}
}

// mayMissOthers reports whether a cluster may not have read any record of another one yet. It then works like a single cluster, which
// neither waits for an unreadable view nor lists the zones again before it writes.
func (f *fleet) mayMissOthers(s *spoke) bool {
	sinceListing := 2*s.Latency + time.Millisecond // external-dns waits before it adjusts, and again before it applies
	readAt := time.Now().Add(-sinceListing)
	if s.Cached && s.state().unreachable != nil {
		readAt = s.startedAt
	}
	for key, since := range f.signs {
		isUnreachable := func(state spokeState) bool { return slices.Contains(state.unreachable, key.server) }
		if key.owner != s.Name && since.Before(readAt) && !slices.ContainsFunc(s.within(spokeReactionTime), isUnreachable) {
			return false
		}
	}
	return true
}
