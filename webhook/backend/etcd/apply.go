package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/webhook/backend"
)

const (
	maxOps                  = 128       // etcd's default limit for operations, and for conditions, in a transaction
	maxBytes                = 512 << 10 // in one transaction; etcd's limit is 1.5 MiB
	maxParallelTransactions = 8
	maxAttempts             = 6
	maxSharedAttempts       = 2 // after that many conflicts, a unit gets its own transaction, so that it delays no others
	// maxDenials is the number of forbidden transactions after which the user probably may write nothing, unless a change was made.
	maxDenials = 256
)

var (
	errContended = errors.New("other programs changed it at the same time, again and again")
	errStopped   = errors.New("not tried after the failure of another change")
)

// Apply implements backend.Backend.
func (b *Backend) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	if len(changes) == 0 {
		return nil
	}
	z := b.zone(zone)
	c, err := b.refresh(ctx, z)
	if err != nil {
		return b.wrap("apply", zone, err)
	}
	a := &apply{Backend: b, zone: z, conn: c}
	storable := a.rejectUnstorable(backend.Units(changes))
	a.run(ctx, storable)
	return errors.Join(a.errs...)
}

// apply is the state of one call of Apply.
type apply struct {
	*Backend
	zone *zone
	conn *conn

	mu           sync.Mutex
	errs         []error
	made         int                // number of changes made
	retries      [][]backend.Change // units (changes that are made together) whose keys another writer has changed
	unreached    []backend.Change   // changes that were not tried
	rev          int64              // revision of the last transaction
	stopped      bool               // an error would also affect the other changes
	denials      int                // forbidden transactions
	deletedNames []string           // names with deleted RRsets
}

// rejectUnstorable rejects the units with records that Limits excludes, and returns the others.
func (a *apply) rejectUnstorable(units [][]backend.Change) [][]backend.Change {
	storable := units[:0]
	for _, unit := range units {
		if rejected := a.checkLimits(unit); rejected != nil {
			a.reject(unit, rejected)
		} else {
			storable = append(storable, unit)
		}
	}
	return storable
}

// checkLimits returns why a new record of the unit cannot be stored, or nil.
func (a *apply) checkLimits(unit []backend.Change) *rejection {
	for _, c := range unit {
		if c.New == nil {
			continue
		}
		if err := a.limits.Check(a.zone.zone, *c.New); err != nil {
			return &rejection{backend.Rejected, c.Key(), err}
		}
	}
	return nil
}

// run applies the units, and then deletes the guard keys that only the deleted records needed.
func (a *apply) run(ctx context.Context, units [][]backend.Change) {
	a.writeWithRetries(ctx, units)
	a.reportUnreached(ctx)
	if ctx.Err() == nil && !a.stopped {
		a.removeGuards(ctx)
	}
}

// writeWithRetries writes the units. If another writer has changed their keys, it updates the zone's copy and plans them again.
func (a *apply) writeWithRetries(ctx context.Context, units [][]backend.Change) {
	for attempt := 0; attempt < maxAttempts && len(units) > 0; attempt++ {
		units = a.round(ctx, units, attempt)
		if len(units) > 0 && ctx.Err() == nil {
			if err := a.zone.refresh(ctx, a.conn); err != nil {
				a.fail(slices.Concat(units...), err)
				return
			}
		}
	}
	for _, unit := range units {
		a.reject(unit, &rejection{backend.Conflict, unit[0].Key(), errContended})
	}
}

// reportUnreached reports the changes that were not tried, because the context ended or an earlier error would have affected them, too.
func (a *apply) reportUnreached(ctx context.Context) {
	if len(a.unreached) == 0 {
		return
	}
	if ctx.Err() != nil {
		a.errs = append(a.errs, backend.Unfinished(ctx, "etcd: apply", a.zone.zone, a.unreached, a.made))
		return
	}
	err := fmt.Errorf("%w: this one and %d more", errStopped, len(a.unreached)-1)
	a.errs = append(a.errs, backend.Unreached("etcd: apply", a.zone.zone, a.unreached, err))
}

// round plans the units in order, and sends each transaction as soon as it is full. It returns the units that must be tried again.
func (a *apply) round(ctx context.Context, units [][]backend.Change, attempt int) [][]backend.Change {
	a.retries = nil
	var g errgroup.Group
	g.SetLimit(maxParallelTransactions)
	send := func(b *batch) {
		if len(b.plans) > 0 {
			g.Go(func() error {
				a.commit(ctx, b)
				return nil
			})
		}
	}

	current := newBatch()
	for _, unit := range units {
		p, mustWrite := a.planOrFinish(ctx, unit)
		if !mustWrite {
			continue
		}
		if p.large() {
			g.Go(func() error {
				a.commitLarge(ctx, p)
				return nil
			})
			continue
		}
		if !current.fits(p) || attempt >= maxSharedAttempts {
			send(current)
			current = newBatch()
		}
		current.add(p)
	}
	send(current)
	_ = g.Wait() // failures are collected in a.errs
	return a.retries
}

// planOrFinish returns the plan of a unit that needs a transaction. For any other unit, it records the result of this round.
func (a *apply) planOrFinish(ctx context.Context, unit []backend.Change) (_ *plan, mustWrite bool) {
	if a.isStopped(ctx) {
		a.skip(unit)
		return nil, false
	}
	p, rejected := a.zone.plan(unit, a.limits)
	switch {
	case rejected != nil:
		a.reject(unit, rejected)
	case p == nil: // the zone's copy was discarded, and is loaded again before the next round
		a.retry(unit)
	case p.isEmpty():
		const noRevision = 0 // nothing is written
		a.succeed(noRevision, p)
	default:
		return p, true
	}
	return nil, false
}

// commit sends one transaction. If etcd rejects it because of its size or the permission for a key, each unit is sent separately.
func (a *apply) commit(ctx context.Context, b *batch) {
	if a.isStopped(ctx) {
		for _, p := range b.plans {
			a.skip(p.unit)
		}
		return
	}
	compares, ops := b.transaction()
	resp, err := a.conn.commit(ctx, compares, ops)
	switch {
	case err != nil && (tooLarge(err) || isForbidden(err)) && len(b.plans) > 1:
		for _, p := range b.plans {
			single := newBatch()
			single.add(p)
			a.commit(ctx, single)
		}
	case err != nil:
		a.stopIfGeneral(err)
		for _, p := range b.plans {
			a.fail(p.unit, err)
		}
	case !resp.Succeeded: // a condition has failed, because another writer has changed the keys
		for _, p := range b.plans {
			a.retry(p.unit)
		}
	default:
		a.succeed(resp.Header.Revision, b.plans...)
	}
}

// commitLarge writes a unit that needs several transactions. Additions are first and deletions last, so that names always have an answer.
// Each transaction checks that nothing has changed since the previous transaction.
func (a *apply) commitLarge(ctx context.Context, p *plan) {
	var guards []*pb.RequestOp
	for _, parent := range p.parents {
		if !parent.guarded {
			guards = append(guards, guardOp(p.layout, parent.name))
		}
	}
	opsPerTransaction := maxOps
	if _, _, bytes := p.size(); bytes > maxBytes {
		const longTextsPerTransaction = 4
		opsPerTransaction = longTextsPerTransaction
	}

	rev := p.rev
	for ops := range slices.Chunk(p.appendOperations(guards), opsPerTransaction) {
		var compares []*pb.Compare
		for _, s := range p.spans {
			compares = append(compares, s.unchangedSince(rev))
		}
		resp, err := a.conn.commit(ctx, compares, ops)
		if err != nil {
			a.stopIfGeneral(err)
			a.fail(p.unit, err)
			return
		}
		if !resp.Succeeded {
			a.retry(p.unit)
			return
		}
		rev = resp.Header.Revision
	}
	a.succeed(rev, p)
}

func (a *apply) isStopped(ctx context.Context) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.stopped || ctx.Err() != nil
}

// stopIfGeneral prevents further transactions if err would affect them, too. A rejection does not, and a role can have any keys.
func (a *apply) stopIfGeneral(err error) {
	kind, _ := a.classify(err)
	a.mu.Lock()
	defer a.mu.Unlock()
	if isForbidden(err) {
		a.denials++
		a.stopped = a.stopped || a.denials >= maxDenials && a.made == 0
	} else if kind != backend.Rejected {
		a.stopped = true
	}
}

func (a *apply) skip(unit []backend.Change) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.unreached = append(a.unreached, unit...)
}

func (a *apply) retry(unit []backend.Change) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.retries = append(a.retries, unit)
}

func (a *apply) succeed(rev int64, plans ...*plan) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.rev = max(a.rev, rev)
	for _, p := range plans {
		a.made += len(p.unit)
		for _, c := range p.unit {
			if c.New == nil && !p.isEmpty() {
				a.deletedNames = append(a.deletedNames, c.Old.Name)
			}
		}
	}
}

// fail reports an etcd error for every RRset of the unit.
func (a *apply) fail(unit []backend.Change, err error) {
	kind, err := a.classify(err)
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, c := range unit {
		a.errs = append(a.errs, &backend.Error{Kind: kind, Op: "etcd: apply", Zone: a.zone.zone, Key: c.Key(), Err: err})
	}
}

// reject reports that a unit cannot be applied: first the invalid change, then those that depend on it.
func (a *apply) reject(unit []backend.Change, cause *rejection) {
	a.mu.Lock()
	defer a.mu.Unlock()
	report := func(key backend.Key, err error) {
		a.errs = append(a.errs, &backend.Error{Kind: cause.kind, Op: "etcd: apply", Zone: a.zone.zone, Key: key, Err: err})
	}
	report(cause.key, cause.err)
	for _, c := range unit {
		if c.Key() != cause.key {
			report(c.Key(), fmt.Errorf("depends on the change of %s", cause.key))
		}
	}
}
