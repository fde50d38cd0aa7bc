package journey_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/spokedns/spokedns/e2e/stack"
)

var loggedWarning = regexp.MustCompile(`(?m)^.*level(=|":")(WARN|ERROR).*$`)

// expectQuiet checks at the end of a test without faults that there is no warning in the log of a webhook, or in the Events.
func (s *site) expectQuiet(webhook *stack.Webhook) {
	s.Cleanup(func() {
		if s.hasFaults || s.Failed() {
			return
		}
		log, err := os.ReadFile(webhook.Log)
		s.must(err)
		for _, line := range loggedWarning.FindAll(log, 3) {
			s.Errorf("a correct setup must be quiet, but the webhook has logged %s", line)
		}

		client, err := kubernetes.NewForConfig(s.shared.api.Config)
		s.must(err)
		events, err := client.CoreV1().Events(s.ns).List(context.WithoutCancel(s.ctx), metav1.ListOptions{FieldSelector: "type=Warning"})
		s.must(err)
		for _, event := range events.Items {
			s.Errorf("a correct setup must be quiet, but %s has the Event %s: %s", event.InvolvedObject.Name, event.Reason, event.Message)
		}
	})
}

// The objects are those that the guides of Envoy Gateway, Traefik and cert-manager lead to, in the order in which their controllers write
// them. The name "app" has one object for each view.
func TestUsualObjectsCauseNoWarning(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dns := bind(s)
	const rules = `
- {match: {ingressClasses: [traefik]}, action: rewrite, target: hub}
- {match: {gatewayClasses: [eg]}, action: rewrite, target: hub}
- {action: drop}
`
	s.start(setup{views: []view{
		{name: "public", backend: s.bind(), rules: rules},
		{name: "internal", backend: s.etcd(), rules: "- {match: {hosts: ['" + s.name("app") + "'], kinds: [ingress]}, action: drop}"},
	}, options: s.onlyOwnNamespace()}, stack.ExternalDNSConfig{Sources: []string{"ingress", "service", "gateway-httproute"}})

	// Each object gets its address or its status a moment after its creation.
	withCertificate := map[string]string{"cert-manager.io/cluster-issuer": "acme", "traefik.ingress.kubernetes.io/router.tls": "true"}
	app := ingress{name: "app", class: "traefik", hosts: []string{"app"}, annotations: withCertificate}
	solver := ingress{name: "cm-acme-http-solver-x", class: "traefik", hosts: []string{"app"}}
	inside := service{name: "app", hosts: []string{"app"}}
	envoy := gateway{name: "eg", class: "eg"}
	route := httpRoute{name: "backend", gateway: "eg", hosts: []string{"www"}}
	routeSolver := httpRoute{name: "cm-acme-http-solver-y", gateway: "eg", hosts: []string{"www"}}
	redirect := httpRoute{name: "tls-redirect", gateway: "eg"}
	s.apply(app, inside, envoy, route, redirect)
	s.settle()
	app.at, inside.at, envoy.at = []string{"10.1.0.1"}, []string{"10.1.0.2"}, []string{"10.1.0.3"}
	s.apply(app, inside, envoy, solver, routeSolver)
	dns.answers("app", "A", hub4)
	dns.answers("www", "A", hub4)
	s.settle()
	solver.at = app.at
	s.apply(solver)
	s.settle()
	s.remove(solver, routeSolver)

	inside.at = []string{"10.1.0.4"}
	s.apply(inside)
	s.settle()
	// All tests share the cluster, so only the lines about this one count.
	ownWarning := regexp.MustCompile(`(?m)^(WARN|FAIL) +(\S+ ` + s.zone + `|.*objects .*/` + s.ns + `/|.*\.` + s.zone + `)`)
	report := s.doctor("--url="+s.webhook.Status, "--", "--txt-owner-id=e2e", "--txt-prefix=_owner-%{record_type}.", "--namespace="+s.ns)
	if !strings.Contains(report, " passed, 0 failed") || ownWarning.MatchString(report) {
		s.Errorf("want no warning from doctor:\n%s", report)
	}
	s.awaitOutput("spokedns doctor", healthy)
	plan, err := exec.CommandContext(s.ctx, s.shared.program, "plan", "--config="+s.webhook.ConfigFile,
		"--kubeconfig="+s.shared.api.Kubeconfig, "--", "--txt-owner-id=e2e", "--txt-prefix=_owner-%{record_type}.", "--namespace="+s.ns,
	).CombinedOutput()
	if err != nil || strings.Contains(string(plan), "WARNING") {
		s.Errorf("want a plan without changes and warnings: %v\n%s", err, plan)
	}
	if out := s.paste("spokedns explain " + s.name("app")); strings.Contains(out, "another program") {
		s.Errorf("explain blames somebody for the new address:\n%s", out)
	}
	s.remove(app, inside, route)
	s.settle()
}

// The API server refuses Events in a namespace that is being deleted, with the same status as for a missing permission.
func TestADeletedNamespaceCausesNoWarning(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dns := bind(s)
	const rules = "- {match: {ingressClasses: [public]}, action: keep}\n- {action: drop}"
	config := setup{views: []view{{name: "public", backend: s.bind(), rules: rules}}}
	s.startWebhook(stack.WebhookConfig{ConfigYAML: config.yaml(s), Env: []string{"POD_NAMESPACE=default", "STATE_LEASE=" + s.ns}})
	s.startExternalDNS(stack.ExternalDNSConfig{})
	app := ingress{name: "app", class: "public", hosts: []string{"app"}, at: []string{"10.1.0.1"}}
	s.apply(app)
	dns.answers("app", "A", "10.1.0.1")

	// Without a controller for namespaces, the objects stay.
	s.must(s.shared.api.Clientset.CoreV1().Namespaces().Delete(s.ctx, s.ns, metav1.DeleteOptions{}))
	app.class = "internal" // the webhook reports that in an Event
	s.apply(app)
	dns.answers("app", "A")
	s.settle()
}

func TestDoctorAndExplainGiveTheSameReason(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	s.start(setup{views: []view{{name: "public", backend: s.bind(), rules: "- {action: keep}"}}},
		stack.ExternalDNSConfig{Sources: []string{"gateway-httproute"}})
	s.apply(httpRoute{name: "www", gateway: "missing", hosts: []string{"www"}, refused: true})
	s.must(s.shared.api.ApplyYAML(s.ctx, `{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {name: other, namespace: `+
		s.ns+`, annotations: {external-dns.kubernetes.io/cloudflare-proxied: "true"}},
  spec: {gatewayClassName: eg, listeners: [{name: http, port: 80, protocol: HTTP}]}}`))

	reason := "no Gateway accepts it: [^\n]*" + s.ns + "/missing does not exist"
	s.awaitOutput("spokedns explain "+s.name("www"), `\A[^\n]*`+reason)
	report := s.doctor()
	_, problems, _ := strings.Cut(report, " skipped.\n")
	for _, want := range []string{reason, s.ns + "/other: .*cloudflare-proxied has no effect on a Gateway"} {
		if !regexp.MustCompile("WARN .*" + want).MatchString(problems) {
			s.Errorf("want a warning like %s at the end of:\n%s", want, report)
		}
	}
}

// The standard channel of the Gateway API has UDPRoutes, but not in the version that external-dns reads.
func TestDoctorReportsASourceWhoseVersionIsNotServed(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.startWebhook(stack.WebhookConfig{Kubeconfig: s.shared.api.Kubeconfig, ConfigYAML: setup{
		views:   []view{{name: "public", backend: s.bind(), rules: "- {action: drop}"}},
		options: "externalDNSFilters: {sources: [gateway-udproute]}\nkubernetes: {kinds: [udproute]}\n",
	}.yaml(s)})
	report := s.doctor("--kubeconfig=" + s.shared.api.Kubeconfig)
	if !regexp.MustCompile(`FAIL .*udproutes in gateway.networking.k8s.io/v1alpha2, so external-dns exits`).MatchString(report) {
		s.Errorf("want a failure for the version:\n%s", report)
	}
}

func TestADeveloperExplainsAnObjectFromItsEvents(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	developer, err := s.shared.api.Identity(s.ctx, s.ns, []rbacv1.PolicyRule{})
	s.must(err)
	s.allow(s.ns, `[{apiGroups: [""], resources: [events], verbs: [list]}]`)
	s.start(setup{views: []view{{name: "public", backend: s.bind(), rules: "- {action: keep}"}}}, stack.ExternalDNSConfig{})
	s.apply(ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{"10.1.0.1"},
		annotations: map[string]string{"external-dns.kubernetes.io/webhook-view": "pubilc"}})

	explain := func(subject string) (string, error) {
		out, err := exec.CommandContext(s.ctx, s.shared.program, "explain", subject, "--kubeconfig="+developer).CombinedOutput()
		return string(out), err
	}
	s.must(stack.Eventually(s.ctx, waitTimeout, func(context.Context) error {
		out, err := explain("ing/" + s.ns + "/shop")
		answer, _, _ := strings.Cut(out, "\n")
		if err != nil || !strings.Contains(answer, "pubilc") || !strings.Contains(out, "They do not show") {
			return fmt.Errorf("error %w, and:\n%s", err, out)
		}
		return nil
	}))
	if out, err := explain(s.name("shop")); err == nil || !strings.Contains(out, "only name your object") {
		s.Errorf("error %v, and:\n%s", err, out)
	}
}
