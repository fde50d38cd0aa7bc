package events

import (
	"cmp"
	"context"
	"slices"
	"time"

	"golang.org/x/time/rate"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/status/report"
)

const (
	// These limit the Events on objects, however many names change. They are created one at a time, each after a pause as long as the last
	// request, so that a busy API server gets fewer.
	eventsPerSecond = 40
	eventBurst      = eventsPerSecond * int(maxPause/time.Second)

	// The pause after a survey is surveyCostFactor times its duration, within these limits.
	surveyCostFactor = 400
	minPause         = 2 * time.Second
	maxPause         = 15 * time.Second
)

// Objects creates the Events on the objects that request names. Only one goroutine may use it.
type Objects struct {
	sender   *Sender
	limit    *rate.Limiter
	schedule *schedule
	listedAt time.Time // of the last survey
}

// NewObjects returns an Objects that continues with the open Events of the last leader. open is nil if they are unknown.
func NewObjects(sender *Sender, open *Open) *Objects {
	return &Objects{sender: sender, limit: rate.NewLimiter(eventsPerSecond, eventBurst), schedule: newSchedule(open, time.Now())}
}

// Progress says when Objects.Update must be called again, and what must be stored.
type Progress struct {
	Pause time.Duration // until the next call, at least
	DueAt time.Time     // from when a call is needed even if nothing changes; zero if no Event is outstanding
	Open  Open
}

// IsDue reports whether a call is needed although nothing has changed.
func (p Progress) IsDue(now time.Time) bool { return !p.DueAt.IsZero() && !now.Before(p.DueAt) }

// Update makes a survey of the changes since a time, and creates as many of the due Events as the rate limit allows.
func (o *Objects) Update(ctx context.Context, surveySince func(time.Time) report.Survey) Progress {
	start := time.Now()
	survey := surveySince(o.listedAt)
	o.listedAt = survey.ListedAt
	due, isWaiting := o.schedule.update(&survey, start)
	progress := Progress{Pause: min(max(surveyCostFactor*time.Since(start), minPause), maxPause)}

	// What has failed comes last, so that neither a namespace nor an object can use up the attempts of the others.
	retryAt := func(r *dueReport) time.Time { return o.sender.refused.Until(r.Object.Namespace) }
	slices.SortStableFunc(due, func(a, b dueReport) int {
		return cmp.Or(retryAt(&a).Compare(retryAt(&b)), a.entry.failedAt.Compare(b.entry.failedAt))
	})
	dueAgainAt := func(at time.Time) {
		if progress.DueAt.IsZero() || at.Before(progress.DueAt) {
			progress.DueAt = at
		}
	}
	for i := range due {
		if isOutdated := time.Since(start) > maxPause; isOutdated || o.limit.Tokens() < 1 {
			dueAgainAt(time.Now().Add(maxPause)) // a survey costs more than the few Events that an earlier one could create
			break
		}
		if r := &due[i]; !o.sender.mayTry(r.Object.Namespace) || !o.tell(ctx, r, &survey) {
			dueAgainAt(retryAt(r))
		}
	}
	if isWaiting {
		progress.DueAt = start
	}
	progress.Open = o.schedule.last.open()
	return progress
}

// tell creates the Event of a report, unless it exists. It returns false if the attempt should be repeated.
func (o *Objects) tell(ctx context.Context, r *dueReport, survey *report.Survey) (isDone bool) {
	now, message := time.Now(), survey.Message(&r.Report)
	if event, isNew := o.schedule.eventFor(r, message, now); isNew {
		o.limit.Reserve()
		isDelivered, existed := o.sender.send(ctx, r.Object.Ref, event)
		if existed && !r.entry.mayBeTold { // the state has ended since, and begun again
			event.ID = ""
			o.limit.Reserve()
			isDelivered, _ = o.sender.send(ctx, r.Object.Ref, event)
		}
		if _ = sleep.For(ctx, time.Since(now)); !isDelivered { // the next request notices the end of ctx
			r.entry.failedAt = now
			return false
		}
	}
	o.schedule.noteTold(r, message, now)
	o.schedule.noteLast(r, survey, now)
	return true
}
