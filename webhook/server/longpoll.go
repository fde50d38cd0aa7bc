package server

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/immediate"
)

const (
	// informerLag is how much later than the webhook external-dns usually receives a change. external-dns reads its sources only after the
	// records, and needs at least readTimePerRecord for each record.
	informerLag       = 20 * time.Millisecond
	readTimePerRecord = time.Microsecond
	// zoneCheckInterval is the shortest time between two checks whether a zone has changed. If a check takes long, the next one starts after
	// pollCostFactor times its duration.
	zoneCheckInterval = time.Second
	pollCostFactor    = 50
	// requestBudget is the time for waiting and for listing the records, before external-dns times out.
	requestBudget = 13 * time.Second
	// minTimeout is the shortest timeout that external-dns is expected to have. If it disconnects earlier, it has exited.
	minTimeout = time.Second
	// timeoutTolerance is how much two timeouts of external-dns can differ, as the webhook measures them.
	timeoutTolerance = 200 * time.Millisecond
	// After idleRounds synchronizations without any change, the wait grows to idleWaitPerRecord for each record in the zones. Further
	// synchronizations are only a precaution, and cost external-dns and the webhook about 15 µs for each record. The first idleRounds complete
	// work that needs several synchronizations, such as restoring a record that was replaced manually.
	idleRounds        = 3
	idleWaitPerRecord = 1500 * time.Microsecond
	// A synchronization that would only confirm what is published waits for a third of the idle wait, unless that is shorter than the tick
	// of external-dns. It begins anyway if the changes are not examined within examinationTime.
	postponementDivisor, minPostponement = 3, time.Second
	examinationTime                      = 100 * time.Millisecond
	// If nothing else changes for a hundredth of the idle wait, the response is prepared for an urgent synchronization.
	calmDivisor = 100
)

// longPoll delays the response to external-dns's request for the records, with which a synchronization begins, until there is something to
// do. The delay is limited by one of three durations: usually maxWait, idleWait if nothing has changed for a while, and standbyWait
// while another replica is the leader.
type longPoll struct {
	provider        func() *view.Provider // returns nil before the first configuration
	changes         func() claim.Changes
	events          func() uint64         // counts all changes of watched objects, even those that change no claim
	awaitLeadership func(context.Context) // returns when this replica may write
	prepareResponse func(view.Labelled)
	background      context.Context // ends with the program
	log             *slog.Logger
	standbyWait     time.Duration // how long a standby replica delays the response; it has no effect below maxWait
	perRecord       time.Duration // replaces idleWaitPerRecord, unless it is 0

	mu         sync.Mutex
	maxWait    time.Duration // how long the leader delays the response
	idleWait   time.Duration // the maximum delay after idleRounds waits without a change; it has no effect below maxWait
	unchanged  int           // how many waits in a row have ended without a change
	lastEvents uint64        // the number of watch events at the start of the last wait
	// suspectedTimeout is after how long external-dns has last disconnected. It is 0 if it has waited longer since.
	suspectedTimeout time.Duration
}

// wait returns when the next synchronization should begin.
func (l *longPoll) wait(request context.Context) {
	l.mu.Lock()
	maxWait := l.maxWait
	l.mu.Unlock()

	start := time.Now()
	if l.standbyWait > maxWait {
		l.waitOnStandby(request)
		start = time.Now() // external-dns's timeout is longer than standbyWait
	}
	defer func() {
		switch {
		case l.background.Err() != nil: // a shutdown of the webhook is no timeout
		case request.Err() != nil:
			l.noteDisconnect(time.Since(start))
		default:
			l.noteResponse(time.Since(start))
		}
	}()

	ctx, cancel := context.WithCancel(request)
	defer cancel()
	stop := context.AfterFunc(l.background, cancel)
	defer stop()
	l.waitForWork(ctx, start, maxWait)
}

// waitForWork returns when a synchronization has something to do, or after maxWait. If nothing has changed for a long time, the longer
// idle wait replaces maxWait.
func (l *longPoll) waitForWork(ctx context.Context, start time.Time, maxWait time.Duration) {
	untilMaxWait, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	l.awaitLeadership(untilMaxWait)

	p := l.provider()
	changes := l.changes()
	events := l.events()
	if p != nil {
		p.EndSynchronization() // this request begins the next one
	}
	w := &waiting{longPoll: l, p: p, changes: changes}
	if hasWork := p == nil || !p.Quiet(changes.Version) && !w.postpone(untilMaxWait); hasWork {
		l.noteEndOfWait(hasWork, events)
		return
	}

	// For example, a held name or an address with a health check can change although no object or zone does.
	mayChangeByItself := func() bool { return !p.Settled() }
	var changed bool
	if idleWait := l.idleWaitOf(p, events); idleWait > maxWait && untilMaxWait.Err() == nil {
		untilIdleWait, cancel := context.WithDeadline(ctx, start.Add(idleWait))
		defer cancel()
		isNoLongerIdle := func(time.Duration) bool { return w.postponed == nil && (l.events() != events || mayChangeByItself()) }
		changed = w.awaitChange(untilIdleWait, isNoLongerIdle)
	} else {
		const reservedListings = 3 // the wait leaves time for this many listings
		isBudgetUsed := func(listing time.Duration) bool { return time.Since(start) > requestBudget-reservedListings*listing }
		changed = w.awaitChange(untilMaxWait, isBudgetUsed)
	}
	l.noteEndOfWait(changed || w.postponed != nil || mayChangeByItself(), events)
}

// idleWaitOf returns how long the response may be delayed if nothing has changed for a long time, and 0 otherwise.
func (l *longPoll) idleWaitOf(p *view.Provider, events uint64) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.unchanged < idleRounds || events != l.lastEvents || !p.Settled() {
		return 0
	}
	idleWait := min(l.idleWait, l.waitBySize(p))
	if l.unchanged == idleRounds && idleWait > l.maxWait { // the first long wait
		l.log.Info("nothing changes, so external-dns synchronizes less often until an object or a zone changes", "every", idleWait)
	}
	return idleWait
}

// waitBySize returns a time that grows with the cost of a synchronization.
func (l *longPoll) waitBySize(p *view.Provider) time.Duration {
	return time.Duration(p.LastLabelled().Len()) * cmp.Or(l.perRecord, idleWaitPerRecord)
}

// noteEndOfWait stores how a wait has ended. events is the number of watch events at the start of that wait.
func (l *longPoll) noteEndOfWait(changed bool, events uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case changed:
		l.unchanged = 0
	case events != l.lastEvents: // an object has changed before this wait, which is the first of a new series
		l.unchanged = 1
	default:
		l.unchanged++
	}
	l.lastEvents = events
}

// waitOnStandby returns when this replica may write, or after standbyWait.
func (l *longPoll) waitOnStandby(request context.Context) {
	ctx, cancel := context.WithTimeout(request, l.standbyWait)
	defer cancel()
	stop := context.AfterFunc(l.background, cancel)
	defer stop()
	l.awaitLeadership(ctx)
}

// noteResponse notes that external-dns has waited for a response, so that its timeout is longer than that.
func (l *longPoll) noteResponse(waited time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if waited > l.suspectedTimeout {
		l.suspectedTimeout = 0
	}
}

// noteDisconnect shortens the delay of later responses if external-dns has timed out, because external-dns exits each time. Its flag
// --webhook-provider-read-timeout sets the timeout. A restart of external-dns looks the same, but it does not repeat after the same time.
func (l *longPoll) noteDisconnect(waited time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if waited < minTimeout {
		return // external-dns has exited for another reason
	}
	isRepeated := (waited - l.suspectedTimeout).Abs() < timeoutTolerance
	l.suspectedTimeout = waited
	safeWait := waited / 2
	if isRepeated && safeWait < max(l.maxWait, l.idleWait) {
		l.maxWait = min(l.maxWait, safeWait)
		l.idleWait = min(l.idleWait, safeWait)
		l.log.Warn("external-dns timed out while the webhook held its request open; requests are answered earlier from now on. "+
			"To avoid this, raise its --webhook-provider-read-timeout, or lower the webhook's --max-wait and --idle-wait",
			"waited", waited, "maxWait", l.maxWait, "idleWait", l.idleWait)
	}
}

// waiting is one wait of a leader that has nothing to do.
type waiting struct {
	*longPoll
	p         *view.Provider
	changes   claim.Changes    // those that need no synchronization now
	postponed <-chan time.Time // nil until a synchronization is postponed; then it is due with the first element
}

// postpone reports whether the synchronization for w.changes can wait.
func (w *waiting) postpone(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, examinationTime)
	defer cancel()
	postponement := min(w.waitBySize(w.p)/postponementDivisor, immediate.MaxPostponement)
	if postponement < minPostponement || !w.p.MayPostpone(ctx, w.changes) {
		return false
	}
	if w.postponed == nil {
		w.postponed = time.After(postponement)
	}
	return true
}

// awaitChange returns true when a change of an object, a zone or the configuration needs a synchronization. It returns false when ctx ends
// or giveUp returns true. giveUp is called with the duration of the last listing of the zones.
func (w *waiting) awaitChange(ctx context.Context, giveUp func(time.Duration) bool) bool {
	// A check of the zones can begin a millisecond before the deadline of ctx, and a timeout would count as a failed listing. So checks get
	// a context without that deadline, which is canceled instead.
	checking, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	stop := context.AfterFunc(ctx, cancel)
	defer stop()

	_, listingTime := w.p.CheckZones(checking) // the first result is ignored, because external-dns itself has just changed the zones
	records := w.p.LastLabelled()
	isPrepared := w.postponed == nil // otherwise further changes are likely
	if isPrepared {
		w.prepareResponse(records)
	}
	for mayHaveWritten := false; ; {
		untilCheck := max(zoneCheckInterval, pollCostFactor*listingTime)
		if !isPrepared {
			untilCheck = w.waitBySize(w.p) / calmDivisor
		}
		select {
		case <-ctx.Done():
			return false
		case <-w.postponed:
			return true
		case <-w.changes.Next:
			before, changedAt := w.changes, time.Now()
			if w.changes, mayHaveWritten, isPrepared = w.longPoll.changes(), true, false; w.postpone(ctx) {
				continue
			}
			if !onlyUnreported(before, w.changes) {
				readTime := time.Duration(records.Len()) * readTimePerRecord
				time.Sleep(informerLag - readTime - time.Since(changedAt)) // lets external-dns receive the change before it reads its sources
			}
			return true
		case <-time.After(untilCheck):
		}

		var changedOrFailed bool
		changedOrFailed, listingTime = w.p.CheckZones(checking)
		zoneChanged := changedOrFailed && ctx.Err() == nil && !mayHaveWritten // a canceled check is no change
		if zoneChanged || w.provider() != w.p || !w.p.Quiet(w.changes.Version) && !w.postpone(ctx) {
			return true
		}
		if !isPrepared {
			w.prepareResponse(w.p.LastLabelled())
		}
		if mayHaveWritten, isPrepared = false, true; giveUp(listingTime) {
			return false
		}
	}
}

// onlyUnreported reports whether the only change is a new object without an address. external-dns reports no endpoint for such an
// object, so it does not have to receive the change first.
func onlyUnreported(before, now claim.Changes) bool {
	hasOneNewChange := now.Version == before.Version+1 && len(now.Recent) > len(before.Recent)
	return hasOneNewChange && now.Recent[len(now.Recent)-1].Unreported
}
