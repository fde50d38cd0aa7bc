package cli

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"
)

const testVersion = "v1.2.3"

// runCommand runs a command that exits by itself, and returns its standard output.
func runCommand(t *testing.T, args ...string) (answer string, err error) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	err = run(context.Background(), testVersion, args, nil, &stdout, &stderr)
	return stdout.String(), err
}

// configFile writes a configuration file and returns its path.
func configFile(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestCheck(t *testing.T) {
	got, err := runCommand(t, "--check", "--config="+configFile(t, hub("203.0.113.10")))
	if err != nil || !strings.Contains(got, "view public publishes example.org to memory") {
		t.Errorf("%v\n%s", err, got)
	}
}

func TestHelpAndVersion(t *testing.T) {
	for _, c := range []struct {
		args []string
		want string // words that the help must contain; a word with the prefix ! must be absent
	}{
		{[]string{"--help"}, "--config=FILE --help=GROUP !--etcd-endpoints"},
		{[]string{"--help=all"}, "--config=FILE [CUSTOM_IP] (default [METRICS_LISTEN] [BACKEND, [ETCD_ENDPOINTS]"},
		{[]string{"help"}, "--config=FILE --help=GROUP !--etcd-endpoints"},
		{[]string{"plan", "--help"}, "--file=PATH --config=FILE --context=NAME !restart !--custom-ip !--etcd-endpoints"},
		{[]string{"help", "demo"}, "--once !--custom-ip"},
		{[]string{"help", "takeover"}, "--from-owner !--custom-ip"},
		{[]string{"help", "explain"}, "--wait"},
	} {
		help, err := runCommand(t, c.args...)
		if err != nil {
			t.Fatal(err)
		}
		for want := range strings.FieldsSeq(c.want) {
			if unwanted, mustBeAbsent := strings.CutPrefix(want, "!"); mustBeAbsent {
				if strings.Contains(help, unwanted) {
					t.Errorf("%v: want no %s:\n%s", c.args, unwanted, help)
				}
			} else if !strings.Contains(help, want) {
				t.Errorf("%v: want %s:\n%s", c.args, want, help)
			}
		}
		for line := range strings.Lines(help) {
			if utf8.RuneCountInString(strings.TrimRight(line, "\n")) > 80 {
				t.Errorf("%v: longer than 80 columns: %s", c.args, line)
			}
		}
	}

	for _, command := range []string{"--version", "version"} {
		printed, err := runCommand(t, command)
		if err != nil || strings.TrimSpace(printed) != testVersion {
			t.Errorf("%s: %q, %v; want %q", command, printed, err, testVersion)
		}
	}
	if _, err := runCommand(t, "plna"); err == nil || err.Error() != `"plna" is not a command; did you mean plan?` {
		t.Errorf("plna: %v", err)
	}
}
