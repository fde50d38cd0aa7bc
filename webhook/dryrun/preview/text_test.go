package preview_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/status"
)

func output(t *testing.T, p *preview.Plan, format string, all bool) string {
	t.Helper()
	var out strings.Builder
	if err := p.Write(&out, format, all); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestDroppedNamesAreCounted(t *testing.T) {
	for name, c := range map[string]struct {
		assumed, inNoView  string
		all                bool
		dropped, wantLines int
	}{
		"a cluster":            {dropped: 2},
		"a cluster with --all": {all: true, dropped: 101, wantLines: 101},
		"a few manifests":      {assumed: "10.0.0.1", dropped: 10, wantLines: 10},
		"many manifests":       {assumed: "10.0.0.1", dropped: 11},
		"problems":             {inNoView: "it is in no view", dropped: 11, wantLines: 11},
	} {
		p := &preview.Plan{Assumed: c.assumed, Views: []preview.View{{Name: "public"}}}
		for range c.dropped {
			p.Views[0].Names = append(p.Views[0].Names, preview.Name{Action: preview.Drop, Decision: "drop by rule 2", InNoView: c.inNoView})
		}
		text := output(t, p, "text", c.all)
		isCounted := strings.Contains(text, fmt.Sprintf("    %d names excluded by a rule", c.dropped))
		if strings.Count(text, "drop by") != c.wantLines || isCounted != (c.wantLines == 0) {
			t.Errorf("%s: want %d lines, or else a count:\n%s", name, c.wantLines, text)
		}
		if got := strings.Count(output(t, p, "json", c.all), "drop by"); got != c.dropped {
			t.Errorf("%s: JSON has %d names, want all", name, got)
		}
	}
}

func TestOnlyChangedSplitNamesOfAClusterGetANote(t *testing.T) {
	for action, want := range map[preview.Action]int{preview.Create: 1, preview.Change: 1, preview.ChangeOwnership: 0, preview.Keep: 0} {
		v := &preview.View{Names: []preview.Name{{Action: action, Dropped: []string{"ingress/a/b"}, After: []status.Record{{Type: "A"}}}}}
		if notes := new(preview.Plan).PublishedDespiteDrop(v); len(notes) != want {
			t.Errorf("%s: got %q, want %d notes", action, notes, want)
		}
	}
}

// planQuoting returns a plan that has a text wherever its input can appear.
func planQuoting(text string) *preview.Plan {
	list := []string{text}
	return &preview.Plan{Notes: list, Warnings: list, Errors: list, Views: []preview.View{{Zones: list, Names: []preview.Name{
		{Host: text, Action: preview.Create, Why: text, After: []status.Record{{Type: "TXT", Values: list}}},
		{Host: "www", Action: preview.Create, Decision: "keep", After: []status.Record{{Type: "A", Values: []string{"10.0.0.1"}}}},
	}}}}
}

func TestOutputHasNoControlCharacters(t *testing.T) {
	const controls = "\x1b\r\t\a\u009b\u202e"
	for _, format := range []string{"text", "markdown"} {
		text := output(t, planQuoting(controls+"first\nsecond"), format, withUnchanged)
		if strings.ContainsAny(text, controls) || strings.Contains(text, "\nsecond") || !strings.Contains(text, "first second") {
			t.Errorf("%s: got %q", format, text)
		}
	}
}

func TestHugeValuesAreShortened(t *testing.T) {
	huge := strings.Repeat("ü", 60_000)
	text := output(t, planQuoting(huge), "text", withUnchanged)
	if len(text) > len(huge)/10 || !strings.Contains(text, "ü … (59880 more characters) … ü") {
		t.Errorf("got %d bytes, want a short plan that says what it omits", len(text))
	}
	if want := "  + www  10.0.0.1  keep\n"; !strings.Contains(text, want) {
		t.Errorf("the plan lacks the short line %q", want)
	}
	if !strings.Contains(output(t, planQuoting(huge), "json", withUnchanged), huge) {
		t.Error("JSON lacks the complete value")
	}
}
