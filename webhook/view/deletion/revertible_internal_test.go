package deletion

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"
)

// The tracker remembers hashes of the records that a change of the configuration has published, so that reverting the change may delete
// them. This state is stored in a Lease, so its size is limited. It is forgotten after revertTime.
func TestRevertibleRecordsFitIntoALeaseAndExpire(t *testing.T) {
	tracker := NewTracker()
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	tracker.NoteConfiguration("first", now)
	tracker.NoteConfiguration("second", now) // the change that publishes the records below
	for zone, count := range map[string]uint32{"small": 30, "medium": 9000, "large": 100_000} {
		var records []Key
		for i := range count {
			records = append(records, Key{Name: fmt.Sprint(i)})
		}
		tracker.NotePublished("public", zone, Edit{ChangedAt: now}, records)
		tracker.NotePublished("public", zone, Edit{ChangedAt: now}, []Key{{Name: "one more"}})
	}

	wantHashes := map[string]int{"small": 31, "medium": 9001, "large": 0} // "large" exceeds maxHashes
	for _, p := range tracker.Revertible().Published {
		if got, want := p.Hashes.len(), wantHashes[p.Zone]; got != want {
			t.Errorf("zone %s has %d hashes, want %d", p.Zone, got, want)
		}
	}
	const maxBytes = 64 << 10
	if text, err := json.Marshal(tracker.Revertible()); err != nil || len(text) > maxBytes {
		t.Errorf("the state has %d bytes; error: %v", len(text), err)
	}

	// Each synchronization notes its configuration, which also removes what has expired. There is one publication for each zone.
	tracker.NoteConfiguration("second", now.Add(revertTime))
	before := len(tracker.Revertible().Published)
	tracker.NoteConfiguration("second", now.Add(revertTime+time.Second))
	if after := len(tracker.Revertible().Published); before != 3 || after != 0 {
		t.Errorf("%d publications last until the end of revertTime, and %d longer; want 3 and 0", before, after)
	}
}

func TestTheNewestYoungRecordsFitIntoALease(t *testing.T) {
	first, next := NewTracker(), NewTracker()
	key := func(i int) Key { return Key{View: "public", Name: host(i)} }
	for i := range 100_000 {
		first.young.add(key(i), second(i))
	}
	now := second(100_000)
	if text, err := json.Marshal(first.Young(now)); err != nil || len(text) > 28<<10 {
		t.Errorf("the state has %d bytes; error: %v", len(text), err)
	}
	next.RestoreYoung(first.Young(now))
	if next.young.has(key(0), now) || !next.young.has(key(99_999), now) {
		t.Error("the oldest record is young, or the newest one is not")
	}
}
