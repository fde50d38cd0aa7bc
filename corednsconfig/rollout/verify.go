package rollout

import (
	"context"
	"time"

	"github.com/spokedns/spokedns/corednsconfig/dialect"
	"github.com/spokedns/spokedns/internal/sleep"
)

// verify checks the replicas until they have loaded the change. After failures it rolls the change back, unless the change removes all
// forwarding rules. old is the configuration before the change.
func (r *rollout) verify(ctx context.Context, old *dialect.Dialect, healthBefore health) error {
	v := verification{Health: healthBefore, Rejections: r.state.Rejections, Written: r.state.Written}
	isRemoval := len(r.wish.Forwards) == 0
	for {
		if !isRemoval {
			if err := r.handleConcurrentEdits(ctx); err != nil {
				return err
			}
		}

		seen, err := r.pollForChange(ctx, old, v.Written)
		if err != nil {
			return err
		}
		pending := r.pendingZones(ctx)
		reloadsAutomatically := r.dns.Cluster.Reload.Watched
		var result outcome
		var why string
		v, result, why = v.step(seen, limits{
			Converge: r.opts.Converge, Tested: r.state.Tested, Watched: reloadsAutomatically, Pending: pending,
		})
		if result == mustRollBack && isRemoval {
			result = stopWaiting
		}
		r.report.setProgress(v, seen, reloadsAutomatically, result, why)

		// Some replicas may have no metrics that show what they have loaded. If nothing else is missing, their answers for the forwarded
		// zones can prove it instead.
		onlyProofIsMissing := v.undecided() && !isRemoval && len(pending) == 0
		switch {
		case result == finished:
			return r.finish(ctx, v, seen)
		case result == stopWaiting && onlyProofIsMissing: // nothing has failed, and further rounds would not show more
			return r.finish(ctx, v, seen)
		case result == mustRollBack:
			return r.rollBack(ctx, v.Health, why)
		case result == stopWaiting: // the change is kept, but not stored as a good one
			return r.reportResolving(ctx, seen)
		case onlyProofIsMissing && resolve(ctx, r.cluster, seen, r.questions()).complete(): // the answers prove it
			v.LoadedAt = seen.At
			return r.finish(ctx, v, seen)
		}
		if sleep.For(ctx, roundEvery) != nil {
			return r.reportInterruption(ctx)
		}
	}
}

// pollForChange polls the replicas once. It only fails if ctx ends. After other errors, the round has no replicas.
func (r *rollout) pollForChange(ctx context.Context, old *dialect.Dialect, written time.Time) (round, error) {
	all := servers(r.dns, old, r.change, sinceWritten(written))
	r.report.Hash = all[0].expect.Hash // the first server is the cluster DNS
	seen, err := poll(ctx, r.cluster, all)
	if ctx.Err() != nil {
		return round{}, r.reportInterruption(ctx)
	}
	if err != nil {
		r.cluster.log.Warn("cannot check the replicas", "err", err)
		seen = round{At: time.Now()}
	}
	return seen, nil
}

func (r *rollout) reportInterruption(ctx context.Context) error {
	r.report.setUnknown(Loaded, "Interrupted", "the rollout was interrupted; the next one continues it")
	return ctx.Err()
}

// finish stores the rules as the last good ones, and checks that their zones resolve. A removal is only reported.
func (r *rollout) finish(ctx context.Context, v verification, seen round) error {
	if !v.LoadedAt.IsZero() {
		r.report.Converged = v.LoadedAt.Sub(v.Written)
		r.notify(EventLoaded, "loaded by %d replicas after %s", len(v.Replicas), r.report.Converged.Round(time.Millisecond))
	}
	if len(r.wish.Forwards) == 0 {
		r.report.setFalse(Resolving, "Removed", "nothing is forwarded")
		return nil
	}

	r.state.Wish = r.wish.Forwards
	r.state.markVerified(time.Now())
	if err := r.state.save(ctx, r.cluster); err != nil {
		return err
	}
	if err := r.reportResolving(ctx, seen); err != nil {
		return err
	}
	return r.checkClients(ctx)
}

// pendingZones returns the zones that another program, such as an operator, has not rendered yet.
func (r *rollout) pendingZones(ctx context.Context) []string {
	if isRenderedByUs := r.change.Cluster != nil; isRenderedByUs {
		return nil
	}
	if err := r.detect(ctx); err != nil {
		r.cluster.log.Warn("cannot read the configuration", "err", err)
		return zonesOf(r.wish.Forwards)
	}
	return r.dns.Pending(r.wish.Forwards)
}
