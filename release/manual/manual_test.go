package manual_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/release/manual"
)

// fenced lets the tests write fences as three apostrophes.
func fenced(page string) string { return strings.ReplaceAll(page, "'''", "```") }

func TestFilesAreCopiedIntoTheirBlocks(t *testing.T) {
	checkout := fstest.MapFS{"a.yaml": {Data: []byte("a: 1\n\nb: 2\n")}}
	page := fenced("'''yaml file a.yaml\n'''\n\n'''yaml\nc: 3\n'''\n\n1. Text\n\n   '''yaml file a.yaml\n   old\n   '''\n")
	want := fenced("'''yaml file a.yaml\na: 1\n\nb: 2\n'''\n\n'''yaml\nc: 3\n'''\n\n" +
		"1. Text\n\n   '''yaml file a.yaml\n   a: 1\n\n   b: 2\n   '''\n")
	got, err := manual.WithFiles(checkout, page)
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Error(err, diff)
	}
	if _, err := manual.WithFiles(checkout, fenced("'''yaml file b.yaml\n'''\n")); err == nil {
		t.Error("want an error for a missing file")
	}
}

func TestStepsOfAConsoleBlock(t *testing.T) {
	block := manual.Blocks(fenced("'''console run\n$ one \\\n    --flag\nfirst\nsecond\n$ two\n'''\n"))[0]
	want := []manual.Step{{Command: "one \\\n    --flag\n", Output: "first\nsecond\n"}, {Command: "two\n"}}
	if diff := cmp.Diff(want, block.Steps()); diff != "" {
		t.Error(diff)
	}
}

func TestShownOutputMatches(t *testing.T) {
	for _, c := range []struct {
		shown, printed string
		want           bool
	}{
		{"", "", true},
		{"", "10.0.0.1\n", false},
		{"10.0.0.1\n", "", false},
		{"10.0.0.1\n", "10.0.0.11\n", false},
		{"10.0.0.1\n", "10.0.0.1\n10.0.0.2\n", false},
		{"NAME  AGE\nweb   …\n", "NAME\tAGE\n\nweb 3s", true},
		{"a …\n", "a b\nc\n", false},
		{"…\nb\n…\n", "b\n", true},
		{"…\nb\n…\n", "a\na\nb\nc\n", true},
		{"…\nb\n…\n", "a\nbb\nc\n", false},
	} {
		if got := (manual.Step{Output: c.shown}).Matches(c.printed); got != c.want {
			t.Errorf("shown %q, printed %q: got %t", c.shown, c.printed, got)
		}
	}
}
