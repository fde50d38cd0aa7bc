package simulation

import (
	"context"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// This file simulates two clusters with the same owner ID: a rebuilt cluster and its predecessor, or a cluster and its copy. Only their
// identities differ, by which a webhook distinguishes its own heartbeat in the zone from that of the other cluster.

// heartbeatsOf returns the TXT records that the setting heartbeat has written for a cluster's owner ID.
func (f *fleet) heartbeatsOf(s *spoke, server int) records {
	return slices.DeleteFunc(f.zones.servers[server].records(), func(r backend.RRset) bool {
		return !strings.HasPrefix(r.Name, "_clusters._") || !strings.Contains(r.Values[0], "owner="+s.Name)
	})
}

// rebuild gives a stopped cluster a new identity.
func (f *fleet) rebuild(s *spoke) {
	s.identity += "-rebuilt"
	for server := range fleetServers {
		former := f.heartbeatsOf(s, server)
		f.mu.Lock()
		s.formerHeartbeats[server] = former
		f.mu.Unlock()
	}
}

// hasFormerHeartbeat reports whether a server had a heartbeat of the cluster's predecessor when the cluster was rebuilt. The webhook may
// then have treated its records there as those of another cluster.
func (s *spoke) hasFormerHeartbeat(server int) bool { return len(s.formerHeartbeats[server]) > 0 }

// deleteHeartbeats deletes the heartbeats of a predecessor or of a stopped copy by hand, so that a history need not wait for an hour.
func (f *fleet) deleteHeartbeats(byServer [fleetServers]records) {
	for server, heartbeats := range byServer {
		for _, r := range heartbeats {
			f.zones.servers[server].Remove(parentZone, r.Key)
		}
	}
}

// hasNameOfUnseenObject reports whether a cluster has a name whose object is gone, and may never have been seen by its running webhook.
func (f *fleet) hasNameOfUnseenObject(s *spoke) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for at, stored := range f.stored {
		if stored.has(s.Name) && !s.state().hasApp(at.host) && !s.hasSeenFormerApp(at.host) {
			return true
		}
	}
	return false
}

func (s spokeState) hasApp(host string) bool {
	return slices.ContainsFunc(s.apps, func(a app) bool { return a.Host == host })
}

// hasSeenFormerApp reports whether the running webhook has certainly synchronized an earlier state with an object for a host.
func (s *spoke) hasSeenFormerApp(host string) bool {
	all := s.allStates()
	for i, state := range all[:len(all)-1] {
		wasProcessed := state.works() && all[i+1].since.Sub(state.since) >= spokeReactionTime
		if wasProcessed && !state.since.Before(s.startedAt) && state.hasApp(host) {
			return true
		}
	}
	return false
}

// runCopy runs a cluster with the owner ID of a working one, for longer than all delays of a deletion. Its users make its objects
// internal, and then delete them. Its changes are checked as those of any other cluster. Only a heartbeat keeps the copy from
// deleting the original's records, so no copy is started without one.
func (f *fleet) runCopy(ctx context.Context, original *spoke) {
	if !original.state().works() {
		return
	}
	if len(f.heartbeatsOf(original, internalServer)) == 0 || len(f.heartbeatsOf(original, publicServer)) == 0 {
		return
	}
	second := f.newSpoke(ctx, original.spokeSettings)
	second.identity += "-copy"
	f.wait(spokeReactionTime)
	cloned := f.appsInBothViews(original)
	internal := slices.Clone(cloned)
	for i := range internal {
		internal[i].Class = ""
	}
	var before [fleetServers]records
	for server := range fleetServers {
		before[server] = f.heartbeatsOf(original, server)
	}
	for _, apps := range [][]app{cloned, internal, nil} {
		second.enter(ctx, spokeState{share: original.state().share, apps: apps})
		f.wait(spokeReactionTime)
	}
	f.wait(newZoneDelay)
	second.stop()
	for server := range fleetServers {
		isOld := func(r backend.RRset) bool { return before[server].valuesOf(r.Name, r.Type) != nil }
		ofCopy := slices.DeleteFunc(f.heartbeatsOf(original, server), isOld)
		original.heartbeatsOfCopies[server] = append(original.heartbeatsOfCopies[server], ofCopy...)
	}
}

// appsInBothViews returns the objects for which a cluster alone has the requested records in both views, so a copy need not write them.
func (f *fleet) appsInBothViews(s *spoke) []app {
	f.mu.Lock()
	defer f.mu.Unlock()
	isSettled := func(at name) bool {
		requested, stored := s.requestIn(s.state(), at), f.stored[at]
		return !requested.shares() && !stored.shared && stored.has(s.Name) && slices.Equal(stored.answer, requested.values)
	}
	return slices.DeleteFunc(slices.Clone(s.state().apps), func(a app) bool {
		return !isSettled(name{internalServer, a.Host}) || !isSettled(name{publicServer, a.Host})
	})
}
