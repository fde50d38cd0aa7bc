package server

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/view/problem"
)

// problemMetric presents the current problems to Prometheus.
type problemMetric struct {
	desc          *prometheus.Desc
	problems      func() []problem.Problem
	configuration func() *config.File // returns nil until the first configuration is applied
}

func newProblemMetric(problems func() []problem.Problem, configuration func() *config.File) *problemMetric {
	return &problemMetric{
		desc: prometheus.NewDesc("spokedns_problems", "1 for each current problem.",
			[]string{"problem", "view", "backend", "zone", "operation", "kind"}, nil),
		problems: problems, configuration: configuration,
	}
}

// Describe implements prometheus.Collector.
func (m *problemMetric) Describe(to chan<- *prometheus.Desc) { to <- m.desc }

// Collect implements prometheus.Collector.
func (m *problemMetric) Collect(to chan<- prometheus.Metric) {
	backends := map[string]string{}
	if f := m.configuration(); f != nil {
		for _, v := range f.Views {
			backends[v.Name] = v.Backend.Kind
		}
	}
	sent := map[problem.Problem]bool{}
	for _, p := range m.problems() {
		if p.Message, p.Fix, p.Cause = "", "", ""; !sent[p] {
			sent[p] = true
			to <- prometheus.MustNewConstMetric(m.desc, prometheus.GaugeValue, 1,
				string(p.Kind), p.View, backends[p.View], p.Zone, p.Operation, p.Failure)
		}
	}
}
