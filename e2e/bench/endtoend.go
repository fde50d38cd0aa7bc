package main

import (
	"context"
	"fmt"
	"os/exec"
	"time"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/e2e/stack"
)

// classConfig returns a configuration whose rules depend on the Ingress's class.
func classConfig(addr string) string {
	return fmt.Sprintf(`views:
  - name: public
    zones: [%s]
    backend:
      %s
    rules:
      - {match: {ingressClasses: [nginx-internal]}, action: drop}
      - {action: keep}
`, appsZone, stack.RFC2136Backend(benchKey(), addr))
}

// ownershipConfig has the settings of the external-dns that the stack starts.
const ownershipConfig = "externalDNS: {txtOwnerID: e2e, txtPrefix: '_owner-%{record_type}.', txtWildcardReplacement: any}\n"

// endToEnd measures from the status of an Ingress to the authoritative answer.
func (b *bench) endToEnd(ctx context.Context) ([]row, error) {
	c, err := b.startCluster(ctx)
	if err != nil {
		return nil, err
	}
	few, many := b.n/10, b.n
	if err := b.createIngresses(ctx, c, few); err != nil {
		return nil, err
	}
	limit, err := b.rawLatency(ctx, c)
	if err != nil {
		return nil, err
	}
	peer, err := b.upstreamLatency(ctx, c)
	if err != nil {
		return nil, err
	}
	small, err := b.measureWebhook(ctx, c)
	if err != nil {
		return nil, err
	}
	if err := b.createIngresses(ctx, c, many); err != nil {
		return nil, err
	}
	large, err := b.measureWebhook(ctx, c)
	if err != nil {
		return nil, err
	}
	first, one, err := b.externalDNSPart(ctx, c)
	if err != nil {
		return nil, err
	}
	changed := row{
		work:   fmt.Sprintf("an Ingress's address changes → DNS answers it, %d names", few),
		peers:  []cell{timeCell("", peer)},
		limits: []cell{timeCell("a watch and one update", limit)},
		ours:   []cell{timeCell("", small.changed), timeCell(fmt.Sprintf("%d names", many), large.changed)},
	}
	changed.targetWithin(40*time.Millisecond, changed.ours[1])
	added := row{
		work:   fmt.Sprintf("a new Ingress has an address → DNS answers it, %d names", many),
		limits: []cell{timeCell("external-dns's own part", one)},
		ours:   []cell{timeCell("", large.added)},
		notes:  []string{timeCell(fmt.Sprintf("%d names", few), small.added).String()},
	}
	added.targetNear(1.3, added.limits[0], added.ours[0])
	all := row{
		work:   fmt.Sprintf("first sync, %d names", many),
		limits: []cell{timeCell("external-dns's own part, after its start", first)},
		ours:   []cell{timeCell("", large.first), textCell("CPU at rest", "%s", large.idle)},
	}
	all.targetWithin(1300*time.Millisecond, all.ours[0])
	plan, err := b.plan(ctx, c)
	return []row{changed, added, all, plan}, err
}

// webhookResult is what was measured of a webhook with its external-dns.
type webhookResult struct {
	first          samples // until all names are published
	changed, added samples // until DNS answers another address, and the address of a new Ingress
	idle           string  // CPU while nothing changes

	ingresses, busy, idleMemory memory // before external-dns starts, right after its last change, and some seconds later
}

// measureWebhook runs the webhook and external-dns with the settings of the chart.
func (b *bench) measureWebhook(ctx context.Context, c *cluster) (r webhookResult, err error) {
	addr, err := b.startBIND(ctx, fmt.Sprintf("named-%d", c.n), zoneFile{name: appsZone})
	if err != nil {
		return r, err
	}
	webhook, err := b.stack.Webhook(ctx, stack.WebhookConfig{
		Name: fmt.Sprintf("webhook-%d", c.n), Program: c.webhook, ConfigYAML: classConfig(addr) + ownershipConfig,
		Kubeconfig: c.webhookKubeconfig, Patient: true,
	})
	if err != nil {
		return r, err
	}
	defer webhook.Stop()
	if r.ingresses, err = memoryOf(webhook.PID()); err != nil {
		return r, err
	}
	if err := b.measureExternalDNS(ctx, c, webhook, addr, &r); err != nil {
		return r, fmt.Errorf("%w\n%s", err, webhook.LogTail(5))
	}
	if err := sleep(ctx, 15*time.Second); err != nil { // until the webhook has released memory
		return r, err
	}
	if r.idleMemory, err = memoryOf(webhook.PID()); err != nil {
		return r, err
	}
	b.logf("  %d names: another address %s, a new name %s, first sync %s, idle %s",
		c.n, formatDuration(r.changed.median()), formatDuration(r.added.median()), formatDuration(r.first.median()), r.idle)
	return r, nil
}

func (b *bench) measureExternalDNS(ctx context.Context, c *cluster, webhook *stack.Webhook, addr string, r *webhookResult) (err error) {
	start := time.Now()
	dns, err := b.stack.ExternalDNS(ctx, stack.ExternalDNSConfig{
		Name: fmt.Sprintf("external-dns-%d", c.n), Kubeconfig: c.externalDNSKubeconfig, WebhookURL: webhook.Labelled,
		Sources: []string{"ingress"},
	})
	if err != nil {
		return err
	}
	defer dns.Stop()
	defer func() {
		if err != nil {
			err = fmt.Errorf("%w\n%s", err, dns.LogTail(5))
		}
	}()
	first, err := c.awaitAll(ctx, addr, start)
	if err != nil {
		return err
	}
	r.first = samples{first}
	if r.idle, err = idleCPU(ctx, dns.PID(), webhook.PID()); err != nil {
		return err
	}
	times := max(5, 7*b.repeats)
	if r.changed, err = c.latency(ctx, addr, times, 3*time.Second, c.existingIngress); err != nil {
		return err
	}
	if r.added, err = c.latency(ctx, addr, times, 3*time.Second, c.newIngress); err != nil {
		return err
	}
	r.busy, err = memoryOf(webhook.PID())
	return err
}

// idleCPU measures both processes for ten seconds in which nothing changes.
func idleCPU(ctx context.Context, externalDNS, webhook int) (string, error) {
	externalDNSUsage, err := usageOf(externalDNS)
	if err != nil {
		return "", err
	}
	webhookUsage, err := usageOf(webhook)
	if err != nil {
		return "", err
	}
	if err := sleep(ctx, 10*time.Second); err != nil {
		return "", err
	}
	return fmt.Sprintf("external-dns %s, webhook %s", externalDNSUsage.share(), webhookUsage.share()), nil
}

// plan compares `webhook plan` for an empty zone with one synchronization of external-dns, through a webhook that writes nothing.
func (b *bench) plan(ctx context.Context, c *cluster) (row, error) {
	r := row{work: fmt.Sprintf("webhook plan, %d names", c.n)}
	addr, err := b.startBIND(ctx, "named-plan", zoneFile{name: appsZone})
	if err != nil {
		return r, err
	}
	webhook, err := b.stack.Webhook(ctx, stack.WebhookConfig{
		Name: "webhook-plan", Program: c.webhook, ConfigYAML: classConfig(addr), Kubeconfig: c.webhookKubeconfig, Args: []string{"--dry-run"},
	})
	if err != nil {
		return r, err
	}
	defer webhook.Stop()
	program, err := stack.Tool("external-dns-v0.24")
	if err != nil {
		return r, err
	}
	port, err := stack.FreePort()
	if err != nil {
		return r, err
	}
	flags := []string{"--source=ingress", "--policy=sync", "--txt-owner-id=bench", "--txt-prefix=_owner-%{record_type}."}
	once := append([]string{
		"--once", "--provider=webhook", "--webhook-provider-url=" + webhook.API, "--kubeconfig=" + c.externalDNSKubeconfig,
		fmt.Sprintf("--metrics-address=127.0.0.1:%d", port),
	}, flags...)
	plan := append([]string{"plan", "--config=" + webhook.ConfigFile, "--kubeconfig=" + c.externalDNSKubeconfig, "--"}, flags...)
	const changesFound = 2 // exit status of a plan
	s, err := b.interleave(ctx, r.work,
		contender{name: "external-dns --once", run: func(ctx context.Context) (time.Duration, error) {
			return runProgram(exec.CommandContext(ctx, program, once...), 0)
		}},
		contender{name: "spokedns", run: func(ctx context.Context) (time.Duration, error) {
			return runProgram(exec.CommandContext(ctx, c.webhook, plan...), changesFound)
		}})
	if err != nil {
		return r, err
	}
	r.peers, r.ours = []cell{timeCell("external-dns --once", s["external-dns --once"])}, []cell{timeCell("", s["spokedns"])}
	r.targetWithin(3*time.Second, r.ours[0])
	return r, nil
}

// runProgram runs a program that must exit with this status.
func runProgram(cmd *exec.Cmd, status int) (time.Duration, error) {
	start := time.Now()
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil || cmd.ProcessState.ExitCode() != status {
		return 0, fmt.Errorf("%s: %w\n%s", cmd.Path, err, out[max(0, len(out)-1000):])
	}
	return time.Since(start), nil
}

// upstreamLatency measures external-dns with its own provider, at the same interval.
func (b *bench) upstreamLatency(ctx context.Context, c *cluster) (samples, error) {
	addr, err := b.startBIND(ctx, "named-peer", zoneFile{name: appsZone})
	if err != nil {
		return nil, err
	}
	start := time.Now()
	dns, err := b.stack.ExternalDNS(ctx, stack.ExternalDNSConfig{
		Name: "external-dns-peer", Kubeconfig: c.externalDNSKubeconfig, Sources: []string{"ingress"}, Owner: "bench", NoPrefix: true,
		Provider: stack.RFC2136Provider(&stack.Server{Addr: addr, Key: benchKey()}, appsZone),
	})
	if err != nil {
		return nil, err
	}
	defer dns.Stop()
	if _, err := c.awaitAll(ctx, addr, start); err != nil {
		return nil, fmt.Errorf("%w\n%s", err, dns.LogTail(5))
	}
	return c.latency(ctx, addr, max(2, b.repeats), time.Second, c.existingIngress)
}

// rawLatency measures a program that only watches the Ingresses and updates the zone.
func (b *bench) rawLatency(ctx context.Context, c *cluster) (samples, error) {
	addr, err := b.startBIND(ctx, "named-raw", zoneFile{name: appsZone})
	if err != nil {
		return nil, err
	}
	ingresses := c.api.Clientset.NetworkingV1().Ingresses("default")
	list, err := ingresses.List(ctx, metav1.ListOptions{ResourceVersion: "0", Limit: 1})
	if err != nil {
		return nil, err
	}
	events, err := ingresses.Watch(ctx, metav1.ListOptions{ResourceVersion: list.ResourceVersion})
	if err != nil {
		return nil, err
	}
	defer events.Stop()
	record := func(object any) *endpoint.Endpoint {
		i, ok := object.(*networkingv1.Ingress)
		if !ok || len(i.Status.LoadBalancer.Ingress) == 0 {
			return nil
		}
		return endpoint.NewEndpointWithTTL(i.Spec.Rules[0].Host, endpoint.RecordTypeA, 300, i.Status.LoadBalancer.Ingress[0].IP)
	}
	return whileUpdating(ctx, addr, events, record, func(ctx context.Context) (samples, error) {
		return c.latency(ctx, addr, max(5, 3*b.repeats), 100*time.Millisecond, c.existingIngress)
	})
}

// whileUpdating runs measure, and meanwhile writes the record of each event's object to the zone, unless it is nil.
func whileUpdating(
	ctx context.Context, addr string, events watch.Interface,
	record func(object any) *endpoint.Endpoint, measure func(context.Context) (samples, error),
) (samples, error) {
	raw, err := dialRaw(ctx, addr)
	if err != nil {
		return nil, err
	}
	defer raw.close()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		for event := range events.ResultChan() {
			e := record(event.Object)
			if e == nil {
				continue
			}
			if err := raw.update(appsZone, []*endpoint.Endpoint{e}); err != nil {
				cancel(err)
				return
			}
		}
	}()
	all, err := measure(ctx)
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return all, err
}
