// Package traefik_test runs the examples of docs/policy.md with the real Traefik, which writes the statuses of all Ingresses, Gateways and
// routes. The real external-dns and the webhook publish their names in BIND.
package traefik_test

import (
	"fmt"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/edgetest"
)

const page = "docs/policy.md"

// firewall has the addresses of the page's target with that name.
var firewall = []string{"203.0.113.10", "203.0.113.11"}

// shownTargets returns some of the page's targets.
func shownTargets(t *testing.T, names ...string) map[string]any {
	t.Helper()
	targets := map[string]any{}
	for _, name := range names {
		targets[name] = edgetest.Value[map[string]any](edgetest.Shown(t, page, "Targets", "targets:"), "targets."+name)
	}
	return targets
}

func shownRules(t *testing.T, heading string) edgetest.Rules {
	t.Helper()
	return edgetest.Value[edgetest.Rules](edgetest.Shown(t, page, heading, "rules:"), "rules")
}

// httpRoute returns the manifest of a route whose host begins with its name.
func httpRoute(name, gateway string) string {
	return fmt.Sprintf(`
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: %[1]s, namespace: shop}
spec: {hostnames: [%[1]s.example.org], parentRefs: [{namespace: network, name: %[2]s}]}
`, name, gateway)
}

func TestUsualNames(t *testing.T) {
	t.Parallel()
	s := edgetest.Start(t)
	public, internal := s.PublicDNS.Addr, s.InternalDNS.Addr
	s.Publish(edgetest.Policy{Publish: edgetest.UsualNames(t), CustomIP: "firewall", Targets: shownTargets(t, "firewall")})
	s.Apply(edgetest.Ingress("shop", "public", "shop.example.org"))
	s.Apply(edgetest.Ingress("admin", "internal", "admin.example.org"))
	s.Apply(httpRoute("api", "external"))
	s.Apply(httpRoute("wiki", "internal"))
	publicNames, internalNames := []string{"shop.example.org", "api.example.org"}, []string{"admin.example.org", "wiki.example.org"}

	// awaitAnswers takes the address of the public controller, and checks that the answers stay as they are.
	awaitAnswers := func(controller string) {
		t.Helper()
		for i := range publicNames {
			s.AwaitAnswer(internal, publicNames[i], controller)
			s.AwaitAnswer(internal, internalNames[i], s.Internal.Address)
		}
		s.Settle()
		for i := range publicNames {
			s.CheckAnswer(internal, publicNames[i], controller)
			s.CheckAnswer(public, publicNames[i], firewall...)
			s.CheckAnswer(internal, internalNames[i], s.Internal.Address)
			s.CheckAnswer(public, internalNames[i])
		}
	}

	t.Log("Only the names of the public class and Gateway are public. The internal answers lead to the application.")
	awaitAnswers(s.Public.Address)
	s.AwaitPage(s.Public.Address, "http://shop.example.org/", edgetest.FrontPage)
	s.AwaitPage(s.Internal.Address, "http://admin.example.org/", edgetest.FrontPage)

	t.Log("The internal answers follow the load balancer.")
	const next = "10.0.0.12"
	s.Public.SetAddresses(next)
	awaitAnswers(next)
	s.CheckQuiet()

	t.Log("The names stay while the load balancer has no address, although Traefik removes that of the Gateway.")
	s.Public.SetAddresses()
	s.Public.AwaitGateway()
	awaitAnswers(next)

	t.Log("The names stay when Traefik stops.")
	s.Public.SetAddresses(s.Public.Address)
	awaitAnswers(s.Public.Address)
	s.Public.Stop()
	s.Internal.Stop()
	awaitAnswers(s.Public.Address)
}

func TestRulesByGateway(t *testing.T) {
	t.Parallel()
	const heading, external, internal = "By Gateway", "203.0.113.20", "10.0.0.20"
	s := edgetest.Start(t)
	s.Public.SetAddresses(external)
	s.Internal.SetAddresses(internal)
	s.Public.AwaitGateway(external)
	s.Internal.AwaitGateway(internal)
	s.Publish(edgetest.Policy{Publish: edgetest.Value[[]any](edgetest.Shown(t, page, heading, "publish:"), "publish")})
	s.Apply(edgetest.Shown(t, page, heading, "kind: HTTPRoute").Text)

	s.AwaitAnswer(s.InternalDNS.Addr, "api.example.org", internal, external)
	s.Settle()
	s.CheckAnswer(s.PublicDNS.Addr, "api.example.org", external)
	s.CheckQuiet()
}

// An IngressRoute never gets a status. The public view gives it the firewall's address, and the others that of Traefik's Service.
func TestIngressRoutes(t *testing.T) {
	t.Parallel()
	const name = "blog.example.org"
	s := edgetest.Start(t)
	ownZones := t.TempDir()
	s.Publish(edgetest.Policy{
		Public:   append(shownRules(t, "Objects without an address"), map[string]any{"action": "drop"}),
		Internal: edgetest.Rules{map[string]any{"action": "rewrite", "target": "traefik", "evenWithoutAddress": true}},
		Targets:  shownTargets(t, "firewall", "traefik"),
		OwnZones: ownZones,
	})
	route := `
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: blog, namespace: shop}
spec:
  ingressClassName: public
  routes: [{kind: Rule, match: "Host(` + "`" + name + "`" + `)", services: [{name: front, port: http}]}]
`
	s.Apply(route)
	s.AwaitAnswer(s.PublicDNS.Addr, name, firewall...)
	s.AwaitAnswer(s.InternalDNS.Addr, name, s.Public.Address)
	s.AwaitPage(s.Public.Address, "http://"+name+"/", edgetest.FrontPage)
	own, err := s.Stack.CoreDNS(t.Context(), stack.CoreDNSConfig{Zones: []string{edgetest.Zone}, Files: ownZones})
	s.Must(err)
	s.AwaitAnswer(own.Addr, name, s.Public.Address)
	s.CheckQuiet()

	t.Log("If the Service loses its address, only the cluster's own name server removes the name.")
	s.Public.SetAddresses()
	s.AwaitAnswer(own.Addr, name)
	s.Settle()
	s.CheckAnswer(s.InternalDNS.Addr, name, s.Public.Address)
	s.CheckAnswer(s.PublicDNS.Addr, name, firewall...)

	t.Log("The name follows the next address.")
	const next = "10.0.0.12"
	s.Public.SetAddresses(next)
	s.AwaitAnswer(own.Addr, name, next)
	s.AwaitAnswer(s.InternalDNS.Addr, name, next)

	t.Log("The name is deleted with the IngressRoute.")
	s.Delete(route)
	for _, server := range []string{s.PublicDNS.Addr, s.InternalDNS.Addr, own.Addr} {
		s.AwaitAnswer(server, name)
	}
}
