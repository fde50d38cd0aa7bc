// Package alerttest evaluates the alerts and dashboards of the charts on the metrics of running programs.
package alerttest

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// simulatedMinutes is the simulated time after which an alert is checked.
const simulatedMinutes = 20

// The results of the query whether the dashboard shows alerts.
const (
	noAlerts   = 0
	someAlerts = 1
)

// Alert is an alert of a chart, with the programs that it is about.
//
// Tests cannot wait as long as a rule does, so promtool simulates the time: what has happened since the last check happens again every
// minute. As in Prometheus, the value with which a counter first appears is not an increase.
type Alert struct {
	t     *testing.T
	chart string
	rule  rule
	panel string // the query with which the dashboard counts alerts
	job   string
	urls  []string
	first map[string]float64 // the first value of each series since the last check
}

// Watch renders an alert of a chart, and scrapes /metrics below each URL for the first time.
func Watch(t *testing.T, chart, name string, urls ...string) *Alert {
	t.Helper()
	chartRules := rules(t, chart)
	queries := panelQueries(t, chart)
	ruleIndex := slices.IndexFunc(chartRules, func(r rule) bool { return r.Alert == name })
	panelIndex := slices.IndexFunc(queries, func(q string) bool { return strings.Contains(q, "ALERTS") })
	if ruleIndex < 0 || panelIndex < 0 {
		t.Fatalf("chart %s has no alert %s, or no panel for alerts", chart, name)
	}

	a := &Alert{t: t, chart: chart, rule: chartRules[ruleIndex], panel: queries[panelIndex], job: chart, urls: urls}
	// If the rule selects a job, the scraped series must have that job's label.
	if m := regexp.MustCompile(`job="([^"]+)"`).FindStringSubmatch(a.rule.Expr); m != nil {
		a.job = m[1] // the tests of the charts compare this job with the ServiceMonitors
	}
	a.first = a.scrape(t.Context())
	return a
}

// Fires waits until the alert fires, and the dashboard counts it for the release's namespace. doctor must report it, too.
func (a *Alert) Fires() {
	a.t.Helper()
	a.await(someAlerts, "does not fire")
	a.awaitDoctor(reported)
}

// Silent waits until the alert does not fire.
func (a *Alert) Silent() {
	a.t.Helper()
	a.await(noAlerts, "fires")
	a.awaitDoctor(notReported)
}

func (a *Alert) await(want int, failure string) {
	a.t.Helper()
	var now map[string]float64
	err := stack.Eventually(a.t.Context(), stack.Patience, func(ctx context.Context) error {
		now = a.scrape(ctx)
		for series, value := range now {
			if _, seen := a.first[series]; !seen {
				a.first[series] = value
			}
		}
		return a.evaluate(ctx, now, want)
	})
	if err != nil {
		a.t.Fatalf("%s %s: %v\nrule: %s\nfirst: %v\nlast: %v", a.rule.Alert, failure, err, a.rule.Expr, a.first, now)
	}
	a.first = now
}

func (a *Alert) scrape(ctx context.Context) map[string]float64 {
	return scrape(ctx, a.t, a.rule.Expr, a.job, a.urls)
}

// scrape returns the series that an expression names, with the labels that Prometheus adds, and the series up.
func scrape(ctx context.Context, t *testing.T, expression, job string, urls []string) map[string]float64 {
	t.Helper()
	sample := regexp.MustCompile(`(?m)^(\w+)(?:\{(.*)\})? (\S+)$`) // name{labels} value
	out := map[string]float64{}
	for _, url := range urls {
		target := fmt.Sprintf("namespace=%q,job=%q,instance=%q", namespace, job, url)
		for _, m := range sample.FindAllStringSubmatch(metricsWithUp(ctx, url), -1) {
			name, labels, value := m[1], m[2], m[3]
			if strings.Contains(expression, name) {
				series := name + "{" + target + "," + labels + "}"
				number, err := strconv.ParseFloat(value, 64)
				must(t, err)
				out[series] = number
			}
		}
	}
	return out
}

// metricsWithUp returns a program's metrics as text, with the series up, in which Prometheus records whether the scrape has succeeded.
func metricsWithUp(ctx context.Context, url string) string {
	body, err := stack.Get(ctx, http.DefaultClient, url+"/metrics")
	if err != nil {
		return "up 0"
	}
	return body + "\nup 1"
}

// extrapolate continues a series that has gone from first to last. It returns the simulated start value, and the increase in each minute.
func extrapolate(series string, first, last float64) (start, step float64) {
	const clockStart = 0 // of promtool's simulated time
	name, _, _ := strings.Cut(series, "{")
	isTimestamp := strings.HasSuffix(name, "_timestamp_seconds")
	switch {
	case strings.HasSuffix(name, "_total"): // a counter repeats its increase
		return last, max(0, last-first)
	case isTimestamp && last > first: // it has advanced, so it keeps up with the clock
		return clockStart, time.Minute.Seconds()
	case isTimestamp: // it has not advanced, so it gets older and older
		return clockStart, 0
	default: // a gauge keeps its value
		return last, 0
	}
}

// evaluate returns an error unless the dashboard shows what is wanted: someAlerts or noAlerts.
func (a *Alert) evaluate(ctx context.Context, now map[string]float64, want int) error {
	var input []object
	for series, value := range now {
		start, step := extrapolate(series, a.first[series], value)
		// promtool's notation for a series is start+step, followed by x and the number of steps.
		input = append(input, object{"series": series, "values": fmt.Sprintf("%f+%fx%d", start, step, simulatedMinutes)})
	}

	check := object{
		"expr":        "(" + a.panel + ") > bool 0",
		"eval_time":   fmt.Sprint(simulatedMinutes, "m"),
		"exp_samples": []object{{"value": want}},
	}
	return testRules(ctx, a.t, []rule{a.rule}, time.Minute, input, []object{check})
}

// object is a part of promtool's files.
type object = map[string]any

// testRules lets promtool evaluate rules on series whose samples have an interval, and returns an error if one of its checks fails.
func testRules(ctx context.Context, t *testing.T, rules []rule, interval time.Duration, input, checks []object) error {
	t.Helper()
	dir, seconds := t.TempDir(), fmt.Sprint(interval.Seconds(), "s")
	test := object{"interval": seconds, "input_series": input, "promql_expr_test": checks}
	for name, content := range map[string]object{
		"rules.json": {"groups": []object{{"name": "chart", "rules": rules}}},
		"tests.json": {"rule_files": []string{"rules.json"}, "evaluation_interval": seconds, "tests": []object{test}},
	} {
		text, err := json.Marshal(content)
		must(t, err)
		must(t, os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}

	promtool, err := stack.Tool("promtool")
	must(t, err)
	cmd := exec.CommandContext(ctx, promtool, "test", "rules", filepath.Join(dir, "tests.json"))
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("promtool: %w: %s", err, out)
	}
	return nil
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
