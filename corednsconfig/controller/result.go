package controller

import (
	"context"
	"errors"
	"math"
	"net"
	"strings"
	"syscall"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
	"github.com/spokedns/spokedns/internal/secret"
)

// The delay before the next attempt doubles after each failure. It is three times as long for clusters that do not resolve the
// zones yet, or whose owners must correct the configuration.
const (
	firstRetry      = 10 * time.Second
	longestRetry    = 5 * time.Minute
	notReadyFactor  = 3
	forbiddenRetry  = 30 * time.Second // the longest delay while permissions are missing
	correctionRetry = 30 * time.Second // the longest delay while a manual correction is awaited
)

// recordResult adds the result of a job to the statuses, and returns the time until the next one. A job is the work in one cluster:
// it applies the rules of some DNSForwardings, only plans those of others, and withdraws those that leave the cluster. Each DNSForwarding
// has its own status for the cluster.
func (c *Controller) recordResult(r request, j *job, now time.Time) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.clusters[r.cluster]
	if s == nil {
		return 0
	}
	before := c.progressOf(s.ID)
	defer func() {
		// A large landscape has a result each second. New texts and times can wait for the next listing.
		if j.changed || c.progressOf(s.ID) != before {
			c.triggerReconcile()
		}
	}()
	if r.externalDNS {
		s.installFacts = nil
		return c.recordInstall(r, j, s, now)
	}

	s.checked, s.ruleFacts = true, j.newRuleFacts
	for name, rules := range j.toPlan {
		s.triedRevisions[name] = rules.revision
	}
	if j.err != nil {
		return c.recordFailure(r, j, s)
	}
	if j.kind == quickCheck && j.report == nil {
		return c.untilNextCheck(s.nextCheck, now) // nothing has changed
	}

	if j.report != nil {
		s.rulesDigest = j.wishDigest
	}
	ready := c.recordRevisions(j, s, now)
	c.recordPlans(j, s)
	rulesRemain := c.recordWithdrawals(j, s)

	delay := j.shortenedIfRefused(c.opts.Resync)
	switch {
	case rulesRemain:
		delay = min(delay, c.retries.When(r))
	case !ready:
		delay = min(delay, longestRetry, notReadyFactor*c.retries.When(r))
	default:
		c.retries.Forget(r)
	}
	s.nextCheck = now.Add(delay)
	return c.untilNextCheck(s.nextCheck, now)
}

// progressOf returns a digest of the states and reasons in the statuses of a cluster.
func (c *Controller) progressOf(id string) string {
	progress := map[string][]any{}
	for name, fwd := range c.forwardings {
		if status := fwd.clusters[id]; status != nil {
			progress[name] = []any{status.State, status.Revision, status.Unwritten, status.ExternalDNS}
			for _, condition := range status.Conditions {
				progress[name] = append(progress[name], condition.Status, condition.Reason)
			}
		}
	}
	return digest(progress)
}

// recordFailure adds the error of a job to the statuses, and returns the time until the next attempt.
func (c *Controller) recordFailure(r request, j *job, s *clusterState) time.Duration {
	s.nextCheck = time.Time{} // the whole job is due at the next attempt
	for _, fwd := range c.forwardings {
		if status := fwd.clusters[s.ID]; status != nil && j.concerns(fwd.name()) {
			fwd.setUnreachable(status, reasonOf(j.err), j.err.Error())
		}
	}
	delay := c.retries.When(r)
	if apierrors.IsForbidden(j.err) {
		return min(delay, forbiddenRetry) // permissions are often granted soon after the first error
	}
	return delay
}

// recordRevisions updates the statuses of the DNSForwardings whose rules the job was to apply. It returns false if one of them is
// unresolved or refused.
func (c *Controller) recordRevisions(j *job, s *clusterState, now time.Time) bool {
	ready := true
	for name, revision := range j.revisions {
		fwd, status := c.statusOf(name, s.ID)
		if status == nil {
			continue
		}
		if awaitsRemoval(status) {
			// The job has reached the cluster, so a pending removal no longer counts it as unreachable.
			fwd.setReachable(status)
		}
		isCurrent := status.Revision == revision && status.LeavingSince == nil
		if j.report == nil || (j.hasFailedAttempt() && name != j.attempted) {
			continue // the next job reports on the other DNSForwardings, without the failed revision
		}
		describesOlderRules := fwd.isTakenBack(status)
		if name == j.attempted && status.Revision == revision && isAttempted(status) {
			fwd.endAttempt(status, *j.report, now)
		}
		if !isCurrent || describesOlderRules {
			continue
		}

		report := j.report.About(zonesOf(fwd.revisions[revision]))
		fwd.copyReport(status, report)
		if keepsUnknownZones(status) { // the cluster has forwarded zones that no DNSForwarding specifies
			fwd.setUnknownZones(status, *j.report, j.wish)
		}
		if fwd.hasZoneConflict(status) {
			continue // the state remains Refused while an older DNSForwarding has one of the zones
		}
		if revision != fwd.newest.Name && status.State != v1alpha1.StateUnreachable {
			continue // the plan of the newest rules sets the state; Ready would keep the rollout from reaching the cluster
		}
		if status.State = stateOf(report); status.State == v1alpha1.StateReady {
			status.Baseline = v1alpha1.BaselineWorking
		}
		if status.State == v1alpha1.StateUnresolved || status.State == v1alpha1.StateRefused {
			ready = false
		}
	}
	return ready
}

// hasFailedAttempt reports whether the job's report is about a revision that is taken back.
func (j *job) hasFailedAttempt() bool { return j.attempted != "" && hasRejected(*j.report) }

// recordPlans adds the job's plans to the statuses.
func (c *Controller) recordPlans(j *job, s *clusterState) {
	for name, plan := range j.plans {
		if fwd, status := c.statusOf(name, s.ID); status != nil && status.LeavingSince == nil {
			if fwd.isTakenBack(status) {
				fwd.restoreFailure(status) // a plan does not include the tests that have failed
			} else {
				fwd.copyPlan(status, plan)
			}
			if !hasRevision(status) { // the first rollout keeps the zones that the plan has found in the cluster
				fwd.setUnknownZones(status, plan.Report, j.toPlan[name].wish)
			}
			s.planDigests[name] = j.toPlan[name].digest
		}
	}
}

// recordWithdrawals updates the statuses of the DNSForwardings whose rules the job was to remove.
func (c *Controller) recordWithdrawals(j *job, s *clusterState) (rulesRemain bool) {
	for _, name := range j.withdrawn {
		fwd, status := c.statusOf(name, s.ID)
		if status == nil || status.LeavingSince == nil {
			continue
		}
		fwd.copyReport(status, *j.report)
		if !rulesAreGone(*j.report) {
			rulesRemain = true
			continue
		}
		status.Revision, status.Unwritten = "", nil
		if status.ExternalDNS == nil { // otherwise the status is needed until external-dns is uninstalled
			delete(fwd.clusters, s.ID)
		}
	}
	return rulesRemain
}

// shortenedIfRefused returns a shorter interval if the cluster has refused the rules, so that a manual correction is noticed soon.
// A job that writes nothing is cheap, so it is repeated after correctionRetry. One that also applies rules waits up to longestRetry.
func (j *job) shortenedIfRefused(interval time.Duration) time.Duration {
	isRefused := false
	for _, plan := range j.plans {
		if !plan.Is(rollout.Supported) || isFalse(plan.Report, rollout.Validated) {
			isRefused = true
		}
	}
	isManagedByOtherInstance := j.report != nil && j.report.Condition(rollout.Validated).Reason == rollout.KeptElsewhere
	switch {
	case isManagedByOtherInstance:
		return min(interval, correctionRetry)
	case isRefused && len(j.revisions) == 0: // the job only plans
		return min(interval, correctionRetry)
	case isRefused:
		return min(interval, longestRetry)
	}
	return interval
}

func (c *Controller) statusOf(name, id string) (*forwarding, *v1alpha1.ClusterStatus) {
	if fwd := c.forwardings[name]; fwd != nil {
		return fwd, fwd.clusters[id]
	}
	return nil, nil
}

// reasonOf returns the reason of a condition for an error.
func reasonOf(err error) string {
	switch {
	case apierrors.IsForbidden(err):
		return "Forbidden"
	case apierrors.IsUnauthorized(err):
		return "Unauthorized"
	case isTimeout(err):
		return "Timeout"
	case isConnectionError(err):
		return "NoConnection"
	}
	return "Error"
}

func isTimeout(err error) bool {
	if errors.Is(err, context.DeadlineExceeded) {
		return true
	}
	var timeoutErr interface{ Timeout() bool } // not all timeouts are DeadlineExceeded, for example that of the TLS handshake
	if errors.As(err, &timeoutErr) && timeoutErr.Timeout() {
		return true
	}
	return apierrors.IsTimeout(err) || apierrors.IsServerTimeout(err)
}

func isConnectionError(err error) bool {
	var dns *net.DNSError
	return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, syscall.EHOSTUNREACH) ||
		errors.Is(err, syscall.ENETUNREACH) || errors.As(err, &dns)
}

// stateOf returns the state of a cluster after a report.
func stateOf(r rollout.Report) v1alpha1.State {
	switch {
	case r.RolledBack != "":
		return v1alpha1.StateRolledBack
	case isFalse(r, rollout.Detected) || isFalse(r, rollout.Supported):
		return v1alpha1.StateUnsupported
	case r.Is(rollout.Conflict):
		return v1alpha1.StateConflict
	case isFalse(r, rollout.Validated):
		return v1alpha1.StateRefused
	case r.Is(rollout.Applied) && r.Is(rollout.Loaded) && r.Is(rollout.Resolving) && !r.Is(rollout.Degraded):
		return v1alpha1.StateReady
	case isFalse(r, rollout.Applied) && !r.Changed:
		return v1alpha1.StateRefused
	}
	return v1alpha1.StateUnresolved
}

// rulesAreGone reports whether all rules that should be removed are gone. A rule that somebody else has edited counts as gone,
// because the controller no longer owns it.
func rulesAreGone(r rollout.Report) bool {
	if isFalse(r, rollout.Detected) || isFalse(r, rollout.Supported) {
		return false // the cluster was not checked
	}
	if r.RolledBack != "" || isFalse(r, rollout.Validated) || r.Is(rollout.Conflict) {
		return false
	}
	if isFalse(r, rollout.Applied) {
		return r.Condition(rollout.Applied).Reason == rollout.Removed
	}
	return true
}

func isFalse(r rollout.Report, condition string) bool {
	return r.Condition(condition).Status == metav1.ConditionFalse
}

// copyReport copies a report to the status of a cluster.
func (fwd *forwarding) copyReport(status *v1alpha1.ClusterStatus, r rollout.Report) {
	fwd.setReachable(status)
	lostZone := fwd.hasZoneConflict(status)
	for _, c := range r.Conditions {
		if lostZone && c.Type == rollout.Conflict {
			continue // keep the conflict of two DNSForwardings, which the engine does not know
		}
		fwd.setCondition(status, c.Type, c.Status, c.Reason, c.Message)
	}
	if len(r.Warnings) > 0 {
		fwd.setCondition(status, v1alpha1.Warning, metav1.ConditionTrue, "SideEffects", strings.Join(r.Warnings, "\n"))
	} else {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.Warning)
	}

	status.Dialect = r.Dialect
	status.Hash = r.Hash
	status.RolledBack = secret.Clipped(r.RolledBack, maxMessage)
	status.Replicas = int32(min(r.Replicas, math.MaxInt32))
	status.LoadedReplicas = int32(min(r.LoadedReplicas, math.MaxInt32))
	roundedUp := (r.RTT + time.Millisecond - 1) / time.Millisecond
	status.ProbeMilliseconds = int32(min(roundedUp, math.MaxInt32))
}

// copyPlan copies a plan to the status of a cluster. While the cluster has older rules, only errors of the plan change its
// state.
func (fwd *forwarding) copyPlan(status *v1alpha1.ClusterStatus, p rollout.Plan) {
	fwd.copyReport(status, p.Report)
	meta.RemoveStatusCondition(&status.Conditions, v1alpha1.Orphaned)
	switch {
	case isFalse(p.Report, rollout.Detected) || isFalse(p.Report, rollout.Supported):
		status.State = v1alpha1.StateUnsupported
	case isFalse(p.Report, rollout.Validated):
		status.State = v1alpha1.StateRefused
	case fwd.planning(): // spec.mode only allows a plan, so the status shows its diff
		var comments strings.Builder
		for _, warning := range p.Warnings {
			comments.WriteString("# " + warning + "\n")
		}
		status.State = v1alpha1.StatePlanned
		status.Diff = secret.Clipped(comments.String()+p.Diff, maxDiff)
	default:
		status.State = v1alpha1.StatePending
	}
}
