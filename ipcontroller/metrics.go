package main

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/spokedns/spokedns/internal/gauge"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/ipcontroller/detect"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// metrics contains the recorded metrics; the field comments list their labels. gauges has the metrics computed at each scrape.
type metrics struct {
	duration *prometheus.HistogramVec // family
	lookup   *prometheus.HistogramVec // family, source
	failures *prometheus.CounterVec   // family, source, kind
	rounds   *prometheus.CounterVec   // family, status
	changes  *prometheus.CounterVec   // family
	writes   *prometheus.CounterVec   // result
	events   *prometheus.CounterVec   // reason, result
	urlCalls *prometheus.CounterVec   // secret, result

	writeFailing prometheus.Gauge
	urlFailing   *prometheus.GaugeVec // secret

	requests     *prometheus.CounterVec   // method, endpoint, status
	responseTime *prometheus.HistogramVec // method, endpoint
}

func newMetrics(r prometheus.Registerer) *metrics {
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, labels)
	}
	histogram := func(name, help string, labels ...string) *prometheus.HistogramVec {
		return prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: name, Help: help,
			Buckets: []float64{.005, .01, .025, .05, .1, .25, .5, 1, 2, 3}}, labels)
	}

	m := &metrics{
		duration: histogram("spokedns_wan_ip_discovery_duration_seconds", "Time of a round of detection.", "family"),
		lookup:   histogram("spokedns_wan_ip_lookup_duration_seconds", "Response time of a source.", "family", "source"),
		failures: counter("spokedns_wan_ip_discovery_failures_total", "Lookups without an address, by what was wrong.",
			"family", "source", "kind"),
		rounds:  counter("spokedns_wan_ip_rounds_total", "Rounds of detection, by result.", "family", "status"),
		changes: counter("spokedns_wan_ip_changes_total", "Changes of an address that this replica has written.", "family"),
		writes:  counter("spokedns_wan_ip_writes_total", "Updates of the ConfigMap, by result.", "result"),
		events:  counter("spokedns_wan_ip_events_total", "Kubernetes Events, by whether they could be written.", "reason", "result"),

		writeFailing: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "spokedns_wan_ip_write_failing", Help: "1 while this replica leads, and its last attempt to update the ConfigMap has failed.",
		}),

		urlCalls: counter("spokedns_wan_ip_url_calls_total", "Calls of an update URL, by result.", "secret", "result"),
		urlFailing: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "spokedns_wan_ip_url_failing", Help: "1 while an update URL cannot be called, or its last call was not accepted.",
		}, []string{"secret"}),

		requests: counter("spokedns_endpoint_requests_total", "Requests over HTTP that were answered; what is not known is other.",
			"method", "endpoint", "status"),
		responseTime: histogram("spokedns_endpoint_request_duration_seconds", "Time to answer a request over HTTP.", "method", "endpoint"),
	}

	info := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "spokedns_build_info", Help: "Always 1."}, []string{"version"})
	info.WithLabelValues(program.Version(version)).Set(1)
	r.MustRegister(m.duration, m.lookup, m.failures, m.rounds, m.changes, m.writes, m.events, m.writeFailing, m.requests, m.responseTime, info,
		m.urlCalls, m.urlFailing, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return m
}

// observe records a lookup: its response time, or the kind of its error.
func (m *metrics) observe(f detect.Family, a detect.Answer) {
	if a.Err != nil {
		m.failures.WithLabelValues(f.String(), a.Source.Name, string(detect.KindOf(a.Err))).Inc()
		return
	}
	m.lookup.WithLabelValues(f.String(), a.Source.Name).Observe(a.RTT.Seconds())
}

// report records a round of detection. The duration of a round is the response time of its slowest source.
func (m *metrics) report(r detect.Report) {
	if !r.Round {
		return
	}
	var longest time.Duration
	for _, a := range r.Answers {
		longest = max(longest, a.RTT)
	}
	m.duration.WithLabelValues(r.Family.String()).Observe(longest.Seconds())
	m.rounds.WithLabelValues(r.Family.String(), string(r.Status)).Inc()
}

// wrote records an attempt to update the ConfigMap.
func (m *metrics) wrote(err error) {
	m.writes.WithLabelValues(result(err)).Inc()
	m.writeFailing.Set(gauge.OneIf(err != nil))
}

// result returns the value of the label "result".
func result(err error) string {
	if err != nil {
		return "error"
	}
	return "success"
}

// gauges computes the metrics of the current state at each scrape.
type gauges struct{ *controller }

// Describe implements prometheus.Collector.
func (g gauges) Describe(descriptions chan<- *prometheus.Desc) {
	prometheus.DescribeByCollect(g, descriptions)
}

// Collect implements prometheus.Collector.
func (g gauges) Collect(out chan<- prometheus.Metric) {
	send := func(value float64, name, help string, labels []string, labelValues ...string) {
		description := prometheus.NewDesc(name, help, labels, nil)
		out <- prometheus.MustNewConstMetric(description, prometheus.GaugeValue, value, labelValues...)
	}

	now := time.Now()
	snapshot := g.reader.Snapshot(now)
	send(gauge.OneIf(g.leading()), "spokedns_wan_ip_leader", "1 while this replica leads.", nil)
	send(gauge.OneIf(snapshot.State.BehindCGNAT), "spokedns_wan_ip_behind_cgnat",
		"1 while the router's address is not the one the Internet sees.", nil)

	for _, family := range wanip.Families() {
		collectAddress(send, snapshot, family)
	}
	if g.leading() { // only the leader queries the sources
		for _, d := range g.detectors {
			collectSourceHealth(send, d)
		}
	}
}

// gaugeFunc adds one value of a gauge to a scrape.
type gaugeFunc func(value float64, name, help string, labels []string, labelValues ...string)

// collectAddress reports the address of a family and its status.
func collectAddress(send gaugeFunc, snapshot wanip.Snapshot, family wanip.Family) {
	reading := snapshot.Of(family)
	if reading.Kind == wanip.Absent { // the family is not managed
		return
	}

	isKnown := reading.Kind == wanip.Known
	send(gauge.OneIf(isKnown), "spokedns_wan_ip_known",
		"1 while the address may be published; a family with mode off is not included.", []string{"family"}, family.String())
	send(gauge.OneIf(snapshot.State.Of(family).Down != ""), "spokedns_wan_ip_line_down",
		"1 while the Internet connection does not carry the family.", []string{"family"}, family.String())
	if isKnown {
		send(1, "spokedns_wan_ip_info", "The address.", []string{"family", "address"}, family.String(), reading.Addr.String())
		send(float64(reading.At.Unix()), "spokedns_wan_ip_confirmed_timestamp_seconds",
			"When the address was last confirmed, in Unix time.", []string{"family"}, family.String())
	}

	current := snapshot.State.Of(family).Status
	if current == "" { // the ConfigMap has no valid data for the family
		return
	}
	for _, status := range []wanip.Status{wanip.Verified, wanip.Holding, wanip.Ambiguous, wanip.Static} {
		send(gauge.OneIf(status == current), "spokedns_wan_ip_status", "1 for the status the address has.",
			[]string{"family", "status"}, family.String(), string(status))
	}
}

// collectSourceHealth reports the health of each source that has been queried.
func collectSourceHealth(send gaugeFunc, d *detect.Detector) {
	for _, s := range d.States() {
		if neverQueried := s.Last.At.IsZero(); neverQueried {
			continue
		}
		isHealthy := s.Failed == 0 && !s.Differs && s.Suspended.IsZero()
		send(gauge.OneIf(isHealthy), "spokedns_wan_ip_source_healthy", "1 while a source answers, and as the others do; the leader knows.",
			[]string{"family", "source"}, d.Family().String(), s.Source.Name)
	}
}
