package server

import (
	"log/slog"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/internal/election"
	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/backend/zonefile"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

func TestStandbyWritesOnlyItsLocalViews(t *testing.T) {
	zones := []string{"example.org"}
	public, local := memoryZone(t), memoryZone(t)
	rules, err := policy.New(policy.Config{Views: []policy.View{{Name: "public", Zones: zones}, {Name: "local", Zones: zones}}})
	if err != nil {
		t.Fatal(err)
	}
	log := slog.New(slog.DiscardHandler)
	provider, err := view.New(view.Config{
		Views:  []view.View{{Name: "public", Zones: zones, Backend: public}, {Name: "local", Zones: zones, Backend: local, Local: true}},
		Policy: rules, Registry: ownership.New(ownership.Config{Registry: "noop"}), Log: log, Metrics: view.NewMetrics(prometheus.NewRegistry()),
	})
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{sites: newSites(nil, nil, nil)}
	s.views.Store(new(view.Switch))
	s.Current().Replace(provider)
	s.leadership.useElection(election.Config{Leases: &leaseClient{leaseServer: &leaseServer{}}, Name: "a", Identity: "a", Log: log}, nil, nil)
	standby := view.Whole{InParts: leaderOnly{s}}
	www := []*endpoint.Endpoint{endpoint.NewEndpoint("www.example.org", "A", "10.0.0.1")}

	if _, err := standby.Adjust(t.Context(), www); !alreadyLogged(err) {
		t.Errorf("without a local view: got %v, want the error of a standby replica", err)
	}

	s.file.Store(&config.File{Views: []config.View{{Backend: config.Section{Settings: &zonefile.Config{LocalServer: "ns.*"}}}}})
	leaderOnly{s}.await(t.Context())
	desired, err := standby.Adjust(t.Context(), www)
	if err != nil {
		t.Fatal(err)
	}
	if err := standby.Apply(t.Context(), &plan.Changes{Create: desired}); err != nil {
		t.Fatal(err)
	}
	for zone, want := range map[*memory.Backend]int{public: 0, local: 1} {
		if got, err := zone.List(t.Context(), "example.org"); len(got) != want || err != nil {
			t.Errorf("got %v, %v; want %d records", got, err, want)
		}
	}
}
