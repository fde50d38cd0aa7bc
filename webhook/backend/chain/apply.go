package chain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/backoff"
)

// Apply implements backend.Backend. It sends no further changes after ctx has ended. A running request continues in the background,
// together with the check of its result and the repair of what it has left incomplete.
func (b *Backend) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	send := func(due []backend.Change) error { return b.applyInStages(ctx, zone, due, changes) }
	return b.zoneState(zone).failed.Apply(ctx, changes, b.existingIn(zone), send)
}

// longestDelayAfter returns the limit of a unit's delay. Providers respond with the same status to an invalid record and to an outage, so
// only the search tells them apart. Above a rate limit, it also blames valid units, so their delays end when the provider recovers.
func longestDelayAfter(err error) time.Duration {
	switch {
	case errors.Is(err, errLater), errors.Is(err, errSearchEnded): // the search continues with the unit
		return 0
	case concernsRecord(err):
		return backoff.MaxDelay
	}
	return backoff.LongestDelayAfter(err)
}

// unitsNotIn returns the names of the units that all has, and some lacks.
func unitsNotIn(some, all []backend.Change) map[string]bool {
	names := map[string]bool{}
	if len(some) == len(all) {
		return names
	}
	for _, c := range all {
		names[c.Group()] = true
	}
	for _, c := range some {
		delete(names, c.Group())
	}
	return names
}

// Postponed implements backend.Postponer.
func (b *Backend) Postponed(zone string, c backend.Change) *backend.Error {
	return b.zoneState(zone).failed.Postponed(c, b.existingIn(zone))
}

// existingIn describes the records of a zone, as the last listing has them.
func (b *Backend) existingIn(zone string) backoff.Existing {
	return func(name string) string {
		last := b.lastListing.Load()
		if last == nil || last.err != nil {
			return ""
		}
		return fmt.Sprint(last.in(zone).at(name))
	}
}

// applyInStages makes the changes that are due, which are some of all. After a stage that leaves the other webhook in an unknown state,
// the later ones are not begun.
func (b *Backend) applyInStages(ctx context.Context, zone string, due, all []backend.Change) error {
	if ctx.Err() != nil {
		return backend.Unfinished(ctx, b.op("apply"), zone, due, 0)
	}
	filter, err := b.filterFor(ctx, b.op("apply"), zone)
	if err != nil {
		return err
	}
	began := backend.CallStart(ctx)
	var errs []error
	var blocked error
	for s, changes := range byStage(due) {
		if len(changes) == 0 {
			continue
		}
		err := blocked
		if err == nil {
			a := b.newApplyCall(zone, filter, changes, &b.zoneState(zone).attempts)
			a.stage, a.began, a.delayed = stage(s), began, unitsNotIn(changes, all)
			err = a.apply(ctx)
			blocked = a.whyBlocked(err)
		}
		if len(changes) == len(due) {
			return err
		}
		errs = append(errs, b.aboutChanges(changes, err, zone)...)
	}
	return errors.Join(errs...)
}

// aboutChanges returns the errors in err. One about the whole zone becomes one about these changes, because others may have been made.
func (b *Backend) aboutChanges(changes []backend.Change, err error, zone string) (errs []error) {
	for _, e := range backend.Errors(err) {
		if e.Key == (backend.Key{}) {
			narrowed := backend.Unreached(b.op("apply"), zone, changes, e.Err)
			narrowed.Kind = e.Kind
			e = narrowed
		}
		errs = append(errs, e)
	}
	return errs
}

// whyBlocked returns why no later stage may follow a call with this result, or nil.
func (a *applyCall) whyBlocked(result error) error {
	p := a.progress.Load()
	switch {
	case result == nil, p.isSettled:
		return nil
	case p.hasLostRecords:
		return errRestoring
	}
	all := backend.Errors(result)
	last := all[len(all)-1]
	return &backend.Error{Kind: last.Kind, Op: a.backend.op("apply"), Zone: a.zone, Err: last.Err}
}

// apply makes the changes of the call.
func (a *applyCall) apply(ctx context.Context) (err error) {
	b, zone := a.backend, a.zone
	if b.peer.applying.Acquire(ctx, 1) != nil {
		return &backend.Error{Kind: backend.Temporary, Op: a.backend.op("apply"), Zone: zone,
			Err: fmt.Errorf("wait for another change, which may still be running: %w", context.Cause(ctx))}
	}

	ctx, a.stop = context.WithCancelCause(ctx)
	defer a.stop(nil)
	done, started := a.startInBackground(ctx)
	if !started {
		b.peer.applying.Release(1)
		return &backend.Error{Kind: backend.Temporary, Op: a.backend.op("apply"), Zone: zone, Err: errClosed}
	}

	select {
	case err = <-done:
	case <-ctx.Done():
	}
	return errors.Join(err, a.result(ctx))
}

// applyCall is the state of one stage of an Apply. Its goroutine holds peer.applying.
type applyCall struct {
	backend  *Backend
	zone     string
	filter   *filter
	all      []backend.Change
	stage    stage
	began    time.Time       // see backend.CallStart
	delayed  map[string]bool // units of the caller that are not due, or are in another stage
	attempts *attempts       // what earlier calls have found out about failing units
	// stop ends the caller's context: the caller returns, and no further changes are sent.
	stop context.CancelCauseFunc

	order    []string         // names of the units, which are groups of changes that are made together or not at all
	pending  map[string]*unit // units with writes that are not made yet
	existing existingRecords  // the listing from which the writes were determined
	errs     []error          // errors about units that must not be applied
	delivery delivery         // divides the units into requests
	progress atomic.Pointer[progress]
}

// progress is what the caller reports if it returns now.
type progress struct {
	errs       []error
	untried    []backend.Change
	stopReason error // why the untried changes were not sent, unless the caller's context has ended
	noResults  bool  // the other webhook has neither accepted nor rejected a change

	isSettled      bool // the call has ended, the other webhook has answered its last request, and no record must be restored
	hasLostRecords bool
}

func (b *Backend) newApplyCall(zone string, f *filter, all []backend.Change, earlier *attempts) *applyCall {
	a := &applyCall{backend: b, zone: zone, filter: f, all: all, attempts: earlier, pending: map[string]*unit{}}
	for _, changes := range backend.Units(all) {
		u := &unit{name: changes[0].Group(), changes: changes}
		a.pending[u.name] = u
		a.order = append(a.order, u.name)
	}
	a.progress.Store(&progress{untried: all})
	return a
}

// startInBackground makes the changes in a new goroutine, unless the backend is closed. The goroutine then releases peer.applying, and
// sends nil or its panic to done. After that, it continues an unfinished repair, for which the caller does not wait.
func (a *applyCall) startInBackground(ctx context.Context) (done <-chan error, started bool) {
	finished := make(chan error, 1)
	started = a.backend.background.start(ctx, func(background context.Context) {
		var r *repair
		panicErr := backend.Caught(func() { r = a.runAndRepair(ctx, background) })
		a.backend.peer.applying.Release(1)
		finished <- panicErr
		if panicErr == nil && r != nil {
			r.repeat(background)
		}
	})
	return finished, started
}

// runAndRepair lists the records, sends the changes, and tries once to repair what they have left incomplete. It returns that repair, or
// nil if the listing fails.
func (a *applyCall) runAndRepair(ctx, background context.Context) *repair {
	a.cancelRepairs() // those of earlier calls, for names that are now deleted
	since := a.began
	if !slices.ContainsFunc(a.all, isMoreThanRenewal) {
		since = a.began.Add(-a.backend.lifetime())
	}
	listing, err := a.backend.recentListing(ctx, since)
	if err != nil {
		a.progress.Store(&progress{untried: a.all, stopReason: err, noResults: true})
		return nil
	}
	a.run(ctx, background, listing.in(a.zone))

	r := a.registerRepair()
	r.try(background, a.began)

	last := *a.progress.Load()
	last.hasLostRecords = r.restoresRecords()
	last.isSettled = !last.hasLostRecords && ctx.Err() == nil && a.delivery.hasAnswer()
	a.progress.Store(&last)
	return r
}

// isMoreThanRenewal reports whether a change is anything but the update of a heartbeat. That is not worth a listing, because nobody else
// writes a heartbeat while it is renewed.
func isMoreThanRenewal(c backend.Change) bool {
	return c.Old == nil || c.New == nil || !backend.Reserved(c.New.Name)
}

// run sends the changes until ctx ends. A running request continues until background ends.
//
// The other webhook rejects a request as a whole, so the delivery searches for the invalid units by sending smaller requests. That can
// take several calls of Apply, each of which continues the search of the last one.
func (a *applyCall) run(ctx, background context.Context, existing existingRecords) {
	a.decideUnits(existing)
	a.holdForLostNames(time.Now())
	lastSearch := a.attempts.searches[a.stage]
	postponed := a.failPostponed(time.Now()) // units that have failed recently, and are not sent again yet
	a.delivery = delivery{
		send:      func(units []string) error { return a.send(ctx, background, units) },
		remaining: a.remaining,
		fit:       a.fit,
	}
	nextSearch := a.delivery.run(a.remaining(a.order), lastSearch)

	// The delivery has not seen the postponed units. Those that were suspected of being invalid stay so for the next call.
	for _, name := range lastSearch.suspects {
		if postponed[name] || a.delayed[name] {
			nextSearch.suspects = append(nextSearch.suspects, name)
		}
	}
	a.attempts.searches[a.stage] = nextSearch
	a.noteFullZone()
	a.noteLostNames(time.Now())
	a.storeProgress()
}

// decideUnits compares the units with the existing records. Units that need no write, or that must not be applied, are no longer
// pending.
func (a *applyCall) decideUnits(existing existingRecords) {
	a.existing = existing
	a.attempts.capacity.noteSize(existing.size())
	for _, name := range a.remaining(a.order) {
		u := a.pending[name]
		for _, refused := range a.decideUnit(u) {
			refused.Op, refused.Zone = a.backend.op("apply"), a.zone
			a.errs = append(a.errs, refused)
		}
		if len(u.writes) == 0 {
			delete(a.pending, name)
		}
	}
}

// remaining returns the pending units of a list.
func (a *applyCall) remaining(units []string) []string {
	var out []string
	for _, name := range units {
		if a.pending[name] != nil {
			out = append(out, name)
		}
	}
	return out
}

// fit returns how many of the pending units fit into the next request.
func (a *applyCall) fit(units []string) int {
	changes, growth, values := 0, 0, 0
	known := &a.attempts.capacity
	room, maxValues := a.room(), batchLimit(a.backend.config.Provider, a.stage, known.peak-known.first)
	for i, name := range units {
		u := a.pending[name]
		changes, growth, values = changes+len(u.writes), growth+u.growth(), values+u.touchedValues()
		isTooMuch := changes > a.backend.pace.changes || growth > room || values > maxValues
		if i > 0 && isTooMuch { // the first unit is sent even if it is too large
			return i
		}
	}
	return len(units)
}

// storeProgress stores for the caller that the pending units are not made.
func (a *applyCall) storeProgress() { a.storeProgressAssuming(nil) }

// storeProgressAssuming is like storeProgress, but counts the accepted units as made, although no listing has shown them yet.
func (a *applyCall) storeProgressAssuming(accepted map[string]bool) {
	d := &a.delivery
	p := &progress{errs: slices.Clone(a.errs), stopReason: d.stopReason, noResults: !d.delivered && len(d.rejected) == 0}
	for _, name := range a.remaining(a.order) {
		u := a.pending[name]
		switch {
		case d.rejected[name] != nil:
			p.errs = append(p.errs, a.errorsOf(u.unfinishedChanges(), d.rejected[name])...)
		case !accepted[name]:
			p.untried = append(p.untried, u.unfinishedChanges()...)
		}
	}
	a.progress.Store(p)
}

// result returns the errors of all changes that are not made.
func (a *applyCall) result(ctx context.Context) error {
	p := a.progress.Load()
	return errors.Join(slices.Concat(p.errs, a.untriedErrors(ctx, p))...)
}

// untriedErrors returns why the untried changes were not sent.
func (a *applyCall) untriedErrors(ctx context.Context, p *progress) []error {
	switch {
	case len(p.untried) == 0:
		return nil
	case ctx.Err() != nil:
		finished := len(a.all) - len(p.untried)
		return []error{backend.Unfinished(ctx, a.backend.op("apply"), a.zone, p.untried, finished)}
	case p.stopReason == nil: // the goroutine has panicked, which Apply reports
		return nil
	case p.noResults && !errors.Is(p.stopReason, backend.ErrFull): // all changes are affected, so one error covers the zone
		return []error{&backend.Error{Kind: kindOf(p.stopReason), Op: a.backend.op("apply"), Zone: a.zone, Err: p.stopReason}}
	}
	return a.errorsOf(p.untried, p.stopReason)
}

func (a *applyCall) errorsOf(changes []backend.Change, cause error) []error {
	errs := make([]error, len(changes))
	for i, c := range changes {
		errs[i] = &backend.Error{Kind: kindOf(cause), Op: a.backend.op("apply"), Zone: a.zone, Key: c.Key(), Err: cause}
	}
	return errs
}
