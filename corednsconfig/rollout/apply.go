package rollout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/internal/sleep"
)

// Apply configures the cluster, or leaves it unchanged. It runs the static check and the load test, writes the change,
// verifies it on every replica, and queries the forwarded zones. If the cluster's own names stop resolving, it restores
// the last good state. Existing rules are not written again, and an interrupted Apply is continued. It takes as long as
// the replicas need to load the change, at most a little longer than Options.Converge, and stops when ctx ends.
func (e *Engine) Apply(ctx context.Context, c Cluster, w Wish) (Report, error) {
	if len(w.Forwards) == 0 {
		return e.Remove(ctx, c)
	}
	return e.withCluster(ctx, c, w, func(r *rollout) error {
		err := r.plan()
		if isRefused := errors.Is(err, errReported); isRefused { // the reason is in the report
			r.notify(EventRefused, "%s", r.report.Condition(Validated).Message)
		}
		if err != nil {
			return err
		}
		return r.apply(ctx)
	})
}

// apply carries out the planned change.
func (r *rollout) apply(ctx context.Context) error {
	r.report.setApplied(r.change, r.state, r.wish)
	if len(r.change.Edits) == 0 {
		return r.checkExistingRules(ctx)
	}
	wasRolledBack := r.state.Rejected.appliesTo(r.wish)
	wasRevertedTooOften := r.state.GivenWay.appliesTo(r.wish)
	if !r.change.Writable() || wasRolledBack || wasRevertedTooOften {
		return r.observe(ctx) // only reports the current state
	}
	if err := r.handleEarlierRevert(ctx); err != nil {
		return err
	}

	before, err := r.baseline(ctx)
	var noHistory health
	isDNSBroken := errors.Is(err, errReported) && len(notAnswering(noHistory, before)) > 0
	if isDNSBroken && r.state.hasUnverifiedWrite(r.change.Edits) {
		return r.rollBackInterruptedChange(ctx)
	}
	if err != nil {
		return err
	}

	passedLoadTest, err := r.runLoadTest(ctx)
	if err != nil {
		return err
	}
	return r.writeAndVerify(ctx, before, passedLoadTest)
}

// checkExistingRules is the part of Apply for rules that are already written.
func (r *rollout) checkExistingRules(ctx context.Context) error {
	if isUnverified := r.state.Phase == trying; isUnverified {
		r.cluster.log.Info("continuing an interrupted rollout")
		return r.verify(ctx, r.dns, assumedHealthy())
	}
	if err := r.observe(ctx); err != nil {
		return err
	}
	if r.report.NeedsTrialPods() {
		return r.checkClients(ctx)
	}
	return nil
}

// rollBackInterruptedChange undoes an earlier change that was never verified, and may have broken cluster DNS. The cluster would not
// recover otherwise, because nothing new is written while its names do not resolve.
func (r *rollout) rollBackInterruptedChange(ctx context.Context) error {
	err := r.rollBack(ctx, assumedHealthy(), "the cluster's own names do not resolve, and there is no earlier check that succeeded")
	// rollBack has set RolledBack, but the report is about the rules that are desired now, which may differ from the interrupted ones.
	// So the field is cleared. If the rules are the same, setApplied sets it again.
	r.report.RolledBack = ""
	r.report.setApplied(r.change, r.state, r.wish)
	return err
}

// writeAndVerify writes the change, and compares the replicas with their state before it.
func (r *rollout) writeAndVerify(ctx context.Context, before round, passedLoadTest bool) error {
	dnsBefore := r.dns
	rejectedReloads := rejections(before)
	if err := r.write(ctx, passedLoadTest, rejectedReloads); err != nil {
		return err
	}
	r.report.Drifted = false
	r.report.setTrue(Applied, "Written", "the configuration is written")
	r.notify(EventWritten, "forwards %s", describe(r.wish.Forwards))
	healthBefore := health{}.add(before)
	return r.verify(ctx, dnsBefore, healthBefore)
}

func describe(forwards []corefile.Forward) string {
	var parts []string
	for _, f := range forwards {
		part := strings.Join(f.Zones, " ") + " →"
		for _, u := range f.Upstreams {
			part += " " + u.String()
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, ", ")
}

// baseline checks the replicas before a change. If the cluster's names do not resolve, nothing is written, because later
// failures could not be attributed to the change. It returns the last round of queries to all replicas.
func (r *rollout) baseline(ctx context.Context) (round, error) {
	all := currentServers(r.dns, r.change, sinceWritten(time.Now()))
	var seen round
	for try := range failureLimit {
		if try > 0 {
			if sleep.For(ctx, time.Second) != nil {
				return seen, ctx.Err()
			}
		}
		var err error
		if seen, err = poll(ctx, r.cluster, all); err != nil {
			return seen, err
		}
		if seen.answered() {
			return seen, nil
		}
	}

	if permissionErr := seen.forbidden(); permissionErr != nil {
		return seen, fmt.Errorf("nothing is written, because cluster DNS cannot be checked: %w", permissionErr)
	}
	r.reportBrokenBaseline(seen)
	return seen, errReported
}

func (r *rollout) reportBrokenBaseline(seen round) {
	why := "no replica could be queried"
	for _, replica := range seen.Replicas {
		why = cmp.Or(replica.clusterNameProbe.Why, why)
	}
	if len(r.dns.Cluster.Site.Bind) > 0 {
		why += fmt.Sprintf(" (it is bound to %s, and queried at the loopback address of its pod)", strings.Join(r.dns.Cluster.Site.Bind, " "))
	}
	r.report.setTrue(Degraded, "ClusterDNSBroken", "the cluster's own names do not resolve, before anything was written: %s", why)
	r.report.setFalse(Applied, "ClusterDNSBroken", "nothing is written while the cluster's own names do not resolve: %s", why)
	r.notify(EventRefused, "the cluster's own names do not resolve before the change: %s", why)
}
