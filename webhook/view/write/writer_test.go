package write_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/view/history"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
	"github.com/spokedns/spokedns/webhook/view/zonestest"
)

type noPolicies struct{}

func (noPolicies) SharePolicies(*zones.View) map[string]share.Policy { return nil }

func newWriter(t *testing.T, existing ...backend.RRset) *write.Writer {
	t.Helper()
	service, err := memory.New(memory.Config{Zones: []string{zonestest.Zone}})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range existing {
		service.Put(zonestest.Zone, r)
	}
	lister := zonestest.NewLister(t, service, "me")
	return write.New(write.Config{
		Zones: lister, Policies: noPolicies{}, Monitors: share.NewHeartbeatMonitors(), History: history.New(), Registry: lister.Registry,
		Log: lister.Log, Metrics: write.Metrics{Zones: lister.Metrics, Changes: zonestest.Counter("result")},
	})
}

func address(host, value string) backend.RRset {
	return backend.RRset{Key: backend.Key{Name: host + ".example.org", Type: "A"}, TTL: time.Minute, Values: []string{value}}
}

func creation(w *write.Writer, r backend.RRset) *write.Entry {
	return &write.Entry{View: w.Zones.Views.All[0], Zone: zonestest.Zone, Key: r.Key, New: &r, Unit: r.Name}
}

func apply(t *testing.T, w *write.Writer, entries ...*write.Entry) (*write.Outcome, error) {
	t.Helper()
	out := &write.Outcome{}
	w.Write(t.Context(), w.Jobs(entries, out), w.Zones.Last(), out)
	return out, w.Report(entries, out, func(*write.Entry) string { return "a rule" })
}

func exists(t *testing.T, w *write.Writer, r backend.RRset) bool {
	t.Helper()
	snapshot, err := w.Zones.Current(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return snapshot.HasValues(w.Zones.Views.All[0], r.Key, r.Values)
}

func TestAFailedChangeStopsNoOther(t *testing.T) {
	w := newWriter(t, address("taken", "192.0.2.9"))
	made, conflicting, invalid := creation(w, address("www", "192.0.2.1")), creation(w, address("taken", "192.0.2.1")),
		creation(w, address("invalid", "192.0.2.1"))
	invalid.Refused = errors.New("not allowed")

	out, err := apply(t, w, invalid, conflicting, made)
	if err == nil || !strings.HasPrefix(err.Error(), "1 of 3 changes made; view public: invalid.example.org A: not allowed") {
		t.Errorf("got the error %v", err)
	}
	for x, want := range map[*write.Entry]bool{made: true, conflicting: false, invalid: false} {
		changes := w.History.Of("public", x.Unit)
		if out.Failed(x) == want || exists(t, w, *x.New) != want || (len(changes) == 1 && changes[0].Why == "a rule") != want {
			t.Errorf("%s: failed: %t, exists: %t, history: %v", x.Key, out.Failed(x), exists(t, w, *x.New), changes)
		}
	}
}

func TestADryRunOnlyLogsEachChangeOnce(t *testing.T) {
	var log bytes.Buffer
	w := newWriter(t)
	w.DryRun, w.Log = true, slog.New(slog.NewTextHandler(&log, nil))
	www := address("www", "192.0.2.1")
	for range 2 {
		if _, err := apply(t, w, creation(w, www)); err != nil {
			t.Fatal(err)
		}
	}
	if exists(t, w, www) || strings.Count(log.String(), "dry run: would change") != 1 {
		t.Errorf("the record exists: %t; the log is:\n%s", exists(t, w, www), &log)
	}
}

func TestAConflictInASharedUpdateIsNoError(t *testing.T) {
	w := newWriter(t, address("taken", "192.0.2.9"))
	zone := w.Zones.Views.All[0].In(zonestest.Zone)
	for host, want := range map[string]write.SharedResult{"www": write.SharedSent, "taken": write.SharedOvertaken} {
		changes := []backend.Change{{New: new(address(host, "192.0.2.1"))}}
		if got, err := w.WriteShared(t.Context(), zone, changes, w.Zones.Last()); got != want || err != nil {
			t.Errorf("%s: got %v and the error %v, want %v", host, got, err, want)
		}
	}
}

func TestEachOfManyChangesIsLoggedWithItsValues(t *testing.T) {
	var log bytes.Buffer
	w := newWriter(t)
	w.Log = program.Logger(&log, "text", slog.LevelInfo)
	for _, step := range []struct{ op, from, to, want string }{
		{"create", "", "192.0.2.1", "values=[192.0.2.1]"},
		{"update", "192.0.2.1", "192.0.2.2", "values=[192.0.2.2] old=[192.0.2.1]"},
		{"delete", "192.0.2.2", "", "values=[192.0.2.2]"},
	} {
		entries := manyChanges(w, 300, step.from, step.to)
		if _, err := apply(t, w, entries...); err != nil {
			t.Fatal(err)
		}
		lines := log.String()
		for _, x := range entries {
			if want := fmt.Sprintf("op=%s record=%q %s\n", step.op, x.Key, step.want); strings.Count(lines, want) != 1 {
				t.Fatalf("want one line with %s", want)
			}
		}
	}
}

// slowBackend takes a minute for each batch.
type slowBackend struct{ backend.Backend }

func (b slowBackend) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	time.Sleep(time.Minute)
	return b.Backend.Apply(ctx, zone, changes)
}

// lineCounter counts the lines of a log.
type lineCounter struct{ atomic.Int64 }

func (c *lineCounter) Write(line []byte) (int, error) {
	c.Add(1)
	return len(line), nil
}

// The webhook can be killed during a large Apply, and the audit trail must have the finished batches then.
func TestTheSuccessfulChangesOfABatchAreLoggedBeforeTheApplyEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const batch = 20_000
		var lines lineCounter
		w := newWriter(t, address("n0", "192.0.2.9"))
		w.Log = program.Logger(&lines, "text", slog.LevelInfo)
		w.Zones.Views.All[0].Backend = slowBackend{w.Zones.Views.All[0].Backend}
		var afterFirstBatch atomic.Int64
		time.AfterFunc(90*time.Second, func() { afterFirstBatch.Store(lines.Load()) })

		out, _ := apply(t, w, manyChanges(w, batch+5, "", "192.0.2.1")...)
		if out.Missing() != 1 || afterFirstBatch.Load() != batch-1 || lines.Load() != batch+4 {
			t.Errorf("%d changes have failed; %d lines after the first batch, %d at the end", out.Missing(), afterFirstBatch.Load(), lines.Load())
		}
	})
}

// blockedLog is a log that accepts no line until it is closed, like a pipe that nobody reads.
type blockedLog chan struct{}

func (l blockedLog) Write(line []byte) (int, error) {
	<-l
	return len(line), nil
}

func TestNoBatchWaitsForTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const batch = 20_000
		log, w, out := make(blockedLog), newWriter(t), &write.Outcome{}
		w.Log = program.Logger(log, "text", slog.LevelInfo)
		entries := manyChanges(w, 2*batch+1, "", "192.0.2.1")
		w.Write(t.Context(), w.Jobs(entries, out), w.Zones.Last(), out) // synctest fails the test if this call blocks
		if last := entries[len(entries)-1]; !exists(t, w, *last.New) {
			t.Errorf("%s does not exist", last.Key)
		}
		close(log)
		if err := w.Report(entries, out, func(*write.Entry) string { return "a rule" }); err != nil {
			t.Error(err)
		}
	})
}

// manyChanges returns changes of n names from one address to another. "" means no record.
func manyChanges(w *write.Writer, n int, from, to string) (entries []*write.Entry) {
	for i := range n {
		host := fmt.Sprint("n", i)
		x := creation(w, address(host, to))
		if from != "" {
			x.Old = new(address(host, from))
		}
		if to == "" {
			x.New = nil
		}
		entries = append(entries, x)
	}
	return entries
}
