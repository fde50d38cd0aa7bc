package share

import (
	"cmp"
	"errors"
	"fmt"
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

// Presence returns the presence of all other clusters with records in the zone, as of the last check.
func (m *HeartbeatMonitor) Presence() map[string]Presence {
	all := make(map[string]Presence, len(m.lastHeartbeats))
	for cluster, h := range m.lastHeartbeats {
		switch {
		case slices.Contains(m.lost, cluster):
			all[cluster] = Gone
		case m.checkedAt.Sub(h.since) > 2*m.Interval():
			all[cluster] = Late
		case h.renewed:
			all[cluster] = Running
		}
	}
	return all
}

// WithPresence returns the zone with the presence of the other clusters. If presence is nil, all clusters count as running.
func (z *Zone) WithPresence(presence map[string]Presence) *Zone {
	known := *z
	known.presence = presence
	return &known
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

// remaining returns the clusters that keep their records after this cluster has deleted its records: all clusters if any is running, and
// nil if all are gone. An excluded cluster may lack ready pods, or may be gone. Only its heartbeats show the difference. Until they
// do, the error is errUndecided.
func (z *Zone) remaining(clusters []ClusterRecords) ([]ClusterRecords, error) {
	var late []string
	for _, p := range clusters {
		presence := z.presence[p.Cluster]
		seemsToRun := presence == Unknown && !p.Excluded
		switch {
		case z.isRunning(p.Cluster) || seemsToRun:
			return clusters, nil
		case presence != Gone:
			late = append(late, p.Cluster)
		}
	}
	if len(late) > 0 {
		return nil, fmt.Errorf("%w until a heartbeat shows whether cluster %s is still running, or rails.leaveOutAfter has passed without one: "+
			"without a running cluster, the name is deleted completely", errUndecided, strings.Join(late, ", "))
	}
	return nil, nil
}

// keepingOut adjusts the clusters that remain after another one has left the name, so that no silent cluster returns to the answer.
//
// That could only happen if all remaining clusters are excluded, because the answer is then made from those with the lowest priority.
// So the silent clusters that are not in the answer now get a priority behind all others. If only such clusters remain, the result is nil.
func (n *Name) keepingOut(clusters []ClusterRecords, isSilent func(cluster string) bool) []ClusterRecords {
	if slices.ContainsFunc(clusters, func(p ClusterRecords) bool { return !p.Excluded }) {
		return clusters
	}
	staysOut := func(p ClusterRecords) bool { return isSilent(p.Cluster) && !n.uses(p.Cluster) }
	others := slices.DeleteFunc(slices.Clone(clusters), staysOut)
	if len(others) == 0 {
		return nil
	}
	last := slices.MaxFunc(others, func(a, b ClusterRecords) int { return cmp.Compare(a.Priority, b.Priority) })
	clusters = slices.Clone(clusters)
	for i, p := range clusters {
		if staysOut(p) {
			clusters[i].Priority = max(p.Priority, last.Priority+1)
		}
	}
	return clusters
}
