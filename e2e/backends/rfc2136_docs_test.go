package backends_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// documented writes the code block of a language from docs/backends/rfc2136.md to a file, and returns its path.
func documented(t *testing.T, language string) string {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "backends", "rfc2136.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, block, found := strings.Cut(string(page), "```"+language+"\n")
	block, _, closed := strings.Cut(block, "```")
	if !found || !closed {
		t.Fatalf("the page has no block in %s", language)
	}
	path := filepath.Join(t.TempDir(), language+".conf")
	if err := os.WriteFile(path, []byte(block), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// The servers' own checkers must accept the documented configurations.
func TestRFC2136DocumentedServersAreValid(t *testing.T) {
	t.Parallel()
	stack.OnEachBIND(t, func(t *testing.T, v stack.BINDVersion) {
		program, err := v.Program("named-checkconf")
		runChecker(t, err, program, documented(t, "named"))
	})
	t.Run("Knot", func(t *testing.T) {
		program, err := stack.System("knotc", "knot")
		runChecker(t, err, program, "-c", documented(t, "knot"), "conf-check")
	})
}

// runChecker runs a configuration checker. lookupErr is the error from looking up the program.
func runChecker(t *testing.T, lookupErr error, program string, args ...string) {
	t.Helper()
	if lookupErr != nil {
		t.Fatal(lookupErr)
	}
	if out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput(); err != nil {
		t.Errorf("%s: %v\n%s", program, err, out)
	}
}
