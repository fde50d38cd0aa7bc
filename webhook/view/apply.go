package view

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"log/slog"
	"slices"
	"time"

	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/base/parallel"
	"github.com/spokedns/spokedns/webhook/internal/publishing/history"
	"github.com/spokedns/spokedns/webhook/internal/publishing/share"
	"github.com/spokedns/spokedns/webhook/internal/publishing/synchronization"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
)

// maxBatch is how many changes a backend gets at a time. After each batch, an Apply whose time is over stops and reports what is missing.
const maxBatch = 20_000

// job is the changes of an Apply in one zone. An entry is the change of one RRset.
type job struct {
	view    *zones.View
	zone    string
	entries []*entry
}

// Apply makes the changes, in each zone independently. A failed change does not stop other changes, and is named in the error.
func (p *Provider) Apply(ctx context.Context, changes *plan.Changes) error {
	return p.ApplyParts(ctx, func(yield func(*plan.Changes, error) bool) { yield(changes, nil) })
}

// ApplyParts is Apply for changes that arrive in parts. Each part is only valid until the next one is requested. If parts yields an error,
// the changes are incomplete, and none is made.
func (p *Provider) ApplyParts(ctx context.Context, parts iter.Seq2[*plan.Changes, error]) error {
	return p.applyIn(ctx, allViews, parts)
}

func (p *Provider) applyIn(ctx context.Context, scope viewScope, parts iter.Seq2[*plan.Changes, error]) error {
	done := p.synchronization.Applying()
	result, err := p.apply(ctx, scope, parts)
	done(result)
	p.config.Metrics.ended("apply", err)
	return err
}

// apply checks and makes the changes.
func (p *Provider) apply(ctx context.Context, scope viewScope, parts iter.Seq2[*plan.Changes, error]) (synchronization.Result, error) {
	// After a restart or a reload, this can be the first request. Without the found zones, their names would be written to a parent zone.
	findsZones := p.config.Found != nil
	if findsZones && p.zones.Last() == nil {
		if _, err := p.zones.Current(ctx); err != nil {
			return synchronization.Aborted, err
		}
	}
	entries, err := p.entriesOf(parts)
	if err != nil {
		return synchronization.Aborted, err
	}
	entries = scope.limit(entries)
	if len(entries) == 0 {
		return synchronization.Succeeded, nil
	}
	if p.synchronization.HaveViewsChanged() {
		return synchronization.Aborted, errViewsChanged
	}

	p.ownershipMismatches.forgetRequested(entries)
	p.externalDNS.noteOwners(ctx, p.log, p.zones.Identity(), entries)
	if p.config.Moves != nil { // a failover only changes records with the configured owner ID
		p.decisionLog.warnOfOwner(ctx, p.log, p.config.Registry, entries, p.result.Load().siteTargets)
	}

	// If only some zones cannot be listed, the snapshot has their last known records, which are usually sufficient.
	snapshot, listErr := p.zones.Current(ctx)
	if snapshot == nil {
		return synchronization.Aborted, listErr
	}
	if p.config.Registry.IgnoresZones() { // external-dns has not compared its changes with the zones, so that needs current records
		if listErr != nil {
			return synchronization.Aborted, listErr
		}
		entries = p.reconcileWithZones(entries, snapshot)
	}
	markBackedOff(entries)
	snapshot, outdated := p.refreshedFor(ctx, entries, snapshot)
	p.refuseNamesOfOthers(entries, snapshot, outdated)
	p.refuseWithoutOwnership(entries, snapshot)
	if err := p.carryOut(ctx, entries, snapshot, wholePlan); err != nil {
		return synchronization.Failed, err
	}
	return synchronization.Succeeded, nil
}

// The values for the parameter isWholePlan of carryOut.
const (
	wholePlan          = true
	withoutExternalDNS = false
)

// carryOut makes the allowed changes, and returns an error that names the changes that were not made. isWholePlan is true if entries is
// everything that external-dns requests, so that earlier failures of other names can be forgotten.
func (p *Provider) carryOut(ctx context.Context, entries []*entry, snapshot *zones.Snapshot, isWholePlan bool) error {
	out := outcome{isWholePlan: isWholePlan}
	if !isWholePlan { // external-dns has not checked the owners, so the write requires unchanged ownership records
		entries = append(entries, ownershipGuards(entries, snapshot)...)
	}
	entries = withoutImpliedOwnership(entries, p.config.Registry, snapshot)
	p.restrictAddresses(entries)
	refuseUnits(entries) // a record and its ownership record are only refused together

	jobs := p.jobsOf(entries, &out)
	checkOwnership := checkOwnershipRecords(entries, snapshot)
	checkNotOwned := func(x *entry) error { return x.notOwned }
	hasOwnership := unitsWith(entries, func(x *entry) bool { return x.isOwnership })

	// Each step removes changes from the jobs, and adds the reasons to out.
	removeBackedOff(entries, jobs, &out)
	removeForbidden(jobs, backend.Conflict, &out, p.checkOrigin)
	removeForbidden(jobs, backend.Conflict, &out, inEveryJob(checkOwnership))
	removeForbidden(jobs, backend.Conflict, &out, inEveryJob(checkNotOwned))
	removeForbidden(jobs, backend.Rejected, &out, func(j *job) check { return p.checkDeletions(ctx, j, hasOwnership, snapshot) })

	for _, j := range jobs {
		j.useExistingOwnership(snapshot)
	}
	p.saveRevertible(ctx, jobs, snapshot, &out) // before the write, during which the webhook may be killed
	return p.write(ctx, entries, jobs, snapshot, &out)
}

// write is the only way in which a Provider changes DNS. It makes the changes in jobs, and reports the result of all entries.
// It overwrites the slice entries.
func (p *Provider) write(ctx context.Context, entries []*entry, jobs []*job, snapshot *zones.Snapshot, out *outcome) error {
	if p.config.DryRun {
		p.dryRun(ctx, jobs)
	} else {
		done := p.zones.Writing()
		p.runInOrder(ctx, jobs, snapshot, out)
		done()
		if p.config.Registry.IgnoresZones() && !out.isSharedUpdate {
			p.noteAttempts(entries, out, snapshot)
		}
	}

	return p.report(ctx, slices.DeleteFunc(entries, out.needsNoReport), out)
}

// needsNoReport reports whether a change is left out of the log and the metrics.
func (o *outcome) needsNoReport(x *entry) bool {
	if o.failed(x) {
		return false
	}
	// Heartbeats are written all the time, so counting them would hide that no name changes.
	isSharedBookkeeping := o.isSharedUpdate && x.isOwnership
	return x.changesNothing() || isSharedBookkeeping
}

// jobsOf groups the valid entries by view and zone, and adds the invalid entries to out as failures.
func (p *Provider) jobsOf(entries []*entry, out *outcome) []*job {
	byZone := map[zones.ViewZone]*job{}
	var jobs []*job
	checkStillInView := p.zones.Departed()
	for _, x := range entries {
		if x.refused != nil {
			out.fail(x, backend.Rejected, x.refused)
			continue
		}
		zone := x.view.In(x.zone)
		if err := checkStillInView(zone); err != nil {
			out.fail(x, backend.Temporary, err)
			continue
		}
		j := byZone[zone]
		if j == nil {
			j = &job{view: x.view, zone: x.zone}
			byZone[zone] = j
			jobs = append(jobs, j)
		}
		j.entries = append(j.entries, x)
	}
	return jobs
}

// run makes the changes of several jobs at a time.
func (p *Provider) run(ctx context.Context, jobs []*job, snapshot *zones.Snapshot, out *outcome) {
	viewOf := func(j *job) *zones.View { return j.view }
	zones.InParallel(jobs, viewOf, func(j *job) { p.runJob(ctx, j, p.sharedIn(snapshot, j), out) })
}

// runJob makes the changes of one zone in batches.
func (p *Provider) runJob(ctx context.Context, j *job, zone *share.Zone, out *outcome) {
	policies := p.sharePolicies(j.view)
	log := p.log.With("view", j.view.Name)
	for batch := range batches(j.entries) {
		if err := context.Cause(ctx); err != nil {
			out.addLate(batch, err)
			continue
		}
		changes := make([]backend.Change, len(batch))
		for i, x := range batch {
			changes[i] = backend.Change{Old: zones.Stored(x.old), New: x.new, Unit: x.unit, Guard: x.guard}
		}
		start := time.Now()
		err := parallel.Caught(func() error {
			if out.isSharedUpdate { // it is normal that another cluster has updated a shared name first
				return withoutConflicts(batch, zone.Send(ctx, log, j.view.Backend, changes))
			}
			return zone.Apply(ctx, log, j.view.Backend, changes, policies)
		})()
		p.config.Metrics.zones.Operation(j.view, j.zone, "apply", time.Since(start), err)
		err = p.zones.Answered(ctx, j.view.In(j.zone), err) // classifies the error, and notes an outage
		out.add(ctx, batch, err)
	}
}

// batches splits entries into batches. It never splits a unit: the changes of one host name and of its ownership records.
func batches(entries []*entry) iter.Seq[[]*entry] {
	if len(entries) > maxBatch {
		entries = byUnit(entries)
	}
	return func(yield func([]*entry) bool) {
		for rest := entries; len(rest) > 0; {
			n := min(maxBatch, len(rest))
			for n < len(rest) && rest[n].unit == rest[n-1].unit {
				n++
			}
			if !yield(rest[:n]) {
				return
			}
			rest = rest[n:]
		}
	}
}

// byUnit returns the entries so that the entries of each unit are adjacent. Units are in the order of their first entries.
// This is a counting sort.
func byUnit(entries []*entry) []*entry {
	numbers := make(map[string]int, len(entries)/2) // a unit usually has a record and its ownership record
	unitOf := make([]int, len(entries))
	var sizes []int // by the number of the unit
	for i, x := range entries {
		n, ok := numbers[x.unit]
		if !ok {
			n = len(sizes)
			numbers[x.unit] = n
			sizes = append(sizes, 0)
		}
		unitOf[i] = n
		sizes[n]++
	}

	next := make([]int, len(sizes)) // where the next entry of each unit belongs
	position := 0
	for n, size := range sizes {
		next[n] = position
		position += size
	}

	sorted := make([]*entry, len(entries))
	for i, x := range entries {
		sorted[next[unitOf[i]]] = x
		next[unitOf[i]]++
	}
	return sorted
}

// dryRun logs and counts the changes without making them.
func (p *Provider) dryRun(ctx context.Context, jobs []*job) {
	p.decisionLog.logDryRun(ctx, p.log, jobs)
	for _, j := range jobs {
		for _, x := range j.entries {
			p.config.Metrics.changed(j.view, j.zone, x.op(), "dry_run", 1)
		}
	}
}

// values returns the new values of a record, or the old ones if it is deleted.
func (x *entry) values() []string {
	r := cmp.Or(x.new, x.old)
	if r == nil {
		return nil
	}
	return zones.Stored(r).Values
}

func (x *entry) logAttributes() []any {
	attributes := []any{"view", x.view.Name, "zone", x.zone, "op", x.op(), "record", x.key.String(), "values", x.values()}
	if x.old != nil && x.new != nil {
		return append(attributes, "old", zones.Stored(x.old).Values)
	}
	return attributes
}

// change returns the entry in the form that the history stores.
func (x *entry) change(now time.Time, why string) history.Change {
	c := history.Change{Time: now, Op: x.op(), Type: x.key.Type, SetID: x.key.SetID, By: x.owner, Why: cmp.Or(x.why, why)}
	if x.old != nil {
		c.Old = x.old.Values
	}
	if x.new != nil {
		c.New = x.new.Values
	}
	return c
}

// report logs and counts the result of each change, and returns an error that names the failed ones.
func (p *Provider) report(ctx context.Context, entries []*entry, out *outcome) error {
	if !p.config.DryRun && len(entries) > 0 {
		p.logMade(ctx, entries, out)
	}
	if !p.config.DryRun && !out.isSharedUpdate {
		p.deletions.NoteChanges(recordChanges(entries, out))
		p.repeats.note(ctx, p.log, p.config.Metrics, entries, out)
	}
	if !out.isSharedUpdate { // the decisionLog only explains changes of external-dns; the caller of UpdateSharedNames logs the error
		p.decisionLog.logFailures(ctx, p.log, entries, out)
	}
	for x, failed := range out.entries {
		p.config.Metrics.changed(x.view, x.zone, x.op(), failed.result, 1)
	}
	return out.err(len(entries))
}

// logMade adds the successful changes to the log, the history and the metrics.
func (p *Provider) logMade(ctx context.Context, entries []*entry, out *outcome) {
	level := slog.LevelInfo
	if len(entries) > maxLogLines {
		level = slog.LevelDebug
		p.log.InfoContext(ctx, "changes applied", "made", len(entries)-out.missing(), "of", len(entries))
	}
	logged := p.log.Enabled(ctx, level)
	reasons := p.knowledge()
	now := time.Now()
	type series struct {
		view     *zones.View
		zone, op string
	}
	made := map[series]int{}
	for _, x := range entries {
		if out.failed(x) {
			continue
		}
		if !x.isOwnership {
			p.history.Note(x.view.Name, x.unit, x.change(now, reasons.reasonForChange(x)))
		}
		if logged {
			p.log.Log(ctx, level, "changed", x.logAttributes()...)
		}
		made[series{x.view, x.zone, x.op()}]++
	}
	for s, n := range made {
		p.config.Metrics.changed(s.view, s.zone, s.op, "success", n)
	}
}

// errUnreached is the error for the changes that were not attempted before the deadline.
var errUnreached = errors.New("not reached in time")
