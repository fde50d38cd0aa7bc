package server

import (
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/webhook/backend/clienttls"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/zones"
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

// certificate is a certificate that the configuration names. The webhook's own has no view and no backend.
type certificate struct {
	view, backend, name string
	expiry              time.Time
}

func (c *certificates) all() []certificate {
	f := c.configuration()
	if f == nil {
		return nil
	}
	all := []certificate{{name: "server", expiry: clienttls.Expiry(f.Server.TLS.CertFile)}}
	for _, v := range f.Views {
		authorities, client := backendkind.TLSFiles(v.Backend.Settings).Expiry()
		all = append(all, certificate{v.Name, v.Backend.Kind, "authorities", authorities}, certificate{v.Name, v.Backend.Kind, "client", client})
	}
	return slices.DeleteFunc(all, func(found certificate) bool { return found.expiry.IsZero() })
}

// Collect implements prometheus.Collector.
func (c *certificates) Collect(to chan<- prometheus.Metric) {
	for _, found := range c.all() {
		to <- prometheus.MustNewConstMetric(c.expiry, prometheus.GaugeValue, float64(found.expiry.Unix()), found.view, found.backend, found.name)
	}
}

// problems returns the certificates that expire within the default of the chart's prometheusRule.certificateDays.
func (c *certificates) problems(now time.Time) (all []problem.Problem) {
	const warningTime = 14 * 24 * time.Hour
	for _, found := range c.all() {
		if found.expiry.Sub(now) < warningTime {
			message := fmt.Sprintf("the certificate (%s) is only valid until %s", found.name, zones.Stamp(found.expiry))
			if found.view != "" {
				message = "view " + found.view + ": " + message
			}
			all = append(all, problem.Problem{Kind: problem.CertificateExpires, View: found.view, Message: message})
		}
	}
	return all
}
