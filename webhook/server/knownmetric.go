package server

import "github.com/prometheus/client_golang/prometheus"

// knownMetric says whether the objects and the host names of targets have current addresses.
type knownMetric struct {
	desc    *prometheus.Desc
	sources []func() map[[2]string]bool // each returns that by target and object
}

func newKnownMetric(sources ...func() map[[2]string]bool) *knownMetric {
	return &knownMetric{prometheus.NewDesc("spokedns_target_address_known",
		"1 while the Service, Gateway or host name that a target follows has a current address.", []string{"target", "object"}, nil), sources}
}

// Describe implements prometheus.Collector.
func (m *knownMetric) Describe(to chan<- *prometheus.Desc) { to <- m.desc }

// Collect implements prometheus.Collector.
func (m *knownMetric) Collect(to chan<- prometheus.Metric) {
	for _, source := range m.sources {
		for labels, isKnown := range source() {
			to <- prometheus.MustNewConstMetric(m.desc, prometheus.GaugeValue, oneIf(isKnown), labels[:]...)
		}
	}
}
