package server

import (
	"log/slog"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/internal/metricsdoc"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// docs/metrics.md lists exactly the registered metrics and labels. The tests of the charts compare alerts and panels with that page.
func TestTheDocumentationHasTheseMetrics(t *testing.T) {
	s, err := New(&commandline.Invocation{}, &config.File{}, nil, slog.New(slog.DiscardHandler), nil)
	if err != nil {
		t.Fatal(err)
	}
	new(config.Reloader).Register(s.registry)
	registered := metricsdoc.Registered(func(r prometheus.Registerer) { r.MustRegister(s.registry) })
	registered["spokedns_build_info"] = []string{"version"} // Registered omits constant labels
	explained, _ := metricsdoc.Explained(metricsdoc.Section(t, "../../docs/metrics.md", "## The webhook"))
	if diff := cmp.Diff(registered, explained); diff != "" {
		t.Errorf("docs/metrics.md (-registered +explained):\n%s", diff)
	}
}
