package uses_test

import (
	"fmt"

	"github.com/spokedns/spokedns/webhook/backend/azuredns/azurednstest"
)

// spoke creates, changes and deletes Ingresses of a spoke in Azure.
func (s *suite) spoke() {
	const example = "spoke"
	azure := azurednstest.New(azurednstest.Options{})
	zone := azure.AddZone("00000000-0000-0000-0000-000000000000", "dns", "spoke.example", azurednstest.Public)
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

	s.install(example,
		`webhook.zones=["spoke.example"]`,
		`webhook.backend.azuredns.cloud="Custom"`,
		fmt.Sprintf(`webhook.backend.azuredns.endpoint=%q`, url),
		fmt.Sprintf(`webhook.backend.azuredns.authority=%q`, url),
		`webhook.backend.azuredns.tls={"caFile":"/etc/azure/ca.crt"}`,
		// In AKS, an admission webhook adds the token and the variables of the workload identity.
		`webhook.secrets=[{"secretName":"azure","mountPath":"/etc/azure"}]`,
		fmt.Sprintf(`webhook.webhook.env=[{"name":"AZURE_FEDERATED_TOKEN_FILE","value":"/etc/azure/token"},`+
			`{"name":"AZURE_TENANT_ID","value":%q},{"name":"AZURE_CLIENT_ID","value":%q}]`, azurednstest.Tenant, azurednstest.ClientID),
	)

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
}
