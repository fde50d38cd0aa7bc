package zones

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
)

// concurrency is how many zones of a view are listed or changed at the same time.
const concurrency = 8

// InParallel calls do for each item, and waits for all calls. Each view has its own limit of concurrent calls, so that the zones of a
// server that hangs cannot use up that of another view.
func InParallel[T any](items []T, viewOf func(T) *View, do func(T)) {
	byView := map[*View][]T{}
	for _, item := range items {
		v := viewOf(item)
		byView[v] = append(byView[v], item)
	}
	var views sync.WaitGroup
	for _, ofView := range byView {
		views.Go(func() { forEach(ofView, do) })
	}
	views.Wait()
}

// forEach calls do for the items of one view, several at a time.
func forEach[T any](items []T, do func(T)) {
	var calls errgroup.Group
	calls.SetLimit(concurrency)
	for _, item := range items {
		calls.Go(func() error {
			do(item)
			return nil
		})
	}
	_ = calls.Wait() // no call returns an error
}

// All zones are listed concurrently. A zone's patience is how long the others wait for it. After that, it is late, and is skipped.
const (
	// usualPatience is longer than the default timeout of the backends, after which they continue with another server of the zone.
	usualPatience = 6 * time.Second
	// maxPatience leaves time for the response to external-dns.
	maxPatience = 10 * time.Second
	// troubledPatience is for a zone that is late or unreachable. A server that has recovered responds within this time.
	troubledPatience = 250 * time.Millisecond
	// startPatience is for a zone without probes beside a local view. A new pod can wait twice, because its term begins with a new Lister.
	startPatience = 4 * time.Second
	// startTime is how long a new Lister does not wait again for such a zone.
	startTime = 10 * time.Second
	// answersPerListing is how many answers the listing of a changed zone needs: its version, and the differences.
	answersPerListing = 2
)

// errLate is the error of a zone that was not listed within its patience.
var errLate = fmt.Errorf("its server has not responded yet, and the other zones do not wait any longer: %w", context.DeadlineExceeded)

// mayBeLate reports whether the other zones can continue while a zone is still being listed. That needs a backend with probes: without
// them, a large zone looks like a service that hangs, and would be skipped every time. Such a zone is only skipped at the start beside a
// local view, whose clients get no answers until then. It also needs a registry with which external-dns tolerates a missing zone.
func (z *Lister) mayBeLate(zone ViewZone) bool {
	_, hasProbes := zone.View.Backend.(backend.Prober)
	needsAllZones := z.Registry.IgnoresZones() || z.Registry.Forgets()
	isLocal := func(v *View) bool { return v.Local }
	isStarting := z.last.Load() == nil || time.Since(z.created) < startTime && z.outages.isTroubled(zone)
	delaysLocalView := isStarting && !zone.View.Local && slices.ContainsFunc(z.Views.All, isLocal)
	return (hasProbes || delaysLocalView) && !needsAllZones
}

// patienceWith returns how long the other zones wait for a zone. A slow server gets more time, so that its zones are not skipped again and
// again: nothing is deleted in a zone that was recently skipped.
func (z *Lister) patienceWith(zone ViewZone) time.Duration {
	if z.outages.isTroubled(zone) {
		return troubledPatience
	}
	if _, hasProbes := zone.View.Backend.(backend.Prober); !hasProbes {
		return startPatience
	}
	return min(usualPatience+answersPerListing*z.probes.answerTime(zone.View), maxPatience)
}

// round is the concurrent listing of several zones.
type round struct {
	start    time.Time
	anyRead  chan struct{} // closed when a zone has been read, which then waits for the others
	markRead func()        // closes anyRead

	mu       sync.Mutex
	answered map[*View]time.Duration // when each view has last responded, measured from start
}

func newRound() *round {
	r := &round{start: time.Now(), anyRead: make(chan struct{}), answered: map[*View]time.Duration{}}
	r.markRead = sync.OnceFunc(func() { close(r.anyRead) })
	return r
}

// note records the result of a listing.
func (r *round) note(v *View, err error) {
	if err == nil {
		r.markRead()
	}
	if IsUnanswered(err) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.answered[v] = time.Since(r.start)
}

// withPatience returns a context that ends with errLate when the patience is over and another zone has been read. The patience begins with
// the view's last response, so that many zones on a server that hangs take no longer than one.
func (r *round) withPatience(ctx context.Context, v *View, patience time.Duration) (context.Context, context.CancelFunc) {
	r.mu.Lock()
	end := r.start.Add(r.answered[v] + patience)
	r.mu.Unlock()
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		if sleep.For(ctx, time.Until(end)) != nil {
			return
		}
		select {
		case <-r.anyRead:
			cancel(errLate)
		case <-ctx.Done():
		}
	}()
	return ctx, func() { cancel(nil) }
}
