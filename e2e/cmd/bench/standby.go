package main

import (
	"context"
	"fmt"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/policy"
)

// standby measures from an Ingress of the primary cluster without an address until its shared name has only the standby's.
func (b *bench) standby(ctx context.Context) ([]row, error) {
	c, err := b.startCluster(ctx)
	if err != nil {
		return nil, err
	}
	if err := b.createIngresses(ctx, c, b.nameCount/10); err != nil {
		return nil, err
	}
	limit, err := b.rawLatency(ctx, c)
	if err != nil {
		return nil, err
	}
	nameServer, err := b.startZones(ctx, zoneFile{name: appsZone})
	if err != nil {
		return nil, err
	}
	if err := publishElsewhere(ctx, c, nameServer, &policy.Share{Mode: policy.ShareFirst, Priority: 20}); err != nil {
		return nil, err
	}

	p, err := b.startPod(ctx, c,
		stack.WebhookConfig{ConfigYAML: sharingConfig(nameServer, "share: {mode: first, priority: 10}"), Patient: true},
		stack.ExternalDNSConfig{Sources: []string{"ingress"}, NoPrefix: true})
	if err != nil {
		return nil, err
	}
	defer p.stop()
	ours, err := c.loseAddresses(ctx, nameServer, min(b.latencySamples(), c.hostCount))
	if err != nil {
		return nil, p.withLogs(err)
	}

	r := row{
		work:   fmt.Sprintf("the primary's Ingress loses its address → BIND answers only the standby's, %d shared names", c.hostCount),
		peers:  []cell{textCell("the project k8gb", "its interval, 30 s by default")},
		limits: []cell{timeCell("a watch and one update", limit)},
		ours:   []cell{timeCell("", ours)},
		reason: "The webhook waits for external-dns to confirm the loss in a sync.",
	}
	r.targetWithin(time.Second, r.ours[0])
	return []row{r}, nil
}

// loseAddresses waits for the cluster's own addresses in DNS, and then removes them from one Ingress after the other. It returns the times
// until DNS answers with the other cluster's address.
func (c *cluster) loseAddresses(ctx context.Context, nameServer string, times int) (all samples, _ error) {
	if err := c.awaitSample(ctx, nameServer); err != nil {
		return nil, err
	}
	for k := range times {
		if err := sleep.For(ctx, spreadPause(k, times, 3*time.Second)); err != nil {
			return nil, err
		}
		lose := func() error { return c.setAddress(ctx, k, "") }
		await := func() error { return awaitAddress(ctx, nameServer, c.host(k), otherAddress) }
		if err := all.add(lose, await); err != nil {
			return nil, err
		}
	}
	return all, nil
}
