package zones

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/internal/gauge"
	"github.com/spokedns/spokedns/webhook/backend"
)

// Metrics are the metrics of zones and of requests to their backends.
type Metrics struct {
	Operations, Errors       *prometheus.CounterVec
	Duration                 *prometheus.HistogramVec
	Records, Zones, Degraded *prometheus.GaugeVec
}

// Operation counts one list or apply of a zone.
func (m *Metrics) Operation(v *View, zone, operation string, took time.Duration, err error) {
	result := "success"
	if err != nil {
		result = "error"
		for _, e := range backend.Errors(err) {
			m.Errors.WithLabelValues(v.Name, v.BackendName, zone, operation, e.Kind.String()).Inc()
		}
	}
	m.Operations.WithLabelValues(v.Name, v.BackendName, zone, operation, result).Inc()
	m.Duration.WithLabelValues(v.Name, v.BackendName, operation).Observe(took.Seconds())
}

// countZones sets the number of zones by view and state.
func (m *Metrics) countZones(views []*View, z *Zoning) {
	counts := map[[2]string]int{}
	for _, v := range views {
		for _, state := range []string{zonePublished, zoneWaiting, zoneRefused} {
			counts[[2]string{v.Name, state}] = 0
		}
	}
	for zone, membership := range z.Of {
		counts[[2]string{zone.View.Name, membership.state()}]++
	}
	Replace(m.Zones, counts)
}

// Replace sets all values of a gauge with two labels.
func Replace(g *prometheus.GaugeVec, counts map[[2]string]int) {
	update := gauge.NewUpdate(g)
	for labels, n := range counts {
		update.Set(float64(n), labels[:]...)
	}
	update.DeleteOthers()
}
