package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"
	"sigs.k8s.io/external-dns/provider"
	upstreamcoredns "sigs.k8s.io/external-dns/provider/coredns"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend/etcd"
)

// etcd measures an etcd that syncs to disk.
func (b *bench) etcd(ctx context.Context) ([]row, error) {
	server, err := b.stack.Etcd(ctx, stack.EtcdConfig{})
	if err != nil {
		return nil, err
	}
	client, err := server.Client()
	if err != nil {
		return nil, err
	}
	defer client.Close()
	raw := rawEtcd{client}
	created, err := b.etcdCreate(ctx, server, raw)
	if err != nil {
		return nil, err
	}
	listed, err := b.etcdList(ctx, server, raw)
	return []row{created, listed}, err
}

// etcdCreate fills an empty zone, a new one each time.
func (b *bench) etcdCreate(ctx context.Context, server *stack.Etcd, raw rawEtcd) (row, error) {
	r := row{work: fmt.Sprintf("etcd: create %d names", b.nameCount)}
	next := 0
	// inNewZone returns a run that times create in the next unused zone, and then checks that the records exist.
	inNewZone := func(create createFunc) func(context.Context) (time.Duration, error) {
		return func(ctx context.Context) (time.Duration, error) {
			zone := fmt.Sprintf("z%d.test", next)
			next++
			eps := hosts(zone, b.nameCount, firstGeneration)
			took, err := elapsed(func() error { return create(ctx, zone, eps) })
			if err != nil {
				return took, err
			}
			count, err := raw.count(ctx, pathOf("/skydns", zone))
			if err == nil && count < int64(len(eps)) {
				err = fmt.Errorf("%d keys, must be at least %d", count, len(eps))
			}
			return took, err
		}
	}

	ours, err := ourEtcd(server)
	if err != nil {
		return r, err
	}
	defer ours.Close()
	peerIsSlow := b.nameCount >= 5000
	timings, err := b.interleave(ctx, r.work,
		contender{name: "upstream", once: peerIsSlow, run: inNewZone(func(ctx context.Context, zone string, eps []*endpoint.Endpoint) error {
			p, err := upstreamEtcd(ctx, server, "/skydns/", zone)
			if err != nil {
				return err
			}
			return p.ApplyChanges(ctx, &plan.Changes{Create: eps})
		})},
		contender{name: "raw", run: inNewZone(func(ctx context.Context, _ string, eps []*endpoint.Endpoint) error {
			return raw.create(ctx, "/skydns", eps)
		})},
		contender{name: "spokedns", run: inNewZone(func(ctx context.Context, zone string, eps []*endpoint.Endpoint) error {
			return createRecords(ctx, ours, zone, eps)
		})},
	)
	if err != nil {
		return r, err
	}

	peer := timeCell("", timings["upstream"])
	result := timeCell("", timings["spokedns"])
	limit := timeCell("8 transactions at a time, 128 operations each", timings["raw"])
	r.peers = []cell{peer}
	r.limits = []cell{limit}
	r.ours = []cell{result}
	r.reason = "The webhook also checks each change, and watches the keys that it writes."
	r.targetMaxRatio(1.7, timeCell("the limit", limit.samples), result)
	return r, nil
}

// etcdList lists a large zone. The peer and the limit have their own keys.
func (b *bench) etcdList(ctx context.Context, server *stack.Etcd, raw rawEtcd) (row, error) {
	const (
		zone       = "large.test"
		peerZone   = "medium.test"
		peerPrefix = "/peer"
		rawPrefix  = "/raw"
	)
	peerNames, notes := b.peerNames()
	r := row{work: fmt.Sprintf("etcd: list %d names", b.large), notes: notes}
	err := errors.Join(
		b.fillEtcd(ctx, server, zone),
		raw.create(ctx, peerPrefix, hosts(peerZone, peerNames, firstGeneration)),
		raw.create(ctx, rawPrefix, hosts(zone, b.large, firstGeneration)))
	if err != nil {
		return r, err
	}

	timings, err := b.interleave(ctx, r.work,
		contender{name: "upstream", once: true, run: func(ctx context.Context) (time.Duration, error) {
			p, err := upstreamEtcd(ctx, server, peerPrefix+"/", peerZone)
			if err != nil {
				return 0, err
			}
			return elapsed(func() error { return listUpstream(ctx, p, recordsPerName*peerNames) })
		}},
		contender{name: "raw", run: func(ctx context.Context) (time.Duration, error) {
			return elapsed(func() error {
				count, err := raw.list(ctx, rawPrefix)
				if err == nil && count != recordsPerName*b.large {
					err = fmt.Errorf("%d records, must be %d", count, recordsPerName*b.large)
				}
				return err
			})
		}},
		contender{name: "spokedns", run: func(ctx context.Context) (time.Duration, error) {
			ours, err := ourEtcd(server)
			if err != nil {
				return 0, err
			}
			defer ours.Close()
			return elapsed(func() error { return list(ctx, ours, zone, recordsPerName*b.large) })
		}},
	)
	if err != nil {
		return r, err
	}

	limit := timeCell("one range, merged into endpoints", timings["raw"])
	ours := timeCell("", timings["spokedns"])
	r.peers = []cell{timeCell(fmt.Sprintf("%d names", peerNames), timings["upstream"])}
	r.limits = []cell{limit}
	r.ours = []cell{ours}
	r.targetMaxRatio(1.3, limit, ours)
	return r, nil
}

// fillEtcd creates the names of the large zone.
func (b *bench) fillEtcd(ctx context.Context, server *stack.Etcd, zone string) error {
	ours, err := ourEtcd(server)
	if err != nil {
		return err
	}
	defer ours.Close()
	const recordsPerCall = 20_000
	for part := range slices.Chunk(hosts(zone, b.large, firstGeneration), recordsPerCall) {
		if err := createRecords(ctx, ours, zone, part); err != nil {
			return err
		}
	}
	return nil
}

// upstreamEtcd returns external-dns's own provider, which reads the server's address only from the environment.
func upstreamEtcd(ctx context.Context, server *stack.Etcd, prefix, zone string) (provider.Provider, error) {
	if err := os.Setenv("ETCD_URLS", server.Endpoint); err != nil {
		return nil, err
	}
	return upstreamcoredns.New(ctx, &externaldns.Config{CoreDNSPrefix: prefix, TXTOwnerID: "bench"}, endpoint.NewDomainFilter([]string{zone}))
}

func ourEtcd(server *stack.Etcd) (*etcd.Backend, error) {
	return etcd.New(etcd.Config{Endpoints: []string{server.Endpoint}, Prefix: "/skydns", Timeout: time.Minute}, slog.New(slog.DiscardHandler))
}
