package rollout

import (
	"context"
	"errors"
	"time"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
)

// Remove removes everything that Apply has written, and deletes the stored state. Without later edits by others, the
// previous content is restored exactly. If others have changed our content, it is kept, and Applied is Unknown with reason
// Altered. There is no load test and no rollback, because the result is the configuration before Apply.
func (e *Engine) Remove(ctx context.Context, c Cluster) (Report, error) {
	return e.withCluster(ctx, c, Wish{}, func(r *rollout) error { return r.remove(ctx) })
}

func (r *rollout) remove(ctx context.Context) error {
	if why := r.state.managedElsewhere(r.platform); why != "" {
		r.report.setFalse(Applied, Removed, "nothing is removed: %s", why)
		return nil
	}
	dnsBefore := r.dns
	if err := r.writeRemoval(ctx); err != nil {
		return err
	}
	if !r.report.Changed {
		r.report.setFalse(Applied, Removed, "there are no forwarding rules")
		return r.state.delete(ctx, r.cluster)
	}
	r.report.setFalse(Applied, Removed, "the forwarding rules are removed")
	r.notify(EventWritten, "the forwarding rules are removed")

	// Wait until the replicas have loaded the configuration without the rules.
	r.state.Written = time.Now()
	if err := r.verify(ctx, dnsBefore, assumedHealthy()); err != nil {
		return err
	}
	return r.state.delete(ctx, r.cluster)
}

// writeRemoval writes the configuration without our content. Text that may belong to others is kept.
func (r *rollout) writeRemoval(ctx context.Context) error {
	err := retry(ctx, func(isRetry bool) (err error) {
		if isRetry { // another writer may have changed the configuration, so read it again
			if err = r.detect(ctx); err != nil {
				return err
			}
		}
		var noRules []corefile.Forward
		if r.change, err = r.opts.Planner(r.dns, noRules); err != nil {
			reason, text := faultsOf(err)
			if isFaultInConfiguration := reason != ""; !isFaultInConfiguration {
				return err
			}
			r.report.setUnknown(Applied, reason, "%s", text)
			return errReported
		}
		if !r.change.Writable() {
			r.report.setFalse(Applied, "OwnerOnly", "only the owner can remove it: %s", ownersOf(r.change))
			return errReported
		}
		return r.send(ctx, r.change.Edits)
	})
	if err != nil && !errors.Is(err, errReported) {
		r.report.setUnknown(Applied, reasonOf(err), "%v", err)
	}
	return err
}
