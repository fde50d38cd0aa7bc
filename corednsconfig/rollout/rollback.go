package rollout

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/dialect"
	"github.com/spokedns/spokedns/internal/sleep"
)

// recoveryTimeout limits the wait for the cluster's names after a rollback.
const recoveryTimeout = 60 * time.Second

// recoveryInterval is the time between two checks during that wait.
const recoveryInterval = roundEvery / 4

// rollBack restores the last good state, and restarts replicas, which would otherwise load the restored file much later.
func (r *rollout) rollBack(ctx context.Context, history health, why string) error {
	detected := time.Now()
	r.report.RolledBack = why
	r.cluster.log.Warn("rolling back the DNS configuration of the cluster", "why", why)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*recoveryTimeout) // an incomplete rollback is worse than a late one
	defer cancel()
	if err := retry(ctx, func(bool) error { return r.restore(ctx) }); err != nil {
		r.report.setTrue(Degraded, "RollbackFailed", "the change could not be rolled back: %v", err)
		r.report.setFalse(Applied, "RollbackFailed", "%v", err)
		r.notify(EventRolledBack, "could not be rolled back (%s): %v", why, err)
		return err
	}

	r.report.Changed = true
	r.report.setFalse(Applied, "RolledBack", "rolled back: %s", why)
	r.report.setFalse(Validated, "RolledBack", "%s", why)
	r.state.markRolledBack(detected, why)
	if err := r.state.save(ctx, r.cluster); err != nil {
		return err
	}
	r.notify(EventRolledBack, "rolled back: %s", why)
	return r.awaitRecovery(ctx, history, detected)
}

// awaitRecovery waits until the cluster's names resolve again on every replica that has resolved them before. history has the results of
// the queries before the rollback.
//
// If any replica has failed, all are restarted: the failing ones at once, and then the others one by one. Until the kubelet updates their
// mounts, even those that work could still load the rejected file.
func (r *rollout) awaitRecovery(ctx context.Context, history health, detected time.Time) error {
	var noChange dialect.Change
	dnsServers := currentServers(r.dns, noChange, sinceWritten(detected))
	deadline := detected.Add(recoveryTimeout)
	_, _, wasBroken := history.broken()
	var stale []string // pods that may still have the rejected file
	for isFirstRound := true; ; isFirstRound = false {
		seen, err := poll(ctx, r.cluster, dnsServers)
		if err != nil {
			return err
		}
		failing := notAnswering(history, seen)
		hasFailed := wasBroken || len(failing) > 0
		if isFirstRound && hasFailed {
			stale = clusterDNSPods(seen)
		}

		healthy := len(failing) == 0 && seen.answered()
		late := seen.At.After(deadline)
		r.reportRecovery(seen.At.Sub(detected), healthy, late)
		recovered := healthy && len(stale) == 0
		if late || recovered {
			return nil
		}

		next := nextToRestart(seen, stale, failing)
		stale = slices.DeleteFunc(stale, func(name string) bool { return slices.Contains(next, name) })
		restart(ctx, r.cluster, seen, next)
		if sleep.For(ctx, recoveryInterval) != nil {
			return ctx.Err()
		}
	}
}

// reportRecovery sets Degraded when the cluster's names resolve again for the first time, or have not done so by the deadline.
func (r *rollout) reportRecovery(elapsed time.Duration, healthy, late bool) {
	if isReported := r.report.Restored != 0; isReported {
		return
	}
	switch {
	case healthy:
		r.report.Restored = elapsed
		r.report.setFalse(Degraded, "Recovered", "the cluster's own names resolve again, %s after the rollback", elapsed.Round(time.Millisecond))
	case late:
		r.report.setTrue(Degraded, "ClusterDNSBroken",
			"the last working configuration is restored, but the cluster's own names still do not resolve")
	}
}

// clusterDNSPods returns the names of the replicas that serve the cluster's own names.
func clusterDNSPods(seen round) []string {
	var names []string
	for _, r := range seen.Replicas {
		if r.isClusterDNS() {
			names = append(names, r.pod.Name)
		}
	}
	return names
}

// nextToRestart returns all failing replicas among the stale ones, or a single one while all replicas respond.
func nextToRestart(seen round, stale, failing []string) []string {
	next := slices.DeleteFunc(slices.Clone(stale), func(name string) bool { return !slices.Contains(failing, name) })
	unhealthy := slices.ContainsFunc(seen.Replicas, func(r replica) bool { return r.isClusterDNS() && !r.clusterNameProbe.OK })
	if len(next) == 0 && len(stale) > 0 && !unhealthy {
		return []string{stale[0]}
	}
	return next
}

// notAnswering returns the replicas that fail to resolve the cluster's names. A replica that cannot be reached only counts if it
// has resolved them before.
func notAnswering(history health, seen round) []string {
	var all []string
	for _, r := range seen.Replicas {
		if !r.queryable() || r.clusterNameProbe.OK {
			continue
		}
		hasResolvedBefore := history.good[r.pod.Name]
		if hasResolvedBefore || r.clusterNameProbe.hasFailed() {
			all = append(all, r.pod.Name)
		}
	}
	return all
}

// restart deletes replicas, so that their controller creates new ones, which read the restored file.
func restart(ctx context.Context, a *access, seen round, names []string) {
	for _, r := range seen.Replicas {
		hasController := len(r.pod.OwnerReferences) > 0
		if !slices.Contains(names, r.pod.Name) || !hasController {
			continue
		}
		a.log.Warn("restarting a replica", "pod", r.pod.Name)
		if err := a.Delete(ctx, &r.pod, client.Preconditions{UID: &r.pod.UID}); err != nil {
			a.log.Warn("cannot restart the replica", "pod", r.pod.Name, "err", err)
		}
	}
}

// restore restores the configuration before the last write: exactly if there were no other writers since, and otherwise by
// removing our content.
func (r *rollout) restore(ctx context.Context) error {
	var restored []entry // each entry is a text that we have written, such as a Corefile
	for _, e := range r.state.Entries {
		ok, err := restoreExactly(ctx, r.cluster, e)
		if err != nil {
			return err
		}
		if ok {
			restored = append(restored, e)
		}
	}
	if len(restored) == len(r.state.Entries) {
		return nil
	}

	// For the remaining texts, plan a change back to the last good rules.
	if err := r.detect(ctx); err != nil {
		return err
	}
	change, err := r.opts.Planner(r.dns, r.state.Good)
	if err != nil {
		return fmt.Errorf("cluster %s: %w", r.cluster.name, err)
	}
	remaining := slices.DeleteFunc(change.Edits, func(edit dialect.Edit) bool {
		return slices.ContainsFunc(restored, func(e entry) bool { return e.isFor(edit) })
	})
	return r.send(ctx, remaining)
}

// restoreExactly restores a text if it is still what we wrote. It returns false if the text has changed, or is not in a
// ConfigMap that we update as a whole.
func restoreExactly(ctx context.Context, a *access, e entry) (bool, error) {
	name, ok := e.configMap()
	if !ok || e.How != dialect.Update {
		return false, nil
	}
	var cm corev1.ConfigMap
	if err := a.Get(ctx, name, &cm); err != nil {
		return false, fmt.Errorf("cluster %s: %s: %w", a.name, e.Object, err)
	}

	current := dialect.TextOf(&cm, e.Key)
	switch {
	case e.Before != nil && dialect.SameText(current, e.Before): // already restored
		return true, nil
	case !dialect.SameText(current, e.After): // edited by another program
		return false, nil
	case e.Before == nil: // we have added the key
		delete(cm.Data, e.Key)
	case cm.Data == nil:
		cm.Data = map[string]string{e.Key: string(e.Before)}
	default:
		cm.Data[e.Key] = string(e.Before)
	}
	if err := a.Update(ctx, &cm); err != nil {
		return false, fmt.Errorf("cluster %s: %s: %w", a.name, e.Object, err)
	}
	return true, nil
}
