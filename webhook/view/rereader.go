package view

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/spokedns/spokedns/webhook/view/synchronization"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

const (
	// rereadTimeout limits a read, which continues after a user has stopped waiting.
	rereadTimeout = time.Minute
	// answerReuse is how long a read serves further questions about its name.
	answerReuse = 5 * time.Second
	// Everybody who reaches the web pages can ask, so questions may cause only this many reads: at once, and then each second.
	questionBurst, questionsPerSecond = 20, 1
)

// rereader reads cached records again, so that nothing is refused, held or reported only because of a cache: the obstacles of the last
// Adjust, and the names about which users ask.
type rereader struct {
	zones           *zones.Lister
	obstacles       *obstacles
	synchronization *synchronization.State
	renewZones      func(context.Context) // see Config.RenewZones
	limit           *rate.Limiter

	mu        sync.Mutex
	questions map[string]*question // by host
	changedAt map[string]time.Time // by host: the time of the listing in which a read has changed its records
}

// question is the read of a name for users.
type question struct {
	done    chan struct{} // closed when the other fields are set
	err     error
	endedAt time.Time
}

// Reread reads the records of a host name from the DNS services that have a cache, so that Explain reports their current state.
func (p *Provider) Reread(ctx context.Context, host string) error {
	return p.rereader.forQuestion(ctx, host)
}

func (r *rereader) forQuestion(ctx context.Context, host string) error {
	if r.zones.Last() == nil || !slices.ContainsFunc(r.zones.Views.All, (*zones.View).UsesCache) {
		return nil
	}
	q := r.questionAbout(ctx, host)
	if q == nil {
		return errors.New("there are too many questions at once")
	}
	select {
	case <-q.done:
		return q.err
	case <-ctx.Done():
		return errors.New("the DNS service has not responded yet")
	}
}

// questionAbout returns a recent or new read of a host, or nil if that would exceed the limit.
func (r *rereader) questionAbout(ctx context.Context, host string) *question {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.questions, func(asked string, q *question) bool {
		return !q.endedAt.IsZero() && (time.Since(q.endedAt) > answerReuse || r.obstacles.hasResumed(asked))
	})
	if q := r.questions[host]; q != nil || !r.limit.Allow() {
		return q
	}
	q := &question{done: make(chan struct{})}
	r.questions[host] = q
	go func() {
		defer close(q.done)
		needed := zones.Refresh{}
		for _, v := range r.zones.Views.All {
			needed.AddName(r.zones.Last(), r.zones.Registry, v, host)
		}
		err := r.read(context.WithoutCancel(ctx), needed)
		r.mu.Lock()
		defer r.mu.Unlock()
		q.err, q.endedAt = err, time.Now()
	}()
	return q
}

// readObstacles reads the obstacles that are due.
func (r *rereader) readObstacles(ctx context.Context) error {
	snapshot := r.zones.Last()
	if snapshot == nil {
		return nil
	}
	needed, findsZones := r.obstacles.takeDue(snapshot, &r.zones.Views, r.zones.Registry)
	if findsZones && r.renewZones != nil {
		r.renewZones(ctx)
	}
	return r.read(ctx, needed)
}

// read refreshes records. If one has changed, a synchronization follows.
func (r *rereader) read(ctx context.Context, needed zones.Refresh) error {
	if len(needed) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, rereadTimeout)
	defer cancel()
	before, _ := r.zones.Current(ctx) // a zone that cannot be listed keeps its last records, and is reported elsewhere
	var errs []error
	for at, err := range needed.Run(ctx) {
		errs = append(errs, fmt.Errorf("view %s: %w", at.View.Name, err))
	}
	after, _ := r.zones.ListBeforeWrite(ctx)
	if before == nil || after == nil {
		return errors.Join(errs...)
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	changedAt := maps.Clone(r.changedAt) // readers keep the former map
	maps.DeleteFunc(changedAt, func(_ string, at time.Time) bool { return !at.After(r.synchronization.CompleteListing(time.Now())) })
	for at, keys := range needed {
		for key := range keys {
			if !before.RRset(at.View, key).Same(after.RRset(at.View, key)) {
				changedAt[key.Name] = after.ListedAt
			}
		}
	}
	r.changedAt = changedAt
	if after.Records != before.Records {
		r.synchronization.Invalidate()
	}
	return errors.Join(errs...)
}

// changedSinceSynchronization returns a function that reports whether a read has changed the records of a host since the last complete
// synchronization.
func (r *rereader) changedSinceSynchronization() func(host string) bool {
	complete := r.synchronization.CompleteListing(time.Now())
	r.mu.Lock()
	defer r.mu.Unlock()
	changedAt := r.changedAt
	return func(host string) bool { return changedAt[host].After(complete) }
}
