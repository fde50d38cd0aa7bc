package view

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/clusters"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/synchronization"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// gate is the way to the writer for all changes of this cluster's records. It removes the changes that must not be made, and tells the
// results of the others to the parts that remember them.
type gate struct {
	rules    *policy.Policy
	registry ownership.Registry
	retainer *retainer
	edits    *editMonitor
	writer   *write.Writer

	crd             *crdRegistry
	deletions       *deletion.Tracker
	heartbeats      *clusters.Heartbeats
	repeats         *repeats
	decisionLog     *decisionLog
	synchronization *synchronization.State

	log     *slog.Logger
	metrics *Metrics
}

// carryOut makes the allowed changes, and returns an error that names the changes that were not made.
func (g *gate) carryOut(ctx context.Context, entries []*write.Entry, snapshot *zones.Snapshot, origin write.Origin) error {
	out := write.Outcome{Origin: origin}
	if origin == write.FromWebhook { // external-dns has not checked the owners, so the write requires unchanged ownership records
		entries = append(entries, ownershipGuards(entries, snapshot)...)
	}
	entries = withoutImpliedOwnership(entries, g.registry, snapshot)
	g.restrictAddresses(entries)
	refuseYielded(entries, g.heartbeats.Yielded(ctx, snapshot))
	write.RefuseUnits(entries) // a record and its ownership record are only refused together

	jobs := g.writer.Jobs(entries, &out)
	checkOwnership := checkOwnershipRecords(entries, snapshot)
	checkNotOwned := func(x *write.Entry) error { return x.NotOwned }
	hasOwnership := write.UnitsWith(entries, func(x *write.Entry) bool { return x.IsOwnership })
	checkDeletions := func(j *write.Job) write.Check { return g.retainer.checkDeletions(ctx, j, hasOwnership, snapshot) }

	// Each step removes changes from the jobs, and adds the reasons to out.
	write.RemoveBackedOff(entries, jobs, &out)
	write.RemoveForbidden(jobs, backend.Conflict, &out, g.retainer.checkOrigin)
	write.RemoveForbidden(jobs, backend.Conflict, &out, write.InEveryJob(checkOwnership))
	write.RemoveForbidden(jobs, backend.Conflict, &out, write.InEveryJob(checkNotOwned))
	if origin == write.FromPlan { // the webhook itself only deletes a name that it should not have created
		write.RemoveForbidden(jobs, backend.Rejected, &out, checkDeletions)
	}

	for _, j := range jobs {
		useExistingOwnership(j, snapshot)
	}
	g.edits.saveRevertible(ctx, jobs, snapshot, &out, g.retainer.facts) // before the write, during which the webhook may be killed
	return g.write(ctx, entries, jobs, snapshot, &out)
}

// write makes the changes in jobs, and tells the result of all entries to those who remember it. It overwrites the slice entries.
func (g *gate) write(ctx context.Context, entries []*write.Entry, jobs []*write.Job, snapshot *zones.Snapshot, out *write.Outcome) error {
	g.writer.Write(ctx, jobs, snapshot, out)
	if out.Origin == write.FromPlan {
		g.synchronization.NoteLocalFailure(localFailureIn(out))
	}
	if !g.writer.DryRun && g.registry.IgnoresZones() {
		g.crd.noteAttempts(entries, out, snapshot)
	}

	entries = slices.DeleteFunc(entries, out.NeedsNoReport)
	reasons := g.decisionLog.currentReasons()
	err := g.writer.Report(entries, out, reasons.forChanges(g.deletions.Pending(time.Now())))
	if !g.writer.DryRun {
		g.deletions.NoteChanges(out.RecordChanges(entries), time.Now())
		g.heartbeats.NoteChanges(ctx, entries, out, snapshot)
		g.repeats.note(ctx, g.log, g.metrics, entries, out)
	}
	g.decisionLog.logFailures(ctx, g.log, entries, out)
	return err
}

// restrictAddresses removes from each change the addresses that its view does not allow, and refuses the change if no address is left. It
// checks all changes, including changes that external-dns has planned with an earlier configuration.
func (g *gate) restrictAddresses(entries []*write.Entry) {
	for _, x := range entries {
		if x.New == nil || x.Refused != nil {
			continue
		}
		if allowed := x.View.Allowed(g.rules, x.Zone, x.New); allowed != nil {
			x.New = allowed
		} else {
			x.Refused = x.View.NotAllowed(x.New)
		}
	}
}

// refuseYielded refuses new values for the names that this cluster leaves to another one. An Adjust does not request them, but a failover
// needs none.
func refuseYielded(entries []*write.Entry, yielded clusters.YieldedNames) {
	for _, x := range entries {
		if x.New != nil && x.Refused == nil {
			x.Refused = yielded.Check(x.View.Name, x.Unit)
		}
	}
}
