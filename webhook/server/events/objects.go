package events

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"golang.org/x/time/rate"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status/report"
)

const (
	// These limit the Events on objects, however many names change.
	eventsPerSecond = 2
	eventBurst      = 100

	// The pause after a survey is surveyCostFactor times its duration, within these limits.
	surveyCostFactor = 400
	minPause         = 2 * time.Second
	maxPause         = 15 * time.Second

	// forbiddenRetry is the time after which a namespace that has refused an Event is tried again.
	forbiddenRetry = 10 * time.Minute
)

// Objects creates the Events on the objects that request names. Only one goroutine may use it.
type Objects struct {
	create func(context.Context, claim.Ref, Event) error
	log    *slog.Logger
	limit  *rate.Limiter

	schedule    *schedule
	listedAt    time.Time            // of the last survey
	forbiddenAt map[string]time.Time // by namespace
	isFailing   bool                 // the last attempt has failed
}

// NewObjects returns an Objects that continues with the open Events of the last leader. open is nil if they are unknown.
func NewObjects(log *slog.Logger, create func(context.Context, claim.Ref, Event) error, open *Open) *Objects {
	return &Objects{
		create: create, log: log, limit: rate.NewLimiter(eventsPerSecond, eventBurst),
		schedule: newSchedule(open, time.Now()), forbiddenAt: map[string]time.Time{},
	}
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

	for i := range due {
		if o.limit.Tokens() < 1 {
			progress.DueAt = time.Now().Add(maxPause) // a survey costs more than the few Events that an earlier one could create
			break
		}
		if !o.tell(ctx, &due[i], &survey) {
			isWaiting = true
			break
		}
	}
	if isWaiting {
		progress.DueAt = start
	}
	progress.Open = o.schedule.last.open()
	return progress
}

// tell creates the Event of a report, unless it exists or is not allowed. It returns false if the attempt should be repeated.
func (o *Objects) tell(ctx context.Context, r *dueReport, survey *report.Survey) (isDone bool) {
	now := time.Now()
	if now.Sub(o.forbiddenAt[r.Object.Namespace]) < forbiddenRetry {
		o.schedule.noteTold(r, "", now)
		delete(o.schedule.last, keyOf(r.Object.Ref, r.View))
		return true
	}
	message := survey.Message(&r.Report)
	event, isNew := o.schedule.eventFor(r, message, now)
	if isNew {
		err := o.send(ctx, r.Object.Ref, event)
		if isOutdated := errors.Is(err, ErrExists) && !r.entry.mayBeTold; isOutdated { // the state has ended since, and begun again
			event.ID = ""
			err = o.send(ctx, r.Object.Ref, event)
		}
		if !o.accept(ctx, r, err) {
			return false
		}
	}
	o.schedule.noteTold(r, message, now)
	o.schedule.noteLast(r, survey, now)
	return true
}

func (o *Objects) send(ctx context.Context, object claim.Ref, event Event) error {
	o.limit.Reserve()
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	return o.create(ctx, object, event)
}

// accept logs the first of similar errors, and reports whether another attempt would have the same result.
func (o *Objects) accept(ctx context.Context, r *dueReport, err error) bool {
	level := slog.LevelInfo // the permission is optional, and a correct setup must be quiet without it
	if r.Level == report.Warning {
		level = slog.LevelWarn
	}
	wasFailing, isForbidden := o.isFailing, errors.Is(err, ErrForbidden)
	o.isFailing = err != nil && !isForbidden && !errors.Is(err, ErrExists)
	if o.isFailing && !wasFailing && ctx.Err() == nil || isForbidden && len(o.forbiddenAt) == 0 {
		o.log.Log(ctx, level, "cannot create Events on the objects that request names", "error", err)
	}
	if isForbidden {
		o.forbiddenAt[r.Object.Namespace] = time.Now()
	}
	return !o.isFailing
}
