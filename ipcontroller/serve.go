package main

import (
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/spokedns/spokedns/internal/httpserver"
)

// handler serves the web page, the probes and the metrics. All replicas respond, with the state that they read from the ConfigMap.
func (p *controller) handler() http.Handler {
	endpoints := map[string]http.Handler{
		"/":        p.restricted(p.page),
		"/raw":     p.restricted(p.raw),
		"/metrics": promhttp.HandlerFor(p.registry, promhttp.HandlerOpts{}),
		"/healthz": http.HandlerFunc(healthy),
		"/readyz":  http.HandlerFunc(p.ready),
	}
	mux := http.NewServeMux() // also handles HEAD, and responds to other methods with 405
	for path, handler := range endpoints {
		pattern := path
		if path == "/" {
			pattern = "/{$}" // only this path, not all paths below it
		}
		mux.Handle("GET "+pattern, handler)
	}
	return p.metrics.measured(mux, func(path string) bool { return endpoints[path] != nil })
}

// restricted returns the handler of a page that shows host names, and the addresses of the router and the nodes.
func (p *controller) restricted(page http.HandlerFunc) http.Handler {
	if p.settings.OpenPages {
		return page
	}
	return httpserver.LoopbackOnly(page, "--open-pages, or openPages in the chart")
}

func healthy(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("ok\n")) }

func (p *controller) ready(w http.ResponseWriter, _ *http.Request) {
	if err := p.election.Ready(); err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	_, _ = w.Write([]byte("ok\n"))
}

// measured adds metrics to a handler. Unknown paths and unsupported methods have the label "other", so that clients cannot create
// any number of time series.
func (m *metrics) measured(next http.Handler, known func(path string) bool) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		start := time.Now()
		method, endpoint := "other", "other"
		if r.Method == http.MethodGet || r.Method == http.MethodHead {
			method = r.Method
		}
		if known(r.URL.Path) {
			endpoint = r.URL.Path
		}

		w.Header().Set("Cache-Control", "no-store") // every response shows the current state
		w.Header().Set("X-Content-Type-Options", "nosniff")
		recorder := &statusRecorder{ResponseWriter: w, status: http.StatusOK}
		next.ServeHTTP(recorder, r)

		m.requests.WithLabelValues(method, endpoint, strconv.Itoa(recorder.status)).Inc()
		m.responseTime.WithLabelValues(method, endpoint).Observe(time.Since(start).Seconds())
	})
}

// statusRecorder is a ResponseWriter that stores the status.
type statusRecorder struct {
	http.ResponseWriter
	status int
}

// WriteHeader implements http.ResponseWriter.
func (r *statusRecorder) WriteHeader(status int) {
	r.status = status
	r.ResponseWriter.WriteHeader(status)
}

// Unwrap gives http.ResponseController access to the original ResponseWriter.
func (r *statusRecorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }
