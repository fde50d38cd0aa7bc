package edgetest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/manual"
)

// Example is the text of a code block of the manual.
type Example struct {
	t    *testing.T
	Text string
}

// Shown returns the first code block that follows a heading of a page, and contains a text.
func Shown(t *testing.T, page, heading, text string) Example {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(stack.Root(), page))
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(content), "# "+heading+"\n")
	section, _, _ := strings.Cut(rest, "\n##")
	for _, b := range manual.Blocks(section) {
		if strings.Contains(b.Text, text) {
			return Example{t, b.Text}
		}
	}
	t.Fatalf("%s has no section %q with a code block that contains %q", page, heading, text)
	return Example{}
}

// Value returns the value of a YAML example at a path, whose keys are separated by dots.
func Value[T any](e Example, path string) T {
	e.t.Helper()
	var value any
	if err := yaml.Unmarshal([]byte(e.Text), &value); err != nil {
		e.t.Fatal(err)
	}
	for key := range strings.SplitSeq(path, ".") {
		mapping, _ := value.(map[string]any)
		value = mapping[key]
	}
	typed, ok := value.(T)
	if !ok {
		e.t.Fatalf("%s is %v, want a %T, in:\n%s", path, value, typed, e.Text)
	}
	return typed
}

// Rules are the rules of a view, as decoded from YAML.
type Rules = []any

// UsualNames returns the value of publish that the manual recommends.
func UsualNames(t *testing.T) []any {
	t.Helper()
	return Value[[]any](Shown(t, "docs/policy.md", "The usual public names", "publish:"), "webhook.publish")
}
