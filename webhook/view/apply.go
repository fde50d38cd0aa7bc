package view

import (
	"context"
	"iter"
	"slices"
	"time"

	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/publishing/synchronization"
	"github.com/spokedns/spokedns/webhook/internal/publishing/write"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
)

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
		p.decisionLog.warnOfOwner(ctx, p.log, p.config.Registry, entries, p.results.current().siteTargets)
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
	write.MarkBackedOff(entries)
	snapshot, outdated := p.refreshedFor(ctx, entries, snapshot)
	p.refuseNamesOfOthers(entries, snapshot, outdated)
	p.refuseWithoutOwnership(entries, snapshot)
	if err := p.carryOut(ctx, entries, snapshot, write.FromPlan); err != nil {
		return synchronization.Failed, err
	}
	return synchronization.Succeeded, nil
}

// carryOut makes the allowed changes, and returns an error that names the changes that were not made.
func (p *Provider) carryOut(ctx context.Context, entries []*write.Entry, snapshot *zones.Snapshot, origin write.Origin) error {
	out := write.Outcome{Origin: origin}
	if origin == write.FromWebhook { // external-dns has not checked the owners, so the write requires unchanged ownership records
		entries = append(entries, ownershipGuards(entries, snapshot)...)
	}
	entries = withoutImpliedOwnership(entries, p.config.Registry, snapshot)
	p.restrictAddresses(entries)
	write.RefuseUnits(entries) // a record and its ownership record are only refused together

	jobs := p.writer.Jobs(entries, &out)
	checkOwnership := checkOwnershipRecords(entries, snapshot)
	checkNotOwned := func(x *write.Entry) error { return x.NotOwned }
	hasOwnership := write.UnitsWith(entries, func(x *write.Entry) bool { return x.IsOwnership })
	checkDeletions := func(j *write.Job) write.Check { return p.retainer.checkDeletions(ctx, j, hasOwnership, snapshot) }

	// Each step removes changes from the jobs, and adds the reasons to out.
	write.RemoveBackedOff(entries, jobs, &out)
	write.RemoveForbidden(jobs, backend.Conflict, &out, p.retainer.checkOrigin)
	write.RemoveForbidden(jobs, backend.Conflict, &out, write.InEveryJob(checkOwnership))
	write.RemoveForbidden(jobs, backend.Conflict, &out, write.InEveryJob(checkNotOwned))
	write.RemoveForbidden(jobs, backend.Rejected, &out, checkDeletions)

	for _, j := range jobs {
		useExistingOwnership(j, snapshot)
	}
	p.edits.saveRevertible(ctx, jobs, snapshot, &out) // before the write, during which the webhook may be killed
	return p.write(ctx, entries, jobs, snapshot, &out)
}

// write makes the changes in jobs, and tells the result of all entries to those who remember it. It overwrites the slice entries.
func (p *Provider) write(
	ctx context.Context, entries []*write.Entry, jobs []*write.Job, snapshot *zones.Snapshot, out *write.Outcome,
) error {
	p.writer.Write(ctx, jobs, snapshot, out)
	if !p.config.DryRun && p.config.Registry.IgnoresZones() {
		p.noteAttempts(entries, out, snapshot)
	}

	entries = slices.DeleteFunc(entries, out.NeedsNoReport)
	reasons := p.decisionLog.currentReasons()
	err := p.writer.Report(ctx, entries, out, reasons.forChanges(p.deletions.Pending(time.Now())))
	if !p.config.DryRun {
		p.deletions.NoteChanges(out.RecordChanges(entries))
		p.repeats.note(ctx, p.log, p.config.Metrics, entries, out)
	}
	p.decisionLog.logFailures(ctx, p.log, entries, out)
	return err
}
