package charts_test

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// Properties of Grafana.
const (
	maxUIDLength  = 40
	schemaVersion = 39
	gridColumns   = 24
)

// grafana is the part of a dashboard's JSON that the tests check.
type grafana struct {
	UID           string `json:"uid"`
	Title         string `json:"title"`
	SchemaVersion int    `json:"schemaVersion"`
	Templating    struct {
		List []struct{ Name, Type, Definition string }
	} `json:"templating"`
	Panels []grafanaPanel `json:"panels"`
}

type grafanaPanel struct {
	ID          int
	Type        string
	Title       string
	Description string
	GridPos     struct{ X, Y, W, H int } `json:"gridPos"`
	Datasource  struct{ Type, UID string }
	Targets     []struct {
		RefID, Expr, LegendFormat string
		Instant, Range            bool
		Datasource                struct{ UID string }
	}
	FieldConfig struct {
		Defaults struct {
			Unit       string
			Thresholds struct{ Steps []struct{ Value *float64 } }
		}
	} `json:"fieldConfig"`
}

// dashboards are those that the charts put into ConfigMaps, by chart.
func dashboards(t *testing.T) map[string]grafana {
	t.Helper()
	out := map[string]grafana{}
	for _, chart := range []string{"webhook", "ipcontroller", "corednsconfig", "central-dns", "zonecontroller"} {
		r := render(t, chartDir(t, chart), "testdata/"+chart+"/full.yaml")
		for _, cm := range all[corev1.ConfigMap](r, "ConfigMap") {
			text, ok := cm.Data["spokedns-"+chart+".json"]
			if !ok {
				continue
			}
			hasLabels := cm.Labels["grafana_dashboard"] == "1" && cm.Labels["dashboards"] == "main"
			if !hasLabels || cm.Annotations["grafana_folder"] != "DNS" {
				t.Errorf("%s: labels %v, annotations %v", chart, cm.Labels, cm.Annotations)
			}
			var g grafana
			if err := json.Unmarshal([]byte(text), &g); err != nil {
				t.Fatal(err)
			}
			out[chart] = g
		}
		if _, ok := out[chart]; !ok {
			t.Errorf("chart %s has no dashboard", chart)
		}
	}
	return out
}

func TestDashboardsQueryExistingSeries(t *testing.T) {
	known := knownSeries(t)
	queries := 0
	for chart, g := range dashboards(t) {
		for _, p := range g.Panels {
			queries += len(p.Targets)
			checkPanelQueries(t, known, chart, p)
		}

		for _, v := range g.Templating.List {
			if v.Type != "query" {
				continue
			}
			metric := submatches(`^label_values\((\w+)`, v.Definition)[0]
			if _, err := known.labelsOf(metric); err != nil {
				t.Errorf("%s, variable %s: %v", chart, v.Name, err)
			}
		}
	}

	const minQueries = 70
	if queries < minQueries {
		t.Errorf("only %d queries", queries)
	}
}

// checkPanelQueries checks that a panel's queries use known series and labels, and select only the chosen release.
func checkPanelQueries(t *testing.T, known series, chart string, p grafanaPanel) {
	t.Helper()
	variables := strings.NewReplacer(
		"$__rate_interval", "5m",
		"$__range", "6h",
		"$namespace", "dns",
		"$job", "x",
	)
	withoutJob := regexp.MustCompile(`ALERTS|etcd_`) // alerts have no job label, and etcd's job is not the selected one

	for _, q := range p.Targets {
		resultLabels, err := known.check(variables.Replace(q.Expr))
		if err != nil {
			t.Errorf("%s, %s: %s: %v", chart, p.Title, q.Expr, err)
			continue
		}
		if !strings.Contains(q.Expr, "$namespace") {
			t.Errorf("%s, %s: %s selects every namespace", chart, p.Title, q.Expr)
		}
		if !strings.Contains(q.Expr, "$job") && !withoutJob.MatchString(q.Expr) {
			t.Errorf("%s, %s: %s selects every release", chart, p.Title, q.Expr)
		}
		for _, label := range submatches(`\{\{\s*(\w+)\s*\}\}`, q.LegendFormat) { // such as {{view}}
			if !slices.Contains(resultLabels, label) {
				t.Errorf("%s, %s: the legend names %s; there is only %q", chart, p.Title, label, resultLabels)
			}
		}
		if q.LegendFormat == "" {
			t.Errorf("%s, %s: %s has no legend", chart, p.Title, q.Expr)
		}
	}
}

// A counter with labels has no series before its first increase, and a gauge of problems has none without a problem. A panel must then
// show 0. If the program is not scraped, the panel must show no data, because 0 would look healthy.
func TestPanelsShowZeroOnlyWhileTheProgramIsScraped(t *testing.T) {
	needsNoZero := regexp.MustCompile(strings.Join([]string{
		// A running program has these series.
		`process_|etcd_|external_dns_|_leader\b|coredns_(dns_requests|reload_failed|panics)_total`,
		`spokedns_(records|requests_total|config_last_reload)|wan_ip_(rounds|writes)_total`,
		`corednsconfig_(clusters|rollback_total|drift_total)|zone_(zones|servers|records|ledger_rrsets|heals_total|orphaned_total)`,
		// For these, 0 would be wrong: times, ratios, states, and features that may be unused.
		`_bucket|_seconds|last_success|cache_hits|^count\(coredns_build_info|wan_ip_(info|known|status|source|behind|fallback)|api_requests`,
	}, "|"))
	variables := strings.NewReplacer("$__rate_interval", "5m", "$__range", "6h", "$namespace", "dns", "$job", "x")
	running := []inputSeries{
		{`spokedns_build_info{namespace="dns", job="x"}`, "1"},
		{`coredns_build_info{namespace="dns", job="x"}`, "1"},
	}

	var tests []ruleTest
	for chart, g := range dashboards(t) {
		for _, p := range g.Panels {
			for _, q := range p.Targets {
				check := queryCheck{Expr: "sum(" + variables.Replace(q.Expr) + ") # " + chart + ", " + p.Title, At: "0s"}
				if !strings.Contains(q.Expr, "ALERTS") { // this series comes from Prometheus, and has an alert for a missing program
					tests = append(tests, ruleTest{Checks: []queryCheck{check}})
				}
				if !needsNoZero.MatchString(q.Expr) {
					check.Want = only(0)
					tests = append(tests, ruleTest{Input: running, Checks: []queryCheck{check}})
				}
			}
		}
	}
	if err := promtool(t, nil, time.Minute, tests); err != nil {
		t.Error(err)
	}
}

func TestGrafanaCanDrawTheDashboards(t *testing.T) {
	uids := map[string]bool{}
	for chart, g := range dashboards(t) {
		hasWrongUID := g.UID != "spokedns-"+chart || uids[g.UID] || len(g.UID) > maxUIDLength
		if hasWrongUID || g.SchemaVersion != schemaVersion || g.Title == "" {
			t.Errorf("%s: uid %s, schema %d, title %q", chart, g.UID, g.SchemaVersion, g.Title)
		}
		uids[g.UID] = true
		variables := g.Templating.List
		startsWithDataSource := len(variables) > 0 && variables[0].Name == "datasource" && variables[0].Type == "datasource"
		if !startsWithDataSource {
			t.Errorf("%s: the data source cannot be selected", chart)
		}

		taken := map[[2]int]string{}
		ids := map[int]bool{}
		for _, p := range g.Panels {
			if ids[p.ID] || p.ID == 0 {
				t.Errorf("%s, %s: id %d is taken", chart, p.Title, p.ID)
			}
			ids[p.ID] = true
			placeGrafanaPanel(t, chart, p, taken)
			if p.Type != "row" {
				checkGrafanaPanel(t, chart, p)
			}
		}
	}
}

// placeGrafanaPanel checks that a panel fits into free cells of the grid, and marks them as taken.
func placeGrafanaPanel(t *testing.T, chart string, p grafanaPanel, taken map[[2]int]string) {
	t.Helper()
	at := p.GridPos
	isEmpty := at.W < 1 || at.H < 1
	isOutside := at.X < 0 || at.X+at.W > gridColumns
	if isEmpty || isOutside {
		t.Errorf("%s, %s: does not fit in: %+v", chart, p.Title, at)
	}
	for x := at.X; x < at.X+at.W; x++ {
		for y := at.Y; y < at.Y+at.H; y++ {
			cell := [2]int{x, y}
			if other, isTaken := taken[cell]; isTaken {
				t.Fatalf("%s: %s overlaps %s", chart, p.Title, other)
			}
			taken[cell] = p.Title
		}
	}
}

// checkGrafanaPanel checks a panel's texts, thresholds and queries.
func checkGrafanaPanel(t *testing.T, chart string, p grafanaPanel) {
	t.Helper()
	hasKnownType := slices.Contains([]string{"stat", "timeseries", "state-timeline"}, p.Type)
	isExplained := p.Title != "" && p.Description != "" && p.FieldConfig.Defaults.Unit != ""
	if !hasKnownType || !isExplained {
		t.Errorf("%s, %s: %+v", chart, p.Title, p)
	}

	if !hasValidThresholds(p) {
		t.Errorf("%s, %s: the thresholds must start with null and ascend", chart, p.Title)
	}

	refs := map[string]bool{}
	for _, q := range p.Targets {
		hasUnclearType := q.Instant == q.Range // exactly one must be set
		if refs[q.RefID] || hasUnclearType || q.Datasource.UID != "${datasource}" {
			t.Errorf("%s, %s: %+v", chart, p.Title, q)
		}
		refs[q.RefID] = true
	}
	if p.Datasource.UID != "${datasource}" || len(refs) == 0 {
		t.Errorf("%s, %s: data source %q, %d queries", chart, p.Title, p.Datasource.UID, len(refs))
	}
}

// hasValidThresholds reports whether a panel has no thresholds, or null followed by ascending numbers.
func hasValidThresholds(p grafanaPanel) bool {
	steps := p.FieldConfig.Defaults.Thresholds.Steps
	if len(steps) == 0 {
		return true
	}
	var numbers []float64
	for _, step := range steps[1:] {
		if step.Value == nil {
			return false
		}
		numbers = append(numbers, *step.Value)
	}
	return steps[0].Value == nil && slices.IsSorted(numbers)
}

// A large cluster without changes is synchronized only after --idle-wait, and Prometheus sees that with its next scrape.
func TestAnIdleClusterIsGreen(t *testing.T) {
	rendered, err := manifest(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml")
	if err != nil {
		t.Fatal(err)
	}
	idleWait, err := time.ParseDuration(submatches(`IDLE_WAIT, value: (\w+)`, rendered)[0])
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range dashboards(t)["webhook"].Panels {
		if !strings.HasPrefix(p.Title, "Time since the last synchronization") {
			continue
		}
		greenUntil := *p.FieldConfig.Defaults.Thresholds.Steps[1].Value // where the second color begins
		if greenUntil > (idleWait + time.Minute).Seconds() {
			return
		}
	}
	t.Errorf("the panel for the last synchronization must be green for a minute longer than %s", idleWait)
}
