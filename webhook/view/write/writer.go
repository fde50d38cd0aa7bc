// Package write changes the records in the zones. An Entry is the change of one RRset. Its caller groups entries into jobs, removes those
// that are forbidden, and lets a Writer make the others. The Outcome has the failures of all these steps.
package write

import (
	"context"
	"hash/maphash"
	"log/slog"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/history"
	"github.com/spokedns/spokedns/webhook/view/parallel"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Policies says how names are shared with other clusters.
type Policies interface {
	// SharePolicies returns the policies of the last Adjust by host name, or nil before the first one.
	SharePolicies(v *zones.View) map[string]share.Policy
}

// Config contains the settings and dependencies of a Writer.
type Config struct {
	Zones    *zones.Lister
	Policies Policies
	Monitors *share.HeartbeatMonitors
	History  *history.History
	Registry ownership.Registry
	DryRun   bool // the changes are only logged
	Log      *slog.Logger
	Metrics  Metrics
}

// Writer makes changes that have been checked. It is the only way in which the webhook changes DNS.
type Writer struct {
	Config
	Failing FailingZones
	seed    maphash.Seed

	mu            sync.Mutex
	dryRunChanges map[uint64]struct{} // hashes of the changes that the last dry run logged
}

// New returns a Writer.
func New(c Config) *Writer { return &Writer{Config: c, seed: maphash.MakeSeed()} }

// Job is the changes of an Apply in one zone.
type Job struct {
	View    *zones.View
	Zone    string
	Entries []*Entry
}

// Jobs groups the valid entries by view and zone, and adds the invalid entries to out as failures.
func (w *Writer) Jobs(entries []*Entry, out *Outcome) []*Job {
	byZone := map[zones.ViewZone]*Job{}
	var jobs []*Job
	checkStillInView := w.Zones.Departed()
	for _, x := range entries {
		if x.Refused != nil {
			out.fail(x, backend.Rejected, x.Refused)
			continue
		}
		zone := x.View.In(x.Zone)
		if err := checkStillInView(zone); err != nil {
			out.fail(x, backend.Temporary, err)
			continue
		}
		j := byZone[zone]
		if j == nil {
			j = &Job{View: x.View, Zone: x.Zone}
			byZone[zone] = j
			jobs = append(jobs, j)
		}
		j.Entries = append(j.Entries, x)
	}
	return jobs
}

// Write makes the changes of jobs, and adds the failures to out. The caller then calls Report.
func (w *Writer) Write(ctx context.Context, jobs []*Job, snapshot *zones.Snapshot, out *Outcome) {
	defer w.Failing.note(jobs, out)
	if w.DryRun {
		w.dryRun(ctx, jobs)
		return
	}
	done := w.Zones.Writing()
	w.runInOrder(ctx, jobs, snapshot, out)
	done(knownChanges(jobs, snapshot, out)...)
}

// knownChanges returns the changes of finished jobs, or nil if only a listing shows what the zones have now.
func knownChanges(jobs []*Job, snapshot *zones.Snapshot, out *Outcome) (made []zones.Change) {
	if out.Origin != FromWebhook || len(out.Failures) > 0 {
		return nil
	}
	for _, j := range jobs {
		for _, x := range j.Entries {
			if len(made) > zones.MaxOwnChanges || out.Failed(x) || snapshot.SharedAt(j.View, x.Unit) != nil {
				return nil
			}
			if !x.Guard {
				made = append(made, zones.Change{ViewZone: j.View.In(j.Zone), Key: x.Key, New: x.New})
			}
		}
	}
	return made
}

// run makes the changes of several jobs at a time.
func (w *Writer) run(ctx context.Context, jobs []*Job, snapshot *zones.Snapshot, out *Outcome) {
	viewOf := func(j *Job) *zones.View { return j.View }
	zones.InParallel(jobs, viewOf, func(j *Job) { w.runJob(ctx, j, w.sharedIn(snapshot, j.View.In(j.Zone)), out) })
}

// runJob makes the changes of one zone.
func (w *Writer) runJob(ctx context.Context, j *Job, zone *share.Zone, out *Outcome) {
	w.runBatches(ctx, j, zone, out)
	w.updateInFullZone(ctx, j, zone, out)
}

// runBatches logs each batch at once, because the webhook can be killed before the last one.
func (w *Writer) runBatches(ctx context.Context, j *Job, zone *share.Zone, out *Outcome) {
	policies := w.Policies.SharePolicies(j.View)
	log := w.Log.With("view", j.View.Name)
	for batch := range batches(j.Entries) {
		if err := context.Cause(ctx); err != nil {
			out.addLate(batch, err)
			continue
		}
		changes := make([]backend.Change, len(batch))
		for i, x := range batch {
			changes[i] = backend.Change{Old: zones.Stored(x.Old), New: x.New, Unit: x.Unit, Guard: x.Guard, IsFirst: x.IsFirst}
		}
		start := time.Now()
		err := parallel.Caught(func() error {
			if out.Origin == fromClusters { // it is normal that another cluster has updated a shared name first
				return withoutConflicts(batch, zone.Send(ctx, log, j.View.Backend, changes))
			}
			return zone.Apply(ctx, log, j.View.Backend, changes, policies)
		})()
		if !out.isExpected(batch[0], err) {
			w.Metrics.Zones.Operation(j.View, j.Zone, "apply", time.Since(start), err)
		}
		err = w.Zones.Answered(ctx, j.View.In(j.Zone), err) // classifies the error, and notes an outage
		out.add(ctx, batch, err)
		w.logMade(ctx, batch, out)
	}
}

// dryRun logs and counts the changes without making them. A change that the last dry run has already logged is logged at level debug.
func (w *Writer) dryRun(ctx context.Context, jobs []*Job) {
	w.mu.Lock()
	defer w.mu.Unlock()
	current := map[uint64]struct{}{}
	for _, j := range jobs {
		for _, x := range j.Entries {
			key := x.Hash(w.seed)
			current[key] = struct{}{}
			level := slog.LevelInfo
			if _, known := w.dryRunChanges[key]; known {
				level = slog.LevelDebug
			}
			w.Log.LogAttrs(ctx, level, "dry run: would change", x.AppendLogAttributes(nil)...)
			w.Metrics.changed(j.View, j.Zone, x.Op(), "dry_run", 1)
		}
	}
	w.dryRunChanges = current
}
