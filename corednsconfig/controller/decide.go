package controller

import (
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/fleet"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
)

// byAge returns the DNSForwardings, the oldest first.
func (c *Controller) byAge() []*forwarding {
	return slices.SortedFunc(maps.Values(c.forwardings), func(a, b *forwarding) int { return compareAge(a.object, b.object) })
}

// read updates the known DNSForwardings.
func (c *Controller) read(forwardings []v1alpha1.DNSForwarding) {
	c.mu.Lock()
	defer c.mu.Unlock()
	before := c.forwardings
	c.forwardings = map[string]*forwarding{}
	for i := range forwardings {
		f := &forwardings[i]
		fwd := before[f.Name]
		if fwd == nil || fwd.uid() != f.UID {
			fwd = newForwarding(f)
		}
		fwd.read(f)
		c.forwardings[f.Name] = fwd
	}
}

// wanted reports whether any DNSForwarding selects a cluster, or still has changes in it.
func (c *Controller) wanted(cluster fleet.Cluster) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, fwd := range c.forwardings {
		if fwd.selects(cluster) || fwd.clusters[cluster.ID] != nil {
			return true
		}
	}
	return false
}

// updateClusters updates the known clusters after a listing.
func (c *Controller) updateClusters(l fleet.Listing) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.addListed(l, time.Now())
	c.markMissing(l)
	for _, fwd := range c.forwardings {
		fwd.failedSource = fwd.failedSourceIn(l)
		c.addNeverListed(fwd, l)
	}
}

// addListed adds or updates the clusters of a listing.
func (c *Controller) addListed(l fleet.Listing, now time.Time) {
	for id, found := range l.Clusters {
		s := c.clusters[id]
		if s == nil {
			s = newClusterState(found)
			c.clusters[id] = s
		}
		if c.mayLackLabels(s, found, now) {
			s.awaitUnknownLabels()
		} else {
			s.update(found, now)
		}
	}
}

// markMissing updates the known clusters that a listing does not have. They are gone, unless their source could not be listed. A
// cluster that is gone is forgotten when no status refers to it.
func (c *Controller) markMissing(l fleet.Listing) {
	for id, s := range c.clusters {
		if _, exists := l.Clusters[id]; exists {
			continue
		}
		_, s.sourceFailed = l.Failed[fleet.SourceOf(id)]
		if s.sourceFailed {
			continue
		}
		s.present = false
		if !c.isInAnyStatus(id) {
			delete(c.clusters, id)
		}
	}
}

// failedSourceIn returns a source of selected clusters that could not be listed, or "".
func (fwd *forwarding) failedSourceIn(l fleet.Listing) (failed v1alpha1.Source) {
	for source := range l.Failed {
		if fwd.selectsFrom(source) {
			failed = max(failed, source) // the last one by name, so that the map's order does not matter
		}
	}
	return failed
}

// addNeverListed adds the clusters that this process only knows from the status of fwd.
func (c *Controller) addNeverListed(fwd *forwarding, l fleet.Listing) {
	for id := range fwd.clusters {
		if c.clusters[id] == nil {
			s := newClusterState(fleet.Cluster{ID: id, Source: fleet.SourceOf(id)})
			_, s.sourceFailed = l.Failed[s.Source]
			c.clusters[id] = s
		}
	}
}

func (c *Controller) isInAnyStatus(id string) bool {
	for _, fwd := range c.forwardings {
		if fwd.clusters[id] != nil {
			return true
		}
	}
	return false
}

// decide updates the statuses of all clusters, and returns the jobs.
func (c *Controller) decide(now time.Time) map[request]*job {
	c.mu.Lock()
	defer c.mu.Unlock()
	oldestFirst := c.byAge()
	for i, fwd := range oldestFirst {
		fwd.updateMembers(c.clusters, now)
		fwd.resolveConflicts(oldestFirst[:i])
		c.advanceRollout(fwd, now)
	}

	for _, fwd := range oldestFirst {
		fwd.noteMovingZones(oldestFirst)
		c.startNextRemovals(fwd, now)
		if fwd.deleting() && !fwd.mayRemove(now) || fwd.awaitsHandover(now) {
			c.triggerReconcile() // poll until handoverGrace has passed
		}
	}
	c.markOrphans(now)

	jobs := map[request]*job{}
	for id, s := range c.clusters {
		if !s.isUsable() {
			s.markUnreachable(oldestFirst)
		} else if j := s.ruleJob(oldestFirst); j != nil {
			jobs[request{cluster: id}] = j
		}
	}
	c.addInstallJobs(oldestFirst, jobs, now)

	for _, fwd := range oldestFirst {
		fwd.rememberSpec(c.clusters, now)
		if why := fwd.whyKept(); why != "" { // some clusters are kept unchanged, because a selector matches nothing
			c.opts.Events.emit(fwd.object, rollout.Event{Reason: noMatch, Message: why}, "")
		}
	}
	c.opts.Metrics.update(c)
	return jobs
}

// advanceRollout assigns the newest rules to the next clusters, and creates an Event if the rollout has just halted.
func (c *Controller) advanceRollout(fwd *forwarding, now time.Time) {
	before := fwd.stage
	hadEarlierRules := fwd.startNext(c.clusters, func(id string) bool { return c.attemptsAnother(fwd, id) }, now)
	for _, id := range hadEarlierRules {
		c.forgetUnknownZones(id) // only the first rollout in a cluster keeps the zones that it finds there
	}
	if fwd.stage == v1alpha1.StageHalted && before != v1alpha1.StageHalted {
		message := "the roll-out of revision " + fwd.newest.Name + " is halted: " + fwd.whyRolledBack()
		c.opts.Events.emit(fwd.object, rollout.Event{Reason: halted, Message: message}, "")
	}
}

// enqueue adds clusters whose job has changed to the queue.
func (c *Controller) enqueue(jobs map[request]*job) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, externalDNS := range []bool{false, true} { // forwarding rules first: published names are useless until clusters can resolve them
		for _, id := range slices.Sorted(maps.Keys(c.clusters)) {
			r := request{cluster: id, externalDNS: externalDNS}
			j, last := jobs[r], c.jobs[r]
			if j == nil {
				continue
			}
			changed := last == nil || last.digest != j.digest
			j.changed = changed || last.changed // an earlier change may not have been started yet
			if changed {
				c.retries.Forget(r)
				c.queue.AddWithOpts(priorityqueue.AddOpts{Priority: new(c.priorityOf(r.cluster))}, r)
			}
		}
	}
	c.jobs = jobs
}

// priorityOf returns the priority of a cluster's changed jobs. After a restart, all jobs have changed, but most clusters need nothing.
func (c *Controller) priorityOf(id string) int {
	for _, fwd := range c.forwardings {
		s := fwd.clusters[id]
		if s != nil && (s.State != v1alpha1.StateReady || meta.IsStatusConditionFalse(s.Conditions, v1alpha1.ExternalDNSInstalled)) {
			return changePriority
		}
	}
	return repeatPriority
}

// whyRolledBack returns the first cluster that was rolled back, and the reason.
func (fwd *forwarding) whyRolledBack() string {
	for _, clusterStatus := range fwd.clusterStatuses() {
		if clusterStatus.State == v1alpha1.StateRolledBack || (fwd.hasFailed(clusterStatus) && clusterStatus.RolledBack != "") {
			return "cluster " + clusterStatus.Name + " was rolled back: " + clusterStatus.RolledBack
		}
	}
	return ""
}

const defaultOrphanAfter = time.Hour

// markOrphans marks clusters as orphaned if their forwarding rules could not be removed in time.
func (c *Controller) markOrphans(now time.Time) {
	for _, fwd := range c.forwardings {
		timeout := defaultOrphanAfter
		if after := fwd.object.Spec.OrphanAfter; after != nil {
			timeout = after.Duration
		}
		for id, clusterStatus := range fwd.clusters {
			isOverdue := clusterStatus.LeavingSince != nil && now.Sub(clusterStatus.LeavingSince.Time) >= timeout
			if !isOverdue || !c.isRemovalStuck(id, clusterStatus) {
				continue
			}
			if c.mayHaveJoined(clusterStatus) {
				if !fwd.mayDismiss(c.clusters[id], now) {
					continue
				}
				c.orphans[id] = struct{}{}
			}

			if clusterStatus.State != v1alpha1.StateOrphaned {
				clusterStatus.State = v1alpha1.StateOrphaned
				text := "forwarding rules may be left in the cluster, because they could not be " +
					"removed within " + timeout.String() + "; " + failureMessage(clusterStatus)
				fwd.setCondition(clusterStatus, v1alpha1.Orphaned, metav1.ConditionTrue, "NotRemoved", text)
				c.opts.Events.emit(fwd.object, rollout.Event{Reason: orphaned, Message: text}, id)
			}
			if !fwd.deleting() && c.clusters[id].isGone() {
				delete(fwd.clusters, id) // the cluster does not exist any more
			}
		}
	}
}

// isRemovalStuck reports whether a leaving cluster cannot be used, or its jobs fail.
func (c *Controller) isRemovalStuck(id string, clusterStatus *v1alpha1.ClusterStatus) bool {
	if !c.clusters[id].isUsable() {
		return true
	}
	isUnreachable := meta.IsStatusConditionFalse(clusterStatus.Conditions, v1alpha1.Reachable)
	if awaitsRemoval(clusterStatus) && !isUnreachable {
		return false // the removal has not been tried yet
	}
	return c.hasFailedJob(id)
}

// hasFailedJob reports whether a job of the cluster is being retried.
func (c *Controller) hasFailedJob(id string) bool {
	ruleRetries := c.retries.NumRequeues(request{cluster: id})
	installRetries := c.retries.NumRequeues(request{cluster: id, externalDNS: true})
	return ruleRetries+installRetries > 0
}

// isGone reports whether a cluster is missing, although its source could be listed.
func (s *clusterState) isGone() bool {
	if s == nil {
		return true
	}
	return !s.present && !s.sourceFailed
}

// finished reports whether a DNSForwarding is being deleted, and all its forwarding rules are removed or orphaned.
func (fwd *forwarding) finished() bool {
	for _, clusterStatus := range fwd.clusters {
		if clusterStatus.State != v1alpha1.StateOrphaned {
			return false
		}
	}
	return fwd.deleting()
}

// markUnreachable adds the reason to all statuses of a cluster that cannot be reached.
func (s *clusterState) markUnreachable(oldestFirst []*forwarding) {
	s.nextCheck = time.Time{} // check it as soon as it can be reached
	reason, text := "Gone", "the cluster is no longer listed by its source"
	switch {
	case s.sourceFailed && (s.Err == nil || s.Err.Reason != awaitsLabels):
		reason, text = "SourceFailed", "the clusters of source "+string(s.Source)+" cannot be listed at the moment"
	case s.Err != nil:
		reason, text = string(s.Err.Reason), s.Err.Text
	}
	for _, fwd := range oldestFirst {
		if clusterStatus := fwd.clusters[s.ID]; clusterStatus != nil {
			fwd.setUnreachable(clusterStatus, reason, text)
		}
	}
}

// setUnreachable adds the reason to the status of one cluster. Its forwarding rules may still exist.
func (fwd *forwarding) setUnreachable(clusterStatus *v1alpha1.ClusterStatus, reason, text string) {
	fwd.setCondition(clusterStatus, v1alpha1.Reachable, metav1.ConditionFalse, reason, text)
	if clusterStatus.LeavingSince == nil && !fwd.hasZoneConflict(clusterStatus) {
		clusterStatus.State = v1alpha1.StateUnreachable
	}
}

// setReachable updates the status after a response of the API server.
func (fwd *forwarding) setReachable(clusterStatus *v1alpha1.ClusterStatus) {
	if !meta.IsStatusConditionTrue(clusterStatus.Conditions, v1alpha1.Reachable) {
		fwd.setCondition(clusterStatus, v1alpha1.Reachable, metav1.ConditionTrue, "Answers", "its API server responds")
	}
}
