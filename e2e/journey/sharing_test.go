package journey_test

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The suffixes of process names for startSharing.
const firstStart, secondStart = "", "-again"

// One cluster is killed, and one is disconnected from the DNS server. Until they are back, the answer contains only the third cluster's
// address. external-dns applies no changes in the steady state.
func TestThreeClustersShareAName(t *testing.T) {
	t.Parallel()
	blue, green, red := newFaultySite(t), newFaultySite(t), newFaultySite(t)
	green.zone, red.zone = blue.zone, blue.zone
	dns := bind(blue)
	redsLinkToDNS := newProxy(blue, blue.shared.bind.Addr)
	shop := func(address string) ingress {
		return ingress{name: "shop", class: "nginx", hosts: []string{"shop"}, at: []string{address}}
	}

	blue.apply(shop("203.0.113.1"))
	green.apply(shop("203.0.113.2"))
	red.apply(shop("203.0.113.3"))
	blue.startSharing("blue", "share: true", dns.addr, firstStart)
	green.startSharing("green", "share: true", dns.addr, firstStart)
	red.startSharing("red", "share: true", redsLinkToDNS.address, firstStart)
	dns.answers("shop", "A", "203.0.113.1", "203.0.113.2", "203.0.113.3")
	for _, s := range []*site{blue, green, red} {
		s.settle()
		s.staysSettled(3)
	}

	green.dns.Kill()
	green.webhook.Kill()
	redsLinkToDNS.stalled.Store(true)
	dns.answers("shop", "A", "203.0.113.1")
	redsLinkToDNS.stalled.Store(false)
	green.startSharing("green", "share: true", dns.addr, secondStart)
	dns.answers("shop", "A", "203.0.113.1", "203.0.113.2", "203.0.113.3")

	// Each cluster removes only its own address, and the last one deletes the name.
	green.remove(shop("203.0.113.2"))
	dns.answers("shop", "A", "203.0.113.1", "203.0.113.3")
	blue.remove(shop("203.0.113.1"))
	red.remove(shop("203.0.113.3"))
	dns.awaitNoRecords("shop", "A")
	for _, s := range []*site{blue, green, red} {
		s.checkRunning()
	}
}

// startSharing starts a cluster that writes shared names to the BIND at server. suffix ends the names of its processes. The rule
// matches on the namespace, because one API server simulates all clusters.
func (s *site) startSharing(owner, ruleSettings, server, suffix string) {
	s.Helper()
	s.startWebhook(stack.WebhookConfig{Name: "webhook" + suffix, ConfigYAML: s.setupForSharing(owner, ruleSettings, server).yaml(s)})
	s.startExternalDNS(stack.ExternalDNSConfig{Name: "external-dns" + suffix, Owner: owner})
}

func (s *site) setupForSharing(owner, ruleSettings, server string) setup {
	return setup{
		views: []view{{
			name: "public", backend: strings.Replace(s.bind(), s.shared.bind.Addr, server, 1),
			rules: "- {match: {namespaces: [" + s.ns + "]}, action: keep, ttl: 2s, " + ruleSettings + "}\n- {action: drop}",
		}},
		options: "rails: {leaveOutAfter: 1m}\n" +
			"externalDNS: {txtOwnerID: " + owner + ", txtPrefix: '_owner-%{record_type}.', txtWildcardReplacement: any}\n" +
			"externalDNSFilters: {namespaces: [" + s.ns + "]}\n",
	}
}

// Both replicas of the primary cluster lose their API server for longer than leaveOutAfter. The application keeps running, so the standby
// only gets the name when the application is deleted. That needs no confirmation, although it has more names than the limit allows.
func TestStandbyGetsADeletedApplicationButNotOneWithoutAPIServer(t *testing.T) {
	t.Parallel()
	const ofPrimary, ofStandby = "203.0.113.1", "203.0.113.2"
	primary, standby := newFaultySite(t), newFaultySite(t)
	primary.ownCluster()
	standby.zone = primary.zone
	dns := bind(primary)
	shop := func(address string) ingress {
		in := ingress{name: "shop", class: "nginx", at: []string{address}}
		for i := range 24 {
			in.hosts = append(in.hosts, fmt.Sprint("h", i))
		}
		return in
	}
	primary.allow("spokedns-webhook", "\n  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create, get, update]}")
	primary.apply(shop(ofPrimary))
	c := primary.setupForSharing("e2e", "share: {mode: first, priority: 10}", dns.addr)
	replicas := []*pod{primary.startPod("a", c), primary.startPod("b", c)}
	dns.answers("h0", "A", ofPrimary)
	standby.apply(shop(ofStandby))
	standby.startSharing("standby", "share: {mode: first, priority: 20}", dns.addr, firstStart)
	standby.settle()

	answersSoFar := dns.recordAnswers("h0")
	for _, p := range replicas {
		p.stallAPI()
	}
	time.Sleep(100 * time.Second)
	if got := answersSoFar(); !slices.Equal(got, []string{ofPrimary}) {
		t.Errorf("without the API server, the name was answered with %q", got)
	}
	for _, p := range replicas {
		p.api.stalled.Store(false)
	}

	primary.remove(shop(ofPrimary))
	dns.answers("h0", "A", ofStandby)
	dns.answers("h23", "A", ofStandby)
	primary.apply(shop(ofPrimary))
	dns.answers("h0", "A", ofPrimary)
}

// One cluster has had no ready pods for a while, and those of the other one restart: the address that worked last stays. The first cluster
// that has ready pods again replaces it at once.
func TestLastWorkingAddressIsKeptWhilePodsRestart(t *testing.T) {
	t.Parallel()
	for name, modes := range map[string][2]string{
		"all":   {"share: true", "share: true"},
		"first": {"share: {mode: first, priority: 1}", "share: {mode: first, priority: 2}"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			one, two := newFaultySite(t), newFaultySite(t)
			two.zone = one.zone
			dns := bind(one)
			owners := []string{"one", "two"}
			ips := []string{"203.0.113.1", "203.0.113.2"}
			for i, s := range []*site{one, two} {
				s.apply(service{name: "shop", hosts: []string{"shop"}, at: []string{ips[i]}})
				s.setPodsReady("shop", podsAreReady)
				s.startSharing(owners[i], modes[i]+", ready: true", dns.addr, firstStart)
				s.settle()
			}

			one.setPodsReady("shop", podsAreNotReady)
			dns.answers("shop", "A", "203.0.113.2")
			time.Sleep(12 * time.Second) // so that the clusters do not fail together
			two.setPodsReady("shop", podsAreNotReady)
			for range 40 { // ten seconds
				dns.answersNow("shop", "A", "203.0.113.2")
				time.Sleep(250 * time.Millisecond)
			}
			one.setPodsReady("shop", podsAreReady)
			dns.answers("shop", "A", "203.0.113.1")
			one.checkRunning()
			two.checkRunning()
		})
	}
}

// A cluster is removed permanently. Its address must not remain in the answer when the last other cluster deletes its object. The takeover
// command removes its records from all shared names.
func TestRecordsOfARemovedClusterAreCleanedUp(t *testing.T) {
	t.Parallel()
	removed, survivor := newFaultySite(t), newFaultySite(t)
	survivor.zone = removed.zone
	dns := bind(removed)
	ingressAt := func(name, address string) ingress {
		return ingress{name: name, class: "nginx", hosts: []string{name}, at: []string{address}}
	}

	// Both clusters request "both" and "again". Only the cluster that will be removed requests "alone".
	removed.apply(ingressAt("both", "203.0.113.1"), ingressAt("again", "203.0.113.1"), ingressAt("alone", "203.0.113.1"))
	survivor.apply(ingressAt("both", "203.0.113.2"), ingressAt("again", "203.0.113.2"))
	removed.startSharing("one", "share: true", dns.addr, firstStart)
	dns.answers("alone", "A", "203.0.113.1") // if the name appeared later, the second webhook would delete it only after a restart
	survivor.startSharing("two", "share: true", dns.addr, firstStart)
	for _, host := range []string{"both", "again"} {
		dns.answers(host, "A", "203.0.113.1", "203.0.113.2")
	}
	removed.must(stack.Eventually(removed.ctx, waitTimeout, func(ctx context.Context) error {
		heartbeats, err := stack.Query(ctx, dns.addr, "_clusters."+removed.zone, "TXT")
		if err == nil && len(heartbeats) < 2 {
			err = fmt.Errorf("not every cluster has written a heartbeat: %q", heartbeats)
		}
		return err
	}))

	// takeover refuses to run while the last heartbeat is recent.
	removed.dns.Kill()
	removed.webhook.Kill()
	survivor.must(survivor.shared.api.ApplyYAML(survivor.ctx, deploymentOf(survivor, survivor.dns.Args())))
	out, err := exec.CommandContext(survivor.ctx, survivor.shared.program, "takeover",
		"--config="+survivor.webhook.ConfigFile, "--kubeconfig="+survivor.shared.api.Kubeconfig, "--like=deployment/external-dns",
		"--namespace="+survivor.ns, "--yes", "--from-owner=one").CombinedOutput()
	if err == nil || !strings.Contains(string(out), "still running") {
		t.Errorf("a moment after its last heartbeat: %v\n%s", err, out)
	}

	// The survivor deletes an Ingress before it can know that the other cluster is gone. The name must still disappear, because two
	// heartbeats are missing when the deletion is due. Without the pause, both would take 30 seconds, and either could come first.
	time.Sleep(20 * time.Second)
	survivor.remove(ingressAt("both", "203.0.113.2"))
	dns.awaitNoRecords("both", "A")
	dns.answers("again", "A", "203.0.113.2")

	// Now takeover works, and cleans up "alone" and "again".
	dns.answersNow("alone", "A", "203.0.113.1")
	if output := survivor.takeover("--from-owner=one", "--stopped"); !strings.Contains(output, "removed from 2 shared names") {
		t.Errorf("unexpected output:\n%s", output)
	}
	dns.awaitNoRecords("alone", "A")
	dns.answersNow("again", "A", "203.0.113.2")
	survivor.remove(ingressAt("again", "203.0.113.2"))
	dns.awaitNoRecords("again", "A")
	survivor.checkRunning()
}
