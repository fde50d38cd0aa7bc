package charts_test

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns/validation"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

func servicesPage() string { return filepath.Join(stack.Root(), "docs", "backends", "services.md") }

// shownProviders are the values that the page shows for each service.
func shownProviders(t *testing.T, page string) map[string]json.RawMessage {
	t.Helper()
	out := map[string]json.RawMessage{}
	for i, block := range strings.Split(page, "```") {
		code, ok := strings.CutPrefix(block, "yaml\nwebhook:\n  providers:")
		isCode := i%2 == 1 // prose and code alternate
		if !isCode || !ok {
			continue
		}
		var providers map[string]json.RawMessage
		if err := yaml.UnmarshalStrict([]byte(code), &providers); err != nil {
			t.Fatal(err)
		}
		maps.Copy(out, providers)
	}
	return out
}

// The chart must also accept each provider, except aws-sd.
func TestEveryProviderOfExternalDNSIsDocumented(t *testing.T) {
	text, err := os.ReadFile(servicesPage())
	if err != nil {
		t.Fatal(err)
	}
	shown := shownProviders(t, string(text))
	dir := chartDir(t, "webhook")
	for _, name := range externaldns.ProviderNames {
		if name == externaldns.ProviderWebhook {
			continue
		}
		if shown[name] == nil && !strings.Contains(string(text), "`"+name+"`") {
			t.Errorf("%s does not mention %s", servicesPage(), name)
		}
		_, err := manifest(t, dir, "testdata/webhook/least.yaml", "--set-json", "providers."+name+"={}")
		accepted := err == nil
		wantAccepted := name != externaldns.ProviderAWSSD
		if accepted != wantAccepted {
			t.Errorf("the chart accepts %s: %v, %v", name, accepted, err)
		}
	}
}

// external-dns must know the flags and variables, and the webhook must be configured to use the provider.
func TestDocumentedProviderValuesAreValid(t *testing.T) {
	text, err := os.ReadFile(servicesPage())
	if err != nil {
		t.Fatal(err)
	}
	dir := chartDir(t, "webhook")
	known := upstreamTexts(t)
	for name, lines := range shownProviders(t, string(text)) {
		r := render(t, dir, "testdata/webhook/least.yaml", "--set-json", "providers."+name+"="+string(lines),
			"--set-json",
			`config.views=[{"name":"public","zones":["example.org"],"backend":{"chain":{"provider":"`+name+`"}},"rules":[{"action":"keep"}]}]`)
		configYAML := get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"]
		if !strings.Contains(configYAML, "provider: "+name+"\n") {
			t.Errorf("%s: the webhook does not use the provider:\n%s", name, configYAML)
		}

		c := container(t, get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template.Spec, "provider-"+name)
		if !slices.Contains(externaldns.ProviderNames, name) { // the provider is not a part of external-dns
			continue
		}
		if c.Args[0] == "serve-pihole" { // it has a flag of its own, and passes the others to external-dns
			c.Args = slices.Replace(c.Args, 0, 2, "--webhook-server", "--provider=pihole", "--source=fake", "--policy=sync")
		}
		config := externaldns.NewConfig()
		if err := config.ParseFlags(c.Args); err != nil {
			t.Errorf("%s: external-dns cannot parse %q: %v", name, c.Args, err)
		} else if err := validation.ValidateConfig(config); err != nil {
			t.Errorf("%s: external-dns refuses %q: %v", name, c.Args, err)
		}

		for _, e := range c.Env {
			flag := strings.ReplaceAll(strings.ToLower(strings.TrimPrefix(e.Name, "EXTERNAL_DNS_")), "_", "-")
			if !bytes.Contains(known, []byte(e.Name)) && !bytes.Contains(known, []byte(`"`+flag+`"`)) {
				t.Errorf("%s: external-dns has no variable %s", name, e.Name)
			}
		}
	}
}

// upstreamTexts is where external-dns names its variables: its flags, its providers, and its manual for those that a service's own
// library reads.
func upstreamTexts(t *testing.T) []byte {
	t.Helper()
	var all bytes.Buffer
	module := os.DirFS(filepath.Join(upstreamChart(t), "..", ".."))
	for _, below := range []string{"pkg/apis/externaldns", "provider", "docs/tutorials"} {
		err := fs.WalkDir(module, below, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			text, err := fs.ReadFile(module, path)
			all.Write(text)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return all.Bytes()
}
