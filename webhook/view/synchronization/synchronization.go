// Package synchronization follows the synchronizations of external-dns. In each, external-dns calls Records, then Adjust, and then Apply if
// it has changes.
package synchronization

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// planDuration is the maximum time between the response to an Adjust and the Apply that follows from it. It grows by a second
// for each recordsPerSecond, because a new pod would otherwise be ready with an empty zone on a slow node.
const (
	planDuration     = 3 * time.Second
	recordsPerSecond = 1000
)

// State is where external-dns is in its synchronization, and what the last one has achieved. The zero value is the state before the first
// one. Its lock is never held while another one is taken.
//
// external-dns does not report the end of a synchronization. So it counts as complete when its Apply ends, even with failed changes,
// when the next one begins, or after planDuration without an Apply. A caller that runs external-dns itself calls End.
type State struct {
	mu sync.Mutex

	listing      *zones.Snapshot // what external-dns has received last, until its next Apply
	viewsChanged bool            // the set identifiers in the last response to an Adjust have another meaning now

	adjusted      outcome         // of the last Adjust, and of its Apply so far
	adjustedAt    time.Time       // the time of the last Adjust
	requested     int             // how many records external-dns requested in the last Adjust
	outdatedHosts map[string]bool // host names whose objects had changed before the last Adjust, without external-dns having read that
	isStable      func() bool     // Adjustment.IsStable of the last Adjust; nil once the next synchronization has begun
	beganAt       time.Time       // external-dns reads its objects for the next Adjust after this time

	hasChanges bool // external-dns has requested changes since the last Adjust
	applying   int  // number of running calls of Apply

	inSyncVersion *uint64 // the version of the objects that is completely published, or nil
	complete      outcome // of the last complete synchronization
	idle          bool    // in the last synchronization, external-dns requested no records and no deletions
}

// outcome is what a synchronization has achieved.
type outcome struct {
	objects      claim.Facts // nil if none are watched, or its Apply was aborted
	listedAt     time.Time   // the time of its listing
	upTo         time.Time   // it has decided about all changes of objects before this time
	localFailure error       // why it could not write a local zone
}

// Begin notes that external-dns requests the records. That ends the last synchronization, and nothing is known about the new one yet.
func (s *State) Begin(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.beganAt = now
	s.inSyncVersion, s.isStable = nil, nil
	s.end()
}

// End notes that external-dns has no more changes in this synchronization.
func (s *State) End() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.end()
}

func (s *State) end() {
	if s.isOutcomeKnown() {
		s.complete = s.adjusted
		s.idle = s.requested == 0 && !s.hasChanges
	}
}

// isOutcomeKnown reports whether it is known what has become of the last Adjust.
// It is false while changes are being made, or if it is unknown which changes were made.
func (s *State) isOutcomeKnown() bool {
	hasUnknownChanges := s.adjusted.objects == nil && s.hasChanges
	hasSeenAdjust := !s.adjustedAt.IsZero()
	return s.applying == 0 && hasSeenAdjust && !hasUnknownChanges
}

// Listed notes that external-dns receives a listing, and plans its changes with it.
func (s *State) Listed(listing *zones.Snapshot) {
	listing.IsKnownToExternalDNS.Store(true)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.listing = listing
}

// TakeListing returns the listing with which external-dns has planned its changes. It returns nil if an earlier Apply has taken it.
func (s *State) TakeListing() *zones.Snapshot {
	s.mu.Lock()
	defer s.mu.Unlock()
	listing := s.listing
	s.listing = nil
	return listing
}

// Adjusting notes the start of an Adjust.
func (s *State) Adjusting() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isStable = nil
}

// CaughtUp notes that external-dns requests everything that the objects request in this version of the object index.
func (s *State) CaughtUp(version uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.inSyncVersion = &version
}

// Invalidate notes that the next synchronization has work, even if no object changes.
func (s *State) Invalidate() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.inSyncVersion = nil
}

// Adjustment is the result of an Adjust.
type Adjustment struct {
	Objects       claim.Facts // nil if the webhook does not watch objects
	ListedAt      time.Time   // the time of the listing
	Requested     int         // the number of records that external-dns requests
	OutdatedHosts []string    // the host names whose last change external-dns has not read yet
	// DecidedUpTo is the time before which no change of an object awaits a later synchronization, if external-dns has read it.
	DecidedUpTo time.Time
	// IsStable reports whether another synchronization with the same objects and zones would have the same result. It may be slow, and is
	// called at most once.
	IsStable func() bool
}

// Adjusted notes that external-dns receives the response to an Adjust.
func (s *State) Adjusted(a Adjustment, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.end()
	s.adjusted = outcome{objects: a.Objects, listedAt: a.ListedAt, upTo: s.adjusted.upTo}
	s.adjustedAt, s.requested = now, a.Requested
	if upTo := slices.MinFunc([]time.Time{s.beganAt, a.DecidedUpTo}, time.Time.Compare); upTo.After(s.adjusted.upTo) {
		s.adjusted.upTo = upTo
	}
	s.beganAt = now // an external-dns with a cache does not request the records each time
	s.isStable = sync.OnceValue(a.IsStable)
	s.hasChanges, s.viewsChanged = false, false
	s.outdatedHosts = map[string]bool{}
	for _, host := range a.OutdatedHosts {
		s.outdatedHosts[host] = true
	}
}

// Result is how an Apply has ended.
type Result int8

// The results of an Apply.
const (
	Aborted   Result = iota // it has ended before the changes were examined, so it is unknown which names lack theirs
	Failed                  // some changes were not made, and their names are known
	Succeeded               // all requested records exist now
)

// Applying notes the start of an Apply, and done notes its end. No version is in sync in between.
func (s *State) Applying() (done func(Result)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	version := s.inSyncVersion
	s.inSyncVersion = nil
	s.applying++
	s.hasChanges, s.idle = true, false

	return func(result Result) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.applying--
		if result == Aborted {
			s.adjusted.objects = nil
		}
		if result == Succeeded {
			s.inSyncVersion = version
		}
		if s.isOutcomeKnown() {
			s.complete = s.adjusted
		}
	}
}

// NoteLocalFailure notes why the running Apply could not write a local zone, or nil if it could.
func (s *State) NoteLocalFailure(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.adjusted.localFailure = err
}

// NoteNewViews notes that a reload has changed the meaning of the set identifiers that external-dns has received.
func (s *State) NoteNewViews() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.viewsChanged = true
}

// HaveViewsChanged reports whether external-dns has planned its changes for the views before a reload.
func (s *State) HaveViewsChanged() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.viewsChanged
}

// IsInSync reports whether everything that the objects request in this version of the object index is published.
func (s *State) IsInSync(version uint64) bool {
	published, isKnown := s.InSyncVersion()
	return isKnown && published == version
}

// InSyncVersion returns the version for which IsInSync is true, if there is one.
func (s *State) InSyncVersion() (version uint64, exists bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return *cmp.Or(s.inSyncVersion, new(uint64)), s.inSyncVersion != nil
}

// BeganAt returns a time after which external-dns reads its objects for the running or the next Adjust.
func (s *State) BeganAt() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.beganAt
}

// IsSettled reports whether external-dns has received the last listing, which may be nil, and the result of its Adjust is stable.
func (s *State) IsSettled(last *zones.Snapshot) bool {
	s.mu.Lock()
	isStable := s.isStable
	s.mu.Unlock()
	return isStable != nil && last != nil && last.IsKnownToExternalDNS.Load() && isStable()
}

// IsIdle reports whether external-dns requested no records and no deletions in its last synchronization.
func (s *State) IsIdle() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.idle
}

// LastComplete returns the objects of the last complete synchronization, and the host names whose last change external-dns had not read
// in its latest Adjust.
func (s *State) LastComplete(now time.Time) (claim.Facts, map[string]bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.completeAt(now).objects, s.outdatedHosts
}

// CompleteListing returns the time of the listing that the last complete synchronization has used.
func (s *State) CompleteListing(now time.Time) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.completeAt(now).listedAt
}

// CompleteUpTo returns the time before which complete synchronizations have decided about all changes of objects, or the zero time.
func (s *State) CompleteUpTo(now time.Time) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.completeAt(now).upTo
}

// LocalFailure returns why the last complete synchronization could not write a local zone, or nil.
func (s *State) LocalFailure(now time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.completeAt(now).localFailure
}

func (s *State) completeAt(now time.Time) outcome {
	mayStillPlan := now.Sub(s.adjustedAt) < planDuration+time.Duration(s.requested/recordsPerSecond)*time.Second
	if !mayStillPlan && s.isOutcomeKnown() {
		return s.adjusted
	}
	return s.complete
}
