package controller_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/internal/metricsdoc"
	"github.com/spokedns/spokedns/zonecontroller/controller"
)

// docs/metrics.md has every metric with its labels, and none that does not exist.
func TestTheDocumentationHasTheseMetrics(t *testing.T) {
	found := metricsdoc.Registered(func(r prometheus.Registerer) { controller.NewMetrics(r) })
	// The main program registers these, and the chart's test checks them.
	found["spokedns_zone_leader"] = []string{}
	found["spokedns_build_info"] = []string{"version"}
	explained, _ := metricsdoc.Explained(metricsdoc.Section(t, "../../docs/metrics.md", "## The zonecontroller"))
	if diff := cmp.Diff(found, explained); diff != "" {
		t.Errorf("docs/metrics.md (-registered +explained):\n%s", diff)
	}
}
