package charts_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/manual/reference"
)

func TestReferencePagesAreCurrent(t *testing.T) {
	pages, err := reference.Pages(t.Context(), stack.Root())
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range pages {
		if diff := cmp.Diff(want, readFile(t, path)); diff != "" {
			t.Errorf("%s is out of date; run make generate:\n%s", path, diff)
		}
	}
}

// The list is generated without Helm, so this compares it with the rendered charts.
func TestListOfAlertsHasTheirSeverities(t *testing.T) {
	list := runbooks(t)["README"]
	for _, chart := range alertCharts() {
		for _, a := range alerts(t, chart) {
			if want := "(" + a.Alert + ".md) | " + a.Labels["severity"] + " |"; !strings.Contains(list, want) {
				t.Errorf("the list of alerts lacks %s", want)
			}
		}
	}
}
