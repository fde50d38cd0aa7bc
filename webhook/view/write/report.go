package write

import (
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Metrics are the metrics of changes.
type Metrics struct {
	Zones   *zones.Metrics
	Changes *prometheus.CounterVec // by view, backend, zone, operation and result
}

// changed counts changes by their result. v is nil for changes of names that are in no view.
func (m *Metrics) changed(v *zones.View, zone, op, result string, n int) {
	if v == nil {
		v = &zones.View{} // the labels view and backend are empty
	}
	m.Changes.WithLabelValues(v.Name, v.BackendName, zone, op, result).Add(float64(n))
}

// Report counts the result of each change, and returns an error that names the failed ones. reasonFor returns the reason for a
// change whose field Why is empty. Report returns when all changes are in the log.
func (w *Writer) Report(entries []*Entry, out *Outcome, reasonFor func(*Entry) string) error {
	if !w.DryRun && len(entries) > 0 {
		w.noteMade(entries, out, reasonFor)
	}
	for x, failed := range out.entries {
		w.Metrics.changed(x.View, x.Zone, x.Op(), failed.result, 1)
	}
	out.logging.wait()
	return out.err(len(entries))
}

// logMade logs the successful changes of a batch. The log is the audit trail, so it omits none. It is written in the background, so that
// no batch waits for it.
func (w *Writer) logMade(ctx context.Context, batch []*Entry, out *Outcome) {
	if !w.Log.Enabled(ctx, slog.LevelInfo) {
		return
	}
	now, made := time.Now(), out.madeOf(batch)
	out.logging.add(func() {
		var attributes []slog.Attr
		for _, x := range made {
			attributes = x.AppendLogAttributes(attributes[:0])
			line := slog.NewRecord(now, slog.LevelInfo, "changed", 0) // Logger.Info would read the clock and the stack for each line
			line.AddAttrs(attributes...)
			_ = w.Log.Handler().Handle(ctx, line)
		}
	})
}

// noteMade adds the successful changes to the history and the metrics.
func (w *Writer) noteMade(entries []*Entry, out *Outcome, reasonFor func(*Entry) string) {
	now := time.Now()
	type series struct {
		view     *zones.View
		zone, op string
	}
	made := map[series]int{}
	for _, x := range entries {
		if out.Failed(x) {
			continue
		}
		if !x.IsOwnership {
			change := x.change(now, reasonFor)
			if out.Origin == fromClusters {
				change.By = share.Owner
			}
			w.History.Note(x.View.Name, x.Unit, change)
		}
		made[series{x.View, x.Zone, x.Op()}]++
	}
	for s, n := range made {
		w.Metrics.changed(s.view, s.zone, s.op, "success", n)
	}
}
