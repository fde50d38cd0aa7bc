package charts_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

// exitChangesPlanned is the exit status of a plan that has changes.
const exitChangesPlanned = 2

// piholeAlone are the values of a release for Pi-hole without ownership records.
const piholeAlone = "testdata/examples/pihole-alone.yaml"

func exampleFile(name string) string {
	return filepath.Join(stack.Root(), "charts", "spokedns", "examples", name+".yaml")
}

// Each variant in the guides is rendered, and planned as the whole release.
func TestTheGuidesLeadToAFirstName(t *testing.T) {
	program := stack.WebhookProgram(t)
	route, err := os.ReadFile(exampleFile("home-lab/route"))
	if err != nil {
		t.Fatal(err)
	}

	dir := chartDir(t, "spokedns")
	azure := exampleFile("hub-and-spoke-azure") + ","
	home := exampleFile("home-lab")
	for values, want := range map[string]struct{ name, address string }{
		azure + exampleFile("environments/azure/development"): {"public-ingress.dev.example.org", "203.0.113.11"},
		azure + exampleFile("environments/azure/staging"):     {"public-ingress.staging.example.org", "203.0.113.12"},
		azure + exampleFile("environments/azure/production"):  {"public-ingress.example.org", "203.0.113.10"},
		home: {"hello.example.org", "93.184.215.14"},
		home + "," + exampleFile("home-lab/adguard"): {"hello.example.org", "93.184.215.14"},
		home + "," + exampleFile("home-lab/unifi"):   {"hello.example.org", "93.184.215.14"},
		piholeAlone: {"hello.example.org", " 10."}, // any address in 10.0.0.0/8
	} {
		t.Run(caseName(values), func(t *testing.T) {
			text, err := manifest(t, dir, values)
			if err != nil {
				t.Fatal(err)
			}
			r := parsed(t, text)
			config := get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"]

			cmd := exec.CommandContext(t.Context(), program, "plan", "--like="+yamlFile(t, text), "--file=-")
			cmd.Stdin = strings.NewReader(objectsFor(r, config) + "---\n" + string(route))
			out, _ := cmd.CombinedOutput() // the exit status is checked below
			planned := func(line string) bool {
				return strings.Contains(line, want.name) && strings.Contains(line, want.address)
			}
			if cmd.ProcessState.ExitCode() != exitChangesPlanned || !slices.ContainsFunc(strings.Split(string(out), "\n"), planned) {
				t.Errorf("want %v:\n%s", want, out)
			}

			// The home lab's variants have an image for the LAN instead of Pi-hole's provider, which the webhook reaches by URL.
			if strings.HasPrefix(values, home+",") {
				if strings.Contains(text, "pihole") {
					t.Errorf("the release still has Pi-hole:\n%s", text)
				}
				lan := container(t, get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template.Spec, "provider-lan")
				port := wordAfter(config, "url: http://127.0.0.1:")
				if !slices.Contains(lan.Env, corev1.EnvVar{Name: "SERVER_PORT", Value: port}) {
					t.Errorf("the second provider listens on another port: %v\n%s", lan.Env, config)
				}
			}
		})
	}
}

// config.views can be a map by name, in which a second values file can change or remove single views.
func TestViewsByNameRenderLikeAList(t *testing.T) {
	const common = `
image: {repository: r/w}
externalDNS: {txtOwnerId: a}
networkPolicy: {egress: {enabled: true}}
providers: {civo: {}}`
	base := valuesFile(t, common+`
config:
  views:
    b:
      zones: [old.org]
      backend: {chain: {provider: civo, timeout: 1m}}
      ttl: 2000000
    a:
      zonesFrom: {selector: {}}
      backend: {route53: {}}
      rules: [{action: keep, ready: true}]
    c:
      zonesFrom: {selector: {}}
      backend: {route53: {}}
      rules: [{action: keep, ready: true}]
`)
	overlay := valuesFile(t, `
config:
  views:
    b: {zones: [new.org]}
    c: null
`)
	equivalentList := valuesFile(t, common+`
config:
  views:
    - name: a
      zonesFrom: {selector: {}}
      backend: {route53: {}}
      rules: [{action: keep, ready: true}]
    - name: b
      zones: [new.org]
      backend: {chain: {provider: civo, timeout: 1m}}
      ttl: 2000000
`)
	dir := chartDir(t, "webhook")
	list := render(t, dir, equivalentList)
	byName := render(t, dir, base+","+overlay)
	if diff := cmp.Diff(list.objects, byName.objects); diff != "" {
		t.Error(diff)
	}
}

func TestAnEnvironmentCanReplaceABackend(t *testing.T) {
	environment := valuesFile(t, `webhook: {backend: {route53: null, gandi: {secretName: gandi}}}`)
	r := render(t, chartDir(t, "spokedns"), exampleFile("hub-and-spoke-aws")+","+environment)
	config := get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"]
	if strings.Count(config, "route53:") != 1 || !strings.Contains(config, "gandi:") {
		t.Errorf("want gandi in one view, and route53 in the other:\n%s", config)
	}
	checkWebhookConfig(t, stack.WebhookProgram(t), config)
}

func TestHomeLabMistakesAreReported(t *testing.T) {
	expectRejected(t, "spokedns", exampleFile("home-lab"), []wrong{
		{`webhook.providers.pihole.args=["--pihole-api-version=5"]`, "API version 5: must be 6"},
		{`webhook.providers.pihole.port=8889`, "image"},
		{`webhook.providers.pihole=null`, `"pihole": is not in providers`},
		{`webhook.providers.civo={}`, "port 8888 is already used by providers.civo"},
		{`webhook.providers.adguard={"image":"a"}`, "such as 8889, as providers.adguard.port"},
		{`webhook.config.views.internal.name="other"`, "name"},
		{`webhook.config.views.internal.backend.chain.provider="x"`, "config.views[internal].backend.chain.provider"},
	})
	dir := chartDir(t, "spokedns")
	for _, values := range []string{exampleFile("home-lab"), piholeAlone} {
		if got := notes(t, "edge", dir, "--dry-run=client", "--values", values); strings.Contains(strings.ToLower(got), "hole") {
			t.Errorf("%s: the notes warn of Pi-hole:\n%s", values, got)
		}
	}
}
