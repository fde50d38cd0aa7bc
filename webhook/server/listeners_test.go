package server

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/webhook/config"
)

func TestMetricsPortShowsNamesOnlyWithAPermission(t *testing.T) {
	const host, loopback, pod, metricsPort = "admin.example.org", "127.0.0.1", "10.244.0.5", "127.0.0.1:0"
	pages := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, host) })
	ready := &readyzHandler{
		ready:   func() ([]string, error) { return []string{host + " is refused"}, nil },
		drained: func() error { return errors.New(host + " is not deleted") },
	}
	for _, c := range []struct {
		pagesListen, arrivesAt, path string
		status                       int
		showsHost                    bool
	}{
		{"", loopback, "/names", 200, true},
		{"", loopback, "/readyz", 200, true},
		{"", pod, "/names", 403, false},
		{"", pod, "/replicas/guessed/names", 403, false},
		{"", pod, "FROM-LEASE/names", 200, true},
		{"", pod, "/metrics", 200, false},
		{"", pod, "/healthz", 200, false},
		{"", pod, "/readyz", 200, false},
		{"", pod, "/readyz?require=drained", 503, false},
		{metricsPort, pod, "/names", 200, true},
		{metricsPort, pod, "/readyz?require=drained", 503, true},
		{"localhost:0", pod, "/names", 404, false},
		{"localhost:0", pod, "/readyz", 200, false},
		{"localhost:0", pod, "FROM-LEASE/names", 200, true},
	} {
		settings := config.Server{Listen: "127.0.0.1:0", MetricsListen: metricsPort, PagesListen: c.pagesListen}
		l, err := listen(t.Context(), settings, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.ParseIP(c.arrivesAt)})
		request := httptest.NewRequestWithContext(ctx, http.MethodGet, strings.Replace(c.path, "FROM-LEASE", l.replicaPath, 1), nil)
		response := httptest.NewRecorder()
		l.operationsHandler(prometheus.NewRegistry(), ready, pages).ServeHTTP(response, request)
		if response.Code != c.status || strings.Contains(response.Body.String(), host) != c.showsHost {
			t.Errorf("%+v: got %d %q", c, response.Code, response.Body)
		}
		if err := l.close(); err != nil {
			t.Error(err)
		}
	}
}
