package charts_test

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// teams is a cluster with the roles of the chart, the programs of its pod, and the teams shop and blog.
type teams struct {
	*testing.T
	stack   *stack.Stack
	api     *stack.APIServer
	bind    *stack.Named
	config  stack.WebhookConfig
	webhook *stack.Webhook
	dns     *stack.ExternalDNS
}

func TestATeamReadsItsOwnDNSNames(t *testing.T) {
	c := startTeams(t)
	shop, blog := c.addTeam("shop", "10.1.0.10", "www"), c.addTeam("blog", "10.1.0.66", "blog")

	// As after helm upgrade, which adds no CRD.
	c.startPod()
	c.eventually(func() error { return matches(c.webhook.LogTail(100), "DNSNames are optional") })
	c.must(c.api.ApplyCRDs(t.Context(), filepath.Join(chartDir(t, "webhook"), "crds")))
	const header = `^NAME +HOST +OBJECT +STATE +ANSWERS +AGE +REASON\n`
	const www = header + `www-\w+ +www.example.org +ingress/www +published +public=10.1.0.10 +\w+ *\n$`
	c.prints(shop, "--namespace=shop get dnsnames", www)
	if log := c.webhook.LogTail(100); strings.Contains(log, "level=WARN") || strings.Contains(log, "level=ERROR") {
		t.Errorf("the webhook is not quiet:\n%s", log)
	}

	c.addIngress("blog", "copy", "www", "10.1.0.66")
	c.prints(blog, "--namespace=blog get dnsnames --selector=dns.spokedns.io/problem",
		header+`copy-\w+ +www.example.org +ingress/copy +rejected +\w+ +.*belongs to namespace shop.*\n$`)
	if all := c.kubectl(blog, "--namespace=blog get dnsnames --output=yaml"); strings.Contains(all, "10.1.0.10") {
		t.Errorf("a team sees the address of another:\n%s", all)
	}
	list := exec.CommandContext(t.Context(), stack.WebhookProgram(t), "list", "--namespace=blog", "--kubeconfig="+blog)
	out, err := list.CombinedOutput()
	c.must(errors.Join(err, matches(string(out), `blog.example.org +ingress/blog +10.1.0.66 +published`)))
	for _, command := range []string{"--namespace=shop get dnsnames", "get dnsnames -A", "--namespace=blog delete dnsnames --all"} {
		c.prints(blog, command, "forbidden")
	}

	// The new name shows that the new process has compared all others.
	before := c.writes()
	c.dns.Stop()
	c.webhook.Stop()
	c.addIngress("blog", "new", "new", "10.1.0.66")
	c.startPod()
	c.prints(blog, "--namespace=blog get dnsnames", `ingress/new +published`)
	// It may have been pending at first.
	if got := c.writes() - before; got > 2 {
		t.Errorf("got %v writes after a restart, want only those of the new name", got)
	}

	admin := c.api.Kubeconfig
	c.prints(admin, "--namespace=shop delete dnsnames --all --wait=false", "deleted")
	c.prints(shop, "--namespace=shop get dnsnames", www)
	c.prints(admin, "--namespace=blog delete ingress copy", "deleted")
	c.prints(blog, "--namespace=blog get dnsnames --selector=dns.spokedns.io/problem", "No resources found")

	c.helm("uninstall", "edge")
	c.prints(admin, "get dnsnames -A", "No resources found")
}

func TestAPipelineWaitsForTheAnswerOfItsPresentObject(t *testing.T) {
	c := startTeams(t)
	c.must(c.api.ApplyCRDs(t.Context(), filepath.Join(chartDir(t, "webhook"), "crds")))
	shop := c.addTeam("shop", "10.1.0.10", "www")
	c.run("server "+strings.Replace(c.bind.Addr, ":", " ", 1)+"\nadd dev.example.org 300 NS ns.example.net.\nsend\n",
		"nsupdate", "-y", c.bind.Key.Algorithm+":"+c.bind.Key.Name+":"+c.bind.Key.Secret)
	c.startPod()
	// check compares explain, kubectl wait and a DNS query. An empty address means that the name must not count as published.
	check := func(name, host, address, words string) {
		t.Helper()
		wait, server := map[bool]string{true: "2m", false: "8s"}[address != ""], strings.Split(c.bind.Addr, ":")
		for _, subject := range []string{"ingress/" + name, host} {
			explain := exec.CommandContext(t.Context(), stack.WebhookProgram(t), "explain", subject, "-n=shop", "--wait="+wait, "--kubeconfig="+shop)
			if out, err := explain.CombinedOutput(); (err == nil) != (address != "") || !strings.Contains(string(out), words) {
				t.Errorf("explain %s: got %v, want %q in:\n%s", subject, err, words, out)
			}
			wait = "1s"
		}
		const version = "--output=jsonpath=status.objectUID={.metadata.uid},status.objectGeneration={.metadata.generation}"
		ofVersion := c.kubectl(shop, "--namespace=shop get ingress "+name+" "+version)
		for _, selector := range []string{"spec.host=" + host, "spec.object=ingress/" + name, ofVersion} {
			out := c.kubectl(shop, "--namespace=shop wait dnsnames --for=condition=Ready --timeout=1s --field-selector="+selector)
			if strings.Contains(out, "condition met") != (address != "") || strings.Contains(out, "timed out") == (address != "") {
				t.Errorf("kubectl wait for %s: %s", selector, out)
			}
		}
		if got := strings.TrimSpace(c.run("", "dig", "-r", "+short", "@"+server[0], "-p", server[1], host)); address != "" && got != address {
			t.Errorf("%s: DNS answers %q, want %s", host, got, address)
		} else if address == "" && strings.Contains(got, "10.1.0.12") {
			t.Errorf("%s: DNS answers %s", host, got)
		}
	}
	check("www", "www.example.org", "10.1.0.10", "www.example.org: published in view public")
	c.addIngress("shop", "www", "www", "10.1.0.11")
	check("www", "www.example.org", "10.1.0.11", "A 10.1.0.11")
	c.addIngress("shop", "app", "app.dev", "10.1.0.12")
	c.prints(shop, "--namespace=shop get dnsnames", "unresolvable")
	check("app", "app.dev.example.org", "", "the NS records of dev.example.org hide it")

	c.dns.Stop()
	c.webhook.Stop()
	c.addIngress("shop", "www", "www", "10.1.0.12")
	out, err := exec.CommandContext(t.Context(), stack.WebhookProgram(t), "explain", "ingress/shop/www", "--wait=1s", "--kubeconfig="+shop).
		CombinedOutput()
	if err == nil || !strings.Contains(string(out), "has not reported on the present version") {
		t.Errorf("without a webhook: got %v:\n%s", err, out)
	}

	// Velero restores objects without their status.
	c.must(c.api.ApplyYAML(t.Context(),
		"{apiVersion: dns.spokedns.io/v1alpha1, kind: DNSName, metadata: {name: restored, namespace: shop}, spec: {object: ingress/www}}"))
}

func (c *teams) run(input, program string, args ...string) string {
	c.Helper()
	cmd := exec.CommandContext(c.Context(), program, args...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	if err != nil {
		c.Fatalf("%s: %v: %s", program, err, out)
	}
	return string(out)
}

func startTeams(t *testing.T) *teams {
	t.Helper()
	c := &teams{T: t, stack: stack.ForTest(t)}
	var err error
	c.api, err = c.stack.APIServer(t.Context(), stack.APIServerConfig{})
	c.must(err)
	c.bind, err = c.stack.Named(t.Context(), stack.NamedConfig{Zones: []string{"example.org"}})
	c.must(err)
	manager, err := stack.Tool("kube-controller-manager")
	c.must(err)
	_, err = c.stack.Start(t.Context(), "kube-controller-manager", func(context.Context) error { return nil },
		exec.CommandContext(t.Context(), manager, "--kubeconfig="+c.api.Kubeconfig, "--leader-elect=false", "--secure-port=0",
			"--controllers=garbage-collector-controller,clusterrole-aggregation-controller"))
	c.must(err)

	c.helm("install", "edge", chartDir(t, "webhook"), "--values=testdata/webhook/least.yaml", "--set=externalDNS.sources={ingress}",
		"--create-namespace", "--skip-crds")
	c.config = stack.WebhookConfig{
		Env: []string{"POD_NAMESPACE=" + namespace, "STATE_LEASE=edge-webhook"},
		ConfigYAML: "kubernetes: {kinds: [ingress]}\nexternalDNS: {txtOwnerID: teams, txtPrefix: '_owner-%{record_type}.'}\n" +
			"views: [{name: public, zones: [example.org], addresses: private, rules: [{action: keep}], backend: {" +
			stack.RFC2136Backend(c.bind.Key, c.bind.Addr) + "}}]",
	}
	c.config.Kubeconfig, err = c.api.AccountConfig(t.Context(), namespace, "edge-webhook")
	c.must(err)
	return c
}

func (c *teams) startPod() {
	c.Helper()
	var err error
	c.webhook, err = c.stack.Webhook(c.Context(), c.config)
	c.must(err)
	c.dns, err = c.stack.ExternalDNS(c.Context(), stack.ExternalDNSConfig{
		Kubeconfig: c.config.Kubeconfig, WebhookURL: c.webhook.Labelled, Owner: "teams", Sources: []string{"ingress"},
	})
	c.must(err)
}

// addTeam creates a namespace with an Ingress, and returns the kubeconfig of a ServiceAccount with the role edit there.
func (c *teams) addTeam(name, address, host string) string {
	c.Helper()
	c.must(c.api.ApplyYAML(c.Context(), fmt.Sprintf(`
apiVersion: v1
kind: Namespace
metadata: {name: %[1]s}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: team, namespace: %[1]s}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: team, namespace: %[1]s}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit}
subjects: [{kind: ServiceAccount, name: team, namespace: %[1]s}]`, name)))
	c.addIngress(name, host, host, address)
	kubeconfig, err := c.api.AccountConfig(c.Context(), name, "team")
	c.must(err)
	return kubeconfig
}

func (c *teams) addIngress(team, name, host, address string) {
	c.Helper()
	c.must(c.api.ApplyYAML(c.Context(), fmt.Sprintf(`
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: %s, namespace: %s, annotations: {external-dns.kubernetes.io/target: %s}}
spec: {rules: [{host: %s.example.org}]}`, name, team, address, host)))
}

// writes returns how often the API server has been asked to write a DNSName.
func (c *teams) writes() (sum float64) {
	metrics := c.kubectl(c.api.Kubeconfig, "get --raw /metrics")
	for _, count := range submatches(`(?m)^apiserver_request_total\{.*resource="dnsnames".*verb="(?:APPLY|DELETE)".*\} (\d+)$`, metrics) {
		var n float64
		_, err := fmt.Sscan(count, &n)
		c.must(err)
		sum += n
	}
	if sum == 0 {
		c.Fatal("the API server has counted no writes")
	}
	return sum
}

func (c *teams) helm(args ...string) {
	c.Helper()
	_, err := helm(c.T, append(args, "--no-hooks", "--namespace", namespace, "--kubeconfig", c.api.Kubeconfig)...)
	c.must(err)
}

// kubectl returns the output and the errors of a command.
func (c *teams) kubectl(kubeconfig, command string) string {
	c.Helper()
	kubectl, err := stack.Tool("kubectl")
	c.must(err)
	args := append(strings.Fields(command), "--kubeconfig="+kubeconfig, "--cache-dir="+filepath.Join(c.stack.Dir, "kubectl"))
	out, _ := exec.CommandContext(c.Context(), kubectl, args...).CombinedOutput()
	return string(out)
}

func (c *teams) prints(kubeconfig, command, pattern string) {
	c.Helper()
	c.eventually(func() error { return matches(c.kubectl(kubeconfig, command), pattern) })
}

func matches(text, pattern string) error {
	if !regexp.MustCompile(pattern).MatchString(text) {
		return fmt.Errorf("want %q in:\n%s", pattern, text)
	}
	return nil
}

func (c *teams) eventually(check func() error) {
	c.Helper()
	c.must(stack.Eventually(c.Context(), 2*stack.Patience, func(context.Context) error { return check() }))
}

func (c *teams) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}
