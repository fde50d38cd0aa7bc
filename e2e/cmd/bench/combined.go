package main

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// changingTarget is a combined target named site, whose addresses change wanChanges times. Generation 0 is that of the start.
type changingTarget struct {
	work    string // has a verb for the number of names
	targets string // the entries of a YAML flow mapping
	answer  func(generation, host int) string
	change  func(ctx context.Context, generation int) (detected time.Time, err error)
}

// combined measures from a failed check, a new DNS answer and a new IPv6 prefix until DNS answers all names with the new addresses.
func (b *bench) combined(ctx context.Context) ([]row, error) {
	c, err := b.startCluster(ctx, stack.ReadWANAddress())
	if err != nil {
		return nil, err
	}
	c.firstAddress = func(k int) string { return withHostPart("fd00", k) }
	if err := b.createIngresses(ctx, c, b.nameCount); err != nil {
		return nil, err
	}

	ctx, stopServers := context.WithCancel(ctx)
	defer stopServers()
	var rows []row
	for _, start := range []func(context.Context) (changingTarget, error){failingLines, changingAnswer, c.changingPrefix} {
		target, err := start(ctx)
		if err != nil {
			return nil, err
		}
		r := row{layout: comparison, work: fmt.Sprintf(target.work, b.nameCount)}
		times, err := b.followTarget(ctx, c, target)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", r.work, err)
		}
		b.logf("  %s", timeCell(r.work, times))
		r.ours = []cell{timeCell("", times)}
		r.targetWithin(time.Second, r.ours[0])
		rows = append(rows, r)
	}
	return rows, nil
}

// followTarget lets external-dns publish all names in a new zone, and measures each change of the target.
func (b *bench) followTarget(ctx context.Context, c *cluster, target changingTarget) (samples, error) {
	nameServer, err := b.startZones(ctx, zoneFile{name: appsZone})
	if err != nil {
		return nil, err
	}
	config := viewConfig(appsZone, stack.RFC2136Backend(benchKey(), nameServer), "{action: rewrite, target: site}") +
		"targets: {" + target.targets + "}\n" + ownershipConfig
	p, err := b.startPod(ctx, c, stack.WebhookConfig{ConfigYAML: config, Patient: true}, stack.ExternalDNSConfig{Sources: []string{"ingress"}})
	if err != nil {
		return nil, err
	}
	defer p.stop()

	await := func(generation int) error {
		return c.sample(func(k int) error { return awaitAddress(ctx, nameServer, c.host(k), target.answer(generation, k)) })
	}
	if err := await(0); err != nil {
		return nil, p.withLogs(err)
	}
	var all samples
	for generation := 1; generation <= wanChanges; generation++ {
		if err := sleep.For(ctx, 3*time.Second); err != nil { // until external-dns has nothing to do
			return nil, err
		}
		detected, err := target.change(ctx, generation)
		if err == nil {
			err = await(generation)
		}
		if err != nil {
			return nil, p.withLogs(err)
		}
		all = append(all, time.Since(detected))
	}
	return all, nil
}

// failingLines returns a target with several lines, of which one after the other fails its check.
func failingLines(ctx context.Context) (changingTarget, error) {
	address := func(generation, _ int) string { return fmt.Sprintf("127.0.0.%d", 2+generation) }
	var lines []*checkedLine
	var names, targets []string
	for generation := range wanChanges + 1 {
		line, err := startCheckedLine(ctx, address(generation, 0))
		if err != nil {
			return changingTarget{}, err
		}
		name := fmt.Sprint("line", generation)
		lines, names = append(lines, line), append(names, name)
		targets = append(targets, fmt.Sprintf("%s: {static: [%s], check: {https: '%s/healthz', every: 1s, failures: 1}}",
			name, address(generation, 0), line.addr))
	}
	site := "site: {first: [" + strings.Join(names, ", ") + "]}"
	return changingTarget{
		work:    "a line's check fails → DNS answers the next line, %d names",
		targets: strings.Join(slices.Concat(targets, []string{site}), ", "),
		answer:  address,
		change: func(ctx context.Context, generation int) (time.Time, error) {
			return lines[generation-1].healthy.change(ctx, false)
		},
	}, nil
}

// changingAnswer returns a target with a host name, whose address changes.
func changingAnswer(ctx context.Context) (changingTarget, error) {
	address := func(generation, _ int) string { return fmt.Sprintf("81.2.69.%d", firstWebhookOctet+generation) }
	upstream, err := startUpstream(ctx, address(0, 0))
	if err != nil {
		return changingTarget{}, err
	}
	return changingTarget{
		work:    "a lookup has a new answer → DNS answers it, %d names",
		targets: "balancer: {static: [lb.cloud.test]}, site: {resolve: {target: balancer, nameServers: ['" + upstream.addr + "']}}",
		answer:  address,
		change: func(ctx context.Context, generation int) (time.Time, error) {
			return upstream.address.change(ctx, address(generation, 0))
		},
	}, nil
}

// changingPrefix returns a target that combines the site's prefix with the host part of each Ingress.
func (c *cluster) changingPrefix(ctx context.Context) (changingTarget, error) {
	network := func(generation int) string { return fmt.Sprintf("2a02:%x", 1+generation) }
	change := func(ctx context.Context, generation int) (time.Time, error) {
		prefix := netip.MustParsePrefix(network(generation) + "::/56")
		v6 := verified(prefix.Addr().Next())
		v6.Prefix, v6.Mode = prefix, wanip.ModePrefixHostID
		return v6.DetectedAt, c.writeFindings(ctx, verified(netip.MustParseAddr("81.2.69.1")), v6)
	}
	_, err := change(ctx, 0)
	return changingTarget{
		work:    "a new IPv6 prefix is detected → DNS answers it, %d names with their own host parts",
		targets: "line: {wanIP: {namespace: default}}, site: {hostPart: {prefix: line}}",
		answer:  func(generation, host int) string { return withHostPart(network(generation), host) },
		change:  change,
	}, err
}

// withHostPart returns the IPv6 address of a host in a network, which is given by its first groups.
func withHostPart(network string, host int) string {
	return fmt.Sprintf("%s::%x:%x", network, 1+host>>16, host&0xffff)
}
