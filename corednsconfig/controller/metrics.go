package controller

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/fleet"
	"github.com/spokedns/spokedns/corednsconfig/install"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
	"github.com/spokedns/spokedns/internal/gauge"
)

// Metrics are the controller's metrics. Series with the label cluster are deleted together with the cluster.
type Metrics struct {
	clusters  *prometheus.GaugeVec   // by state
	applies   *prometheus.CounterVec // by result
	rollbacks prometheus.Counter
	drifts    prometheus.Counter
	events    *prometheus.CounterVec   // by reason
	jobs      *prometheus.HistogramVec // by kind
	probe     *prometheus.GaugeVec     // by cluster
	success   *prometheus.GaugeVec     // by cluster
	expiry    *prometheus.GaugeVec     // by cluster
	installs  *prometheus.CounterVec   // by result
	installed *prometheus.GaugeVec     // by reason

	mu    sync.Mutex
	known map[string]bool // clusters with series
}

// NewMetrics registers the metrics.
func NewMetrics(r prometheus.Registerer) *Metrics {
	const prefix = "spokedns_corednsconfig_"
	newGauge := func(name, help, label string) *prometheus.GaugeVec {
		return prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: prefix + name, Help: help}, []string{label})
	}
	counter := func(name, help, label string) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Name: prefix + name, Help: help}, []string{label})
	}

	m := &Metrics{
		clusters: newGauge("clusters", "Clusters by state, counted once for every DNSForwarding that selects them.", "state"),
		applies:  counter("apply_total", "Changes of clusters, by the state afterwards.", "result"),
		rollbacks: prometheus.NewCounter(prometheus.CounterOpts{
			Name: prefix + "rollback_total", Help: "Rollbacks of clusters to the last working configuration.",
		}),
		drifts: prometheus.NewCounter(prometheus.CounterOpts{
			Name: prefix + "drift_total",
			Help: "Times a cluster's configuration was changed by other programs, and was corrected.",
		}),
		events: counter("events_total", "Events of clusters.", "reason"),
		jobs: prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: prefix + "job_duration_seconds", Help: "Time for a job in one cluster.",
			Buckets: []float64{.1, .3, 1, 3, 10, 30, 60, 120, 180, 300, 600}}, []string{"kind"}),
		probe:    newGauge("probe_seconds", "Time in which the zones were last answered in the cluster.", "cluster"),
		installs: counter("external_dns_steps_total", "Actions for external-dns in clusters, by action or reason.", "result"),
		installed: newGauge(
			"external_dns_clusters",
			"Clusters in which external-dns is specified or still installed, by the reason of their condition ExternalDNS.",
			"reason",
		),
		success: newGauge("last_success", "When the cluster was last seen to resolve the zones, in seconds since 1970.", "cluster"),
		expiry: newGauge(
			"certificate_expiry_timestamp_seconds",
			"When the client certificate for the cluster expires, in seconds since 1970.", "cluster",
		),
		known: map[string]bool{},
	}
	r.MustRegister(m.clusters, m.applies, m.rollbacks, m.drifts, m.events, m.jobs, m.probe, m.success, m.installs, m.installed, m.expiry)
	return m
}

// countJob counts a job and its result.
func (m *Metrics) countJob(j *job, took time.Duration, now time.Time) {
	if m == nil {
		return
	}
	m.jobs.WithLabelValues(j.kind.label()).Observe(took.Seconds())
	if j.kind == installStep {
		m.countInstall(j)
		return
	}
	if j.err != nil {
		if j.kind == apply || j.kind == remove {
			m.applies.WithLabelValues("Error").Inc()
		}
		return
	}
	if j.report == nil {
		return
	}

	state := stateOf(*j.report)
	if j.kind == apply || j.kind == remove || j.report.Changed {
		m.applies.WithLabelValues(string(state)).Inc()
	}
	isCheck := j.kind == fullCheck || j.kind == quickCheck
	if isCheck && j.report.Changed {
		m.drifts.Inc()
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.known[j.cluster.ID] = true
	if j.report.RTT > 0 {
		m.probe.WithLabelValues(j.cluster.ID).Set(j.report.RTT.Seconds())
	}
	if state == v1alpha1.StateReady {
		m.success.WithLabelValues(j.cluster.ID).Set(float64(now.UnixMilli()) / 1000)
	}
}

// label returns the value of the metric label kind.
func (k kind) label() string {
	labels := []string{
		noChange:    "look",
		apply:       "apply",
		quickCheck:  "glance",
		fullCheck:   "check",
		remove:      "remove",
		installStep: "install",
		installPlan: "install-plan",
	}
	return labels[k]
}

func (m *Metrics) countInstall(j *job) {
	switch {
	case j.err != nil:
		m.installs.WithLabelValues("Error").Inc()
	case j.installReport.State == install.Failed:
		m.installs.WithLabelValues(string(j.installReport.Reason)).Inc()
	case j.installReport.Did != install.DoNothing:
		m.installs.WithLabelValues(string(j.installReport.Did)).Inc()
	}
}

// setCertificateExpiry sets when the client certificates for the clusters expire. If a source could not be listed, the
// values of its clusters are kept.
func (m *Metrics) setCertificateExpiry(l fleet.Listing) {
	if m == nil {
		return
	}
	expiry := gauge.NewUpdate(m.expiry)
	for _, c := range l.Clusters {
		if end, ok := fleet.CertificateEnd(c.Config); ok {
			expiry.Set(float64(end.Unix()), c.ID)
		}
	}
	if len(l.Failed) == 0 {
		expiry.DeleteOthers()
	}
}

func (m *Metrics) countEvent(e rollout.Event) {
	if m == nil {
		return
	}
	m.events.WithLabelValues(string(e.Reason)).Inc()
	if e.Reason == rollout.EventRolledBack {
		m.rollbacks.Inc()
	}
}

// update counts the clusters by state, and deletes the series of those that no longer exist.
func (m *Metrics) update(c *Controller) {
	if m == nil {
		return
	}
	count := map[v1alpha1.State]int{}
	byReason := map[string]int{}
	for _, fwd := range c.forwardings {
		for _, rec := range fwd.clusters {
			count[rec.State]++
			if condition := meta.FindStatusCondition(rec.Conditions, v1alpha1.ExternalDNSInstalled); condition != nil {
				byReason[condition.Reason]++
			}
		}
	}
	installed := gauge.NewUpdate(m.installed)
	for reason, n := range byReason {
		installed.Set(float64(n), reason)
	}
	installed.DeleteOthers()
	for _, state := range states() {
		m.clusters.WithLabelValues(string(state)).Set(float64(count[state]))
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	for id := range m.known {
		if !c.isInAnyStatus(id) {
			m.probe.DeleteLabelValues(id)
			m.success.DeleteLabelValues(id)
			delete(m.known, id)
		}
	}
}

func states() []v1alpha1.State {
	return []v1alpha1.State{
		v1alpha1.StatePending, v1alpha1.StateUnderWay, v1alpha1.StateReady, v1alpha1.StatePlanned, v1alpha1.StateRefused,
		v1alpha1.StateUnsupported, v1alpha1.StateUnreachable, v1alpha1.StateUnresolved, v1alpha1.StateConflict,
		v1alpha1.StateRolledBack, v1alpha1.StateLeaving, v1alpha1.StateOrphaned,
	}
}
