package view

import (
	"context"
	"errors"
	"iter"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/clusters"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/immediate"
	"github.com/spokedns/spokedns/webhook/view/synchronization"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// AdjustParts applies the rules to the endpoints that external-dns found, and responds with what each view publishes, in the form in which
// the views' backends will list it: otherwise external-dns would plan the same changes again and again. Each part is only valid until the
// next one. After an error, the result is incomplete and must not be used.
func (p *Provider) AdjustParts(
	ctx context.Context, parts iter.Seq2[[]*endpoint.Endpoint, error], respond func([]*endpoint.Endpoint),
) error {
	return p.adjuster.run(ctx, parts, respond)
}

// adjuster responds to an Adjust. It passes the endpoints through the rules, the fitter and the retainer, and stores what was decided.
type adjuster struct {
	adjustSettings

	// These parts provide the input.
	reader *reader
	zones  *zones.Lister
	facts  *factSource
	edits  *editMonitor

	// These take part in the decisions.
	guard      *nameGuard
	sharing    *sharePlanner
	crd        *crdRegistry
	retainer   *retainer
	heartbeats *clusters.Heartbeats

	// These remember the results.
	synchronization *synchronization.State
	results         *results
	decisionLog     *decisionLog
	mismatches      *ownershipMismatches
	repeats         *repeats
	externalDNS     *externalDNSProcess
	updater         *immediate.Updater
	deletions       *deletion.Tracker
	obstacles       *obstacles
	proxied         *proxiedNames
	takenOver       *usedTakeovers

	lastError    atomic.Pointer[error]        // nil if the last Adjust has succeeded
	noticedHosts atomic.Pointer[NoticedHosts] // of the last Adjust
}

// adjustSettings is the part of the Config that an adjuster needs.
type adjustSettings struct {
	views    *zones.Views
	rules    *policy.Policy
	registry ownership.Registry
	manages  func(host, recordType string) bool
	rails    deletion.Settings
	index    Claims               // nil if the webhook does not watch objects
	changes  func() claim.Changes // nil if they are unknown
	partSize int                  // how many endpoints are decided at a time

	dryRun, thorough, otherSources, failsOver bool

	log     *slog.Logger
	metrics *Metrics
}

// run reads the whole request, and responds to it.
func (a *adjuster) run(ctx context.Context, parts iter.Seq2[[]*endpoint.Endpoint, error], respond func([]*endpoint.Endpoint)) error {
	a.synchronization.Adjusting()
	in := &request{registry: a.registry}
	for part, err := range parts {
		if err != nil {
			return err
		}
		in.add(part)
	}
	err := a.adjust(ctx, in, respond)
	a.metrics.ended("adjust", err)
	if err == nil {
		a.lastError.Store(nil)
	} else if !errors.Is(ctx.Err(), context.Canceled) { // otherwise external-dns has exited
		a.lastError.Store(&err)
	}
	return err
}

// adjust responds with the endpoints that the rules publish, and then with the existing records that must not be deleted yet:
// external-dns deletes those of its records that the response lacks.
func (a *adjuster) adjust(ctx context.Context, in *request, respond func([]*endpoint.Endpoint)) error {
	began := time.Now()
	snapshot, err := a.reader.currentRecords(ctx)
	if err != nil {
		return err
	}
	backlog, version := immediate.BacklogOf(&a.updater.Shortcut), a.version()
	claims, err := claimsFor(ctx, a.index, in)
	if err != nil {
		return err
	}
	outdatedHosts := a.noteInSync(in, claims, version, backlog) // external-dns has not read their last change yet
	a.updater.NoteSynchronization(claims)

	a.facts.restore.begin(began)
	input := &immediate.Input{Rules: a.rules, Facts: a.facts.withoutZones(claims), Endpoints: in.endpointsOf}
	known := input.Facts
	a.facts.addZones(&known, snapshot)
	a.edits.accept(ctx, known)
	in.add(a.rules.ListedEndpoints(known.Covers))
	in.expect(a.confirm(ctx, backlog, in, known))
	withoutAddress := a.hostsWithoutAddress(claims, snapshot)
	nameCount := in.len + len(withoutAddress)
	call := a.begin(adjustInput{in: in, known: known, snapshot: snapshot}, nameCount)
	call.input = input
	call.fitter.yielded = a.heartbeats.Yielded(ctx, snapshot)
	if err := call.decide(ctx, in.parts(a.partSize, withoutAddress), respond); err != nil {
		return err
	}
	backlog.End()
	obstructed := call.conclude(ctx)
	kept, err := a.retainer.recordsToKeep(ctx, &adjusted{
		adjustInput: call.adjustInput, began: began, requested: call.requested, refused: call.refused, special: call.special,
		goneAt: backlog.GoneAt(),
	})
	if err != nil {
		return err
	}
	kept.awaitHeartbeats(call.refused, snapshot)
	a.facts.tenures.set(call.deciding.Owners(kept.names()))
	if !known.RestoreEnds.IsZero() && call.showsAllObjects(kept) {
		a.facts.restore.end(began)
	}
	a.sharing.store(call.policies, kept.reviewed, snapshot)
	respond(kept.endpoints)

	if a.registry.UsesTXTRecords() && a.externalDNS.updateMigrationLabels(snapshot, a.deletions.IsRequested, time.Now()) {
		a.synchronization.Invalidate() // the next synchronization has work: it may have to migrate records to a new owner ID
	}
	ofOthers := kept.announced(retention.OtherPublisher, retention.OtherCluster)
	a.obstacles.set(&adjustObstacles{
		snapshot: snapshot, outside: call.outside, obstructed: slices.Concat(obstructed, ofOthers), decisions: call.special,
		occupied: call.others.occupiedRecords(), besideOtherCluster: kept.besideOtherCluster,
	}, a.views, a.registry)
	a.noticedHosts.Store(call.hostsToReport(slices.Concat(obstructed, kept.announced())))
	if ctx.Err() == nil { // otherwise external-dns does not get the response
		a.synchronization.Adjusted(synchronization.Adjustment{
			Objects: claims, ListedAt: snapshot.ListedAt, Requested: nameCount, OutdatedHosts: outdatedHosts,
			DecidedUpTo: call.decidedUpTo(kept), IsStable: call.stability(claims, kept),
		}, time.Now())
	}
	return nil
}

// confirm returns the endpoints of the names that the webhook has created itself, and that external-dns is still going to report.
func (a *adjuster) confirm(ctx context.Context, backlog immediate.Backlog, in *request, known policy.Facts) []*endpoint.Endpoint {
	var readAfter time.Time
	if known.Interrupted == "" {
		readAfter = a.synchronization.BeganAt()
	}
	expected, disproved := backlog.Confirm(in.all(), known.Claims, readAfter)
	if len(disproved) > 0 {
		a.log.WarnContext(ctx, "external-dns omits names that the webhook has created. They are deleted, and new names wait for a "+
			"synchronization from now on", "names", len(disproved), "first", slices.Min(disproved))
	}
	return expected
}

// begin returns the state of an Adjust for about this number of names, before its first part.
func (a *adjuster) begin(input adjustInput, nameCount int) *adjusting {
	snapshot := input.snapshot
	others, policies := a.guard.otherClustersIn(snapshot), a.sharing.lastSharePolicies(snapshot)
	return &adjusting{
		adjuster: a, adjustInput: input, deciding: a.rules.InParts(input.known), others: others, policies: policies,
		fitter:          &fitter{views: a.views, registry: a.registry, snapshot: snapshot, policies: policies, others: others},
		comparer:        &comparer{views: a.views, registry: a.registry, manages: a.manages, snapshot: snapshot, others: others},
		round:           a.decisionLog.newRound(nameCount),
		requested:       make([]deletion.Key, 0, nameCount),
		comparesRecords: a.thorough || a.mismatches.comparisonDue(nameCount, time.Now()),

		deletedBehindProxy: a.proxied.deletedIn(snapshot), takingOver: map[hostKey]bool{}, unstorable: map[hostKey]string{},
	}
}
