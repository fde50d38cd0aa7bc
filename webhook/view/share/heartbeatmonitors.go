package share

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// HeartbeatMonitors contains a monitor for each zone of each view. Only Notes, Judged, Silences and Restore are safe for
// concurrent use.
type HeartbeatMonitors struct {
	pauses   map[viewZone]pause
	monitors map[viewZone]*HeartbeatMonitor

	mu       sync.Mutex
	checks   map[viewZone]zoneCheck
	restored map[viewZone][]Silence // of the zones that have not been checked since Restore
}

// zoneCheck is the result of the last check of a zone.
type zoneCheck struct {
	zone     *Zone // with the presence of the other clusters
	lost     []string
	silences []Silence
	until    time.Time // after this time, heartbeats may have been missed

	awaitingStandby map[string]time.Time // see HeartbeatMonitor
}

type viewZone struct{ view, zone string }

// NewHeartbeatMonitors returns HeartbeatMonitors without any zone.
func NewHeartbeatMonitors() *HeartbeatMonitors {
	return &HeartbeatMonitors{
		pauses:   map[viewZone]pause{},
		monitors: map[viewZone]*HeartbeatMonitor{},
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

// NeedCurrentListing reports whether a decision is due that an earlier listing could get wrong: another cluster's timeout has ended, or
// this cluster has just failed, and others may have, too.
func (m *HeartbeatMonitors) NeedCurrentListing(listedAt, now time.Time) bool {
	for _, monitor := range m.monitors {
		if monitor.FailedRecently(now) || monitor.nextDeadline.After(listedAt) && now.After(monitor.nextDeadline) {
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
	m.mu.Lock()
	defer m.mu.Unlock()
	m.monitors[key].resume(m.restored[key])
	return m.monitors[key]
}

// Problems returns a problem for each cluster whose records are excluded because it has no heartbeat.
func (m *HeartbeatMonitors) Problems(now time.Time) (all []problem.Problem) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for key, last := range m.checks {
		if now.After(last.until) { // as on a replica that no longer writes
			continue
		}
		for _, cluster := range last.lost {
			message := fmt.Sprintf("view %s, zone %s: no heartbeat from cluster %s, so its addresses are removed from shared names. "+
				"Check the webhook there. If the cluster is gone for good, or has a new owner ID, run spokedns takeover --from-owner=%s",
				key.view, key.zone, cluster, shell.Quote(cluster))
			all = append(all, problem.Problem{Kind: problem.ClusterLost, View: key.view, Zone: key.zone, Message: message})
		}
	}
	return all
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
	for _, cluster := range lost {
		if !slices.Contains(m.checks[key].lost, cluster) {
			log.WarnContext(ctx, "cluster lost: its addresses are removed from shared names", "cluster", cluster, "view", view, "zone", zone)
		}
	}
	for _, cluster := range m.checks[key].lost {
		if hasWritten := monitor.lastHeartbeats[cluster].seenAt.Equal(monitor.checkedAt); hasWritten {
			log.InfoContext(ctx, "cluster back: its addresses are in shared names again", "cluster", cluster, "view", view, "zone", zone)
		}
	}
	m.checks[key] = zoneCheck{
		zone: monitor.checked, lost: lost, silences: monitor.silences(view),
		until: monitor.checkedAt.Add(monitor.Interval()), awaitingStandby: monitor.awaitingStandby,
	}
	delete(m.restored, key)
}

// Judged returns a listing with the presence of the other clusters, as far as the last check still applies to that listing.
func (m *HeartbeatMonitors) Judged(view string, z *Zone, now time.Time) *Zone {
	m.mu.Lock()
	defer m.mu.Unlock()
	key := viewZone{view, z.name}
	last, isMonitored := m.checks[key]
	switch {
	case !isMonitored && m.restored[key] == nil: // as in a command
		return z
	case now.After(last.until):
		return z.WithPresence(map[string]Presence{}) // all clusters are Unknown
	}
	return z.withPresenceOf(last.zone)
}
