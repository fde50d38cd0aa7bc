package ipcontroller_test

import (
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os/exec"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// A machine has two links, and the providers of the line lte can be reached over both. So they still respond if the queries leave by the
// wrong link, and only the binding makes the outage visible. The link that also leads to the API server is the line fiber.
func TestOneOfTwoLinesFailsReturnsAndIsBehindCGNAT(t *testing.T) {
	t.Parallel()
	network, err := stack.ForTest(t).Network(t.Context(), shared(t).api)
	if err != nil {
		t.Fatal(err)
	}
	program, err := stack.System("ip", "iproute2")
	if err != nil {
		t.Fatal(err)
	}
	ip := func(format string, args ...any) string {
		t.Helper()
		words := strings.Fields(fmt.Sprintf(format, args...))
		out, err := network.Command(exec.Command(program, words...)).CombinedOutput()
		if err != nil {
			t.Fatalf("ip %s: %v: %s", words, err, out)
		}
		return string(out)
	}
	_, rest, _ := strings.Cut(ip("-4 -oneline address show dev api"), "inet ")
	fiberSource := netip.MustParsePrefix(strings.Fields(rest)[0]).Addr()
	fiberGateway := fiberSource.Prev()
	ip("route add %s/32 via %s metric 9", network.Outside, fiberGateway) // the main table prefers fiber

	// Each line has its own Kubernetes namespace, and so its own ConfigMap.
	start := func(name, providersAt, bind string, public netip.Addr) (*harness, *stack.IPController) {
		env := shared(t)
		h := &harness{T: t, ctx: t.Context(), program: env.program, cluster: env.cluster, own: stack.ForTest(t), ns: "line-" + name}
		role, err := stack.DocumentedRole("kubernetes.md", "spokedns-ipcontroller")
		h.must(err)
		h.account, err = h.api.Account(h.ctx, h.ns, role)
		h.must(err)
		inside, err := network.Kubeconfig(h.account)
		h.must(err)
		providers := stack.SiteConfig{Host: providersAt, Kinds: []string{"trace", "stun", "dot", "dns", "doh"}}
		h.site, err = stack.NewSite(h.own.Dir, providers, public)
		h.must(err)
		t.Cleanup(h.site.Close)
		args := append(fastArgs(), "--open-pages", "--line="+name, "--ipv4-bind="+bind)
		replica := h.start(stack.IPControllerConfig{Name: name, Kubeconfig: inside, Network: network, Args: args})
		h.awaitPublished(public)
		return h, replica
	}
	fiber, _ := start("fiber", fiberGateway.String(), fiberSource.String(), first)
	lte, replica := start("lte", network.Outside, "internet", second)
	await := func(what string, want func(wanip.State) bool) {
		t.Helper()
		lte.until(what, func() error {
			if s := lte.state(); !want(s) {
				return fmt.Errorf("down %q, CGNAT %v", s.IPv4.Down, s.BehindCGNAT)
			}
			return nil
		})
	}

	ip("link set internet down")
	await("the outage", func(s wanip.State) bool { return s.IPv4.Down != "" && s.IPv4.Addr == second })
	if note := lte.awaitEvent("Warning", "LineDown"); !strings.HasPrefix(note, "line lte is down for ipv4: none of 5") {
		t.Errorf("the Event says %q", note)
	}

	lte.site.Set(third)
	ip("link set internet up")
	await("the return", func(s wanip.State) bool { return s.IPv4.Down == "" })
	if s := lte.state(); s.IPv4.Addr != third || s.BehindCGNAT {
		t.Errorf("after the return: %+v", s)
	}
	lte.awaitEvent("Normal", "LineUp")
	lte.awaitMetric(replica, is(0), "spokedns_wan_ip_line_down")

	ip("address add 100.64.0.7/32 dev internet")
	await("carrier-grade NAT", func(s wanip.State) bool { return s.BehindCGNAT })
	ip("address del 100.64.0.7/32 dev internet")
	await("the end of carrier-grade NAT", func(s wanip.State) bool { return !s.BehindCGNAT })

	lte.site.Down()
	lte.awaitMetric(replica, is(1), "spokedns_wan_ip_line_down")
	for _, path := range []string{"/", "/raw"} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, replica.URL+path, nil)
		lte.must(err)
		response, err := http.DefaultClient.Do(request)
		lte.must(err)
		body, err := io.ReadAll(response.Body)
		response.Body.Close()
		if err != nil || !strings.Contains(string(body), "none of 5 address providers can be reached") {
			t.Errorf("%s does not have the reason: %v\n%s", path, err, body)
		}
	}

	events, err := fiber.client.EventsV1().Events(fiber.ns).List(t.Context(), metav1.ListOptions{FieldSelector: "reason=LineDown"})
	fiber.must(err)
	if s := fiber.state(); len(events.Items) > 0 || s.IPv4.Down != "" || s.BehindCGNAT || len(s.History) != 1 {
		t.Errorf("the other line has %+v and the Events %v", s, events.Items)
	}
}
