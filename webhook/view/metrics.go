package view

import (
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/spokedns/spokedns/webhook/backend/apicall"
	"github.com/spokedns/spokedns/webhook/view/immediate"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Metrics are the webhook's metrics, see docs/metrics.md. When the configuration changes, the next Provider continues to use them.
type Metrics struct {
	zones            *zones.Metrics
	requests         *prometheus.CounterVec
	requestDuration  *prometheus.HistogramVec
	apiRequests      *prometheus.CounterVec
	apiDuration      *prometheus.HistogramVec
	changes          *prometheus.CounterVec
	decisions        *prometheus.GaugeVec
	refusedNow       *prometheus.GaugeVec
	failing          *prometheus.GaugeVec
	repeated         *prometheus.CounterVec
	deletesStopped   *prometheus.CounterVec
	lastSuccess      *prometheus.GaugeVec
	failovers        *prometheus.CounterVec
	failoverDuration *prometheus.HistogramVec
	recordsNotMoved  *prometheus.GaugeVec
	namesNotOwned    *prometheus.GaugeVec
	silentOwners     *prometheus.GaugeVec
	calls            *calls
	throttling       *throttling
}

// calls has the last call of each kind.
type calls struct {
	mu   sync.Mutex
	last map[string]Call

	lastListing time.Time // the last one that has succeeded
}

// NewMetrics registers the metrics.
func NewMetrics(reg prometheus.Registerer) *Metrics {
	buckets := []float64{.001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 15}
	registered := promauto.With(reg)
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return registered.NewCounterVec(prometheus.CounterOpts{Namespace: "spokedns", Name: name, Help: help}, labels)
	}
	gauge := func(name, help string, labels ...string) *prometheus.GaugeVec {
		return registered.NewGaugeVec(prometheus.GaugeOpts{Namespace: "spokedns", Name: name, Help: help}, labels)
	}
	histogram := func(name, help string, labels ...string) *prometheus.HistogramVec {
		return registered.NewHistogramVec(prometheus.HistogramOpts{Namespace: "spokedns", Name: name, Help: help, Buckets: buckets}, labels)
	}
	m := &Metrics{
		zones: &zones.Metrics{
			Operations: counter("backend_operations_total", "Lists and applies of a zone, by result.",
				"view", "backend", "zone", "operation", "result"),
			Duration: histogram("backend_operation_duration_seconds", "Time of one list or apply of a zone.", "view", "backend", "operation"),
			Errors:   counter("errors_total", "Failures of backends, by kind.", "view", "backend", "zone", "operation", "kind"),
			Records:  gauge("records", "RRsets in a zone at the last list.", "view", "zone"),
			Zones:    gauge("zones", "Zones of a view at the last list, by state.", "view", "state"),
			Degraded: gauge("degraded",
				"Zones of a view from which a primary server is excluded until it responds and has received the missed changes.", "view", "server"),
		},
		calls:           &calls{last: map[string]Call{}},
		throttling:      &throttling{},
		requests:        counter("requests_total", "Calls of external-dns, by call and status.", "call", "code"),
		requestDuration: histogram("request_duration_seconds", "Time to answer a call of external-dns.", "call"),
		apiRequests: counter("api_requests_total", "Requests to the APIs of DNS services, repeated ones included, by result.",
			"view", "backend", "operation", "result"),
		apiDuration: histogram("api_request_duration_seconds", "Time of one such request.", "view", "backend", "operation"),
		changes:     counter("changes_total", "Changes that external-dns requested, by result.", "view", "backend", "zone", "op", "result"),
		decisions:   gauge("decisions", "Host names in the last synchronization, by decision.", "view", "action"),
		refusedNow:  gauge("endpoints_refused", "Records in the last synchronization that their view cannot publish.", "view", "reason"),
		failing: gauge("names_failing",
			"Names in the last synchronization for which an address fails its health check, or an object has no endpoints.", "view"),
		repeated: counter("repeated_changes_total",
			"Changes that external-dns requested again at least twice in a row, although they were made.", "view", "zone"),
		deletesStopped: counter("deletions_refused_total", "Deletions that were not made because there were too many at once.",
			"view", "zone", "object_namespace"),
		failovers:        counter("failovers_total", "Updates of names to a site's new address, by result.", "result"),
		failoverDuration: histogram("failover_duration_seconds", "Time of updating the names to a site's new address."),
		recordsNotMoved: gauge("failover_records_left",
			"Records that still had a former address after the last update, because their owner or prefix does not match externalDNS."),
		namesNotOwned: gauge("names_left_alone", "Requested names with records that external-dns does not own, by reason.", "view", "reason"),
		silentOwners:  gauge("silent_owner_names", "Names of an owner that has written no heartbeat for a day.", "view", "zone", "owner"),
		lastSuccess:   gauge("last_success_timestamp_seconds", "When an operation last succeeded, in Unix time.", "operation"),
	}
	for _, result := range []string{"success", "error", "put_off"} {
		m.failovers.WithLabelValues(result) // Prometheus sees the first failover as an increase only if the series begins at 0
	}
	return m
}

// Forget resets the metrics about the last synchronization, because another replica is the leader now.
func (m *Metrics) Forget() {
	for _, g := range []*prometheus.GaugeVec{m.decisions, m.refusedNow, m.failing, m.namesNotOwned, m.recordsNotMoved, m.silentOwners} {
		g.Reset()
	}
}

// Request counts a call of external-dns. It is an extdns.Options.Observe.
func (m *Metrics) Request(call string, status int, took time.Duration) {
	m.requests.WithLabelValues(call, strconv.Itoa(status)).Inc()
	m.requestDuration.WithLabelValues(call).Observe(took.Seconds())
	m.calls.mu.Lock()
	defer m.calls.mu.Unlock()
	m.calls.last[call] = Call{call, time.Now().UTC(), status}
}

// API returns the function that counts the requests of a view's backend to its service.
func (m *Metrics) API(view, backendName string) apicall.Observer {
	return func(operation string, result apicall.Result, took time.Duration) {
		m.apiRequests.WithLabelValues(view, backendName, operation, string(result)).Inc()
		if result == apicall.Throttled {
			m.throttling.note(view, operation)
		}
		m.apiDuration.WithLabelValues(view, backendName, operation).Observe(took.Seconds())
	}
}

func (m *Metrics) failedOver(moved immediate.Moved, left int, took time.Duration, err error) {
	m.recordsNotMoved.WithLabelValues().Set(float64(left))
	if moved.Put {
		m.failovers.WithLabelValues("put_off").Inc()
	}
	switch {
	case err != nil:
		m.failovers.WithLabelValues("error").Inc()
	case moved.Records == 0:
		return
	default:
		m.failovers.WithLabelValues("success").Inc()
	}
	m.failoverDuration.WithLabelValues().Observe(took.Seconds())
}

// ended stores the time of a successful operation.
func (m *Metrics) ended(operation string, err error) {
	if err != nil {
		return
	}
	m.lastSuccess.WithLabelValues(operation).SetToCurrentTime()
	if operation == "list" {
		m.calls.mu.Lock()
		defer m.calls.mu.Unlock()
		m.calls.lastListing = time.Now()
	}
}

// LastListing returns when the zones were last read for external-dns, or the zero time.
func (m *Metrics) LastListing() time.Time {
	m.calls.mu.Lock()
	defer m.calls.mu.Unlock()
	return m.calls.lastListing
}
