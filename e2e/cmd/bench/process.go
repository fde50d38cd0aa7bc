package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/sleep"
)

// Indexes of the arrays that have a value for each container.
const (
	webhookContainer = iota
	externalDNSContainer
	containers // their number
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
	first, added, _, err := b.synchronizations(ctx, c, b.large, b.slowRepeats())
	if err != nil {
		return nil, err
	}
	m, err := b.measureWebhook(ctx, c, b.large)
	if err != nil {
		return nil, err
	}
	added.ours = append(added.ours, timeCell("an Ingress's address changes", m.changed))
	return append(m.resources, idle, first, added), nil
}

// restingUsage is what the containers use while nothing changes.
type restingUsage struct {
	memory   [containers]memory        // with the largest resident size after any synchronization
	interval time.Duration             // between the last two synchronizations
	cpu      [containers]time.Duration // during that interval
}

// measureAtRest observes the synchronizations after the last change. Their interval grows, so it continues until that is long.
func (p *pod) measureAtRest(ctx context.Context) (u restingUsage, err error) {
	const (
		longInterval        = 30 * time.Second
		maxSynchronizations = 7
	)
	if err := sleep.For(ctx, untilWaiting); err != nil {
		return u, err
	}
	if err := u.recordMemory(p); err != nil {
		return u, err
	}
	for range maxSynchronizations {
		u.cpu, u.interval, err = p.cpuDuring(func() error { return p.awaitIdleSynchronization(ctx) })
		if err != nil {
			return u, err
		}
		if err := u.recordMemory(p); err != nil {
			return u, err
		}
		if u.interval > longInterval {
			break
		}
	}
	return u, nil
}

func (u *restingUsage) recordMemory(p *pod) error {
	for container, pid := range p.pids() {
		m, err := memoryOf(pid)
		if err != nil {
			return err
		}
		m.resident = max(m.resident, u.memory[container].resident)
		u.memory[container] = m
	}
	return nil
}

// rows returns a row for each container. Only the webhook has targets.
func (u *restingUsage) rows(names int, cpuPerName [containers]time.Duration) []row {
	rowOf := func(container int, program string) row {
		return row{layout: columns, work: fmt.Sprintf("%s, %d names", program, names), ours: []cell{
			textCell("after a sync", "%s", u.memory[container]),
			textCell("peak, with the first sync", "%.0f MB", u.memory[container].peak),
			textCell("at rest", "%s", u.describeCPU(container)),
			textCell("CPU for a new name", "%s", formatDuration(cpuPerName[container])),
		}}
	}

	webhook := rowOf(webhookContainer, "webhook")
	webhookMemory := u.memory[webhookContainer]
	maxMemory := 140 + float64(names)/600 // the program, and the object, the records and the decision of each name
	webhook.addTarget(webhookMemory.resident <= maxMemory, webhookMemory.String(), "≤ %.0f MB after a sync", maxMemory)
	webhook.targetMaxRatio(1.5, timeCell("external-dns's CPU time at rest", samples{u.cpu[externalDNSContainer]}),
		timeCell("", samples{u.cpu[webhookContainer]}))
	return []row{webhook, rowOf(externalDNSContainer, "external-dns")}
}

func (u *restingUsage) describeCPU(container int) string {
	percent := 100 * u.cpu[container].Seconds() / u.interval.Seconds()
	return fmt.Sprintf("%.1f %% of a core (a sync every %.0f s)", percent, u.interval.Seconds())
}

// untilWaiting is the time after a synchronization in which external-dns requests the records again, and the webhook begins to wait.
const untilWaiting = 2 * time.Second

// pids returns the process IDs of the webhook and of external-dns.
func (p *pod) pids() [containers]int { return [containers]int{p.webhook.PID(), p.dns.PID()} }

// cpuDuring returns the CPU times of the webhook and of external-dns during the work, and its duration.
func (p *pod) cpuDuring(work func() error) (cpu [containers]time.Duration, took time.Duration, err error) {
	pids := p.pids()
	each, took, err := cpuDuring(pids[:], work)
	return [containers]time.Duration(each), took, err
}

// awaitIdleSynchronization waits until external-dns has completed a synchronization without changes, and waits for the records again.
func (p *pod) awaitIdleSynchronization(ctx context.Context) error {
	before, err := p.dns.Loops(ctx) // counts synchronizations; Idle counts those without changes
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
