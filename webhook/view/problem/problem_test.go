package problem_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/view/problem"
)

func TestNotesNameEachProblemOnce(t *testing.T) {
	all := []problem.Problem{
		{Kind: problem.NamesHeld, View: "public", Message: "counted"},
		{Kind: problem.DeletionsRefused, View: "public", Message: "blocked"},
		{Kind: problem.Throttled, View: "public", Message: "throttled"},
	}
	for i := range 10 {
		zone := fmt.Sprint("z", i)
		all = append(all,
			problem.Problem{Kind: problem.ZoneUnreadable, View: "internal", Zone: zone, Message: "down"},
			problem.Problem{Kind: problem.AccessDenied, View: "public", Zone: zone, Message: zone})
	}
	want := []string{"z0", "z1", "z2 (and 7 more of this kind)", "down", "throttled"}
	if got := problem.Notes(problem.Sorted(all)); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEachKindHasAnAlertOrTheReasonForNone(t *testing.T) {
	chart, err := os.ReadFile("../../../charts/webhook/alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	rules := map[string]string{}
	for _, rule := range strings.Split(string(chart), "- alert: ")[1:] {
		rules[strings.Fields(rule)[0]] = rule
	}
	unused := maps.Clone(rules)
	for _, kind := range problem.Kinds() {
		d := kind.Definition()
		delete(unused, d.Alert)
		switch {
		case d.Meaning == "" || d.Check == "" || (d.Alert == "") == (d.WhyNoAlert == ""):
			t.Errorf("the row is incomplete: %+v", d)
		case d.Alert != "" && rules[d.Alert] == "":
			t.Errorf("%s: the chart has no alert %s", kind, d.Alert)
		case kind.StopsChanges() && !strings.Contains(rules[d.Alert], "severity: critical"):
			t.Errorf("%s stops changes, and has no critical alert", kind)
		case d.Severity == problem.Warning && strings.Contains(rules[d.Alert], "severity: critical"):
			t.Errorf("%s has a critical alert, and doctor only warns", kind)
		}
	}
	if got := slices.Sorted(maps.Keys(unused)); !slices.Equal(got, []string{"SpokednsSoftErrors"}) { // it reads a metric of external-dns
		t.Errorf("these alerts have no kind: %q", got)
	}
}
