package controller_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/corednsconfig/controller"
	"github.com/spokedns/spokedns/corednsconfig/internal/join"
	"github.com/spokedns/spokedns/internal/metricsdoc"
)

// docs/metrics.md has every metric with its labels, and none that does not exist.
func TestTheDocumentationHasTheseMetrics(t *testing.T) {
	registered := metricsdoc.Registered(func(r prometheus.Registerer) {
		controller.NewMetrics(r)
		join.NewMetrics(r)
	})
	// The main program registers these, and the chart's test checks them.
	registered["spokedns_corednsconfig_leader"] = []string{}
	registered["spokedns_build_info"] = []string{"version"}
	explained, _ := metricsdoc.Explained(metricsdoc.Section(t, "../../docs/metrics.md", "## corednsconfig"))
	if diff := cmp.Diff(registered, explained); diff != "" {
		t.Errorf("docs/metrics.md (-registered +explained):\n%s", diff)
	}
}
