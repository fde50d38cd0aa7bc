package server

import (
	"log/slog"
	"testing"

	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// While the webhook waits for a service before it can apply the first configuration, a changed file can be applied. The first configuration
// must not replace it.
func TestFirstConfigurationDoesNotReplaceNewerOne(t *testing.T) {
	configurationFor := func(address string) *config.File {
		text := "views: [{name: public, zones: [example.org], backend: {memory: {}}, rules: [{action: rewrite, target: hub}]}]\n" +
			"targets: {hub: {static: [" + address + "]}}\nkubernetes: {enabled: false}\n"
		f, err := config.Decode("test.yaml", []byte(text), backendkind.All())
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	first, newer := configurationFor("203.0.113.1"), configurationFor("203.0.113.2")
	s, err := New(&commandline.Invocation{}, first, nil, slog.New(slog.DiscardHandler), new(slog.LevelVar))
	if err != nil {
		t.Fatal(err)
	}
	s.background = t.Context()
	t.Cleanup(s.Close)

	if err := s.Use(t.Context(), newer, reuseBackends); err != nil {
		t.Fatal(err)
	}
	if err := s.useIfFirst(t.Context(), first); err != nil {
		t.Error(err)
	}
	if s.Configuration() != newer {
		t.Errorf("the targets in use are %v, want those of the newer configuration", s.Configuration().Targets)
	}
}
