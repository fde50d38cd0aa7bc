package uses_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/azuredns/azurednstest"
)

// spoke installs a spoke into a zone in Azure that has records, and then changes its Ingresses and its values.
func (s *suite) spoke() {
	const example = "spoke"
	azure := azurednstest.New(azurednstest.Options{}.WithQuota())
	zone := azure.AddZone("00000000-0000-0000-0000-000000000000", "dns", "spoke.example", azurednstest.Public)
	record := func(name, typ, value string) backend.RRset {
		return backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: time.Hour, Values: []string{value}}
	}
	ofOthers := []backend.RRset{
		record("spoke.example", "MX", "10 mail.example.net"), record("printer.spoke.example", "A", "203.0.113.10"),
		record("other.spoke.example", "A", "203.0.113.10"), record("_owner-a.other.spoke.example", "TXT", ownedBy("spoke-2")),
	}
	same, old := record("same.spoke.example", "A", "203.0.113.10"), record("old.spoke.example", "CNAME", "example.net")
	for _, r := range append(ofOthers, same, old) {
		azure.Put(zone, r)
	}
	server := s.serveAddresses(func(name string) []string {
		for _, r := range azure.Records(zone) {
			if r.Name+"." == name && r.Type == "A" {
				return r.Values
			}
		}
		return nil
	})
	ca := s.newAuthority()
	url := s.serveToPods(ca, azure)
	s.must(s.Namespace(s.Context(), example))
	s.must(s.Secret(s.Context(), example, "azure", map[string][]byte{"token": []byte(azurednstest.FederatedToken), "ca.crt": ca.PEM}))

	values := []string{
		`webhook.zones=["spoke.example"]`,
		`webhook.backend.azuredns.cloud="Custom"`,
		fmt.Sprintf(`webhook.backend.azuredns.endpoint=%q`, url),
		fmt.Sprintf(`webhook.backend.azuredns.authority=%q`, url),
		`webhook.backend.azuredns.tls={"caFile":"/etc/azure/ca.crt"}`,
		// In AKS, an admission webhook adds the token and the variables of the workload identity.
		`webhook.secrets=[{"secretName":"azure","mountPath":"/etc/azure"}]`,
		fmt.Sprintf(`webhook.webhook.env=[{"name":"AZURE_FEDERATED_TOKEN_FILE","value":"/etc/azure/token"},`+
			`{"name":"AZURE_TENANT_ID","value":%q},{"name":"AZURE_CLIENT_ID","value":%q}]`, azurednstest.Tenant, azurednstest.ClientID),
	}
	with := func(more ...string) release.Scenario {
		return release.Scenario{Namespace: example, Example: example, Set: slices.Concat(values, more)}
	}
	const misspelled = `webhook.zones=["spkoe.example"]`
	s.failsToInstall(with(`webhook.externalDNS.sources=["ingress","crd"]`), `lacks the CRDs for source crd`)
	s.failsToInstall(with(misspelled), `spkoe.example.* no public or private zone of this name`)
	s.ingress("same.spoke.example", "nginx", "10.1.0.4")
	s.ingress("old.spoke.example", "nginx", "10.1.0.4")
	s.installAndTakeOver(with(), "same.spoke.example", "old.spoke.example")

	s.ingress("app1.spoke.example", "nginx", "10.1.0.4")
	s.ingress("app2.spoke.example", "nginx", "10.1.0.4")
	s.ingress("admin.spoke.example", "nginx-internal", "10.1.0.5")
	s.awaitAnswers(server, answers{
		"app1.spoke.example A": "203.0.113.10", "app2.spoke.example A": "203.0.113.10", "admin.spoke.example A": "10.1.0.5",
	})

	s.ingress("admin.spoke.example", "nginx-internal", "10.1.0.6")
	s.kubectl("delete", "ingress", "app2.spoke.example")
	s.awaitAnswers(server, answers{
		"app1.spoke.example A": "203.0.113.10", "app2.spoke.example A": "NXDOMAIN", "admin.spoke.example A": "10.1.0.6",
	})
	s.expectQuiet(example, "webhook")

	// Only the pod has the identity to find this mistake. The old pod continues, also when it sees the new configuration.
	if out, err := s.tryInstall(with(misspelled), "--timeout=45s"); err == nil {
		s.Errorf("the upgrade to a misspelled zone succeeds:\n%s", out)
	}
	s.updateVolumes(example)
	s.awaitOutput("is for the pod that replaces this one", "logs", "--namespace", example, "deploy/dns-webhook", "-c", "webhook")
	s.awaitOutput("spkoe.example", "get", "events", "--namespace", example, "--field-selector=reason=ViewUnusable")
	s.ingress("app3.spoke.example", "nginx", "10.1.0.4")
	s.awaitAnswers(server, answers{"app3.spoke.example A": "203.0.113.10"})
	s.install(example, values...)
	s.awaitPods(example, 1)
	s.updateVolumes(example)
	s.awaitOutput("has the active configuration again", "logs", "--namespace", example, "deploy/dns-webhook", "-c", "webhook")
	s.forgetWarnings()

	advice := s.find(s.spokedns(example, "plan"), `WARNING: .* admin.spoke.example \(10.1.0.6\).* set (\w+): (\w+) .*the chart: ([\w.]+)`)
	s.kubectl("create", "ingress", "bare", "--class=nginx", "--rule=bare.spoke.example/*=web:80")
	s.install(example, with(
		fmt.Sprintf("%s.%s=%q", advice[2], advice[0], advice[1]), `webhook.customIP="203.0.113.11"`,
		`webhook.config.views.default.rules=[{"action":"rewrite","evenWithoutAddress":true}]`,
	).Set...)
	s.updateVolumes(example)
	s.awaitAnswers(server, answers{
		"app1.spoke.example A": "203.0.113.11", "same.spoke.example A": "203.0.113.11", "old.spoke.example A": "203.0.113.11",
		"bare.spoke.example A": "203.0.113.11", "admin.spoke.example A": "NXDOMAIN",
	})
	for _, r := range ofOthers {
		if !slices.ContainsFunc(azure.Records(zone), func(now backend.RRset) bool { return now.Same(&r) }) {
			s.Errorf("the zone has lost %v: %v", r, azure.Records(zone))
		}
	}
	s.expectQuiet(example, "webhook")
}

// failsToInstall expects that Helm fails with a reason, and removes the release.
func (s *suite) failsToInstall(scenario release.Scenario, reason string) {
	s.Helper()
	_, err := s.tryInstall(scenario)
	s.Log(err)
	s.find(fmt.Sprint(err), reason)
	_, err = s.Helm(s.Context(), "uninstall", release.Release, "--namespace", scenario.Namespace)
	s.must(err)
	s.awaitPods(scenario.Namespace, 0)
}

// awaitOutput waits until kubectl prints a text.
func (s *suite) awaitOutput(text string, args ...string) {
	s.Helper()
	s.eventually(func(ctx context.Context) error {
		out, err := s.Kubectl(ctx, args...)
		if err == nil && !strings.Contains(out, text) {
			err = fmt.Errorf("want %q in:\n%s", text, out)
		}
		return err
	})
}
