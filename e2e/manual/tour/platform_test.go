package tour_test

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/client-go/tools/clientcmd"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
)

// The addresses of the DNS servers in the manual. The test never sends anything to them.
const (
	publicServer   = "192.0.2.53"
	internalServer = "10.0.0.53"
)

const platformObjects = `
{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: public}, spec: {controller: example.org/ingress}}
---
{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: internal}, spec: {controller: example.org/ingress}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: external, namespace: network}
spec:
  gatewayClassName: envoy
  listeners: [{name: web, protocol: HTTP, port: 80, allowedRoutes: {namespaces: {from: All}}}]
`

// platform is what the manual expects its reader to have: a cluster with two ingress classes and a Gateway, and a BIND with one record
// that was created by hand.
type platform struct {
	*release.Environment
	bind *stack.Named
}

func newPlatform(t *testing.T) *platform {
	t.Helper()
	ctx := t.Context()
	p := &platform{Environment: release.New(t.TempDir())}
	t.Cleanup(p.Close)
	must(t, p.Build(ctx))
	must(t, p.StartCluster(ctx))

	gatewayAPI, err := stack.GatewayAPICRDs("standard")
	must(t, err)
	dnsEndpoint, err := stack.DNSEndpointCRD()
	must(t, err)
	_, err = p.Kubectl(ctx, "apply", "--server-side", "--filename", gatewayAPI, "--filename", dnsEndpoint)
	must(t, err)
	_, err = p.Kubectl(ctx, "wait", "--for=condition=Established", "crds", "--all")
	must(t, err)
	for _, namespace := range []string{"network", "shop", "blog"} {
		must(t, p.Namespace(ctx, namespace))
	}
	must(t, p.Apply(ctx, platformObjects))
	must(t, p.setStatus(ctx, "network", "gateway/external", `{"addresses":[{"type":"IPAddress","value":"10.20.0.20"}]}`))

	p.bind, err = p.Named(ctx, stack.NamedConfig{Name: "public", Zones: []string{"example.org"}, Host: p.Cluster.HostIP.String()})
	must(t, err)
	must(t, p.addRecord(ctx, "legacy.example.org 300 A 198.51.100.7"))
	return p
}

// addTeam returns the kubeconfig of a user who only has the role edit in a namespace.
func (p *platform) addTeam(t *testing.T, namespace string) string {
	t.Helper()
	_, err := p.Kubectl(t.Context(), "create", "rolebinding", "team", "--namespace", namespace, "--clusterrole=edit", "--user=developer")
	must(t, err)
	config, err := clientcmd.LoadFromFile(p.Cluster.Kubeconfig)
	must(t, err)
	for _, user := range config.AuthInfos {
		user.Impersonate = "developer"
	}
	path := filepath.Join(t.TempDir(), "kubeconfig")
	must(t, clientcmd.WriteToFile(*config, path))
	return path
}

func (p *platform) addRecord(ctx context.Context, record string) error {
	key := p.bind.Key
	nsupdate := exec.CommandContext(ctx, "nsupdate", "-y", key.Algorithm+":"+key.Name+":"+key.Secret)
	nsupdate.Stdin = strings.NewReader(fmt.Sprintf("server %s\nadd %s\nsend\n", strings.Replace(p.bind.Addr, ":", " ", 1), record))
	if out, err := nsupdate.CombinedOutput(); err != nil {
		return fmt.Errorf("nsupdate: %w: %s", err, out)
	}
	return nil
}

func (p *platform) setStatus(ctx context.Context, namespace, object, status string) error {
	patch := `{"status":` + status + `}`
	_, err := p.Kubectl(ctx, "patch", object, "--namespace", namespace, "--subresource=status", "--type=merge", "--patch", patch)
	return err
}

// reconcile does the work of the ingress, Gateway and load balancer controllers for the objects that have no status yet.
func (p *platform) reconcile(ctx context.Context) error {
	const routeIsAccepted = `{"parents":[{"parentRef":{"namespace":"network","name":"external"},"controllerName":"example.org/gateway",
		"conditions":[{"type":"Accepted","status":"True","reason":"Accepted","message":"","observedGeneration":1,
		"lastTransitionTime":"2026-01-01T00:00:00Z"}]}]}`
	address := func(ip string) string { return fmt.Sprintf(`{"loadBalancer":{"ingress":[{"ip":%q}]}}`, ip) }
	statuses := map[string]string{
		"Ingress:public": address("10.20.0.10"), "Ingress:internal": address("10.20.0.11"),
		"Service:LoadBalancer": address("10.20.0.30"), "HTTPRoute:": routeIsAccepted,
	}
	const lines = `{range .items[*]}{.kind}:{.spec.ingressClassName}{.spec.type} {.metadata.namespace} {.kind}/{.metadata.name} ` +
		`{.status.loadBalancer.ingress[0].ip}{.status.parents[0].controllerName}{"\n"}{end}`
	out, err := p.Kubectl(ctx, "get", "ingresses,services,httproutes", "--all-namespaces", "--output=jsonpath="+lines)
	if err != nil {
		return err
	}
	for line := range strings.Lines(out) {
		fields := strings.Fields(line)
		const withoutStatus = 3
		if status, isServed := statuses[fields[0]]; isServed && len(fields) == withoutStatus {
			if fields[2] == "Service/dns-webhook-dns" { // doctor queries this address from the host, so it must belong to the test
				status = address(p.Cluster.NodeIP.String())
			}
			if err := p.setStatus(ctx, fields[1], fields[2], status); err != nil {
				return err
			}
		}
	}
	return nil
}

// server returns the real address (host:port) of a DNS server of the manual.
func (p *platform) server(ctx context.Context, shown string) (string, error) {
	switch shown {
	case publicServer:
		return p.bind.Addr, nil
	case internalServer:
		return p.Addr(ctx, "dns", "dns-webhook-dns")
	}
	return "", fmt.Errorf("the test has no DNS server for %s", shown)
}
