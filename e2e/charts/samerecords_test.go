package charts_test

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The chart derives kubernetes.kinds from the sources. For each condition of a rule, the records must be the same as when all kinds are
// watched, which is the default.
func TestTheChartGivesTheRecordsOfItsConfiguration(t *testing.T) {
	program, err := stack.Program(t.Context(), "webhook")
	if err != nil {
		t.Fatal(err)
	}

	const object = `{apiVersion: %s, metadata: {name: %[2]s, namespace: a, labels: {tier: %[2]s}}, spec: {ingressClassName: %[2]s, %s}}`
	var objects []string
	for kind, hosts := range map[string]string{
		"networking.k8s.io/v1, kind: Ingress":   "rules: [{host: %s-ingress.example.org}]",
		"projectcontour.io/v1, kind: HTTPProxy": "virtualhost: {fqdn: %s-proxy.example.org}",
	} {
		for _, class := range []string{"public", "internal"} {
			objects = append(objects, fmt.Sprintf(object, kind, class, fmt.Sprintf(hosts, class)))
		}
	}
	file := valuesFile(t, strings.Join(objects, "\n---\n"))

	planned := func(flag, content string) []string {
		// The error is ignored, because a plan with changes has exit status 2.
		out, _ := exec.CommandContext(t.Context(), program, "plan", flag+valuesFile(t, content), "--file="+file).CombinedOutput()
		names := submatches(`\+ (\S+\.example\.org)`, string(out))
		if len(names) == 0 {
			t.Fatalf("no name is planned:\n%s", out)
		}
		return names
	}

	for _, match := range []string{"ingressClasses: [internal]", "labels: {tier: internal}", "kinds: [httpproxy]"} {
		config := "{views: [{name: a, zones: [example.org], backend: {memory: {}}, " +
			"rules: [{match: {" + match + "}, action: drop}, {action: keep}]}]}"
		values := "image: {repository: r/w}\nexternalDNS: {txtOwnerId: a, sources: [ingress, contour-httpproxy]}\nconfig: " + config
		with := planned("--like=", rendered(t, "edge", chartDir(t, "webhook"), values))
		if without := planned("--config=", config); !slices.Equal(with, without) {
			t.Errorf("%s: %q with the chart, and %q without", match, with, without)
		}
	}
}
