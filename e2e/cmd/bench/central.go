package main

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend/etcd"
)

const centralZone = "c1.lab.test"

// central measures how soon another cluster's DNS answers a changed name, and the load that the short TTL causes.
func (b *bench) central(ctx context.Context) ([]row, error) {
	store, err := b.stack.Etcd(ctx, stack.EtcdConfig{})
	if err != nil {
		return nil, err
	}
	ours, err := ourEtcd(store)
	if err != nil {
		return nil, err
	}
	defer ours.Close()
	if err := createRecords(ctx, ours, centralZone, hosts(centralZone, b.nameCount, firstGeneration)); err != nil {
		return nil, err
	}
	hub, spoke, err := b.startCentralDNS(ctx, store)
	if err != nil {
		return nil, err
	}

	times, err := b.propagation(ctx, ours, hub.Addr, spoke.Addr)
	if err != nil {
		return nil, err
	}
	r := row{
		layout: comparison,
		work:   fmt.Sprintf("a cluster's name changes → another cluster's DNS answers it, %d names in the central DNS", b.nameCount),
		peers:  []cell{textCell("answers kept for 30 s", "up to 30 s")},
		ours:   []cell{timeCell("", times), timeCell(fmt.Sprint("slowest of ", len(times)), samples{slices.Max(times)})},
	}
	r.targetWithin(2*time.Second, r.ours[1])

	rate, err := b.queryRate(ctx, hub)
	return []row{r, rate}, err
}

// startCentralDNS starts CoreDNS twice: as the central DNS, and as the DNS of a cluster that forwards queries to it.
func (b *bench) startCentralDNS(ctx context.Context, store *stack.Etcd) (hub, spoke *stack.CoreDNS, err error) {
	hubPort, spokePort, err := stack.FreePorts()
	if err != nil {
		return nil, nil, err
	}

	landscape := central.Landscape{Path: "/skydns", Zones: []string{"lab.test"}, Clusters: []central.Cluster{{Name: "c1"}}}
	server := central.Server{Port: hubPort, Bind: []string{"127.0.0.1"}, Etcd: central.Etcd{Endpoints: []string{store.Endpoint}}}
	text, err := central.Corefile(landscape, server)
	if err != nil {
		return nil, nil, err
	}
	if hub, err = b.startCoreDNS(ctx, "central", text, hubPort); err != nil {
		return nil, nil, err
	}

	original := fmt.Appendf(nil, ".:%d {\n    bind 127.0.0.1\n    errors\n}\n", spokePort)
	forwards := []corefile.Forward{{Zones: []string{"lab.test"}, Upstreams: []netip.AddrPort{netip.MustParseAddrPort(hub.Addr)}}}
	site := corefile.Site{Port: spokePort, Bind: []string{"127.0.0.1"}, Version: corefile.Version{Major: 1, Minor: 15}}
	edited, err := corefile.Edit(original, forwards, site)
	if err != nil {
		return nil, nil, err
	}
	spoke, err = b.startCoreDNS(ctx, "spoke", string(edited), spokePort)
	return hub, spoke, err
}

func (b *bench) startCoreDNS(ctx context.Context, name, text string, port int) (*stack.CoreDNS, error) {
	addr := fmt.Sprintf("127.0.0.1:%d", port)
	part, err := b.stack.RunCoreDNS(ctx, "", name, text, func(ctx context.Context) error {
		_, err := stack.Query(ctx, addr, addressRecord(centralZone, 0, firstGeneration).DNSName, "A")
		return err
	})
	return &stack.CoreDNS{Part: part, Addr: addr}, err
}

// propagation changes a name ten times for each repeat. Queries to both servers keep their caches filled.
func (b *bench) propagation(ctx context.Context, ours *etcd.Backend, hubAddr, spokeAddr string) (samples, error) {
	// Each name is queried twice within its TTL. More queries, or a burst of them, overflow the socket of the central DNS on two cores, and
	// a cluster's CoreDNS repeats a lost query only after two seconds.
	const queriesPerSecond, maxBurst = 2_000, 8
	background, stop := context.WithCancel(ctx)
	defer stop()
	for _, addr := range []string{hubAddr, spokeAddr} {
		go func() { _, _, _ = query(background, addr, queriesPerSecond, maxBurst, time.Hour) }() // only the load matters
	}

	const changes = 10
	var all samples
	for repeat := range b.slowRepeats() {
		for i := range changes {
			if err := sleep.For(ctx, time.Duration(i)*time.Second/changes); err != nil { // so that the cached answers have different ages
				return nil, err
			}
			took, err := b.propagate(ctx, ours, spokeAddr, repeat*changes+i)
			if err != nil {
				return nil, err
			}
			all = append(all, took)
		}
	}
	return all, nil
}

// propagate measures until the cluster's DNS answers the address of the next generation.
func (b *bench) propagate(ctx context.Context, ours *etcd.Backend, spokeAddr string, generation int) (time.Duration, error) {
	old, desired := host(centralZone, 0, generation), host(centralZone, 0, generation+1)
	change, err := changes(old, desired)
	if err != nil {
		return 0, err
	}
	return elapsed(func() error {
		if err := ours.Apply(ctx, centralZone, change); err != nil {
			return err
		}
		return poll(ctx, func(ctx context.Context) error {
			// Under this load, a socket sometimes drops a query. The usual timeout of two seconds would count as a delay of the change.
			ctx, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
			defer cancel()
			err := checkAddress(ctx, spokeAddr, desired[0].DNSName, desired[0].Targets[0])
			if err != nil && ctx.Err() != nil {
				b.logf("  a query is lost")
			}
			return err
		})
	})
}
