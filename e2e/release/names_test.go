package release_test

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack/cluster"
)

const (
	hub    = "203.0.113.10" // in the examples
	shop   = "shop.example.org"
	bank   = "bank.default.workload01.openmcp.cluster"
	camera = "camera.home.example.org"
)

func (h *suite) installScenarios() {
	h.applyIngress("shop", "public", shop, "10.1.0.10")
	for _, namespace := range h.namespaces {
		began := time.Now()
		h.must(h.Install(h.Context(), h.scenarios[namespace]))
		h.awaitReady(namespace)
		if namespace == release.NothingYet {
			h.awaitAnswer(h.serviceAddr(namespace, "public-dns"), shop, "A", hub)
		}
		h.Logf("%s: from helm install to the last pod ready: %s", h.scenarios[namespace].Example, time.Since(began).Round(100*time.Millisecond))
	}
}

// applyIngress makes an Ingress with an address.
func (h *suite) applyIngress(name, class, host, address string) {
	h.Helper()
	h.must(h.Apply(h.Context(), fmt.Sprintf(`apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: %s, namespace: default}
spec:
  ingressClassName: %s
  rules: [{host: %s, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: %[1]s, port: {number: 80}}}}]}}]
`, name, class, host)))
	h.must(h.Address(h.Context(), "default", "ingress/"+name, address))
}

// centralAddr returns the address at which the host reaches the central DNS.
func (h *suite) centralAddr() string {
	h.Helper()
	return h.serviceAddr(release.Center, release.Release+"-central-dns")
}

// serviceAddr returns the address at which the host reaches a DNS Service.
func (h *suite) serviceAddr(namespace, service string) string {
	h.Helper()
	at, err := h.Addr(h.Context(), namespace, service)
	h.must(err)
	return at
}

func (h *suite) publishesNames() {
	h.applyIngress("admin", "nginx-internal", "admin.example.org", "10.1.0.11")
	h.applyIngress("camera", "public", camera, "10.1.0.12")
	h.must(h.Apply(
		h.Context(),
		"{apiVersion: v1, kind: Service, metadata: {name: bank, namespace: default}, spec: {type: LoadBalancer, ports: [{port: 80}]}}",
	))
	h.must(h.Address(h.Context(), "default", "service/bank", "10.2.0.10"))

	public := []string{h.serviceAddr(release.NothingYet, "public-dns"), h.Public.Addr, h.OnPremises.Addr, h.PowerDNS.Addr}
	for _, server := range public {
		h.awaitAnswer(server, shop, "A", hub)
		h.awaitNoAddress(server, "admin.example.org")
	}
	for _, server := range []string{h.serviceAddr(release.NothingYet, "internal-dns"), h.centralAddr()} {
		h.awaitAnswer(server, shop, "A", "10.1.0.10")
		h.awaitAnswer(server, "admin.example.org", "A", "10.1.0.11")
	}
	h.awaitAnswer(h.centralAddr(), bank, "A", "10.2.0.10")
	h.awaitAtGandi(camera, release.SiteAddress)
}

// minLookupsFlag makes a client send enough queries to reveal a failure rate of one in a thousand.
const minLookupsFlag = "-least=2000"

// startLookups starts a client on the host that queries the server continuously.
func (h *suite) startLookups(server string, names ...string) *cluster.Lookups {
	h.Helper()
	args := append([]string{minLookupsFlag, server}, names...)
	lookups, err := cluster.StartLookups(exec.CommandContext(h.Context(), h.lookupsProgram, args...))
	h.must(err)
	return lookups
}

func (h *suite) stopLookups(lookups *cluster.Lookups) cluster.Tally {
	h.Helper()
	tally, err := lookups.Stop()
	h.must(err)
	return tally
}

// expectNoFailures fails the test if any lookup failed.
func (h *suite) expectNoFailures(what string, tally cluster.Tally) {
	h.Helper()
	h.Logf("%s: %d lookups, %d failed, slowest %s", what, tally.Asked, len(tally.Failed), tally.Worst.Round(time.Microsecond))
	if len(tally.Failed) > 0 {
		h.Errorf("%s: lookups failed: %v", what, tally.Failed)
	}
}

// awaitAtGandi waits until Gandi has the address of a name in example.org.
func (h *suite) awaitAtGandi(name, address string) {
	h.Helper()
	want := strings.TrimSuffix(name, ".example.org")
	h.eventually(func(context.Context) error {
		for _, r := range h.gandi.Records("example.org") {
			if r.Name == want && r.Type == "A" && slices.Equal(r.Values, []string{address}) {
				return nil
			}
		}
		return fmt.Errorf("%s is not %s at Gandi: %v", name, address, h.gandi.Records("example.org"))
	})
}
