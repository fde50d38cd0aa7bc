package central_test

import (
	"context"
	"fmt"
	"strings"

	"github.com/spokedns/spokedns/e2e/stack"
)

// cluster is a real API server, the webhook and external-dns, which publish to the central DNS.
type cluster struct {
	*centralDNS
	zone    string
	api     *stack.APIServer
	webhook *stack.Webhook
	dns     *stack.ExternalDNS
}

// fqdnTemplate gives LoadBalancer Services and Nodes the same names as k8s_gateway, including its hostname annotation. It does not apply to
// Services with external-dns's hostname annotation, or to those that resolve to their endpoints.
const fqdnTemplate = `{{if eq .Kind "Service"}}{{if ne (index .Labels "k8s-gateway.dns/resolve-endpoints") "true"}}` +
	`{{with index .Annotations "coredns.io/hostname"}}{{.}}{{else}}{{.Name}}.{{.Namespace}}.ZONE{{end}}{{end}}` +
	`{{else if eq .Kind "Node"}}{{.Name}}.ZONE{{end}}`

// pairsTemplate yields name:address for each ready endpoint of a Service with the label resolve-endpoints.
const pairsTemplate = `{{if eq .Kind "EndpointSlice"}}{{if eq (index .Labels "k8s-gateway.dns/resolve-endpoints") "true"}}` +
	`{{range .Object.endpoints}}{{if .conditions.ready}}{{range .addresses}}` +
	`{{index $.Labels "kubernetes.io/service-name"}}.{{$.Namespace}}.ZONE:{{.}},{{end}}{{end}}{{end}}{{end}}{{end}}`

// externalDNSArgs returns the flags, other than the sources, that external-dns needs to match k8s_gateway.
func externalDNSArgs(zone string) []string {
	return []string{
		"--service-type-filter=LoadBalancer",
		"--unstructured-resource=endpointslices.v1.discovery.k8s.io",
		"--fqdn-target-template=" + strings.ReplaceAll(pairsTemplate, "ZONE", zone),
		"--fqdn-template=" + strings.ReplaceAll(fqdnTemplate, "ZONE", zone),
		"--ingress-class=nginx",
		"--label-filter=k8s-gateway.dns/ignore!=true",
		"--managed-record-types=A", "--managed-record-types=AAAA", "--managed-record-types=CNAME", "--managed-record-types=TXT",
	}
}

// webhookYAML is the webhook's configuration; the class of a Gateway is filtered here, as external-dns cannot.
func (c *centralDNS) webhookYAML(name, zone string) string {
	cfg := c.clusterConfig(name)
	return fmt.Sprintf(`views:
- name: internal
  zones: [%s]
  ttl: 1m
  backend:
    etcd:
      endpoints: [%q]
      prefix: %s
      username: %s
      password: %q
      tls: {caFile: %s, certFile: %s, keyFile: %s}
      wildcardLabel: %s
  rules:
  - match: {gatewayClasses: [private]}
    action: drop
  - action: keep
`, zone, cfg.Endpoints[0], cfg.Prefix, cfg.Username, cfg.Password, cfg.TLS.CAFile, cfg.TLS.CertFile, cfg.TLS.KeyFile, cfg.WildcardLabel)
}

// newCluster starts everything but external-dns.
func (c *centralDNS) newCluster(name string) *cluster {
	c.Helper()
	k := &cluster{centralDNS: c, zone: c.zoneOf(name)}
	var err error
	k.api, err = c.APIServer(c.Context(), stack.APIServerConfig{})
	c.must(err)
	// Only this channel serves the version of TLSRoute that external-dns v0.24 reads.
	gatewayAPI, err := stack.GatewayAPICRDs("experimental")
	c.must(err)
	dnsEndpoint, err := stack.DNSEndpointCRD()
	c.must(err)
	c.must(k.api.ApplyCRDs(c.Context(), gatewayAPI, dnsEndpoint))
	k.webhook, err = c.Webhook(c.Context(), stack.WebhookConfig{Cluster: k.api, ConfigYAML: c.webhookYAML(name, k.zone)})
	c.must(err)
	return k
}

// publish starts external-dns and waits until it has nothing left to do.
func (k *cluster) publish() {
	k.Helper()
	var err error
	k.dns, err = k.ExternalDNS(k.Context(), stack.ExternalDNSConfig{
		Cluster: k.api, WebhookURL: k.webhook.Labelled, Owner: "c1", Wildcard: "star", ExtraArgs: externalDNSArgs(k.zone),
		Sources: []string{"ingress", "service", "gateway-httproute", "gateway-grpcroute", "gateway-tlsroute", "crd", "node", "unstructured"},
	})
	k.must(err)
	k.settle(k.dns)
}

// settle waits for two synchronizations without changes.
func (k *cluster) settle(dns *stack.ExternalDNS) {
	k.Helper()
	atLastChange := stack.Loops{Applies: -1} // matches no real count, so the first reading replaces it
	k.must(stack.Eventually(k.Context(), waitTimeout, func(ctx context.Context) error {
		loops, err := dns.Loops(ctx)
		if err != nil {
			return err
		}
		if loops.Applies != atLastChange.Applies || loops.Errors != atLastChange.Errors {
			atLastChange = loops
		}
		idleLoops := loops.Idle - atLastChange.Idle
		if idleLoops < 2 || loops.Applies == 0 {
			return fmt.Errorf("%s is still busy: %+v:\n%s", dns.Name, loops, dns.LogTail(10))
		}
		return nil
	}))
}
