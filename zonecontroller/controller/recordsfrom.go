package controller

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// A DNSRecord without spec.zone is in every zone whose recordsFrom selects it. Each of these zones publishes it independently, and stores
// the result. The record's status combines all results, so it is written in one place: a separate reconciliation with the key noZone.

// noZone is the zone of DNSRecords without spec.zone.
var noZone types.NamespacedName //nolint:gochecknoglobals // the zero name, never written

// hasRecordsFrom is the only value in the index bySelecting.
const hasRecordsFrom = "yes"

// recordsFromIndexValues returns the values of a DNSZone in the index bySelecting.
func recordsFromIndexValues(o client.Object) []string {
	if len(o.(*v1alpha1.DNSZone).Spec.RecordsFrom) == 0 {
		return nil
	}
	return []string{hasRecordsFrom}
}

// selectingZones returns the zones with recordsFrom, sorted by name.
func (c *Controller) selectingZones(ctx context.Context) ([]selectingZone, error) {
	zones, err := c.listZones(ctx, client.MatchingFields{bySelecting: hasRecordsFrom})
	var all []selectingZone
	for i := range zones {
		contains, _ := content.Members(&zones[i]) // an error is part of the zone's status
		all = append(all, selectingZone{&zones[i], contains})
	}
	slices.SortFunc(all, func(a, b selectingZone) int { return strings.Compare(keyOf(a).String(), keyOf(b).String()) })
	return all, err
}

// selectingZone is a zone with recordsFrom.
type selectingZone struct {
	*v1alpha1.DNSZone
	contains func(*v1alpha1.DNSRecord) bool
}

// recordsIn returns the DNSRecords that name a zone, and those that it selects.
func (c *Controller) recordsIn(ctx context.Context, z *v1alpha1.DNSZone) ([]v1alpha1.DNSRecord, error) {
	records, err := c.listRecords(ctx, keyOf(z))
	if err != nil || len(z.Spec.RecordsFrom) == 0 {
		return records, err
	}
	withoutZone, err := c.listRecords(ctx, noZone)
	contains, _ := content.Members(z) // after an error, the zone is not accepted
	return append(records, slices.DeleteFunc(withoutZone, func(o v1alpha1.DNSRecord) bool { return !contains(&o) })...), err
}

// zonesOfRecord returns a request for each zone that a record belongs to. For a record without spec.zone, the first request is for
// noZone, which updates its status.
func (c *Controller) zonesOfRecord(ctx context.Context, o client.Object) []reconcile.Request {
	r := o.(*v1alpha1.DNSRecord)
	requests := []reconcile.Request{{NamespacedName: content.ZoneOf(r)}}
	if requests[0].NamespacedName != noZone {
		return requests
	}
	zones, err := c.selectingZones(ctx)
	if err != nil {
		c.opts.Log.Error("DNSZones cannot be listed", "error", err)
	}
	for _, z := range zones {
		if z.contains(r) {
			requests = append(requests, reconcile.Request{NamespacedName: keyOf(z)})
		}
	}
	return requests
}

// recordsOfZone requests an update of the selected records after a change of a zone with recordsFrom.
func recordsOfZone(_ context.Context, o client.Object) []reconcile.Request {
	if recordsFromIndexValues(o) == nil {
		return nil
	}
	return []reconcile.Request{{NamespacedName: noZone}}
}

// statusIn returns the part of a record's status that is about one zone, without that zone's name.
func statusIn(zone types.NamespacedName, r *v1alpha1.DNSRecord) v1alpha1.RecordZone {
	if content.ZoneOf(r) != noZone {
		return statusOf(r)
	}
	status := content.In(zone, r)
	status.Name = ""
	return status
}

// lastStatus returns the last result of a zone for a record that it selects.
func (m *memory) lastStatus(zone types.NamespacedName, r *v1alpha1.DNSRecord) v1alpha1.RecordZone {
	m.mu.Lock()
	defer m.mu.Unlock()
	if z := m.zones[zone]; z != nil {
		return z.lastStatus(r)
	}
	return statusIn(zone, r)
}

// reportSelectedRecords updates the statuses of records without spec.zone.
func (c *Controller) reportSelectedRecords(ctx context.Context, now time.Time) (reconcile.Result, error) {
	records, err := c.listRecords(ctx, noZone)
	zones, zonesErr := c.selectingZones(ctx)
	if err := errors.Join(err, zonesErr); err != nil {
		return reconcile.Result{}, err
	}

	awaitsZone := false
	for i := range records {
		r := &records[i]
		if r.DeletionTimestamp != nil {
			continue
		}
		results, known := c.resultsOfSelectingZones(r, zones)
		switch {
		case !known: // the zone requests another update after its reconciliation
		case len(results) > 0:
			// The status has room for one zone name and one FQDN: those of the first zone that selects the record.
			first := slices.IndexFunc(zones, func(z selectingZone) bool { return keyOf(z).String() == results[0].Name })
			c.reportRecord(r, statusOf(r), combineZoneResults(results), zones[first].Spec.ZoneName, now, results...)
		case now.Sub(r.CreationTimestamp.Time) < 2*missingGrace: // its zone may be created at the same time
			awaitsZone = true
		default:
			const noZoneName = ""
			notSelected := v1alpha1.RecordZone{
				ObservedGeneration: r.Generation, Reason: ReasonZoneNotFound,
				Message: "no DNSZone selects it: specify spec.zone, or labels that match recordsFrom of a DNSZone",
			}
			c.reportRecord(r, statusOf(r), notSelected, noZoneName, now)
		}
	}
	if awaitsZone {
		return reconcile.Result{RequeueAfter: missingGrace}, nil
	}
	return reconcile.Result{}, nil
}

// resultsOfSelectingZones returns the results of all zones that select a record. They are unknown until each zone has processed the
// current version of the record.
func (c *Controller) resultsOfSelectingZones(r *v1alpha1.DNSRecord, zones []selectingZone) (results []v1alpha1.RecordZone, known bool) {
	for _, z := range zones {
		if !z.contains(r) {
			continue
		}
		s := c.memory.lastStatus(keyOf(z), r)
		if s.Reason == "" || s.ObservedGeneration != r.Generation {
			return nil, false
		}
		s.Name = keyOf(z).String()
		results = append(results, s)
	}
	return results, true
}

// combineZoneResults combines the results of all zones. The record is ready if it is ready in each of them. Otherwise it gets the
// reason and the message of the first zone in which it is not ready.
func combineZoneResults(results []v1alpha1.RecordZone) v1alpha1.RecordZone {
	combined := results[0]
	if i := slices.IndexFunc(results, func(z v1alpha1.RecordZone) bool { return !z.Ready }); i >= 0 {
		combined = results[i]
	}
	if !combined.Ready && len(results) > 1 {
		combined.Message = clip(combined.Name + ": " + combined.Message)
	}
	combined.Name = ""
	combined.FQDN = results[0].FQDN
	return combined
}
