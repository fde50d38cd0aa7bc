package main

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// wanChanges is the number of changes in a row that the webhook publishes itself, before it leaves them to external-dns.
const wanChanges = 3

// The webhook and the limits write different addresses, so that each write is a change. Their last octets count from these values.
const (
	firstWebhookOctet = 100
	firstLimitOctet   = 200
)

// wanConfig returns a configuration that publishes the site's public address for every name.
func wanConfig(backend string) string {
	const targets = "targets: {site: {wanIP: {namespace: default}}}\n"
	return viewConfig(appsZone, backend, "{action: rewrite, target: site}") + targets + ownershipConfig
}

// dnsService is a DNS server for the names, and the webhook's backend for it.
type dnsService struct {
	name, nameServer, backend string
	etcd                      *stack.Etcd // nil for BIND
}

// failover measures from the ConfigMap with a site's new public address until DNS answers all names with it.
func (b *bench) failover(ctx context.Context) ([]row, error) {
	c, err := b.startCluster(ctx, stack.ReadWANAddress())
	if err != nil {
		return nil, err
	}
	if err := b.createIngresses(ctx, c, b.nameCount); err != nil {
		return nil, err
	}

	// The webhook and the limits take turns, so that a slow minute of the machine affects both.
	var inBIND, inEtcd wanTimes
	for range b.slowRepeats() {
		bindService, etcdService, err := b.startDNSServices(ctx)
		if err != nil {
			return nil, err
		}
		if err := inBIND.measure(ctx, b, c, bindService); err != nil {
			return nil, fmt.Errorf("%s: %w", bindService.name, err)
		}
		if err := inEtcd.measure(ctx, b, c, etcdService); err != nil {
			return nil, fmt.Errorf("%s: %w", etcdService.name, err)
		}
	}

	bind, etcd := inBIND.row(b.nameCount, "a plain update", 1.3), inEtcd.row(b.nameCount, "overwriting the keys", 3.8)
	bind.layout = comparison
	etcd.reason = "An address is part of its key, so each change creates a key and deletes another. The limit overwrites one."
	return []row{bind, etcd}, nil
}

// wanTimes are the times of the webhook with one kind of service, and those of the shortest program that writes the same addresses.
type wanTimes struct {
	service     string
	ours, limit samples
}

// measure adds the times with a service that has no names yet.
func (w *wanTimes) measure(ctx context.Context, b *bench, c *cluster, s dnsService) error {
	ours, err := b.changeWANAddress(ctx, c, s)
	if err != nil {
		return err
	}
	var limit samples
	if s.etcd == nil {
		limit, err = updateAll(ctx, c, s.nameServer)
	} else {
		limit, err = overwriteAll(ctx, c, s)
	}
	w.service, w.ours, w.limit = s.name, append(w.ours, ours...), append(w.limit, limit...)
	return err
}

func (w *wanTimes) row(names int, limitName string, maxRatio float64) row {
	r := row{
		work:   fmt.Sprintf("a new WAN address is detected → DNS answers it, %d names, %s", names, w.service),
		peers:  []cell{textCell("", "its interval, 60 s by default")},
		limits: []cell{timeCell(limitName, w.limit)},
		ours:   []cell{timeCell("", w.ours)},
	}
	r.targetMaxRatio(maxRatio, r.limits[0], r.ours[0])
	return r
}

func (b *bench) startDNSServices(ctx context.Context) (bind, etcd dnsService, err error) {
	nameServer, err := b.startZones(ctx, zoneFile{name: appsZone})
	if err != nil {
		return bind, etcd, err
	}
	server, err := b.stack.Etcd(ctx, stack.EtcdConfig{Name: b.partName("etcd")})
	if err != nil {
		return bind, etcd, err
	}
	d, err := b.stack.CoreDNS(ctx, stack.CoreDNSConfig{Name: b.partName("coredns"), Zones: []string{appsZone}, Etcd: server})
	if err != nil {
		return bind, etcd, err
	}
	bind = dnsService{name: "BIND", nameServer: nameServer, backend: stack.RFC2136Backend(benchKey(), nameServer)}
	etcd = dnsService{name: "etcd and CoreDNS", nameServer: d.Addr, backend: stack.EtcdBackend(server), etcd: server}
	return bind, etcd, nil
}

// changeWANAddress lets external-dns publish all names, with the settings of the chart, and then changes the address.
func (b *bench) changeWANAddress(ctx context.Context, c *cluster, s dnsService) (samples, error) {
	address := func(k int) string { return fmt.Sprintf("81.2.69.%d", firstWebhookOctet+k) }
	if err := c.writeWANAddress(ctx, address(0)); err != nil {
		return nil, err
	}
	p, err := b.startPod(ctx, c,
		stack.WebhookConfig{ConfigYAML: wanConfig(s.backend), Patient: true},
		stack.ExternalDNSConfig{Sources: []string{"ingress"}})
	if err != nil {
		return nil, err
	}
	defer p.stop()
	all, err := c.changeAddress(ctx, s.nameServer, address, c.writeWANAddress)
	if err != nil {
		return nil, p.withLogs(err)
	}
	b.logf("  %s", timeCell(s.name, all))
	return all, nil
}

// changeAddress waits until all names have address(0). It then writes the next addresses, and measures the time until DNS answers each.
func (c *cluster) changeAddress(
	ctx context.Context, nameServer string, address func(k int) string, write func(ctx context.Context, address string) error,
) (samples, error) {
	if err := c.awaitCommonAddress(ctx, nameServer, address(0)); err != nil {
		return nil, err
	}
	var all samples
	for k := range wanChanges {
		if err := sleep.For(ctx, 3*time.Second); err != nil { // until external-dns has nothing to do
			return nil, err
		}
		change := func() error { return write(ctx, address(k+1)) }
		await := func() error { return c.awaitCommonAddress(ctx, nameServer, address(k+1)) }
		if err := all.add(change, await); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// updateAll gives all names a new address, without prerequisites and ownership records.
func updateAll(ctx context.Context, c *cluster, nameServer string) (samples, error) {
	raw, err := dialRaw(ctx, nameServer)
	if err != nil {
		return nil, err
	}
	defer raw.Close()
	var all samples
	for k := range wanChanges {
		address := fmt.Sprintf("81.2.69.%d", firstLimitOctet+k)
		var eps []*endpoint.Endpoint
		for i := range c.hostCount {
			eps = append(eps, endpoint.NewEndpointWithTTL(c.host(i), endpoint.RecordTypeA, recordTTL, address))
		}
		change := func() error { return raw.update(appsZone, eps) }
		await := func() error { return c.awaitCommonAddress(ctx, nameServer, address) }
		if err := all.add(change, await); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// overwriteAll gives all names in etcd a new address, in their existing keys.
func overwriteAll(ctx context.Context, c *cluster, s dnsService) (samples, error) {
	client, err := s.etcd.Client()
	if err != nil {
		return nil, err
	}
	defer client.Close()
	raw := rawEtcd{client}
	keys, err := raw.addressKeys(ctx, pathOf("/skydns", appsZone))
	if err != nil {
		return nil, err
	}
	address := func(k int) string { return fmt.Sprintf("81.2.69.%d", firstLimitOctet+k) }
	if err := raw.overwrite(ctx, keys, address(0)); err != nil {
		return nil, err
	}
	return c.changeAddress(ctx, s.nameServer, address, func(ctx context.Context, to string) error { return raw.overwrite(ctx, keys, to) })
}

// awaitCommonAddress waits until a sample of the hosts has the address.
func (c *cluster) awaitCommonAddress(ctx context.Context, nameServer, address string) error {
	return c.sample(func(k int) error { return awaitAddress(ctx, nameServer, c.host(k), address) })
}

// writeWANAddress writes the ConfigMap as the ipcontroller does.
func (c *cluster) writeWANAddress(ctx context.Context, address string) error {
	return c.writeFindings(ctx, verified(netip.MustParseAddr(address)), wanip.Finding{})
}

// verified returns the finding for an address that has just been detected.
func verified(addr netip.Addr) wanip.Finding {
	now := time.Now()
	return wanip.Finding{Status: wanip.Verified, Addr: addr, DetectedAt: now, VerifiedAt: now, ChangedAt: now}
}

func (c *cluster) writeFindings(ctx context.Context, v4, v6 wanip.Finding) error {
	cm, err := wanip.Encode(wanip.State{
		IPv4: v4, IPv6: v6, WrittenAt: time.Now(), Sequence: 1, Leader: wanip.Leader{Holder: "ipcontroller-0", Epoch: 1},
	})
	if err != nil {
		return err
	}
	cm.TypeMeta = metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"}
	cm.Name = wanip.DefaultName
	cm.Namespace = "default"
	return c.api.Apply(ctx, cm)
}
