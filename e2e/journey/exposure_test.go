package journey_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The steps of docs/migrate/move.md, with a public and an internal Gateway of one class, and a BIND for each
// view. No name is ever missing, and no internal one is ever public.
func TestInternalNamesStayInternalWhileTheyMoveToHTTPRoutes(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	own := s.ownBIND()
	public, internal := bind(s), own.server
	const publicIngress, internalIngress, publicGateway, internalGateway = "10.1.0.10", "10.1.0.11", "10.1.0.20", "10.1.0.21"
	var shops, admins []string
	var ingresses, routes []testObject
	for i := range 20 {
		shop, admin := fmt.Sprintf("shop%d", i), fmt.Sprintf("admin%d", i)
		shops = append(shops, shop)
		admins = append(admins, admin)
		ingresses = append(ingresses, ingress{name: shop, class: "public", hosts: []string{shop}, at: []string{publicIngress}},
			ingress{name: admin, class: "nginx-internal", hosts: []string{admin}, at: []string{internalIngress}})
		routes = append(routes, httpRoute{name: shop, gateway: "external", hosts: []string{shop}},
			httpRoute{name: admin, gateway: "internal", hosts: []string{admin}})
	}

	awaitAll := func(v server, hosts []string, address string) {
		t.Helper()
		for _, host := range hosts {
			v.answers(host, "A", address)
		}
	}

	const publicView, internalView = 0, 1
	config := splitHorizon(s)
	config.views[internalView].backend = own.backend
	s.apply(ingresses...)
	s.start(config, stack.ExternalDNSConfig{})
	s.logged(s.webhook.Part, "view public drops Ingresses by class, but publishes all Services and all routes")
	awaitAll(public, shops, hub4)
	awaitAll(internal, shops, publicIngress)
	awaitAll(internal, admins, internalIngress)

	// Clients check during all steps that each answer is one of the listed addresses.
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	const pause = 5 * time.Millisecond // otherwise four clients would take the processors from other tests
	var clients errgroup.Group
	clients.Go(func() error { return public.oneOf(ctx, pause, shops, hub4) })
	clients.Go(func() error { return public.oneOf(ctx, pause, admins) }) // never an address
	clients.Go(func() error { return internal.oneOf(ctx, pause, shops, publicIngress, publicGateway) })
	clients.Go(func() error { return internal.oneOf(ctx, pause, admins, internalIngress, internalGateway) })

	// The public view lists what it publishes, and drops everything else.
	config.views[publicView].addresses = "public"
	config.views[publicView].rules = fmt.Sprintf(`
- {match: {gateways: [%s/external]}, action: rewrite, target: hub}
- {match: {ingressClasses: [public]}, action: rewrite, target: hub}
- {action: drop}`, s.ns)
	s.reload(config)

	// Both views prefer routes to Ingresses, and external-dns reads the routes.
	for i := range config.views {
		config.views[i].prefer = []string{"httproute", "grpcroute", "ingress"}
	}
	s.reload(config)
	s.dns.Stop()
	s.startExternalDNS(stack.ExternalDNSConfig{Name: "external-dns-routes", Sources: []string{"ingress", "gateway-httproute"}})

	// The routes appear, and the names move to the Gateways.
	s.apply(gateway{name: "external", class: "envoy", at: []string{publicGateway}},
		gateway{name: "internal", class: "envoy", at: []string{internalGateway}})
	s.apply(routes...)
	awaitAll(internal, shops, publicGateway)
	awaitAll(internal, admins, internalGateway)

	// A name returns to its Ingress while its route is missing.
	firstRoutes := routes[:2] // of shop0 and admin0
	s.remove(firstRoutes...)
	internal.answers(shops[0], "A", publicIngress)
	internal.answers(admins[0], "A", internalIngress)
	s.apply(firstRoutes...)
	internal.answers(shops[0], "A", publicGateway)
	internal.answers(admins[0], "A", internalGateway)

	// Deleting the Ingresses changes no answer.
	s.remove(ingresses...)
	s.settle()
	awaitAll(public, shops, hub4)
	awaitAll(internal, admins, internalGateway)
	s.staysSettled(3)
	stop()
	s.must(clients.Wait())
	s.checkRunning()
}
