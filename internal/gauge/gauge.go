// Package gauge replaces the series of a Prometheus gauge. If a program resets a gauge and then fills it, a scrape in between misses
// series, which restarts the delays of their alerts.
package gauge

import (
	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

// Update is one replacement of the series of a gauge, which must have no constant labels.
type Update struct {
	vec   *prometheus.GaugeVec
	isSet map[prometheus.Metric]bool
}

// NewUpdate begins a replacement. The gauge keeps its series until DeleteOthers is called.
func NewUpdate(vec *prometheus.GaugeVec) *Update {
	return &Update{vec: vec, isSet: map[prometheus.Metric]bool{}}
}

// Set sets the series with these label values.
func (u *Update) Set(value float64, labelValues ...string) {
	series := u.vec.WithLabelValues(labelValues...)
	series.Set(value)
	u.isSet[series] = true
}

// DeleteOthers deletes the series that the update has not set.
func (u *Update) DeleteOthers() {
	all := make(chan prometheus.Metric)
	go func() {
		defer close(all)
		u.vec.Collect(all)
	}()
	var others []prometheus.Labels
	for series := range all {
		if !u.isSet[series] {
			others = append(others, labelsOf(series))
		}
	}
	// The deletions come last, because Collect holds the gauge's lock.
	for _, labels := range others {
		u.vec.Delete(labels)
	}
}

func labelsOf(series prometheus.Metric) prometheus.Labels {
	var written dto.Metric
	_ = series.Write(&written) // only metrics of an unknown type fail
	labels := prometheus.Labels{}
	for _, pair := range written.GetLabel() {
		labels[pair.GetName()] = pair.GetValue()
	}
	return labels
}

// OneIf returns the value of a gauge that is 1 while a condition is true, and otherwise 0.
func OneIf(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}
