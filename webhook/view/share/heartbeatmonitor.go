package share

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// HeartbeatMonitor tracks the heartbeats of the other clusters in a zone. Their clocks may be wrong, so it only trusts a timestamp as far
// as its own observations allow.
type HeartbeatMonitor struct {
	Timeout time.Duration // time without a heartbeat after which a cluster's records are excluded
	// IsCached is true if the listings of the zone may be as old as this cluster's last heartbeat.
	IsCached bool
	// IsUnwanted reports whether it is certain that no object of this cluster requests its records of a host any more. It may be nil.
	IsUnwanted func(host string, records []backend.RRset) bool
	// StandIn returns the policy of a host by the watched objects, if external-dns fails to report their change. It may be nil, and needs
	// IsUnwanted.
	StandIn func(host string) (_ Policy, isUnreported bool)
	// AwaitsObjects is true while the policies may be outdated. This cluster's excluded records then stay as they are.
	AwaitsObjects bool

	lastHeartbeats map[string]lastHeartbeat
	checked        *Zone // the listing of the last check, with the presence that follows from it
	checkedAt      time.Time
	nextDeadline   time.Time            // when the next cluster is lost, unless it writes a heartbeat; zero if there is none
	silentAt       time.Time            // when the heartbeat of this cluster's owner ID was last found expired
	lost           []string             // clusters without a heartbeat for Timeout, sorted
	failedHosts    map[string]time.Time // when this cluster stopped serving a host, if that is within failureWindow

	// awaitingStandby has the names that this cluster no longer shares, and has not left to a standby cluster yet, with the start of the wait.
	awaitingStandby map[string]time.Time

	// needsCurrentListing is true if a cluster seems lost, but the cached listing may only lack its heartbeat. This cluster then
	// writes its own heartbeat early, because that write renews the cache.
	needsCurrentListing bool
}

// failureWindow is the time within which clusters count as having failed together. It includes the time to notice each other's failure.
const failureWindow = 10 * time.Second

// FailedRecently forgets the failures before failureWindow, and reports whether this cluster has stopped serving a host since.
// Then the zone should be read again soon.
func (m *HeartbeatMonitor) FailedRecently(now time.Time) bool {
	maps.DeleteFunc(m.failedHosts, func(_ string, failedAt time.Time) bool { return now.Sub(failedAt) > failureWindow })
	return len(m.failedHosts) > 0
}

// WasJustSilent reports whether the heartbeat of this cluster's owner ID has expired, or had within the last Interval. No other cluster
// with that ID was running then. It remembers an expired heartbeat for the next calls.
func (m *HeartbeatMonitor) WasJustSilent(z *Zone, now time.Time) bool {
	if last := z.Heartbeat(z.registry.Owner()); !last.IsZero() && now.Sub(last) >= m.Timeout {
		m.silentAt = now
	}
	return now.Sub(m.silentAt) < m.Interval()
}

// Lost returns the clusters whose records are excluded because they have no heartbeat, sorted.
func (m *HeartbeatMonitor) Lost() []string { return m.lost }

type lastHeartbeat struct {
	value   string
	since   time.Time // when its timeout began
	seenAt  time.Time // when this webhook has seen the value first
	renewed bool      // the value was new then
}

// DefaultTimeout is the default of HeartbeatMonitor.Timeout.
const DefaultTimeout = 5 * time.Minute

const heartbeatsPerTimeout = 4

// Interval returns the time between two heartbeats, which is also the longest time between two checks. A Timeout above the default does not
// make it longer, because other clusters may have the default.
func (m *HeartbeatMonitor) Interval() time.Duration {
	return min(m.Timeout, DefaultTimeout) / heartbeatsPerTimeout
}

// check reads the heartbeats, and judges the other clusters by them.
func (m *HeartbeatMonitor) check(z *Zone, now time.Time) {
	m.readHeartbeats(z, now)
	m.findLost(z.registry.Owner(), now)
	m.checkedAt = now
	m.checked = z.WithPresence(m.Presence())
}

// findLost sets lost to the clusters with shared records whose last heartbeat is too old.
func (m *HeartbeatMonitor) findLost(own string, now time.Time) {
	m.lost, m.nextDeadline, m.needsCurrentListing = nil, time.Time{}, false
	ownHeartbeat := m.lastHeartbeats[own]
	switch overdue := now.Sub(ownHeartbeat.since) - m.Interval(); {
	case ownHeartbeat.value == "": // nothing shows yet that heartbeats can be written
		m.extendTimeouts(own, now.Add(m.Interval()))
	case overdue > m.Interval():
		// This cluster has missed a heartbeat. The cause may also affect the other clusters, so they get the time to recover.
		m.extendTimeouts(own, now.Add(min(overdue, m.Timeout-m.Interval(), DefaultTimeout/heartbeatsPerTimeout)))
	}

	timeout := m.staggeredTimeout(own, now)
	for _, cluster := range slices.Sorted(maps.Keys(m.lastHeartbeats)) {
		deadline := m.lastHeartbeats[cluster].since.Add(timeout)
		switch {
		case cluster == own:
		case !now.After(deadline):
			if m.nextDeadline.IsZero() || deadline.Before(m.nextDeadline) {
				m.nextDeadline = deadline
			}
		case m.IsCached && ownHeartbeat.since.Before(deadline): // the listing may be from before the deadline
			m.needsCurrentListing = true
		default:
			m.lost = append(m.lost, cluster)
		}
	}
}

// extendTimeouts lets the timeouts of the other clusters last at least until a time.
func (m *HeartbeatMonitor) extendTimeouts(own string, until time.Time) {
	for cluster, h := range m.lastHeartbeats {
		if since := until.Add(-m.Timeout); cluster != own && h.since.Before(since) {
			h.since = since
			m.lastHeartbeats[cluster] = h
		}
	}
}

// staggeredTimeout returns how long this cluster waits for the heartbeat of another one. The running cluster with the lowest owner ID
// waits for Timeout. The others follow within half an Interval, so that they rarely make the same changes at once.
func (m *HeartbeatMonitor) staggeredTimeout(own string, now time.Time) time.Duration {
	timeout := m.Timeout
	for cluster, h := range m.lastHeartbeats {
		isRunning := now.Sub(h.since) <= m.Timeout
		if cluster < own && isRunning {
			timeout += m.Interval() / time.Duration(2*len(m.lastHeartbeats))
		}
	}
	return timeout
}

// readHeartbeats updates lastHeartbeats from a listing of the zone.
func (m *HeartbeatMonitor) readHeartbeats(z *Zone, now time.Time) {
	// A new heartbeat is at most as old as the last listing, which may have come from a cache. After a longer interruption, a cluster whose
	// clock is behind gets the time for two more heartbeats.
	sinceCheck := min(now.Sub(m.checkedAt), m.Timeout)
	maxAge := min(sinceCheck+m.Interval(), m.Timeout-2*m.Interval())

	next := map[string]lastHeartbeat{}
	for cluster := range z.clusters() {
		last, known := m.lastHeartbeats[cluster]
		value := z.heartbeats.values[cluster]
		switch age := now.Sub(z.Heartbeat(cluster)); {
		case known && last.value == value:
			if slices.Contains(m.lost, cluster) && z.hasNewRecordsOf(cluster, m.checked) { // it is back, and its heartbeat follows
				last = lastHeartbeat{value: value, since: now, seenAt: now}
			}
		case cluster == z.registry.Owner(): // its timestamp is from our clock
			last = lastHeartbeat{value: value, since: now.Add(-max(age, 0)), seenAt: now}
		case value == "": // it has joined a name, and has not written its first heartbeat
			last = lastHeartbeat{since: now, seenAt: now}
			if m.IsCached {
				last.since = now.Add(-m.Interval())
			}
		default:
			isNew := known && sinceCheck <= m.Interval() || age.Abs() <= m.Interval()
			last = lastHeartbeat{value: value, since: now.Add(-min(max(age, 0), maxAge)), seenAt: now, renewed: isNew}
		}
		next[cluster] = last
	}
	m.lastHeartbeats = next
}

// clusters returns the clusters with records of shared names. If some of these records cannot be read, all clusters with a heartbeat count.
func (z *Zone) clusters() map[string]bool {
	found := map[string]bool{}
	unreadable := false
	for _, n := range z.Names {
		unreadable = unreadable || n.Err != nil
		for _, records := range n.Clusters {
			found[records.Cluster] = true
		}
	}
	if unreadable {
		for cluster := range z.heartbeats.values {
			found[cluster] = true
		}
	}
	return found
}

// heartbeatChange returns the change that writes this cluster's heartbeat, if the last one is old enough. It also removes the heartbeats of
// clusters that share no names.
func (m *HeartbeatMonitor) heartbeatChange(z *Zone, now time.Time) []backend.Change {
	var existing []string
	if z.heartbeats.txt != nil {
		existing = z.heartbeats.txt.Values
	}
	values := m.heartbeatValues(z, now)
	if slices.Equal(values, existing) {
		return nil
	}
	change := backend.Change{Old: z.heartbeats.txt}
	if len(values) > 0 {
		change.New = &backend.RRset{Key: z.heartbeatsKey(), Values: values}
	}
	return []backend.Change{change}
}

// heartbeatValues returns the values that the TXT record with the heartbeats should have now, sorted.
func (m *HeartbeatMonitor) heartbeatValues(z *Zone, now time.Time) []string {
	all := slices.Clone(z.heartbeats.newer) // values in the format of a later version are kept
	for cluster, h := range m.lastHeartbeats {
		value := h.value
		isDue := value == "" || m.needsCurrentListing || now.Sub(h.since) >= m.Interval()
		if cluster == z.registry.Owner() && isDue {
			value = encode(heartbeatHeader, heartbeat{cluster, now.UTC().Format(time.RFC3339)})
		}
		if value != "" {
			all = append(all, value)
		}
	}
	slices.Sort(all)
	return all
}

func byCluster(a, b ClusterRecords) int { return strings.Compare(a.Cluster, b.Cluster) }
