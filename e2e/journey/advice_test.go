package journey_test

import (
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// paste runs a command in a shell, and confirms its question. In that shell, spokedns is a function that adds the flags which the program
// would find by itself in a pod.
func (s *site) paste(command string) string {
	takeoverFlags := fmt.Sprintf("--config=%s --kubeconfig=%s --like=deployment/external-dns --namespace=%s",
		s.webhook.ConfigFile, s.shared.api.Kubeconfig, s.ns)
	script := fmt.Sprintf(`spokedns() {
		case $1 in
		takeover) %s "$@" %s ;;
		*) %s "$@" --url=%s ;;
		esac
	}; `, s.shared.program, takeoverFlags, s.shared.program, s.webhook.Status)
	shell := exec.CommandContext(s.ctx, "sh", "-c", script+command)
	shell.Stdin = strings.NewReader("y\n")
	out, _ := shell.CombinedOutput() // the callers check the output
	return string(out)
}

// awaitOutput repeats a command until its output matches an expression, and returns the expression's last group.
func (s *site) awaitOutput(command, expression string) string {
	s.Helper()
	var match []string
	s.must(stack.Eventually(s.ctx, stack.Patience, func(context.Context) error {
		out := s.paste(command)
		match = regexp.MustCompile(expression).FindStringSubmatch(out)
		if match == nil {
			return fmt.Errorf("%s prints nothing like %s:\n%s", command, expression, out)
		}
		return nil
	}))
	return match[len(match)-1]
}

// onlyOwnNamespace returns the setting with which doctor reports no mistakes in the objects of other tests.
func (s *site) onlyOwnNamespace() string { return "externalDNSFilters: {namespaces: [" + s.ns + "]}\n" }

const (
	quickDoctor = "spokedns doctor --timeout=1ms"
	healthy     = " 0 failed, 0 with a warning"
)

func TestTheAdviceOfDoctorSolvesTheProblem(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	restartExternalDNS := func(c stack.ExternalDNSConfig) {
		s.dns.Stop()
		s.startExternalDNS(c)
		s.must(s.shared.api.ApplyYAML(s.ctx, deploymentOf(s, s.dns.Args()))) // takeover reads the flags from this Deployment
	}

	// The record "manual" has no owner. www gets an owner ID that the printed commands must quote for the shell.
	s.nsupdate("A", "manual", "203.0.113.99")
	const rules = "- {match: {labels: {via: hub}}, action: rewrite, target: hub}\n- {action: keep}"
	config := setup{views: []view{{name: "public", backend: s.bind(), rules: rules}}, options: s.onlyOwnNamespace()}
	s.apply(ingress{name: "www", class: "nginx", hosts: []string{"www"}, at: []string{"10.1.0.9"}})
	s.start(config, stack.ExternalDNSConfig{Owner: "team a's $cluster", TXTPrefix: "k8s."})
	dns.answers("www", "A", "10.1.0.9")

	// With a new owner ID, external-dns owns neither name. doctor suggests explain, which suggests the takeover.
	restartExternalDNS(stack.ExternalDNSConfig{Owner: "here", TXTPrefix: "k8s."})
	s.apply(ingress{name: "www", class: "nginx", hosts: []string{"www", "manual"}, at: []string{"10.1.0.10"}})
	for _, host := range []string{"manual", "www"} {
		explain := s.awaitOutput(quickDoctor, "WARN .*`(spokedns explain "+host+".*?)`")
		takeover := s.awaitOutput(explain, "`(spokedns takeover.*?)`")
		t.Log(s.paste(takeover))
		dns.answers(host, "A", "10.1.0.10")
	}
	s.awaitOutput(quickDoctor, healthy)

	// The prefix does not work for the apex. doctor suggests another one, and a takeover after which www can still be updated.
	s.apply(ingress{name: "apex", class: "nginx", hosts: []string{"@"}, at: []string{"10.1.0.10"}})
	prefix := s.awaitOutput(quickDoctor, `--txt-prefix .*? such as "(.*?)"`)
	takeover := s.awaitOutput(quickDoctor, "then run `(.*?)`")
	restartExternalDNS(stack.ExternalDNSConfig{Owner: "here", TXTPrefix: prefix})
	dns.answers("@", "A", "10.1.0.10")
	t.Log(s.paste(takeover))
	s.apply(ingress{name: "www", class: "nginx", hosts: []string{"www", "manual"}, at: []string{"10.1.0.11"}})
	dns.answers("www", "A", "10.1.0.11")
}

func TestExplainSaysWhyANameIsMissing(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)

	// Each name is missing for another reason: shop for the dry run, mqtt because Services are not read, and wiki for the rules.
	rules := "- {match: {ingressClasses: [nginx]}, action: rewrite, target: hub}\n- {action: drop}"
	s.apply(shopIngress())
	s.start(setup{views: []view{{name: "public", backend: s.bind(), rules: rules}}, options: "dryRun: true\nkubernetes: {kinds: [ingress]}\n"},
		stack.ExternalDNSConfig{Sources: []string{"ingress"}})
	s.awaitOutput("spokedns explain "+s.name("shop"), `pending in view public: this is a dry run`)
	s.awaitOutput(quickDoctor, "WARN .* dry run")
	s.awaitOutput("spokedns explain "+s.name("mqtt"), `webhook\.externalDNS\.sources.* service`)

	s.dns.Stop()
	s.apply(ingress{name: "wiki", class: "nginx-internal", hosts: []string{"wiki"}, at: []string{"10.1.0.11"}})
	s.awaitOutput("spokedns explain "+s.name("wiki"), `excluded by a rule\s+why .* ingressClasses nginx, but the object has nginx-internal`)
}
