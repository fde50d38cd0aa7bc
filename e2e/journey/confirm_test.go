package journey_test

import (
	"context"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/release/dist"
)

// confirm runs `spokedns confirm` with a kubeconfig, and returns its output.
func (s *site) confirm(kubeconfig string, answer io.Reader, args ...string) (string, error) {
	cmd := exec.CommandContext(s.ctx, s.shared.program, "confirm", "--url="+s.webhook.Status, "--kubeconfig="+kubeconfig)
	cmd.Args, cmd.Stdin = append(cmd.Args, args...), answer
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// awaitListed waits until `spokedns confirm` lists a host, and declines.
func (s *site) awaitListed(host string) {
	s.Helper()
	s.must(stack.Eventually(s.ctx, waitTimeout, func(context.Context) error {
		out, err := s.confirm(s.shared.identity.webhook, strings.NewReader("n\n")) // it only fails if a name needs the confirmation
		if err == nil || !strings.Contains(out, "\n"+s.name(host)) || !strings.Contains(out, "nothing was confirmed") {
			return fmt.Errorf("%s is not listed:\n%s", host, out)
		}
		return nil
	}))
}

func thirtyHosts(name string) ingress {
	many := ingress{name: name, class: "nginx", at: []string{"10.1.0.10"}}
	for i := range 30 {
		many.hosts = append(many.hosts, fmt.Sprint(name, i))
	}
	return many
}

// A user confirms blocked deletions. Before the answer, more deletions are blocked, and before the deletion, the leader changes.
func TestConfirmationReleasesExactlyTheListedNames(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	s.allow("spokedns-webhook", `
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}
  - {apiGroups: [""], resources: [events], verbs: [create]}`)
	c := setup{
		views:   []view{{name: "public", backend: s.bind(), rules: hubRules}},
		options: "externalDNS: {txtOwnerID: e2e, txtPrefix: '_owner-%{record_type}.'}\nrails: {deleteAfter: 1s, maxDeleteShare: 0.3}\n",
	}
	previews, tools := thirtyHosts("preview"), thirtyHosts("tool")
	s.apply(previews, tools, shopIngress())
	leader := s.startPod(podName, c)
	dns.answers("preview29", "A", hub4)
	dns.answers("tool29", "A", hub4)
	s.apply(previews.withoutHosts())
	s.awaitListed("preview0")

	out, err := s.confirm(s.shared.identity.externalDNS, nil, "--yes")
	if err == nil || !strings.Contains(out, "needs permission to get and update Lease "+s.ns+"/external-dns") {
		t.Errorf("without the permission, got %v:\n%s", err, out)
	}
	dns.answersNow("preview0", "A", hub4)

	cmd := exec.CommandContext(s.ctx, s.shared.program, "confirm", "--url="+s.webhook.Status, "--kubeconfig="+s.shared.identity.webhook,
		"--timeout=3s")
	answer, err := cmd.StdinPipe()
	s.must(err)
	printed, err := cmd.StdoutPipe()
	s.must(err)
	s.must(cmd.Start())
	_, err = printed.Read(make([]byte, 1)) // the command has listed the names
	s.must(err)
	s.apply(tools.withoutHosts())
	s.awaitListed("tool0")
	leader.dns.Stop() // so this leader cannot delete the names
	_, err = io.WriteString(answer, "y\n")
	s.must(err)
	_, _ = io.Copy(io.Discard, printed)
	if cmd.Wait() == nil {
		t.Error("the command succeeds, although external-dns does not run")
	}
	s.awaitEvent("Normal", "ChangesConfirmed", "spokedns-webhook has confirmed")

	standby := s.startPod("b", c)
	leader.webhook.Stop()
	s.awaitLeader(standby, gaugeLeading)
	for _, host := range previews.hosts {
		dns.awaitNoRecords(host, "A")
	}
	s.awaitListed("tool0")
	dns.answersNow("tool0", "A", hub4)

	out, err = s.confirm(s.shared.identity.webhook, nil, "--yes", "--from-namespace="+s.ns)
	if err != nil || !strings.Contains(out, "has released 30 changes") {
		t.Errorf("got %v:\n%s", err, out)
	}
	dns.awaitNoRecords("tool0", "A")
	dns.answersNow("shop", "A", hub4)
}

// A pipeline deletes its previews and confirms at once. external-dns only synchronizes after the command has begun.
func TestConfirmationWaitsForTheNextSynchronization(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	s.allow("spokedns-webhook", `
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}`)
	previews := thirtyHosts("preview")
	s.apply(previews, shopIngress())
	leader := s.startPod(podName, setup{
		views:   []view{{name: "public", backend: s.bind(), rules: hubRules}},
		options: "externalDNS: {txtOwnerID: e2e, txtPrefix: '_owner-%{record_type}.'}\nrails: {deleteAfter: 1s}\n",
	})
	dns.answers("preview29", "A", hub4)

	s.must(leader.dns.Freeze())
	s.remove(previews)
	out, err := s.confirm(s.shared.identity.webhook, nil, "--yes", "--timeout=2s")
	if err == nil || !strings.Contains(out, "external-dns has not synchronized all zones since this command began") {
		t.Errorf("without a synchronization, got %v:\n%s", err, out)
	}

	time.AfterFunc(2*time.Second, func() { _ = leader.dns.Signal(syscall.SIGCONT) }) // otherwise, the command fails
	out, err = s.confirm(s.shared.identity.webhook, nil, "--yes")
	if err != nil || !strings.Contains(out, "has released 30 changes") {
		t.Errorf("got %v:\n%s", err, out)
	}
	dns.awaitNoRecords("preview0", "A")
	dns.answersNow("shop", "A", hub4)
}

// A job deletes and confirms one application after the other. Only both together exceed the limit.
func TestConfirmationCoversWaitingDeletions(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	dns := bind(s)
	s.allow("spokedns-webhook", `
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}`)
	previews, tools := thirtyHosts("preview"), thirtyHosts("tool")
	s.apply(previews, tools, shopIngress())
	s.startPod(podName, setup{
		views:   []view{{name: "public", backend: s.bind(), rules: hubRules}},
		options: "externalDNS: {txtOwnerID: e2e, txtPrefix: '_owner-%{record_type}.'}\n",
	})
	dns.answers("preview29", "A", hub4)
	dns.answers("tool29", "A", hub4)

	for _, application := range []ingress{previews, tools} {
		s.remove(application)
		if out, err := s.confirm(s.shared.identity.webhook, nil, "--yes"); err != nil || !strings.Contains(out, "has released 30 changes") {
			t.Errorf("%s: got %v:\n%s", application.name, err, out)
		}
	}
	dns.awaitNoRecords("preview0", "A")
	dns.awaitNoRecords("tool0", "A")
	dns.answersNow("shop", "A", hub4)
}

// Of each mistake, one name is left. That is within the limit, so only its block keeps it.
func TestBlocksAndConfirmationsSurviveUpgradeAndRollback(t *testing.T) {
	t.Parallel()
	s := newFaultySite(t)
	last, err := dist.LastWebhook(s.ctx, stack.Root(), t.TempDir())
	s.must(err)
	dns := bind(s)
	s.allow("spokedns-webhook", `
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}`)
	const rules = "\n- {match: {ingressClasses: [hidden]}, action: drop}\n- {action: keep}\n"
	var leader *pod
	run := func(name, program, delay string) {
		if leader != nil {
			leader.dns.Stop()
			leader.webhook.Stop()
		}
		leader = s.startPod(name, setup{
			program: program, views: []view{{name: "public", backend: s.bind(), rules: rules}},
			options: "externalDNS: {txtOwnerID: e2e, txtPrefix: '_owner-%{record_type}.'}\n" +
				"rails: {maxDeleteShare: 0.1, deleteAfter: " + delay + ", keepAddresses: " + delay + "}\n",
		})
		s.awaitLeader(leader, gaugeLeading)
	}
	confirmWith := func(program string) {
		out, err := exec.CommandContext(s.ctx, program, "confirm", "--yes", "--url="+s.webhook.Status,
			"--kubeconfig="+s.shared.identity.webhook).CombinedOutput()
		if err != nil || !strings.Contains(string(out), "has released") {
			t.Fatalf("got %v:\n%s", err, out)
		}
	}
	var blocked []string
	block := func(name string, mistake func(ingress)) {
		all := thirtyHosts(name)
		s.apply(all)
		dns.answers(name+"29", "A", "10.1.0.10")
		mistake(all)
		s.awaitListed(name + "0")
		s.apply(ingress{name: name + "-restored", class: all.class, hosts: all.hosts[1:], at: all.at})
		s.settle()
		blocked = append(blocked, name+"0")
	}
	expectBlocks := func() {
		for _, host := range blocked {
			s.awaitListed(host)
			dns.answersNow(host, "A", "10.1.0.10")
		}
	}
	remove := func(i ingress) { s.remove(i) }
	drop := func(i ingress) { i.class = "hidden"; s.apply(i) }

	run("last", last, "1h") // the confirmed names are still waiting at the upgrade
	block("confirmed", remove)
	confirmWith(last)
	blocked = nil
	block("gone", remove)
	block("dropped", drop)

	run("upgraded", "", "1s")
	dns.awaitNoRecords("confirmed0", "A")
	expectBlocks()
	block("hidden", drop)
	block("incomplete", func(i ingress) { i.at = nil; s.apply(i) })
	run("restarted", "", "1s")
	expectBlocks()

	run("rolled-back", last, "1s")
	expectBlocks()
	confirmWith(s.shared.program)
	for _, host := range blocked {
		dns.awaitNoRecords(host, "A")
	}

	run("upgraded-again", "", "1s")
	block("later", func(i ingress) { s.apply(i.withoutHosts()) })
	confirmWith(last)
	dns.awaitNoRecords("later0", "A")
}
