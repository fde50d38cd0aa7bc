package controller

import (
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// Metrics are the controller's metrics.
type Metrics struct {
	reconciles *prometheus.CounterVec // by result
	duration   prometheus.Histogram
	changes    *prometheus.CounterVec // by operation and result
	heals      prometheus.Counter
	orphans    prometheus.Counter
	polls      *prometheus.CounterVec // by answer
	statuses   *prometheus.CounterVec // by object and result
	servers    *prometheus.Desc       // by state
	zones      *prometheus.Desc
	degraded   *prometheus.Desc // by reason
	records    *prometheus.Desc // by readiness
	ledger     *prometheus.Desc

	failingChanges *prometheus.Desc // by operation and result
	failingServers *prometheus.Desc // by answer

	// The sources of the gauges. They are nil while there is no controller.
	memory      *memory
	connections *connections
}

// NewMetrics registers the metrics.
func NewMetrics(r prometheus.Registerer) *Metrics {
	const prefix = "spokedns_zone_"
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Name: prefix + name, Help: help}, labels)
	}
	desc := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc(prefix+name, help, labels, nil)
	}
	m := &Metrics{
		reconciles: counter("reconcile_total", "Synchronizations of a zone, by result: ok, incomplete or error.", "result"),
		duration: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: prefix + "reconcile_duration_seconds", Help: "Time of the synchronization of a zone.",
			Buckets: []float64{.001, .003, .01, .03, .1, .3, 1, 3, 10, 30},
		}),
		changes: counter(
			"dns_changes_total",
			"RRsets changed on a server, by operation (create, update, delete) and result (ok, refused, failed).",
			"operation", "result",
		),
		heals: prometheus.NewCounter(prometheus.CounterOpts{
			Name: prefix + "heals_total", Help: "Restorations of a zone that a server had lost.",
		}),
		orphans: prometheus.NewCounter(prometheus.CounterOpts{
			Name: prefix + "orphaned_total", Help: "Removals that were given up, because the server could not be reached.",
		}),
		polls: counter("polls_total", "Queries for the serial of a zone, by response: served, notServed, denied or unreachable.", "answer"),
		statuses: counter(
			"status_writes_total", "Statuses written, by object (zone, record, server) and result (ok, error).", "object",
			"result",
		),
		servers:  desc("servers", "Zones on servers, by the state of the zone there.", "state"),
		zones:    desc("zones", "DNSZones known."),
		degraded: desc("degraded", "DNSZones that are Degraded, by the reason of that condition.", "reason"),
		records:  desc("records", "DNSRecords by whether DNS servers answer them as specified: true or false.", "ready"),
		ledger:   desc("ledger_rrsets", "RRsets published that DNSRecords specify."),

		failingChanges: desc("failing_changes", "Changes of RRsets that a server did not accept in the last synchronization of their zone.",
			"operation", "result"),
		failingServers: desc("failing_servers", "Servers whose last queries for serials had this response: denied or unreachable.", "answer"),
	}
	r.MustRegister(m.reconciles, m.duration, m.changes, m.heals, m.orphans, m.polls, m.statuses, m)
	return m
}

// Describe implements prometheus.Collector.
func (m *Metrics) Describe(descs chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{m.servers, m.zones, m.degraded, m.records, m.ledger, m.failingChanges, m.failingServers} {
		descs <- d
	}
}

// Collect implements prometheus.Collector.
func (m *Metrics) Collect(metrics chan<- prometheus.Metric) {
	if m.memory == nil {
		return
	}
	gauge := func(d *prometheus.Desc, value int, labels ...string) {
		metrics <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, float64(value), labels...)
	}
	sum := m.memory.totals()
	for _, state := range []v1alpha1.ZoneState{
		v1alpha1.Pending, v1alpha1.Provisioned, v1alpha1.Serving, v1alpha1.Behind, v1alpha1.Failed, v1alpha1.Leaving,
	} {
		gauge(m.servers, sum.servers[state], string(state))
	}
	gauge(m.zones, sum.zones)
	for _, reason := range []string{
		ReasonServersFailing, ReasonPrimariesDiffer, ReasonZoneRefused, ReasonLedger, v1alpha1.ReasonHidden,
		v1alpha1.ReasonDuplicateZone, ReasonRestoring, ReasonHeld, ReasonDeletionBlocked, ReasonFrozen, ReasonUnknownKey,
	} {
		gauge(m.degraded, sum.degraded[reason], reason)
	}
	gauge(m.records, sum.ready, "true")
	gauge(m.records, sum.records-sum.ready, "false")
	gauge(m.ledger, sum.published)
	for _, operation := range []string{"create", "update", "delete"} {
		for _, result := range []string{"refused", "failed"} {
			gauge(m.failingChanges, sum.failedChanges[changeResult{operation, result}], operation, result)
		}
	}
	for _, response := range []answer{denied, unreachable} {
		gauge(m.failingServers, m.connections.countAnswering(response), string(response))
	}
}

// totals are sums over all zones.
type totals struct {
	zones, ready, records, published int
	servers                          map[v1alpha1.ZoneState]int
	degraded                         map[string]int
	failedChanges                    map[changeResult]int
}

func (m *memory) totals() totals {
	m.mu.Lock()
	defer m.mu.Unlock()
	sum := totals{
		zones: len(m.zones), servers: map[v1alpha1.ZoneState]int{}, degraded: map[string]int{}, failedChanges: map[changeResult]int{},
	}
	for _, z := range m.zones {
		sum.ready += z.ready
		sum.records += z.records
		sum.published += z.published
		if c := meta.FindStatusCondition(z.status.Conditions, v1alpha1.Degraded); c != nil && c.Status == metav1.ConditionTrue {
			sum.degraded[c.Reason]++
		}
		for _, s := range z.servers {
			sum.servers[s.state]++
			for change, count := range s.failedChanges {
				sum.failedChanges[change] += count
			}
		}
	}
	return sum
}

func (m *Metrics) reconciled(took time.Duration, failed, incomplete bool) {
	result := "ok"
	switch {
	case failed:
		result = "error"
	case incomplete:
		result = "incomplete"
	}
	m.reconciles.WithLabelValues(result).Inc()
	m.duration.Observe(took.Seconds())
}

// changeResult has the labels of a change.
type changeResult struct{ operation, result string }

// changed counts the changes of one update, and returns the numbers of those that have failed.
func (m *Metrics) changed(changes []backend.Change, refused map[backend.Key]error, err error) map[changeResult]int {
	failed := map[changeResult]int{}
	for _, c := range changes {
		operation, result := "update", "ok"
		switch {
		case c.Old == nil:
			operation = "create"
		case c.New == nil:
			operation = "delete"
		}
		switch {
		case refused[c.Key()] != nil:
			result = "refused"
		case err != nil:
			result = "failed"
		}
		m.changes.WithLabelValues(operation, result).Inc()
		if result != "ok" {
			failed[changeResult{operation, result}]++
		}
	}
	return failed
}

func (m *Metrics) wroteStatus(k kind, err error) {
	result := "ok"
	if err != nil {
		result = "error"
	}
	object := strings.ToLower(strings.TrimPrefix(string(k), "DNS"))
	m.statuses.WithLabelValues(object, result).Inc()
}
