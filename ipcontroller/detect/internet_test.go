package detect_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/ipcontroller/detect"
)

// internet is the state of a test's fake providers, in a synctest bubble.
type internet struct {
	mu       sync.Mutex
	addr     netip.Addr // the right address
	failing  float64    // fraction of lookups that fail, half of them with an error and half with a timeout
	everyNth int        // if set, every n-th lookup fails
	refusing bool       // all failures are errors, not timeouts
	offline  bool       // no provider responds
	queries  []query
	reports  []detect.Report
}

type query struct {
	at       time.Time
	provider string
	lost     bool // the site was offline, so the query has reached no provider
}

// fake is a source of one provider.
type fake struct {
	*internet
	id      detect.Identity
	respond func() (netip.Addr, error) // replaces the right address, if set
	rtt     time.Duration
	random  *rand.Rand // each source has its own, because the order of their lookups is not repeatable
}

func (f *fake) Identity() detect.Identity { return f.id }

// lookupOutcome is what happens to one query.
type lookupOutcome struct {
	addr     netip.Addr                 // the right address at the time of the query
	respond  func() (netip.Addr, error) // replaces the response, if set
	fails    bool
	timesOut bool
}

// recordQuery adds a query to the log, and decides its outcome.
func (f *fake) recordQuery() lookupOutcome {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.queries = append(f.queries, query{at: time.Now(), provider: f.id.Operator, lost: f.offline})

	failsByChance := f.random.Float64() < f.failing
	isNthQuery := f.everyNth > 0 && len(f.queries)%f.everyNth == 0
	outcome := lookupOutcome{addr: f.addr, respond: f.respond, fails: failsByChance || isNthQuery}
	if f.offline {
		outcome.timesOut = true
	} else if outcome.fails && !f.refusing {
		outcome.timesOut = f.random.IntN(2) == 0
	}
	return outcome
}

func (f *fake) Lookup(ctx context.Context, _ detect.Family) (netip.Addr, error) {
	outcome := f.recordQuery()
	wait := f.rtt
	if outcome.timesOut {
		wait = time.Hour // longer than any timeout
	}
	select {
	case <-time.After(wait):
	case <-ctx.Done():
		return netip.Addr{}, &detect.Error{Kind: detect.NoAnswer, Err: context.Cause(ctx)}
	}

	if outcome.respond != nil {
		return outcome.respond()
	}
	if outcome.fails {
		return netip.Addr{}, &detect.Error{Kind: detect.Refused}
	}
	return outcome.addr, nil
}

// set changes the address of the site.
func (w *internet) set(a string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.addr = addr(a)
}

func (w *internet) setOffline(offline bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.offline = offline
}

func (w *internet) addReport(r detect.Report) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.reports = append(w.reports, r)
}

// last returns the latest report.
func (w *internet) last() detect.Report {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.reports) == 0 {
		return detect.Report{}
	}
	return w.reports[len(w.reports)-1]
}

// since returns the reports after a time.
func (w *internet) since(at time.Time) []detect.Report {
	w.mu.Lock()
	defer w.mu.Unlock()
	i, _ := slices.BinarySearchFunc(w.reports, at, func(r detect.Report, at time.Time) int { return r.At.Compare(at) })
	return slices.Clone(w.reports[i:])
}

// allReports returns all reports so far.
func (w *internet) allReports() []detect.Report { return w.since(time.Time{}) }

// allProviders selects the queries to every provider.
const allProviders = ""

// asked returns the number of queries to a provider since a time.
func (w *internet) asked(provider string, from time.Time) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	n := 0
	for _, q := range w.queries {
		selected := provider == allProviders || q.provider == provider
		if selected && !q.at.Before(from) {
			n++
		}
	}
	return n
}

// totalQueries returns the number of all queries to a provider so far.
func (w *internet) totalQueries(provider string) int { return w.asked(provider, time.Time{}) }

// hourlyPeak returns the largest number of queries to a provider in any hour.
func (w *internet) hourlyPeak(provider string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	var times []time.Time
	for _, q := range w.queries {
		selected := provider == allProviders || q.provider == provider
		if selected && !q.lost {
			times = append(times, q.at)
		}
	}

	most := 0
	from := 0 // index of the first query in the hour that ends with query i
	for i := range times {
		for times[i].Sub(times[from]) >= time.Hour {
			from++
		}
		most = max(most, i-from+1)
	}
	return most
}

// newInternet creates providers op0, op1, … that report siteIPv4 after 40 ms. The first three use HTTPS.
func newInternet(providers int) (*internet, []*fake) {
	w := &internet{addr: addr(siteIPv4)}
	var all []*fake
	for i := range providers {
		via := detect.ViaHTTPS
		if i >= 3 {
			via = detect.ViaDNS
		}
		name := fmt.Sprintf("op%d", i)
		all = append(all, w.source(detect.Identity{Name: name, Operator: name, Via: via}, 40*time.Millisecond))
	}
	return w, all
}

// router returns a router whose lookups call respond.
func (w *internet) router(respond func() (netip.Addr, error)) *fake {
	router := w.source(detect.Identity{Name: "router", Operator: "router", Via: detect.ViaRouter}, time.Millisecond)
	router.respond = respond
	return router
}

func (w *internet) source(id detect.Identity, rtt time.Duration) *fake {
	return &fake{internet: w, id: id, rtt: rtt, random: rand.New(rand.NewChaCha8(sha256.Sum256([]byte(seed() + id.Name))))}
}

// seed selects the random failures and delays. It is that of the property tests, which a failed `make test` prints.
func seed() string { return os.Getenv("RAPID_SEED") }

func plan(fakes []*fake) detect.Plan {
	p := detect.Plan{Family: detect.IPv4}
	for _, f := range fakes {
		p.Sources = append(p.Sources, f)
	}
	return p
}

// isVerifiedAs reports whether a report verifies the address a.
func isVerifiedAs(r detect.Report, a string) bool {
	return r.Status == detect.Verified && r.Addr == addr(a)
}

// isHoldingAt reports whether a report keeps the address a without verifying it.
func isHoldingAt(r detect.Report, a string) bool {
	return r.Status == detect.Holding && r.Addr == addr(a)
}

// always returns a function that always reports the same address.
func always(a string) func() (netip.Addr, error) {
	return func() (netip.Addr, error) { return addr(a), nil }
}

// run runs a Detector in a synctest bubble until script returns.
func run(t *testing.T, w *internet, p detect.Plan, from detect.Start, script func(d *detect.Detector)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(sleep.WithSeed(t.Context(), seed()))
		d := detect.New(p, nil)
		done := make(chan struct{})
		go func() {
			defer close(done)
			d.Run(ctx, from, w.addReport)
		}()
		script(d)
		cancel()
		<-done
	})
	checkReportsAreContinuous(t, from.Addr, w.reports)
}

// checkReportsAreContinuous checks that a known address is never lost, and that Changed and Previous match the preceding report.
func checkReportsAreContinuous(t *testing.T, initial netip.Addr, reports []detect.Report) {
	t.Helper()
	known := initial
	for _, r := range reports {
		if known.IsValid() && !r.Addr.IsValid() {
			t.Errorf("%s: the address was removed", r.At)
		}
		changed := r.Addr != known
		hasWrongPrevious := r.Changed && r.Previous != known
		if r.Changed != changed || hasWrongPrevious {
			t.Errorf("%s: from %v to %v, but the report has Changed %v and Previous %v", r.At, known, r.Addr, r.Changed, r.Previous)
		}
		known = r.Addr
	}
}
