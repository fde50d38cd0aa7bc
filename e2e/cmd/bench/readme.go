package main

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/sleep"
)

// readme measures a new name, one that becomes internal, and the first synchronization, with the values of the README.
func (b *bench) readme(ctx context.Context) ([]row, error) {
	c, err := b.startClusterOfChart(ctx)
	if err != nil {
		return nil, err
	}
	if c.values, err = readmeValues(); err != nil {
		return nil, err
	}
	if err := b.createIngresses(ctx, c, b.nameCount); err != nil {
		return nil, err
	}
	first, added, withdrawn, err := b.synchronizations(ctx, c, b.nameCount, b.repeats)
	if err != nil {
		return nil, err
	}
	first.layout, added.layout, withdrawn.layout = comparison, comparison, comparison

	const defaultInterval = time.Minute
	byDefault, err := b.measurePeer(ctx, c, defaultInterval, func(nameServer string) (samples, error) {
		return c.newNamesWithin(ctx, nameServer, b.repeats, defaultInterval)
	})
	if err != nil {
		return nil, err
	}
	tuned, err := b.measurePeer(ctx, c, 0, func(nameServer string) (samples, error) {
		return c.newNames(ctx, nameServer, b.latencySamples())
	}, peerFlags()...)
	if err != nil {
		return nil, err
	}
	added.peers = []cell{timeCell("default", byDefault), timeCell("tuned", tuned)}
	added.targetMinSpeedup(minUsualSpeedup, added.peers[1], added.ours[0])
	added.targetWithin(maxUsualNewName, added.ours[0])

	var firstOfPeer samples
	for range b.repeats {
		took, err := b.measurePeer(ctx, c, 0, nil, peerFlags()...)
		if err != nil {
			return nil, err
		}
		firstOfPeer = append(firstOfPeer, took...)
	}
	first.peers = []cell{timeCell("tuned, with its start", firstOfPeer)}
	first.targetMinSpeedup(0.6, first.peers[0], first.ours[0])
	return []row{added, withdrawn, first}, nil
}

// values are the rules of the webhook for all Ingresses.
type values struct {
	config   func(nameServer string) string
	sources  []string
	firewall string // the address of all names; "" if each has that of its Ingress
}

// readmeValues returns the values of the README, for the zone and the name server of the benchmark.
func readmeValues() (values, error) {
	view, firewall, err := stack.ReadmeView()
	if err != nil {
		return values{}, err
	}
	config := func(nameServer string) string {
		var backend map[string]any
		_ = yaml.Unmarshal([]byte(stack.RFC2136Backend(benchKey(), nameServer)), &backend) // the webhook would report an empty backend
		view["zones"], view["backend"] = []string{appsZone}, backend
		text, _ := yaml.Marshal(map[string]any{"views": []any{view}}) // all values are from YAML
		return string(text)
	}
	return values{config: config, sources: []string{"ingress", "service"}, firewall: firewall}, nil
}

// measurePeer lets external-dns alone publish all Ingresses, and then calls measure. Without measure, it returns the time from
// its start until then. An interval of 0 is the one that spokedns has.
func (b *bench) measurePeer(
	ctx context.Context, c *cluster, interval time.Duration, measure func(nameServer string) (samples, error), flags ...string,
) (samples, error) {
	server, err := b.startBIND(ctx, zoneFile{name: appsZone})
	if err != nil {
		return nil, err
	}
	defer server.Stop()
	if c.values.firewall != "" {
		flags = append(flags, "--ingress-class="+ingressClass, "--default-targets="+c.values.firewall, "--force-default-targets")
	}
	start := time.Now()
	dns, err := b.startExternalDNS(ctx, stack.ExternalDNSConfig{
		Name: b.partName("external-dns-peer"), Kubeconfig: c.externalDNSKubeconfig, Sources: c.values.sources, Interval: interval,
		Provider: peerProvider(server.Addr, appsZone), ExtraArgs: flags,
	})
	if err != nil {
		return nil, err
	}
	defer dns.Stop()
	hasOwner := func(k int) error { return awaitOwner(ctx, server.Addr, c.host(k)) }
	if err := cmp.Or(c.awaitSample(ctx, server.Addr), c.sample(hasOwner)); err != nil {
		return nil, fmt.Errorf("%w\n%s", err, dns.LogTail(5))
	}
	if measure == nil {
		return samples{time.Since(start)}, nil
	}
	times, err := measure(server.Addr)
	b.logf("  %s", timeCell(dns.Name, times))
	return times, err
}

// newNamesWithin spreads new names evenly over an interval. Their waits overlap, because each can take the whole interval.
func (c *cluster) newNamesWithin(ctx context.Context, nameServer string, count int, interval time.Duration) (samples, error) {
	times := make(samples, count)
	g, ctx := errgroup.WithContext(ctx)
	for i := range count {
		k := c.nextHost()
		g.Go(func() (err error) {
			if err := sleep.For(ctx, spreadPause(i, count, interval)); err != nil {
				return err
			}
			times[i], err = c.timeNewName(ctx, nameServer, k)
			return err
		})
	}
	return times, g.Wait()
}
