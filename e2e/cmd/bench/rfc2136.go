package main

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"
	"sigs.k8s.io/external-dns/provider"
	upstreamrfc2136 "sigs.k8s.io/external-dns/provider/rfc2136"

	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

// Values of external-dns's --rfc2136-batch-change-size: its default, and the largest for which these records fit into a message.
const defaultBatch, bestBatch = 50, 780

// rfc2136 measures updates and transfers of a BIND.
func (b *bench) rfc2136(ctx context.Context) ([]row, error) {
	created, err := b.rfc2136Create(ctx)
	if err != nil {
		return nil, err
	}
	peerNames, _ := b.peerNames()
	const large, medium = "large.test", "medium.test"
	addr, err := b.startZones(ctx, zoneFile{name: large, hosts: b.large}, zoneFile{name: medium, hosts: peerNames})
	if err != nil {
		return nil, err
	}
	listed, err := b.rfc2136List(ctx, addr, large, medium)
	if err != nil {
		return nil, err
	}
	changed, err := b.rfc2136Change(ctx, addr, large)
	return []row{created, listed, changed}, err
}

// rfc2136Create fills an empty zone, a new one each time.
func (b *bench) rfc2136Create(ctx context.Context) (row, error) {
	r := row{work: fmt.Sprintf("rfc2136: create %d names", b.nameCount)}
	var zones []zoneFile
	const contenders = 4
	for i := range contenders * b.repeats {
		zones = append(zones, zoneFile{name: fmt.Sprintf("z%d.test", i)})
	}
	addr, err := b.startZones(ctx, zones...)
	if err != nil {
		return r, err
	}

	next := 0
	// inNewZone returns a run that times create in the next unused zone, and then checks that the records exist.
	inNewZone := func(create createFunc) func(context.Context) (time.Duration, error) {
		return func(ctx context.Context) (time.Duration, error) {
			zone := zones[next].name
			next++
			eps := hosts(zone, b.nameCount, firstGeneration)
			took, err := elapsed(func() error { return create(ctx, zone, eps) })
			return took, errors.Join(err, requireCount(addr, zone, len(eps)))
		}
	}
	upstream := func(batch int) createFunc {
		return func(ctx context.Context, zone string, eps []*endpoint.Endpoint) error {
			p, err := upstreamBIND(ctx, addr, batch, zone)
			if err != nil {
				return err
			}
			return p.ApplyChanges(ctx, &plan.Changes{Create: eps})
		}
	}

	ours, err := ourBIND(addr)
	if err != nil {
		return r, err
	}
	defer ours.Close()
	timings, err := b.interleave(ctx, r.work,
		contender{name: "batch 50", run: inNewZone(upstream(defaultBatch))},
		contender{name: "batch 780", run: inNewZone(upstream(bestBatch))},
		contender{name: "raw", run: inNewZone(func(ctx context.Context, zone string, eps []*endpoint.Endpoint) error {
			raw, err := dialRaw(ctx, addr)
			if err != nil {
				return err
			}
			defer raw.Close()
			return raw.create(zone, eps)
		})},
		contender{name: "spokedns", run: inNewZone(func(ctx context.Context, zone string, eps []*endpoint.Endpoint) error {
			return createRecords(ctx, ours, zone, eps)
		})},
	)
	if err != nil {
		return r, err
	}

	byDefault := timeCell("default batch size", timings["batch 50"])
	atBest := timeCell("best batch size", timings["batch 780"])
	limit := timeCell("64 KiB messages without prerequisites", timings["raw"])
	result := timeCell("", timings["spokedns"])
	r.peers = []cell{byDefault, atBest}
	r.limits = []cell{limit}
	r.ours = []cell{result}
	r.targetMinSpeedup(1, atBest, result) // BIND takes most of the time, so even the limit is not much faster than the peer
	r.targetMaxRatio(1.3, limit, result)
	return r, nil
}

func (b *bench) rfc2136List(ctx context.Context, addr, zone, peerZone string) (row, error) {
	peerNames, notes := b.peerNames()
	r := row{work: fmt.Sprintf("rfc2136: list %d names", b.large), notes: notes}
	timings, err := b.interleave(ctx, r.work,
		contender{name: "upstream", once: true, run: func(ctx context.Context) (time.Duration, error) {
			p, err := upstreamBIND(ctx, addr, defaultBatch, peerZone)
			if err != nil {
				return 0, err
			}
			return elapsed(func() error { return listUpstream(ctx, p, recordsPerName*peerNames) })
		}},
		contender{name: "raw", run: func(context.Context) (time.Duration, error) {
			return elapsed(func() error { return requireCount(addr, zone, recordsPerName*b.large) })
		}},
		contender{name: "spokedns", run: func(ctx context.Context) (time.Duration, error) {
			ours, err := ourBIND(addr)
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

	limit := timeCell("a transfer, merged into endpoints", timings["raw"])
	ours := timeCell("", timings["spokedns"])
	r.peers = []cell{timeCell(fmt.Sprintf("%d names", peerNames), timings["upstream"])}
	r.limits = []cell{limit}
	r.ours = []cell{ours}
	r.targetMaxRatio(1.3, limit, ours)
	return r, nil
}

// hostRange is a part of a zone's numbered hosts.
type hostRange struct {
	zone       string
	from, to   int // to is not included
	generation int // of their addresses
}

// advance gives the hosts new addresses, and returns their records before and after.
func (h *hostRange) advance() (old, desired []*endpoint.Endpoint) {
	firstRecord := recordsPerName * h.from
	old = hosts(h.zone, h.to, h.generation)[firstRecord:]
	h.generation++
	desired = hosts(h.zone, h.to, h.generation)[firstRecord:]
	return old, desired
}

// rfc2136Change changes one name in a hundred. Each contender has its own names.
func (b *bench) rfc2136Change(ctx context.Context, addr, zone string) (row, error) {
	changed := b.large / 100
	r := row{work: fmt.Sprintf("rfc2136: change %d of %d names", changed, b.large)}

	peer, err := upstreamBIND(ctx, addr, defaultBatch, zone)
	if err != nil {
		return r, err
	}
	raw, err := dialRaw(ctx, addr)
	if err != nil {
		return r, err
	}
	defer raw.Close()
	ours, err := ourBIND(addr)
	if err != nil {
		return r, err
	}
	defer ours.Close()
	if err := list(ctx, ours, zone, recordsPerName*b.large); err != nil { // external-dns always lists before it changes
		return r, err
	}

	peerHosts := hostRange{zone: zone, from: 0, to: changed}
	rawHosts := hostRange{zone: zone, from: changed, to: 2 * changed}
	ourHosts := hostRange{zone: zone, from: 2 * changed, to: 3 * changed}
	timings, err := b.interleave(ctx, r.work,
		contender{name: "upstream", run: func(ctx context.Context) (time.Duration, error) {
			old, desired := peerHosts.advance()
			return elapsed(func() error { return peer.ApplyChanges(ctx, &plan.Changes{UpdateOld: old, UpdateNew: desired}) })
		}},
		contender{name: "raw", run: func(context.Context) (time.Duration, error) {
			_, desired := rawHosts.advance()
			return elapsed(func() error { return raw.update(zone, desired) })
		}},
		contender{name: "spokedns", run: func(ctx context.Context) (time.Duration, error) {
			old, desired := ourHosts.advance()
			return elapsed(func() error { return apply(ctx, ours, zone, old, desired) })
		}},
	)
	if err != nil {
		return r, err
	}

	limit := timeCell("64 KiB messages without prerequisites", timings["raw"])
	result := timeCell("", timings["spokedns"])
	r.peers = []cell{timeCell("", timings["upstream"])}
	r.limits = []cell{limit}
	r.ours = []cell{result}
	r.targetMaxRatio(1.3, limit, result)
	return r, nil
}

// upstreamBIND returns external-dns's own provider.
func upstreamBIND(ctx context.Context, addr string, batch int, zone string) (provider.Provider, error) {
	server, err := netip.ParseAddrPort(addr)
	if err != nil {
		return nil, err
	}
	host, port := server.Addr().String(), int(server.Port())
	return upstreamrfc2136.New(ctx, &externaldns.Config{
		RFC2136Host: []string{host}, RFC2136Port: port, RFC2136Zone: []string{zone}, RFC2136AXFR: true, RFC2136BatchChangeSize: batch,
		RFC2136TSIGKeyName: tsigName, RFC2136TSIGSecret: tsigSecret, RFC2136TSIGSecretAlg: "hmac-sha256",
	}, endpoint.NewDomainFilter([]string{zone}))
}

// listUpstream lists the provider's records and requires a minimum number of them.
func listUpstream(ctx context.Context, p provider.Provider, atLeast int) error {
	eps, err := p.Records(ctx)
	if err == nil && len(eps) < atLeast {
		err = fmt.Errorf("%d records, must be at least %d", len(eps), atLeast)
	}
	return err
}

func ourBIND(addr string) (*rfc2136.Backend, error) {
	return rfc2136.New(rfc2136.Config{
		Servers: []string{addr}, Timeout: time.Minute,
		TSIG: rfc2136.TSIG{Name: tsigName, Algorithm: "hmac-sha256", Secret: tsigSecret},
	})
}
