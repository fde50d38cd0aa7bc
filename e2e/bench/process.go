package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/sleep"
)

// process measures the webhook's memory and time, without names and with many.
func (b *bench) process(ctx context.Context) ([]row, error) {
	c, err := b.startCluster(ctx)
	if err != nil {
		return nil, err
	}
	idle, err := b.idleWebhook(ctx, c)
	if err != nil {
		return nil, err
	}
	if err := b.createIngresses(ctx, c, b.large); err != nil {
		return nil, err
	}
	first, err := b.firstSync(ctx, c)
	if err != nil {
		return nil, err
	}
	in, err := b.install(ctx, c)
	if err != nil {
		return nil, err
	}
	defer in.stop()
	l, err := b.latenciesOf(ctx, c, in)
	if err != nil {
		return nil, err
	}
	memory, cpu, err := b.atRest(ctx, in)
	if err != nil {
		return nil, in.withLogs(err)
	}
	in.stop()
	_, own, err := b.externalDNSPart(ctx, c, max(5, 3*b.repeats))
	if err != nil {
		return nil, err
	}
	added := row{
		work:   fmt.Sprintf("a new Ingress has an address → DNS answers it, %d names", b.large),
		limits: []cell{timeCell("external-dns's own part", own)},
		ours:   []cell{timeCell("", l.added), timeCell("an Ingress's address changes", l.changed)},
	}
	added.reason = "The webhook decides all names again in each sync."
	added.targetNear(1.3, added.limits[0], added.ours[0])
	return []row{idle, memory, cpu, first, added}, nil
}

// atRest measures the memory after each synchronization, beginning with that of the last change. It measures the CPU usage from one
// synchronization to the next, once their interval has stopped growing.
func (b *bench) atRest(ctx context.Context, in *installation) (memoryRow, cpuRow row, err error) {
	const longWait, maxSynchronizations = 30 * time.Second, 7
	if err := sleep.For(ctx, untilWaiting); err != nil {
		return row{}, row{}, err
	}
	var largest, m memory
	var last period
	for n := 0; ; n++ {
		if m, err = memoryOf(in.webhook.PID()); err != nil {
			return row{}, row{}, err
		}
		b.logf("  after a synchronization: %s", m)
		if m.resident > largest.resident {
			largest = m
		}
		if last.took > longWait || n == maxSynchronizations {
			break
		}
		if last, err = in.untilSynchronized(ctx); err != nil {
			return row{}, row{}, err
		}
	}
	metrics, err := in.webhook.Metrics(ctx)
	if err != nil {
		return row{}, row{}, err
	}
	dns, err := memoryOf(in.dns.PID())
	if err != nil {
		return row{}, row{}, err
	}
	memoryRow = row{
		limits: []cell{
			textCell("objects, zone and history", "%.0f MB", metrics.Sum("go_memstats_heap_alloc_bytes")/1e6),
			textCell("plus the program file", "%.0f MB", largest.file),
		},
		work: fmt.Sprintf("webhook's memory, %d names and as many Ingresses", b.large),
		ours: []cell{
			textCell("after a sync", "%s", largest), textCell("peak, with the first sync", "%.0f MB", m.peak),
			textCell("external-dns's peak", "%.0f MB", dns.peak),
		},
	}
	memoryRow.reason = "The rest is Go's bookkeeping, and unused parts of its pages."
	memoryRow.addTarget(largest.resident <= 220, largest.String(), "≤ 220 MB after a sync")
	cpuRow = row{work: fmt.Sprintf("CPU while nothing changes, %d names", b.large), ours: []cell{
		textCell("webhook", "%.2f %% of a core", last.webhook), textCell("external-dns", "%.2f %%", last.dns),
		textCell("", "a sync every %.0f s", last.took.Seconds()),
	}}
	cpuRow.limits = []cell{textCell("", "between the syncs: %.2f %%", last.waiting)}
	cpuRow.reason = "Each sync decides all names again. In between, the webhook polls the zone, and Go collects garbage every two minutes."
	cpuRow.addTarget(last.webhook <= 0.5, cpuRow.ours[0].text, "≤ 0.5 %%")
	return memoryRow, cpuRow, nil
}

// untilWaiting is the time after a synchronization in which external-dns requests the records again, and the webhook begins to wait.
const untilWaiting = 2 * time.Second

// period is the time from one synchronization to the next, with the percentages of a core that were used in it.
type period struct {
	took         time.Duration
	dns, webhook float64
	waiting      float64 // by the webhook in the first nine tenths of the time, before the synchronization
}

// untilSynchronized waits until external-dns has completed a synchronization without changes, and waits for the records again.
func (in *installation) untilSynchronized(ctx context.Context) (p period, err error) {
	dns, dnsErr := usageOf(in.dns.PID())
	webhook, webhookErr := usageOf(in.webhook.PID())
	before, err := in.dns.Loops(ctx)
	err = errors.Join(err, dnsErr, webhookErr)
	var shares []float64 // of the webhook, until each second
	for current := before; err == nil && current.Idle == before.Idle; current, err = in.dns.Loops(ctx) {
		share, _ := webhook.percent() // the last call reports errors
		shares = append(shares, share)
		if err := sleep.For(ctx, time.Second); err != nil {
			return p, err
		}
	}
	if err := errors.Join(err, sleep.For(ctx, untilWaiting)); err != nil {
		return p, err
	}
	p.waiting = shares[len(shares)*9/10]
	p.took = time.Since(webhook.time)
	p.dns, dnsErr = dns.percent()
	p.webhook, webhookErr = webhook.percent()
	return p, errors.Join(dnsErr, webhookErr)
}

// idleWebhook starts the webhook in a cluster without Ingresses.
func (b *bench) idleWebhook(ctx context.Context, c *cluster) (row, error) {
	r := row{work: "webhook at rest, no names"}
	addr, err := b.startZones(ctx, zoneFile{name: appsZone})
	if err != nil {
		return r, err
	}
	var starts samples
	var largest memory
	for i := range b.repeats {
		var w *stack.Webhook
		err := starts.add(func() (err error) {
			w, err = b.stack.Webhook(ctx, stack.WebhookConfig{
				Name: fmt.Sprintf("idle-%d", i), Program: c.webhook, ConfigYAML: classConfig(addr), Kubeconfig: c.webhookKubeconfig,
			})
			return err
		})
		if err != nil {
			return r, err
		}
		if err := sleep.For(ctx, 3*time.Second); err != nil {
			return r, err
		}
		m, err := memoryOf(w.PID())
		if err != nil {
			return r, err
		}
		if m.resident > largest.resident {
			largest = m
		}
		w.Stop()
	}
	r.ours = []cell{textCell("resident", "%s", largest), timeCell("start to ready", starts)}
	r.addTarget(largest.resident-largest.file <= 40, largest.String(), "≤ 40 MB resident without the program file")
	r.targetWithin(time.Second, r.ours[1])
	return r, nil
}
