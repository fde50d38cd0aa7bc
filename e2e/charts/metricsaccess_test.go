package charts_test

import (
	"path/filepath"
	"slices"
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

// With the values for production, only monitoring pods may read metrics.
func TestProductionRestrictsAccessToMetrics(t *testing.T) {
	umbrella := chartDir(t, "spokedns")
	production := filepath.Join(stack.Root(), "charts", "spokedns", "values-production.yaml")
	examples, err := filepath.Glob(filepath.Join(stack.Root(), "charts", "spokedns", "examples", "*.yaml"))
	if err != nil || len(examples) == 0 {
		t.Fatalf("%q, %v", examples, err)
	}
	for _, example := range examples {
		if names := openPolicies(render(t, umbrella, example+","+production)); len(names) > 0 {
			t.Errorf("%s: every pod may reach %q", filepath.Base(example), names)
		}
	}

	// This applies to all programs.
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
	r := render(t, umbrella, examples[0]+","+valuesFile(t, everything)+","+production)
	if names := openPolicies(r); len(names) > 0 {
		t.Errorf("production: every pod may reach %q", names)
	}
	const programs = 6 // our four, and the central CoreDNS and etcd
	isOfHook := func(p *networkingv1.NetworkPolicy) bool { return p.Annotations["helm.sh/hook"] != "" }
	if n := len(slices.DeleteFunc(all[networkingv1.NetworkPolicy](r, "NetworkPolicy"), isOfHook)); n != programs {
		t.Errorf("%d NetworkPolicies, want one for each program", n)
	}
}

// A first installation has no monitoring yet, so the notes do not ask for it.
func TestNotesDoNotAskForRestrictedMetrics(t *testing.T) {
	for _, chart := range chartNames(t) {
		values := filepath.Join("testdata", chart, "least.yaml")
		if chart == "spokedns" {
			values = filepath.Join(stack.Root(), "charts", "spokedns", "examples", "changing-address.yaml")
		}
		output := notes(t, "edge", chartDir(t, chart), "--namespace", namespace, "--dry-run=client", "--values", values)
		if output == "" || strings.Contains(output, "networkPolicy") {
			t.Errorf("%s: want notes without networkPolicy:\n%s", chart, output)
		}
	}
}
