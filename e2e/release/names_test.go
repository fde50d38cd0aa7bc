package release_test

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/e2e/cluster"
	"github.com/spokedns/spokedns/e2e/release"
)

func (h *house) installs() {
	h.ingress("shop", "public", shop, "10.1.0.10")
	for _, namespace := range h.order {
		began := time.Now()
		h.must(h.Install(h.Context(), h.scenarios[namespace]))
		h.ready(namespace)
		if namespace == release.Fresh {
			h.answers(h.asked(namespace, "public-dns"), shop, "A", hub)
		}
		h.Logf("%s: from helm install to the last pod ready: %s", h.scenarios[namespace].Example, time.Since(began).Round(100*time.Millisecond))
	}
}

const (
	hub        = "203.0.113.10" // in the examples
	shop, bank = "shop.example.org", "bank.default.workload01.openmcp.cluster"
	camera     = "camera.home.example.org"
)

// ingress makes an Ingress with an address.
func (h *house) ingress(name, class, host, address string) {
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

// central is where this machine asks the central DNS.
func (h *house) central() string {
	h.Helper()
	return h.asked(release.Center, release.Release+"-central-dns")
}

// inside is where this machine asks name servers in the cluster; none: the charts that are installed have none.
func (h *house) inside(service string) []string {
	h.Helper()
	if !slices.Contains(h.order, release.Fresh) {
		return nil
	}
	return []string{h.asked(release.Fresh, service)}
}

// asked is where this machine asks the DNS behind a Service.
func (h *house) asked(namespace, service string) string {
	h.Helper()
	at, err := h.Addr(h.Context(), namespace, service)
	h.must(err)
	return at
}

func (h *house) publishes() {
	h.ingress("admin", "nginx-internal", "admin.example.org", "10.1.0.11")
	h.ingress("camera", "public", camera, "10.1.0.12")
	h.must(h.Apply(
		h.Context(),
		"{apiVersion: v1, kind: Service, metadata: {name: bank, namespace: default}, spec: {type: LoadBalancer, ports: [{port: 80}]}}",
	))
	h.must(h.Address(h.Context(), "default", "service/bank", "10.2.0.10"))

	public := append(h.inside("public-dns"), h.Public.Addr, h.OnPremises.Addr)
	if slices.Contains(h.order, release.PowerDNS) {
		public = append(public, h.PowerDNS.Addr)
	}
	for _, server := range public {
		h.answers(server, shop, "A", hub)
		h.answers(server, "admin.example.org", "A")
	}
	for _, server := range append(h.inside("internal-dns"), h.central()) {
		h.answers(server, shop, "A", "10.1.0.10")
		h.answers(server, "admin.example.org", "A", "10.1.0.11")
	}
	h.answers(h.central(), bank, "A", "10.2.0.10")
	h.gandiHas(camera, release.SiteAddress)
}

// leastLookups has a client go on until it has asked often enough for one in a thousand that fails to show.
const leastLookups = "-least=2000"

// ask asks a server for names from this machine, without pause.
func (h *house) ask(server string, names ...string) *cluster.Lookups {
	h.Helper()
	asking, err := cluster.StartLookups(exec.CommandContext(h.Context(), h.lookups, append([]string{leastLookups, server}, names...)...))
	h.must(err)
	return asking
}

func (h *house) stop(asking *cluster.Lookups) cluster.Tally {
	h.Helper()
	t, err := asking.Stop()
	h.must(err)
	return t
}

// flawless fails the test unless all were answered.
func (h *house) flawless(what string, t cluster.Tally) {
	h.Helper()
	h.Logf("%s: %d lookups, %d failed, slowest %s", what, t.Asked, len(t.Failed), t.Worst.Round(time.Microsecond))
	if len(t.Failed) > 0 {
		h.Errorf("%s: lookups failed: %v", what, t.Failed)
	}
}

// gandiHas waits until Gandi has the address of a name in example.org.
func (h *house) gandiHas(name, address string) {
	h.Helper()
	want := strings.TrimSuffix(name, ".example.org")
	h.eventually(func(context.Context) error {
		for _, r := range h.fake.Records("example.org") {
			if r.Name == want && r.Type == "A" && slices.Equal(r.Values, []string{address}) {
				return nil
			}
		}
		return fmt.Errorf("%s is not %s at Gandi: %v", name, address, h.fake.Records("example.org"))
	})
}
