package view

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/share"
	"github.com/spokedns/spokedns/webhook/internal/zones"
)

// UpdateSharedNames updates shared names without external-dns: it writes this cluster's heartbeat, and excludes clusters without a
// heartbeat or ready endpoints. A zone that cannot be read or written is retried later, and the other zones are still updated.
func (p *Provider) UpdateSharedNames(ctx context.Context) error {
	const more = 5 // maximum number of retries: clusters whose pods fail together write the same names at the same time
	overtaken, err := p.trySharedUpdate(ctx, false, more)
	for attemptsLeft := more - 1; overtaken; attemptsLeft-- {
		overtaken, err = p.trySharedUpdate(ctx, true, attemptsLeft)
	}
	return err
}

// trySharedUpdate is one attempt of UpdateSharedNames, with the last snapshot or, if relist is set, a new one. overtaken reports whether
// another cluster has changed the same names in the meantime, so that another attempt is useful.
func (p *Provider) trySharedUpdate(ctx context.Context, relist bool, attemptsLeft int) (overtaken bool, _ error) {
	after := cmp.Or(p.config.LeaveOutAfter, share.DefaultTimeout)
	snapshot, interval := p.zones.Last(), min(after, share.DefaultTimeout)/8
	if p.config.DryRun || !p.mayShareNames(snapshot) || time.Now().Before(p.watches.PausedUntil) {
		return false, nil
	}
	var errs []error
	relist = relist || snapshot == nil || time.Since(snapshot.ListedAt) > interval ||
		p.zones.Changed(snapshot) || p.watches.FailedRecently(time.Now())
	if relist {
		begun := time.Now()
		limited, cancel := withHalfTime(ctx)
		listed, err := p.zones.List(limited, false)
		cancel()
		if errs = append(errs, err); needsPause(ctx, err) {
			p.watches.PausedUntil = begun.Add(interval)
		}
		if listed == nil || listed.ListedAt.Before(begun) {
			return false, err
		}
		snapshot = listed
	}
	for i := range snapshot.Contents {
		content := &snapshot.Contents[i]
		policies := p.sharePolicies(content.View)
		if content.Failed || len(policies) == 0 && !content.Shared.Shared() {
			continue
		}
		watch := p.watches.Monitor(content.View.Name, content.Zone, after)
		changes := watch.Due(content.Shared, policies, time.Now())
		p.watches.Record(ctx, p.log, content.View.Name, content.Zone, watch)
		if len(changes) == 0 {
			continue
		}
		lost, err := p.writeShared(ctx, content.ViewZone, changes, snapshot)
		retry := lost && (!relist || attemptsLeft > 0 && watch.FailedRecently(time.Now()))
		overtaken = overtaken || retry
		errs = append(errs, err)
		if needsPause(ctx, err) || lost && !retry {
			p.watches.PausedUntil = time.Now().Add(interval)
		}
	}
	return overtaken, errors.Join(errs...)
}

// needsPause reports whether an error would probably occur again. An outage can end at any time, and a failover must then follow at once.
// If a server hangs, the caller's deadline can expire before the backend reports the outage.
func needsPause(ctx context.Context, err error) bool {
	return err != nil && !backend.IsOutage(err) && !errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil
}

// mayShareNames reports whether there may be shared names to update. Before the zones are listed for the first time, the rules decide:
// other clusters expect a heartbeat even if external-dns rarely calls.
func (p *Provider) mayShareNames(snapshot *zones.Snapshot) bool {
	if snapshot == nil {
		return p.Ready() == nil && (p.config.Policy.Shares() || p.watches.Any())
	}
	return len(snapshot.Sharing) > 0 || slices.ContainsFunc(p.views.All, func(v *zones.View) bool { return len(p.sharePolicies(v)) > 0 })
}

// writeShared makes changes that follow from the records of all clusters. They need no checks of addresses and deletions, because each
// cluster's records passed these checks when the cluster stored them.
func (p *Provider) writeShared(
	ctx context.Context, at zones.ViewZone, changes []backend.Change, snapshot *zones.Snapshot,
) (overtaken bool, _ error) {
	entries, out := make([]*entry, len(changes)), &outcome{merged: true}
	for i, c := range changes {
		r := cmp.Or(c.New, c.Old)
		entries[i] = &entry{
			view: at.View, zone: at.Zone, key: r.Key, old: c.Old, new: c.New, unit: c.Group(), guard: c.Guard,
			registry: r.Name != c.Group() || backend.Reserved(r.Name), why: "the answer follows from the records and the health of all clusters",
		}
	}
	err := p.write(ctx, slices.Clone(entries), p.jobsOf(entries, out), snapshot, out)
	return slices.ContainsFunc(entries, func(x *entry) bool { return x.kept }), err
}

// withoutConflicts marks the entries that another cluster has changed first, and returns the other errors. Such conflicts are normal.
func withoutConflicts(entries []*entry, errs []*backend.Error) error {
	var others []error
	conflicts := map[backend.Key]bool{}
	for _, e := range errs {
		if e.Kind != backend.Conflict {
			others = append(others, e)
			continue
		}
		for _, key := range append([]backend.Key{e.Key}, e.Rest...) {
			conflicts[key] = true
		}
	}
	for _, x := range entries {
		x.kept = conflicts[x.key] || conflicts[backend.Key{}]
	}
	return errors.Join(others...)
}
