package simulation

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/server/diagnosis"
)

// Until the first step that is a mistake, pauses, filters, moves an object, takes an address away or may exceed the limit, there is no
// warning in the log, the Events, the leader's part of doctor, or the alerts.
const isQuiet property = "a correct setup is quiet"

// isOrdinary reports whether a step gives the webhook no reason for a warning, unless it removes too many names.
func (step intent) isOrdinary() bool {
	ordinary := []action{deleteObjects, applyObjects, makeInternal, makePublic, readdress, rename, moveHub, restartLeader, confirm}
	return slices.Contains(ordinary, step.Action)
}

// expectQuiet ends the law for this run at the first step that may cause a warning. The caller must hold mu.
func (r *intentRun) expectQuiet() {
	isDoubtful := slices.ContainsFunc(r.expectations, func(e *expectation) bool { return e.mayBeBlocked })
	if isDoubtful || r.step > 0 && !r.intents.Steps[r.step-1].isOrdinary() {
		r.mayWarn.Store(true)
	}
}

// warn notes a warning of the webhook. It can be called with or without mu.
func (r *intentRun) warn(where, message string) {
	if !r.mayWarn.Load() {
		r.firstWarning.CompareAndSwap(nil, new(where+": "+message))
	}
}

// checkQuiet checks doctor, the alerts and explain, and reports the first warning from these, the log or the Events.
func (r *intentRun) checkQuiet(ctx context.Context) {
	if r.mayWarn.Load() && r.firstWarning.Load() == nil {
		return
	}
	leader := r.leader()
	if report := leader.Diagnose(ctx); !report.Settling {
		for _, c := range warningsIn(report) {
			r.warn("doctor", c.Message)
		}
	}
	for _, e := range r.expectations {
		if hints := strings.Join(leader.explain(r.Config, e.server, e.host).Hints, "; "); strings.Contains(hints, "another program") {
			r.warn("explain "+e.host, hints)
		}
	}
	if warning := r.firstWarning.Load(); warning != nil {
		r.locked(func() { r.fail(isQuiet, "by step %d, there is a warning in %s", r.step, *warning) })
	}
}

// warningsIn returns the warnings and failures of doctor. It omits the doubts about settings, because those are generated.
func warningsIn(report diagnosis.Report) []diagnosis.Result {
	return slices.DeleteFunc(report.Checks, func(c diagnosis.Result) bool {
		return c.Status == diagnosis.Passed || c.Status == diagnosis.Skipped || c.Fix == diagnosis.DoubtFix
	})
}

// warningsOf is a slog.Handler that passes warnings and errors to a run, and all records to the next handler.
type warningsOf struct {
	slog.Handler
	run *intentRun
}

func (h warningsOf) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn || h.Handler.Enabled(ctx, level)
}

func (h warningsOf) Handle(ctx context.Context, record slog.Record) error {
	if record.Level >= slog.LevelWarn {
		message := fmt.Sprint(record.Message, slices.Collect(record.Attrs))
		if isOfStartWebhook := strings.Contains(message, "status=405"); !isOfStartWebhook { // external-dns never sends HEAD
			h.run.warn("the log", message)
		}
	}
	return h.Handler.Handle(ctx, record)
}

func (h warningsOf) WithAttrs(attrs []slog.Attr) slog.Handler {
	return warningsOf{h.Handler.WithAttrs(attrs), h.run}
}
