package share

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Presence is what the heartbeats of another cluster show.
type Presence int8

const (
	// Unknown means that this webhook has not seen a new heartbeat yet, and has not waited long enough to miss one.
	Unknown Presence = iota
	// Running means that heartbeats arrive in time.
	Running
	// Late means that a heartbeat is missing, but not yet for HeartbeatMonitor.Timeout.
	Late
	// Gone means that there was no heartbeat for HeartbeatMonitor.Timeout.
	Gone
)

// Presence returns the presence of all other clusters with records in the zone, as of the last check. Clusters whose presence is
// Unknown, the zero value, have no entry.
func (m *HeartbeatMonitor) Presence() map[string]Presence {
	all := make(map[string]Presence, len(m.lastHeartbeats))
	for cluster := range m.lastHeartbeats {
		if presence := m.presenceOf(cluster); presence != Unknown {
			all[cluster] = presence
		}
	}
	return all
}

// presenceOf returns the presence of a cluster with records in the zone, as of the last check.
func (m *HeartbeatMonitor) presenceOf(cluster string) Presence {
	h := m.lastHeartbeats[cluster]
	switch {
	case slices.Contains(m.lost, cluster):
		return Gone
	case m.checkedAt.Sub(h.seenAt) > 2*m.Interval():
		return Late
	case h.renewed:
		return Running
	}
	return Unknown
}

// WithPresence returns the zone with the presence of the other clusters. If presence is nil, all clusters count as running.
func (z *Zone) WithPresence(presence map[string]Presence) *Zone {
	known := *z
	known.presence = presence
	return &known
}

// withPresenceOf returns the zone with the presence from an earlier listing. A cluster that has written to the zone since is running.
func (z *Zone) withPresenceOf(earlier *Zone) *Zone {
	presence := maps.Clone(earlier.presence)
	for cluster := range z.clusters() {
		heartbeat := z.heartbeats.values[cluster]
		hasNewHeartbeat := heartbeat != "" && heartbeat != earlier.heartbeats.values[cluster]
		if !earlier.isRunning(cluster) && (hasNewHeartbeat || z.hasNewRecordsOf(cluster, earlier)) {
			presence[cluster] = Running
		}
	}
	return z.WithPresence(presence)
}

// hasNewRecordsOf reports whether a cluster has joined a name since an earlier listing, returned to one, or changed the records that it
// uses. No other cluster does that for it.
func (z *Zone) hasNewRecordsOf(cluster string, earlier *Zone) bool {
	for host, n := range z.Names {
		var before ClusterRecords
		if name := earlier.lookup(host); name != nil {
			before = name.recordsOf(cluster)
		}
		now := n.recordsOf(cluster)
		if len(now.Records) > 0 && (len(before.Records) == 0 || !now.Excluded && now.txt != before.txt) {
			return true
		}
	}
	return false
}

// isRunning reports whether a cluster counts as running. All do if heartbeats are not monitored.
func (z *Zone) isRunning(cluster string) bool {
	return z.presence == nil || z.presence[cluster] == Running
}

// goneClusters returns the clusters whose presence is Gone.
func (z *Zone) goneClusters() (gone []string) {
	for cluster, presence := range z.presence {
		if presence == Gone {
			gone = append(gone, cluster)
		}
	}
	return gone
}

// errUndecided is why the last records of a running cluster cannot be deleted yet.
var errUndecided = errors.New("the deletion is postponed")

// remaining decides what happens to the records of the other clusters when this cluster deletes its own records of a name:
//
//   - If any of the clusters is running, all keep their records, and the result is clusters.
//   - If all are gone or leaving, the name is deleted completely, and the result is nil.
//   - If the heartbeats do not show either yet, the error is errUndecided.
func (z *Zone) remaining(clusters []ClusterRecords) ([]ClusterRecords, error) {
	var undecided []string
	for _, c := range clusters {
		presence := z.presence[c.Cluster]
		// A cluster that is excluded from the answer may lack ready pods, or may be gone. Only its heartbeats show the difference.
		seemsToRun := presence == Unknown && !c.Excluded
		switch {
		case c.isLeaving():
		case z.isRunning(c.Cluster) || seemsToRun:
			return clusters, nil
		case presence != Gone:
			undecided = append(undecided, c.Cluster)
		}
	}
	if len(undecided) > 0 {
		return nil, fmt.Errorf("%w until a heartbeat shows whether cluster %s is still running, or rails.leaveOutAfter has passed without one: "+
			"without a running cluster, the name is deleted completely", errUndecided, strings.Join(undecided, ", "))
	}
	return nil, nil
}

// keepingOut adjusts the clusters that remain after another one has left the name, so that no silent cluster (one without recent
// heartbeats) and no leaving one returns to the answer.
//
// That could only happen if all remaining clusters are excluded, because the answer is then made from those with the lowest Priority.
// So each such cluster that is outside the current answer gets a higher Priority number than all others. If only such clusters remain,
// the result is nil.
func (n *Name) keepingOut(clusters []ClusterRecords, isSilent func(cluster string) bool) []ClusterRecords {
	if slices.ContainsFunc(clusters, func(c ClusterRecords) bool { return !c.Excluded }) {
		return clusters
	}
	staysOut := func(c ClusterRecords) bool { return (isSilent(c.Cluster) || c.isLeaving()) && !n.uses(c.Cluster) }
	others := slices.DeleteFunc(slices.Clone(clusters), staysOut)
	if len(others) == 0 {
		return nil
	}
	leastPreferred := slices.MaxFunc(others, func(a, b ClusterRecords) int { return cmp.Compare(a.Priority, b.Priority) })
	clusters = slices.Clone(clusters)
	for i, c := range clusters {
		if staysOut(c) {
			clusters[i].Priority = max(c.Priority, leastPreferred.Priority+1)
		}
	}
	return clusters
}
