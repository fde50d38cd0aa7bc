package zones

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// outageModel predicts the outages of the servers s1 and s2, which both serve the zones a and b.
type outageModel struct {
	down           map[string]map[string]bool // by zone and server
	started, ended int                        // numbers of outages
}

func (m *outageModel) isServerDown(server string) bool {
	return m.down["a"][server] || m.down["b"][server]
}

func (m *outageModel) isZoneDown(zone string) bool { return m.down[zone]["s1"] || m.down[zone]["s2"] }

// note applies the answer to a request for a zone. The answers "s1", "s2" and "both" name the servers that are unreachable.
func (m *outageModel) note(zone, answer string) {
	if answer == "timed out" {
		return // this says nothing about the servers
	}
	for _, server := range []string{"s1", "s2"} {
		wasDown := m.isServerDown(server)
		m.down[zone][server] = answer == server || answer == "both"
		isDown := m.isServerDown(server)
		switch {
		case isDown && !wasDown:
			m.started++
		case wasDown && !isDown:
			m.ended++
		}
	}
}

// TestOutagesAreLoggedOnce checks that each outage is logged once when it starts and once when it ends, for any sequence of requests, and
// that the notes contain the servers that are currently unreachable.
func TestOutagesAreLoggedOnce(t *testing.T) {
	answers := map[string]error{
		"success":   nil,
		"denied":    &backend.Error{Kind: backend.Denied, Err: errors.New("refused")},
		"timed out": &backend.Error{Kind: backend.Temporary, Err: errors.New("the listing continues")},
		"s1":        &backend.Error{Kind: backend.Temporary, Err: &backend.Unreachable{Server: "s1", Err: errors.New("refused")}},
		"s2":        &backend.Error{Kind: backend.Temporary, Err: &backend.Unreachable{Server: "s2", Err: errors.New("refused")}},
	}
	views := map[string]*View{"a": {Name: "public"}, "b": {Name: "internal"}}
	answers["both"] = errors.Join(answers["s1"], answers["s2"], answers["s1"])

	rapid.Check(t, func(t *rapid.T) {
		var log bytes.Buffer
		var o outages
		model := outageModel{down: map[string]map[string]bool{"a": {}, "b": {}}}
		for i := range rapid.IntRange(1, 20).Draw(t, "requests") {
			zone := rapid.SampledFrom([]string{"a", "b"}).Draw(t, "zone")
			answer := rapid.SampledFrom([]string{"success", "denied", "timed out", "s1", "s2", "both"}).Draw(t, "answer")
			viewZone := views[zone].In(zone)
			model.note(zone, answer)
			o.note(t.Context(), slog.New(slog.NewTextHandler(&log, nil)), viewZone, answers[answer], time.Unix(int64(i), 0))

			if got := strings.Count(log.String(), "server unreachable"); got != model.started {
				t.Fatalf("%d outages are logged, want %d:\n%s", got, model.started, &log)
			}
			if got := strings.Count(log.String(), "answers again"); got != model.ended {
				t.Fatalf("%d ends are logged, want %d:\n%s", got, model.ended, &log)
			}
			since, _ := o.reasonFor(viewZone)
			isReportedDown := since != ""
			if isReportedDown != model.isZoneDown(zone) {
				t.Fatalf("zone %s is %q while %v are down", zone, since, model.down[zone])
			}
			notes := map[string]bool{}
			for zone := range o.results {
				_, unreachable := o.of(zone)
				for _, note := range unreachable {
					notes[note] = true
				}
			}
			if got, want := len(notes), model.started-model.ended; got != want {
				t.Fatalf("%d notes about %d outages", got, want)
			}
		}
	})
}

func TestTheReasonOfAnOutageIsItsLastCause(t *testing.T) {
	timeout := &net.OpError{Op: "dial", Err: os.ErrDeadlineExceeded}
	for name, tt := range map[string]struct {
		errs []error
		want error
	}{
		"a server stops during a request": {[]error{syscall.ECONNRESET, syscall.ECONNREFUSED}, syscall.ECONNREFUSED},
		"its host returns without it":     {[]error{timeout, syscall.EHOSTUNREACH, syscall.ECONNREFUSED}, syscall.ECONNREFUSED},
		"timeouts explain nothing":        {[]error{syscall.EHOSTUNREACH, timeout, context.DeadlineExceeded}, syscall.EHOSTUNREACH},
		"there are only timeouts":         {[]error{timeout, context.DeadlineExceeded}, timeout},
	} {
		var o outages
		var log bytes.Buffer
		zone := (&View{}).In("example.org")
		for second, cause := range tt.errs {
			err := &backend.Error{Kind: backend.Temporary, Err: &backend.Unreachable{Server: "s1", Err: cause}}
			o.note(t.Context(), slog.New(slog.NewTextHandler(&log, nil)), zone, err, time.Unix(int64(second), 0))
		}
		if since, why := o.reasonFor(zone); !strings.HasSuffix(since, Stamp(time.Unix(0, 0))) || why != tt.want.Error() {
			t.Errorf("%s: the zone is %s: %s; want %v since the first error", name, since, why, tt.want)
		}
		if strings.Count(log.String(), "\n") != 1 {
			t.Errorf("%s: want one line in the log:\n%s", name, &log)
		}
		if strings.Contains(log.String(), syscall.ECONNRESET.Error()) {
			t.Errorf("%s: want the cause instead of the interruption:\n%s", name, &log)
		}
	}
}

// flakyBackend is a backend that counts requests, and is unreachable for example.net while fails is set.
type flakyBackend struct {
	backend.Backend
	requests atomic.Int32
	fails    bool
}

func (b *flakyBackend) Limits() backend.Limits { return backend.Limits{} }

func (b *flakyBackend) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	return nil, b.Probe(ctx, zone)
}

func (b *flakyBackend) Probe(_ context.Context, zone string) error {
	b.requests.Add(1)
	if b.fails && zone == "example.net" {
		return &backend.Error{Kind: backend.Temporary, Err: &backend.Unreachable{Server: "s1", Err: errors.New("no answer")}}
	}
	return nil
}

// lister returns a Lister of a view with these zones.
func lister(log io.Writer, b backend.Backend, zones ...string) *Lister {
	counter := func(labels ...string) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Name: "n"}, labels)
	}
	gauge := func(labels ...string) *prometheus.GaugeVec {
		return prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "n"}, labels)
	}
	v := &View{Name: "public", Zones: zones, Backend: b}
	return New(Config{
		Views: Views{All: []*View{v}, Names: []string{v.Name}, ByName: map[string]*View{v.Name: v}},
		Seen:  func(*Snapshot) {}, Log: slog.New(slog.NewTextHandler(log, nil)),
		Metrics: &Metrics{
			Operations: counter("view", "backend", "zone", "operation", "result"), Errors: counter("view", "backend", "zone", "operation", "kind"),
			Duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: "n"}, []string{"view", "backend", "operation"}),
			Records:  gauge("view", "zone"), Zones: gauge("view", "state"), Degraded: gauge("view", "server"),
		},
	})
}

// TestServersAreChecked checks that no server is contacted before the first request of external-dns, and that an outage is over only when
// the server responds for every zone.
func TestServersAreChecked(t *testing.T) {
	var log bytes.Buffer
	server := &flakyBackend{}
	z := lister(&log, server, "example.org", "example.net")
	z.CheckServers(t.Context())
	if server.requests.Load() != 0 {
		t.Errorf("%d requests before the first synchronization", server.requests.Load())
	}

	if _, err := z.List(t.Context(), renewZones); err != nil {
		t.Fatal(err)
	}
	z.CheckServers(t.Context())
	if server.requests.Load() != 3 {
		t.Errorf("%d requests, want two by external-dns and one to check", server.requests.Load())
	}

	server.fails = true
	if s, err := z.List(t.Context(), renewZones); err != nil || len(s.Contents) != 1 {
		t.Errorf("a zone that cannot be read stops the other: %v", err)
	}
	for range 3 {
		z.CheckServers(t.Context())
	}
	if strings.Contains(log.String(), "answers again") || len(z.notes()) != 1 {
		t.Errorf("the outage has ended although one zone still fails:\n%s", &log)
	}

	server.fails = false
	z.CheckServers(t.Context())
	if !strings.Contains(log.String(), "answers again") || len(z.notes()) != 0 {
		t.Errorf("the outage has not ended:\n%s", &log)
	}
}

// busyBackend is a flakyBackend whose listings of the unreachable zone never end, as if they waited behind the retries of a write.
type busyBackend struct{ flakyBackend }

func (b *busyBackend) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	if b.Probe(ctx, zone) != nil {
		<-ctx.Done()
	}
	return nil, ctx.Err()
}

// TestSynchronizationDoesNotWaitForKnownOutage checks a zone whose outage a write has found.
func TestSynchronizationDoesNotWaitForKnownOutage(t *testing.T) {
	onlyFlaky := []string{"example.net"}
	both := []string{"example.net", "example.org"}
	for name, c := range map[string]struct {
		zones     []string
		stillDown bool
		listed    int // 0: the synchronization fails with an outage
	}{
		"the other zone continues":       {zones: both, stillDown: true, listed: 1},
		"the outage is already over":     {zones: both, stillDown: false, listed: 2},
		"the only zone is unreachable":   {zones: onlyFlaky, stillDown: true, listed: 0},
		"the only zone can be read, too": {zones: onlyFlaky, stillDown: false, listed: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			server := &busyBackend{}
			z := lister(io.Discard, server, c.zones...)
			expectListed := func(when string, want int) {
				s, err := z.Begin(ctx)
				var isAsWanted bool
				if want == 0 {
					isAsWanted = backend.IsOutage(err)
				} else {
					isAsWanted = err == nil && len(s.Contents) == want
				}
				if !isAsWanted {
					t.Fatalf("%s, %s: got error %v, want a listing of %d zones", name, when, err, want)
				}
				if notes := z.notes(); len(notes) != len(c.zones)-want {
					t.Errorf("%s, %s: got the notes %q, want one for each unreachable zone", name, when, notes)
				}
			}

			expectListed("before the outage", len(c.zones))
			server.fails = true
			_ = z.Answered(ctx, z.Views.All[0].In("example.net"), server.Probe(ctx, "example.net")) // reports a failed write
			server.fails = c.stillDown
			expectListed("after the failed write", c.listed)
			server.fails = false
			z.CheckServers(ctx)
			expectListed("after the outage", len(c.zones))
		})
	}
}

func TestWriteWithoutTimeLeftIsNoOutage(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	server := &flakyBackend{fails: true}
	z := lister(io.Discard, server, "example.net")
	_ = z.Answered(ctx, z.Views.All[0].In("example.net"), server.Probe(ctx, "example.net")) // reports a failed write
	if notes := z.notes(); len(notes) > 0 {
		t.Errorf("got the notes %q, want none", notes)
	}
}

// notes returns what the web page says about the zones.
func (z *Lister) notes() []string { return problem.Notes(z.Problems()) }
