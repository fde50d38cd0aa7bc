package release_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
)

// followsAService publishes IngressRoutes without annotations: one with the hub's address, and one with 1,000 names that follow the
// address of a Service. That address is public, because the example's view publishes no private ones.
func (h *suite) followsAService() {
	const names = 1000
	const zone = "traefik.example.org"
	scenario := h.scenarios[release.OnPremises]
	server := h.OnPremises.Addr
	crds, err := stack.TraefikCRDs()
	h.must(err)
	for _, verb := range [][]string{{"apply"}, {"wait", "--for=condition=Established"}} {
		_, err = h.Kubectl(h.Context(), append(verb, "--filename", crds)...)
		h.must(err)
	}
	h.must(h.Apply(h.Context(),
		"{apiVersion: v1, kind: Service, metadata: {name: traefik, namespace: default}, spec: {type: LoadBalancer, ports: [{port: 80}]}}"))
	h.must(h.Address(h.Context(), "default", "service/traefik", "203.0.113.31"))
	h.helm(h.Args("upgrade", scenario, "--wait",
		"--set-json", `webhook.externalDNS.sources=["ingress","service","traefik-proxy"]`,
		"--set-json", `webhook.config.rails={"maxDeleteShare":1,"deleteAfter":"0s"}`,
		"--set-json", `webhook.config.targets.traefik={"service":{"namespace":"default","name":"traefik"}}`,
		"--set-json", `webhook.config.views.default.rules=[{"match":{"ingressClasses":["nginx-internal"]},"action":"drop"},`+
			`{"match":{"hosts":["*.`+zone+`"]},"action":"rewrite","target":"traefik","evenWithoutAddress":true},`+
			`{"action":"rewrite","target":"custom-ip","evenWithoutAddress":true}]`)...)
	h.awaitReady(release.OnPremises)

	var hosts []string
	for i := range names {
		hosts = append(hosts, fmt.Sprintf("h%d.%s", i, zone))
	}
	h.ingressRoute("many", hosts...)
	h.awaitAllAnswers(server, hosts, "203.0.113.31")

	began := time.Now()
	h.ingressRoute("whoami", "whoami.example.org")
	h.awaitAnswer(server, "whoami.example.org", "A", hub)
	h.Logf("an IngressRoute is answered %s after kubectl began", time.Since(began).Round(time.Millisecond))

	began = time.Now()
	h.must(h.Address(h.Context(), "default", "service/traefik", "203.0.113.32"))
	h.awaitAllAnswers(server, hosts, "203.0.113.32")
	h.Logf("%d names have the Service's new address %s after kubectl began", names, time.Since(began).Round(time.Millisecond))

	_, err = h.Kubectl(h.Context(), "delete", "--namespace=default", "ingressroute/many", "ingressroute/whoami")
	h.must(err)
	h.awaitAllAnswers(server, append(hosts, "whoami.example.org")) // with no address
	h.helm(h.Args("upgrade", scenario, "--wait")...)
	h.awaitReady(release.OnPremises)
	_, err = h.Kubectl(h.Context(), "delete", "--namespace=default", "service/traefik")
	h.must(err)
}

// ingressRoute creates an IngressRoute without annotations.
func (h *suite) ingressRoute(name string, hosts ...string) {
	h.Helper()
	var routes strings.Builder
	for _, host := range hosts {
		fmt.Fprintf(&routes, "    - {kind: Rule, match: \"Host(`%s`)\"}\n", host)
	}
	h.must(h.Apply(h.Context(), fmt.Sprintf(
		"apiVersion: traefik.io/v1alpha1\nkind: IngressRoute\nmetadata: {name: %s, namespace: default}\nspec:\n  routes:\n%s", name, &routes)))
}

// awaitAllAnswers waits until the server answers each of the hosts with these addresses.
func (h *suite) awaitAllAnswers(server string, hosts []string, addresses ...string) {
	h.Helper()
	h.eventually(func(ctx context.Context) error {
		for len(hosts) > 0 {
			if got, err := stack.Query(ctx, server, hosts[0], "A"); err != nil || !slices.Equal(got, addresses) {
				return fmt.Errorf("%s is %q (%w), want %q", hosts[0], got, err, addresses)
			}
			hosts = hosts[1:] // the next attempt skips this host
		}
		return nil
	})
}
