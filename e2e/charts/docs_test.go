package charts_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/manual"
)

// snippet is a values file that a page shows.
type snippet struct {
	page  string
	chart string // its name, which a variant can follow: "webhook", or "webhook companion"
	text  string
}

// valuesFiles returns the argument of --values. The variant "quickstart" replaces the backend in the values of the quick start.
func (sn snippet) valuesFiles(t *testing.T) string {
	t.Helper()
	if sn.chart != "spokedns quickstart" {
		return valuesFile(t, sn.text)
	}
	quickstart := readFile(t, exampleFile("quickstart"))
	withoutBackend := valuesFile(t, strings.Replace(quickstart, "\n  backend:", "\n  # backend:", 1))
	return withoutBackend + "," + valuesFile(t, sn.text)
}

// snippets are the blocks of the pages that begin with "yaml chart NAME".
func snippets(t *testing.T) (out []snippet) {
	t.Helper()
	for _, page := range manualPages(t, "README.md", "docs/*.md", "docs/*/*.md", "charts/*/README.md") {
		for _, b := range manual.Blocks(readFile(t, page)) {
			if b.Directive == "chart" && b.Argument != "cert-manager" { // the tests do not have that chart
				out = append(out, snippet{page: strings.TrimPrefix(page, stack.Root()), chart: b.Argument, text: b.Text})
			}
		}
	}
	return out
}

// upstreamChart returns the directory of external-dns's own chart in its Go module.
func upstreamChart(t *testing.T) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}", "sigs.k8s.io/external-dns")
	cmd.Dir = filepath.Join(stack.Root(), "e2e")
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(strings.TrimSpace(string(out)), "charts", "external-dns")
}

// Every values file in the docs must render. The API server must accept the objects, and the webhook its configuration.
func (s server) acceptsDocumentedValues(t *testing.T) {
	program := stack.WebhookProgram(t)
	shown := map[string]int{}
	for _, sn := range snippets(t) {
		shown[sn.chart]++
		t.Run(sn.page+"/"+sn.chart, func(t *testing.T) {
			chart, _, _ := strings.Cut(sn.chart, " ")
			dir := upstreamChart(t)
			if chart != "external-dns" {
				dir = chartDir(t, chart)
			}
			r := render(t, dir, sn.valuesFiles(t))
			s.on(t).acceptsObjects(r)
			s.on(t).admitsPods(r)
			for _, cm := range all[corev1.ConfigMap](r, "ConfigMap") {
				if config, ok := cm.Data["config.yaml"]; ok && strings.Contains(config, "views:") {
					checkWebhookConfig(t, program, config)
				}
			}
		})
	}
	for _, chart := range []string{"webhook", "webhook companion", "external-dns"} {
		if shown[chart] == 0 {
			t.Errorf("no page shows values of %s", chart)
		}
	}
}

// Newer versions of external-dns do not start without a policy, and have another default annotation prefix.
func TestDocumentedExternalDNSCommandsHaveRequiredFlags(t *testing.T) {
	shown := 0
	for _, path := range manualPages(t, "*.md", "docs/*.md", "docs/*/*.md", "charts/*/*.md") {
		withJoinedLines := strings.ReplaceAll(readFile(t, path), "\\\n", " ")
		for line := range strings.Lines(withJoinedLines) {
			flags, isCommand := strings.CutPrefix(strings.TrimSpace(line), "external-dns --")
			hasSeveralFlags := strings.Contains(flags, " --") // with only one, the command is not complete
			if !isCommand || !hasSeveralFlags {
				continue
			}
			shown++
			isOnlyAProvider := strings.Contains(flags, "webhook-server") // it reads no annotations
			lacksPrefix := !strings.Contains(flags, "--annotation-prefix=") && !isOnlyAProvider
			lacksPolicy := !strings.Contains(flags, "--policy=")
			if lacksPolicy || lacksPrefix {
				t.Errorf("%s shows a command without --policy or --annotation-prefix: external-dns --%s", path, flags)
			}
		}
	}
	if shown == 0 {
		t.Error("no page shows a command")
	}
}

// The documented values of both charts must agree on names, service account, ownership and pod labels.
func TestTheCompanionMatchesTheUpstreamChart(t *testing.T) {
	var ours, theirs release
	for _, sn := range snippets(t) {
		switch sn.chart {
		case "webhook companion":
			ours = parsed(t, rendered(t, "dns", chartDir(t, "webhook"), sn.text))
		case "external-dns":
			theirs = parsed(t, rendered(t, "external-dns", upstreamChart(t), sn.text))
		}
	}
	deployment := get[appsv1.Deployment](theirs, "Deployment", "external-dns")
	pod := deployment.Spec.Template
	config := get[corev1.ConfigMap](ours, "ConfigMap", "dns-webhook").Data["config.yaml"]

	mounted := false
	for _, v := range pod.Spec.Volumes {
		if v.ConfigMap != nil && v.ConfigMap.Name == "dns-webhook" {
			mounted = true
		}
	}
	if !mounted {
		t.Error("the pod does not mount ConfigMap dns-webhook")
	}

	for _, b := range all[rbacv1.ClusterRoleBinding](ours, "ClusterRoleBinding") {
		if b.Subjects[0].Name != pod.Spec.ServiceAccountName {
			t.Errorf("%s is for %s; the pod is %s", b.Name, b.Subjects[0].Name, pod.Spec.ServiceAccountName)
		}
	}
	for label, value := range policySelector(ours) {
		if pod.Labels[label] != value {
			t.Errorf("the NetworkPolicy is for pods with %s=%s; the pod has %q", label, value, pod.Labels[label])
		}
	}

	args := strings.Join(pod.Spec.Containers[0].Args, " ")
	for flag, key := range map[string]string{
		"--registry=":                 "registry: ",
		"--txt-owner-id=":             "txtOwnerID: ",
		"--txt-prefix=":               "txtPrefix: ",
		"--txt-wildcard-replacement=": "txtWildcardReplacement: ",
	} {
		inFlags := wordAfter(args, flag)
		inConfig := wordAfter(config, key)
		if inFlags == "" || inFlags != inConfig {
			t.Errorf("external-dns has %s%s, the webhook %s%s", flag, inFlags, key, inConfig)
		}
	}
}

// rendered returns the manifests of a chart for a release name.
func rendered(t *testing.T, name, dir, values string) string {
	t.Helper()
	out, err := template(t, name, namespace, dir, "--values", valuesFile(t, values))
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// wordAfter returns the word that follows the marker in a text.
func wordAfter(text, marker string) string {
	_, rest, _ := strings.Cut(text, marker)
	if words := strings.Fields(rest); len(words) > 0 {
		return words[0]
	}
	return ""
}

// policySelector returns the labels by which a release's NetworkPolicy selects pods, if it has one.
func policySelector(r release) map[string]string {
	policies := all[networkingv1.NetworkPolicy](r, "NetworkPolicy")
	if len(policies) == 0 {
		return nil
	}
	return policies[0].Spec.PodSelector.MatchLabels
}
