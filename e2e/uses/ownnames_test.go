package uses_test

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"os/exec"
	"strings"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/cluster"
)

const ownObjects = `
apiVersion: v1
kind: Service
metadata: {name: db, namespace: default, annotations: {external-dns.kubernetes.io/hostname: postgres.own.example}}
spec: {type: LoadBalancer, ports: [{port: 5432}]}
---
apiVersion: v1
kind: Service
metadata: {name: both, namespace: default}
spec: {type: LoadBalancer, ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: elb, namespace: default}
spec: {type: LoadBalancer, ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: new-elb, namespace: default}
spec: {type: LoadBalancer, ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: inside, namespace: default}
spec: {ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge, namespace: default}
spec: {gatewayClassName: envoy, listeners: [{name: web, protocol: HTTP, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: cart, namespace: default}
spec: {parentRefs: [{name: edge}], hostnames: [cart.own.example]}
`

// ownNames queries the CoreDNS in the webhook's pod, also during an upgrade to two replicas and an outage of the API server.
func (s *suite) ownNames() {
	const example, zones = "own-names", `webhook.zones=["own.example"]`
	s.startNodeResolver("lb.example.net. 60 A 198.51.100.9")
	s.must(s.Apply(s.Context(), ownObjects))
	s.ingress("shop.own.example", "nginx", "10.1.0.4")
	s.ingress("*.apps.own.example", "nginx", "10.1.0.4")
	s.must(s.Address(s.Context(), "default", "service/both", "10.1.0.8"))
	s.ingress("both.default.own.example", "nginx", "10.1.0.9")
	s.setStatus("service/db", `{"loadBalancer":{"ingress":[{"ip":"10.1.0.6"},{"ip":"fd00::6"}]}}`)
	s.setStatus("service/elb", `{"loadBalancer":{"ingress":[{"hostname":"lb.example.net"}]}}`)
	s.setStatus("service/new-elb", `{"loadBalancer":{"ingress":[{"hostname":"missing.example.net"}]}}`)
	s.setStatus("gateway/edge", `{"addresses":[{"type":"IPAddress","value":"10.1.0.7"}]}`)
	s.setStatus("httproute/cart", `{"parents":[{"parentRef":{"name":"edge"},"controllerName":"example.org/gateway","conditions":[{
		"type":"Accepted","status":"True","reason":"Accepted","message":"","observedGeneration":1,
		"lastTransitionTime":"2026-01-01T00:00:00Z"}]}]}`)
	want := answers{
		"shop.own.example A":            "10.1.0.4",
		"SHOP.own.example A +tcp":       "10.1.0.4",
		"shop.own.example AAAA":         "NODATA",
		"shop.own.example MX":           "NODATA",
		"a.apps.own.example A":          "10.1.0.4",
		"db.default.own.example A":      "10.1.0.6",
		"db.default.own.example AAAA":   "fd00::6",
		"postgres.own.example A":        "10.1.0.6",
		"both.default.own.example A":    "10.1.0.9", // the Ingress comes first, although the Service is older
		"elb.default.own.example A":     "198.51.100.9 lb.example.net.",
		"new-elb.default.own.example A": "missing.example.net.",
		"cart.own.example A":            "10.1.0.7",
		"inside.default.own.example A":  "NXDOMAIN",
		"missing.own.example A":         "NXDOMAIN",
		"_owner-a.shop.own.example TXT": "NXDOMAIN",
		"example.net A":                 "REFUSED",
	}

	s.install(example, zones)
	if pods := strings.Fields(s.kubectl("get", "pods", "--namespace", example, "--output=name")); len(pods) != 1 {
		s.Errorf("got %q, want one pod", pods)
	}
	server := s.nameServer(example, "10.1.0.53")
	s.must(checkAnswers(s.Context(), server, want)) // the first response is complete

	s.must(s.Address(s.Context(), "default", "service/db", "10.1.0.16"))
	s.kubectl("delete", "ingress", "both.default.own.example", "any.apps.own.example")
	maps.Copy(want, answers{
		"db.default.own.example A": "10.1.0.16", "postgres.own.example A": "10.1.0.16", "db.default.own.example AAAA": "NODATA",
		"both.default.own.example A": "10.1.0.8", "a.apps.own.example A": "NXDOMAIN",
	})
	s.awaitAnswers(server, want)
	s.find(s.spokedns(example, "explain", "shop.own.example"), "^shop.own.example: published")
	s.find(s.spokedns(example, "takeover"), "No names to take over")
	s.find(s.spokedns(example, "plan"), "Nothing to do")
	s.find(s.spokedns(example, "doctor"), "the name server answers the pod at 10.1.0.53:53 over TCP")
	s.passesHelmTest(example)
	s.expectQuiet(example, "webhook", "coredns")

	s.losesNoAnswer(server, "shop.own.example", func() {
		s.install(example, zones, `webhook.replicas=2`, `webhook.podAnnotations={"upgraded":"yes"}`)
		s.awaitPods(example, 2)
	})
	s.ingress("shop.own.example", "nginx", "10.1.0.14")
	want["shop.own.example A"], want["SHOP.own.example A +tcp"] = "10.1.0.14", "10.1.0.14"
	for _, pod := range s.awaitPods(example, 2) {
		s.eventually(func(ctx context.Context) error {
			got, err := s.Cluster.Exec(ctx, "dig", "-r", "+short", "@"+pod, "-p", "1053", "shop.own.example")
			if err == nil && strings.TrimSpace(got) != "10.1.0.14" {
				err = fmt.Errorf("replica %s answers %q", pod, got)
			}
			return err
		})
	}

	s.losesNoAnswer(server, "shop.own.example", func() {
		s.must(s.Cluster.Kill(cluster.APIServer))
		s.must(checkAnswers(s.Context(), server, want))
		s.must(s.Cluster.Restart(s.Context(), cluster.APIServer))
		s.ingress("later.own.example", "nginx", "10.1.0.4")
		s.awaitAnswers(server, answers{"later.own.example A": "10.1.0.4"})
	})
}

// ownNamesAndPublic publishes names at BIND and in the pod. An upgrade loses no internal answer, even while BIND is down.
func (s *suite) ownNamesAndPublic() {
	const example = "own-names-and-public"
	bind, err := s.Named(s.Context(), stack.NamedConfig{Name: example, Zones: []string{"split.example"}, Host: s.Cluster.HostIP.String()})
	s.must(err)
	s.addRecord(bind, "blog.split.example 60 A 203.0.113.80")
	s.must(s.Namespace(s.Context(), example))
	s.must(s.Secret(s.Context(), example, "tsig", map[string][]byte{"secret": []byte(bind.Key.Secret)}))
	values := []string{
		`webhook.zones=["split.example"]`,
		fmt.Sprintf(`webhook.backend.rfc2136.servers=[%q]`, bind.Addr),
		fmt.Sprintf(`webhook.config.views.internal.backend.coredns.forward=[%q]`, bind.Addr),
	}

	s.install(example, values...)
	server := s.nameServer(example, "10.1.0.54")
	s.ingress("shop.split.example", "public", "10.1.0.4")
	s.ingress("admin.split.example", "internal", "10.1.0.5")
	s.awaitAnswers(bind.Addr, answers{"shop.split.example A": "203.0.113.10", "admin.split.example A": "NXDOMAIN"})
	s.awaitAnswers(server, answers{
		"shop.split.example A": "10.1.0.4", "admin.split.example A": "10.1.0.5", "blog.split.example A": "203.0.113.80",
		"missing.split.example A": "NXDOMAIN", "example.net A": "REFUSED",
	})

	s.expectQuiet(example, "webhook", "coredns")

	s.losesNoAnswer(server, "admin.split.example", func() {
		s.install(example, append(values, `webhook.podAnnotations={"upgraded":"once"}`)...)
		s.awaitPods(example, 1)
		s.ingress("new.split.example", "public", "10.1.0.4")
		s.awaitAnswers(bind.Addr, answers{"new.split.example A": "203.0.113.10"})

		bind.Stop()
		s.install(example, append(values, `webhook.podAnnotations={"upgraded":"twice"}`)...)
		s.awaitPods(example, 1)
		s.ingress("admin.split.example", "internal", "10.1.0.15")
		s.awaitAnswers(server, answers{"admin.split.example A": "10.1.0.15"})
	})
}

// startNodeResolver starts the server to which the cluster's DNS forwards. It knows only one record.
func (s *suite) startNodeResolver(record string) {
	s.Helper()
	known, err := dns.NewRR(record)
	s.must(err)
	stack.ServeDNS(s.T, netip.AddrPortFrom(s.Cluster.HostIP, 53).String(), dns.HandlerFunc(func(w dns.ResponseWriter, query *dns.Msg) {
		reply := new(dns.Msg).SetReply(query)
		switch question := query.Question[0]; {
		case question.Name != known.Header().Name:
			reply.Rcode = dns.RcodeNameError
		case question.Qtype == known.Header().Rrtype:
			reply.Answer = []dns.RR{known}
		}
		_ = w.WriteMsg(reply)
	}))
}

// addRecord adds a record that no object requests.
func (s *suite) addRecord(bind *stack.Named, record string) {
	s.Helper()
	nsupdate := exec.CommandContext(s.Context(), "nsupdate", "-y", bind.Key.Algorithm+":"+bind.Key.Name+":"+bind.Key.Secret)
	nsupdate.Stdin = strings.NewReader(fmt.Sprintf("server %s\nadd %s\nsend\n", strings.Replace(bind.Addr, ":", " ", 1), record))
	if out, err := nsupdate.CombinedOutput(); err != nil {
		s.Fatalf("nsupdate: %v: %s", err, out)
	}
}

func (s *suite) setStatus(object, status string) {
	s.Helper()
	s.kubectl("patch", object, "--subresource=status", "--type=merge", `--patch={"status":`+status+`}`)
}

// nameServer gives the load balancer of a release's CoreDNS an address, waits until CoreDNS responds, and returns where tests reach it.
func (s *suite) nameServer(namespace, loadBalancerIP string) string {
	s.Helper()
	s.must(s.Address(s.Context(), namespace, "service/dns-webhook-dns", loadBalancerIP))
	server, err := s.Addr(s.Context(), namespace, "dns-webhook-dns")
	s.must(err)
	s.awaitAnswers(server, answers{"example.net A": "REFUSED"})
	return server
}

// awaitPods waits until the webhook has exactly this number of pods, and returns their addresses.
func (s *suite) awaitPods(namespace string, count int) (addresses []string) {
	s.Helper()
	s.eventually(func(ctx context.Context) error {
		out, err := s.Kubectl(ctx, "get", "pods", "--namespace", namespace, "--selector=app.kubernetes.io/name=spokedns-webhook",
			"--output=jsonpath={.items[*].status.podIP}")
		if addresses = strings.Fields(out); err == nil && len(addresses) != count {
			err = fmt.Errorf("got pods at %q, want %d", addresses, count)
		}
		return err
	})
	return addresses
}

// losesNoAnswer queries a name continuously during a change.
func (s *suite) losesNoAnswer(server, name string, change func()) {
	s.Helper()
	program, err := cluster.Program(s.Context(), s.TempDir(), "./fleet/rollout/lookups")
	s.must(err)
	lookups, err := cluster.StartLookups(exec.CommandContext(s.Context(), program, "-least=2000", server, name))
	s.must(err)
	change()
	tally, err := lookups.Stop()
	s.must(err)
	s.Logf("%d lookups of %s, %d failed", tally.Asked, name, len(tally.Failed))
	if len(tally.Failed) > 0 {
		s.Errorf("lookups failed: %v", tally.Failed)
	}
}
