package cli

import (
	"os"
	"testing"

	"github.com/spokedns/spokedns/webhook/dryrun/release/render"
)

const (
	readmeValues = "../../../charts/spokedns/examples/quickstart.yaml"
	twoIngresses = "../../../docs/examples/ingresses.yaml"
)

func TestPlanOfValuesForManifests(t *testing.T) {
	values := func(text string) string { return "--values=" + tempFile(t, "more.yaml", text) }
	readme := []string{"--file=" + twoIngresses, "--values=" + readmeValues}
	const published = "+ shop.example.org   203.0.113.10"

	wantPlan(t, noStdin, readme, exitChanges, published, "drop by publish")
	wantPlan(t, noStdin, append(readme, values("\ufeff# a comment\r\nwebhook:\r\n  customIP: 203.0.113.11\r\n")), exitChanges, "203.0.113.11")
	wantPlan(t, noStdin, append(readme, values("")), exitChanges, published)
	wantPlan(t, noStdin, append(readme, values("webhook: {publish: []}"), "--diff="+readmeValues), exitChanges, "- shop.example.org")
	wantPlan(t, noStdin, append(readme, "--diff="+readmeValues), exitUnchanged, "1 unchanged")
	const ofWebhookChart = "{zones: [example.org], backend: {memory: {}}, customIP: 203.0.113.10, externalDNS: {txtOwnerId: a}}"
	wantPlan(t, noStdin, []string{readme[0], values(ofWebhookChart)}, exitChanges, published)

	takeover := values("webhook: {config: {names: {takeOver: [{host: shop.example.org, namespace: shop}, " +
		"{host: admin.example.org, namespace: shop}]}}}")
	const warning = "TAKES OVER any existing records without an owner of shop.example.org\n"
	wantPlan(t, noStdin, append(readme, takeover), exitChanges, warning, "no effect now on admin.example.org")
	wantPlan(t, noStdin, append(readme, takeover, "--diff="+readmeValues), exitUnchanged, warning)

	wantPlan(t, noStdin, append(readme, values("webhook: {customIP: 203.0.113}")), exitError, "more.yaml", "customIP", absent("templates/"))
	wantPlan(t, noStdin, append(readme, values("webhook: {publsh: []}")), exitError, "publsh")
	wantPlan(t, noStdin, append(readme, values("webhook: {publish: [{class: a}]}")), exitError, "more.yaml: publish[0].class: unknown")
	wantPlan(t, noStdin, append(readme, values("webhook:\n  config: {}\n  config: {}")), exitError, `more.yaml: [3:3] mapping key "config"`)
	wantPlan(t, noStdin, []string{"-f", readmeValues}, exitError, "spokedns plan --values=")
	wantPlan(t, noStdin, append(readme, values("install: {webhook: false, zonecontroller: true}")), exitError, "must install the webhook")
	wantPlan(t, noStdin, append(readme, "--values=missing.yaml"), exitError, "--values", "missing.yaml")
	wantPlan(t, noStdin, append(readme, "--zone=example.org"), exitError, "--values: must not be combined")
}

func TestPlanNamesTheLimitThatPublishImplies(t *testing.T) {
	const objects = `---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: a}, spec: {ingressClassName: public, rules: [{host: "*.a.example.org"}]}}
---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: b}, spec: {ingressClassName: other, rules: [{host: "*.b.example.org"}]}}
---
{apiVersion: v1, kind: Service, spec: {clusterIP: 10.96.0.6},
  metadata: {name: c, annotations: {external-dns.kubernetes.io/internal-hostname: c.example.org}}}`
	more := tempFile(t, "more.yaml", "webhook: {publish: [{ingressClasses: [public]}, {kinds: [service]}]}")
	wantPlan(t, objects, []string{"--file=-", "--all", "--values=" + readmeValues + "," + more}, exitUnchanged,
		"a wildcard needs wildcard: true in a further entry like publish[0], for ingress/default/a", "drop by publish, for ingress/default/b",
		"an internal Service needs internal: true in a further entry like publish[1]")
}

func TestPlanOfValuesComparesWithTheInstalledRelease(t *testing.T) {
	const ingress = "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: a}, " +
		"spec: {ingressClassName: public, rules: [{host: shop.example.org}]}}\n---\n" +
		"{apiVersion: apps/v1, kind: Deployment, metadata: {name: a}}\n"
	text, err := os.ReadFile(readmeValues)
	if err != nil {
		t.Fatal(err)
	}
	installedIn := func(namespace string) string {
		manifests, err := render.Manifests([]render.File{{Content: text}}, render.Target{Release: "edge", Namespace: namespace})
		if err != nil {
			t.Fatal(err)
		}
		return string(manifests)
	}
	in := func(objects string, more ...string) []string {
		return append([]string{"--kubeconfig=" + clusterOf(t, "---\n"+ingress+objects), "--values=" + readmeValues}, more...)
	}
	moved := "--values=" + tempFile(t, "moved.yaml", "webhook: {customIP: 203.0.113.11}")

	wantPlan(t, noStdin, in(""), exitChanges, "+ shop.example.org", "no release with the webhook is installed")
	wantPlan(t, noStdin, in(installedIn("one")), exitUnchanged, "1 unchanged", "release edge in namespace one")
	wantPlan(t, noStdin, in(installedIn("one"), moved), exitChanges, "203.0.113.10 → 203.0.113.11")
	both := installedIn("one") + installedIn("two")
	wantPlan(t, noStdin, in(both), exitError, "one/edge-webhook, two/edge-webhook")
	wantPlan(t, noStdin, in(both, "-n", "two"), exitUnchanged, "release edge in namespace two")
}
