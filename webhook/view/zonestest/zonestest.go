// Package zonestest provides a zone in memory, for tests of the packages that read and write zones.
package zonestest

import (
	"log/slog"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Zone is the only zone of the view.
const Zone = "example.org"

// NewLister returns a Lister for one view, which is named public, and for an external-dns with this owner ID. It has listed Zone once.
func NewLister(t *testing.T, service backend.Backend, owner string) *zones.Lister {
	t.Helper()
	v := &zones.View{Name: "public", Zones: []string{Zone}, Backend: service}
	gauge := func(labels ...string) *prometheus.GaugeVec {
		return prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "test"}, labels)
	}
	lister := zones.New(zones.Config{
		Views:    zones.Views{All: []*zones.View{v}, Names: []string{v.Name}, ByName: map[string]*zones.View{v.Name: v}},
		Registry: ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: owner}),
		Seen:     func(*zones.Snapshot) {},
		Log:      slog.New(slog.DiscardHandler),
		Metrics: &zones.Metrics{
			Operations: Counter("result"), Errors: Counter("kind"),
			Duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: "test"}, []string{"view", "backend", "operation"}),
			Records:  gauge("view", "zone"), Zones: gauge("view", "state"), Degraded: gauge("view", "server"),
		},
	})
	if _, err := lister.Begin(t.Context()); err != nil {
		t.Fatal(err)
	}
	return lister
}

// Counter returns a counter of operations in zones, with one further label.
func Counter(label string) *prometheus.CounterVec {
	return prometheus.NewCounterVec(prometheus.CounterOpts{Name: "test"}, []string{"view", "backend", "zone", "operation", label})
}
