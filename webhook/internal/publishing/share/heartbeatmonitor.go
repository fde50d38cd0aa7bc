package share

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// HeartbeatMonitor tracks the heartbeats of the other clusters in a zone. It measures time by its own clock, from the moment at which it
// has seen a heartbeat itself.
type HeartbeatMonitor struct {
	Timeout time.Duration // time without a heartbeat after which a cluster's records are excluded
	// IsCached is true if the listings of the zone may be as old as this cluster's last heartbeat.
	IsCached bool
	// IsUnwanted reports whether it is certain that no object of this cluster requests its records of a host any more. It may be nil.
	IsUnwanted func(host string, records []backend.RRset) bool

	lastHeartbeats map[string]lastHeartbeat
	checkedAt      time.Time
	silentAt       time.Time            // when the heartbeat of this cluster's owner ID was last found expired
	lost           []string             // clusters without a heartbeat for Timeout, sorted
	failedHosts    map[string]time.Time // when this cluster lost the ready pods of a host, if that is within failureWindow

	// needsCurrentListing is true if a cluster seems lost, but the cache may lack its heartbeat. A heartbeat of this one renews the cache.
	needsCurrentListing bool
}

// failureWindow is the time within which clusters count as having failed together. It includes the time to notice each other's failure.
const failureWindow = 10 * time.Second

// FailedRecently reports whether this cluster has just lost the ready pods of a host. Then the zone should be read again soon.
func (m *HeartbeatMonitor) FailedRecently(now time.Time) bool {
	maps.DeleteFunc(m.failedHosts, func(_ string, failedAt time.Time) bool { return now.Sub(failedAt) > failureWindow })
	return len(m.failedHosts) > 0
}

// WasJustSilent reports whether the heartbeat of this cluster's owner ID has expired, or had within the last Interval. No other cluster
// with that ID was running then.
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
	since   time.Time // when this webhook has seen the value first
	renewed bool      // this webhook has seen the value change
}

// DefaultTimeout is the default of HeartbeatMonitor.Timeout.
const DefaultTimeout = 5 * time.Minute

// Interval returns the time between two heartbeats, which is also the longest time between two checks. A Timeout above the default does not
// make it longer, because other clusters may have the default.
func (m *HeartbeatMonitor) Interval() time.Duration {
	const heartbeatsPerTimeout = 4
	return min(m.Timeout, DefaultTimeout) / heartbeatsPerTimeout
}

// Due returns the changes that this cluster makes without a request of external-dns: its heartbeat, the exclusion of lost clusters and of
// its own records while it has no ready pods, the first sharing of existing records, and repairs of the answer. Until external-dns has
// requested its records, policies is nil, and only the heartbeat and the withdrawal of unwanted records are due.
func (m *HeartbeatMonitor) Due(z *Zone, policies map[string]Policy, now time.Time) []backend.Change {
	m.check(z, now)
	withdrawals, unwanted := m.withdrawals(z)
	if policies == nil {
		return append(withdrawals, m.heartbeatChange(z, now)...)
	}
	if !m.FailedRecently(now) {
		m.failedHosts = map[string]time.Time{}
	}
	changes := z.sharedNameChanges(m.lost, policies, m.failedHosts, now)
	changes = slices.DeleteFunc(changes, func(c backend.Change) bool { return unwanted[c.Group()] })
	return slices.Concat(withdrawals, changes, m.heartbeatChange(z, now))
}

// withdrawals returns the changes that remove this cluster's records where they are neither wanted nor in the answer, and the hosts of such
// records. Clients notice nothing, whereas the records could get into the answer while they wait for external-dns to delete them.
//
// If no other cluster of a name is known to run, the records are left to external-dns, whose deletion then removes the whole name. Until
// then they are excluded, so that a cluster which returns and leaves the name does not put them into the answer.
func (m *HeartbeatMonitor) withdrawals(z *Zone) (changes []backend.Change, unwanted map[string]bool) {
	if m.IsUnwanted == nil {
		return nil, nil
	}
	z = z.WithPresence(m.Presence())
	unwanted = map[string]bool{}
	for _, host := range z.hosts() {
		n := z.Names[host]
		own := n.recordsOf(z.registry.Owner())
		if len(own.Records) == 0 || n.uses(own.Cluster) || !m.IsUnwanted(host, own.Records) {
			continue
		}
		unwanted[host] = true
		clusters, _ := z.remaining(n.without(own.Cluster))
		if len(clusters) == 0 && own.Excluded {
			continue
		}
		if len(clusters) == 0 {
			own.Excluded = true
			clusters = n.replacing(own)
		}
		written, _ := z.replaceClusters(n, clusters) // no error is possible: the records were read from such a TXT record
		changes = append(changes, written...)
	}
	return changes, unwanted
}

// check finds the clusters with shared records whose last heartbeat is too old. The running cluster with the lowest owner ID excludes their
// records first. Each further cluster waits one Interval longer.
func (m *HeartbeatMonitor) check(z *Zone, now time.Time) {
	m.readHeartbeats(z, now)
	m.checkedAt = now
	m.lost = nil
	m.needsCurrentListing = false

	own := z.registry.Owner()
	if last, ok := m.lastHeartbeats[own]; !ok || last.value == "" || now.Sub(last.since) > m.Timeout {
		// This cluster cannot write its own heartbeat. The cause may also affect the other clusters.
		for cluster, h := range m.lastHeartbeats {
			if cluster != own {
				m.lastHeartbeats[cluster] = lastHeartbeat{value: h.value, since: now}
			}
		}
		return
	}
	if m.IsCached && now.Sub(m.lastHeartbeats[own].since) > 2*m.Interval() {
		return // the listing is too old to show that a heartbeat is missing
	}

	timeout := m.Timeout
	for cluster, h := range m.lastHeartbeats {
		if cluster < own && now.Sub(h.since) <= m.Timeout {
			timeout += m.Interval()
		}
	}
	for _, cluster := range slices.Sorted(maps.Keys(m.lastHeartbeats)) {
		deadline := m.lastHeartbeats[cluster].since.Add(timeout)
		switch {
		case cluster == own || !now.After(deadline):
			continue
		case m.IsCached && m.lastHeartbeats[own].since.Before(deadline):
			m.needsCurrentListing = true
		default:
			m.lost = append(m.lost, cluster)
		}
	}
}

// readHeartbeats updates lastHeartbeats from a listing of the zone.
func (m *HeartbeatMonitor) readHeartbeats(z *Zone, now time.Time) {
	own := z.registry.Owner()
	if now.Sub(m.checkedAt) > m.Interval() { // heartbeats of other clusters may have been missed since the last check
		maps.DeleteFunc(m.lastHeartbeats, func(cluster string, _ lastHeartbeat) bool { return cluster != own })
	}
	next := map[string]lastHeartbeat{}
	for cluster := range z.clusters() {
		last, known := m.lastHeartbeats[cluster]
		if value := z.heartbeats.values[cluster]; !known || last.value != value {
			last = lastHeartbeat{value: value, since: now, renewed: known && value != ""}
			// The cluster's own heartbeat was written by the same clock, and may be much older than this check.
			if writtenAt := z.heartbeats.lastOf(cluster); cluster == own && !writtenAt.After(now) {
				last.since = writtenAt
			}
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
		for _, p := range n.Clusters {
			found[p.Cluster] = true
		}
	}
	if unreadable {
		for cluster := range z.heartbeats.values {
			found[cluster] = true
		}
	}
	return found
}

// sharedNameChanges returns the changes of the names that this cluster shares or begins to share. If this cluster has lost the ready pods
// of a host, the host is added to failed.
func (z *Zone) sharedNameChanges(lost []string, policies map[string]Policy, failed map[string]time.Time, now time.Time) []backend.Change {
	var changes []backend.Change
	for _, host := range z.hosts() {
		n := z.Names[host]
		policy, decided := policies[host]
		own := n.recordsOf(z.registry.Owner())
		takesPart := policy.Share || len(own.Records) > 0
		if n.Err != nil || !takesPart {
			continue
		}
		if decided && !policy.Share {
			changes = append(changes, z.stopSharing(n, lost)...)
			continue
		}

		_, policy.failedRecently = failed[host]
		clusters := n.reviewed(z.registry.Owner(), lost, policy)
		if clusters == nil {
			changes = append(changes, z.repairs(n)...)
			continue
		}
		updated := Name{Clusters: clusters}
		if !own.Excluded && updated.recordsOf(own.Cluster).Excluded {
			failed[host] = now
		}
		if written, err := z.replaceClusters(n, clusters); err == nil { // no error is possible: the records were read from such a TXT record
			changes = append(changes, written...)
		}
	}
	changes = append(changes, z.beginSharing(lost, policies)...)
	return append(changes, z.removeLeftovers(policies)...)
}

// beginSharing returns the changes of the existing names that this cluster's rules share, and that are not shared yet.
func (z *Zone) beginSharing(lost []string, policies map[string]Policy) (changes []backend.Change) {
	for _, host := range slices.Sorted(maps.Keys(policies)) {
		policy := policies[host]
		if !policy.Share || z.Names[host] != nil || z.CanPublish(host, policy) != nil {
			continue
		}
		n := z.newName(host)
		if unanswered := z.unanswered[host]; unanswered != nil && z.lacksOwnership(unanswered) {
			changes = append(changes, z.repairs(unanswered)...)
		} else if existing := n.Answer; len(existing) > 0 {
			own := ClusterRecords{Cluster: z.registry.Owner(), Priority: policy.Priority, Records: existing}
			n.Clusters = n.replacing(own)
			clusters := n.replacing(n.withExclusion(own, lost, policy))
			if written, err := z.replaceClusters(n, clusters); err == nil {
				changes = append(changes, ifUnchanged(existing, written)...)
			}
		}
	}
	return changes
}

// removeLeftovers returns the changes that remove this cluster from the TXT records of names that are not shared any more.
func (z *Zone) removeLeftovers(policies map[string]Policy) (changes []backend.Change) {
	for _, host := range slices.Sorted(maps.Keys(z.unanswered)) {
		n := z.unanswered[host]
		if len(n.recordsOf(z.registry.Owner()).Records) == 0 || policies[host].Share {
			continue
		}
		// This cluster no longer shares the name, but was interrupted before it removed its records from the TXT record.
		if rest, err := encodeClusters(host, z.newName(host).Clusters); err == nil {
			changes = append(changes, backend.Change{Old: n.txt, New: rest, Unit: host})
		}
	}
	return changes
}

// stopSharing returns the changes of a name that this cluster's rules no longer share. While another cluster is running, the name keeps the
// other clusters' records, and this cluster's records are excluded. Otherwise this cluster gets the name for itself.
func (z *Zone) stopSharing(n *Name, lost []string) []backend.Change {
	own := n.recordsOf(z.registry.Owner())
	if !n.hasReplacement(own, lost) {
		return z.answerChanges(n.Host, n.txt, nil, n.Answer, own.Records)
	}
	if own.Excluded {
		return z.repairs(n)
	}
	own.Excluded = true
	written, _ := z.replaceClusters(n, n.replacing(own)) // no error is possible: the records were read from such a TXT record
	return written
}

// lacksOwnership reports whether the existing records of a name are the answer of this and other clusters, and only its ownership records
// are missing.
func (z *Zone) lacksOwnership(n *Name) bool {
	// The ownership record of a zone's apex can be in the parent zone. Then it is not part of the answer, and cannot be repaired.
	inZone := slices.ContainsFunc(n.Answer, func(r backend.RRset) bool { return r.Name != n.Host })
	if !inZone || len(n.recordsOf(z.registry.Owner()).Records) == 0 {
		return false
	}
	isUnexpected := func(r backend.RRset) bool {
		existing := z.existing(r.Key)
		if r.Name != n.Host { // an ownership record
			return existing != nil
		}
		return existing == nil || !existing.Same(&r)
	}
	return !slices.ContainsFunc(n.Answer, isUnexpected)
}

// reviewed returns the records of all clusters, with lost clusters excluded, and with this cluster updated as its rules and pods require.
// It returns nil if nothing has changed.
func (n *Name) reviewed(own string, lost []string, policy Policy) []ClusterRecords {
	clusters := slices.Clone(n.Clusters)
	changed := false
	anyRemains := slices.ContainsFunc(clusters, func(p ClusterRecords) bool {
		isInUse := !p.Excluded && !slices.Contains(lost, p.Cluster)
		return p.Cluster == own || isInUse
	})
	for i := range clusters {
		p := &clusters[i]
		if p.Cluster == own {
			if policy.Share { // otherwise the rules have not been evaluated yet
				*p = n.withExclusion(*p, lost, policy)
			}
		} else if anyRemains { // otherwise the last answer is kept
			p.Excluded = p.Excluded || slices.Contains(lost, p.Cluster)
		}
		changed = changed || p.Excluded != n.Clusters[i].Excluded || p.Priority != n.Clusters[i].Priority
	}
	if !changed {
		return nil
	}
	return clusters
}

// repairs returns the changes that restore the answer of a name, or nil if the existing records already match the answer.
func (z *Zone) repairs(n *Name) []backend.Change {
	// The first change is always there: it only checks that the TXT record is unchanged.
	if changes := z.answerChanges(n.Host, n.txt, n.txt, n.Answer, n.Answer); len(changes) > 1 {
		return changes
	}
	return nil
}

// heartbeatChange returns the change that writes this cluster's heartbeat, if the last one is old enough. It also removes the heartbeats of
// clusters that share no names.
func (m *HeartbeatMonitor) heartbeatChange(z *Zone, now time.Time) []backend.Change {
	var existing []string
	if z.heartbeats.txt != nil {
		existing = z.heartbeats.txt.Values
	}
	all := slices.Clone(z.heartbeats.newer)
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
	c := backend.Change{Old: z.heartbeats.txt}
	switch {
	case slices.Equal(all, existing):
		return nil
	case len(all) > 0:
		c.New = &backend.RRset{Key: backend.Key{Name: heartbeatsLabel + "." + z.name, Type: "TXT"}, Values: all}
	}
	return []backend.Change{c}
}

func byCluster(a, b ClusterRecords) int { return strings.Compare(a.Cluster, b.Cluster) }
