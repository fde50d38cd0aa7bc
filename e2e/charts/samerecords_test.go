package charts_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// objectsOfClass are an Ingress and an HTTPProxy that have $CLASS as their class, and as their label.
const objectsOfClass = `---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: $CLASS
  namespace: a
  labels: {tier: $CLASS}
spec:
  ingressClassName: $CLASS
  rules: [{host: $CLASS-ingress.example.org}]
---
apiVersion: projectcontour.io/v1
kind: HTTPProxy
metadata:
  name: $CLASS
  namespace: a
  labels: {tier: $CLASS}
spec:
  ingressClassName: $CLASS
  virtualhost: {fqdn: $CLASS-proxy.example.org}
`

// configDroppingMatches publishes all names except those that meet the condition $MATCH.
const configDroppingMatches = `
views:
  - name: a
    zones: [example.org]
    backend: {memory: {}}
    rules:
      - {match: {$MATCH}, action: drop}
      - {action: keep}`

// The chart makes the webhook watch only the kinds that it derives from the sources. Without the chart, the webhook watches all kinds.
// Whatever a rule matches, both must publish the same names.
func TestTheChartGivesTheRecordsOfItsConfiguration(t *testing.T) {
	program := stack.WebhookProgram(t)
	public := strings.ReplaceAll(objectsOfClass, "$CLASS", "public")
	internal := strings.ReplaceAll(objectsOfClass, "$CLASS", "internal")
	objects := yamlFile(t, public+internal)

	namesPlannedWith := func(flag string) []string {
		// The error is ignored, because a plan with changes has exit status 2.
		out, _ := exec.CommandContext(t.Context(), program, "plan", flag, "--file="+objects).CombinedOutput()
		names := submatches(`\+ (\S+\.example\.org)`, string(out)) // "+" marks a new name
		if len(names) == 0 {
			t.Fatalf("no name is planned:\n%s", out)
		}
		return names
	}

	for _, match := range []string{"ingressClasses: [internal]", "labels: {tier: internal}", "kinds: [httpproxy]"} {
		config := strings.ReplaceAll(configDroppingMatches, "$MATCH", match)
		manifests := rendered(t, "edge", chartDir(t, "webhook"), valuesWithConfig(config))

		withChart := namesPlannedWith("--like=" + yamlFile(t, manifests))
		withoutChart := namesPlannedWith("--config=" + yamlFile(t, config))
		if !slices.Equal(withChart, withoutChart) {
			t.Errorf("%s: %q with the chart, and %q without", match, withChart, withoutChart)
		}
	}
}

func valuesWithConfig(config string) string {
	indented := strings.ReplaceAll(config, "\n", "\n  ")
	return `
image: {repository: r/w}
externalDNS: {txtOwnerId: a, sources: [ingress, contour-httpproxy]}
config:` + indented
}
