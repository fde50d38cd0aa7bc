package charts_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Helm installs a release, and plan must show what an upgrade to other values would do.
func TestPlanOfValuesForARealRelease(t *testing.T) {
	s := startServer(t)
	s.ensureNamespace(namespace)
	if err := s.api.ApplyYAML(t.Context(), `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: www, namespace: default, annotations: {external-dns.kubernetes.io/hostname: newer.example.org}}
spec: {ingressClassName: public, rules: [{host: www.example.org}]}
status: {loadBalancer: {ingress: [{ip: 10.0.0.9}]}}`); err != nil {
		t.Fatal(err)
	}
	common := yamlFile(t, "{global: {spokednsRegistry: registry.example.org/spokedns}, webhook: {externalDNS: {txtOwnerId: a}, "+
		"zones: [example.org], backend: {memory: {}}, customIP: 203.0.113.10, publish: [{ingressClasses: [public]}]}}")
	chart := chartDir(t, "spokedns")
	for name, c := range map[string]struct {
		history       []string // the further values of each revision
		planned, want string
	}{
		"the end of a dry run": {[]string{"webhook: {config: {dryRun: true}}"}, "{}", "+ www.example.org"},
		"a class is removed from a site with wan": {
			[]string{"webhook: {customIP: wan}"}, "webhook: {customIP: wan, publish: [{ingressClasses: [other]}]}", "- www.example.org",
		},
		"a source without its CRD": {
			[]string{"{}"}, "webhook: {externalDNS: {sources: [ingress, istio-gateway]}}", "lacks the CRDs",
		},
		"an upgrade keeps the annotation prefix": {[]string{"webhook: {externalDNS: {image: {tag: v0.21.0}}}", "{}"}, "{}", "Nothing to do"},
	} {
		t.Run(name, func(t *testing.T) {
			s := s.on(t)
			for _, values := range c.history {
				if err := s.helmWithoutHooks("upgrade", "--install", "edge", chart, "--values", common, "--values", yamlFile(t, values)); err != nil {
					t.Fatal(err)
				}
			}
			out, _ := exec.CommandContext(t.Context(), stack.WebhookProgram(t), "plan", "--kubeconfig="+s.api.Kubeconfig,
				"--values="+common, "--values="+yamlFile(t, c.planned)).CombinedOutput() // it exits with 2 for changes
			if !strings.Contains(string(out), c.want) {
				t.Errorf("want %q:\n%s", c.want, out)
			}
			if err := s.helmWithoutHooks("uninstall", "edge"); err != nil {
				t.Fatal(err)
			}
		})
	}
}
