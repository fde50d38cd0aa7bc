package journey_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The steps of docs/migrate/move.md. Every query is answered with the address of exactly one cluster.
func TestNamesMoveToANewClusterWithoutAGap(t *testing.T) {
	t.Parallel()
	const oldAddress, newAddress = "203.0.113.1", "203.0.113.2"
	blue, green := newSite(t), newSite(t)
	green.zone = blue.zone
	dns := bind(blue)
	hosts := []string{"shop", "api", "www"}
	const notShared = "null"
	const defaultLimits = ""
	const noLimits = "rails: {maxDeleteShare: 1, deleteAfter: 0s, keepAddresses: 0s}\n"
	config := func(s *site, owner, share, deletionLimits string) setup {
		// One API server simulates both clusters.
		rules := "- {match: {namespaces: [" + s.ns + "]}, action: keep, share: " + share + "}\n- {action: drop}"
		return setup{views: []view{{name: "public", backend: s.bind(), rules: rules}}, options: s.ownership(owner) + deletionLimits}
	}
	// The cluster with the lowest number has its address in the answer.
	withPriority := func(priority int) string { return fmt.Sprintf("{mode: first, priority: %d}", priority) }
	awaitAllAt := func(address string) {
		t.Helper()
		for _, host := range hosts {
			dns.answers(host, "A", address)
		}
	}
	awaitAllSharedBy := func(owners ...string) {
		t.Helper()
		for _, host := range hosts {
			dns.sharedBy(host, owners...)
		}
	}

	// Only blue has the name "retired", so the drain must delete it.
	blue.apply(ingress{name: "apps", class: "nginx", hosts: slices.Concat(hosts, []string{"retired"}), at: []string{oldAddress}})
	blue.start(config(blue, "blue", notShared, defaultLimits), stack.ExternalDNSConfig{Owner: "blue"})
	awaitAllAt(oldAddress)

	// A client queries the hosts during all steps.
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	wrongAnswer := make(chan error, 1)
	go func() { wrongAnswer <- dns.oneOf(ctx, noQueryPause, hosts, oldAddress, newAddress) }()

	t.Log("1. blue shares its names")
	blue.reload(config(blue, "blue", withPriority(20), defaultLimits))
	awaitAllSharedBy("blue")

	t.Log("2. green joins")
	green.apply(ingress{name: "apps", class: "nginx", hosts: hosts, at: []string{newAddress}})
	green.start(config(green, "green", withPriority(30), defaultLimits), stack.ExternalDNSConfig{Owner: "green"})
	awaitAllSharedBy("blue", "green")
	for _, host := range hosts {
		dns.answersNow(host, "A", oldAddress)
	}

	t.Log("3. the names switch, back, and again")
	for _, step := range []struct {
		priority int
		address  string
	}{{10, newAddress}, {30, oldAddress}, {10, newAddress}} {
		green.reload(config(green, "green", withPriority(step.priority), defaultLimits))
		awaitAllAt(step.address)
	}

	t.Log("4. blue is drained, with the settings of the chart, and uninstalled")
	const matchesNoObject = "dns.spokedns.io/drain,!dns.spokedns.io/drain"
	blue.dns.Stop()
	blue.webhook.Stop()
	blue.startWebhook(stack.WebhookConfig{
		Name:       "webhook-drain",
		ConfigYAML: config(blue, "blue", withPriority(20), noLimits).yaml(blue),
	})
	blue.startExternalDNS(stack.ExternalDNSConfig{
		Name: "external-dns-drain", Owner: "blue", Sources: []string{"ingress"}, ExtraArgs: []string{"--label-filter=" + matchesNoObject},
	})
	blue.must(stack.Eventually(ctx, waitTimeout, stack.AnswersOK(http.DefaultClient, blue.webhook.Status+"/readyz?require=drained")))
	blue.dns.Stop()
	blue.webhook.Stop()
	awaitAllSharedBy("green")
	dns.checkNoRecords("retired", "A")

	t.Log("5. green stops sharing")
	green.reload(config(green, "green", notShared, defaultLimits))
	awaitAllSharedBy() // no cluster
	for _, host := range hosts {
		dns.ownedBy(host, "green", "ingress/"+green.ns+"/apps")
	}
	green.settle()
	awaitAllAt(newAddress)
	stop()
	if err := <-wrongAnswer; err != nil {
		t.Error(err)
	}
	green.checkRunning()
}

// sharedBy waits until exactly these clusters have records in a shared name.
func (v server) sharedBy(host string, owners ...string) {
	v.Helper()
	v.must(stack.Eventually(v.ctx, waitTimeout, func(ctx context.Context) error {
		values, err := stack.Query(ctx, v.addr, v.name("_shared."+host), "TXT")
		missing := func(owner string) bool { return !strings.Contains(strings.Join(values, " "), owner) }
		hasOtherOwners := len(values) != len(owners) || slices.ContainsFunc(owners, missing)
		if err == nil && hasOtherOwners {
			err = fmt.Errorf("%s is shared as %q, must be by %q", host, values, owners)
		}
		return err
	}))
}
