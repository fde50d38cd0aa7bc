package charts_test

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

const (
	scrapeInterval = 30 * time.Second // the charts' default, and that of the Prometheus operator for evaluations
	endsWithin     = 2 * time.Minute
	longTime       = 70 * time.Minute // longer than each wait, and than the hour in which some alerts count repetitions
)

// The names of the tests that timingTests returns.
const (
	endsSoon     = "the alert ends within two minutes"
	ignoresShort = "a short fault starts no alert"
	comesAndGoes = "a fault that comes and goes is reported"
)

// Each alert is tested with the faulty and the healthy values of its cases.
func TestAlertsLastAsLongAsTheirFaults(t *testing.T) {
	for _, chart := range alertCharts() {
		for _, a := range alerts(t, chart) {
			t.Run(a.Alert, func(t *testing.T) {
				t.Parallel()
				var tests []ruleTest
				for _, c := range alertCases(chart) {
					if c.alert == a.Alert && c.fires != untested && c.silent != untested {
						tests = append(tests, c.timingTests(t, a)...)
					}
				}
				if len(tests) == 0 {
					t.Fatal("no case has both faulty and healthy values")
				}
				if err := promtool(t, []alert{a}, scrapeInterval, tests); err != nil {
					t.Error(err)
				}
			})
		}
	}
}

func TestWrongTimingOfAnAlertIsDetected(t *testing.T) {
	counter := alertCase{"A", "errors_total", "0+1x120", "7x120"}
	gauge := alertCase{"A", "failing", "1x120", "0x120"}
	for _, tc := range []struct {
		alertCase
		expr, wait string
		want       []string
	}{
		{counter, "increase(errors_total[10m]) > 0", "0m", []string{endsSoon}},
		{counter, "increase(errors_total[10m]) > 0", "5m", []string{endsSoon, ignoresShort}},
		{gauge, "failing > 0", "5m", []string{comesAndGoes}},
	} {
		a := alert{Alert: tc.alert, Expr: tc.expr, For: tc.wait}
		err := promtool(t, []alert{a}, scrapeInterval, tc.timingTests(t, a))
		for _, name := range tc.want {
			if err == nil || !strings.Contains(err.Error(), name) {
				t.Errorf("%s for %s: %v, want a failure of %q", tc.expr, tc.wait, err, name)
			}
		}
	}
}

// timingTests returns the tests for the beginning and the end of an alert.
func (c alertCase) timingTests(t *testing.T, a alert) []ruleTest {
	t.Helper()
	test := func(name string, phases []time.Duration, checks ...queryCheck) ruleTest {
		for i := range checks {
			checks[i].Expr += " # " + name // promtool prints only the query of a check that fails
		}
		return ruleTest{Input: []inputSeries{{c.series, c.samples(t, phases)}}, Checks: checks}
	}
	const repaired, end = 2 * longTime, 3 * longTime
	tests := []ruleTest{test(endsSoon, []time.Duration{longTime, longTime, longTime},
		firesBetween(a.Alert, repaired-time.Minute, repaired), silentBetween(a.Alert, repaired+endsWithin, end))}

	wait := waitOf(t, a)
	short := max(wait/2, scrapeInterval)
	silentFrom := time.Duration(0)
	if wait == 0 { // such an alert reports each fault at once
		silentFrom = longTime + short + endsWithin
	}
	tests = append(tests, test(ignoresShort, []time.Duration{longTime, short, longTime}, silentBetween(a.Alert, silentFrom, 2*longTime)))

	episode := short
	if strings.Contains(a.Expr, "absent(") { // such an alert cannot add up faults, because the time before the installation would count
		episode = wait + scrapeInterval
	}
	phases := append([]time.Duration{longTime}, slices.Repeat([]time.Duration{episode}, int((end-longTime)/episode))...)
	return append(tests, test(comesAndGoes, phases, firesBetween(a.Alert, longTime, end)))
}

// waitOf returns how long a fault must last for an alert to fire.
func waitOf(t *testing.T, a alert) time.Duration {
	t.Helper()
	text, parts := a.For, time.Duration(1)
	if period := submatches(`\[(\d+s):\d+s\]\) > 10$`, a.Expr); len(period) > 0 { // the charts add up the faults of three waits
		text, parts = period[0], 3
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		t.Fatal(err)
	}
	return d / parts
}

// samples returns a value for each scrape. The phases are healthy and faulty in turn, and the first one is healthy.
func (c alertCase) samples(t *testing.T, phases []time.Duration) string {
	t.Helper()
	metric, _, _ := strings.Cut(c.series, "{")
	isCounter := strings.HasSuffix(metric, "_total")
	var values []string
	var value float64
	for i, length := range phases {
		start, perMinute := parseSamples(t, []string{c.silent, c.fires}[i%2])
		perScrape := perMinute * scrapeInterval.Minutes()
		for range length / scrapeInterval {
			if isCounter {
				value += perScrape
			} else {
				value = start + perScrape*float64(len(values))
			}
			values = append(values, strconv.FormatFloat(value, 'f', -1, 64))
		}
	}
	return strings.Join(values, " ")
}

// parseSamples returns the first value and the step of samples such as "7x120" or "0+60x120".
func parseSamples(t *testing.T, samples string) (start, step float64) {
	t.Helper()
	if !regexp.MustCompile(`^[\d.e]+(\+[\d.e]+)?x\d+$`).MatchString(samples) {
		t.Fatalf("%q: must be like 7x120 or 0+60x120", samples)
	}
	values, _, _ := strings.Cut(samples, "x")
	if _, err := fmt.Sscan(strings.ReplaceAll(values, "+", " ")+" 0", &start, &step); err != nil {
		t.Fatal(err)
	}
	return start, step
}

// silentBetween checks that an alert never fires after from, up to and including to.
func silentBetween(name string, from, to time.Duration) queryCheck {
	return queryCheck{Expr: fmt.Sprintf("group(count_over_time(%s[%s]))", firing(name), to-from), At: to.String()}
}

// firesBetween checks that an alert fires at least once in that time.
func firesBetween(name string, from, to time.Duration) queryCheck {
	check := silentBetween(name, from, to)
	check.Want = only(1)
	return check
}

// chartAlert returns one alert of a chart.
func chartAlert(t *testing.T, chart, name string, flags ...string) []alert {
	t.Helper()
	r := render(t, chartDir(t, chart), "testdata/"+chart+"/full.yaml", flags...)
	return slices.DeleteFunc(rules(r), func(a alert) bool { return a.Alert != name })
}

// CoreDNS counts a rejected Corefile once, but the fault lasts until it loads another one. It has no hash before its first reload.
func TestRejectedCorefileIsReportedUntilTheNextOneIsLoaded(t *testing.T) {
	const name = "SpokednsCentralDNSConfigurationRefused"
	const of = `namespace="dns", job="center-metrics", instance="a"`
	hash := func(value string) string { return fmt.Sprintf(`coredns_reload_version_info{value=%q, %s}`, value, of) }
	// Each phase has 20 minutes: the start, a bad Corefile, a good one, the bad one again, and the good one again.
	test := ruleTest{Input: []inputSeries{
		{"coredns_reload_failed_total{" + of + "}", "0x39 1x79 2x79"},
		{hash("bad"), "_x40 1x39 stale _x39 1x39 stale"},
		{hash("good"), "_x80 1x39 stale _x39 1x39"},
	}}
	const phase = 20 * time.Minute
	for i := range 5 {
		from := time.Duration(i) * phase
		to := from + phase - scrapeInterval
		if isBad := i%2 == 1; isBad {
			test.Checks = append(test.Checks, firesBetween(name, to-scrapeInterval, to))
		} else {
			test.Checks = append(test.Checks, silentBetween(name, from, to))
		}
	}
	if err := promtool(t, chartAlert(t, "central-dns", name), scrapeInterval, []ruleTest{test}); err != nil {
		t.Error(err)
	}
}

// A range with fewer than two samples has no rate, so the alert would never fire.
func TestShortRangesHaveThreeScrapes(t *testing.T) {
	for interval, want := range map[string]string{"10s": "[90s]", "30s": "[90s]", "1m30s": "[270s]"} {
		expr := chartAlert(t, "central-dns", "SpokednsCentralDNSStale", "--set", "serviceMonitor.interval="+interval)[0].Expr
		if !strings.Contains(expr, want) {
			t.Errorf("interval %s: %s, want the range %s", interval, expr, want)
		}
	}
}
