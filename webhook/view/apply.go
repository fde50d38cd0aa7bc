package view

import (
	"context"
	"errors"
	"iter"
	"log/slog"
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/extdns"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/immediate"
	"github.com/spokedns/spokedns/webhook/view/synchronization"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// ApplyParts makes the changes, in each zone independently. A failed change does not stop other changes, and is named in the error. Each
// part is only valid until the next one is requested. If parts yields an error, the changes are incomplete, and none is made.
func (p *Provider) ApplyParts(ctx context.Context, parts iter.Seq2[*plan.Changes, error]) error {
	return p.applier.applyIn(ctx, allViews, parts)
}

// applier receives the changes that external-dns has planned, and checks whether that plan still fits the views and the zones.
type applier struct {
	rules     *policy.Policy
	registry  ownership.Registry
	pairing   Pairing
	failsOver bool
	// renewZones is Config.RenewZones.
	renewZones func(context.Context)

	zones           *zones.Lister
	synchronization *synchronization.State
	results         *results
	mismatches      *ownershipMismatches
	externalDNS     *externalDNSProcess
	decisionLog     *decisionLog
	crd             *crdRegistry
	guard           *nameGuard
	gate            *gate
	updater         *immediate.Updater

	log     *slog.Logger
	metrics *Metrics
}

func (a *applier) applyIn(ctx context.Context, scope viewScope, parts iter.Seq2[*plan.Changes, error]) error {
	done := a.synchronization.Applying()
	result, err := a.apply(backend.WithCallStart(ctx), scope, parts)
	done(result)
	a.metrics.ended("apply", err)
	return err
}

// apply checks and makes the changes.
func (a *applier) apply(ctx context.Context, scope viewScope, parts iter.Seq2[*plan.Changes, error]) (synchronization.Result, error) {
	// After a restart or a reload, this can be the first request. Without the found zones, their names would be written to a parent zone.
	if a.zones.Found != nil && a.zones.Last() == nil {
		if _, err := a.zones.Current(ctx); err != nil {
			return synchronization.Aborted, err
		}
	}
	entries, err := a.entriesOf(parts)
	if err != nil {
		return synchronization.Aborted, err
	}
	entries = scope.limit(entries)
	if len(entries) == 0 {
		return synchronization.Succeeded, nil
	}
	if a.synchronization.HaveViewsChanged() {
		return synchronization.Aborted, errViewsChanged
	}
	unpaired := a.pairing.check(a.registry, entries)
	a.externalDNS.isUnpaired.Store(unpaired != nil)
	if unpaired != nil {
		return synchronization.Aborted, unpaired
	}

	a.mismatches.forgetRequested(entries)
	a.externalDNS.noteOwners(ctx, a.log, a.zones.Identity(), entries)
	if a.failsOver { // a failover only changes records with the configured owner ID
		a.decisionLog.warnOfOwner(ctx, a.log, a.registry, entries, a.results.current().followers)
	}

	a.updater.Shortcut.AwaitCreations(ctx, entries)

	// If only some zones cannot be listed, the snapshot has their last known records, which are usually sufficient.
	snapshot, listErr := a.zones.Current(ctx)
	if snapshot == nil {
		return synchronization.Aborted, listErr
	}
	if a.registry.IgnoresZones() { // external-dns has not compared its changes with the zones, so that needs current records
		if listErr != nil {
			return synchronization.Aborted, listErr
		}
		entries = a.crd.reconcileWithZones(entries, snapshot)
	}
	entries, areSame := a.updater.Shortcut.WithoutCreated(entries, snapshot)
	result, listing := synchronization.Succeeded, a.synchronization.TakeListing()
	if !areSame {
		result = synchronization.Failed
	}
	if len(entries) == 0 {
		return result, nil
	}
	if snapshot, err = a.checkNewNames(ctx, entries, snapshot); err != nil {
		return synchronization.Aborted, err
	}
	refuseWithoutOwnership(entries, listing, snapshot)
	err = a.gate.carryOut(ctx, slices.Clone(entries), snapshot, write.FromPlan)
	if isOutdated := a.updater.NoteApplied(entries); isOutdated || err != nil {
		result = synchronization.Failed
	}
	return result, err
}

// checkNewNames refuses the creations of names that other clusters have, and returns the snapshot with which it has decided that.
func (a *applier) checkNewNames(ctx context.Context, entries []*write.Entry, snapshot *zones.Snapshot) (*zones.Snapshot, error) {
	write.MarkBackedOff(entries)
	if a.hasNewZoneFor(ctx, entries) {
		return nil, errZonesChanged
	}
	snapshot, outdated := a.guard.refreshedFor(ctx, entries, snapshot)
	a.guard.refuseNamesOfOthers(entries, snapshot, outdated)
	return snapshot, nil
}

// creationsOf is immediate.NewNames.Creations. It does what an Adjust, the registry of external-dns and an Apply do with new records.
func (a *applier) creationsOf(decided []*endpoint.Endpoint, snapshot *zones.Snapshot) []*write.Entry {
	f := &fitter{views: &a.zones.Views, registry: a.registry, snapshot: snapshot, others: a.guard.otherClustersIn(snapshot)}
	fitted, notStorable := f.fitAll(decided, requestedIn(f.views, decided, nil, nil))
	fitted, besideAddresses := f.combine(fitted)

	planned := &plan.Changes{Create: slices.Clip(fitted)}
	for i := 0; i < len(fitted) && a.registry.UsesTXTRecords(); i++ {
		e := fitted[i]
		e.Labels = endpoint.Labels{endpoint.OwnerLabelKey: a.registry.Owner(), endpoint.ResourceLabelKey: e.Labels[endpoint.ResourceLabelKey]}
		planned.Create = append(planned.Create, &endpoint.Endpoint{
			DNSName: a.registry.TextName(e.DNSName, e.RecordType), RecordType: endpoint.RecordTypeTXT, SetIdentifier: e.SetIdentifier,
			Targets: endpoint.Targets{e.Labels.SerializePlain(true)}, Labels: endpoint.Labels{endpoint.OwnedRecordLabelKey: e.DNSName},
		})
	}
	entries, _ := a.entriesOf(extdns.OnePart(planned)) // only the parts of a request can have errors
	for _, x := range entries {
		x.IsFirst = true
	}
	for _, r := range slices.Concat(notStorable, besideAddresses) {
		entries = append(entries, &write.Entry{View: r.view, Key: r.key, Unit: r.key.Name, Refused: r.err})
	}
	return entries
}

// create is immediate.NewNames.Create.
func (a *applier) create(ctx context.Context, entries []*write.Entry, snapshot *zones.Snapshot) error {
	snapshot, err := a.checkNewNames(ctx, entries, snapshot)
	if err != nil {
		return err
	}
	if err = a.gate.carryOut(ctx, entries, snapshot, write.FromWebhook); err == nil {
		a.log.DebugContext(ctx, "created new names ahead of external-dns", "records", len(entries))
	}
	return err
}

var errZonesChanged = errors.New("a new name belongs into a new zone; external-dns makes the changes in its next synchronization")

// renewZonesTimeout leaves most of external-dns's timeout for the changes.
const renewZonesTimeout = 4 * time.Second

// hasNewZoneFor reports whether a name would be created in the parent of a zone that the cached list of zones lacks.
func (a *applier) hasNewZoneFor(ctx context.Context, entries []*write.Entry) bool {
	if a.renewZones == nil || !slices.ContainsFunc(entries, (*write.Entry).CreatesRecord) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, renewZonesTimeout)
	defer cancel()
	a.renewZones(ctx)
	current, err := a.zones.FindZoning()
	return err == nil && slices.ContainsFunc(entries, func(x *write.Entry) bool {
		if !x.CreatesRecord() {
			return false
		}
		zone, _ := current.ZoneAround(x.View, x.Key.Name)
		return len(zone) > len(x.Zone)
	})
}
