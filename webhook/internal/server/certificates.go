package server

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/webhook/clienttls"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/internal/backendkind"
)

// certificates is a metric with the expiry of all certificates whose files the configuration names. It reads the files each time that it is
// collected, because certificates are renewed.
type certificates struct {
	expiry        *prometheus.Desc
	configuration func() *config.File // returns nil until the first configuration is applied
}

func newCertificates(configuration func() *config.File) *certificates {
	return &certificates{
		expiry: prometheus.NewDesc("spokedns_certificate_expiry_timestamp_seconds",
			"When a certificate ends whose file the configuration names, in Unix time.", []string{"view", "backend", "certificate"}, nil),
		configuration: configuration,
	}
}

// Describe implements prometheus.Collector.
func (c *certificates) Describe(to chan<- *prometheus.Desc) { to <- c.expiry }

// Collect implements prometheus.Collector.
func (c *certificates) Collect(to chan<- prometheus.Metric) {
	f := c.configuration()
	if f == nil {
		return
	}
	send := func(view, backend, certificate string, expiry time.Time) {
		if !expiry.IsZero() {
			to <- prometheus.MustNewConstMetric(c.expiry, prometheus.GaugeValue, float64(expiry.Unix()), view, backend, certificate)
		}
	}
	send("", "", "server", clienttls.Expiry(f.Server.TLS.CertFile)) // the webhook's own certificate has no view and no backend
	for _, v := range f.Views {
		authorities, client := backendkind.TLSFiles(v.Backend.Settings).Expiry()
		send(v.Name, v.Backend.Kind, "authorities", authorities)
		send(v.Name, v.Backend.Kind, "client", client)
	}
}
