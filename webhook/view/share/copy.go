package share

import (
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// A cluster that finds another one's heartbeat with its owner ID is a copy, or has replaced that cluster. It writes a heartbeat of its own
// beside it, whose name also depends on its identity. Otherwise the first cluster would delete the copy's names after each restart.

// RunningCopy returns a copy of an owner ID in another cluster that has a current heartbeat.
func (z *Zone) RunningCopy(owner, ownCluster string, now time.Time) (_ Installation, found bool) {
	for _, i := range z.copies {
		if i.Owner == owner && i.Cluster != ownCluster && i.PresenceAt(now) == Running {
			return i, true
		}
	}
	return Installation{}, false
}

// HasHeartbeatOf reports whether a cluster has a heartbeat with this cluster's owner ID, also as a copy. "" stands for any cluster.
func (z *Zone) HasHeartbeatOf(cluster string) bool {
	isOfIt := func(i Installation) bool {
		return i.Owner == z.registry.Owner() && (cluster == "" || i.Cluster == cluster)
	}
	first, exists := z.OwnInstallation()
	return exists && isOfIt(first) || slices.ContainsFunc(z.copies, isOfIt)
}

// CopyDue returns the change of a copy's heartbeat, if one is due: the renewal or removal of its own, or the removal of an expired one.
// own.LastSeen is the current time.
func (a *Announcer) CopyDue(z *Zone, own Installation, wantsHeartbeat bool) []backend.Change {
	now := own.LastSeen
	if now.Before(a.retryCopyAt) {
		return nil
	}
	first, exists := z.OwnInstallation()
	own.isCopy = wantsHeartbeat && exists && first.Cluster != own.Cluster
	var existing Installation
	for _, i := range z.copies {
		switch isOwn := i.Cluster == own.Cluster; {
		case i.Owner != own.Owner:
		case isOwn && own.isCopy:
			existing = i
		case isOwn || i.PresenceAt(now) != Running:
			return []backend.Change{{Old: i.txt}}
		}
	}
	switch {
	case !own.isCopy || now.Sub(existing.LastSeen).Abs() < intervalOf(own.Owner):
		return nil
	case existing.txt != nil:
		return []backend.Change{{Old: existing.txt, New: own.encode(existing.domain())}}
	}
	return []backend.Change{{New: own.encode(first.domain())}}
}

// CopyFailed delays the next result of CopyDue. Unlike Attempted, it does not begin the wait for the other cluster again.
func (a *Announcer) CopyFailed(now time.Time) { a.retryCopyAt = now.Add(ReadInterval) }
