package simulation

import (
	"slices"
	"time"
)

// In this file, a spoke is a cluster, and a name is a host on the DNS server of one of the two views. The host challenge is
// _acme-challenge.www, which belongs to the owners of the host www.

// isTaken reports whether a cluster must not begin to publish a name, because another one has it.
func (f *fleet) isTaken(at name, s *spoke, wantsToShare bool) bool {
	if stored := f.stored[at]; stored.hasOwner() {
		mayJoin := stored.shared && wantsToShare
		return !mayJoin
	}
	// The name is free in this view. With names.exclusive, it can still belong to another cluster.
	return f.Settings.Exclusive && !s.hasJustReleased(at.host) && f.isOwnedElsewhere(at, s)
}

// hasJustReleased reports whether the cluster has deleted its records of a host, or of a challenge's host, within the last second. The
// views of one synchronization are written in any order, so the name may be moving from one view to the other.
func (s *spoke) hasJustReleased(host string) bool {
	if time.Since(s.releasedAt[host]) < time.Second {
		return true
	}
	return host == challenge && s.hasJustReleased(www)
}

// isOwnedElsewhere reports whether another cluster than s has the name in the other view, or has the host to which a challenge belongs.
func (f *fleet) isOwnedElsewhere(at name, s *spoke) bool {
	inOtherView := f.stored[name{otherFleetServer(at.server), at.host}]
	owners := inOtherView.owners()
	related := []storedName{inOtherView}
	if at.host == challenge { // _acme-challenge.www belongs to the owners of www
		internalHost := f.stored[name{internalServer, www}]
		publicHost := f.stored[name{publicServer, www}]
		related = append(related, internalHost, publicHost)
		hostOwners := slices.Concat(internalHost.owners(), publicHost.owners())
		if !slices.Contains(hostOwners, s.Name) {
			owners = append(owners, hostOwners...)
		}
	}

	// Clusters that share a name in one view have it together in all views.
	for _, owner := range owners {
		sharesWithOwner := slices.ContainsFunc(related, func(n storedName) bool { return n.has(owner) && n.has(s.Name) })
		if !sharesWithOwner {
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
	return at.host == challenge && f.stored[name{at.server, www}].has(s.Name) && slices.ContainsFunc(s.recentStates(), lacksOtherView)
}

// presence identifies the records of one cluster on a DNS server.
type presence struct {
	server int
	owner  string
}

// notePresence stores since when a zone has shown each cluster. The caller must hold mu.
func (f *fleet) notePresence(server int) {
	for _, s := range f.spokes {
		key := presence{server, s.Name}
		hasName := slices.ContainsFunc(f.hosts, func(host string) bool { return f.stored[name{server, host}].has(s.Name) })
		if !hasName && len(f.heartbeatsOf(s, server)) == 0 {
			delete(f.presentSince, key)
		} else if f.presentSince[key].IsZero() {
			f.presentSince[key] = time.Now()
		}
	}
}

// mayMissOthers reports whether a cluster may not have read any record of another one yet. It then works like a single cluster, which
// neither waits for an unreadable view nor lists the zones again before it writes.
func (f *fleet) mayMissOthers(s *spoke) bool {
	listedAt := s.earliestListing()
	for present, since := range f.presentSince {
		lacksServer := func(state spokeState) bool { return slices.Contains(state.unreachable, present.server) }
		hasRead := since.Before(listedAt) && !slices.ContainsFunc(s.statesWithin(spokeReactionTime), lacksServer)
		if hasRead && present.owner != s.Name {
			return false
		}
	}
	return true
}

// earliestListing returns the earliest time at which the cluster may have read the listing on which its current write is based.
func (s *spoke) earliestListing() time.Time {
	if s.Cached && s.state().unreachable != nil {
		return s.startedAt
	}
	sinceListing := 2*s.Latency + time.Millisecond // external-dns waits before it adjusts, and again before it applies
	return time.Now().Add(-sinceListing)
}
