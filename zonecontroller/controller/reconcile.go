package controller

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/internal/checkpoint"
)

// reconciliation is one reconciliation of a zone, with the objects and the stored state. Results of single steps are
// returned, or stored in the state of their server.
type reconciliation struct {
	*Controller
	task
	records []v1alpha1.DNSRecord
	servers []v1alpha1.DNSServer // all DNSServers
	above   []v1alpha1.DNSZone   // parent zones, and zones with the same name
	below   []v1alpha1.DNSZone
	state   *zoneState

	referencesDue time.Time // when new references to nothing count as applied; zero without any
	kept          keptRecords
	foreign       *foreignRecords
	unconfirmed   []readiness // the problem of a deleted DNSZone whose zone stays
	isKeyTrial    bool        // the zone is created to find out whether a primary still has its DNSSEC keys

	ended    time.Time          // when the DNSZone was deleted, if it is the zone's last one
	recalled checkpoint.Records // the versions of the DNSRecords that were deleted together with it
}

// task contains the fields that all steps need.
type task struct {
	*Options
	zone *v1alpha1.DNSZone
	now  time.Time
}

type result struct {
	gone        bool // the zone was removed from all servers
	again       bool // reconcile again at once
	incomplete  bool // there are problems, and another attempt may help
	manyChanges bool // the next reconciliation is delayed, see memory.pause
	// due are the deadlines for the next reconciliation. A zero time is no deadline.
	due []time.Time
}

// Reconcile reconciles one zone.
func (c *Controller) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	if req.NamespacedName == noZone { // this key stands for the DNSRecords without spec.zone
		return c.reportSelectedRecords(ctx, time.Now())
	}
	c.memory.pause(ctx, req.NamespacedName)
	r := &reconciliation{Controller: c, task: task{Options: &c.opts, zone: &v1alpha1.DNSZone{}, now: time.Now()}}
	err := c.client.Get(ctx, req.NamespacedName, r.zone)
	if apierrors.IsNotFound(err) {
		// The DNSZone may be created a moment after its DNSRecords, so they get no error at first.
		if wait := c.memory.waitForZone(req.NamespacedName, r.now); wait > 0 {
			return reconcile.Result{RequeueAfter: wait}, nil
		}
		c.memory.forget(req.NamespacedName)
		return reconcile.Result{}, c.reportNoZone(ctx, req.NamespacedName)
	}
	if err != nil {
		return reconcile.Result{}, fmt.Errorf("read DNSZone: %w", err)
	}

	if c.opts.Preload != nil {
		ctx = c.opts.Preload(ctx, r.zone.UID)
	}
	r.state = c.memory.begin(r.zone)
	if r.state.generation != r.zone.Generation {
		r.state.generation, r.state.editedAt = r.zone.Generation, r.now
	}
	var outcome result
	defer func() { r.storeState(ctx, req.NamespacedName, outcome) }()
	if err := r.load(ctx); err != nil {
		r.reportUnread(err)
		return reconcile.Result{}, err
	}
	switch {
	case content.HasEnded(r.zone):
		outcome, err = r.remove(ctx)
	case r.zone.DeletionTimestamp != nil:
		outcome, err = r.decideDeletion(ctx)
	default:
		outcome, err = r.serve(ctx)
	}
	c.opts.Metrics.reconciled(time.Since(r.now), err != nil, outcome.incomplete)
	if err != nil {
		return reconcile.Result{}, err
	}

	wait := r.state.scheduleNext(outcome)
	for _, due := range slices.DeleteFunc(outcome.due, time.Time.IsZero) {
		untilDue := max(time.Until(due), time.Millisecond) // 0 would mean no further reconciliation
		wait = min(wait, untilDue)
	}
	return reconcile.Result{RequeueAfter: wait}, nil
}

// storeState keeps the zone's state for its next reconciliation, unless the zone is gone.
func (r *reconciliation) storeState(ctx context.Context, zone types.NamespacedName, outcome result) {
	if outcome.gone {
		r.memory.forget(zone)
		return
	}
	if outcome.manyChanges {
		const pauseFactor = 10 // relative to the duration of this reconciliation
		pause := min(pauseFactor*time.Since(r.now), maxPause)
		r.state.pauseUntil = time.Now().Add(pause)
	}
	r.memory.end(r.state)
	if r.state.hasSelectedResults { // there are results for DNSRecords without spec.zone, whose statuses are written separately
		r.reconcileSoon(ctx, noZone)
	}
}

// resync is the interval between reconciliations of a zone without problems.
const resync = 10 * time.Minute

// scheduleNext counts the failed attempts, and returns the time until the next reconciliation, unless an event requests it earlier.
func (z *zoneState) scheduleNext(outcome result) time.Duration {
	switch {
	case outcome.gone:
		return 0
	case outcome.again:
		return time.Millisecond
	case !outcome.incomplete:
		z.tries = 0
		return resync
	}
	z.tries++
	const firstBackoff, maxBackoff = 500 * time.Millisecond, 30 * time.Second
	return sleep.Doubled(firstBackoff, maxBackoff, z.tries-1)
}

// load reads the objects, the checkpoint and the ledger.
func (r *reconciliation) load(ctx context.Context) (err error) {
	if r.records, err = r.recordsIn(ctx, r.zone); err != nil {
		return err
	}
	if r.above, err = r.listUpward(ctx, r.state.name); err != nil {
		return err
	}
	if r.below, err = r.listZones(ctx, client.MatchingFields{byZoneAbove: r.state.name}); err != nil {
		return err
	}
	var servers v1alpha1.DNSServerList
	if err := r.client.List(ctx, &servers, client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("list DNSServers: %w", err)
	}
	r.servers = servers.Items
	r.foreign = &foreignRecords{
		task: r.task, state: r.state, servers: r.servers, above: r.above, below: r.below, archive: r.archive, checkpoints: r.checkpoints,
	}
	return errors.Join(r.recallServers(ctx, r.above), r.openCheckpoint(ctx))
}

// serve calls all steps for a zone that is not being removed: it reads the specification and the servers, plans and
// publishes the changes, verifies the answers, and writes the statuses.
func (r *reconciliation) serve(ctx context.Context) (result, error) {
	selected, fault := r.accept(ctx)
	if fault != nil {
		return r.reject(ctx, fault), nil
	}

	if err := r.continueFormer(ctx, selected); err != nil {
		r.reportUnread(err)
		return result{}, err
	}

	// Keep what an edit has probably removed by mistake, and forget the DNSRecords that were really deleted.
	policyProblems := r.holdPolicy()
	recordProblems, err := r.holdRecords(ctx)
	if err != nil {
		return result{}, err
	}
	left, err := r.findDeleted(ctx)
	if err != nil {
		return result{}, err
	}
	blocked := r.limitDeletions(left, childZones(r.below, selected))

	// Read the servers.
	primaries, secondaries := r.openServers(ctx, selected)
	leaving := r.openLeaving(ctx)
	checkLoadsOf(primaries, leaving)
	settings := newSettings(r.zone, primaries, secondaries)
	r.readPrimaries(ctx, primaries, secondaries, settings)
	addressProblems := r.foreign.readFormerMachines(ctx, primaries)
	r.state.overtake(secondaries) // raises the serial if a secondary is ahead, because it would ignore our changes
	if err := r.register(ctx); err != nil {
		return result{}, err
	}

	// Plan the changes, and create the zone on the primaries that lack it.
	r.planKeyTrial(ctx, primaries)
	source := r.foreign.copyForEmpty(ctx, primaries, secondaries, leaving) // has the records of other programs
	r.inherit(source.versions)
	plan, err := r.plan(ctx, selected, primaries, source.live)
	if err == nil {
		filled := r.fill(ctx, plan, settings, source, primaries, secondaries)
		r.checkAnnouncedKeys(ctx, primaries, settings)
		if filled {
			plan, err = r.plan(ctx, selected, primaries, nil) // with the content of the new zones
		}
	}
	if err != nil {
		text := fmt.Sprintf("the list of published records cannot be saved, so no new records are published: %v", err)
		r.writeStatus(r.status(selected, []readiness{{reason: ReasonLedger, message: text}}, ""))
		return result{}, fmt.Errorf("write the ledger: %w", err)
	}

	// Update the primaries.
	r.foreign.noteShared(plan, primaries, leaving) // which records of other programs the primaries have in common
	r.foreign.planRestoration(ctx, plan, primaries, secondaries)
	r.foreign.planUpdates(ctx, plan, primaries)
	forEach(primaries, func(p *primary) { p.publish(ctx, plan, settings, r.state.serial) })
	r.foreign.noteSharedOfPrimaries(plan, primaries)
	r.state.owners.notePublished(plan, primaries)
	r.state.owners.noteFormerVersions(primaries)
	r.state.notePolicy(r.zone.Spec.DNSSECPolicy, primaries)
	dsRecords := r.updateDSRecords(ctx, primaries)
	restoredLostZone := r.setStates(primaries)
	r.reportRecords(plan, primaries)

	// Update the secondaries, remove the zone from deselected servers, and clean up.
	catalogProblems := r.addToCatalogs(ctx, primaries, secondaries)
	released, serverProblems := r.handOver(ctx, plan, settings, primaries, secondaries, leaving)
	withOnePrimary := r.followOne(settings, dsRecords, primaries)
	forEach(secondaries, func(s *zoneServer) {
		s.follow(ctx, s.chooseSettings(settings, withOnePrimary), r.state.serial, primaries)
	})
	mustRaiseSerial := r.release(ctx, released, secondaries)
	r.notifyAgain(ctx)
	r.foreign.dropArchived(ctx, source.archived, primaries)
	r.foreign.dropOutdated(ctx, primaries)
	r.foreign.noteLocations(primaries, secondaries)

	// Save the checkpoint, and write the status.
	problems := slices.Concat(
		blocked, r.unconfirmed, plan.problems(selected, primaries), catalogProblems, warnings(secondaries...), r.state.owners.problems(),
		policyProblems, recordProblems, serverProblems, addressProblems,
	)
	existingMarks, newMarks := copyMarks(plan, primaries)
	addDeletionMarks(ctx, plan, primaries, existingMarks, newMarks)
	problems = append(problems, r.state.owners.saveMarks(ctx, newMarks)...)
	r.pruneLedger(ctx, plan, primaries, existingMarks) // last, because the RRsets that were just deleted would now look foreign
	problems = append(problems, r.saveCheckpoint(ctx)...)
	r.reportProblems(problems)
	status := r.status(selected, problems, plan.undelegated(r.state.name, primaries)+plan.unspecifiedAddress())
	status.DSRecords = dsRecords
	r.writeStatus(status)

	hasServerLeft := len(r.state.servers) < len(primaries)+len(secondaries)+len(leaving)
	keepsFormerRecords := r.kept.areElsewhere || len(r.kept.held) > 0
	return result{
		again:       restoredLostZone || mustRaiseSerial || hasServerLeft,
		due:         []time.Time{r.state.owners.deadline(), r.state.owners.tenures.Due(), r.referencesDue},
		incomplete:  keepsFormerRecords || r.state.incomplete(primaries, problems) || awaitsComparison(primaries, secondaries),
		manyChanges: slices.ContainsFunc(primaries, func(p *primary) bool { return len(p.changes) > maxListed }),
	}, ctx.Err()
}

// accept returns the selected servers, or why the zone cannot be published.
func (r *reconciliation) accept(ctx context.Context) (selection, *content.Fault) {
	if _, faults := content.Zone(r.zone); len(faults) > 0 {
		var texts []string
		for _, f := range faults {
			texts = append(texts, f.Error())
		}
		return selection{}, &content.Fault{Reason: v1alpha1.ReasonInvalid, Message: strings.Join(texts, "; ")}
	}
	selected, err := chooseServers(r.zone, r.servers)
	if err != nil {
		return selected, &content.Fault{Reason: ReasonInvalidSelector, Message: err.Error()}
	}
	if fault := selected.admit(r.zone, r.state.servers, r.above); fault != nil {
		return selected, fault
	}
	selected.omitDuplicateServers(r.servers, r.state.servers)
	if text := r.catalogConflict(ctx, selected); text != "" {
		return selected, &content.Fault{Reason: v1alpha1.ReasonDuplicateZone, Message: text}
	}
	return selected, nil
}

// register adds our finalizer and writes status.servers, to record that the zone may exist on these servers.
func (r *reconciliation) register(ctx context.Context) error {
	var steps errgroup.Group
	steps.Go(func() error { return r.addFinalizer(ctx, r.zone) })
	servers := r.state.serverStatuses()
	if !slices.EqualFunc(servers, r.state.status.Servers, func(a, b v1alpha1.ZoneServer) bool { return a.Name == b.Name }) {
		steps.Go(func() error {
			status := r.state.status.DeepCopy()
			status.Servers = servers
			err := r.zoneStatuses.writeNow(ctx, zoneKind, r.zone, status)
			if err == nil {
				r.state.status = *status
			}
			return err
		})
	}
	return steps.Wait()
}
