package alerttest

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

const scrapeInterval = 30 * time.Second

// Replay evaluates all alerts of a chart on real samples, each of which is repeated for as long as its phase is meant to last.
type Replay struct {
	t     *testing.T
	rules []rule
	urls  []string
}

// NewReplay renders the alerts of a chart, for the programs that serve /metrics below each URL.
func NewReplay(t *testing.T, chart string, urls ...string) *Replay {
	t.Helper()
	return &Replay{t: t, rules: rules(t, chart), urls: urls}
}

// Phase has the first and the last scrape of a time in which the state of the programs does not change.
type Phase struct{ first, last map[string]float64 }

// Scrape adds the current samples to a phase.
func (r *Replay) Scrape(ctx context.Context, p *Phase) {
	var expressions strings.Builder
	for _, rule := range r.rules {
		expressions.WriteString(rule.Expr)
	}
	p.last = scrape(ctx, r.t, expressions.String(), "replay", r.urls)
	if p.first == nil {
		p.first = p.last
	}
}

// Step is a phase with its simulated duration.
type Step struct {
	*Phase
	Lasts time.Duration
}

// Expectation is which alerts fire at any moment between two simulated times.
type Expectation struct {
	From, To time.Duration
	Severity string // a regular expression
	Alerts   []string
}

// Check returns an error unless the alerts meet all expectations during some steps.
func (r *Replay) Check(ctx context.Context, steps []Step, expectations ...Expectation) error {
	var checks []object
	for _, e := range expectations {
		samples := []object{}
		for _, name := range e.Alerts {
			samples = append(samples, object{"labels": fmt.Sprintf("{alertname=%q}", name), "value": 1})
		}
		query := fmt.Sprintf(`group by (alertname) (last_over_time(ALERTS{alertstate="firing",severity=~%q}[%ds]))`,
			e.Severity, int((e.To-e.From).Seconds())+1)
		checks = append(checks, object{"expr": query, "eval_time": fmt.Sprint(int(e.To.Seconds()), "s"), "exp_samples": samples})
	}
	return testRules(ctx, r.t, r.rules, scrapeInterval, seriesOf(steps), checks)
}

// seriesOf returns the input of promtool for some steps.
func seriesOf(steps []Step) (input []object) {
	all := map[string]float64{}
	for _, step := range steps {
		maps.Copy(all, step.last)
	}
	for _, series := range slices.Sorted(maps.Keys(all)) {
		var values []string
		var now, timestamp time.Duration
		for _, step := range steps {
			for end := now + step.Lasts; now < end; now += scrapeInterval {
				value, exists := step.last[series]
				if value > step.first[series] {
					timestamp = now
				}
				switch {
				case !exists:
					values = append(values, "stale")
				case strings.Contains(series, "_timestamp_seconds{"): // it keeps up with the clock in the phases in which it advances
					values = append(values, fmt.Sprint(timestamp.Seconds()))
				default:
					values = append(values, fmt.Sprint(value))
				}
			}
		}
		input = append(input, object{"series": series, "values": strings.Join(values, " ")})
	}
	return input
}
