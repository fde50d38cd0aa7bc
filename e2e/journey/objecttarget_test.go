package journey_test

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/alerttest"
)

// followingEdge configures a webhook whose target follows the Service or Gateway "edge". Of that kind, the webhook may read only this
// object, as with the chart's Role.
func (s *site) followingEdge(kind, check string) stack.WebhookConfig {
	s.Helper()
	user := s.ns // unique to the test
	identity, err := s.shared.api.Identity(s.ctx, user, []rbacv1.PolicyRule{
		{APIGroups: []string{"networking.k8s.io"}, Resources: []string{"ingresses", "ingressclasses"}, Verbs: []string{"get", "list", "watch"}},
		{APIGroups: []string{""}, Resources: []string{"events"}, Verbs: []string{"create"}},
		stack.UseLeases(),
	})
	s.must(err)
	group := ""
	if kind == "gateway" {
		group = "gateway.networking.k8s.io"
	}
	s.allow(user, fmt.Sprintf(`
  - apiGroups: ['%s']
    resources: [%ss]
    resourceNames: [edge]
    verbs: [get, list, watch]`, group, kind))

	config := setup{
		views:   []view{{name: "internal", backend: s.bind(), rules: "- {action: rewrite, target: hub, evenWithoutAddress: true, ttl: 2s}"}},
		check:   check,
		options: s.ownership("e2e") + "kubernetes: {kinds: [ingress]}\nrails: {deleteAfter: 0s}\n",
	}.yaml(s)
	staticTarget := "static: ['" + hub4 + "']" // what setup writes for the target hub
	objectTarget := kind + ": {namespace: " + s.ns + ", name: edge}"
	config = strings.Replace(config, staticTarget, objectTarget, 1)
	return stack.WebhookConfig{Kubeconfig: identity, ConfigYAML: config}
}

// Names follow the address and the host name of a Service or Gateway, and keep the last one while the object is missing.
func TestATargetFollowsAnObject(t *testing.T) {
	t.Parallel()
	for kind, edge := range map[string]func(at string) testObject{
		"service": func(at string) testObject { return service{name: "edge", at: []string{at}} },
		"gateway": func(at string) testObject { return gateway{name: "edge", class: "envoy", at: []string{at}} },
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			s := newFaultySite(t)
			dns := bind(s)
			hosts := []string{"shop", "bare"}
			s.apply(edge("10.2.0.1"), shopIngress(), ingress{name: "bare", class: "nginx", hosts: []string{"bare"}})
			const noHealthCheck = ""
			config := s.followingEdge(kind, noHealthCheck)
			config.Env = []string{"POD_NAME=" + podName, "POD_NAMESPACE=" + s.ns}
			s.startWebhook(config)
			s.startExternalDNS(stack.ExternalDNSConfig{Sources: []string{"ingress"}})
			for _, at := range []string{"10.2.0.1", "10.2.0.2", "lb-1.cloud.example.net", "lb-2.cloud.example.net", "10.2.0.3"} {
				s.apply(edge(at))
				typ := "A"
				if isHostName(at) {
					typ = "CNAME"
				}
				for _, host := range hosts {
					dns.answers(host, typ, at)
				}
			}

			checkAddressKept := func() {
				t.Helper()
				s.logged(s.webhook.Part, "edge does not exist")
				s.settle()
				for _, host := range hosts {
					dns.answersNow(host, "A", "10.2.0.3")
				}
			}

			unknown := alerttest.Watch(t, "webhook", "SpokednsTargetAddressUnknown", s.webhook.Status)
			unknown.Silent()
			s.remove(edge("10.2.0.3"))
			checkAddressKept()
			unknown.Fires()
			s.awaitEvent("Warning", "TargetAddressUnknown", kind+"/"+s.ns+"/edge does not exist")

			// The address is also kept after a restart.
			s.dns.Stop()
			s.webhook.Stop()
			config.Name = "webhook-again"
			s.startWebhook(config)
			s.startExternalDNS(stack.ExternalDNSConfig{Name: "external-dns-again", Sources: []string{"ingress"}})
			checkAddressKept()

			s.apply(edge("10.2.0.4"))
			for _, host := range hosts {
				dns.answers(host, "A", "10.2.0.4")
			}
			s.checkRunning()
		})
	}
}

// The addresses of a Service are checked, including one that it gets later.
func TestFailedServiceAddressIsRemoved(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	first := s.listen("127.0.0.2:0")
	_, port, _ := net.SplitHostPort(first.Addr().String())
	second, third := s.listen("127.0.0.3:"+port), s.listen("127.0.0.4:"+port)
	awaitProbe := func(l net.Listener) {
		t.Helper()
		s.must(l.(*net.TCPListener).SetDeadline(time.Now().Add(waitTimeout)))
		conn, err := l.Accept()
		s.must(err)
		s.must(conn.Close())
	}

	s.apply(service{name: "edge", at: []string{"127.0.0.2", "127.0.0.3"}}, shopIngress())
	s.startWebhook(s.followingEdge("service", "{tcp: "+port+", every: 1s}"))
	s.startExternalDNS(stack.ExternalDNSConfig{Sources: []string{"ingress"}})
	dns.answers("shop", "A", "127.0.0.2", "127.0.0.3")
	awaitProbe(second) // only an address that has passed its check once can be removed
	s.must(second.Close())
	dns.answers("shop", "A", "127.0.0.2")

	s.apply(service{name: "edge", at: []string{"127.0.0.2", "127.0.0.3", "127.0.0.4"}})
	dns.answers("shop", "A", "127.0.0.2", "127.0.0.4")
	awaitProbe(third)
	s.must(third.Close())
	dns.answers("shop", "A", "127.0.0.2")
	s.checkRunning()
}
