package diagnosis

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/internal/sleep"
)

const (
	window         = 10 * time.Minute // in which the chart's alerts look for increases
	sampleInterval = time.Minute
)

// Series is a gauge or counter of the webhook.
type Series struct {
	Name     string // without the prefix spokedns_
	Labels   map[string]string
	Value    float64
	Increase float64 // in the last ten minutes
}

// asTime returns the time of a series whose value is in Unix seconds.
func (m Series) asTime() time.Time { return time.UnixMicro(int64(m.Value * 1e6)) }

func (m Series) id() string { return m.Name + " " + m.labelText() }

func (m Series) labelText() string {
	var pairs []string
	for _, key := range slices.Sorted(maps.Keys(m.Labels)) {
		if m.Labels[key] != "" {
			pairs = append(pairs, key+"="+m.Labels[key])
		}
	}
	return strings.Join(pairs, " ")
}

// Sampler remembers the metrics of the last minutes, as Prometheus would.
type Sampler struct {
	metrics prometheus.Gatherer

	mu      sync.Mutex
	samples []map[string]float64 // by Series.id, the oldest first
}

// NewSampler returns a Sampler for which all counters have begun at 0.
func NewSampler(metrics prometheus.Gatherer) *Sampler {
	return &Sampler{metrics: metrics, samples: []map[string]float64{nil}}
}

// Run takes samples until ctx ends.
func (s *Sampler) Run(ctx context.Context) {
	const kept = int(window/sampleInterval) + 1 // with a sample at each end of the window
	for sleep.For(ctx, sampleInterval) == nil {
		sample := map[string]float64{}
		for _, m := range s.Current() {
			sample[m.id()] = m.Value
		}
		s.mu.Lock()
		s.samples = append(s.samples, sample)
		if excess := len(s.samples) - kept; excess > 0 {
			s.samples = s.samples[excess:]
		}
		s.mu.Unlock()
	}
}

// Current returns all series.
func (s *Sampler) Current() (all []Series) {
	s.mu.Lock()
	oldest := s.samples[0]
	s.mu.Unlock()
	families, _ := s.metrics.Gather() // after an error, it still returns the other metrics
	for _, family := range families {
		name, isOurs := strings.CutPrefix(family.GetName(), "spokedns_")
		if !isOurs {
			continue
		}
		for _, metric := range family.GetMetric() {
			value := metric.GetGauge().GetValue() + metric.GetCounter().GetValue() // the getter for the other type returns 0
			m := Series{Name: name, Labels: map[string]string{}, Value: value}
			for _, label := range metric.GetLabel() {
				m.Labels[label.GetName()] = label.GetValue()
			}
			m.Increase = m.Value - oldest[m.id()]
			all = append(all, m)
		}
	}
	return all
}
