// Package zones provides what is known about the zones of the views: which zones there are, their records and owners, and whether their DNS
// servers respond.
package zones

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/gauge"
	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/view/parallel"
	"github.com/spokedns/spokedns/webhook/view/share"
)

// Content is one zone as its backend listed it.
type Content struct {
	ViewZone
	Shared     *share.Zone                     // the complete listing, with the records of other clusters
	RRsets     []backend.RRset                 // the records that external-dns receives
	below      []string                        // the view's zones below this one, which have their own records
	hasParent  bool                            // the view has a zone above this one
	Failed     bool                            // the zone could not be listed; the records are those of the previous listing
	LostLabels map[backend.Key]endpoint.Labels // of records whose ownership records another program has deleted
	misnamed   misnamed                        // ownership records with a former prefix

	listed, selected []backend.RRset // before and after the domain filter of the view

	stored       []backend.RRset      // the beginning of RRsets, without the copies from parent zones
	onlyInParent map[backend.Key]bool // the keys of the other RRsets
	copies       copies               // of records of the zones below; nil if they were not searched
}

// Listed returns all records of the listing, also those of other clusters and outside the view's domain filter.
func (content *Content) Listed() []backend.RRset { return content.listed }

// isSharing reports whether the zone has names that several clusters publish, or their heartbeats.
func (content *Content) isSharing() bool { return content.Shared.Shared() }

// Config contains the settings and dependencies of a Lister.
type Config struct {
	Views Views
	// Found returns the zones that views have in addition to those of the configuration, by the name of the view. It is nil if there are
	// none.
	Found    func() (map[string][]zonesource.Zone, error)
	Registry ownership.Registry
	Seen     func(*Snapshot) // is called with each new snapshot
	// Foreign reports whether another program has created a record, which then never gets LostLabels; nil: this is unknown.
	Foreign func(*View, backend.Key) bool
	// Unrequested reports whether external-dns has not requested a record in its last Adjust, which began no earlier than since. It may be
	// nil.
	Unrequested func(v *View, k backend.Key, since time.Time) bool
	// Requested returns the host names that objects request; nil: they are unknown.
	Requested func() iter.Seq[string]
	// AwaitsRequested lets a listing wait for the zones with such names, even if a backend has many zones.
	AwaitsRequested bool
	Log             *slog.Logger
	Metrics         *Metrics
}

// Lister lists the zones of the views, and keeps the last result.
type Lister struct {
	Config

	created     time.Time
	identity    *Identity
	listing     chan struct{}                 // a semaphore: one goroutine lists at a time; guards activated and unread
	activated   bool                          // a zoning has been activated
	zoning      atomic.Pointer[Zoning]        // as of the last synchronization
	last        atomic.Pointer[Snapshot]      // nil before the first listing
	unread      map[ViewZone]*Content         // the last listings of zones that cannot be read now
	unserved    atomic.Pointer[unservedZones] // as of the last synchronization
	writes      atomic.Uint64                 // the number of started and finished writes: earlier listings are outdated
	running     atomic.Int32                  // writes that are not done
	own         ownChanges
	outages     outages
	probes      probes
	degraded    degradedServers
	listFailure listFailure

	beforeReload atomic.Pointer[joinTimes] // see Succeed; nil once a zoning has been activated
}

// New returns a Lister that has not listed any zone yet.
func New(c Config) *Lister {
	z := &Lister{Config: c, created: time.Now(), identity: NewIdentity(), listing: make(chan struct{}, 1)}
	z.zoning.Store(configuredZoning(c.Views.All))
	return z
}

// Last returns the last snapshot, or nil before the first one.
func (z *Lister) Last() *Snapshot { return z.last.Load() }

// Zoning returns the zones of the views, as of the last synchronization.
func (z *Lister) Zoning() *Zoning { return z.zoning.Load() }

// IsWriting reports whether a write has begun and is not done yet.
func (z *Lister) IsWriting() bool { return z.running.Load() > 0 }

// Changed reports whether a write may have changed zones since the snapshot was taken.
func (z *Lister) Changed(since *Snapshot) bool { return since.writes != z.writes.Load() }

// listFailure is the error because of which synchronizations of external-dns cannot start.
type listFailure struct {
	mu    sync.Mutex
	why   error
	since time.Time
}

// Begin lists all zones at the start of a synchronization. external-dns logs only the status of a failed request, so Problems reports
// the error.
func (z *Lister) Begin(ctx context.Context) (*Snapshot, error) {
	s, err := z.List(ctx, renewZones)
	if isCanceled(ctx) {
		return s, err // external-dns has disconnected
	}
	z.listFailure.mu.Lock()
	defer z.listFailure.mu.Unlock()
	switch {
	case err == nil:
		z.listFailure.why = nil
	case backend.IsOutage(err): // an unreachable server is reported through z.outages
	default:
		if z.listFailure.why == nil {
			z.listFailure.since = time.Now()
		}
		z.listFailure.why = err
	}
	return s, err
}

// Current returns the last snapshot if nothing was written since, and lists the zones again otherwise. It always lists them if external-dns
// does not read the zones itself. Errors are those of List.
func (z *Lister) Current(ctx context.Context) (*Snapshot, error) {
	if s := z.last.Load(); s != nil && !z.Changed(s) && !z.Registry.IgnoresZones() {
		return s, nil
	}
	return z.List(ctx, keepZones)
}

// Whole adds to a snapshot the zones that were skipped because they could not be read, if wanted selects them and they can be read now. It
// is for changes that the webhook makes without external-dns, which gets these zones only in its next synchronization. The error contains
// the zones that still cannot be read.
func (z *Lister) Whole(ctx context.Context, s *Snapshot, wanted func(ViewZone) bool) (*Snapshot, error) {
	more, err := z.listSkipped(ctx, s, wanted)
	if len(more) == 0 {
		return s, err
	}

	whole := &Snapshot{
		writes:   s.writes,
		Zoning:   s.Zoning,
		ListedAt: s.ListedAt,
		Contents: slices.Concat(s.Contents, more),
		Sharing:  slices.Clip(s.Sharing),
	}
	added := whole.Contents[len(s.Contents):]
	for i := range added {
		if content := &added[i]; content.isSharing() {
			whole.Sharing = append(whole.Sharing, content)
		}
	}
	whole.Records = recordsOf(whole.Contents, &z.Views, z.Registry, z.identity)
	return whole, err
}

// listSkipped lists the wanted zones that a snapshot lacks because they were unreadable. It returns those that can be read now, and the
// errors of the others.
func (z *Lister) listSkipped(ctx context.Context, s *Snapshot, wanted func(ViewZone) bool) ([]Content, error) {
	var skipped []Content
	for zone, m := range s.Zoning.Of {
		if m.IsUnreadable() && !m.IsPending() && wanted(zone) {
			skipped = append(skipped, s.Zoning.content(zone))
		}
	}

	round := newRound()
	isReadAndWanted := func(content Content) bool { return !content.Failed && wanted(content.ViewZone) }
	if slices.ContainsFunc(s.Contents, isReadAndWanted) {
		round.markRead() // changes in that zone must not wait long for a server that hangs
	}
	errs := make([]error, len(skipped))
	eachZone(skipped, func(i int) {
		const withShortTimeout = false
		if err := z.listOne(ctx, round, &skipped[i], withShortTimeout); err != nil {
			skipped[i].Failed = true
			errs[i] = fmt.Errorf("view %s: %w", skipped[i].View.Name, err)
		}
	})
	readable := slices.DeleteFunc(skipped, func(content Content) bool { return content.Failed })
	return readable, errors.Join(errs...)
}

// The values for List's parameter renew.
const renewZones, keepZones = true, false

// List lists all zones. Concurrent calls wait for each other, because backends answer the second one from their caches. If some zones fail,
// it returns the error and a snapshot of what is known, so that other views can continue; the snapshot is nil if nothing is known. With
// renew, it also updates which zones the views have.
func (z *Lister) List(ctx context.Context, renew bool) (*Snapshot, error) {
	select {
	case z.listing <- struct{}{}:
		defer func() { <-z.listing }()
	case <-ctx.Done():
		return z.last.Load(), fmt.Errorf("view: wait for another list: %w", context.Cause(ctx))
	}

	next := &Snapshot{writes: z.writes.Load(), Zoning: z.zoning.Load(), ListedAt: time.Now()}
	last := z.last.Load()
	isFirst := !z.activated
	renew = renew || isFirst
	if renew {
		found, err := z.findZoning(func(found map[string][]zonesource.Zone) { z.findUnserved(ctx, found) })
		if err != nil {
			return last, err
		}
		next.Zoning = found.withWaiting(z.Views.All, z.prefetch(ctx, found))
	}
	// Each zone in use gets a Content without records, which listAll fills.
	for _, zone := range next.Zoning.Places {
		next.Contents = append(next.Contents, next.Zoning.content(zone))
	}

	maySkip := renew // skipping a zone changes which zones its view has
	whySkipped, err := z.listAll(ctx, next, last, maySkip)
	if err != nil {
		next = next.completeFrom(last)
		if next != nil {
			next.Records = recordsOf(next.Contents, &z.Views, z.Registry, z.identity)
		}
		return next, err
	}

	next.skip(z.Views.All, whySkipped)
	z.listUnrequestedCopies(next, last)
	z.assemble(next, last)
	z.rememberUnread(next, last)
	if active := z.zoning.Load(); renew && active != next.Zoning {
		next.Zoning.setJoinTimes(active, z.beforeReload.Load(), isFirst, time.Now())
	}
	z.Seen(next)
	z.checkPrefixes(ctx, next, last)
	z.last.Store(next)
	if renew {
		z.activate(ctx, next.Zoning)
		z.activated = true
	}
	return next, nil
}

// listAll lists every zone. With maySkip, a zone that cannot be read is skipped instead of returning an error, as long as another zone can
// be read.
func (z *Lister) listAll(ctx context.Context, s, last *Snapshot, maySkip bool) (whySkipped map[ViewZone]string, err error) {
	before := z.zoning.Load()
	maySkip = maySkip && !z.Registry.IgnoresZones() // with such a registry, external-dns would delete all records of a skipped zone
	round := newRound()
	attempts := make([]listAttempt, len(s.Contents))
	errs := make([]error, len(s.Contents))
	eachZone(s.Contents, func(i int) {
		content := &s.Contents[i]
		if previous := last.At(content.ViewZone, i); previous != nil && previous.hasParent == content.hasParent {
			// These results are reused if the backend returns the same listing again.
			content.Shared, content.stored = previous.Shared, previous.stored
			content.listed, content.selected = previous.listed, previous.selected
			content.RRsets = content.stored
			if slices.Equal(previous.below, content.below) {
				content.copies = previous.copies
			}
		}
		attempts[i] = z.tryList(ctx, round, content, s.Zoning.Of[content.ViewZone], before.Of[content.ViewZone], maySkip)
		if err := attempts[i].err; err != nil {
			errs[i] = fmt.Errorf("view %s: %w", content.View.Name, err)
		}
	})
	z.recordOutages(ctx, s, errs) // also clears errors that repeat an outage

	anyRead := slices.ContainsFunc(s.Contents, func(content Content) bool { return !content.Failed })
	forgetsOwners := z.Registry.Forgets() // external-dns would forget who owns the records of a skipped zone
	maySkipFailed := maySkip && !forgetsOwners && anyRead
	whySkipped = map[ViewZone]string{}
	for i, content := range s.Contents {
		attempt := attempts[i]
		var why string
		switch {
		case attempt.skipped != "":
			why = attempt.skipped
		case attempt.stillDown != "" && anyRead:
			why = attempt.stillDown
		case attempt.stillDown != "": // there is no zone to continue with
			errs[i] = fmt.Errorf("view %s: zone %s: %s", content.View.Name, content.Zone, attempt.stillDown)
		case attempt.err != nil && maySkipFailed && ctx.Err() == nil:
			why = attempt.err.Error()
			errs[i] = nil
		}
		if why != "" {
			whySkipped[content.ViewZone] = why
		}
	}
	return whySkipped, errors.Join(errs...)
}

// listAttempt is why a zone was not read. At most one field is set.
type listAttempt struct {
	stillDown string // it was not even tried, because the outage of its server continues
	skipped   string // it is skipped whatever happens to other zones, see reasonToSkip
	err       error  // any other failure
}

// tryList lists one zone for listAll, or marks it as failed. m says whether its view uses the zone now, and how it was found.
// before says the same for the last synchronization.
func (z *Lister) tryList(ctx context.Context, round *round, content *Content, m, before Membership, maySkip bool) listAttempt {
	wasSkipped := maySkip && !before.isUpdated()
	if wasSkipped && z.outages.knownError(content.ViewZone) != nil {
		if _, why := z.outages.reasonFor(content.ViewZone); why != "" {
			content.Failed = true
			return listAttempt{stillDown: why}
		}
	}

	// A zone that is likely to fail gets a short timeout, so that it does not delay the others.
	isUnready := maySkip && m.Found != nil && m.Found.State == zonesource.Unready
	hasOwnTimeout := z.mayBeLate(content.ViewZone) // see listOne
	mayStillHang := wasSkipped && !hasOwnTimeout
	err := z.listOne(ctx, round, content, isUnready || mayStillHang)
	if err == nil {
		return listAttempt{}
	}

	content.Failed = true
	if maySkip && ctx.Err() == nil {
		if why := m.reasonToSkip(err); why != "" {
			return listAttempt{skipped: why}
		}
	}
	return listAttempt{err: err}
}

// eachZone calls do with each index of contents, as InParallel does.
func eachZone(contents []Content, do func(i int)) {
	indexes := make([]int, len(contents))
	for i := range indexes {
		indexes[i] = i
	}
	InParallel(indexes, func(i int) *View { return contents[i].View }, do)
}

// listOne lists one zone of a round, which is the concurrent listing of several zones. Two timeouts can end the listing:
//   - A zone without which the others can continue (mayBeLate) is given up after a while, as soon as another zone has been read.
//   - withShortTimeout gives the zone only a few seconds, even if no other zone waits. The same applies during an outage, when the
//     listing can wait behind the retries of a write.
func (z *Lister) listOne(ctx context.Context, round *round, content *Content, withShortTimeout bool) error {
	if z.mayBeLate(content.ViewZone) {
		limited, cancel := round.withPatience(ctx, content.View, z.patienceWith(content.ViewZone))
		defer cancel()
		ctx = limited
	}
	if withShortTimeout || z.outages.knownError(content.ViewZone) != nil {
		limited, cancel := context.WithTimeout(ctx, unreadyListTimeout)
		defer cancel()
		ctx = limited
	}

	start := time.Now()
	err := parallel.Caught(func() error {
		listed, err := content.View.Backend.List(ctx, content.Zone)
		if err == nil {
			z.setRecords(content, listed)
		}
		return err
	})()
	err = classify(ctx, err)
	if err != nil {
		switch {
		case errors.Is(context.Cause(ctx), errLate):
			err = &backend.Error{Kind: backend.Temporary, Op: "list", Zone: content.Zone, Err: errLate}
		case isCanceled(ctx):
			return err
		}
	}

	round.note(content.View, err)
	if errors.Is(err, context.DeadlineExceeded) {
		err = cmp.Or(z.outages.knownError(content.ViewZone), err) // a known outage explains the timeout
	}
	z.Metrics.Operation(content.View, content.Zone, "list", time.Since(start), err)
	return err
}

// Holds reports whether a name belongs to this zone, not to a zone below it. A backend without zone cuts lists the records of a child zone
// in the parent zone, too.
func (content *Content) Holds(name string) bool {
	return !slices.ContainsFunc(content.below, func(child string) bool { return backend.InZone(name, child) })
}

// assemble sets the records that external-dns receives. If nothing has changed, they are the same object as before, so that callers can
// compare pointers instead of records.
func (z *Lister) assemble(next, last *Snapshot) {
	next.Records = recordsOf(next.Contents, &z.Views, z.Registry, z.identity)
	if last != nil {
		next.reuseIndex(last.Records)
	}

	counts := gauge.NewUpdate(z.Metrics.Records)
	anyChanged := last == nil || len(last.Contents) != len(next.Contents)
	for i := range next.Contents {
		content := &next.Contents[i]
		before := last.At(content.ViewZone, i)
		z.setLostLabels(next, content, cmp.Or(before, z.unread[content.ViewZone]))
		if before == nil || !content.hasSameRecords(before) {
			anyChanged = true
			counts.Set(float64(len(content.RRsets)), content.View.Name, content.Zone)
		}
		if content.isSharing() {
			next.Sharing = append(next.Sharing, content)
		}
	}
	if last == nil {
		counts.DeleteOthers() // the previous configuration may have had other zones
	}
	if !anyChanged {
		next.Records = last.Records
	}
}

// setLostLabels sets the LostLabels of a zone in next. before is the zone's last successful listing, or nil if there was none.
func (z *Lister) setLostLabels(next *Snapshot, content, before *Content) {
	if before == nil {
		return
	}
	if content.hasSameRecords(before) {
		content.LostLabels = before.LostLabels
		return
	}
	next.restoreLostLabels(content, before)
	isForeign := func(k backend.Key, _ endpoint.Labels) bool { return z.Foreign != nil && z.Foreign(content.View, k) }
	maps.DeleteFunc(content.LostLabels, isForeign)
}

// hasSameRecords reports whether a zone is known to be unchanged since an earlier listing.
func (content *Content) hasSameRecords(before *Content) bool {
	return sameSlice(content.RRsets, before.RRsets) && slices.Equal(content.below, before.below)
}

// rememberUnread keeps the last listings of zones that cannot be read now. When they can be read again, setLostLabels compares them with
// the new ones.
func (z *Lister) rememberUnread(next, last *Snapshot) {
	unread := map[ViewZone]*Content{}
	for zone, m := range next.Zoning.Of {
		if m.isUpdated() {
			continue
		}
		const unknownIndex = 0
		if before := cmp.Or(last.At(zone, unknownIndex), z.unread[zone]); before != nil {
			unread[zone] = before
		}
	}
	z.unread = unread
}

// sameSlice reports whether two slices share their memory. Records are never modified, so both are equal then.
func sameSlice[T any](a, b []T) bool {
	return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0])
}
