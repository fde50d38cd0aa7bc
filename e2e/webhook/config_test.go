// Package webhook_test tests single parts of the webhook: its configuration, its commands, and how it reads objects. The tests that
// follow a name from an object to DNS are in e2e/journey.
package webhook_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"
	"sigs.k8s.io/external-dns/provider"
	upstream "sigs.k8s.io/external-dns/provider/webhook"

	"github.com/spokedns/spokedns/e2e/stack"
)

// These tests run the built program: its flags and environment, its answers, its reloading.

// program is the webhook binary with a BIND backend, and external-dns's client for it.
type program struct {
	*testing.T
	bind    *stack.Named
	webhook *stack.Webhook
	client  provider.Provider
}

// startProgram starts BIND and a webhook with the result of configure, and connects to the webhook.
func startProgram(t *testing.T, configure func(bind *stack.Named) stack.WebhookConfig) *program {
	t.Helper()
	s := stack.ForTest(t)
	p := &program{T: t}
	var err error
	if p.bind, err = s.Named(t.Context(), stack.NamedConfig{Zones: []string{"example.org"}}); err != nil {
		t.Fatal(err)
	}
	c := configure(p.bind)
	c.Program = stack.WebhookProgram(t)
	if p.webhook, err = s.Webhook(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	p.client, err = upstream.New(t.Context(), &externaldns.Config{
		WebhookProviderURL: p.webhook.API, WebhookProviderReadTimeout: 5 * time.Second, WebhookProviderWriteTimeout: 10 * time.Second}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// sync does what external-dns does in a synchronization, for one Ingress with the private address 10.0.0.1.
func (p *program) sync(ctx context.Context) error {
	current, err := p.client.Records(ctx)
	if err != nil {
		return err
	}
	found := endpoint.NewEndpoint("www.example.org", "A", "10.0.0.1")
	found.Labels = endpoint.Labels{endpoint.ResourceLabelKey: "ingress/shop/front"}
	desired, err := p.client.AdjustEndpoints([]*endpoint.Endpoint{found})
	if err != nil {
		return err
	}
	planner := plan.Plan{
		Current: current, Desired: desired, Policies: []plan.Policy{&plan.SyncPolicy{}}, ManagedRecords: []string{"A", "AAAA", "CNAME"},
	}
	todo := planner.Calculate().Changes
	if !todo.HasChanges() {
		return nil
	}
	return p.client.ApplyChanges(ctx, todo)
}

// syncUntilPublished syncs until BIND answers with the address.
func (p *program) syncUntilPublished(address string) {
	p.Helper()
	err := stack.Eventually(p.Context(), stack.Patience, func(ctx context.Context) error {
		if err := p.sync(ctx); err != nil {
			return err
		}
		got, err := p.bind.Query(ctx, "www.example.org", "A")
		if err == nil && strings.Join(got, " ") != address {
			err = fmt.Errorf("www.example.org is %q, want %s", got, address)
		}
		return err
	})
	if err != nil {
		p.Fatal(err)
	}
}

// reloads are the webhook's metrics about reloads of its configuration.
type reloads struct{ successes, failures, last float64 }

// These are the values of reloads.last.
const lastFailed, lastSucceeded = 0, 1

func (p *program) awaitReloads(want reloads) {
	p.Helper()
	err := stack.Eventually(p.Context(), stack.Patience, func(ctx context.Context) error {
		m, err := p.webhook.Metrics(ctx)
		if err != nil {
			return err
		}
		got := reloads{
			successes: m.Sum("spokedns_config_reload_total", "result=success"),
			failures:  m.Sum("spokedns_config_reload_total", "result=failure"),
			last:      m.Sum("spokedns_config_last_reload_success"),
		}
		if got != want {
			return fmt.Errorf("successes, failures and last result are %v, want %v", got, want)
		}
		return nil
	})
	if err != nil {
		p.Fatal(err)
	}
}

func TestProgramAcceptsTheHubAndSpokeOperatorsEnvironment(t *testing.T) {
	p := startProgram(t, func(bind *stack.Named) stack.WebhookConfig {
		return stack.WebhookConfig{
			Args: []string{"--zone=example.org", "--rfc2136-servers=" + bind.Addr, "--no-kubernetes"},
			Env: []string{
				"CLOUD_PROVIDER=rfc2136", "CUSTOM_IP=203.0.113.10", "CUSTOM_TTL=120",
				"RFC2136_TSIG_NAME=" + bind.Key.Name, "RFC2136_TSIG_SECRET=" + bind.Key.Secret,
			},
		}
	})
	p.syncUntilPublished("203.0.113.10")
	if ttl, err := stack.QueryTTL(t.Context(), p.bind.Addr, "www.example.org", "A"); err != nil || ttl != 2*time.Minute {
		t.Errorf("the TTL is %v, %v; want that of CUSTOM_TTL", ttl, err)
	}
	if log := p.webhook.LogTail(1000); strings.Contains(log, p.bind.Key.Secret) {
		t.Errorf("the log shows the secret:\n%s", log)
	}
}

// configMap is a directory as a kubelet keeps it for a mounted ConfigMap.
type configMap struct {
	*testing.T
	dir     string
	version int
}

// update swaps in a new version of the file "config.yaml". That file is a link to ..data/config.yaml, and ..data is a link to the
// directory of the current version, so one rename replaces the content.
func (c *configMap) update(content string) {
	c.Helper()
	c.version++
	version := fmt.Sprintf("..2026_%d", c.version)
	err := errors.Join(
		os.Mkdir(filepath.Join(c.dir, version), 0o700),
		os.WriteFile(filepath.Join(c.dir, version, "config.yaml"), []byte(content), 0o600),
		os.Symlink(version, filepath.Join(c.dir, "..data_tmp")),
		os.Rename(filepath.Join(c.dir, "..data_tmp"), filepath.Join(c.dir, "..data")),
	)
	if err == nil && c.version == 1 {
		err = os.Symlink("..data/config.yaml", filepath.Join(c.dir, "config.yaml"))
	}
	if err != nil {
		c.Fatal(err)
	}
}

// configWithHub returns a configuration that publishes all names in BIND with this address.
func configWithHub(bind *stack.Named, address string) string {
	return fmt.Sprintf(`
views:
  - name: public
    zones: [example.org]
    backend:
      rfc2136: {servers: [%q], tsig: {name: %s, secret: %q}}
    rules: [{action: rewrite, target: hub}]
targets: {hub: {static: [%q]}}
kubernetes: {enabled: false}
`, bind.Addr, bind.Key.Name, bind.Key.Secret, address)
}

func TestProgramFollowsAConfigMap(t *testing.T) {
	mounted := &configMap{T: t, dir: t.TempDir()}
	p := startProgram(t, func(bind *stack.Named) stack.WebhookConfig {
		mounted.update(configWithHub(bind, "203.0.113.10"))
		return stack.WebhookConfig{Args: []string{"--config=" + filepath.Join(mounted.dir, "config.yaml")}}
	})

	p.syncUntilPublished("203.0.113.10")
	p.awaitReloads(reloads{successes: 0, failures: 0, last: lastSucceeded})
	mounted.update(configWithHub(p.bind, "203.0.113.11"))
	p.syncUntilPublished("203.0.113.11")
	p.awaitReloads(reloads{successes: 1, failures: 0, last: lastSucceeded})

	mounted.update(configWithHub(p.bind, "203.0.113.300")) // not a valid address
	p.awaitReloads(reloads{successes: 1, failures: 1, last: lastFailed})
	p.syncUntilPublished("203.0.113.11")
	if err := p.webhook.Ready(t.Context()); err != nil {
		t.Errorf("not ready although the old configuration serves: %v", err)
	}
	log := p.webhook.LogTail(1000)
	if !strings.Contains(log, "targets.hub.static[0]") || !strings.Contains(log, "203.0.113.300") {
		t.Errorf("the log does not say what is wrong:\n%s", log)
	}
	if strings.Contains(log, p.bind.Key.Secret) {
		t.Errorf("the log shows the secret:\n%s", log)
	}

	mounted.update(configWithHub(p.bind, "203.0.113.12"))
	p.syncUntilPublished("203.0.113.12")
	p.awaitReloads(reloads{successes: 2, failures: 1, last: lastSucceeded})
}

// Only the secret file changes, not the configuration file that refers to it.
func TestProgramReadsSecretsAgainOnHangup(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "secret")
	const wrongSecret = "d3Jvbmcgd3Jvbmcgd3Jvbmcgd3Jvbmc="
	if err := os.WriteFile(secret, []byte(wrongSecret), 0o600); err != nil {
		t.Fatal(err)
	}
	p := startProgram(t, func(bind *stack.Named) stack.WebhookConfig {
		return stack.WebhookConfig{ConfigYAML: fmt.Sprintf(`
views:
  - name: public
    zones: [example.org]
    backend:
      rfc2136: {servers: [%q], tsig: {name: %s, secretFile: %q}}
    rules: [{action: rewrite, target: hub}]
targets: {hub: {static: [203.0.113.10]}}
kubernetes: {enabled: false}
`, bind.Addr, bind.Key.Name, secret)}
	})
	if err := p.sync(t.Context()); !errors.Is(err, provider.SoftError) {
		t.Fatalf("with a wrong secret: %v, want an error that external-dns survives", err)
	}
	if err := os.WriteFile(secret, []byte(p.bind.Key.Secret), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := p.webhook.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	p.syncUntilPublished("203.0.113.10")
	p.awaitReloads(reloads{successes: 1, failures: 0, last: lastSucceeded})
}

func TestProgramChecksAConfiguration(t *testing.T) {
	program := stack.WebhookProgram(t)
	run := func(content string, args ...string) (status int, stdout, stderr string) {
		t.Helper()
		path := filepath.Join(t.TempDir(), "config.yaml")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), program, append(args, "--config=config.yaml")...)
		cmd.Dir = filepath.Dir(path)
		var out, errOut bytes.Buffer
		cmd.Stdout, cmd.Stderr = &out, &errOut
		err := cmd.Run()
		var exit *exec.ExitError
		if err != nil && !errors.As(err, &exit) {
			t.Fatal(err)
		}
		return cmd.ProcessState.ExitCode(), out.String(), errOut.String()
	}

	const good = `views:
- name: internal
  zones: [example.org]
  backend: {etcd: {endpoints: ["http://127.0.0.1:2379"], username: u, password: hush-hush}}
`
	status, stdout, stderr := run(good, "--check")
	const summary = "view internal publishes example.org to etcd\n  -  everything: keep the object's own targets\n"
	if status != 0 || stdout != summary || stderr != "" {
		t.Errorf("a good file: status %d, %q, %q; want 0, %q", status, stdout, stderr, summary)
	}

	status, stdout, stderr = run(good, "--print-config")
	if status != 0 || strings.Contains(stdout+stderr, "hush") || !strings.Contains(stdout, "password: (redacted)") {
		t.Errorf("printed: status %d\n%s%s", status, stdout, stderr)
	}

	status, stdout, stderr = run(good+"rails: {maxDeleteShare: 3}\ncolor: red\n", "--check")
	//nolint:lll // the output as it is printed
	want := `spokedns: config.yaml:5:25: rails.maxDeleteShare: "3": must be a fraction above 0 and up to 1, like 0.5 for half of the names
config.yaml:6:1: color: unknown setting; known are views, targets, overrides, names, externalDNSFilters, dryRun, heartbeat, rails, failover, externalDNS, server, kubernetes, log
2 mistakes
`
	if stderr != want || status != 1 || stdout != "" {
		t.Errorf("a wrong file: status %d, %q, and\n%s\nwant 1 and\n%s", status, stdout, stderr, want)
	}
}

// A rejected configuration causes an Event on the pod. Without permission to create Events, the webhook keeps working.
func TestProgramWritesAnEvent(t *testing.T) {
	s := stack.ForTest(t)
	api, err := s.APIServer(t.Context(), stack.APIServerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	read := []string{"get", "list", "watch"}
	rules := []rbacv1.PolicyRule{
		{APIGroups: []string{""}, Resources: []string{"services"}, Verbs: read},
		{APIGroups: []string{"networking.k8s.io"}, Resources: []string{"ingresses", "ingressclasses"}, Verbs: read},
	}
	withoutEvents, err := api.Identity(t.Context(), "without", rules)
	if err != nil {
		t.Fatal(err)
	}
	withEvents, err := api.Identity(t.Context(), "with",
		append(rules, rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"events"}, Verbs: []string{"create"}}))
	if err != nil {
		t.Fatal(err)
	}

	const good = "views: [{name: public, zones: [example.org], backend: {memory: {}}}]\nlog: {level: debug}\n"
	path := stack.WebhookProgram(t)
	startAndBreakConfig := func(name, kubeconfig string) *stack.Webhook {
		t.Helper()
		w, err := s.Webhook(t.Context(), stack.WebhookConfig{
			Name: name, Program: path, ConfigYAML: good, Kubeconfig: kubeconfig, Env: []string{"POD_NAME=" + name, "POD_NAMESPACE=default"},
		})
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(w.ConfigFile, []byte(good+"colour: red\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		return w
	}

	startAndBreakConfig("with-right", withEvents)
	cfg, err := stack.ConfigFor(api.Kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	client, err := kubernetes.NewForConfig(cfg)
	if err != nil {
		t.Fatal(err)
	}
	err = stack.Eventually(t.Context(), stack.Patience, func(ctx context.Context) error {
		events, err := client.CoreV1().Events("default").List(ctx,
			metav1.ListOptions{FieldSelector: "involvedObject.name=with-right,reason=ConfigurationRefused,type=Warning"})
		if err == nil && len(events.Items) == 0 {
			err = errors.New("no event")
		}
		if err == nil && !strings.Contains(events.Items[0].Message, "colour: unknown setting") {
			err = fmt.Errorf("the Event's message is %q", events.Items[0].Message)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}

	w := startAndBreakConfig("without-right", withoutEvents)
	err = stack.Eventually(t.Context(), stack.Patience, func(context.Context) error {
		if !strings.Contains(w.LogTail(1000), "cannot create Events") {
			return errors.New("the missing permission is not logged")
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	if err := w.Ready(t.Context()); err != nil {
		t.Errorf("not ready without the permission to create Events: %v", err)
	}
}

func TestProgramExitsWithZeroOnSIGTERM(t *testing.T) {
	port, err := stack.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), stack.WebhookProgram(t), "--zone=example.org", "--backend=memory", "--no-kubernetes",
		"--listen=127.0.0.1:0", fmt.Sprintf("--metrics-listen=127.0.0.1:%d", port))
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	err = stack.Eventually(t.Context(), stack.Patience, func(ctx context.Context) error {
		_, err := stack.Scrape(ctx, fmt.Sprintf("http://127.0.0.1:%d/metrics", port))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Errorf("ended with %v, want status 0", err)
	}
}
