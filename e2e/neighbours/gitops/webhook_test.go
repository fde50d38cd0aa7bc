package gitops_test

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/internal/pki"
	"github.com/spokedns/spokedns/webhook/backend/azuredns/azurednstest"
	"github.com/spokedns/spokedns/webhook/backend/gandi/ganditest"
)

func (j *journey) ownNames() {
	j.values = []string{`webhook.zones=["own.example"]`}
	j.publish(j.addressesAt("dns-webhook-dns"), "shop.own.example", "10.1.0.4")
}

func (j *journey) spoke() {
	azure := azurednstest.New(azurednstest.Options{})
	zone := azure.AddZone("00000000-0000-0000-0000-000000000000", "dns", "spoke.example", azurednstest.Public)
	url := j.serveWithSecret("azure", azurednstest.FederatedToken, azure)[0]
	j.values = []string{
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
	j.publish(func(name string) ([]string, error) {
		for _, r := range azure.Records(zone) {
			if r.Name == name && r.Type == "A" {
				return r.Values, nil
			}
		}
		return nil, nil
	}, "shop.spoke.example", "203.0.113.10")
}

func (j *journey) dynamicDNS() {
	const address = "93.184.215.14"
	gandi, err := ganditest.New(ganditest.Options{Domains: []string{"dynamic.example"}, Token: release.GandiToken})
	j.must(err)
	j.Cleanup(func() { _ = gandi.Close() })
	tellAddress := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, address) })
	urls := j.serveWithSecret("gandi", release.GandiToken, gandi, tellAddress, tellAddress, tellAddress)
	j.values = []string{
		`webhook.zones=["dynamic.example"]`, `webhook.hosts=["home.dynamic.example"]`,
		fmt.Sprintf(`webhook.backend.gandi.endpoint=%q`, urls[0]),
		fmt.Sprintf(`webhook.config.targets.custom-ip.wanIP.detect.sources=["a=%s","b=%s","c=%s"]`, urls[1], urls[2], urls[3]),
		`webhook.webhook.env=[{"name":"SSL_CERT_FILE","value":"/etc/spokedns-secrets/gandi/ca.crt"}]`,
	}
	j.publish(func(name string) ([]string, error) {
		for _, r := range gandi.Records("dynamic.example") {
			if r.Name+".dynamic.example" == name && r.Type == "A" {
				return r.Values, nil
			}
		}
		return nil, nil
	}, "shop.dynamic.example", address)
}

// serveWithSecret serves fake services, and returns their URLs. A Secret gets a token and their CA.
func (j *journey) serveWithSecret(secret, token string, services ...http.Handler) (urls []string) {
	ca, err := pki.New("services", pki.PerTest)
	j.must(err)
	for _, service := range services {
		server, err := j.ServeToPods(j.Context(), ca, service)
		j.must(err)
		j.Cleanup(server.Close)
		urls = append(urls, server.URL)
	}
	j.must(j.Secret(j.Context(), j.example, secret, map[string][]byte{"token": []byte(token), "ca.crt": ca.PEM}))
	return urls
}

// publish installs, changes, breaks, reverts and removes a release of the webhook.
func (j *journey) publish(lookUp func(name string) ([]string, error), host, address string) {
	const (
		changedAddress = "93.184.215.99"
		target         = `webhook.config.targets.other.static=["` + changedAddress + `"]`
		changed        = `webhook.config.views.default.rules=[{"action":"rewrite","target":"other"}]`
		broken         = `webhook.config.views.default.rules=[{"action":"rewrite","target":"ohter"}]`
	)
	j.ingress(host, "10.1.0.4")
	j.apply("the installation")
	j.awaitAddresses(lookUp, host, address)

	j.apply("the change", target, changed)
	j.awaitAddresses(lookUp, host, changedAddress)

	j.fail("the bad change", patience, "dns-webhook-check", target, broken)
	if log := j.kubectl("logs", "job/dns-webhook-check"); !strings.Contains(log, `"ohter"`) {
		j.Errorf("the log of the Job lacks the reason:\n%s", log)
	}
	j.awaitAddresses(lookUp, host, changedAddress)

	j.apply("the revert")
	j.awaitAddresses(lookUp, host, address)
	j.remove()
}
