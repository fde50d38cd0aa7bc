package share

import (
	"cmp"
	"slices"
	"time"
)

// Silence is how long another cluster has not renewed its heartbeat. It is stored, so that a restart or a new leader delays no failover.
type Silence struct {
	View      string    `json:"view"`
	Zone      string    `json:"zone"`
	Cluster   string    `json:"cluster"`
	Heartbeat string    `json:"heartbeat"` // the Silence only applies while the zone has this value
	Since     time.Time `json:"since"`     // by the clock of this cluster
}

// maxSilences limits the size of the stored state. Without its Silence, a lost cluster stays for up to two more heartbeats.
const maxSilences = 200

// Silences returns the clusters whose heartbeats are overdue, the longest first.
func (m *HeartbeatMonitors) Silences() (all []Silence) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, last := range m.checks {
		all = append(all, last.silences...)
	}
	for _, restored := range m.restored {
		all = append(all, restored...)
	}
	slices.SortFunc(all, func(a, b Silence) int {
		return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.View, b.View), cmp.Compare(a.Zone, b.Zone), cmp.Compare(a.Cluster, b.Cluster))
	})
	all = slices.Compact(all)
	return all[:min(len(all), maxSilences)]
}

// Restore continues with the result of an earlier Silences. If a cluster is in it twice, the later Silence counts.
func (m *HeartbeatMonitors) Restore(all []Silence) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.restored == nil {
		m.restored = map[viewZone][]Silence{}
	}
	for _, s := range all {
		key := viewZone{s.View, s.Zone}
		m.restored[key] = append(m.restored[key], s)
	}
}

// silences returns the clusters whose heartbeats were overdue at the last check.
func (m *HeartbeatMonitor) silences(view string) (all []Silence) {
	for cluster, h := range m.lastHeartbeats {
		isOverdue := h.value == "" || m.checkedAt.Sub(h.since) > m.Interval()
		if isOverdue && cluster != m.checked.registry.Owner() {
			all = append(all, Silence{view, m.checked.name, cluster, h.value, h.since.UTC().Truncate(time.Second)})
		}
	}
	return all
}

// resume adds the heartbeats that an earlier process has seen, unless the monitor has later ones.
func (m *HeartbeatMonitor) resume(silences []Silence) {
	if m.lastHeartbeats == nil {
		m.lastHeartbeats = map[string]lastHeartbeat{}
	}
	for _, s := range silences {
		if s.Since.After(m.lastHeartbeats[s.Cluster].since) {
			m.lastHeartbeats[s.Cluster] = lastHeartbeat{value: s.Heartbeat, since: s.Since, seenAt: s.Since}
		}
	}
}
