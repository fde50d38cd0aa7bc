package status

import (
	"testing"

	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
	"github.com/spokedns/spokedns/webhook/view/history"
)

func TestOnlyARestoredRecordCountsAsUndone(t *testing.T) {
	rules, err := policy.New(policy.Config{Views: []policy.View{{Name: "public", Zones: []string{"example.org"}}}})
	if err != nil {
		t.Fatal(err)
	}
	k := &knowledge{Knowledge: &view.Knowledge{Rules: rules}}
	update := func(old, next string) history.Change {
		return history.Change{Type: "A", Old: []string{old}, New: []string{next}}
	}
	for name, tt := range map[string]struct {
		first, second history.Change
		isUndone      bool
	}{
		"a manual edit":                      {update("a", "b"), update("manual", "b"), true},
		"a manual deletion":                  {update("a", "b"), history.Change{Type: "A", New: []string{"b"}}, true},
		"the next address":                   {update("a", "b"), update("b", "c"), false},
		"external-dns repeats our change":    {update("a", "b"), update("a", "b"), false},
		"external-dns has missed an address": {update("a", "b"), update("a", "c"), false},
	} {
		if got := k.undoneEdits([]history.Change{tt.second, tt.first}); (got != nil) != tt.isUndone {
			t.Errorf("%s: %q", name, got)
		}
	}
}
