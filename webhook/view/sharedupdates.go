package view

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/base/parallel"
	"github.com/spokedns/spokedns/webhook/internal/publishing/share"
	"github.com/spokedns/spokedns/webhook/internal/publishing/write"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
)

// UpdateSharedNames updates shared names without external-dns: it writes this cluster's heartbeat, and excludes clusters without a
// heartbeat or ready endpoints. A zone that cannot be read or written is retried later, and the other zones are still updated. It also
// checks the heartbeats of all other owners, and whether they have given up names that this cluster requests. Calls must not overlap.
func (p *Provider) UpdateSharedNames(ctx context.Context) error {
	defer p.countSilentOwners()
	return errors.Join(p.updateSharedNames(ctx), p.updateHeartbeats(ctx), p.refreshOccupied(ctx))
}

const (
	// maxSharedRetries limits the retries after conflicts: clusters whose pods fail together write the same names at the same time.
	maxSharedRetries = 5
	// listingsPerTimeout is how often the zones are listed within the timeout of a heartbeat, at least.
	listingsPerTimeout = 8
)

func (p *Provider) updateSharedNames(ctx context.Context) error {
	for attempt := 0; ; attempt++ {
		if overtaken, err := p.trySharedUpdate(ctx, attempt); !overtaken {
			return err
		}
	}
}

// trySharedUpdate is one attempt of UpdateSharedNames, counted from 0. Only the first one may use the last snapshot. overtaken reports
// whether another cluster has changed the same names in the meantime, and another attempt is useful and allowed.
func (p *Provider) trySharedUpdate(ctx context.Context, attempt int) (overtaken bool, _ error) {
	timeout := cmp.Or(p.config.LeaveOutAfter, share.DefaultTimeout)
	snapshot := p.zones.Last()
	interval := min(timeout, share.DefaultTimeout) / listingsPerTimeout
	if p.config.DryRun || !p.mayShareNames(snapshot) {
		return false, nil
	}

	var errs []error
	isFirstAttempt := attempt == 0
	relist := !isFirstAttempt || p.needsNewListing(snapshot, interval)
	if relist {
		listed, err := p.listAnew(ctx)
		if listed == nil {
			return false, err
		}
		errs = append(errs, err) // the readable zones are still updated
		snapshot = listed
	}

	updates := p.dueSharedUpdates(ctx, snapshot, timeout)
	viewOf := func(u *sharedUpdate) *zones.View { return u.View }
	zones.InParallel(updates, viewOf, func(u *sharedUpdate) {
		u.err = parallel.Caught(func() error { return p.runSharedUpdate(ctx, u, snapshot, isFirstAttempt) })()
	})

	for _, u := range updates {
		errs = append(errs, u.err)
		// After a conflict, a retry helps in two cases: our pods have just failed, so that other clusters may be writing the same names
		// for the same reason, or the changes were based on an old listing.
		expectsConflicts := attempt < maxSharedRetries && u.monitor.FailedRecently(time.Now())
		listingWasCached := isFirstAttempt && u.View.UsesCache()
		listingMayBeOld := !relist || listingWasCached
		mayRetry := listingMayBeOld || expectsConflicts
		switch {
		case u.result == write.SharedSent: // needs neither a retry nor a pause
		case u.result == write.SharedOvertaken && mayRetry:
			overtaken = true
		default: // refused, or overtaken although a retry would not help
			p.monitors.Pause(u.View.Name, u.Zone, time.Now(), interval)
		}
	}
	return overtaken, errors.Join(errs...)
}

// needsNewListing reports whether the last snapshot, which may be nil, is too old for an update of shared names.
func (p *Provider) needsNewListing(last *zones.Snapshot, maxAge time.Duration) bool {
	if last == nil || time.Since(last.ListedAt) > maxAge || p.zones.Changed(last) {
		return true
	}
	hasJustLostPods := p.monitors.FailedRecently(time.Now())
	return hasJustLostPods // the zones show whether other clusters have lost theirs, too
}

// listAnew lists the zones. It returns nil instead of a snapshot from before the call, and both a snapshot and an error if some zones fail.
func (p *Provider) listAnew(ctx context.Context) (*zones.Snapshot, error) {
	begun := time.Now()
	listed, err := p.zones.ListBeforeWrite(ctx)
	if listed == nil || listed.ListedAt.Before(begun) {
		return nil, err
	}
	return listed, err
}

// runSharedUpdate writes the changes of one zone, refreshes its cached listing, and sets u.result.
func (p *Provider) runSharedUpdate(ctx context.Context, u *sharedUpdate, snapshot *zones.Snapshot, isFirstAttempt bool) (err error) {
	wholeZone := zones.Refresh{}
	wholeZone.AddZone(u.ViewZone) // adds nothing if the backend has no cache
	refreshCache := func() error {
		errByZone := wholeZone.Run(ctx)
		return errByZone[u.ViewZone]
	}

	if isFirstAttempt && u.needsCurrentListing {
		if err := refreshCache(); err != nil {
			return err
		}
		u.result = write.SharedOvertaken // causes another attempt, with the refreshed listing
		return nil
	}

	u.result, err = p.writer.WriteShared(ctx, u.ViewZone, u.changes, snapshot)
	if err != nil {
		return err
	}
	return refreshCache() // the next update needs the changes of the other clusters
}

// sharedUpdate is an update of the shared names in one zone.
type sharedUpdate struct {
	zones.ViewZone
	monitor *share.HeartbeatMonitor
	changes []backend.Change
	result  write.SharedResult
	err     error

	// needsCurrentListing is true if a name becomes shared, and the cache may lack one of its records.
	// The write would not notice that record, because it only has preconditions for the records that are known.
	needsCurrentListing bool
}

// dueSharedUpdates checks the heartbeats in the zones, and returns the updates that are due. timeout is that of a heartbeat.
func (p *Provider) dueSharedUpdates(ctx context.Context, snapshot *zones.Snapshot, timeout time.Duration) (updates []*sharedUpdate) {
	for _, content := range snapshot.Contents {
		if !p.updatesSharedNamesIn(content) {
			continue
		}
		monitor := p.monitors.Monitor(content.View.Name, content.Zone, timeout)
		monitor.IsCached = content.View.UsesCache()
		wasJustSilent := monitor.WasJustSilent(content.Shared, time.Now()) // our own heartbeat has expired, or had a moment ago
		policies := p.results.SharePolicies(content.View)
		awaitsFirstAdjust := policies == nil
		if wasJustSilent && awaitsFirstAdjust && p.awaitsObjects() {
			// This cluster is back from an outage, and does not know its objects yet. A heartbeat would make the other clusters use its
			// stored records again, although their objects may be gone.
			continue
		}
		monitor.IsUnwanted = p.unwantedIn(ctx, &content, snapshot, wasJustSilent)
		changes := monitor.Due(content.Shared, policies, time.Now())
		p.monitors.Record(ctx, p.log, content.View.Name, content.Zone, monitor)
		if len(changes) > 0 {
			updates = append(updates, &sharedUpdate{
				ViewZone: content.ViewZone, monitor: monitor, changes: changes,
				needsCurrentListing: monitor.IsCached && content.Shared.BeginsSharing(changes),
			})
		}
	}
	return updates
}

// updatesSharedNamesIn reports whether a zone may have shared names, and they can be updated now.
func (p *Provider) updatesSharedNamesIn(content zones.Content) bool {
	readableSince := p.zones.Zoning().Of[content.ViewZone].Since
	if content.Failed || p.monitors.IsPaused(content.View.Name, content.Zone, readableSince, time.Now()) {
		return false
	}
	return len(p.results.SharePolicies(content.View)) > 0 || content.Shared.Shared()
}

// mayShareNames reports whether there may be shared names to update. Before the zones are listed for the first time, the rules decide:
// other clusters expect a heartbeat even if external-dns rarely calls.
func (p *Provider) mayShareNames(snapshot *zones.Snapshot) bool {
	if snapshot == nil {
		return p.Ready() == nil && (p.config.Policy.Shares() || p.monitors.Any())
	}
	return slices.ContainsFunc(snapshot.Contents, p.updatesSharedNamesIn)
}
