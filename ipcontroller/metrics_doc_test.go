package main

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/internal/metricsdoc"
)

const (
	metricsPage = "../docs/metrics.md"
	migratePage = "../docs/migrate/other-programs.md"
)

// docs/metrics.md lists every metric with its labels and its type, and no others.
func TestDocumentedMetrics(t *testing.T) {
	s := newSite(t)
	a := s.start("a")
	s.waitFor("published", s.published(siteIP))
	s.waitFor("known", func() bool { return strings.Contains(a.body("/raw"), siteIP) })

	registered := metricsdoc.Registered(func(r prometheus.Registerer) {
		newMetrics(r)
		r.MustRegister(gauges{a.controller})
	})
	labels, types := metricsdoc.Explained(metricsdoc.Section(t, metricsPage, "## The ipcontroller"))
	if diff := cmp.Diff(registered, labels); diff != "" {
		t.Errorf("docs/metrics.md (-registered +explained):\n%s", diff)
	}

	families, err := a.registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	seen := 0
	for _, f := range families {
		if want, ours := types[f.GetName()]; ours {
			seen++
			if got := strings.ToLower(f.GetType().String()); got != want {
				t.Errorf("%s is a %s, docs/metrics.md says %s", f.GetName(), got, want)
			}
		}
	}
	const minWithValues = 10 // shows that the loop has compared something
	if seen < minWithValues {
		t.Errorf("only %d metrics have values", seen)
	}
}

// docs/migrate/other-programs.md has a line for every metric of ESDDNS. Every metric of spokedns that is named there, or in alerts, exists
// with the labels that are used.
func TestMetricsOfESDDNS(t *testing.T) {
	section := metricsdoc.Section(t, migratePage, "### Metrics of ESDDNS")
	for _, name := range []string{
		"dns_updates_total{domain,record_type}", "dns_update_failures_total{domain,record_type,error_type}",
		"dns_update_duration_seconds{domain}",
		"last_dns_update_timestamp{domain}", "current_wan_ip_info{ip_address}", "wan_ip_changes_total", "wan_ip_discovery_duration_seconds",
		"wan_ip_discovery_failures_total{service}", "service_health{component}", "cache_hits_total", "cache_misses_total", "state_poll_timestamp",
		"state_in_sync{domain}", "dns_record_ip_matches{domain}", "endpoint_request_duration_seconds{method,endpoint}",
		"endpoint_requests_total{method,endpoint,status}", "configmap_reads", "configmap_read_failures", "fallback_detections",
		"stale_ip_warnings",
	} {
		tableRow := regexp.MustCompile("(?m)^\\| (`[^`]*`, )?`" + regexp.QuoteMeta(name) + "`") // first or second name in the first column
		if !tableRow.MatchString(section) {
			t.Errorf("docs/migrate/other-programs.md has no line for %s", name)
		}
	}
	checkMentionedMetricsExist(t)
}

// checkMentionedMetricsExist checks that the tables of docs/metrics.md have each metric and label that the pages mention.
func checkMentionedMetricsExist(t *testing.T) {
	t.Helper()
	labelsByMetric := map[string][]string{}
	for _, heading := range []string{"## The webhook", "## The ipcontroller"} {
		labels, _ := metricsdoc.Explained(metricsdoc.Section(t, metricsPage, heading))
		for name, ofMetric := range labels {
			labelsByMetric[name] = append(labelsByMetric[name], ofMetric...)
		}
	}
	text := metricsdoc.Section(t, metricsPage, "## The webhook") +
		metricsdoc.Section(t, metricsPage, "## The ipcontroller") +
		metricsdoc.Section(t, migratePage, "### Metrics of ESDDNS") +
		metricsdoc.Section(t, migratePage, "### Metrics of the operator")

	metricPattern := regexp.MustCompile(`(spokedns_\w+)(?:\{([^}]*)\})?`) // spokedns_zones, or spokedns_zones{view,state="waiting"}
	labelPattern := regexp.MustCompile(`(\w+)(?:=~?"[^"]*")?(?:,|$)`)     // one item in the braces: view, state="waiting" or state=~"a|b"
	used := metricPattern.FindAllStringSubmatch(text, -1)
	for _, use := range used {
		selector, name, matchers := use[0], use[1], use[2]
		labels, exists := labelsByMetric[name]
		if !exists {
			t.Errorf("%s is named and not explained", name)
		}
		for _, matcher := range labelPattern.FindAllStringSubmatch(matchers, -1) {
			if label := matcher[1]; !slices.Contains(labels, label) {
				t.Errorf("%s has no label %s, only %q", selector, label, labels)
			}
		}
	}
	const minUses = 60 // shows that the pattern still matches the pages
	if len(used) < minUses {
		t.Errorf("only %d names found", len(used))
	}
}

// The webhook has its own test of docs/metrics.md. This one checks that the names exist.
func TestMetricsOfTheWebhook(t *testing.T) {
	labels, _ := metricsdoc.Explained(metricsdoc.Section(t, metricsPage, "## The webhook"))
	missing := maps.Clone(labels)
	err := filepath.WalkDir("../webhook", func(path string, _ fs.DirEntry, err error) error {
		isProductCode := strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go")
		if err != nil || !isProductCode {
			return err
		}
		code, err := os.ReadFile(path)
		maps.DeleteFunc(missing, func(name string, _ []string) bool { return namesMetric(string(code), name) })
		return err
	})
	const minDocumented = 15 // shows that the tables were read
	if err != nil || len(labels) < minDocumented || len(missing) > 0 {
		t.Errorf("%d metrics are documented, and the code lacks %q (%v)", len(labels), slices.Collect(maps.Keys(missing)), err)
	}
}

// namesMetric reports whether Go code has the name of a metric as a string, with or without the common prefix.
func namesMetric(code, name string) bool {
	shortName := strings.TrimPrefix(name, "spokedns_")
	return strings.Contains(code, `"`+name+`"`) || strings.Contains(code, `"`+shortName+`"`)
}
