package chain

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

const opApply = "chain: apply"

// Apply implements backend.Backend. It sends no further changes after ctx has ended. A running request continues in the background,
// together with the check of its result and the repair of what it has left incomplete.
func (b *Backend) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	if ctx.Err() != nil {
		return backend.Unfinished(ctx, opApply, zone, changes, 0)
	}
	filter, err := b.filterFor(ctx, opApply, zone)
	if err != nil || len(changes) == 0 {
		return err
	}
	if b.peer.applying.Acquire(ctx, 1) != nil {
		return &backend.Error{Kind: backend.Temporary, Op: opApply, Zone: zone,
			Err: fmt.Errorf("wait for another change, which may still be running: %w", context.Cause(ctx))}
	}

	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	a := b.newApplyCall(zone, filter, changes, &b.zoneState(zone).attempts, stop)
	done := make(chan error, 1)
	started := b.background.start(ctx, func(background context.Context) {
		var r *repair
		err := backend.Caught(func() {
			r = a.runAndRepair(ctx, background)
		})
		b.peer.applying.Release(1)
		done <- err
		if err == nil && r != nil {
			r.repeat(background)
		}
	})
	if !started {
		b.peer.applying.Release(1)
		return &backend.Error{Kind: backend.Temporary, Op: opApply, Zone: zone, Err: errClosed}
	}

	select {
	case err = <-done:
	case <-ctx.Done():
	}
	return errors.Join(err, a.result(ctx))
}

// applyCall is the state of one call of Apply. Its goroutine holds peer.applying.
type applyCall struct {
	backend  *Backend
	zone     string
	filter   *filter
	all      []backend.Change
	attempts *attempts
	// stop ends the caller's context: the caller returns, and no further changes are sent.
	stop context.CancelCauseFunc

	order    []string         // names of the units, which are groups of changes that are made together or not at all
	pending  map[string]*unit // units with writes that are not made yet
	existing existingRecords  // the listing from which the writes were determined
	errs     []error          // errors about units that must not be applied
	delivery delivery
	progress atomic.Pointer[progress]
}

// progress is what the caller reports if it returns now.
type progress struct {
	errs      []error
	untried   []backend.Change
	end       error // why the untried changes were not sent, unless the caller's context has ended
	noResults bool  // the other webhook has neither accepted nor rejected a change
}

func (b *Backend) newApplyCall(zone string, f *filter, all []backend.Change, earlier *attempts, stop context.CancelCauseFunc) *applyCall {
	a := &applyCall{backend: b, zone: zone, filter: f, all: all, attempts: earlier, stop: stop, pending: map[string]*unit{}}
	for _, changes := range backend.Units(all) {
		u := &unit{name: changes[0].Group(), changes: changes}
		a.pending[u.name] = u
		a.order = append(a.order, u.name)
	}
	a.progress.Store(&progress{untried: all})
	return a
}

// runAndRepair lists the records, sends the changes, and tries once to repair what they have left incomplete. It returns that repair, or
// nil if the listing fails.
func (a *applyCall) runAndRepair(ctx, background context.Context) *repair {
	a.cancelRepairs()
	began := time.Now()
	listing, err := a.backend.content(ctx, began)
	if err != nil {
		a.progress.Store(&progress{untried: a.all, end: err, noResults: true})
		return nil
	}
	a.run(ctx, background, listing.in(a.zone))

	r := a.repair()
	r.try(background, began)
	return r
}

// run sends the changes until ctx ends. A running request continues until background ends.
func (a *applyCall) run(ctx, background context.Context, existing existingRecords) {
	a.decideUnits(existing)
	last := a.attempts.search
	postponed := a.postpone(time.Now())
	a.delivery = delivery{
		send:      func(units []string) error { return a.send(ctx, background, units) },
		remaining: a.remaining,
		fit:       a.fit,
	}
	next := a.delivery.run(a.remaining(a.order), last)
	for _, name := range last.suspects {
		if postponed[name] {
			next.suspects = append(next.suspects, name)
		}
	}
	a.attempts.search = next
	a.publish(nil)
}

// decideUnits compares the units with the existing records. Units that need no write, or that must not be applied, are no longer
// pending.
func (a *applyCall) decideUnits(existing existingRecords) {
	a.existing = existing
	for _, name := range a.remaining(a.order) {
		u := a.pending[name]
		for _, refused := range a.decideUnit(u) {
			refused.Op, refused.Zone = opApply, a.zone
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
	changes := 0
	for i, name := range units {
		changes += len(a.pending[name].writes)
		if i > 0 && changes > a.backend.pace.changes { // the first unit is sent even if it is too large
			return i
		}
	}
	return len(units)
}

// publish stores the progress for the caller. Units that the other webhook has accepted count as made.
func (a *applyCall) publish(accepted map[string]bool) {
	d := &a.delivery
	p := &progress{errs: slices.Clone(a.errs), end: d.end, noResults: !d.delivered && len(d.rejected) == 0}
	for _, name := range a.remaining(a.order) {
		u := a.pending[name]
		switch {
		case d.rejected[name] != nil:
			p.errs = append(p.errs, a.errorsOf(u.open(), d.rejected[name])...)
		case !accepted[name]:
			p.untried = append(p.untried, u.open()...)
		}
	}
	a.progress.Store(p)
}

// result returns the errors of all changes that are not made.
func (a *applyCall) result(ctx context.Context) error {
	p := a.progress.Load()
	var untried []error
	switch {
	case len(p.untried) == 0: // p.errs is complete
	case ctx.Err() != nil:
		untried = []error{backend.Unfinished(ctx, opApply, a.zone, p.untried, len(a.all)-len(p.untried))}
	case p.end == nil: // after a panic, which Apply reports
	case p.noResults:
		untried = []error{&backend.Error{Kind: kindOf(p.end), Op: opApply, Zone: a.zone, Err: p.end}}
	default:
		untried = a.errorsOf(p.untried, p.end)
	}
	return errors.Join(slices.Concat(p.errs, untried)...)
}

func (a *applyCall) errorsOf(changes []backend.Change, cause error) []error {
	errs := make([]error, len(changes))
	for i, c := range changes {
		errs[i] = &backend.Error{Kind: kindOf(cause), Op: opApply, Zone: a.zone, Key: c.Key(), Err: cause}
	}
	return errs
}
