package manyspokes

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/server"
)

var (
	spokes  = flag.Int("spokes", 2, "number of spokes")
	names   = flag.Int("names", 40, "names of all spokes together")
	changes = flag.Int("changes", 4, "changes of all spokes together")
	period  = flag.Duration("period", 20*time.Minute, "simulated time in which requests are counted")
	results = flag.String("results", "", "directory for the results, which are then not compared with any goal")
	zones   = flag.Int("zones", 40, "number of zones in the test with many")
	trace   = flag.Bool("trace", false, "print the log of the first webhook; in random histories, of all webhooks")
)

// setPeriod replaces the flag -period for one test.
func setPeriod(t *testing.T, d time.Duration) {
	t.Helper()
	usual := *period
	t.Cleanup(func() { *period = usual })
	*period = d
}

// result is what e2e/cmd/bench reads.
type result struct {
	PeerRequests, Requests, Throttled int
	Ready, NewName, Repair            time.Duration // the slowest of each
}

// store writes the result for e2e/cmd/bench, and reports whether that is wanted.
func (r result) store(name string) bool {
	if *results != "" {
		mustSucceed(os.WriteFile(filepath.Join(*results, name+".json"), must(json.Marshal(r)), 0o600))
	}
	return *results != ""
}

func TestSpokesWithTheDefaults(t *testing.T) { testSpokes(t, withSecondView, 100) }

func TestSpokesWithTheExamples(t *testing.T) { testSpokes(t, longExample, 100) }

func TestSpokesWithLongCaches(t *testing.T) { testSpokes(t, withLongCaches, 50) }

// testSpokes runs spokes in each cloud. They may make a percentage of the requests of the peer, which is external-dns with its own provider
// for that cloud.
func testSpokes(t *testing.T, v values, percent int) {
	t.Helper()
	t.Setenv("POD_NAMESPACE", "dns")
	for name, newCloud := range sampleOf(t, clouds()) {
		t.Run(name, func(t *testing.T) {
			var r result
			w := newWorkload()
			w.values = v
			c := newCloud(t, withRateLimit)
			w.fill(c)
			synctest.Test(t, func(t *testing.T) { r = simulate(t, name, c, w) })
			r.PeerRequests = peerRequests(t, newCloud(t, withoutRateLimit), w)
			t.Logf("%+v; with the start and the end: %v", r, c.counts())

			if r.store(name) {
				return
			}
			// A listing of these small zones is one request, so the peer needs few, too.
			hasTooManyRequests := r.Requests > r.PeerRequests*percent/100 || r.Throttled > 0
			isTooSlow := r.NewName > 15*time.Second || r.Repair > 20*time.Minute || r.Ready > time.Minute
			if hasTooManyRequests || isTooSlow {
				t.Errorf("want at most %d %% of the peer's requests, none throttled, a new name in 15s, a repair in 20m, and a start in 1m", percent)
			}
		})
	}
}

// simulate starts all spokes at once. When they are ready, the changes begin, and somebody deletes a record of each spoke.
func simulate(t *testing.T, example string, c *cloud, w workload) (r result) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer time.Sleep(time.Minute) // for goroutines that only notice the end after a timer
	defer cancel()
	n := &network{cloud: c, awaited: map[ingress]chan struct{}{}}
	var all []*spoke
	all, r.Ready = start(ctx, t, example, n, w)

	requestsBefore := c.requests()
	throttledBefore := n.throttled.Load()
	var events sync.WaitGroup
	timesToPublish := make([]time.Duration, len(w.changes))
	timesToRepair := make([]time.Duration, len(all))
	for i, change := range w.changes {
		events.Go(func() {
			time.Sleep(change.at)
			s := all[cmp.Or(change.old, change.new).spoke]
			if isOfExistingName := change.old != nil; isOfExistingName { // only new names are timed
				s.apply(change)
				return
			}
			timesToPublish[i] = n.timeToArrive(*change.new, func() { s.apply(change) })
		})
	}
	for i, existing := range w.existing {
		events.Go(func() {
			// The deletions are spread evenly over the first half of the period.
			time.Sleep(*period / 2 * time.Duration(i) / time.Duration(len(all)))
			timesToRepair[i] = n.timeToArrive(existing[0], func() { c.remove(private, rrset(existing[0].host(), "A").Key) })
		})
	}

	time.Sleep(*period)
	r.Requests = c.requests() - requestsBefore
	r.Throttled = int(n.throttled.Load() - throttledBefore)
	time.Sleep(2 * time.Minute) // for the last deletions
	events.Wait()
	r.NewName = slices.Max(timesToPublish)
	r.Repair = slices.Max(timesToRepair)
	w.requireHosts(t, c)
	return r
}

// start returns when all spokes are ready.
func start(ctx context.Context, t *testing.T, example string, n *network, w workload) (all []*spoke, took time.Duration) {
	t.Helper()
	begin := make(chan struct{})
	for number, existing := range w.existing {
		s := newSpoke(number, existing)
		s.edit = w.edit
		if w.values != nil {
			s.values = w.values
		}
		e := must(externaldns.New(ctx, flagsOf(number), "", s.api.Config(), &s.protocol))
		all = append(all, s)
		go func() {
			<-begin
			s.run(ctx, example, server.Network{Backend: n.opener(n, n.observe)}, e)
		}()
	}

	close(begin)
	began := time.Now()
	late := time.After(time.Hour)
	for _, s := range all {
		select {
		case <-s.ready:
		case <-late:
			t.Fatalf("spoke %d is not ready after an hour", s.number)
		}
	}
	return all, time.Since(began)
}

// requireHosts fails unless the zones have exactly the hosts that exist after all changes.
func (w workload) requireHosts(t *testing.T, c *cloud) {
	t.Helper()
	final := slices.Concat(w.existing...)
	for _, change := range w.changes {
		final = slices.DeleteFunc(final, func(i ingress) bool { return change.old != nil && i == *change.old })
		if change.new != nil {
			final = append(final, *change.new)
		}
	}

	want := map[string]map[string]bool{public: {}, private: {}}
	for _, i := range final {
		for kind := range i.addresses() {
			want[kind][i.host()] = true
		}
	}
	for kind, hosts := range want {
		if got := c.hosts(kind); !maps.Equal(got, hosts) {
			t.Errorf("the %d hosts of the %s zone differ from the %d of the objects", len(got), kind, len(hosts))
		}
	}
}

// sampleOf returns the services with which a test is combined: all, or with -short one, which depends on the test's name.
func sampleOf[T any](t *testing.T, all map[string]T) map[string]T {
	sorted, sample := slices.Sorted(maps.Keys(all)), map[string]T{}
	for i := range sampletest.Size(len(sorted)) {
		name := sorted[(len(t.Name())+i)%len(sorted)]
		sample[name] = all[name]
	}
	return sample
}

func mustSucceed(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
