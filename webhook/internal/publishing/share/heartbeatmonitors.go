package share

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/shell"
)

// HeartbeatMonitors contains a monitor for each zone of each view. Only Notes and Presence are safe for concurrent use.
type HeartbeatMonitors struct {
	pauses   map[viewZone]pause
	monitors map[viewZone]*HeartbeatMonitor

	mu     sync.Mutex
	lost   map[viewZone][]string // clusters without a heartbeat, as of the last check
	checks map[viewZone]zoneCheck
}

// zoneCheck is the result of the last check of a zone.
type zoneCheck struct {
	presence map[string]Presence
	until    time.Time // after this time, heartbeats may have been missed

	awaitingStandby map[string]time.Time // see HeartbeatMonitor
}

type viewZone struct{ view, zone string }

// NewHeartbeatMonitors returns HeartbeatMonitors without any zone.
func NewHeartbeatMonitors() *HeartbeatMonitors {
	return &HeartbeatMonitors{
		pauses:   map[viewZone]pause{},
		monitors: map[viewZone]*HeartbeatMonitor{},
		lost:     map[viewZone][]string{},
		checks:   map[viewZone]zoneCheck{},
	}
}

// Any reports whether any zone is monitored.
func (m *HeartbeatMonitors) Any() bool { return len(m.monitors) > 0 }

// pause is a time in which the shared names of a zone are not updated.
type pause struct{ start, end time.Time }

// Pause stops the updates of a zone's shared names for some time.
func (m *HeartbeatMonitors) Pause(view, zone string, now time.Time, duration time.Duration) {
	m.pauses[viewZone{view, zone}] = pause{now, now.Add(duration)}
}

// IsPaused reports whether the shared names of a zone are not updated now. A pause ends early if the zone has become readable again after
// its start, because its cause is probably gone, too.
func (m *HeartbeatMonitors) IsPaused(view, zone string, readableSince, now time.Time) bool {
	last := m.pauses[viewZone{view, zone}]
	hasRecovered := readableSince.After(last.start)
	return now.Before(last.end) && !hasRecovered
}

// FailedRecently reports whether HeartbeatMonitor.FailedRecently is true for any zone.
func (m *HeartbeatMonitors) FailedRecently(now time.Time) bool {
	for _, monitor := range m.monitors {
		if monitor.FailedRecently(now) {
			return true
		}
	}
	return false
}

// Monitor returns the monitor of a zone, with this timeout.
func (m *HeartbeatMonitors) Monitor(view, zone string, timeout time.Duration) *HeartbeatMonitor {
	key := viewZone{view, zone}
	if m.monitors[key] == nil {
		m.monitors[key] = &HeartbeatMonitor{}
	}
	m.monitors[key].Timeout = timeout
	return m.monitors[key]
}

// Notes returns a message for each cluster whose records are excluded because it has no heartbeat.
func (m *HeartbeatMonitors) Notes() (notes []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for key, clusters := range m.lost {
		for _, cluster := range clusters {
			notes = append(notes, fmt.Sprintf("view %s, zone %s: no heartbeat from cluster %s, so its addresses are removed from shared names. "+
				"Check the webhook there. If the cluster is gone for good, or has a new owner ID, run spokedns takeover --from-owner=%s",
				key.view, key.zone, cluster, shell.Quote(cluster)))
		}
	}
	slices.Sort(notes)
	return notes
}

// Record stores the result of the last check of a zone, and logs which clusters were lost or are back, and which names begin to wait.
func (m *HeartbeatMonitors) Record(ctx context.Context, log *slog.Logger, view, zone string, monitor *HeartbeatMonitor) {
	m.mu.Lock()
	defer m.mu.Unlock()
	key := viewZone{view, zone}
	lost := monitor.Lost()
	for host, since := range monitor.awaitingStandby {
		if _, isLogged := m.checks[key].awaitingStandby[host]; !isLogged {
			log.InfoContext(ctx, "sharing stopped: the name moves to a standby cluster, unless that cluster leaves it first",
				"name", host, "view", view, "zone", zone, "movesAt", since.Add(monitor.Timeout))
		}
	}
	m.checks[key] = zoneCheck{monitor.Presence(), monitor.checkedAt.Add(monitor.Interval()), monitor.awaitingStandby}
	for _, cluster := range lost {
		if !slices.Contains(m.lost[key], cluster) {
			log.WarnContext(ctx, "cluster lost: its addresses are removed from shared names", "cluster", cluster, "view", view, "zone", zone)
		}
	}
	for _, cluster := range m.lost[key] {
		if _, shares := monitor.lastHeartbeats[cluster]; shares && !slices.Contains(lost, cluster) {
			log.InfoContext(ctx, "cluster back: its addresses are in shared names again", "cluster", cluster, "view", view, "zone", zone)
		}
	}
	m.lost[key] = lost
	if len(lost) == 0 {
		delete(m.lost, key)
	}
}

// Presence returns the presence of the other clusters that share names in a zone, or nil if the zone is not monitored (in a simulation).
func (m *HeartbeatMonitors) Presence(view, zone string, now time.Time) map[string]Presence {
	m.mu.Lock()
	defer m.mu.Unlock()
	last, ok := m.checks[viewZone{view, zone}]
	if ok && now.After(last.until) {
		return map[string]Presence{} // the check is outdated, so all clusters are Unknown
	}
	return last.presence
}
