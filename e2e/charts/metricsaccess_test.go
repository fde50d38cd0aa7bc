package charts_test

import (
	"path/filepath"
	"strings"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

// openPolicies returns the names of a release's NetworkPolicies that have a peer which matches every pod in the cluster.
func openPolicies(r release) (names []string) {
	for _, policy := range all[networkingv1.NetworkPolicy](r, "NetworkPolicy") {
		for _, rule := range policy.Spec.Ingress {
			for _, peer := range rule.From {
				s := peer.NamespaceSelector
				selectsAllNamespaces := s != nil && len(s.MatchLabels)+len(s.MatchExpressions) == 0
				if selectsAllNamespaces && peer.PodSelector == nil {
					names = append(names, policy.Name)
				}
			}
		}
	}
	return names
}

// In the examples, only monitoring pods may read metrics.
func TestExamplesRestrictAccessToMetrics(t *testing.T) {
	umbrella := chartDir(t, "spokedns")
	examples, err := filepath.Glob(filepath.Join(stack.Root(), "charts", "spokedns", "examples", "*.yaml"))
	if err != nil || len(examples) == 0 {
		t.Fatalf("%q, %v", examples, err)
	}
	for _, example := range examples {
		if names := openPolicies(render(t, umbrella, example)); len(names) > 0 {
			t.Errorf("%s: every pod may reach %q", filepath.Base(example), names)
		}
	}

	// The same applies to the values that the documentation shows for our charts.
	for _, sn := range snippets(t) {
		chart, _, _ := strings.Cut(sn.chart, " ") // without a variant, as in "webhook companion"
		if chart == "external-dns" {
			continue
		}
		if names := openPolicies(render(t, chartDir(t, chart), valuesFile(t, sn.text))); len(names) > 0 {
			t.Errorf("%s, %s: every pod may reach %q", sn.page, sn.chart, names)
		}
	}

	// The production overlay restricts access to all programs.
	const everything = `
install: {ipcontroller: true, corednsconfig: true, zonecontroller: true, centralDNS: true}
ipcontroller:
  image: {repository: r/i}
corednsconfig:
  image: {repository: r/c}
zonecontroller:
  image: {repository: r/z}
centralDNS:
  landscape: {zones: [a.example]}
  setup:
    image: {repository: r/c}
`
	production := filepath.Join(stack.Root(), "charts", "spokedns", "values-production.yaml")
	r := render(t, umbrella, examples[0]+","+valuesFile(t, everything)+","+production)
	if names := openPolicies(r); len(names) > 0 {
		t.Errorf("production: every pod may reach %q", names)
	}
	const programs = 6 // our four, and the central CoreDNS and etcd
	if n := len(all[networkingv1.NetworkPolicy](r, "NetworkPolicy")); n != programs {
		t.Errorf("%d NetworkPolicies, want one for each program", n)
	}
}

// The warning appears only if the values do not restrict access.
func TestNotesWarnOfUnrestrictedMetrics(t *testing.T) {
	const everyPod = "Every pod in the cluster can read"
	notesOf := func(dir, values string, args ...string) string {
		t.Helper()
		return notes(t, append([]string{"edge", dir, "--namespace", namespace, "--dry-run=client", "--values", values}, args...)...)
	}

	for _, chart := range chartNames(t) {
		if chart == "spokedns" || chart == "nameserver" { // these have no metrics of their own
			continue
		}
		key := "metricsFrom"
		least := filepath.Join("testdata", chart, "least.yaml")
		if chart == "ipcontroller" {
			key = "from"
		}
		output := notesOf(chartDir(t, chart), least)
		if !strings.Contains(output, everyPod) || !strings.Contains(output, "networkPolicy (enabled, "+key+")") {
			t.Errorf("%s: want it to say that every pod may read, and %s:\n%s", chart, key, output)
		}
		output = notesOf(chartDir(t, chart), least, "--set-json", "networkPolicy."+key+`=[{"podSelector":{}}]`)
		if strings.Contains(output, everyPod) {
			t.Errorf("%s, with %s:\n%s", chart, key, output)
		}
	}

	umbrella := chartDir(t, "spokedns")
	example := filepath.Join(stack.Root(), "charts", "spokedns", "examples", "changing-address.yaml")
	if output := notesOf(umbrella, example); strings.Contains(output, everyPod) {
		t.Errorf("the example:\n%s", output)
	}
	output := notesOf(umbrella, example, "--set", "ipcontroller.networkPolicy.from=null", "--set", "webhook.networkPolicy.enabled=false")
	if !strings.Contains(output,
		"monitoring, set: ipcontroller.networkPolicy (enabled, from), webhook.networkPolicy (enabled, metricsFrom).") {
		t.Errorf("the example without its peers:\n%s", output)
	}
}
