package server

import (
	"log/slog"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// memoryZone returns a backend with the empty zone example.org.
func memoryZone(t *testing.T) *memory.Backend {
	t.Helper()
	zone, err := memory.New(memory.Config{Zones: []string{"example.org"}})
	if err != nil {
		t.Fatal(err)
	}
	return zone
}

// providerFor returns a provider that publishes example.org in a single view, as objects request it. change can change its configuration.
func providerFor(b backend.Backend, change func(*view.Config)) (*view.Provider, error) {
	zones := []string{"example.org"}
	rules, err := policy.New(policy.Config{Views: []policy.View{{Name: "public", Zones: zones}}})
	if err != nil {
		return nil, err
	}
	c := view.Config{
		Views:    []view.View{{Name: "public", Zones: zones, Backend: b, BackendName: "memory"}},
		Policy:   rules,
		Registry: ownership.New(ownership.Config{Registry: "noop"}),
		Log:      slog.New(slog.DiscardHandler),
		Metrics:  view.NewMetrics(prometheus.NewRegistry()),
	}
	change(&c)
	return view.New(c)
}
