package charts_test

import (
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// alert is an alerting rule of a PrometheusRule.
type alert struct {
	Alert       string            `json:"alert"`
	Expr        string            `json:"expr"`
	For         string            `json:"for"`
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
}

// prometheusRule is the part of the Prometheus operator's type that the tests read.
type prometheusRule struct {
	Spec struct {
		Groups []struct {
			Name  string  `json:"name"`
			Rules []alert `json:"rules"`
		} `json:"groups"`
	} `json:"spec"`
}

// rules are the alerts of a release.
func rules(r release) (out []alert) {
	for _, rule := range all[prometheusRule](r, "PrometheusRule") {
		for _, group := range rule.Spec.Groups {
			out = append(out, group.Rules...)
		}
	}
	return out
}

// alerts returns a chart's alerts with all features enabled.
func alerts(t *testing.T, chart string) []alert {
	t.Helper()
	out := rules(render(t, chartDir(t, chart), "testdata/"+chart+"/full.yaml"))
	if len(out) == 0 {
		t.Fatalf("chart %s has no alerts", chart)
	}
	return out
}

// alertCharts are the charts that have alerts.
func alertCharts() []string {
	return []string{"webhook", "ipcontroller", "corednsconfig", "central-dns", "zonecontroller"}
}

// An alert on an unknown series never fires, and an unknown label leaves a gap in the summary.
func TestAlertsUseExistingSeries(t *testing.T) {
	known := knownSeries(t)
	names := []string{}
	const minSummaryLength = 20
	for _, chart := range alertCharts() {
		for _, a := range alerts(t, chart) {
			resultLabels, err := known.check(a.Expr)
			if err != nil {
				t.Errorf("%s: %v", a.Alert, err)
			}
			for _, label := range submatches(`\$labels\.(\w+)`, a.Annotations["summary"]) {
				if !slices.Contains(resultLabels, label) {
					t.Errorf("%s: the summary names %s; there is only %q", a.Alert, label, resultLabels)
				}
			}

			if slices.Contains(names, a.Alert) {
				t.Errorf("two alerts are called %s", a.Alert)
			}
			names = append(names, a.Alert)

			hasKnownSeverity := slices.Contains([]string{"info", "warning", "critical"}, a.Labels["severity"])
			if !hasKnownSeverity || len(a.Annotations["summary"]) < minSummaryLength {
				t.Errorf("%s: severity %q, summary %q", a.Alert, a.Labels["severity"], a.Annotations["summary"])
			}
			if a.Labels["namespace"] != namespace {
				t.Errorf("%s: the label namespace is %q, want %s", a.Alert, a.Labels["namespace"], namespace)
			}
			if want := "https://runbooks.example.org/" + a.Alert; a.Annotations["runbook_url"] != want {
				t.Errorf("%s: runbook %q, want %s", a.Alert, a.Annotations["runbook_url"], want)
			}
		}
	}
}

// For each critical alert, a test causes the problem with the real program.
func TestCriticalAlertsAreTestedWithRealMetrics(t *testing.T) {
	var tested []string
	err := filepath.WalkDir("..", func(file string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(file, "_test.go") {
			tested = append(tested, submatches(`alerttest\.Watch\(t, "[\w-]+", "(\w+)"`, readFile(t, file))...)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, chart := range alertCharts() {
		for _, a := range alerts(t, chart) {
			if a.Labels["severity"] == "critical" && !slices.Contains(tested, a.Alert) {
				t.Errorf("no test calls alerttest.Watch for %s", a.Alert)
			}
		}
	}
}

// The label job of a series is the name of the Service that a ServiceMonitor selects.
func TestAlertsSelectJobsThatAreScraped(t *testing.T) {
	type serviceMonitor struct {
		Spec struct {
			Selector metav1.LabelSelector `json:"selector"`
		} `json:"spec"`
	}
	for _, chart := range alertCharts() {
		r := render(t, chartDir(t, chart), "testdata/"+chart+"/full.yaml")
		for _, a := range rules(r) {
			for _, job := range submatches(`job="([^"]+)"`, a.Expr) {
				service := labels.Set(get[corev1.Service](r, "Service", job).Labels)
				selects := func(m *serviceMonitor) bool {
					return labels.SelectorFromSet(m.Spec.Selector.MatchLabels).Matches(service)
				}
				if !slices.ContainsFunc(all[serviceMonitor](r, "ServiceMonitor"), selects) {
					t.Errorf("%s: no ServiceMonitor selects Service %s", a.Alert, job)
				}
			}
		}
	}
}

func TestAlertLabelsReplaceTheNamespace(t *testing.T) {
	for _, chart := range alertCharts() {
		r := render(t, chartDir(t, chart), "testdata/"+chart+"/full.yaml", "--set", "prometheusRule.alertLabels.namespace=team")
		if got := rules(r)[0].Labels; got["namespace"] != "team" || got["severity"] == "" {
			t.Errorf("%s: the labels are %v", chart, got)
		}
	}
}
