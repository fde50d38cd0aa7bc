package controller

import (
	"context"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/internal/checkpoint"
	"github.com/spokedns/spokedns/zonecontroller/internal/recall"
)

// A zone and its DNSRecords are one deletion. Package recall decides which records belong to it. Like a blocked record, each of them is the
// published version of an absent DNSRecord.

// noteEnding sets r.ended if the deleted DNSZone is the zone's last one, and adds the recalled records to the published versions.
func (r *reconciliation) noteEnding(ctx context.Context) error {
	for _, s := range r.serversWithZone(ctx) {
		next, err := r.successor(ctx, s.object)
		if err != nil {
			return err
		}
		if next != nil && s.role == v1alpha1.Primary && !r.awaitsRecordsOf(next) {
			return nil
		}
	}
	r.ended = r.zone.DeletionTimestamp.Time
	r.recallRecords(nil)
	return nil
}

// awaitsRecordsOf reports whether a successor has come after the deletion, and so recently that its DNSRecords may still follow.
func (r *reconciliation) awaitsRecordsOf(next *successor) bool {
	created := next.zone.CreationTimestamp
	return r.zone.DeletionTimestamp.Before(&created) && r.now.Sub(created.Time) < recall.Window
}

// recallRecords remembers the versions of deleted DNSRecords, and adds those that share the zone's fate to the published versions.
func (r *reconciliation) recallRecords(deleted checkpoint.Records) {
	owners := r.state.owners
	owners.deletions = owners.deletions.Next(recall.Input{
		Deleted: deleted, Present: presentAmong(r.records), IsFirst: !owners.hasSeenDeletions, Ended: r.ended, Now: r.now,
	})
	r.recalled = owners.deletions.Recalled(r.ended)
	maps.DeleteFunc(r.recalled, func(id types.NamespacedName, _ backend.RRset) bool { return !r.allows(id.Namespace) })
	maps.Copy(owners.versions, r.recalled)
}

// keepRecalled moves the records that share the zone's fate from left to the absent ones. deleted is the part of left without an object.
func (r *reconciliation) keepRecalled(left, deleted checkpoint.Records) {
	r.recallRecords(deleted)
	r.state.owners.hasSeenDeletions = true
	for id := range r.recalled {
		r.kept.absent[id] = true
		delete(left, id)
	}
}

// returnRecalled publishes the recalled records of a retained zone. It reports whether the DNSZone must still wait for a primary.
func (r *reconciliation) returnRecalled(ctx context.Context) (mustWait bool, err error) {
	if len(r.state.owners.deletions) == 0 {
		return false, nil
	}
	// The steps that serve a zone treat an ended DNSZone as one that requests nothing, so they get it as it was before.
	deleted, before := r.zone, r.zone.DeepCopy()
	before.DeletionTimestamp = nil
	if r.records, err = r.recordsIn(ctx, before); err != nil {
		return false, err
	}
	if err := r.noteEnding(ctx); err != nil {
		return false, err
	}
	if len(r.recalled) == 0 || len(r.serversWithZone(ctx)) == 0 || !controllerutil.ContainsFinalizer(deleted, v1alpha1.Finalizer) {
		return false, nil
	}

	r.zone = before
	_, err = r.serve(ctx)
	r.zone = deleted
	if r.state.refused || r.now.Sub(r.ended) >= orphanAfterOf(r.zone) {
		return false, nil
	}
	mayLackThem := func(s *serverState) bool {
		return s.role == v1alpha1.Primary && s.hasServed() && s.state == v1alpha1.Failed
	}
	return slices.ContainsFunc(r.state.sortedServers(), mayLackThem), err
}
