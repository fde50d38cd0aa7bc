// Package batchwrite makes changes in a zone: it compares them with the existing records, sends them in as few requests as the service
// allows, and reports errors for each RRset. A service only reads records and makes requests.
package batchwrite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Service is a DNS service that makes a request completely or not at all, and rejects a request that replaces records which do not exist.
// R is what the service stores of a record set in addition to the RRset, such as an ETag.
type Service[R any] interface {
	// Form returns a change as the service will store it, or why it cannot store it.
	Form(c backend.Change) (backend.Change, error)
	// Encode returns the R of a new RRset.
	Encode(r *backend.RRset) R
	// At reads the existing records at a name, at least for the given types and the types in known. All reads the whole zone. Their errors are
	// about the zone, not about one RRset.
	At(ctx context.Context, name string, types []string, known []Record[R]) ([]Record[R], error)
	All(ctx context.Context) (*Content[R], error)
	// Cost returns how much an edit counts towards the size limits of a request.
	Cost(e Edit[R]) Cost
	// Send makes edits in one request. It may update After.Raw, for example with a new ETag.
	Send(ctx context.Context, edits []Edit[R]) error
	// Refusal explains an error of Send.
	Refusal(err error, edits []Edit[R]) Refusal
}

// Scope is what one request can change.
type Scope int

const (
	// Zone means any record sets of a zone.
	Zone Scope = iota
	// Name means the record sets of one name.
	Name
	// RRset means one record set.
	RRset
)

// Batches makes changes in one zone of a Service. It groups them into units: changes that are made together or not at all.
type Batches[R any] struct {
	Service[R]
	Op, Zone  string // for errors
	ZoneState *ZoneState[R]
	Scope     Scope
	Room      Cost          // size limits of one request; 0 means no limit
	Parallel  int           // number of concurrent requests; the default is 1
	Page      int           // records in one response of a listing, to decide whether to read some names or all; 0: always read all
	Margin    time.Duration // no request is begun if less than this is left before the deadline

	// Careful is set if the service cannot reject a request whose records have changed since the listing. A unit that changes several names
	// then reads all records that it replaces before its first request.
	Careful bool
	// Cached is set if the listing comes from a cache and may be many minutes old. A unit then also verifies the records that it leaves
	// unchanged: for example, an address must not be updated if its ownership record names another owner by now.
	Cached bool
}

// ListingIsCheaper reports whether a listing of that many records takes fewer requests than reading that many names.
func (b Batches[R]) ListingIsCheaper(names, records int) bool {
	if b.Page == 0 {
		return true
	}
	pages := 1 + records/b.Page
	return names > pages
}

// Edit is the change of one RRset in a request. Before is nil if the RRset is created, and After is nil if it is deleted.
type Edit[R any] struct {
	Before, After *Record[R]
}

// Key is the key of the RRset.
func (e Edit[R]) Key() backend.Key {
	if e.After != nil {
		return e.After.Key
	}
	return e.Before.Key
}

// AppliesTo reports whether the record that the edit replaces still exists unchanged, among the records of its name. It is for services
// that do not check this themselves.
func (e Edit[R]) AppliesTo(records []Record[R]) bool {
	now := find(records, e.Key())
	if now == nil || e.Before == nil {
		return now == nil && e.Before == nil
	}
	return now.Set.Same(e.Before.Set)
}

// Reason is why a request failed.
type Reason int

const (
	// Stale means that the existing records differ from the records that the request expects to replace.
	Stale Reason = iota
	// Unfit means that the service cannot store a record, or that the request is too large.
	Unfit
	// Full means that the zone has no room for the record sets that the request adds.
	Full
	// Forbidden means that one change is not permitted. Others may be.
	Forbidden
	// Failed means that the cause is not in the request. It is unknown whether the changes were made.
	Failed
	// Late means that the service allows the next request only after the deadline.
	Late
	// Closed means that every request to the zone would fail now.
	Closed
)

// Refusal explains why a request failed.
type Refusal struct {
	Reason Reason
	Kind   backend.Kind // kind of the reported error; with Stale, it is used if reading the records again shows no conflict
	Named  []backend.Key
	Err    error
	// About returns the error about one RRset of Named, the RRsets that the service blames. If About is nil, Err is used.
	About func(backend.Key) error
}

// maxRefreshes is how often the existing records are read again for a unit before it fails.
const maxRefreshes = 3

var errNoTimeLeft = errors.New("too little time is left to begin another")

// Apply makes changes, as backend.Backend requires it. listed is the last listing of the zone. If it is nil, the zone is read after other
// calls have finished, because they change it.
func (b Batches[R]) Apply(ctx context.Context, listed *Content[R], changes []backend.Change) error {
	if len(changes) == 0 {
		return nil
	}
	b.Parallel = max(b.Parallel, 1)
	// Requests are only begun until startCtx ends. They run with ctx, which lasts Margin longer.
	startCtx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if deadline, ok := ctx.Deadline(); ok && b.Margin > 0 {
		var end func()
		cause := fmt.Errorf("%w: %w", errNoTimeLeft, context.DeadlineExceeded)
		startCtx, end = context.WithDeadlineCause(startCtx, deadline.Add(-b.Margin), cause)
		defer end()
	}

	if b.ZoneState.lock.Acquire(startCtx, 1) != nil {
		return backend.Unfinished(startCtx, b.Op, b.Zone, changes, 0)
	}
	defer b.ZoneState.lock.Release(1)
	b.ZoneState.startApply(listed)
	a := &apply[R]{Batches: b, report: report{
		op: b.Op, zone: b.Zone, startCtx: startCtx, cancelStart: cancel,
		enoughFailures: 1 + b.Parallel, // a single outage can fail all concurrent requests
	}}
	if listed == nil {
		if err := a.refreshZone(ctx); err != nil {
			return err
		}
	}

	var units []*unit[R]
	for _, changes := range backend.Units(changes) {
		if formed, ok := a.formOrRefuse(changes); ok {
			units = append(units, &unit[R]{changes: formed})
		}
	}
	a.write(ctx, units)
	return a.outcome()
}

// apply is the state of one call of Apply.
type apply[R any] struct {
	Batches[R]
	report
	space space
}

// formOrRefuse returns the changes of a unit as the service will store them. If it cannot store one of them, the unit is refused.
func (a *apply[R]) formOrRefuse(changes []backend.Change) (formed []backend.Change, ok bool) {
	formed = make([]backend.Change, len(changes))
	for i, c := range changes {
		var err error
		if formed[i], err = a.Form(c); err != nil {
			_ = a.refuse(changes, backend.Rejected, c.Key(), err) // it is recorded for the result of Apply
			return nil, false
		}
	}
	return formed, true
}

// Formed implements Service.Form for a service that stores RRsets within limits unchanged.
func Formed(l backend.Limits, zone string, c backend.Change) (backend.Change, error) {
	if c.New == nil {
		return c, nil
	}
	wanted := *c.New
	wanted.TTL = l.Clamp(wanted.TTL)
	c.New = &wanted
	return c, l.Check(zone, wanted)
}

// write makes the changes of units. It first sends the units that do not conflict with the last listing, because the service checks the
// preconditions. If the listing shows a conflict, the records are read again. Another unit may remove the conflicting record, so the
// remaining units are planned again as long as any unit succeeds.
func (a *apply[R]) write(ctx context.Context, units []*unit[R]) {
	for len(units) > 0 {
		ready, waiting, keysToRead := a.plan(units)
		a.sendAll(ctx, ready)
		switch {
		case a.skipIfEnded(waiting):
			return
		case len(keysToRead) > 0:
			if err := a.refresh(ctx, keysToRead); err != nil {
				a.stop(err, waiting)
				return
			}
		case len(ready) == 0: // no progress, so the conflicts are final
			for _, u := range waiting {
				_ = a.reportConflict(u) // it is recorded for the result of Apply
			}
			return
		}
		units = waiting
	}
}

// plan divides units into those that are ready to be sent and those that must wait. keysToRead are the records that must be read again
// before the waiting units can be decided. A unit that needs no edits is counted as made, and is in neither list.
func (a *apply[R]) plan(units []*unit[R]) (ready, waiting []*unit[R], keysToRead []backend.Key) {
	// If two units change the same name, the second unit waits for the first.
	busyNames := map[string]bool{}
	hasBusyName := func(e Edit[R]) bool { return busyNames[e.Key().Name] }

	for _, u := range units {
		unverified := a.planUnit(u)
		switch {
		case len(unverified) > 0:
			keysToRead = append(keysToRead, unverified...)
			waiting = append(waiting, u)
		case u.conflict != nil, slices.ContainsFunc(u.edits, hasBusyName):
			waiting = append(waiting, u)
		case u.isAlreadyMade():
			a.noteMade(u.changes)
		default:
			ready = append(ready, u)
			for _, e := range u.edits {
				busyNames[e.Key().Name] = true
			}
		}
	}
	return ready, waiting, keysToRead
}

// planUnit sets the edits or the conflict of a unit. It returns the keys that must be read again before this result can be trusted.
func (a *apply[R]) planUnit(u *unit[R]) (keysToRead []backend.Key) {
	keysToRead = u.plan(a.ZoneState, a.Service)

	// Unless the scope is Zone, each name needs its own request. With an old listing, the first name could be changed before the request
	// for the second name reveals a conflict.
	mayFailHalfway := a.Cached && a.Scope != Zone
	mustReadFirst := a.Careful || mayFailHalfway
	if mustReadFirst && u.changesSeveralNames() {
		keysToRead = append(keysToRead, u.unreadReplacedKeys(a.ZoneState)...)
	}
	if a.Cached {
		uncovered := a.addNoOpEdits(u)
		keysToRead = append(keysToRead, uncovered...)
	}
	return keysToRead
}

// addNoOpEdits makes the service verify the records that a unit leaves unchanged: it adds edits that replace these records by themselves.
// It returns the keys whose edits do not fit into the unit's request. They must be verified by reading them instead.
func (a *apply[R]) addNoOpEdits(u *unit[R]) (keysToRead []backend.Key) {
	if len(u.edits) == 0 || u.conflict != nil {
		return nil
	}
	for _, c := range u.changes {
		records, isUpToDate := a.ZoneState.at(c.Key().Name)
		existing := find(records, c.Key())
		if isUpToDate || existing == nil || u.hasEdit(c.Key()) {
			continue
		}
		noOp := Edit[R]{Before: existing, After: new(*existing)}
		cost := u.cost.plus(a.Cost(noOp))
		if a.Scope == Zone && cost.Fits(a.Room) {
			u.edits = append(u.edits, noOp)
			u.cost = cost
		} else {
			keysToRead = append(keysToRead, c.Key())
		}
	}
	return keysToRead
}

// refreshZone reads all existing records of the zone.
func (a *apply[R]) refreshZone(ctx context.Context) error { return a.refresh(ctx, nil) }

// refresh reads the existing records with these keys, or the whole zone if that takes fewer requests or there are no keys.
func (a *apply[R]) refresh(ctx context.Context, keys []backend.Key) error {
	typesByName := map[string][]string{}
	for _, k := range keys {
		if !slices.Contains(typesByName[k.Name], k.Type) {
			typesByName[k.Name] = append(typesByName[k.Name], k.Type)
		}
	}

	records, revision := a.ZoneState.size()
	if len(typesByName) == 0 || a.ListingIsCheaper(len(typesByName), records) {
		all, err := a.All(ctx)
		if err == nil {
			a.ZoneState.replaceListing(all, revision)
		}
		return err
	}

	var group errgroup.Group
	group.SetLimit(a.Parallel)
	for name, types := range typesByName {
		group.Go(func() (err error) {
			panicked := backend.Caught(func() { err = a.refreshName(ctx, name, types) })
			return cmp.Or(err, panicked)
		})
	}
	return group.Wait()
}

// refreshName reads the existing records of a name, at least for these types.
func (a *apply[R]) refreshName(ctx context.Context, name string, types []string) error {
	known, _ := a.ZoneState.at(name)
	records, err := a.At(ctx, name, types, known)
	if err != nil {
		return err
	}
	a.ZoneState.learn(name, records)
	return nil
}
