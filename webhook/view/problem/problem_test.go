package problem_test

import (
	"fmt"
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

func TestTheManualHasEachKind(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/states.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, kind := range problem.Kinds() {
		if !strings.Contains(string(page), "`"+string(kind)+"`") {
			t.Errorf("docs/reference/states.md lacks %s", kind)
		}
	}
}
