package journey_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The journeys of combined targets check public addresses, so they need a network of their own. They share it, and its servers.
func TestCombinedTargets(t *testing.T) {
	t.Parallel()
	stack.Isolated(t, func(t *testing.T, network stack.IsolatedNetwork) {
		for name, journey := range map[string]func(*testing.T, stack.IsolatedNetwork){
			"a correct setup is quiet":                 combinedTargetsAreQuiet,
			"names leave a line whose check fails":     namesLeaveALineWhoseCheckFails,
			"names leave a line that is reported down": namesLeaveALineThatIsReportedDown,
			"a user ends the return delay":             aUserEndsTheReturnDelay,
			"a shared name follows the line":           aSharedNameFollowsTheLine,
			"names follow a host name":                 namesFollowAHostName,
			"bad answers are not published":            badAnswersAreNotPublished,
			"rotating answers cause no writes":         rotatingAnswersCauseNoWrites,
			"hosts follow the prefix":                  hostsFollowThePrefix,
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				journey(t, network)
			})
		}
	})
}

// combining returns a setup with one public view. Each pair is a host, or * for the remaining ones, and the name of its target.
func (s *site) combining(targets string, pairs ...[2]string) setup {
	var rules strings.Builder
	for _, pair := range pairs {
		host, target := pair[0], pair[1]
		match := "{}"
		if host != "*" {
			match = "{hosts: ['" + s.name(host) + "']}"
		}
		fmt.Fprintf(&rules, "- {match: %s, action: rewrite, target: %s, ttl: 2s}\n", match, target)
	}
	return setup{
		views:   []view{{name: "public", backend: s.bind(), rules: rules.String()}},
		targets: targets,
		options: s.ownership("e2e") + s.onlyOwnNamespace() + "heartbeat: false\n", // a heartbeat would change the serial number
	}
}

// restartWithoutWrites replaces the webhook and external-dns by new processes, and checks that they leave the zone as it is.
func (s *site) restartWithoutWrites(c setup, suffix string) {
	s.Helper()
	s.settle()
	before := bind(s).serial()
	s.dns.Stop()
	s.webhook.Stop()
	s.startWebhook(stack.WebhookConfig{Name: "webhook" + suffix, ConfigYAML: c.yaml(s)})
	s.startExternalDNS(stack.ExternalDNSConfig{Name: "external-dns" + suffix})
	s.settle()
	s.staysSettled(3)
	if after := bind(s).serial(); after != before {
		s.Errorf("the restart has changed the zone %d times:\n%s", after-before, s.webhook.LogTail(20))
	}
}

// All kinds of targets are nested, and nothing fails. A restart is no reason for a failover.
func combinedTargetsAreQuiet(t *testing.T, network stack.IsolatedNetwork) {
	const fiber4, lte4, cloud4 = "81.2.69.1", "81.2.69.2", "81.2.69.3"
	s := newSite(t)
	dns := bind(s)
	s.connectLine(network, fiber4)
	s.connectLine(network, lte4)
	s.mayReadLines()
	s.reportLine("fiber", lineState{v4: fiber4, prefix: "2a02:1:0:100::/56"})
	s.reportLine("lte", lineState{v4: lte4, prefix: "2a02:2:0:200::/64"})
	upstream := s.startUpstream()
	upstream.set("lb.cloud.example.net", cloud4)

	c := s.combining(`
fiber: {wanIP: {name: fiber, families: [ipv4]}, check: `+lineCheck+`}
lte: {wanIP: {name: lte, families: [ipv4]}, check: `+lineCheck+`}
online: {first: [fiber, lte]}
firewall: {nat: {10.1.0.0/24: 81.2.70.0/24}}
mapped: {first: [firewall, online]}
balancer: {static: [lb.cloud.example.net]}
cloud: {resolve: {target: balancer, nameServers: ['`+upstream.addr+`']}}
everywhere: {all: [online, cloud]}
fiber6: {wanIP: {name: fiber}}
lte6: {wanIP: {name: lte}}
online6: {first: [fiber6, lte6]}
mail: {hostPart: {prefix: online6, address: '::25'}}`,
		[2]string{"@", "everywhere"}, [2]string{"mail", "mail"}, [2]string{"*", "mapped"})
	s.apply(
		ingress{name: "shop", class: "nginx", hosts: []string{"@", "mail", "shop"}, at: []string{"10.1.0.10"}},
		ingress{name: "unmapped", class: "nginx", hosts: []string{"unmapped"}, at: []string{"10.2.0.10"}},
	)
	s.start(c, stack.ExternalDNSConfig{})
	dns.answers("@", "A", fiber4, cloud4)
	dns.answers("mail", "A", fiber4)
	dns.answers("mail", "AAAA", "2a02:1:0:100::25")
	dns.answers("shop", "A", "81.2.70.10")
	dns.answers("unmapped", "A", fiber4)
	s.explains("unmapped", "target online", "fiber is used", "lte")

	s.restartWithoutWrites(c, "-again")
	s.checkRunning()
}
