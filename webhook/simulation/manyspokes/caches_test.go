package manyspokes

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/server"
)

var (
	firstSeed = flag.Uint64("first", 1, "seed of the first random history")
	histories = flag.Uint64("histories", 22, "number of random histories; the default has each plot twice")
)

// priceOfCache is how much later than without a cache a change may arrive.
const priceOfCache = time.Minute

func TestRandomChangesArriveDespiteCaches(t *testing.T) {
	t.Setenv("POD_NAMESPACE", "dns")
	for seed := *firstSeed; seed < *firstSeed+sampletest.Size(*histories); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			h := generate(seed)
			if found := violationsOf(t, h); len(found) > 0 {
				h, found = shrink(t, h, found)
				t.Errorf("%s\n%+v\ngo test ./webhook/simulation/manyspokes -run=TestRandom -first=%d -histories=1",
					strings.Join(found, "\n"), h, seed)
			}
		})
	}
}

// shrink removes the stories that a failing history does not need.
func shrink(t *testing.T, h history, found []string) (history, []string) {
	t.Helper()
	for i := len(h.Stories) - 1; i >= 0 && len(h.Stories) > 1; i-- {
		smaller := h
		smaller.Stories = slices.Delete(slices.Clone(h.Stories), i, i+1)
		if remaining := violationsOf(t, smaller); len(remaining) > 0 {
			h, found = smaller, remaining
		}
	}
	return h, found
}

// violationsOf runs a history with its caches, with the default one and without any, and compares the time that each change takes.
func violationsOf(t *testing.T, h history) []string {
	t.Helper()
	uncached := execute(t, h.withoutCaches())
	found := uncached.failures
	for _, cached := range []*run{execute(t, h), execute(t, h.withDefaultCache())} {
		for i, with := range cached.arrivals {
			if without := uncached.arrivals[i]; with.took > without.took+with.allowance+priceOfCache {
				cached.fail("%s: takes %s, and %s without a cache", with.change, with.took, without.took)
			}
		}
		found = append(found, cached.failures...)
	}
	return found
}

// run is one execution of a history.
type run struct {
	history
	cloud    *cloud
	spokes   []*spoke
	gates    []*gate // by spoke
	log      *slog.Logger
	arrivals []arrival // They have the same order in all runs of a history.

	mu       sync.Mutex
	failures []string
}

func (r *run) fail(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failures = append(r.failures, fmt.Sprintf("cache %s: ", r.cacheName())+fmt.Sprintf(format, args...))
}

func execute(t *testing.T, h history) *run {
	t.Helper()
	isLimited := h.Cache != 0 // Spokes without a cache exceed the quota, but must show how soon a change can arrive.
	r := &run{history: h, cloud: clouds()[h.Cloud](t, isLimited), log: slog.New(slog.DiscardHandler)}
	if *trace {
		r.log = slog.New(slog.NewTextHandler(os.Stdout, nil)).With("cache", h.cacheName())
	}
	if h.TeamHasZones {
		r.cloud.addZone(public, team)
		r.cloud.addZone(private, team)
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer time.Sleep(time.Minute) // Some goroutines only notice the end after a timer.
		defer cancel()
		r.play(ctx)
	})
	return r
}

// play starts the spokes and the stories. When all stories have ended, it checks that their results stay.
func (r *run) play(ctx context.Context) {
	var users []*user
	var stories sync.WaitGroup
	begin := make(chan struct{})
	for number := range 2 {
		r.addSpoke(ctx, number, begin)
		// Each spoke has one name throughout. That of the first spoke is not one of the team's.
		u := r.newUser(story{Number: 5 * number})
		if number == 0 {
			u.subzone, u.home = "", ""
		}
		users = append(users, u)
	}
	for number, u := range users {
		stories.Go(func() { u.publish(number) })
	}
	for _, s := range r.Stories {
		u := r.newUser(s)
		users = append(users, u)
		stories.Go(func() {
			time.Sleep(s.Start)
			plots()[s.Plot](u)
		})
	}
	synctest.Wait()
	close(begin)
	stories.Wait()

	time.Sleep(time.Minute)
	for _, u := range users {
		r.arrivals = append(r.arrivals, u.arrivals...)
		if got := u.published(); !maps.Equal(got, u.wanted) {
			r.fail("%s: in the end, it has %v instead of %v", u.host(), got, u.wanted)
		}
	}
	r.checkPermissions()
}

// addSpoke adds a spoke without objects, whose webhook starts when begin is closed.
func (r *run) addSpoke(ctx context.Context, number int, begin <-chan struct{}) {
	g := &gate{network: &network{cloud: r.cloud}, mayWrite: r.mayWrite(number), forbidden: map[string]bool{}}
	s := newSpoke(number, nil)
	s.edit = r.edit
	s.protocol.infix = "" // Hosts move between the spokes.
	s.log = r.log.With("spoke", number)
	if number == 1 {
		problems := slog.NewTextHandler(denialWatch{r}, &slog.HandlerOptions{Level: slog.LevelWarn})
		s.log = slog.New(slog.NewMultiHandler(s.log.Handler(), problems))
	}
	r.spokes, r.gates = append(r.spokes, s), append(r.gates, g)

	e := must(externaldns.New(ctx, flagsOf(number), "", s.api.Config(), &s.protocol))
	go func() {
		<-begin
		s.run(sleep.WithSeed(ctx, fmt.Sprint(r.Seed, number)), r.Cloud, server.Network{Backend: r.cloud.opener(g, g.observe)}, e)
	}()
}
