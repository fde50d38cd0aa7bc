package main

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"
	"sigs.k8s.io/external-dns/provider"
	upstreamwebhook "sigs.k8s.io/external-dns/provider/webhook"
	"sigs.k8s.io/external-dns/registry"
	"sigs.k8s.io/external-dns/registry/txt"

	"github.com/spokedns/spokedns/e2e/stack"
)

const hubZone = "hub.test"

// hubConfig returns a configuration that publishes the hub's address for every name. Each generation has another address.
func hubConfig(addr string, generation int) string {
	targets := fmt.Sprintf(`targets: {hub: {static: ["203.0.113.%d"]}}`, generation)
	return viewConfig(hubZone, stack.RFC2136Backend(benchKey(), addr), "{action: rewrite, target: hub}") + targets
}

// hub measures a change of all names at once: the address of their hub changes.
func (b *bench) hub(ctx context.Context) ([]row, error) {
	r := row{work: fmt.Sprintf("webhook, the hub address of %d names changes", b.large)}
	program, err := stack.Program(ctx, "webhook")
	if err != nil {
		return nil, err
	}
	if program, err = b.withChartMemory(program); err != nil {
		return nil, err
	}

	addr, err := b.startZones(ctx, zoneFile{name: hubZone, hosts: b.large, hub: "203.0.113.0"})
	if err != nil {
		return nil, err
	}
	w, err := b.stack.Webhook(ctx, stack.WebhookConfig{
		Name: "hub", Program: program, ConfigYAML: hubConfig(addr, firstGeneration), Args: []string{"--no-kubernetes"},
	})
	if err != nil {
		return nil, err
	}
	defer w.Stop()

	times, cpu, err := b.changeHub(ctx, w, addr)
	if err != nil {
		return nil, fmt.Errorf("%w\n%s", err, w.LogTail(5))
	}
	m, err := memoryOf(w.PID())
	if err != nil {
		return nil, err
	}
	if err := requireCount(addr, hubZone, recordsPerName*b.large); err != nil {
		return nil, err
	}
	w.Stop()
	sending, plainUpdate, err := b.hubLowerBounds(ctx, addr)
	if err != nil {
		return nil, err
	}

	duration := timeCell("", times)
	peakMemory := textCell("resident at most", "%.0f MB", m.peak)
	r.limits = []cell{timeCell("external-dns", sending), timeCell("plus a plain DNS update", plainUpdate)}
	r.ours = []cell{duration, peakMemory}
	r.notes = []string{
		timeCell("CPU", cpu).String() + "; it includes listing, adjusting, and the last synchronization, which finds nothing to do",
	}
	r.reason = "The webhook reads all changes before it writes, and BIND checks each old address and ownership record."
	r.targetMaxRatio(1.6, sumOf(r.limits), duration)
	r.addTarget(m.peak <= 450, peakMemory.text, "≤ 450 MB resident")
	return []row{r}, nil
}

// hubLowerBounds measures the work that no webhook can avoid: external-dns sends the changes of all names, and BIND updates them.
func (b *bench) hubLowerBounds(ctx context.Context, addr string) (sending, plainUpdate samples, err error) {
	server := httptest.NewServer(&noopWebhook{discards: true})
	defer server.Close()
	dns, err := newExternalDNS(ctx, server.URL, hubZone, b.large)
	if err != nil {
		return nil, nil, err
	}
	for _, e := range dns.desired {
		e.Labels[endpoint.OwnerLabelKey] = dns.registry.OwnerID() // the registry sends only updates of its own records
	}
	raw, err := dialRaw(ctx, addr)
	if err != nil {
		return nil, nil, err
	}
	defer raw.Close()

	generation := 100 // far above the generations that the webhook has published
	timings, err := b.takeTurns(ctx, "the hub address changes", b.slowRepeats(),
		contender{name: "external-dns", run: func(ctx context.Context) (time.Duration, error) {
			return elapsed(func() error {
				return dns.registry.ApplyChanges(ctx, &plan.Changes{UpdateOld: dns.desired, UpdateNew: dns.desired})
			})
		}},
		contender{name: "raw", run: func(context.Context) (time.Duration, error) {
			generation++
			for _, e := range dns.desired {
				e.Targets[0] = fmt.Sprintf("203.0.113.%d", generation)
			}
			return elapsed(func() error { return raw.update(hubZone, dns.desired) })
		}})
	return timings["external-dns"], timings["raw"], err
}

// changeHub changes the hub's address several times, and returns the time for all names and the webhook's CPU time.
func (b *bench) changeHub(ctx context.Context, w *stack.Webhook, addr string) (times, cpu samples, err error) {
	dns, err := newExternalDNS(ctx, w.API, hubZone, b.large)
	if err != nil {
		return nil, nil, err
	}
	if _, err := dns.synchronize(ctx); err != nil { // a running external-dns has already listed and adjusted all names
		return nil, nil, err
	}

	for generation := 1; generation <= b.slowRepeats(); generation++ {
		if err := os.WriteFile(w.ConfigFile, []byte(hubConfig(addr, generation)), 0o600); err != nil {
			return nil, nil, err
		}
		if err := awaitReloads(ctx, w, generation); err != nil {
			return nil, nil, err
		}

		before, err := usageOf(w.PID())
		if err != nil {
			return nil, nil, err
		}
		took, err := dns.synchronize(ctx)
		if err != nil {
			return nil, nil, err
		}
		after, err := usageOf(w.PID())
		if err != nil {
			return nil, nil, err
		}
		times = append(times, took)
		cpu = append(cpu, after.cpu-before.cpu)
		b.logf("  %d names changed: %s, CPU %s", b.large, formatDuration(took), formatDuration(after.cpu-before.cpu))
	}
	return times, cpu, nil
}

// awaitReloads waits until the webhook has reloaded its configuration this many times.
func awaitReloads(ctx context.Context, w *stack.Webhook, times int) error {
	return stack.Eventually(ctx, time.Minute, func(ctx context.Context) error {
		metrics, err := w.Metrics(ctx)
		if err == nil && metrics.Sum("spokedns_config_reload_total") < float64(times) {
			err = errors.New("the new configuration is not active")
		}
		return err
	})
}

// externalDNS runs external-dns's own code for a synchronization, without its sources.
type externalDNS struct {
	registry registry.Registry
	desired  []*endpoint.Endpoint
}

// webhookClient returns external-dns's client of a webhook.
func webhookClient(ctx context.Context, url string) (provider.Provider, error) {
	return upstreamwebhook.New(ctx, &externaldns.Config{
		WebhookProviderURL: url, WebhookProviderReadTimeout: 5 * time.Second, WebhookProviderWriteTimeout: 10 * time.Second, // its defaults
	}, nil)
}

func newExternalDNS(ctx context.Context, url, zone string, n int) (*externalDNS, error) {
	client, err := webhookClient(ctx, url)
	if err != nil {
		return nil, err
	}
	d := &externalDNS{}
	d.registry, err = txt.New(&externaldns.Config{TXTOwnerID: "bench", ManagedDNSRecordTypes: []string{endpoint.RecordTypeA}}, client)
	for i := range n {
		d.desired = append(d.desired, addressRecord(zone, i, firstGeneration))
	}
	return d, err
}

// synchronize repeats synchronizations until nothing is left to change, and returns the time for the changes. Like external-dns, it
// continues after soft errors, for example if the webhook needs more time, and returns all other errors.
func (d *externalDNS) synchronize(ctx context.Context) (took time.Duration, err error) {
	const maxSynchronizations = 20
	for range maxSynchronizations {
		changes, err := d.plan(ctx)
		if errors.Is(err, provider.SoftError) {
			continue
		}
		if err != nil {
			return took, err
		}
		if !changes.HasChanges() {
			return took, nil
		}

		applying, err := elapsed(func() error { return d.registry.ApplyChanges(ctx, changes) })
		took += applying
		if err != nil && !errors.Is(err, provider.SoftError) {
			return took, err
		}
	}
	return took, errors.New("there are still changes after twenty synchronizations")
}

// plan returns the changes that external-dns requests.
func (d *externalDNS) plan(ctx context.Context) (*plan.Changes, error) {
	current, err := d.registry.Records(ctx)
	if err != nil {
		return nil, err
	}
	desired := make([]*endpoint.Endpoint, len(d.desired))
	for i, e := range d.desired {
		desired[i] = e.DeepCopy()
	}
	if desired, err = d.registry.AdjustEndpoints(desired); err != nil {
		return nil, err
	}
	p := plan.Plan{
		Policies: []plan.Policy{&plan.SyncPolicy{}}, Current: current, Desired: desired,
		ManagedRecords: []string{endpoint.RecordTypeA}, OwnerID: d.registry.OwnerID(),
	}
	return p.Calculate().Changes, nil
}
