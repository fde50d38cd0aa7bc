package move_test

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

// While the release runs in its pod, no record appears at any time that external-dns alone has neither before a change nor after it.
const nothingElseAppears property = "nothing else appears"

func TestNoNameAppearsThatExternalDNSWouldOmit(t *testing.T) {
	var early atomic.Int64
	const timeFactor = 2 // each scenario waits for many ticks of external-dns
	runScenarios(t, (*seeds+1)/timeFactor, generateNewNames, func(c *comparison) { early.Add(int64(c.watchNewNames())) })
	if t.Logf("%d records were created without external-dns", early.Load()); early.Load() == 0 && *seeds >= defaultSeeds {
		t.Error("no scenario has reached the shortcut")
	}
}

// generateNewNames returns a scenario with one instance on BIND, in which many objects are created.
func generateNewNames(seed uint64) *scenario {
	g := newGenerator(seed, "rfc2136")
	g.layout = oneInstance
	g.addAll()
	g.patched = g.sometimes(25, "--annotation-filter=tier=b", "--label-filter=tier=b", "--exclude-domains="+childZone,
		"--exclude-record-types=A", "--ignore-hostname-annotation", "--exclude-target-net=198.51.100.0/24", "--gateway-name=b")
	if name, _, _ := strings.Cut(strings.Join(g.patched, ""), "="); g.hasFlag(name) {
		g.patched = nil // most flags cannot be repeated
	}
	g.isPatchedByVariable = g.chance(50)

	var added []object
	for i := range g.future {
		for range 6 {
			added = append(added, g.annotatedObject())
		}
		g.future[i] = append(g.future[i], added...)
	}
	return g.scenario
}

// annotatedObject returns a new object, which may have an annotation that changes what external-dns publishes.
func (g *generator) annotatedObject() object {
	o := g.randomObject(uniqueHost)
	clear(o.settings)
	for _, setting := range g.sometimes(60, "ttl=120", "ttl=2m", "ttl=soon", "controller=other", "controller=dns-controller",
		"target=198.51.100.250", "target=lb.example.com.", "hostname=also-"+o.host, "internal-hostname=inner-"+o.host,
		"ingress-hostname-source=annotation-only", "ingress-hostname-source=defined-hosts-only") {
		name, value, _ := strings.Cut(setting, "=")
		o.settings[name] = value
	}
	isCustom := g.prefix != olderPrefix && g.prefix != newerPrefix // otherwise the release may read both, unlike the old instance
	if o.kind != "DNSEndpoint" && (isCustom || g.hasFlag("--enable-legacy-annotation-prefix")) && g.chance(30) {
		o.prefix = pick(g, olderPrefix, newerPrefix)
	}
	return o
}

// watchNewNames runs the converted release as in a pod, and watches our copy during each change. It returns how many records have
// appeared while external-dns was stopped.
func (c *comparison) watchNewNames() (early int) {
	c.theirs = newSite(c.t, c.scenario)
	c.publishExisting()
	c.publishHistory()
	c.ours = c.theirs.clone()
	r := c.convert()
	r.render(withoutDelays + ",config.rails.maxDeleteShare=1")
	r.takeOver(changesNothing, stepForward)
	externalDNS := r.startPod()
	r.awaitIdle(externalDNS, func() {})
	c.instances[0].flags = append(c.instances[0].flags, c.patched...)

	for _, objects := range c.future {
		allowed := slices.Concat(recordsOf(c.theirs), recordsOf(c.ours))
		var appeared []record
		watch := func() { appeared = append(appeared, onlyIn(recordsOf(c.ours), slices.Concat(allowed, appeared))...) }

		check(c.t, externalDNS.Freeze())
		for _, o := range objects {
			c.cluster.put(c.t, o.manifest())
			watch()
		}
		c.apply(objects)
		time.Sleep(200 * time.Millisecond)
		watch()
		early += len(appeared)
		check(c.t, externalDNS.Signal(syscall.SIGCONT))
		r.awaitIdle(externalDNS, watch)

		for range 2 { // a record that changes its type needs two
			c.synchronize(c.scenario.release, c.theirs, c.instances...)
		}
		want := recordsOf(c.theirs)
		isWanted := func(r record) bool {
			return slices.ContainsFunc(slices.Concat(allowed, want), func(w record) bool {
				// A new address of an existing record does not wait for a filter that the webhook does not know (docs/reference/rules.md).
				return w.zone == r.zone && w.name == r.name && w.typ == r.typ && (w.value == r.value || c.patched != nil)
			})
		}
		if wrong := slices.DeleteFunc(appeared, isWanted); len(wrong) > 0 {
			c.fail(nothingElseAppears, "%v", wrong)
		}
		if got := recordsOf(c.ours); c.patched == nil && !slices.Equal(want, got) {
			c.fail(namesFollow, "\nonly with external-dns: %v\nonly on our copy: %v", onlyIn(want, got), onlyIn(got, want))
		}
	}
	if strings.Contains(r.webhook.LogTail(10_000), "external-dns omits") {
		c.fail(nothingElseAppears, "the webhook has turned the shortcut off")
	}
	return early
}

// startPod starts the webhook and external-dns, and creates the object of their pod. Only that object shows the scenario's patch.
func (r *release) startPod() *stack.ExternalDNS {
	port, metricsPort, err := stack.FreePorts()
	check(r.t, err)
	args, env := r.container("external-dns")
	args = slices.DeleteFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "--interval=") }) // some sources get a minute
	args = append(args, "--interval=1ms", fmt.Sprintf("--webhook-provider-url=http://127.0.0.1:%d/labels", port))
	described := corev1.Container{Name: "external-dns", Image: r.pod.Containers[0].Image}
	for _, flag := range r.patched {
		name, value, hasValue := strings.Cut(strings.TrimPrefix(flag, "--"), "=")
		if !r.isPatchedByVariable || !hasValue {
			args = append(args, flag)
			continue
		}
		name = "EXTERNAL_DNS_" + strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
		env, described.Env = append(env, name+"="+value), append(described.Env, corev1.EnvVar{Name: name, Value: value})
	}
	described.Args = args

	inPod := must(r.cluster.CreatePod(r.t.Context(), described))(r.t)
	r.startWebhookWith(stack.WebhookConfig{APIPort: port, Env: inPod})

	_, tag, _ := strings.Cut(described.Image, ":")
	program, address := must(stack.Tool("external-dns-"+strings.TrimSuffix(tag, ".0")))(r.t), fmt.Sprint("127.0.0.1:", metricsPort)
	cmd := exec.Command(program, slices.Concat(args, []string{"--kubeconfig=" + r.cluster.Kubeconfig, "--metrics-address=" + address})...)
	cmd.Env = env
	return &stack.ExternalDNS{Part: must(quietStack(r.t).Start(r.t.Context(), "external-dns", nil, cmd))(r.t), URL: "http://" + address}
}

// awaitIdle watches our copy until external-dns has had nothing to do in two synchronizations.
func (r *release) awaitIdle(externalDNS *stack.ExternalDNS, watch func()) {
	var base *stack.Loops
	err := stack.Eventually(r.t.Context(), 2*stack.Patience, func(ctx context.Context) error {
		watch()
		loops, err := externalDNS.Loops(ctx)
		if err != nil {
			return err
		}
		if base == nil || loops.Applies != base.Applies || loops.Errors != base.Errors {
			base = &loops
		}
		if loops.Idle < base.Idle+2 {
			return fmt.Errorf("external-dns is still busy: %+v", loops)
		}
		return nil
	})
	if err != nil {
		r.fail(namesFollow, "%v\n%s", err, externalDNS.LogTail(20))
	}
}
