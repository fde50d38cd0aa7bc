package edittest_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/spokedns/spokedns/internal/edittest"
)

type fields = map[string]any

func servers() edittest.Setup {
	return edittest.Setup{
		{Kind: "Server", Name: "a", Fields: fields{"address": "127.0.0.1:53", "labels": fields{"site": "north"}, "zones": []any{"example.org"}}},
		{Kind: "Server", Name: "b", Fields: fields{"address": "127.0.0.2"}},
	}
}

func TestEachOperationIsGenerated(t *testing.T) {
	var names []string
	operations := map[edittest.Operation]bool{}
	for _, e := range edittest.Generate(servers(), 1) {
		names = append(names, e.String())
		operations[e.Operation] = true
	}

	for _, want := range []string{
		"Server a remove zones[0]", "Server a remove labels.site", "Server a from sibling address=127.0.0.2",
		"Server a respell address=127.0.0.1",
		"Server b respell address=127.0.0.2:53", "Server a respell zones[0]=EXAMPLE.ORG", "Server a respell zones[0]=example.org.",
		"Server b rename in two steps=b-new", "restore [1 0]",
	} {
		if !slices.Contains(names, want) {
			t.Errorf("%q is not among %q", want, names)
		}
	}
	if len(operations) != 9 {
		t.Errorf("the operations are %v, want all nine", operations)
	}
}

func TestEditsChangeACopyOfTheSetup(t *testing.T) {
	for seed := range uint64(50) {
		setup := servers()
		edits := edittest.Generate(setup, seed)
		if !reflect.DeepEqual(setup, servers()) || !reflect.DeepEqual(edits, edittest.Generate(setup, seed)) {
			t.Fatalf("seed %d modifies the setup, or has two results", seed)
		}
		for _, e := range edits {
			if reflect.DeepEqual(e.Steps[0], setup) {
				t.Errorf("seed %d: %s changes nothing", seed, e)
			}
		}
	}
}

func TestUneditedListsTheFieldsThatTheSetupLacks(t *testing.T) {
	type server struct {
		Address string   `json:"address"`
		Zones   []string `yaml:"zones,omitempty"`
		Key     *string  `json:"key"`
	}
	if got := edittest.Unedited(servers(), "Server", "", reflect.TypeFor[server]()); !slices.Equal(got, []string{"key"}) {
		t.Errorf("got %q, want key", got)
	}
}
