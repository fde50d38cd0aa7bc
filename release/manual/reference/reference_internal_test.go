package reference

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestHelpIsSplitIntoItsParts(t *testing.T) {
	got := parseHelp(`Usage: tool <command> [flags]

Do the work.

    tool run \
        --zone=example.org

Flags:
  -h, --help    Print this.

      --a-long-flag=NAME,...
                Its meaning, with
                --another flag. [LONG]

Commands:
  run --zone=ZONE [flags]
    Run it.
`)
	want := help{
		usage:       "tool <command> [flags]",
		paragraphs:  []string{"Do the work.", "    tool run \\\n        --zone=example.org"},
		flags:       []flag{{"-h, --help", "Print this."}, {"--a-long-flag=NAME,...", "Its meaning, with --another flag. [LONG]"}},
		subcommands: []string{"run"},
	}
	if diff := cmp.Diff(want, got, cmp.AllowUnexported(help{}, flag{})); diff != "" {
		t.Error(diff)
	}
}

func TestProseKeepsSpecialCharacters(t *testing.T) {
	got := prose("<name> or * with --zone=example.org. See `a*`, https://HOST/PATH.")
	if want := "\\<name> or \\* with `--zone=example.org`. See `a*`, `https://HOST/PATH`."; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestANewListNeedsMarkers(t *testing.T) {
	if _, err := withLists("# Objects\n", map[string]string{"DNSView": "fields"}); err == nil || !strings.Contains(err.Error(), "DNSView") {
		t.Errorf("got %v, want an error that names the list", err)
	}
}
