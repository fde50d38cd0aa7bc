package join

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/internal/gauge"
)

// Metrics describe the certificates for the central etcd.
type Metrics struct {
	centralExpiry *prometheus.GaugeVec // by certificate
	joinedExpiry  *prometheus.GaugeVec // by cluster
	outdated      *prometheus.GaugeVec // by cluster
}

// NewMetrics registers the metrics.
func NewMetrics(r prometheus.Registerer) *Metrics {
	newGauge := func(name, help, label string) *prometheus.GaugeVec {
		g := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "spokedns_corednsconfig_" + name, Help: help}, []string{label})
		r.MustRegister(g)
		return g
	}
	return &Metrics{
		centralExpiry: newGauge("central_expiry_timestamp_seconds",
			"When the certificate of the central etcd or of its CA expires, in seconds since 1970.", "certificate"),
		joinedExpiry: newGauge("credential_expiry_timestamp_seconds",
			"The day on which a joined cluster's certificate for the central etcd expires, in seconds since 1970.", "cluster"),
		outdated: newGauge("credential_outdated", "1 until a joined cluster was seen with a credential for the current CAs.", "cluster"),
	}
}

func (m *Metrics) setCentralExpiry(certificate string, end time.Time) {
	m.centralExpiry.WithLabelValues(certificate).Set(float64(end.Unix()))
}

// setMembers replaces the series of the clusters.
func (m *Metrics) setMembers(all members, isCurrent func(subdomain string) bool) {
	expiry, outdated := gauge.NewUpdate(m.joinedExpiry), gauge.NewUpdate(m.outdated)
	for _, subdomain := range all.in(joined) {
		if day, err := time.Parse(time.DateOnly, all[subdomain].Expires); err == nil {
			expiry.Set(float64(day.Unix()), all[subdomain].Cluster)
		}
		if !isCurrent(subdomain) {
			outdated.Set(1, all[subdomain].Cluster)
		}
	}
	expiry.DeleteOthers()
	outdated.DeleteOthers()
}
