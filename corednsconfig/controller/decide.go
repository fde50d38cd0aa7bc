package controller

import (
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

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
	for id, found := range l.Clusters {
		s := c.clusters[id]
		if s == nil {
			s = newClusterState(found)
			c.clusters[id] = s
		}
		s.Cluster = found
		s.present = true
		s.uncertain = false
	}

	for id, s := range c.clusters {
		if _, exists := l.Clusters[id]; exists {
			continue
		}
		_, s.uncertain = l.Failed[fleet.SourceOf(id)]
		if s.uncertain {
			continue
		}
		s.present = false
		if !c.isInAnyStatus(id) {
			delete(c.clusters, id)
		}
	}

	for _, fwd := range c.forwardings {
		fwd.unlisted = ""
		for source := range l.Failed {
			if fwd.selectsFrom(source) {
				fwd.unlisted = max(fwd.unlisted, source) // the last one by name, so that the map's order does not matter
			}
		}
		for id := range fwd.clusters { // clusters from the status that this process has never listed
			if c.clusters[id] == nil {
				s := newClusterState(fleet.Cluster{ID: id, Source: fleet.SourceOf(id)})
				_, s.uncertain = l.Failed[s.Source]
				c.clusters[id] = s
			}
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
		before := fwd.stage
		for _, id := range fwd.startNext(c.clusters) {
			c.forgetUnknownZones(id)
		}
		if fwd.stage == v1alpha1.StageHalted && before != v1alpha1.StageHalted {
			message := "the roll-out of revision " + fwd.newest.Name + " is halted: " + fwd.whyRolledBack()
			c.opts.Events.emit(fwd.object, rollout.Event{Reason: halted, Message: message}, "")
		}
	}

	for _, fwd := range oldestFirst {
		c.startNextRemovals(fwd, now)
		if fwd.deleting() && !fwd.mayRemove(now) {
			c.triggerReconcile() // until renameGrace has passed
		}
	}
	c.markOrphans(now)

	jobs := map[request]*job{}
	for id, s := range c.clusters {
		if !s.isUsable() {
			s.markUnreachable(oldestFirst)
		} else if j := s.job(oldestFirst); j != nil {
			jobs[request{cluster: id}] = j
		}
	}
	c.addInstallJobs(oldestFirst, jobs, now)

	for _, fwd := range oldestFirst {
		fwd.rememberSpec(c.clusters)
		if why := fwd.whyKept(); why != "" {
			c.opts.Events.emit(fwd.object, rollout.Event{Reason: noMatch, Message: why}, "")
		}
	}
	c.opts.Metrics.update(c)
	return jobs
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
				c.queue.Add(r)
			}
		}
	}
	c.jobs = jobs
}

// whyRolledBack returns the first cluster that was rolled back, and the reason.
func (fwd *forwarding) whyRolledBack() string {
	for _, rec := range fwd.records() {
		if rec.State == v1alpha1.StateRolledBack {
			return "cluster " + rec.Name + " was rolled back: " + rec.RolledBack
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
		for id, rec := range fwd.clusters {
			s := c.clusters[id]
			stuck := !s.isUsable() || c.hasFailedJob(id)
			isWaiting := awaitsRemoval(rec) && s.isUsable() && !meta.IsStatusConditionFalse(rec.Conditions, v1alpha1.Reachable)
			isOverdue := rec.LeavingSince != nil && now.Sub(rec.LeavingSince.Time) >= timeout
			isOrphan := isOverdue && stuck && !isWaiting
			if !isOrphan {
				continue
			}

			if rec.State != v1alpha1.StateOrphaned {
				rec.State = v1alpha1.StateOrphaned
				text := "forwarding rules may be left in the cluster, because they could not be " +
					"removed within " + timeout.String() + "; " + failureMessage(rec)
				fwd.setCondition(rec, v1alpha1.Orphaned, metav1.ConditionTrue, "NotRemoved", text)
				c.opts.Events.emit(fwd.object, rollout.Event{Reason: orphaned, Message: text}, id)
			}
			if !fwd.deleting() && s.isGone() {
				delete(fwd.clusters, id) // the cluster does not exist any more
			}
		}
	}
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
	return !s.present && !s.uncertain
}

// finished reports whether a DNSForwarding is being deleted, and all its forwarding rules are removed or orphaned.
func (fwd *forwarding) finished() bool {
	for _, rec := range fwd.clusters {
		if rec.State != v1alpha1.StateOrphaned {
			return false
		}
	}
	return fwd.deleting()
}

// job returns the job for a cluster's forwarding rules, or nil.
func (s *clusterState) job(oldestFirst []*forwarding) *job {
	j := &job{cluster: s.Cluster, revisions: map[string]string{}, toPlan: map[string]plannedWish{}, stable: true}
	var contributions []contribution
	var contributors []*forwarding
	var inactive []string // contributors whose state does not follow the results
	keepUnknown := false
	for _, fwd := range oldestFirst {
		rec := fwd.clusters[s.ID]
		switch {
		case rec == nil || rec.Revision == "":
			continue
		case rec.LeavingSince != nil && !awaitsRemoval(rec):
			j.withdrawn = append(j.withdrawn, fwd.name())
		default:
			contributions = append(contributions, fwd.assigned(rec))
			contributors = append(contributors, fwd)
			j.revisions[fwd.name()] = rec.Revision
			keepUnknown = keepUnknown || keepsUnknownZones(rec)
			if j.domain == "" {
				j.domain = baseDomain(fwd.object, fwd.revisions[rec.Revision], s.Cluster)
			}
			if awaitsRemoval(rec) || fwd.lostZone(rec) {
				inactive = append(inactive, fwd.name())
				continue
			}
			j.addState(fwd, rec)
		}
	}

	j.wish = mergedWish(contributions)
	j.wish.Beside = keepUnknown && len(j.withdrawn) == 0
	j.wishDigest = digest(j.wish)
	planned := j.addPlans(oldestFirst, contributors, contributions)
	if len(j.revisions)+len(j.withdrawn)+len(j.toPlan) == 0 {
		return nil
	}
	j.digest = digest([]any{j.wishDigest, j.revisions, inactive, j.withdrawn, planned})
	return j
}

// addState updates the job with the state of one contributor in the cluster.
func (j *job) addState(fwd *forwarding, rec *v1alpha1.ClusterStatus) {
	if rec.State != v1alpha1.StateReady && rec.State != v1alpha1.StateUnresolved {
		j.stable = false
	}
	isReverted := rec.State == v1alpha1.StatePending && rec.Revision == fwd.newest.Name
	if rec.State == v1alpha1.StateUnderWay || isReverted {
		j.justStarted = true
	}
}

// addPlans adds the rules to plan, and returns their digests by DNSForwarding. contributors and contributions have the same order.
func (j *job) addPlans(oldestFirst, contributors []*forwarding, contributions []contribution) map[string]string {
	planned := map[string]string{}
	for _, fwd := range oldestFirst { // plan the newest rules if they are not in the cluster
		rec := fwd.clusters[j.cluster.ID]
		if !fwd.needsPlan(rec) {
			continue
		}

		newest := fwd.contribution(fwd.newest)
		withNewest := slices.Clone(contributions)
		if i := slices.Index(contributors, fwd); i >= 0 {
			withNewest[i] = newest
		} else {
			withNewest = append(withNewest, newest)
		}

		w := mergedWish(withNewest)
		w.Beside = fwd.planning() && rec.Revision == "" && keepsUnknownZones(rec) // the diff shows what mode Apply would write
		planned[fwd.name()] = digest(w)
		j.toPlan[fwd.name()] = plannedWish{wish: w, digest: planned[fwd.name()], revision: fwd.newest.Name}
	}
	return planned
}

// needsPlan reports whether the newest rules are to be planned for a cluster.
func (fwd *forwarding) needsPlan(rec *v1alpha1.ClusterStatus) bool {
	if rec == nil || rec.LeavingSince != nil {
		return false
	}
	if fwd.problem != "" || fwd.deleting() || fwd.lostZone(rec) {
		return false
	}
	return rec.Revision != fwd.newest.Name || fwd.planning()
}

// markUnreachable adds the reason to all statuses of a cluster that cannot be reached.
func (s *clusterState) markUnreachable(oldestFirst []*forwarding) {
	s.nextCheck = time.Time{} // check it as soon as it can be reached
	reason, text := "Gone", "the cluster is no longer listed by its source"
	switch {
	case s.uncertain:
		reason, text = "SourceFailed", "the clusters of source "+string(s.Source)+" cannot be listed at the moment"
	case s.Err != nil:
		reason, text = string(s.Err.Reason), s.Err.Text
	}
	for _, fwd := range oldestFirst {
		if rec := fwd.clusters[s.ID]; rec != nil {
			fwd.setUnreachable(rec, reason, text)
		}
	}
}

// setUnreachable adds the reason to the status of one cluster. Its forwarding rules may still exist.
func (fwd *forwarding) setUnreachable(rec *v1alpha1.ClusterStatus, reason, text string) {
	fwd.setCondition(rec, v1alpha1.Reachable, metav1.ConditionFalse, reason, text)
	if rec.LeavingSince == nil && !fwd.lostZone(rec) {
		rec.State = v1alpha1.StateUnreachable
	}
}

// setReachable updates the status after a response of the API server.
func (fwd *forwarding) setReachable(rec *v1alpha1.ClusterStatus) {
	if !meta.IsStatusConditionTrue(rec.Conditions, v1alpha1.Reachable) {
		fwd.setCondition(rec, v1alpha1.Reachable, metav1.ConditionTrue, "Answers", "its API server responds")
	}
}
