// Package edgetest starts a site whose ingress controllers are real: an API server, a public and an internal Traefik, the webhook,
// external-dns, and a public and an internal BIND. It also reads the manual's examples, which the tests run there.
package edgetest

import (
	"context"
	"fmt"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Zone is the zone of the manual's examples.
const Zone = "example.org"

// Site is a cluster with its DNS servers. Its methods end the test after an error.
type Site struct {
	*testing.T
	Stack *stack.Stack
	API   *stack.APIServer
	// PublicDNS and InternalDNS have the zone of the views public and internal.
	PublicDNS, InternalDNS *stack.Named
	// Public and Internal are the ingress controllers of the classes public and internal.
	Public, Internal *Controller
	// HTTPPort takes the place of port 80 at both controllers.
	HTTPPort int

	webhook     *stack.Webhook
	externalDNS *stack.ExternalDNS
}

// Start starts everything except the webhook and external-dns, which Publish starts. The namespace shop has the Service front.
func Start(t *testing.T) *Site {
	t.Helper()
	s := &Site{T: t, Stack: stack.ForTest(t)}
	gatewayAPI, err := stack.GatewayAPICRDs("standard")
	s.Must(err)
	s.API, err = s.Stack.APIServer(t.Context(), stack.APIServerConfig{CRDs: []string{gatewayAPI}})
	s.Must(err)
	s.Must(s.API.ApplyTraefikCRDs(t.Context()))
	for _, namespace := range []string{"dns", "network", "shop", "traefik"} {
		s.Apply("{apiVersion: v1, kind: Namespace, metadata: {name: " + namespace + "}}")
	}
	s.startFront()

	s.PublicDNS, err = s.Stack.Named(t.Context(), stack.NamedConfig{Name: "public-dns", Zones: []string{Zone}})
	s.Must(err)
	s.InternalDNS, err = s.Stack.Named(t.Context(), stack.NamedConfig{Name: "internal-dns", Zones: []string{Zone}})
	s.Must(err)

	s.HTTPPort, err = stack.FreePort()
	s.Must(err)
	s.Public = s.startController(Controller{Address: "127.0.0.10", class: "public", service: "traefik", gateway: "external"})
	s.Internal = s.startController(Controller{Address: "127.0.0.11", class: "internal", service: "internal", gateway: "internal"})
	return s
}

// Apply creates or updates the objects of a manifest.
func (s *Site) Apply(manifest string) {
	s.Helper()
	s.Must(s.API.ApplyYAML(s.Context(), manifest))
}

// Delete deletes the objects of a manifest.
func (s *Site) Delete(manifest string) {
	s.Helper()
	s.Must(s.API.Delete(s.Context(), manifest))
}

// AwaitAnswer waits until a DNS server (host:port) has exactly these IPv4 addresses for a name, which may be none.
func (s *Site) AwaitAnswer(server, name string, addresses ...string) {
	s.Helper()
	s.Must(stack.EventuallyAnswers(s.Context(), server, name, "A", addresses...))
}

// CheckAnswer is like AwaitAnswer, but does not wait.
func (s *Site) CheckAnswer(server, name string, addresses ...string) {
	s.Helper()
	got, err := stack.Query(s.Context(), server, name, "A")
	s.Must(err)
	if fmt.Sprint(got) != fmt.Sprint(addresses) {
		s.Errorf("%s answers %s with %q, want %q", server, name, got, addresses)
	}
}

// Eventually waits until check returns nil.
func (s *Site) Eventually(check func(context.Context) error) {
	s.Helper()
	s.Must(stack.Eventually(s.Context(), stack.Patience, check))
}

// Must ends the test if err is not nil.
func (s *Site) Must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}
