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
	// Careful is for a service that does not check preconditions. If a unit changes several names, all records that it replaces are read
	// before the first request.
	Careful bool
	// Cached is for a listing that may be many minutes old. All records of a unit are then checked before any is changed, because its
	// ownership record may have another owner by now.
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

const (
	// maxRefreshes is how often the existing records are read again for a unit before it fails.
	maxRefreshes = 3
	// maxDenials is the number of forbidden units in a row after which a forbidden request is no longer split to find permitted units.
	maxDenials = 3
)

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
		if err := a.refresh(ctx, nil); err != nil {
			return err
		}
	}

	var units []*unit[R]
	for _, changes := range backend.Units(changes) {
		if formed := a.prepare(changes); formed != nil {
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
}

// prepare returns the changes of a unit as the service will store them. If it cannot store one of them, the unit is refused, and the result
// is nil.
func (a *apply[R]) prepare(changes []backend.Change) []backend.Change {
	formed := make([]backend.Change, len(changes))
	for i, c := range changes {
		var err error
		if formed[i], err = a.Form(c); err != nil {
			_ = a.refuse(changes, backend.Rejected, c.Key(), err) // it is recorded for the result of Apply
			return nil
		}
	}
	return formed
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
				_ = a.refuse(u.changes, backend.Conflict, u.conflict.key, u.conflict.err) // it is recorded for the result of Apply
			}
			return
		}
		units = waiting
	}
}

// plan divides units into ready and waiting units. keysToRead must be read first, because the listing may be outdated. If two
// units change the same name, the second unit waits for the first.
func (a *apply[R]) plan(units []*unit[R]) (ready, waiting []*unit[R], keysToRead []backend.Key) {
	mayBeSplitOnOldListing := a.Cached && a.Scope != Zone
	written := map[string]bool{}
	isNameWritten := func(e Edit[R]) bool { return written[e.Key().Name] }
	for _, u := range units {
		unverified := u.plan(a.ZoneState, a.Service)
		if a.Careful || mayBeSplitOnOldListing {
			unverified = append(unverified, u.notRead(a.ZoneState)...)
		}
		if a.Cached {
			unverified = append(unverified, a.checkUnchanged(u)...)
		}
		keysToRead = append(keysToRead, unverified...)

		if len(unverified) > 0 || u.conflict != nil || slices.ContainsFunc(u.edits, isNameWritten) {
			waiting = append(waiting, u)
			continue
		}
		for _, e := range u.edits {
			written[e.Key().Name] = true
		}
		ready = append(ready, a.unlessAlreadyMade(u)...)
	}
	return ready, waiting, keysToRead
}

// checkUnchanged makes the edits of a unit depend on the records that it leaves unchanged. If they fit into its request, they are replaced
// by themselves, so that the service checks them. Otherwise their keys are returned, to be read first.
func (a *apply[R]) checkUnchanged(u *unit[R]) (keysToRead []backend.Key) {
	if len(u.edits) == 0 || u.conflict != nil {
		return nil
	}
	for _, c := range u.changes {
		records, fresh := a.ZoneState.at(c.Key().Name)
		existing := find(records, c.Key())
		if fresh || existing == nil || u.hasEdit(c.Key()) {
			continue
		}
		same := Edit[R]{Before: existing, After: new(*existing)}
		cost := u.cost.plus(a.Cost(same))
		if a.Scope == Zone && cost.Fits(a.Room) {
			u.edits = append(u.edits, same)
			u.cost = cost
		} else {
			keysToRead = append(keysToRead, c.Key())
		}
	}
	return keysToRead
}

// unlessAlreadyMade returns the unit, or nothing if the zone already has its records.
func (a *apply[R]) unlessAlreadyMade(u *unit[R]) []*unit[R] {
	if len(u.edits) == 0 {
		a.noteMade(u.changes)
		return nil
	}
	return []*unit[R]{u}
}

// refresh reads the existing records with these keys, or the whole zone if that takes fewer requests or there are no keys.
func (a *apply[R]) refresh(ctx context.Context, keys []backend.Key) error {
	types := map[string][]string{}
	for _, k := range keys {
		if !slices.Contains(types[k.Name], k.Type) {
			types[k.Name] = append(types[k.Name], k.Type)
		}
	}

	records, revision := a.ZoneState.size()
	if len(types) == 0 || a.ListingIsCheaper(len(types), records) {
		all, err := a.All(ctx)
		if err == nil {
			a.ZoneState.replaceListing(all, revision)
		}
		return err
	}

	var group errgroup.Group
	group.SetLimit(a.Parallel)
	for name, types := range types {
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
