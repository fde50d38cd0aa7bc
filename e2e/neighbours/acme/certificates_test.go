// Package acme_test runs the manual's examples about certificates with the certificate authority Pebble and the client lego. cert-manager
// does not run: the tests create its solver Ingress, and give lego the settings of its Issuer.
package acme_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/edgetest"
)

const (
	certificatesPage = "docs/developers/publish.md"

	publicName   = "shop.example.org" // the host of the page's Ingress
	internalName = "admin.example.org"
)

// site has the page's Ingress and an internal one, and a certificate authority that only knows the public DNS.
type site struct {
	*edgetest.Site
	ca         *stack.Pebble
	solverPort int
}

// startSite starts a site with the usual rules.
func startSite(t *testing.T) *site {
	t.Helper()
	s := &site{Site: edgetest.Start(t)}
	var err error
	s.ca, err = s.Stack.Pebble(t.Context(), stack.PebbleConfig{Resolver: s.PublicDNS.Addr, HTTPPort: s.HTTPPort})
	s.Must(err)
	s.solverPort, err = stack.FreePort()
	s.Must(err)
	s.ApplyBackend("solver", s.solverPort)

	// Pebble connects to the firewall's address, so the public controller has that address itself.
	firewall := map[string]any{"static": []string{s.Public.Address}}
	s.Publish(edgetest.Policy{
		Publish:  edgetest.UsualNames(t),
		CustomIP: "firewall",
		Internal: edgetest.KeepAll(),
		Targets:  map[string]any{"firewall": firewall},
	})
	s.Apply(edgetest.Shown(t, certificatesPage, "HTTP-01", "kind: Ingress").Text)
	s.Apply(edgetest.Ingress("admin", "internal", internalName))
	s.AwaitAnswer(s.PublicDNS.Addr, publicName, s.Public.Address)
	s.AwaitAnswer(s.InternalDNS.Addr, internalName, s.Internal.Address)
	s.Settle()
	s.CheckAnswer(s.PublicDNS.Addr, internalName)
	return s
}

// answers are the addresses of a name in both views.
type answers struct{ public, internal []string }

// issueByHTTP01 creates a solver of the public class, expects the answers, orders a certificate, and deletes the solver.
func (s *site) issueByHTTP01(name string, want answers) error {
	s.Helper()
	solver := fmt.Sprintf(`
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: cm-acme-http-solver-x, namespace: shop, labels: {acme.cert-manager.io/http01-solver: "true"}}
spec:
  ingressClassName: public
  rules:
    - host: %s
      http: {paths: [{path: /.well-known/acme-challenge/, pathType: Prefix, backend: {service: {name: solver, port: {name: http}}}}]}
`, name)
	s.Apply(solver)
	defer s.Delete(solver)
	s.awaitSolverRoute(name)
	s.Settle()
	s.AwaitAnswer(s.PublicDNS.Addr, name, want.public...)
	s.AwaitAnswer(s.InternalDNS.Addr, name, want.internal...)
	return s.ca.Issue(s.Context(), stack.HTTP01(s.solverPort), name)
}

// awaitSolverRoute waits until Traefik forwards challenges to the solver's port. cert-manager checks that too, but lego does not.
func (s *site) awaitSolverRoute(name string) {
	s.Helper()
	const body = "the solver"
	listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", s.solverPort))
	s.Must(err)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) })}
	go func() { _ = server.Serve(listener) }() // Close ends Serve
	defer server.Close()
	s.AwaitPage(s.Public.Address, "http://"+name+"/.well-known/acme-challenge/check", body)
}

func TestHTTP01(t *testing.T) {
	t.Parallel()
	s := startSite(t)
	public := []string{s.Public.Address}

	t.Log("A public name gets a certificate, and stays when its solver is deleted.")
	s.Must(s.issueByHTTP01(publicName, answers{public: public, internal: public}))
	s.Settle()
	s.CheckAnswer(s.PublicDNS.Addr, publicName, s.Public.Address)
	s.CheckQuiet()
}

func TestInternalNamesStayPrivate(t *testing.T) {
	t.Parallel()
	s := startSite(t)
	internal := []string{s.Internal.Address}

	t.Log("The solver does not publish an internal name, so the certificate authority cannot resolve it.")
	err := s.issueByHTTP01(internalName, answers{internal: internal})
	if err == nil || !strings.Contains(err.Error(), "could not resolve") {
		t.Errorf("got %v, want the challenge to fail because %s does not resolve", err, internalName)
	}

	t.Log("DNS-01 works for a public name, an internal name and a wildcard, in the zone that the webhook writes.")
	s.Must(s.ca.Issue(t.Context(), stack.DNS01(s.PublicDNS.Addr, s.PublicDNS.Key), publicName, internalName, "*.example.org"))
	s.Settle()
	s.CheckAnswer(s.PublicDNS.Addr, internalName)
	s.CheckAnswer(s.PublicDNS.Addr, publicName, s.Public.Address)
	s.CheckQuiet()
}
