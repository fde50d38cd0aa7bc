package tools_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The nightly jobs divide the targets of `make test-all` among themselves.
func TestNightlyJobsRunAllSuites(t *testing.T) {
	wordsIn := func(file, pattern string) []string {
		content, err := os.ReadFile(filepath.Join("..", "..", file))
		if err != nil {
			t.Fatal(err)
		}
		match := regexp.MustCompile(pattern).FindSubmatch(content)
		if match == nil {
			t.Fatalf("%s has no line that matches %s", file, pattern)
		}
		return regexp.MustCompile(`[\w-]+`).FindAllString(string(match[1]), -1)
	}
	for _, pipeline := range []string{".github/workflows/nightly.yaml", ".gitlab-ci.yml"} {
		nightly := wordsIn(pipeline, `(?is)targets:\s+(\[.*?\])`)
		for _, target := range wordsIn("e2e/suites.mk", `(?m)^ALL_TESTS := (.+)`) {
			if !slices.Contains(nightly, target) {
				t.Errorf("no job of %s runs make %s", pipeline, target)
			}
		}
	}
}

// Without FULL=1, `make test` runs only a sample of the generated cases.
func TestPipelinesRunAllCases(t *testing.T) {
	runsTests := regexp.MustCompile(`(?m)^[^#\n]*(make test|make --keep-going|\$\(ALL_TESTS\)).*`)
	files := []string{".ci/run", ".github/workflows/test.yaml", ".github/workflows/nightly.yaml", ".gitlab-ci.yml", "e2e/suites.mk"}
	for _, file := range files {
		content, err := os.ReadFile(filepath.Join("..", "..", file))
		if err != nil {
			t.Fatal(err)
		}
		commands := runsTests.FindAllString(string(content), -1)
		if len(commands) == 0 || slices.ContainsFunc(commands, func(command string) bool { return !strings.Contains(command, "FULL=1") }) {
			t.Errorf("%s runs the tests with %q, want FULL=1 in each command", file, commands)
		}
	}
}

func TestHelpFitsOnOneScreen(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "make", "-C", filepath.Join("..", ".."), "--no-print-directory", "help").Output()
	const screenLines = 24
	if lines := strings.Count(string(out), "\n"); err != nil || lines > screenLines || !strings.Contains(string(out), "make deploy") {
		t.Errorf("%d lines, %v:\n%s", lines, err, out)
	}
}

func TestAreasAreTheFoldersWithTests(t *testing.T) {
	script, err := filepath.Abs(filepath.Join("..", "scripts", "select-areas"))
	if err != nil {
		t.Fatal(err)
	}
	checkout := t.TempDir()
	const test, fuzz = "func TestA(", "func FuzzA("
	for name, content := range map[string]string{
		".gitignore": "/bin/", "bin/a_test.go": fuzz, "webhook/policy/a_test.go": fuzz, "program/a_test.go": test,
		"e2e/go.mod": "", "e2e/zones/a_test.go": test, "e2e/fleet/central/a_test.go": test, "e2e/fleet/demo/main.go": "",
	} {
		path := filepath.Join(checkout, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.CommandContext(t.Context(), "git", "init", checkout).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	const mustBe = ": must be one of these folders, or a folder with Test functions below them: "
	for args, want := range map[string]string{
		"e2e Test":                            "fleet zones",
		"e2e Test ./zones e2e/fleet/central/": "zones fleet/central",
		"e2e Test zones zone":                 `AREA is "zone"` + mustBe + "fleet zones",
		"e2e Test fleet/demo":                 `AREA is "fleet/demo"` + mustBe + "fleet zones",
		". Test e2e/zones":                    `AREA is "e2e/zones"` + mustBe + "program",
		". Fuzz":                              "webhook",
	} {
		cmd := exec.CommandContext(t.Context(), script, strings.Fields(args)...)
		cmd.Dir = checkout
		out, err := cmd.CombinedOutput()
		if strings.TrimSpace(string(out)) != want || (err != nil) != strings.HasPrefix(want, "AREA") {
			t.Errorf("select-areas %s: %q, %v; want %q", args, out, err, want)
		}
	}
}
