package objecttarget

import "github.com/prometheus/client_golang/prometheus"

func knownMetric() *prometheus.Desc {
	return prometheus.NewDesc("spokedns_target_address_known",
		"1 while the Service or Gateway that a target follows can be read and has an address.", []string{"target", "object"}, nil)
}

// Describe implements prometheus.Collector.
func (t *Targets) Describe(out chan<- *prometheus.Desc) { out <- knownMetric() }

// Collect implements prometheus.Collector.
func (t *Targets) Collect(out chan<- prometheus.Metric) {
	t.mu.Lock()
	byName := t.byName // Use replaces the map, and never changes it
	t.mu.Unlock()
	for name, r := range byName {
		known := 0.0
		if current := t.Addresses(name); current.Problem == "" && len(current.Values) > 0 {
			known = 1
		}
		out <- prometheus.MustNewConstMetric(knownMetric(), prometheus.GaugeValue, known, name, r.ref.String())
	}
}
