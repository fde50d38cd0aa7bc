// Package scripts_test tests the scripts of the Makefile.
package scripts_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const faultyTests = `package a

import ("os"; "testing"; "time")

var hasRun bool

func TestFirst(t *testing.T)  { hasRun = true }
func TestSecond(t *testing.T) { if !hasRun && os.Getenv("FAULT") == "order" { t.Error("wrong order") } }
func TestSeed(t *testing.T)   { t.Run("sub", func(t *testing.T) { if os.Getenv("RAPID_SEED") == os.Getenv("FAULT") { t.Fail() } }) }
func TestPrints(t *testing.T) { if os.Getenv("FAULT") == "print" { print("no line end "); t.Fail() } }
func TestHangs(t *testing.T)  { if os.Getenv("FAULT") == "hang" { time.Sleep(time.Hour) } }
`

func TestAFailureIsListedWithACommandThatRepeatsIt(t *testing.T) {
	scripts, err := filepath.Abs(".")
	if err != nil {
		t.Fatal(err)
	}
	repeat := "-exec=" + filepath.Join(scripts, "repeat-test")
	for name, c := range map[string]struct{ fault, flag, want string }{
		"no failure":    {"none", repeat, ""},
		"the same seed": {"7", "-short", "FAIL ./a: TestSeed\n     RAPID_SEED=7 go test -short -count=1 -run '^(TestSeed)$' ./a\n"},
		"another seed":  {"3", repeat, "FAIL ./a: TestSeed\n     RAPID_SEED=3 go test -count=1 -shuffle=3 ./a\n"},
		"an order":      {"order", repeat, "FAIL ./a: TestSecond\n"},
		"other output":  {"print", "-short", "FAIL ./a: TestPrints\n"},
		"a timeout":     {"hang", "-timeout=2s", "FAIL ./a: TestHangs\n"},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			shell := func(script string, args ...string) (string, error) {
				cmd := exec.CommandContext(t.Context(), "bash", append([]string{"-c", script, "bash"}, args...)...)
				cmd.Dir = root
				cmd.Env = append(os.Environ(), "FAULT="+c.fault, "RAPID_SEED=7", "SEEDS=1 2 3 4 5 6")
				out, err := cmd.CombinedOutput()
				return string(out), err
			}
			const create = `git init -q && go mod init a.example && mkdir a && echo "$1" >a/a_test.go && touch failures`
			if out, err := shell(create, faultyTests); err != nil {
				t.Fatal(out, err)
			}

			out, err := shell(`"$@"`, filepath.Join(scripts, "note-failures"), "failures", c.flag, "./...")
			listed, _ := shell("cat failures")
			if (err == nil) != (c.want == "") || (listed == "") != (c.want == "") || !strings.HasPrefix(listed, c.want) {
				t.Fatalf("the list is %q (%v), want %q; the output is:\n%s", listed, err, c.want, out)
			}
			for line := range strings.Lines(listed) {
				if command, isCommand := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "     "); isCommand {
					if out, err := shell(command + " -timeout=2s"); err == nil || !strings.Contains(out, "FAIL\ta.example/a") {
						t.Errorf("%s does not repeat the failure:\n%s", command, out)
					}
				}
			}
		})
	}
}
