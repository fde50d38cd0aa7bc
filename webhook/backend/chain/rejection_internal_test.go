package chain

import (
	"testing"
	"time"
)

// If an alias is always rejected because of an invisible record, the attempts, which leave the name without an answer, become rarer.
func TestARejectedAliasIsRetriedWithBackoff(t *testing.T) {
	start := time.Unix(1e9, 0)
	var r rejection
	if r.isPostponed("", start) { // a unit with only deletions has no desired records
		t.Error("a unit that was never rejected is postponed")
	}

	tries := 0
	for now := start; now.Before(start.Add(24 * time.Hour)); now = now.Add(time.Minute) {
		if !r.isPostponed("hub", now) {
			r = r.next("hub", now)
			tries++
		}
	}
	if tries != 8 { // at once, and after delays of 10, 20, 40, 80, 160, 320 and 640 minutes
		t.Errorf("it is tried %d times in a day, want 8", tries)
	}
	if r.isPostponed("other", start.Add(24*time.Hour)) {
		t.Error("another target is postponed")
	}

	r = r.next("other", start)
	due := start.Add(firstDelay)
	if r.isPostponed("other", due) || !r.isPostponed("other", due.Add(-time.Nanosecond)) {
		t.Errorf("the delay for another target is not %v", firstDelay)
	}
}
