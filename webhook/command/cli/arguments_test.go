package cli

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestCutCommand(t *testing.T) {
	for given, want := range map[string]string{
		"":                                  ": ",
		"doctor --context x":                "doctor: --context x",
		"--context x -n dns doctor --write": "doctor: --context x -n dns --write",
		"--context=x -ndns plan -- --once":  "plan: --context=x -ndns -- --once",
		"-n=dns --kubeconfig k explain a":   "explain: -n=dns --kubeconfig k a",
		"--context demo --namespace plan x": "x: --context demo --namespace plan",
		"--context x help doctor":           "doctor: --context x --help",
		"-n dns version":                    ": --version",
		"--kube-context demo --config plan": ": --kube-context demo --config plan",
		"--kubeconfig k":                    ": --kubeconfig k",
		"--context":                         ": --context",
	} {
		command, flags := cutCommand(strings.Fields(given))
		if got := command + ": " + strings.Join(flags, " "); got != want {
			t.Errorf("%q: got %q, want %q", given, got, want)
		}
	}
}

func TestWithoutArgumentsOnlyAConfigurationStartsTheServer(t *testing.T) {
	t.Setenv("KUBECONFIG", filepath.Join(t.TempDir(), "none"))
	for _, args := range [][]string{nil, {"--context=x", "-n", "dns"}} {
		if text, err := runCommand(t, args...); err != nil || !strings.Contains(text, "spokedns doctor") || strings.Contains(text, "--zone") {
			t.Errorf("%q: %v, want only the commands:\n%s", args, err, text)
		}
	}
	for _, variable := range []string{"CONFIG", "BACKEND"} {
		t.Run(variable, func(t *testing.T) {
			t.Setenv(variable, "missing")
			if text, err := runCommand(t); err == nil || !strings.Contains(err.Error(), "missing") || text != "" {
				t.Errorf("%v, want the server's error:\n%s", err, text)
			}
		})
	}
}

func TestEveryCommandUsesTheContext(t *testing.T) {
	t.Setenv("KUBECONFIG", configFile(t, "{apiVersion: v1, kind: Config}"))
	t.Setenv("KUBE_CONTEXT", "of-variable")
	t.Setenv("CONTEXT", "of-another-program")
	for _, command := range []string{"doctor", "plan", "takeover", "confirm", "explain www.example.org", "convert --like=deployment/a"} {
		for line, want := range map[string]string{
			command:                               "of-variable",
			command + " --context=of-flag":        "of-flag",
			command + " --kube-context of-flag":   "of-flag",
			"--context of-flag -n dns " + command: "of-flag",
		} {
			if _, err := runCommand(t, strings.Fields(line)...); err == nil || !strings.Contains(err.Error(), `"`+want+`" does not exist`) {
				t.Errorf("%s: %v, want an error about the context %s", line, err, want)
			}
		}
	}
}
