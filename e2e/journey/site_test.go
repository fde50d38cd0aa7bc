package journey_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
)

// waitTimeout is generous for busy machines. On an idle machine, most waits take a second or two.
const waitTimeout = stack.Patience

// The hub's addresses, which public clients must get instead of those of the spoke's load balancers.
const (
	hub4 = "203.0.113.10"
	hub6 = "2001:db8::10"
)

// hubRules rewrite all names to the hub's address, except those of the internal Ingress class.
const hubRules = `
- match: {ingressClasses: [nginx-internal]}
  action: keep
- action: rewrite
  target: hub
`

// site is the fixture of one test: a namespace and a zone on the shared servers, and its own webhook and external-dns.
type site struct {
	*testing.T
	ctx    context.Context
	shared *environment
	own    *stack.Stack // processes that stop with the test
	ns     string
	zone   string

	webhook *stack.Webhook
	dns     *stack.ExternalDNS

	hasFaults bool // see newFaultySite
}

// newSite returns a site whose test makes no mistake, and causes no fault. The test fails if the webhook warns of anything.
func newSite(t *testing.T) *site {
	t.Helper()
	p := shared(t)
	zone := p.takeZone(t)
	s := &site{T: t, ctx: t.Context(), shared: p, own: stack.ForTest(t), zone: zone, ns: strings.ReplaceAll(zone, ".", "-")}
	s.must(p.api.ApplyYAML(s.ctx, "apiVersion: v1\nkind: Namespace\nmetadata: {name: "+s.ns+"}"))
	return s
}

// newFaultySite returns a site whose test gives the webhook a reason for warnings.
func newFaultySite(t *testing.T) *site {
	t.Helper()
	s := newSite(t)
	s.hasFaults = true
	return s
}

func (s *site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// name is the full name of a host relative to the zone.
func (s *site) name(host string) string {
	if host == "@" {
		return s.zone
	}
	return host + "." + s.zone
}

func (s *site) meta(name string, annotations map[string]string) metav1.ObjectMeta {
	all := maps.Clone(annotations)
	if all == nil {
		all = map[string]string{}
	}
	return metav1.ObjectMeta{Namespace: s.ns, Name: name, Annotations: all}
}

// allow gives a user of the API server more permissions in the namespace of the site.
func (s *site) allow(user, rules string) {
	s.Helper()
	s.must(s.shared.api.ApplyYAML(s.ctx, `
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: `+user+`, namespace: `+s.ns+`}
rules: `+rules+`
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: `+user+`, namespace: `+s.ns+`}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: `+user+`}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: `+user+`}]
`))
}

// apply creates or updates the objects.
func (s *site) apply(all ...testObject) {
	s.Helper()
	for _, o := range all {
		s.must(s.shared.api.Apply(s.ctx, o.object(s)))
	}
}

// remove deletes the objects.
func (s *site) remove(all ...testObject) {
	s.Helper()
	for _, o := range all {
		manifest, err := yaml.Marshal(o.object(s))
		s.must(err)
		s.must(s.shared.api.Delete(s.ctx, string(manifest)))
	}
}

// view is one audience in a test's configuration.
type view struct {
	name      string
	backend   string // YAML of the backend section; see site.bind and site.etcd
	rules     string // YAML list
	zones     []string
	prefer    []string
	addresses string // YAML; empty: all
}

// setup describes the webhook's configuration.
type setup struct {
	views     []view
	hub       []string // the hub's addresses; default: hub4
	check     string   // the hub's health check, as YAML; empty: none
	targets   string   // YAML mapping of the targets besides the hub
	overrides string   // YAML mapping; empty leaves the default
	options   string   // YAML of further settings, at top level
	program   string   // of startPod; default: the current webhook
}

// yaml is the webhook's configuration file.
func (c setup) yaml(s *site) string {
	var b strings.Builder
	b.WriteString("views:\n")
	for _, v := range c.views {
		zones := v.zones
		if zones == nil {
			zones = []string{s.zone}
		}
		fmt.Fprintf(&b, "- name: %s\n  zones: [%s]\n  prefer: [%s]\n  ttl: 1m\n  backend:\n%s  rules:\n%s",
			v.name, strings.Join(zones, ", "), strings.Join(v.prefer, ", "), indent(4, v.backend), indent(2, v.rules))
		if v.name == "public" && strings.Contains(v.rules, "keep") { // the objects have private addresses
			v.addresses = cmp.Or(v.addresses, "[public, private]")
		}
		if v.addresses != "" {
			fmt.Fprintf(&b, "  addresses: %s\n", v.addresses)
		}
	}
	hub := c.hub
	if hub == nil {
		hub = []string{hub4}
	}
	fmt.Fprintf(&b, "targets:\n  hub: {static: ['%s'], check: %s}\n", strings.Join(hub, "', '"), cmp.Or(c.check, "null"))
	if c.targets != "" {
		b.WriteString(indent(2, c.targets))
	}
	if c.overrides != "" {
		fmt.Fprintf(&b, "overrides: %s\n", c.overrides)
	}
	return b.String() + c.options
}

func indent(n int, text string) string {
	var b strings.Builder
	for line := range strings.Lines(strings.Trim(text, "\n") + "\n") {
		b.WriteString(strings.Repeat(" ", n) + line)
	}
	return b.String()
}

// start runs the webhook and an external-dns on it.
func (s *site) start(c setup, x stack.ExternalDNSConfig) {
	s.Helper()
	s.startWebhook(stack.WebhookConfig{ConfigYAML: c.yaml(s)})
	s.startExternalDNS(x)
}

func (s *site) startWebhook(c stack.WebhookConfig) {
	s.Helper()
	c.Program = cmp.Or(c.Program, s.shared.program)
	setsNamespace := func(variable string) bool { return strings.HasPrefix(variable, "POD_NAMESPACE=") }
	if !slices.ContainsFunc(c.Env, setsNamespace) {
		c.Env = append(c.Env, "POD_NAMESPACE="+s.ns, "STATE_LEASE=webhook") // as the chart does
	}
	c.Kubeconfig = cmp.Or(c.Kubeconfig, s.shared.identity.webhook)
	var err error
	s.webhook, err = s.own.Webhook(s.ctx, c)
	s.must(err)
	s.expectQuiet(s.webhook)
}

func (s *site) startExternalDNS(c stack.ExternalDNSConfig) {
	s.Helper()
	c.Kubeconfig = s.shared.identity.externalDNS
	c.Namespace = s.ns
	if c.WebhookURL == "" && c.Provider == nil {
		c.WebhookURL = s.webhook.Labelled
	}
	var err error
	s.dns, err = s.own.ExternalDNS(s.ctx, c)
	s.must(err)
}

// loops reads external-dns's counters.
func (s *site) loops() stack.Loops {
	s.Helper()
	l, err := s.dns.Loops(s.ctx)
	s.must(err)
	return l
}

// settle waits until external-dns has planned nothing in two synchronizations after the last change.
func (s *site) settle() {
	s.Helper()
	base := s.loops()
	s.must(stack.Eventually(s.ctx, waitTimeout, func(ctx context.Context) error {
		l, err := s.dns.Loops(ctx)
		if err != nil {
			return err
		}
		if l.Applies != base.Applies || l.Errors != base.Errors {
			base = l // the count of idle synchronizations starts again
		}
		if l.Idle < base.Idle+2 {
			return fmt.Errorf("external-dns is still busy: %+v", l)
		}
		return nil
	}))
}

// staysSettled checks that external-dns plans nothing in the next synchronizations.
func (s *site) staysSettled(loops float64) {
	s.Helper()
	base := s.loops()
	s.must(stack.Eventually(s.ctx, waitTimeout, func(ctx context.Context) error {
		l, err := s.dns.Loops(ctx)
		if err != nil {
			return err
		}
		if l.Begun < base.Begun+loops {
			return fmt.Errorf("only %g synchronizations so far", l.Begun-base.Begun)
		}
		return nil
	}))
	if l := s.loops(); l.Applies != base.Applies || l.Errors != base.Errors {
		s.Errorf("in %g synchronizations without a change in the cluster, external-dns requested %g changes and got %g errors:\n%s",
			l.Begun-base.Begun, l.Applies-base.Applies, l.Errors-base.Errors, s.dns.LogTail(30))
	}
}

// checkRunning checks that no response of the webhook has made external-dns exit.
func (s *site) checkRunning() {
	s.Helper()
	select {
	case <-s.dns.Done():
		s.Fatalf("external-dns exited:\n%s", s.dns.LogTail(20))
	default:
	}
}

// logged waits until one line in the log of a process contains all the texts.
func (s *site) logged(p *stack.Part, texts ...string) {
	s.Helper()
	s.must(stack.Eventually(s.ctx, waitTimeout, func(context.Context) error {
		log := p.LogTail(10_000)
		for line := range strings.Lines(log) {
			isMissing := func(text string) bool { return !strings.Contains(line, text) }
			if !slices.ContainsFunc(texts, isMissing) {
				return nil
			}
		}
		return fmt.Errorf("no line of %s contains all of %q; its last ones:\n%s", p.Name, texts, p.LogTail(15))
	}))
}

// reload gives the running webhook another configuration and waits until it is in use.
func (s *site) reload(c setup) {
	s.Helper()
	before := s.reloads("success")
	s.must(os.WriteFile(s.webhook.ConfigFile, []byte(c.yaml(s)), 0o600))
	s.must(stack.Eventually(s.ctx, waitTimeout, func(context.Context) error {
		if s.reloads("success") == before {
			return fmt.Errorf("the new configuration is not in use:\n%s", s.webhook.LogTail(10))
		}
		return nil
	}))
}

// reloads is how many configurations the webhook put into use ("success") or refused ("failure").
func (s *site) reloads(result string) float64 {
	s.Helper()
	return s.metric("spokedns_config_reload_total", "result="+result)
}

// metric reads one of the webhook's metrics.
func (s *site) metric(metric string, labels ...string) float64 {
	s.Helper()
	m, err := s.webhook.Metrics(s.ctx)
	s.must(err)
	return m.Sum(metric, labels...)
}

// awaitErrors waits until external-dns has received two more errors, and checks that it still runs.
func (s *site) awaitErrors() {
	s.Helper()
	base := s.loops()
	s.must(stack.Eventually(s.ctx, waitTimeout, func(ctx context.Context) error {
		s.checkRunning()
		l, err := s.dns.Loops(ctx)
		if err == nil && l.Errors < base.Errors+2 {
			err = fmt.Errorf("%g errors so far", l.Errors-base.Errors)
		}
		return err
	}))
	s.checkRunning()
}

func record(s *site, host, typ string, targets ...string) *endpoint.Endpoint {
	return &endpoint.Endpoint{DNSName: s.name(host), RecordType: typ, Targets: targets}
}
