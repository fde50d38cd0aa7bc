package simulation

import (
	"context"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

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

// hasFormerHeartbeat reports whether the cluster may have had to treat its records as those of another one with the same owner ID.
func (s *spoke) hasFormerHeartbeat(server int) bool { return len(s.formerHeartbeats[server]) > 0 }

// deleteFormerHeartbeats does what the webhook of a rebuilt cluster advises, so that a history need not wait for an hour.
func (f *fleet) deleteFormerHeartbeats(s *spoke) {
	for server, former := range s.formerHeartbeats {
		for _, r := range former {
			f.zones.servers[server].Remove(parentZone, r.Key)
		}
	}
}

// runCopy runs a cluster with the owner ID of a working one, for longer than all delays of a deletion. It has no objects, and its changes
// are checked as those of any other cluster. Only a heartbeat protects the first cluster, so nothing happens without one.
func (f *fleet) runCopy(ctx context.Context, original *spoke) {
	if !original.state().works() {
		return
	}
	if len(f.heartbeatsOf(original, internalServer)) == 0 || len(f.heartbeatsOf(original, publicServer)) == 0 {
		return
	}
	second := f.newSpoke(ctx, original.spokeSettings)
	second.identity += "-copy"
	second.enter(ctx, spokeState{share: original.state().share})
	f.wait(newZoneDelay)
	second.stop()
}
