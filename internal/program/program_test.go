package program_test

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/internal/program"
)

type settings struct {
	Zone  string `help:"A zone." env:"DNS_ZONE"`
	Quiet bool   `help:"Say nothing." env:"-"`

	Password string `help:"A password."`

	Run struct {
		Every time.Duration `placeholder:"TIME" default:"1m" help:"How often."`
	} `cmd:"" help:"Run."`

	program.Log `embed:""`
}

func parse(t *testing.T, args ...string) (s settings, out string, done bool, err error) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	p, err := program.Flags{Name: "tool", About: "About it.", Version: "v1", Stdout: &stdout, Stderr: &stderr}.Parser(&s)
	if err != nil {
		t.Fatal(err)
	}
	ctx, err := p.Parse(args)
	done = ctx == nil && err == nil
	return s, stdout.String(), done, err
}

func TestPrecedenceOfFlagsAndVariables(t *testing.T) {
	t.Setenv("DNS_ZONE", "other.example")
	if s, _, _, err := parse(t, "run"); err != nil || s.Zone != "other.example" {
		t.Errorf("%q, %v", s.Zone, err)
	}

	t.Setenv("ZONE", "own.example")
	t.Setenv("EVERY", "3s") // flag of a command
	t.Setenv("QUIET", "true")
	t.Setenv("LOG_LEVEL", "") // many deployments set empty variables
	s, _, _, err := parse(t, "run")
	usesOwnVariables := s.Zone == "own.example" && s.Run.Every == 3*time.Second
	ignoresOthers := !s.Quiet && s.LogLevel == slog.LevelInfo
	if err != nil || !usesOwnVariables || !ignoresOthers {
		t.Errorf("%+v, %v", s, err)
	}

	if s, _, _, err = parse(t, "run", "--zone=flag.example"); err != nil || s.Zone != "flag.example" {
		t.Errorf("%q, %v", s.Zone, err)
	}
}

func TestHelpAndVersion(t *testing.T) {
	_, out, done, err := parse(t, "run", "--help")
	if err != nil || !done {
		t.Fatalf("done %v, %v", done, err)
	}
	for _, want := range []string{"[ZONE, DNS_ZONE]", "Say nothing.\n", "How often (default 1m). [EVERY]", "Print this help and exit."} {
		if !strings.Contains(out, want) {
			t.Errorf("help lacks %q:\n%s", want, out)
		}
	}

	if _, out, done, err = parse(t, "--version"); err != nil || !done || out != "v1\n" {
		t.Errorf("%q, %v, %v", out, done, err)
	}
	if _, _, done, err = parse(t, "--zonk"); err == nil || done || !strings.Contains(err.Error(), "--help lists the flags") {
		t.Errorf("%v, %v", done, err)
	}
}

func TestErrorsHideSecrets(t *testing.T) {
	t.Setenv("EVERY", "https://u:hush@h")
	for _, args := range [][]string{
		{"run"},
		{"run", "--every=https://u:hush@h"},
		{"run", "--password", "-hush"},
		{"run", "--password", "--hush"},
		{"run", "--password", "my", "hush"},
		{"run", "--pasword=hush"},
		{"run", "--pasword", "hush"},
		{"run", "-password=hush"},
	} {
		if _, _, _, err := parse(t, args...); err == nil || strings.Contains(err.Error(), "hush") {
			t.Errorf("%q: %v", args, err)
		}
		t.Setenv("EVERY", "1s") // only the first case has the secret in a variable
	}

	_, _, _, err := parse(t, "run", "--every=soon")
	if err == nil || !strings.Contains(err.Error(), `--every: expected duration but got "soon"`) {
		t.Errorf("%v, want the flag, its value and what is valid", err)
	}
}

func TestVersion(t *testing.T) {
	if got := program.Version("v9"); got != "v9" {
		t.Error(got)
	}
	if program.Version("") == "" {
		t.Error("no version of the source")
	}
}

func TestLogger(t *testing.T) {
	var text, json bytes.Buffer
	program.Log{LogFormat: "text", LogLevel: slog.LevelWarn}.Logger(&text).Info("hidden")
	program.Logger(&json, "json", slog.LevelInfo).Info("seen")
	if text.Len() != 0 || !strings.Contains(json.String(), `"msg":"seen"`) {
		t.Errorf("%q, %q", &text, &json)
	}
}

func TestElectionCheck(t *testing.T) {
	good := program.Election{LeaseDuration: 15 * time.Second, RenewDeadline: 10 * time.Second, RetryPeriod: 2 * time.Second}
	if err := good.Check(); err != nil {
		t.Error(err)
	}
	for flag, change := range map[string]func(*program.Election){
		"--lease-duration: 10ms": func(e *program.Election) {
			*e = program.Election{LeaseDuration: 10 * time.Millisecond, RenewDeadline: 4 * time.Millisecond, RetryPeriod: time.Millisecond}
		},
		"--retry-period: 0s":    func(e *program.Election) { e.RetryPeriod = 0 },
		"--retry-period: 6s":    func(e *program.Election) { e.RetryPeriod = 6 * time.Second },
		"--renew-deadline: 14s": func(e *program.Election) { e.RenewDeadline = 14 * time.Second },
	} {
		e := good
		change(&e)
		if err := e.Check(); err == nil || !strings.Contains(err.Error(), flag) {
			t.Errorf("%s: %v", flag, err)
		}
	}
}

func TestKubernetesConfig(t *testing.T) {
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	home := t.TempDir()
	for _, emptyHome := range []string{"", home} {
		t.Setenv("HOME", emptyHome)
		if _, err := (program.Kubernetes{}).Config("tool/v1"); !errors.Is(err, program.ErrNoCluster) {
			t.Errorf("HOME=%q: %v", emptyHome, err)
		}
	}

	missing := filepath.Join(t.TempDir(), "none")
	if _, err := (program.Kubernetes{Kubeconfig: missing}).Config("tool/v1"); err == nil || !strings.Contains(err.Error(), missing) {
		t.Error(err)
	}

	if err := os.Mkdir(filepath.Join(home, ".kube"), 0o700); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(home, ".kube", "config")
	text := `{"apiVersion":"v1","kind":"Config","current-context":"a",
		"clusters":[{"name":"a","cluster":{"server":"https://a"}},{"name":"b","cluster":{"server":"https://b"}}],
		"contexts":[{"name":"a","context":{"cluster":"a"}},{"name":"b","context":{"cluster":"b"}}]}`
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, given := range []string{file, ""} {
		for context, want := range map[string]string{"": "https://a", "b": "https://b"} {
			cfg, err := program.Kubernetes{Kubeconfig: given, Context: context}.Config("tool/v1")
			if err != nil || cfg.Host != want || cfg.UserAgent != "tool/v1" {
				t.Errorf("%q, %q: %+v, %v", given, context, cfg, err)
			}
		}
	}

	t.Setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
	t.Setenv("KUBERNETES_SERVICE_PORT", "1")
	if cfg, err := (program.Kubernetes{Context: "b"}).Config("tool/v1"); err != nil || cfg.Host != "https://b" {
		t.Errorf("a context in a pod: %+v, %v", cfg, err)
	}

	if ns, err := program.Namespace("dns", "the Lease"); err != nil || ns != "dns" {
		t.Error(ns, err)
	}
	if _, err := program.Namespace("", "the Lease"); err == nil || !strings.Contains(err.Error(), "the namespace of the Lease") {
		t.Error(err)
	}
}
