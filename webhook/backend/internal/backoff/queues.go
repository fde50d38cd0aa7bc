package backoff

import (
	"context"
	"maps"
	"slices"
	"time"
)

// queueDelay is the longest time between two samples of a queue.
const queueDelay = time.Minute

// queues limits the retries of a zone, however many units fail. If a cause has at least as many units as a sample, they take turns.
// As soon as one of them succeeds, all others are due.
type queues map[cause]*Retry

// isWaiting reports whether no unit with this cause is sent now.
func (q queues) isWaiting(c cause) bool { return q[c] != nil && !q[c].IsDue() }

// admit returns which of the requested units are sent again. Nil elements are ignored.
func (q queues) admit(requested []*failedUnit) map[*failedUnit]bool {
	due := slices.DeleteFunc(slices.Clone(requested), func(f *failedUnit) bool { return f == nil || !f.isDue() || q.isWaiting(f.cause) })
	slices.SortStableFunc(due, func(a, b *failedUnit) int { return a.failedAt.Compare(b.failedAt) })
	admitted, counts := map[*failedUnit]bool{}, map[cause]int{}
	for _, f := range due {
		counts[f.cause]++
		admitted[f] = q[f.cause] == nil || counts[f.cause] <= f.cause.sampleSize()
	}
	return admitted
}

// update starts, delays and ends queues after an Apply, which has ended some causes and has left these units failed.
func (q queues) update(ctx context.Context, failed map[string]*failedUnit, ended map[cause]bool, now time.Time) {
	counts, failedNow := map[cause]int{}, map[cause]bool{}
	for _, f := range failed {
		counts[f.cause]++
		failedNow[f.cause] = failedNow[f.cause] || f.failedAt.Equal(now)
		if ended[f.cause] && q[f.cause] != nil && f.failedAt.Before(now) { // it may have a long delay from its last turn
			f.retries[f.cause] = Retry{failures: f.retries[f.cause].failures}
		}
	}
	isShort := func(c cause) bool { return c.sampleSize() == 0 || counts[c] < c.sampleSize() }
	maps.DeleteFunc(q, func(c cause, _ *Retry) bool { return ended[c] || isShort(c) })
	for c := range counts {
		// Units that have not been attempted since the end of their cause get their turn first.
		if !failedNow[c] || isShort(c) || q.isWaiting(c) || ended[c] && !c.isSurelyFull() {
			continue
		}
		if q[c] == nil {
			q[c] = &Retry{}
		}
		q[c].NoteFailure(ctx, queueDelay)
	}
}
