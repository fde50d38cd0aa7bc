package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/release/dist"
)

// newNames has the times until DNS answers new names, and the total CPU time for them.
type newNames struct {
	times samples
	cpu   [containers]time.Duration
}

// measure adds this number of names.
func (n *newNames) measure(ctx context.Context, c *cluster, in *installation, count int) error {
	cpu, _, err := in.cpuDuring(func() error {
		times, err := c.newNames(ctx, in.server.Addr, count)
		n.times = append(n.times, times...)
		return err
	})
	if err != nil {
		return in.withLogs(err)
	}
	for container := range cpu {
		n.cpu[container] += cpu[container]
	}
	return nil
}

// cpuPerName returns the webhook's CPU time for a new name.
func (n *newNames) cpuPerName(label string) cell {
	return timeCell(label, samples{n.cpu[webhookContainer] / time.Duration(len(n.times))})
}

// version is a program of the webhook, with its results.
type version struct {
	program string
	starts  samples
	added   newNames

	withdrawn samples
	memory    []float64 // the webhook's peaks, in MB
}

// turnOf returns a contender that measures the first synchronization of a version, and then new names, and names that become internal.
func (b *bench) turnOf(c *cluster, name string, v *version, names int) contender {
	return contender{name: name, run: func(ctx context.Context) (time.Duration, error) {
		in, err := b.install(ctx, c, v.program)
		if err != nil {
			return 0, err
		}
		defer in.stop()
		v.starts = append(v.starts, in.start)
		const untilFirstEvents = 5 * time.Second // the burst of Events about the first synchronization is no cost of a new name
		if err := sleep.For(ctx, untilFirstEvents); err != nil {
			return 0, err
		}
		if err := v.added.measure(ctx, c, in, names); err != nil {
			return 0, err
		}
		times, err := afterPauses(ctx, names, func() (time.Duration, error) { return c.timeWithdrawal(ctx, in.server.Addr) })
		used, memoryErr := memoryOf(in.webhook.PID())
		v.withdrawn, v.memory = append(v.withdrawn, times...), append(v.memory, used.peak)
		return in.start + in.firstSync, cmp.Or(err, memoryErr)
	}}
}

// synchronizations measures how long it takes to publish all Ingresses in an empty zone, from the start of external-dns,
// and then to publish and to withdraw one. The last release takes turns with this checkout, which tells a regression from a slow machine.
func (b *bench) synchronizations(ctx context.Context, c *cluster, names, turns int) (first, added, withdrawn row, err error) {
	withdrawn.work = fmt.Sprintf("an Ingress becomes internal → DNS no longer answers its name, %d names", names)
	first.work = fmt.Sprintf("first sync, %d names", names)
	added.work = fmt.Sprintf("a new Ingress → DNS answers its name, %d names", names)
	ours, last := version{program: c.webhook}, version{}
	if last.program, err = b.buildLastRelease(ctx); err != nil {
		return first, added, withdrawn, err
	}
	namesPerTurn := b.latencySamples() / turns
	var ownPart samples
	timings, err := b.takeTurns(ctx, first.work, turns,
		contender{name: "external-dns", run: func(ctx context.Context) (time.Duration, error) {
			took, times, err := b.externalDNSPart(ctx, c, namesPerTurn)
			ownPart = append(ownPart, times...)
			return took, err
		}},
		contender{name: "raw", run: func(ctx context.Context) (time.Duration, error) { return b.rawFirstSync(ctx, c) }},
		b.turnOf(c, "spokedns", &ours, namesPerTurn), b.turnOf(c, lastRelease, &last, namesPerTurn))
	if err != nil {
		return first, added, withdrawn, err
	}

	first.limits = []cell{
		timeCell("external-dns's start", ours.starts), timeCell("plus its own part", timings["external-dns"]),
		timeCell("plus a plain DNS update", timings["raw"]),
	}
	first.ours = []cell{timeCell("", timings["spokedns"])}
	first.reason = "Both programs encode and decode each record, and BIND checks that it is new."
	first.compareWithLastRelease(timings[lastRelease], sumOf(first.limits))

	memory, lastMemory := slices.Max(ours.memory), slices.Max(last.memory)
	first.addTarget(memory <= 1.1*lastMemory, fmt.Sprintf("%.0f / %.0f MB", memory, lastMemory), "memory ≤ 1.1 × that of %s", lastRelease)

	withdrawn.limits, withdrawn.ours = []cell{timeCell("external-dns's own part", ownPart)}, []cell{timeCell("", ours.withdrawn)}
	withdrawn.reason = "It needs a sync, which decides all names again."
	withdrawn.compareWithLastRelease(last.withdrawn, withdrawn.limits[0])

	added.ours = []cell{timeCell("", ours.added.times)}
	added.notes = append(added.notes, timeCell(lastRelease, last.added.times).String())
	cpu, lastCPU := ours.added.cpuPerName("CPU time"), last.added.cpuPerName("the CPU time of "+lastRelease)
	added.notes = append(added.notes, cpu.String(), lastCPU.String())
	added.targetMaxRatio(1.2, lastCPU, cpu)
	return first, added, withdrawn, nil
}

// buildLastRelease returns the path of the last release's webhook.
func (b *bench) buildLastRelease(ctx context.Context) (string, error) {
	dir, err := os.MkdirTemp(b.stack.Dir, "release-")
	if err != nil {
		return "", err
	}
	return dist.LastWebhook(ctx, stack.Root(), dir)
}
