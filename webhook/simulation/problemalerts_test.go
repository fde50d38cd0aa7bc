package simulation

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"sigs.k8s.io/yaml"
)

// The defaults of the chart's prometheusRule.syncedWithinSeconds and prometheusRule.certificateDays.
const (
	syncedWithin    = 5 * time.Minute
	certificateTime = 14 * 24 * time.Hour
)

// alertRule is the first selector in the expression of an alert, with its condition. Package e2e evaluates whole rules with promtool.
type alertRule struct {
	metric   string
	matchers []labelMatcher
	fires    func(value float64) bool
}

type labelMatcher struct {
	label     string
	value     *regexp.Regexp
	isNegated bool
}

// readAlerts returns the chart's alerts on the metrics of the webhook, by name.
func readAlerts(t *testing.T) map[string]alertRule {
	t.Helper()
	text := string(must(os.ReadFile("../../charts/webhook/alerts.yaml")))
	for _, variable := range regexp.MustCompile("(\\$\\w+) := printf `(.*)`").FindAllStringSubmatch(text, -1) {
		text = strings.ReplaceAll(text, "{{ "+variable[1]+" }}", variable[2])
	}
	rule := regexp.MustCompile(`alert: (\w+)\s+expr: (.*?(spokedns_\w+)\{([^{}]*).*)`)
	matcher, comparison := regexp.MustCompile(`(\w+)(=~|!~|!=|=)"([^"]*)"`), regexp.MustCompile(`\) (> 0|== 0|- time\(\) <)`)

	var kinds map[string]string
	mustSucceed(yaml.Unmarshal(must(os.ReadFile("../../charts/webhook/files/problems.yaml")), &kinds))

	rules := map[string]alertRule{}
	for _, m := range rule.FindAllStringSubmatch(text, -1) {
		name, expression, r := m[1], m[2], alertRule{metric: m[3]}
		for _, label := range matcher.FindAllStringSubmatch(strings.ReplaceAll(m[4], "$kinds", kinds[name]), -1) {
			r.matchers = append(r.matchers, labelMatcher{label[1], regexp.MustCompile("^(" + label[3] + ")$"), label[2][0] == '!'})
		}
		switch condition := comparison.FindString(expression); {
		case strings.HasPrefix(expression, "'time() - "):
			r.fires = func(value float64) bool { return time.Since(time.Unix(int64(value), 0)) > syncedWithin }
		case condition == ") - time() <":
			r.fires = func(value float64) bool { return time.Until(time.Unix(int64(value), 0)) < certificateTime }
		case condition == ") == 0":
			r.fires = func(value float64) bool { return value == 0 }
		case condition == ") > 0":
			r.fires = func(value float64) bool { return value > 0 }
		default:
			t.Fatalf("alert %s has an unknown condition: %s", name, expression)
		}
		rules[name] = r
	}
	return rules
}

func (r alertRule) firesFor(families []*dto.MetricFamily) bool {
	return slices.ContainsFunc(seriesOf(families, r.metric), func(series *dto.Metric) bool {
		excludes := func(m labelMatcher) bool { return m.value.MatchString(labelOf(series, m.label)) == m.isNegated }
		return !slices.ContainsFunc(r.matchers, excludes) && r.fires(series.GetGauge().GetValue())
	})
}

func seriesOf(families []*dto.MetricFamily, metric string) []*dto.Metric {
	for _, family := range families {
		if family.GetName() == metric {
			return family.GetMetric()
		}
	}
	return nil
}

func labelOf(series *dto.Metric, name string) string {
	for _, label := range series.GetLabel() {
		if label.GetName() == name {
			return label.GetValue()
		}
	}
	return ""
}
