package journey_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The name shop has the first line that works, and both has each one. The firewall only has a mapping for the name mapped.
func namesLeaveALineWhoseCheckFails(t *testing.T, network stack.IsolatedNetwork) {
	const fiber4, lte4, mapped4 = "81.2.69.11", "81.2.69.12", "81.2.70.10"
	s := newFaultySite(t)
	dns := bind(s)
	fiber, lte := s.connectLine(network, fiber4), s.connectLine(network, lte4)
	c := s.combining(`
fiber: {static: [`+fiber4+`], check: `+lineCheck+`}
lte: {static: [`+lte4+`], check: `+lineCheck+`}
firewall: {nat: {10.2.0.0/24: 81.2.70.0/24}}
online: {first: [firewall, fiber, lte]}
both: {all: [fiber, lte]}`,
		[2]string{"both", "both"}, [2]string{"*", "online"})
	s.apply(
		ingress{name: "shop", class: "nginx", hosts: []string{"shop", "both"}, at: []string{"10.1.0.10"}},
		ingress{name: "mapped", class: "nginx", hosts: []string{"mapped"}, at: []string{"10.2.0.10"}},
	)
	s.start(c, stack.ExternalDNSConfig{})
	dns.answers("shop", "A", fiber4)
	dns.answers("both", "A", fiber4, lte4)
	dns.answers("mapped", "A", mapped4)

	fiber.cut()
	dns.answers("shop", "A", lte4)
	dns.answers("both", "A", lte4)
	s.explains("shop", "target online", "fiber is down", "lte is used ("+lte4+")")

	// The new process has never seen the first line pass its check, and must not return to it.
	s.restartWithoutWrites(c, "-again")

	// A line that has just failed may fail again, so the names only return to it when they have no other one.
	fiber.repair()
	s.staysSettled(3)
	dns.answersNow("shop", "A", lte4)
	lte.cut()
	dns.answers("shop", "A", fiber4)
	dns.answers("both", "A", fiber4)

	fiber.cut()
	s.explains("both", "fiber is down", "lte is down")
	s.settle()
	dns.answersNow("shop", "A", fiber4)
	dns.answersNow("both", "A", fiber4)
	dns.answersNow("mapped", "A", mapped4)
	s.checkRunning()
}

// All of this works while external-dns is down.
func aUserEndsTheReturnDelay(t *testing.T, network stack.IsolatedNetwork) {
	const fiber4, lte4 = "81.2.69.15", "81.2.69.16"
	s := newFaultySite(t)
	dns := bind(s)
	s.allow("spokedns-webhook", `
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}
  - {apiGroups: [""], resources: [events], verbs: [create]}`)
	fiber := s.connectLine(network, fiber4)
	s.apply(ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{"10.1.0.10"}})
	leader := s.startPod(podName, s.combining(`
fiber: {static: [`+fiber4+`], check: `+lineCheck+`}
lte: {static: [`+lte4+`]}
online: {first: [fiber, lte]}`, [2]string{"*", "online"}))
	dns.answers("shop", "A", fiber4)
	leader.dns.Stop()

	fiber.cut()
	dns.answers("shop", "A", lte4)
	if out, err := s.confirm(s.shared.identity.webhook, nil, "--target=fiber"); err == nil || !strings.Contains(out, "Waiting now: none") {
		t.Errorf("while the line is down, got %v:\n%s", err, out)
	}
	fiber.repair()
	s.must(stack.Eventually(s.ctx, waitTimeout, func(context.Context) error {
		if out, err := s.confirm(s.shared.identity.webhook, nil, "--target=fiber"); err != nil {
			return fmt.Errorf("%w:\n%s", err, out)
		}
		return nil
	}))
	dns.answers("shop", "A", fiber4)
}

// Three lines have their own ConfigMaps. The second one is behind carrier-grade NAT.
func namesLeaveALineThatIsReportedDown(t *testing.T, _ stack.IsolatedNetwork) {
	const fiber4, lte4, dsl4, nextDSL4 = "81.2.69.21", "81.2.69.22", "81.2.69.23", "81.2.69.24"
	s := newFaultySite(t)
	dns := bind(s)
	s.mayReadLines()
	s.reportLine("fiber", lineState{v4: fiber4})
	s.reportLine("lte", lineState{v4: lte4, behindCGNAT: true})
	s.reportLine("dsl", lineState{v4: dsl4})
	c := s.combining(`
fiber: {wanIP: {name: fiber}}
lte: {wanIP: {name: lte}}
dsl: {wanIP: {name: dsl}}
online: {first: [fiber, lte, dsl]}
each: {all: [fiber, lte, dsl]}`,
		[2]string{"each", "each"}, [2]string{"*", "online"})
	s.apply(ingress{name: "shop", class: "nginx", hosts: []string{"shop", "each"}, at: []string{"10.1.0.10"}})
	s.start(c, stack.ExternalDNSConfig{})
	dns.answers("shop", "A", fiber4)
	dns.answers("each", "A", fiber4, dsl4)
	s.explains("each", "fiber is used", "lte is down", "carrier-grade NAT", "dsl is used")

	// Without its ConfigMap, the first line is only unknown.
	s.must(s.shared.api.Delete(s.ctx, "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: fiber, namespace: "+s.ns+"}"))
	s.restartWithoutWrites(c, "-again")

	s.reportLine("fiber", lineState{v4: fiber4, down: "the router has no connection"})
	dns.answers("shop", "A", dsl4)
	dns.answers("each", "A", dsl4)
	s.explains("shop", "fiber is down", "the router has no connection", "lte is down", "dsl is used ("+dsl4+")")

	s.reportLine("dsl", lineState{v4: nextDSL4})
	dns.answers("shop", "A", nextDSL4)
	dns.answers("each", "A", nextDSL4)

	// If no line works, the last address stays.
	s.reportLine("dsl", lineState{v4: nextDSL4, down: "the router has no connection"})
	s.explains("shop", "dsl is down")
	s.restartWithoutWrites(c, "-third")
	dns.answersNow("shop", "A", nextDSL4)
	dns.answersNow("each", "A", nextDSL4)

	s.reportLine("fiber", lineState{v4: fiber4})
	dns.answers("shop", "A", fiber4)
	dns.answers("each", "A", fiber4)
	s.checkRunning()
}

// Two clusters share a name, and one of them has two lines. Its external-dns synchronizes only at the start.
func aSharedNameFollowsTheLine(t *testing.T, network stack.IsolatedNetwork) {
	const fiber4, lte4, green4 = "81.2.69.31", "81.2.69.32", "81.2.69.33"
	blue, green := newFaultySite(t), newSite(t)
	green.zone = blue.zone
	dns := bind(blue)
	fiber := blue.connectLine(network, fiber4)
	blue.connectLine(network, lte4)
	blue.apply(ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{"10.1.0.10"}})
	green.apply(ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{green4}})

	c := blue.setupForSharing("blue", "share: true", dns.addr)
	c.views[0].rules = "- {match: {namespaces: [" + blue.ns + "]}, action: rewrite, target: online, ttl: 2s, share: true}\n- {action: drop}"
	c.targets = `
fiber: {static: [` + fiber4 + `], check: ` + lineCheck + `}
lte: {static: [` + lte4 + `], check: ` + lineCheck + `}
online: {first: [fiber, lte]}`
	blue.startWebhook(stack.WebhookConfig{ConfigYAML: c.yaml(blue)})
	blue.startExternalDNS(stack.ExternalDNSConfig{Owner: "blue", Interval: onlyAtStart})
	dns.answers("shop", "A", fiber4)
	green.startSharing("green", "share: true", dns.addr, firstStart)
	dns.answers("shop", "A", fiber4, green4)

	fiber.cut()
	dns.answers("shop", "A", lte4, green4)
	green.settle()
	green.staysSettled(2)
	dns.answersNow("shop", "A", lte4, green4)
	blue.checkRunning()
}
