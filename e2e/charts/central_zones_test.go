package charts_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestAZoneOnlyLeavesTheCenterAfterAConfirmation(t *testing.T) {
	s := startServer(t)
	s.ensureNamespace(namespace)
	dir := chartDir(t, "spokedns")
	upgrade := func(zones string, flags ...string) error {
		_, err := helm(t, append([]string{
			"upgrade", "--install", "edge", dir, "--namespace", namespace, "--kubeconfig", s.api.Kubeconfig, "--no-hooks",
			"--values", exampleFile("landscape-center"), "--set", "centralDNS.landscape.zones={" + zones + "}",
		}, flags...)...)
		return err
	}
	for _, zones := range []string{"openmcp.cluster", "openmcp.cluster,lab.example"} {
		if err := upgrade(zones); err != nil {
			t.Fatal(err)
		}
	}

	const misspelled = "opnemcp.cluster,lab.example"
	err := upgrade(misspelled)
	if err == nil {
		t.Fatal("a misspelled zone is accepted")
	}
	advice := regexp.MustCompile(`confirm the removal with --set '(.*?)'`).FindStringSubmatch(err.Error())
	if advice == nil {
		t.Fatalf("the error has no advice: %v", err)
	}
	if err := upgrade(misspelled, "--set", advice[1]); err != nil {
		t.Fatal(err)
	}
	if err := upgrade("openmcp.cluster,"+misspelled, "--set", advice[1]); err == nil || !strings.Contains(err.Error(), "is still a zone") {
		t.Errorf("got %v for a confirmation that would cover a later mistake", err)
	}
}

// Argo CD cannot read the served zones. It applies nothing while an object with Prune=confirm waits to be pruned.
func TestArgoCDMustPruneAGuardToRemoveAZoneFromTheCenter(t *testing.T) {
	guards := func(zones string) (names []string) {
		r := render(t, chartDir(t, "central-dns"), "testdata/central-dns/least.yaml", "--set", "landscape.zones={"+zones+"}")
		for _, c := range all[corev1.ConfigMap](r, "ConfigMap") {
			if c.Annotations["argocd.argoproj.io/sync-options"] == "Prune=confirm" {
				names = append(names, c.Name)
			}
		}
		return names
	}
	before := guards("a.b.example")
	if len(before) != 1 || slices.Contains(guards("a-b.example"), before[0]) || !slices.Contains(guards("a.b.example,c.example"), before[0]) {
		t.Errorf("the guards %q must stay exactly as long as their zone", before)
	}
}
