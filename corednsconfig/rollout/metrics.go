package rollout

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	corev1 "k8s.io/api/core/v1"
)

// metrics are CoreDNS's metrics about its configuration.
type metrics struct {
	// Hash of the last file that CoreDNS has read, "sha512:…", even if the file was rejected; empty before the first reload.
	Hash string
	// Failed is the number of rejected reloads since the start. Files that cannot be parsed are not counted.
	Failed float64
	// Zones with a forward plugin, if their server block also has a prometheus plugin: "openmcp.cluster.".
	Zones map[string]bool
}

const (
	maxMetricsBytes = 8 << 20
	maxQuotedBytes  = 200 // how much of an error response is reported
)

func readMetrics(ctx context.Context, a *access, pod *corev1.Pod, port int) (*metrics, error) {
	ctx, cancel := context.WithTimeout(ctx, a.timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://pod/metrics", nil)
	if err != nil {
		return nil, err
	}
	toPod := http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) {
		return a.dial(ctx, pod, port) // the transport's own context may end later than the request
	}}
	resp, err := toPod.RoundTrip(req)
	if err != nil {
		return nil, fmt.Errorf("metrics of pod %s/%s: %w", pod.Namespace, pod.Name, err)
	}
	defer resp.Body.Close()

	body, err := io.ReadAll(io.LimitReader(resp.Body, maxMetricsBytes))
	if err == nil && resp.StatusCode != http.StatusOK {
		beginning := string(body[:min(len(body), maxQuotedBytes)])
		err = fmt.Errorf("%s: %s", resp.Status, strings.TrimSpace(beginning))
	}
	if err != nil {
		return nil, fmt.Errorf("metrics of pod %s/%s: %w", pod.Namespace, pod.Name, err)
	}
	return parseMetrics(bytes.NewReader(body))
}

func parseMetrics(r io.Reader) (*metrics, error) {
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(r)
	if err != nil {
		return nil, fmt.Errorf("metrics of CoreDNS: %w", err)
	}

	parsed := &metrics{Zones: map[string]bool{}}
	eachActiveSeries := func(name string, take func(labels map[string]string)) {
		for _, m := range families[name].GetMetric() {
			labels := map[string]string{}
			for _, l := range m.GetLabel() {
				labels[l.GetName()] = l.GetValue()
			}
			if m.GetGauge().GetValue() == 1 {
				take(labels)
			}
		}
	}

	eachActiveSeries("coredns_reload_version_info", func(labels map[string]string) { parsed.Hash = labels["hash"] + ":" + labels["value"] })
	eachActiveSeries("coredns_plugin_enabled", func(labels map[string]string) {
		if labels["name"] == "forward" {
			parsed.Zones[labels["zone"]] = true
		}
	})
	for _, m := range families["coredns_reload_failed_total"].GetMetric() {
		parsed.Failed += m.GetCounter().GetValue()
	}
	return parsed, nil
}
