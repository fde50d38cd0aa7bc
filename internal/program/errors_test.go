package program_test

import (
	"strings"
	"testing"

	"github.com/spokedns/spokedns/internal/program"
)

func TestPrintErrorShortensLongLines(t *testing.T) {
	var b strings.Builder
	program.PrintError(&b, "webhook", "a.yaml: "+strings.Repeat("ö", 50_000)+"\nwant YAML")
	first, rest, _ := strings.Cut(b.String(), "\n")
	const maxLength = 2000 + 10 // the limit for a line, with a margin
	shortened := len(first) <= maxLength && strings.HasPrefix(first, "webhook: a.yaml: öö") && strings.HasSuffix(first, "ö…")
	if !shortened || rest != "want YAML\n" {
		t.Errorf("%d bytes %.50q, then %q", len(first), first, rest)
	}
}

func TestPrintErrorOnlyKeepsLineBreaksOfAllControlCharacters(t *testing.T) {
	var b strings.Builder
	program.PrintError(&b, "webhook", "a\x1b[2J\rb\n  ^")
	if want := "webhook: a [2J b\n  ^\n"; b.String() != want {
		t.Errorf("got %q, want %q", &b, want)
	}
}
