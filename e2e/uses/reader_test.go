package uses_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/manual"
)

// reader follows a tutorial of the manual: it runs the blocks with the directive "run", and compares the outputs that the page shows.
type reader struct {
	*testing.T
	dir, kubeconfig string
	sections        map[string]string // by heading
	followed        map[string]bool   // the headings of sections
}

// newReader returns a reader of a page in docs. The test fails if it omits a section that has commands to run.
func newReader(t *testing.T, page, kubeconfig string) *reader {
	r := &reader{T: t, dir: t.TempDir(), kubeconfig: kubeconfig, sections: map[string]string{}, followed: map[string]bool{}}
	for section := range strings.SplitSeq(r.read("docs/"+page), "\n## ") {
		heading, text, _ := strings.Cut(section, "\n")
		r.sections[heading] = text
	}
	r.write(".variables", "")
	t.Cleanup(func() {
		for heading, text := range r.sections {
			for _, b := range manual.Blocks(text) {
				if b.Directive == "run" && !r.followed[heading] && !t.Failed() {
					t.Errorf("%s: the test does not follow the section %q", page, heading)
				}
			}
		}
	})
	return r
}

// read returns a file of the checkout.
func (r *reader) read(path string) string {
	r.Helper()
	text, err := os.ReadFile(filepath.Join(stack.Root(), path))
	r.must(err)
	return string(text)
}

// write saves a file in the directory in which the commands run.
func (r *reader) write(path, text string) {
	r.Helper()
	path = filepath.Join(r.dir, path)
	r.must(os.MkdirAll(filepath.Dir(path), 0o700))
	r.must(os.WriteFile(path, []byte(text), 0o600))
}

// follow runs the commands of a section. replacements are pairs of a text in the commands and what this environment requires instead.
func (r *reader) follow(heading string, replacements ...string) {
	r.Helper()
	text, found := r.sections[heading]
	if !found {
		r.Fatalf("the page has no section %q", heading)
	}
	r.followed[heading] = true
	adapted := strings.NewReplacer(replacements...).Replace
	for _, b := range manual.Blocks(text) {
		switch {
		case b.Directive == "save":
			r.write(b.Argument, b.Text)
		case b.Directive == "run" && b.Language == "sh":
			_, err := r.shell(r.Context(), adapted(b.Text))
			r.must(err)
		case b.Directive == "run":
			for _, step := range b.Steps() {
				step.Command = adapted(step.Command)
				r.expect(step)
			}
		}
	}
}

// expect runs a command, and compares its output. A command that only reads is repeated until it prints what the page shows.
func (r *reader) expect(step manual.Step) {
	r.Helper()
	if strings.HasPrefix(step.Command, "dig ") && !strings.Contains(step.Command, " -p ") {
		r.Fatalf("the test must replace the example's server with its own: %s", step.Command)
	}
	var printed string
	check := func(ctx context.Context) (err error) {
		if printed, err = r.shell(ctx, step.Command); err == nil && !step.Matches(printed) {
			err = fmt.Errorf("$ %s%sThe page shows:\n%s", step.Command, printed, step.Output)
		}
		return err
	}
	if onlyReads := regexp.MustCompile(`\b(get|dig) `).MatchString(step.Command); !onlyReads {
		r.must(check(r.Context()))
		return
	}
	r.must(stack.Eventually(r.Context(), waitTimeout, check))
	r.Logf("$ %s%s", step.Command, printed)
}

// shell runs commands, and returns their standard output. Variables keep their values from one call to the next, as in a terminal.
func (r *reader) shell(ctx context.Context, commands string) (string, error) {
	const load, save = ". ./.variables\n", "\nexport -p | sed -n '/^declare -x [a-z]/p' >.variables" // the shell's own are upper case
	cmd := exec.CommandContext(ctx, "bash", "-aeuo", "pipefail", "-c", load+commands+save)
	cmd.Dir = r.dir
	path := filepath.Join(stack.Root(), ".tools") + ":" + os.Getenv("PATH")
	cmd.Env = []string{"HOME=" + r.dir, "KUBECONFIG=" + r.kubeconfig, "PATH=" + path, stack.RareGC}
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s%s", commands, err, out, &stderr)
	}
	return string(out), nil
}

func (r *reader) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}
