// Package clusters cooperates with the other clusters that write to the same zones, between the synchronizations of external-dns. It
// updates shared names, and writes this cluster's heartbeats.
package clusters

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/parallel"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

const (
	// maxSharedRetries limits the retries after conflicts: clusters whose pods fail together write the same names at the same time.
	maxSharedRetries = 5
	// listingsPerTimeout is how often the zones are listed within the timeout of a heartbeat, at least.
	listingsPerTimeout = 8
)

// Writer makes the changes that follow from the records of all clusters; see write.Writer.
type Writer interface {
	WriteShared(ctx context.Context, at zones.ViewZone, changes []backend.Change, snapshot *zones.Snapshot) (write.SharedResult, error)
}

// Objects says whether the objects of this cluster still request its records.
type Objects interface {
	// AwaitsObjects reports whether the webhook watches objects, and may lack some of them, or their latest changes.
	AwaitsObjects() bool
	// UnwantedIn returns share.HeartbeatMonitor.IsUnwanted for a zone, or nil if no record may count as unwanted. heartbeatHadExpired means
	// that the heartbeat of our owner ID had just expired, so that no other cluster with this ID was running.
	UnwantedIn(
		ctx context.Context, zone *zones.Content, snapshot *zones.Snapshot, heartbeatHadExpired bool,
	) func(host string, records []backend.RRset) bool
}

// SharedNames updates the names that several clusters publish, without external-dns. Its state is in Monitors.
type SharedNames struct {
	Zones    *zones.Lister
	Writer   Writer
	Policies write.Policies
	Monitors *share.HeartbeatMonitors
	Objects  Objects
	// StandIn returns share.HeartbeatMonitor.StandIn for a zone. It may be nil.
	StandIn    func(zone *zones.Content, snapshot *zones.Snapshot) func(host string) (share.Policy, bool)
	Timeout    time.Duration // the time without a heartbeat after which a cluster is excluded; 0 means share.DefaultTimeout
	RulesShare bool          // the rules may share names
	DryRun     bool
	Log        *slog.Logger
}

// Update writes this cluster's heartbeat for its shared names, and excludes clusters that are lost or cannot serve them. A zone that
// cannot be read or written is retried later, and the other zones are still updated. Calls must not overlap.
func (s *SharedNames) Update(ctx context.Context) error {
	for attempt := 0; ; attempt++ {
		if overtaken, err := s.tryUpdate(ctx, attempt); !overtaken {
			return err
		}
	}
}

// tryUpdate is one attempt of Update, counted from 0. Only the first one may use the last snapshot. overtaken reports
// whether another cluster has changed the same names in the meantime, and another attempt is useful and allowed.
func (s *SharedNames) tryUpdate(ctx context.Context, attempt int) (overtaken bool, _ error) {
	timeout := cmp.Or(s.Timeout, share.DefaultTimeout)
	snapshot := s.Zones.Last()
	interval := min(timeout, share.DefaultTimeout) / listingsPerTimeout
	if s.DryRun || !s.mayShareNames(snapshot) {
		return false, nil
	}

	var errs []error
	isFirstAttempt := attempt == 0
	relist := !isFirstAttempt || s.needsNewListing(snapshot, interval)
	if relist {
		listed, err := s.listAnew(ctx)
		if listed == nil {
			return false, err
		}
		errs = append(errs, err) // the readable zones are still updated
		snapshot = listed
	}

	updates := s.dueUpdates(ctx, snapshot, timeout)
	viewOf := func(u *sharedUpdate) *zones.View { return u.View }
	zones.InParallel(updates, viewOf, func(u *sharedUpdate) {
		u.err = parallel.Caught(func() error { return s.run(ctx, u, snapshot, isFirstAttempt) })()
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
			s.Monitors.Pause(u.View.Name, u.Zone, time.Now(), interval)
		}
	}
	return overtaken, errors.Join(errs...)
}

// needsNewListing reports whether the last snapshot, which may be nil, is too old for an update of shared names.
func (s *SharedNames) needsNewListing(last *zones.Snapshot, maxAge time.Duration) bool {
	return last == nil || time.Since(last.ListedAt) > maxAge || s.Zones.Changed(last) ||
		s.Monitors.NeedCurrentListing(last.ListedAt, time.Now())
}

// listAnew lists the zones. It returns nil instead of a snapshot from before the call, and both a snapshot and an error if some zones fail.
func (s *SharedNames) listAnew(ctx context.Context) (*zones.Snapshot, error) {
	begun := time.Now()
	listed, err := s.Zones.ListBeforeWrite(ctx)
	if listed == nil || listed.ListedAt.Before(begun) {
		return nil, err
	}
	return listed, err
}

// run writes the changes of one zone, refreshes its cached listing, and sets u.result.
func (s *SharedNames) run(ctx context.Context, u *sharedUpdate, snapshot *zones.Snapshot, isFirstAttempt bool) (err error) {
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

	u.result, err = s.Writer.WriteShared(ctx, u.ViewZone, u.changes, snapshot)
	if err != nil {
		return err
	}
	return refreshCache() // the next update needs the changes of the other clusters
}

// sharedUpdate is an update of the shared names in one zone.
type sharedUpdate struct {
	zones.ViewZone
	isOfCopy bool // it changes the heartbeat of a copy
	monitor  *share.HeartbeatMonitor
	changes  []backend.Change
	result   write.SharedResult
	err      error

	lastSeen time.Time // for a heartbeat, the time of the one that it replaces

	// needsCurrentListing is true if a name becomes shared, and the cache may lack one of its records.
	// The write would not notice that record, because it only has preconditions for the records that are known.
	needsCurrentListing bool
}

// dueUpdates checks the heartbeats in the zones, and returns the updates that are due. timeout is that of a heartbeat.
func (s *SharedNames) dueUpdates(ctx context.Context, snapshot *zones.Snapshot, timeout time.Duration) (updates []*sharedUpdate) {
	for _, content := range snapshot.Contents {
		if !s.canUpdate(content) {
			continue
		}
		monitor := s.Monitors.Monitor(content.View.Name, content.Zone, timeout)
		monitor.IsCached = content.View.UsesCache()
		wasJustSilent := monitor.WasJustSilent(content.Shared, time.Now()) // our own heartbeat has expired, or had a moment ago
		monitor.AwaitsObjects = s.Objects.AwaitsObjects()
		if wasJustSilent && monitor.AwaitsObjects && !content.Shared.IsInUse() {
			// This cluster is back from an outage, and does not know its objects yet. A heartbeat would make the other clusters use its
			// stored records again, although their objects may be gone.
			continue
		}
		monitor.IsUnwanted = s.Objects.UnwantedIn(ctx, &content, snapshot, wasJustSilent)
		monitor.StandIn = nil
		if s.StandIn != nil && monitor.IsUnwanted != nil && !monitor.AwaitsObjects {
			monitor.StandIn = s.StandIn(&content, snapshot)
		}
		changes := monitor.Due(content.Shared, s.Policies.SharePolicies(content.View), time.Now())
		s.Monitors.Record(ctx, s.Log, content.View.Name, content.Zone, monitor)
		if len(changes) > 0 {
			updates = append(updates, &sharedUpdate{
				ViewZone: content.ViewZone, monitor: monitor, changes: changes,
				needsCurrentListing: monitor.IsCached && content.Shared.BeginsSharing(changes),
			})
		}
	}
	return updates
}

// canUpdate reports whether a zone may have shared names, and they can be updated now.
func (s *SharedNames) canUpdate(content zones.Content) bool {
	readableSince := s.Zones.Zoning().Of[content.ViewZone].Since
	if content.Failed || s.Monitors.IsPaused(content.View.Name, content.Zone, readableSince, time.Now()) {
		return false
	}
	return len(s.Policies.SharePolicies(content.View)) > 0 || content.Shared.Shared()
}

// mayShareNames reports whether there may be shared names to update. Before the zones are listed for the first time, the rules decide:
// other clusters expect a heartbeat even if external-dns rarely calls.
func (s *SharedNames) mayShareNames(snapshot *zones.Snapshot) bool {
	if snapshot == nil {
		return s.Zones.Ready() == nil && (s.RulesShare || s.Monitors.Any())
	}
	return slices.ContainsFunc(snapshot.Contents, s.canUpdate)
}
