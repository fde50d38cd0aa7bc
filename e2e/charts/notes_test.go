package charts_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/spokedns/spokedns/e2e/stack"
)

// notes runs helm install and returns the notes that it prints.
func notes(t *testing.T, args ...string) string {
	t.Helper()
	out, err := helm(t, append([]string{"install"}, args...)...)
	if err != nil {
		t.Fatal(err)
	}
	_, output, _ := strings.Cut(out, "\nNOTES:")
	return output
}

// commandsIn returns the indented commands in the notes.
func commandsIn(output string) (lines []string) {
	for line := range strings.Lines(output) {
		if line, indented := strings.CutPrefix(line, "  "); indented {
			lines = append(lines, strings.TrimSpace(line))
		}
	}
	return lines
}

// A credential in the values is also stored in a ConfigMap.
func TestNotesWarnOfCredentialsInTheValues(t *testing.T) {
	warnings := func(backend string) (lines []string) {
		output := notes(t, "edge", chartDir(t, "webhook"), "--namespace", namespace, "--dry-run=client",
			"--values", "testdata/webhook/least.yaml",
			"--set-json", `config.views=[{"name":"public","zones":["example.org"],"backend":`+backend+`}]`)
		for line := range strings.Lines(output) {
			if rest, isWarning := strings.CutPrefix(line, "WARNING: "); isWarning {
				setting := strings.Fields(rest)[0]
				lines = append(lines, setting)
			}
		}
		return lines
	}
	for backend, want := range map[string][]string{
		`{"rfc2136":{"servers":["192.0.2.53"],"tsig":{"name":"k","secret":"c2VjcmV0"}}}`: {
			"config.views[0].backend.rfc2136.tsig.secret",
		},
		`{"gandi":{"personalAccessToken":"t"}}`: {
			"config.views[0].backend.gandi.personalAccessToken",
		},
		`{"rfc2136":{"servers":["192.0.2.53"],"tsig":{"name":"k","secretFile":"/etc/tsig/secret"}}}`: nil,
		`{"azuredns":null}`: nil,
	} {
		if diff := cmp.Diff(want, warnings(backend)); diff != "" {
			t.Errorf("%s: -want +got\n%s", backend, diff)
		}
	}
}

// The notes have one command for each missing CRD bundle. The last command restarts the pod, to skip its back-off.
func TestNotesShowHowToInstallMissingCRDs(t *testing.T) {
	gateway, err := stack.GatewayAPICRDs("standard")
	if err != nil {
		t.Fatal(err)
	}
	_, version, _ := strings.Cut(gateway, "gateway-api@")
	version, _, _ = strings.Cut(version, "/")
	apply := func(what string) string { return "kubectl apply --server-side -f " + what }
	bundle := func(channel string) string {
		return apply("https://github.com/kubernetes-sigs/gateway-api/releases/download/" + version + "/" + channel + "-install.yaml")
	}
	externalDNS := func(name string) string {
		return apply("https://raw.githubusercontent.com/kubernetes-sigs/external-dns/v0.24.0/config/crd/standard/" + name)
	}

	// nil stands for no warning, and an empty list for a warning without a command that installs CRDs.
	for set, want := range map[string][]string{
		"externalDNS.sources={ingress,service}":                     nil,
		"externalDNS.sources={gateway-httproute,gateway-grpcroute}": {bundle("standard")},
		"externalDNS.sources={gateway-httproute,gateway-udproute}":  {bundle("experimental")},
		"externalDNS.sources={crd}":                                 {externalDNS("dnsendpoints.externaldns.k8s.io.yaml")},
		"externalDNS.sources={istio-gateway}":                       {},
		"externalDNS.registry=crd":                                  {externalDNS("dnsrecords.externaldns.k8s.io.yaml")},
		"config.views[0].zonesFrom.selector.matchLabels.a=b":        {apply("charts/zonecontroller/crds")},
	} {
		output := notes(t, "edge", chartDir(t, "webhook"), "--namespace", namespace,
			"--dry-run=client", "--values", "testdata/webhook/least.yaml", "--set", set)
		_, warning, warned := strings.Cut(output, "WARNING: ")
		wantWarning := want != nil
		if warned != wantWarning {
			t.Errorf("%s: warned %t:\n%s", set, warned, output)
		}
		if wantWarning {
			want = append(want, "kubectl -n dns rollout restart deploy/edge-webhook",
				"kubectl -n dns exec deploy/edge-webhook -c webhook -- /spokedns doctor")
		}
		if diff := cmp.Diff(want, commandsIn(warning)); diff != "" {
			t.Errorf("%s: -want +got\n%s", set, diff)
		}
	}

	page, err := os.ReadFile(filepath.Join(stack.Root(), "docs", "install.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{bundle("standard"), externalDNS("dnsendpoints.externaldns.k8s.io.yaml")} {
		if !strings.Contains(string(page), "\n"+line+"\n") {
			t.Errorf("docs/install.md does not show %s", line)
		}
	}
}
