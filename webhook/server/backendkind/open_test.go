package backendkind

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/etcd"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// closable counts how often it is closed. Its other methods must not be called.
type closable struct {
	backend.Backend
	closed int
	err    error
}

func (c *closable) Close() error {
	c.closed++
	return c.err
}

// Without these methods, two views could publish into the same zone and delete each other's records, and the demo would accept everything.
func TestEveryKindHasPlacesAndLimits(t *testing.T) {
	for kind, newSettings := range All() {
		settings := newSettings()
		if _, ok := settings.(interface{ Places() []string }); !ok {
			t.Errorf("the settings of %s have no method Places", kind)
		}
		if _, ok := settings.(interface{ Limits() backend.Limits }); !ok && kind != "memory" {
			t.Errorf("the settings of %s have no method Limits", kind)
		}
	}
}

func memoryView(name string, zones ...string) config.View {
	return config.View{View: policy.View{Name: name, Zones: zones}, Backend: config.Section{Kind: "memory", Settings: new(Memory)}}
}

func TestBackendsSurviveAReload(t *testing.T) {
	log := slog.New(slog.DiscardHandler)
	kept := &closable{}
	gone := &closable{err: errors.New("already gone")}
	inUse := []Opened{{memoryView("a", "a.org"), kept}, {memoryView("b", "b.org"), gone}}

	changed := memoryView("a", "a.org")
	changed.Rules = []policy.Rule{{Action: policy.Drop}}
	reloaded, err := new(Opener).OpenAll([]config.View{changed, memoryView("b", "other.org")},
		inUse, view.NewMetrics(prometheus.NewRegistry()), log)
	if err != nil {
		t.Fatal(err)
	}
	if reloaded[0].Backend != backend.Backend(kept) {
		t.Error("the backend of a view whose rules changed was not kept")
	}
	if reloaded[1].Backend == backend.Backend(gone) {
		t.Error("the backend of a view with other zones was kept")
	}

	Close(inUse, reloaded, log)
	if kept.closed != 0 || gone.closed != 1 {
		t.Errorf("kept was closed %d times, gone %d times; want 0 and 1", kept.closed, gone.closed)
	}
}

func TestFailedOpenLeavesNothingOpen(t *testing.T) {
	kept := &closable{}
	inUse := []Opened{{memoryView("a", "a.org"), kept}}
	bad := config.View{View: policy.View{Name: "b"}, Backend: config.Section{Kind: "etcd", Settings: new(etcd.Config)}}
	_, err := new(Opener).OpenAll([]config.View{memoryView("a", "a.org"), bad}, inUse,
		view.NewMetrics(prometheus.NewRegistry()), slog.New(slog.DiscardHandler))
	if err == nil || !strings.Contains(err.Error(), "view b, backend etcd.endpoints: must contain") {
		t.Errorf("got %v, want what is wrong with view b", err)
	}
	if kept.closed != 0 {
		t.Error("a backend in use was closed")
	}
}

func TestEveryKindOpens(t *testing.T) {
	for kind := range All() {
		settings, err := All().New(kind)
		if err != nil {
			t.Fatal(err)
		}
		if s, err := new(Flags).Settings(kind); err != nil || s == nil {
			t.Errorf("%s cannot be chosen without a file: %v", kind, err)
		}
		v := memoryView("v", "example.org")
		v.Backend = config.Section{Kind: kind, Settings: settings}
		if _, err := new(Opener).Open(v, nil, slog.New(slog.DiscardHandler)); err != nil && strings.Contains(err.Error(), "unexpected settings") {
			t.Errorf("%s is not opened: %v", kind, err)
		}
	}
}
