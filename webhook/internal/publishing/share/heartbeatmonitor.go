package share

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Each cluster that shares a name stores its records in the name's TXT record. The answer is what is published at the name: it is computed
// from these records, and leaves out those of excluded clusters. A cluster is excluded if it has no ready pods, or if it is lost, which
// means that its heartbeat has stopped.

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

	// awaitingStandby has the names that this cluster no longer shares, and has not left to a standby cluster yet, with the start of the wait.
	awaitingStandby map[string]time.Time

	// needsCurrentListing is true if a cluster seems lost, but the cached listing may only lack its heartbeat. This cluster then
	// writes its own heartbeat early, because that write renews the cache.
	needsCurrentListing bool
}

// failureWindow is the time within which clusters count as having failed together. It includes the time to notice each other's failure.
const failureWindow = 10 * time.Second

// FailedRecently forgets the failures before failureWindow, and reports whether this cluster has lost the ready pods of a host since.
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
	if anyFailureIsLeft := m.FailedRecently(now); !anyFailureIsLeft { // the call has removed the old failures
		m.failedHosts = map[string]time.Time{} // it may still be nil, and sharedNameChanges adds to it
	}
	changes := m.sharedNameChanges(z, policies, now)
	changes = slices.DeleteFunc(changes, func(c backend.Change) bool { return unwanted[c.Group()] })
	return slices.Concat(withdrawals, changes, m.heartbeatChange(z, now))
}

// withdrawals returns the changes that remove this cluster's records where they are neither wanted nor in the answer, and the hosts of such
// records. Removing them now does not change the answer. If they waited for external-dns to delete them, they could get into the answer
// in the meantime.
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
		changes = append(changes, z.withdrawal(n, own)...)
	}
	return changes, unwanted
}

// withdrawal returns the changes that remove this cluster's records from one name.
//
// If no other cluster of a name is known to run, the records are left to external-dns, whose deletion then removes the whole name. Until
// then they are excluded, so that a cluster which returns and leaves the name does not put them into the answer.
func (z *Zone) withdrawal(n *Name, own ClusterRecords) []backend.Change {
	others, _ := z.remaining(n.without(own.Cluster)) // an error also means that no other cluster is known to run
	if len(others) > 0 {
		return z.rewriteClusters(n, others)
	}
	if own.Excluded {
		return nil
	}
	own.Excluded = true
	return z.rewriteClusters(n, n.replacing(own))
}

// rewriteClusters is replaceClusters for records that were read from a TXT record. They can always be encoded again.
func (z *Zone) rewriteClusters(n *Name, clusters []ClusterRecords) []backend.Change {
	changes, _ := z.replaceClusters(n, clusters)
	return changes
}

// check reads the heartbeats, and sets lost to the clusters with shared records whose last heartbeat is too old.
func (m *HeartbeatMonitor) check(z *Zone, now time.Time) {
	m.readHeartbeats(z, now)
	m.checkedAt = now
	m.lost = nil
	m.needsCurrentListing = false

	own := z.registry.Owner()
	ownHeartbeat := m.lastHeartbeats[own]
	ownAge := now.Sub(ownHeartbeat.since)
	if ownHeartbeat.value == "" || ownAge > m.Timeout {
		// This cluster cannot write its own heartbeat. The cause may also affect the other clusters.
		m.restartTimeoutsOfOthers(own, now)
		return
	}
	if m.IsCached && ownAge > 2*m.Interval() {
		return // the listing is too old to show that a heartbeat is missing
	}

	timeout := m.staggeredTimeout(own, now)
	for _, cluster := range slices.Sorted(maps.Keys(m.lastHeartbeats)) {
		deadline := m.lastHeartbeats[cluster].since.Add(timeout)
		switch {
		case cluster == own || !now.After(deadline):
			continue
		case m.IsCached && ownHeartbeat.since.Before(deadline): // the listing may be from before the deadline
			m.needsCurrentListing = true
		default:
			m.lost = append(m.lost, cluster)
		}
	}
}

func (m *HeartbeatMonitor) restartTimeoutsOfOthers(own string, now time.Time) {
	for cluster, h := range m.lastHeartbeats {
		if cluster != own {
			m.lastHeartbeats[cluster] = lastHeartbeat{value: h.value, since: now}
		}
	}
}

// staggeredTimeout returns how long this cluster waits for the heartbeat of another one. The running cluster with the lowest owner ID
// waits for Timeout, and so excludes a lost cluster first. Each further cluster waits one Interval longer.
func (m *HeartbeatMonitor) staggeredTimeout(own string, now time.Time) time.Duration {
	timeout := m.Timeout
	for cluster, h := range m.lastHeartbeats {
		isRunning := now.Sub(h.since) <= m.Timeout
		if cluster < own && isRunning {
			timeout += m.Interval()
		}
	}
	return timeout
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
			// This cluster's own heartbeat may be much older than this check. Unlike those of others, its timestamp is from our clock.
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

// sharedNameChanges returns the changes of the names that this cluster shares or begins to share. If this cluster has lost the ready pods
// of a host, the host is added to failedHosts.
func (m *HeartbeatMonitor) sharedNameChanges(z *Zone, policies map[string]Policy, now time.Time) []backend.Change {
	var changes []backend.Change
	awaitingStandby := map[string]time.Time{}
	for _, host := range z.hosts() {
		n := z.Names[host]
		policy, decided := policies[host]
		own := n.recordsOf(z.registry.Owner())
		takesPart := policy.Share || len(own.Records) > 0
		if n.Err != nil || !takesPart {
			continue
		}
		if decided && !policy.Share {
			due, awaitsStandby := m.stopSharing(z, n, now)
			if awaitsStandby {
				awaitingStandby[host] = cmp.Or(m.awaitingStandby[host], now)
			}
			changes = append(changes, due...)
			continue
		}

		_, policy.failedRecently = m.failedHosts[host]
		clusters, changed := n.updatedClusters(z.registry.Owner(), m.lost, policy)
		if !changed {
			changes = append(changes, z.repairs(n)...)
			continue
		}
		updated := Name{Clusters: clusters}
		hasJustFailed := !own.Excluded && updated.recordsOf(own.Cluster).Excluded
		if hasJustFailed {
			m.failedHosts[host] = now
		}
		changes = append(changes, z.rewriteClusters(n, clusters)...)
	}
	m.awaitingStandby = awaitingStandby
	changes = append(changes, z.beginSharing(m.lost, policies)...)
	return append(changes, z.removeLeftovers(policies)...)
}

// beginSharing returns the changes of the existing names that this cluster's rules share, and that are not shared yet.
func (z *Zone) beginSharing(lost []string, policies map[string]Policy) (changes []backend.Change) {
	for _, host := range slices.Sorted(maps.Keys(policies)) {
		policy := policies[host]
		if !policy.Share || z.Names[host] != nil || z.CanPublish(host, policy) != nil {
			continue
		}
		// A name is unanswered if it has a TXT record with the records of clusters, but their answer is not published.
		if unanswered := z.unanswered[host]; unanswered != nil && z.lacksOwnership(unanswered) {
			changes = append(changes, z.repairs(unanswered)...) // the name was shared before, and only needs its ownership records again
		} else {
			changes = append(changes, z.shareExistingRecords(host, lost, policy)...)
		}
	}
	return changes
}

// shareExistingRecords returns the changes that make this cluster's existing records of a host a shared name.
func (z *Zone) shareExistingRecords(host string, lost []string, policy Policy) []backend.Change {
	n := z.newName(host)
	existing := n.Answer
	if len(existing) == 0 {
		return nil
	}
	own := ClusterRecords{Cluster: z.registry.Owner(), Priority: policy.Priority, Records: existing}
	// The records are published already. They are added to the name first, so that withExclusion does not treat them as new.
	n.Clusters = n.replacing(own)
	own = n.withExclusion(own, lost, policy)
	written, err := z.replaceClusters(n, n.replacing(own))
	if err != nil {
		return nil // a record with text that is not UTF-8 cannot be shared
	}
	return ifUnchanged(existing, written)
}

// removeLeftovers returns the changes that remove this cluster from the TXT records of names that are not shared any more.
func (z *Zone) removeLeftovers(policies map[string]Policy) (changes []backend.Change) {
	for _, host := range slices.Sorted(maps.Keys(z.unanswered)) {
		n := z.unanswered[host]
		if !n.hasRecordsOf(z.registry.Owner()) || policies[host].Share {
			continue
		}
		// This cluster no longer shares the name, but was interrupted before it removed its records from the TXT record.
		if rest, err := encodeClusters(host, n.without(z.registry.Owner())); err == nil {
			changes = append(changes, backend.Change{Old: n.txt, New: rest, Unit: host})
		}
	}
	return changes
}

// lacksOwnership reports whether the existing records of a name are the answer of this and other clusters, and only its ownership records
// are missing.
func (z *Zone) lacksOwnership(n *Name) bool {
	// The ownership record of a zone's apex can be in the parent zone. Then it is not part of the answer, and cannot be repaired.
	isOwnershipInZone := slices.ContainsFunc(n.Answer, func(r backend.RRset) bool { return r.Name != n.Host })
	if !isOwnershipInZone || !n.hasRecordsOf(z.registry.Owner()) {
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

// updatedClusters returns the records of all clusters, with lost clusters excluded, and with this cluster updated as its rules and pods
// require.
func (n *Name) updatedClusters(own string, lost []string, policy Policy) (clusters []ClusterRecords, changed bool) {
	clusters = slices.Clone(n.Clusters)
	anyClusterRemains := slices.ContainsFunc(clusters, func(records ClusterRecords) bool {
		isInUse := !records.Excluded && !slices.Contains(lost, records.Cluster)
		return records.Cluster == own || isInUse
	})
	for i := range clusters {
		records := &clusters[i]
		if records.Cluster == own {
			if policy.Share { // otherwise the rules have not been evaluated yet
				*records = n.withExclusion(*records, lost, policy)
			}
		} else if anyClusterRemains { // if none remained, the name would have no answer, so the last one is kept
			records.Excluded = records.Excluded || slices.Contains(lost, records.Cluster)
		}
	}
	sameState := func(a, b ClusterRecords) bool { return a.Excluded == b.Excluded && a.Priority == b.Priority }
	return clusters, !slices.EqualFunc(clusters, n.Clusters, sameState)
}

// repairs returns the changes that restore the answer of a name, or nil if the existing records already match the answer.
func (z *Zone) repairs(n *Name) []backend.Change {
	// With the same old and new state, answerChanges only corrects the existing records that differ from the answer.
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
	values := m.heartbeatValues(z, now)
	if slices.Equal(values, existing) {
		return nil
	}
	change := backend.Change{Old: z.heartbeats.txt}
	if len(values) > 0 {
		change.New = &backend.RRset{Key: backend.Key{Name: heartbeatsLabel + "." + z.name, Type: "TXT"}, Values: values}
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
