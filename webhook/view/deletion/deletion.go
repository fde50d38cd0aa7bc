// Package deletion decides when external-dns may delete a record that it owns and no longer requests. Package retention decides why the
// record is kept. This package adds the delay for that cause (Settings.delay), and blocks deletions that look like a mistake
// (blockSuspicious).
//
// The delay begins again when the cause changes, and after a restart. A blocked deletion stays blocked while it has the same
// [retention.Ground], also after a restart, unless a user confirms it or a higher limit allows it. The deletions of [Revertible] records
// are not blocked.
//
// In each Adjust, the webhook gets the candidates from [Tracker.Unrequested], sets their findings, and calls [Tracker.ReviewUnrequested].
// It adds the kept records to its response, so that external-dns plans no deletion. In an Apply, [Tracker.CheckOrigin],
// [Tracker.DeletedBy] and [Tracker.ReviewChanges] check the deletions that external-dns has planned. The first blocked deletions are left
// to the Apply, because only that shows whether external-dns deletes at all.
package deletion

import (
	"maps"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Tracker stores the history of records, and uses it to decide about their deletion (see Verdict). It is safe for concurrent use.
type Tracker struct {
	mu sync.RWMutex

	states      recordStates
	adjusts     uint32            // how many times external-dns has called Adjust, from 1
	editedAfter uint32            // the last Adjust with another configuration
	lastBegan   time.Time         // when the last Adjust began; zero before the first one
	readZones   map[zoneKey]bool  // the zones that the webhook has read since its start
	deletedFor  map[Key]string    // the object of each record that external-dns requested and later deleted; a backup may restore the record
	removedAt   map[Key]time.Time // when a record of unknown origin was deleted because the rules exclude it, or was last seen back

	pending       map[Key]pendingDeletion // the records that are not requested, until they are deleted or requested again
	nextDue       time.Time               // when the delay of a record ends next
	sawDeletion   bool                    // external-dns has requested a deletion, which it never does with --policy=upsert-only
	limitMessages map[zoneKey]string
	blocks        map[blockKey]*block
	limits        map[zoneKey]zoneLimit
	young         youngRecords
	readSince     map[zoneKey]time.Time // since when each zone has been read without interruption
	revertible    Revertible
}

// zoneKey is a zone of a view. Unlike zones.ViewZone, it is the same after a reload.
type zoneKey struct{ view, zone string }

// NewTracker returns a Tracker without history.
func NewTracker() *Tracker {
	return &Tracker{
		states: recordStates{}, adjusts: 1, readZones: map[zoneKey]bool{}, deletedFor: map[Key]string{},
		pending: map[Key]pendingDeletion{}, limitMessages: map[zoneKey]string{}, removedAt: map[Key]time.Time{},
		blocks: map[blockKey]*block{}, limits: map[zoneKey]zoneLimit{},
	}
}

// Input is what verdicts depend on, besides the history.
type Input struct {
	Settings
	Registry ownership.Registry
	Views    *zones.Views
	Snapshot *zones.Snapshot
	Zoning   *zones.Zoning // the current zones of the views, which can be newer than Snapshot.Zoning
	Now      time.Time

	Confirmed Confirmations
	// HeldByEdit has the names that a suspicious edit holds until it is confirmed or reverted. Its keys only have a View and a Name.
	HeldByEdit map[Key]bool
	// Undecided has the names that are paused, or held for lack of information, with keys like HeldByEdit.
	Undecided map[Key]bool
	// GoneAt has the time at which a name has lost its last object, if the synchronization for that may have been postponed.
	GoneAt map[string]time.Time
}

// Pending returns the verdicts about the records that were not requested in the last review.
func (t *Tracker) Pending(now time.Time) []Verdict {
	t.mu.RLock()
	defer t.mu.RUnlock()
	all := make([]Verdict, 0, len(t.pending))
	for key, d := range t.pending {
		v := d.verdict(key, now)
		v.mayBeIgnored = !t.sawDeletion
		all = append(all, v)
	}
	return all
}

// MayNeedConfirmation reports whether a user can confirm a deletion, or could before the webhook's restart.
func (t *Tracker) MayNeedConfirmation() bool {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for _, d := range t.pending {
		if d.finding.Cause == retention.OtherCluster || d.mayBeBlocked() {
			return true
		}
	}
	return len(t.blocks) > 0
}

// AnyDue reports whether the delay of a record has ended since the last review.
func (t *Tracker) AnyDue(now time.Time) bool {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return !t.nextDue.IsZero() && !now.Before(t.nextDue)
}

// Forget discards the history of a view, as a restart does.
func (t *Tracker) Forget(view string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.states, func(k Key, _ map[string]*recordState) bool { return k.View == view })
	maps.DeleteFunc(t.pending, func(k Key, _ pendingDeletion) bool { return k.View == view })
	maps.DeleteFunc(t.limits, func(k zoneKey, _ zoneLimit) bool { return k.view == view })
	t.young.forget(view)
	maps.DeleteFunc(t.deletedFor, func(k Key, _ string) bool { return k.View == view })
	maps.DeleteFunc(t.readZones, func(k zoneKey, _ bool) bool { return k.view == view })
	maps.DeleteFunc(t.readSince, func(k zoneKey, _ time.Time) bool { return k.view == view })
}
