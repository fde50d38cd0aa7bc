package main

import (
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"slices"
	"time"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/e2e/stack"
)

// classConfig returns a configuration whose rules depend on the Ingress's class.
func classConfig(addr string) string {
	const rules = "{match: {ingressClasses: [nginx-internal]}, action: drop}, {action: keep}"
	return viewConfig(appsZone, stack.RFC2136Backend(benchKey(), addr), rules)
}

// ownershipConfig has the settings of the external-dns that the stack starts.
const ownershipConfig = "externalDNS: {txtOwnerID: e2e, txtPrefix: '_owner-%{record_type}.', txtWildcardReplacement: any}\n"

// endToEnd measures names that have the addresses of their Ingresses, from the status to the authoritative answer.
func (b *bench) endToEnd(ctx context.Context) ([]row, error) {
	c, err := b.startCluster(ctx)
	if err != nil {
		return nil, err
	}

	few, many := b.nameCount/10, b.nameCount
	if err := b.createIngresses(ctx, c, few); err != nil {
		return nil, err
	}
	limit, err := b.rawLatency(ctx, c)
	if err != nil {
		return nil, err
	}
	peer, err := b.measurePeer(ctx, c, 0, func(nameServer string) (samples, error) {
		return c.latency(ctx, nameServer, b.latencySamples(), time.Second, c.existingIngress)
	})
	if err != nil {
		return nil, err
	}
	withFew, err := b.measureWebhook(ctx, c, few)
	if err != nil {
		return nil, err
	}

	if err := b.createIngresses(ctx, c, many); err != nil {
		return nil, err
	}
	withMany, err := b.measureWebhook(ctx, c, many)
	if err != nil {
		return nil, err
	}

	changed := row{
		layout: comparison,
		work:   fmt.Sprintf("an Ingress's address changes → DNS answers it, %d names", few),
		peers:  []cell{timeCell("", peer)},
		limits: []cell{timeCell("a watch and one update", limit)},
		ours:   []cell{timeCell("", withFew.changed)},
		notes:  []string{timeCell(fmt.Sprintf("%d names", many), withMany.changed).String()},
	}
	changed.targetWithin(40*time.Millisecond, timeCell("", withMany.changed))

	plan, err := b.plan(ctx, c)
	return slices.Concat([]row{changed, plan}, withFew.resources, withMany.resources), err
}

// measurement has the times until DNS answers the changed address of an Ingress and the address of a new one, and the resources for that.
type measurement struct {
	changed, added samples
	resources      []row
}

// measureWebhook measures a new installation in a cluster with about this number of names.
func (b *bench) measureWebhook(ctx context.Context, c *cluster, names int) (m measurement, err error) {
	in, err := b.install(ctx, c, c.webhook)
	if err != nil {
		return m, err
	}
	defer in.stop()
	times := b.latencySamples()
	if m.changed, err = c.latency(ctx, in.server.Addr, times, 3*time.Second, c.existingIngress); err != nil {
		return m, in.withLogs(err)
	}
	var added newNames
	if err := added.measure(ctx, c, in, times); err != nil {
		return m, err
	}
	m.added = added.times

	b.logf("  %d names: another address %s, a new name %s", c.hostCount, formatDuration(m.changed.median()), formatDuration(m.added.median()))
	var cpuPerName [containers]time.Duration
	for container, total := range added.cpu {
		cpuPerName[container] = total / time.Duration(times)
	}
	atRest, err := in.measureAtRest(ctx)
	if err != nil {
		return m, in.withLogs(err)
	}
	m.resources = atRest.rows(names, cpuPerName)
	return m, nil
}

// plan compares `spokedns plan` for an empty zone with one synchronization of external-dns, through a webhook that writes nothing.
func (b *bench) plan(ctx context.Context, c *cluster) (row, error) {
	r := row{layout: comparison, work: fmt.Sprintf("spokedns plan, %d names", b.nameCount)}
	addr, err := b.startZones(ctx, zoneFile{name: appsZone})
	if err != nil {
		return r, err
	}
	program, err := stack.Tool("external-dns-" + fullBuild)
	if err != nil {
		return r, err
	}
	port, err := stack.FreePort()
	if err != nil {
		return r, err
	}

	flags := []string{"--source=ingress", "--policy=sync", "--txt-owner-id=bench", "--txt-prefix=_owner-%{record_type}."}
	var configFile string // of the last webhook; the plan runs after it, with the same configuration
	var withStart samples // external-dns's times, plus the start of its webhook
	runExternalDNS := func(ctx context.Context) (time.Duration, error) {
		// Each run has its own webhook, which would delay the response to a second run until something changes.
		start := time.Now()
		webhook, err := b.stack.Webhook(ctx, stack.WebhookConfig{
			Name: b.partName("webhook"), Program: c.webhook, ConfigYAML: classConfig(addr), Kubeconfig: c.webhookKubeconfig,
			Args: []string{"--dry-run"},
		})
		if err != nil {
			return 0, err
		}
		defer webhook.Stop()
		args := append([]string{
			"--once", "--provider=webhook", "--webhook-provider-url=" + webhook.API, "--kubeconfig=" + c.externalDNSKubeconfig,
			fmt.Sprintf("--metrics-address=127.0.0.1:%d", port),
		}, flags...)
		took, err := runProgram(exec.CommandContext(ctx, program, args...), noChanges)
		configFile = webhook.ConfigFile
		withStart = append(withStart, time.Since(start))
		return took, err
	}
	runPlan := func(ctx context.Context) (time.Duration, error) {
		plan := append([]string{"plan", "--config=" + configFile, "--kubeconfig=" + c.externalDNSKubeconfig, "--"}, flags...)
		return runProgram(exec.CommandContext(ctx, c.webhook, plan...), changesFound)
	}
	timings, err := b.interleave(ctx, r.work,
		contender{name: "external-dns --once", run: runExternalDNS},
		contender{name: "spokedns", run: runPlan})
	if err != nil {
		return r, err
	}

	r.peers = []cell{timeCell("external-dns --once", timings["external-dns --once"]), timeCell("with the start of its webhook", withStart)}
	r.ours = []cell{timeCell("", timings["spokedns"])}
	r.reason = "A plan runs both programs, checks its result in a second sync, and explains each name."
	r.targetMaxRatio(2.2, r.peers[0], r.ours[0])
	return r, nil
}

// The exit statuses of a plan.
const noChanges, changesFound = 0, 2

// runProgram runs a program that must exit with one of these statuses.
func runProgram(cmd *exec.Cmd, statuses ...int) (time.Duration, error) {
	start := time.Now()
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil || !slices.Contains(statuses, cmd.ProcessState.ExitCode()) {
		const tailBytes = 1000
		tail := out[max(0, len(out)-tailBytes):]
		return 0, fmt.Errorf("%s: %w\n%s", cmd.Path, err, tail)
	}
	return time.Since(start), nil
}

// rawLatency measures a program that only watches the Ingresses and updates the zone.
func (b *bench) rawLatency(ctx context.Context, c *cluster) (samples, error) {
	addr, err := b.startZones(ctx, zoneFile{name: appsZone})
	if err != nil {
		return nil, err
	}
	ingresses := c.api.Clientset.NetworkingV1().Ingresses("default")
	// The list is needed only for the version at which the watch begins.
	list, err := ingresses.List(ctx, metav1.ListOptions{ResourceVersion: "0", Limit: 1})
	if err != nil {
		return nil, err
	}
	events, err := ingresses.Watch(ctx, metav1.ListOptions{ResourceVersion: list.ResourceVersion})
	if err != nil {
		return nil, err
	}
	defer events.Stop()
	raw, err := dialRaw(ctx, addr)
	if err != nil {
		return nil, err
	}
	defer raw.Close()

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		if err := publishAddresses(events, raw); err != nil {
			cancel(err)
		}
	}()

	all, err := c.latency(ctx, addr, b.latencySamples(), 100*time.Millisecond, c.existingIngress)
	return all, cmp.Or(context.Cause(ctx), err)
}

// publishAddresses writes the address of each changed Ingress to the zone, until the watch ends.
func publishAddresses(events watch.Interface, raw *rawDNS) error {
	for event := range events.ResultChan() {
		ingress, ok := event.Object.(*networkingv1.Ingress)
		if !ok || len(ingress.Status.LoadBalancer.Ingress) == 0 {
			continue
		}
		address := ingress.Status.LoadBalancer.Ingress[0].IP
		e := endpoint.NewEndpointWithTTL(ingress.Spec.Rules[0].Host, endpoint.RecordTypeA, recordTTL, address)
		if err := raw.update(appsZone, []*endpoint.Endpoint{e}); err != nil {
			return err
		}
	}
	return nil
}
