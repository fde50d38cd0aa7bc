package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/sleep"
)

// containers is the length of the arrays that have a value for the webhook, followed by one for external-dns.
const containers = 2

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
	m, err := b.measureWebhook(ctx, c, b.large)
	if err != nil {
		return nil, err
	}
	_, own, err := b.externalDNSPart(ctx, c, b.fewSamples())
	if err != nil {
		return nil, err
	}

	added := row{
		work:   fmt.Sprintf("a new Ingress has an address → DNS answers it, %d names", b.large),
		limits: []cell{timeCell("external-dns's own part", own)},
		ours:   []cell{timeCell("", m.added), timeCell("an Ingress's address changes", m.changed)},
	}
	added.reason = "The webhook decides all names again in each sync."
	added.targetMaxRatio(1.2, added.limits[0], added.ours[0])
	return append(m.resources, idle, first, added), nil
}

// atRest returns the rows about the resources of both containers. It measures the memory after each synchronization, beginning with that of
// the last change, and the CPU usage from one synchronization to the next, once their interval has stopped growing.
func (b *bench) atRest(ctx context.Context, in *installation, names int, perName [containers]time.Duration) ([]row, error) {
	const (
		longWait            = 30 * time.Second
		maxSynchronizations = 7
	)
	if err := sleep.For(ctx, untilWaiting); err != nil {
		return nil, err
	}

	var largest [containers]memory
	var cpu [containers]time.Duration
	var interval time.Duration
	for n := 0; ; n++ {
		for i, pid := range in.pids() {
			m, err := memoryOf(pid)
			if err != nil {
				return nil, err
			}
			largest[i] = memory{resident: max(m.resident, largest[i].resident), peak: m.peak, file: m.file}
		}
		if interval > longWait || n == maxSynchronizations {
			break
		}
		var err error
		if cpu, interval, err = in.cpuDuring(func() error { return in.awaitIdleSynchronization(ctx) }); err != nil {
			return nil, err
		}
	}

	var rows []row
	for i, container := range []string{"webhook", "external-dns"} {
		rows = append(rows, row{section: resources, work: fmt.Sprintf("%s, %d names", container, names), ours: []cell{
			textCell("after a sync", "%s", largest[i]),
			textCell("peak, with the first sync", "%.0f MB", largest[i].peak),
			textCell("at rest", "%.1f %% of a core (a sync every %.0f s)", 100*cpu[i].Seconds()/interval.Seconds(), interval.Seconds()),
			textCell("CPU for a new name", "%s", formatDuration(perName[i])),
		}})
	}

	const webhook = 0 // index among the containers
	const atRestColumn = 2
	rows[webhook].addTarget(largest[webhook].resident <= 220, largest[webhook].String(), "≤ 220 MB after a sync")
	withinHalfPercent := cpu[webhook] <= interval/200
	rows[webhook].addTarget(withinHalfPercent, rows[webhook].ours[atRestColumn].text, "≤ 0.5 %%")
	return rows, nil
}

// untilWaiting is the time after a synchronization in which external-dns requests the records again, and the webhook begins to wait.
const untilWaiting = 2 * time.Second

// pids returns the process IDs of the webhook and of external-dns.
func (p *pod) pids() [containers]int { return [containers]int{p.webhook.PID(), p.dns.PID()} }

// cpuDuring returns the CPU times of the webhook and of external-dns during the work, and its duration.
func (p *pod) cpuDuring(work func() error) (cpu [containers]time.Duration, took time.Duration, err error) {
	webhook, webhookErr := usageOf(p.webhook.PID())
	dns, dnsErr := usageOf(p.dns.PID())
	took, err = elapsed(work)
	for i, before := range []usage{webhook, dns} {
		after, afterErr := usageOf(before.pid)
		cpu[i] = after.cpu - before.cpu
		err = errors.Join(err, afterErr)
	}
	return cpu, took, errors.Join(err, webhookErr, dnsErr)
}

// awaitIdleSynchronization waits until external-dns has completed a synchronization without changes, and waits for the records again.
func (p *pod) awaitIdleSynchronization(ctx context.Context) error {
	before, err := p.dns.Loops(ctx)
	current := before
	for err == nil && current.Idle == before.Idle {
		if err := sleep.For(ctx, time.Second); err != nil {
			return err
		}
		current, err = p.dns.Loops(ctx)
	}
	return errors.Join(err, sleep.For(ctx, untilWaiting))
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
