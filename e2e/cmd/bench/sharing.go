package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

const (
	sharingClusters = 10
	sharedNames     = 1000 // of each cluster
)

// publisher publishes the names of one cluster.
type publisher struct {
	view.Whole
	backend *rfc2136.Backend
}

func newPublisher(addr, zone string, number int, share *policy.Share) (*publisher, error) {
	b, err := ourBIND(addr)
	if err != nil {
		return nil, err
	}
	rules, err := policy.New(policy.Config{Views: []policy.View{{
		Name: "public", Zones: []string{zone}, Rules: []policy.Rule{{Action: policy.Keep, Share: share}},
	}}})
	if err != nil {
		return nil, err
	}
	p, err := view.New(view.Config{
		Views:  []view.View{{Name: "public", Zones: []string{zone}, Backend: b, BackendName: "rfc2136"}},
		Policy: rules, Registry: ownership.New(ownership.Config{Registry: "txt", TXTOwnerID: fmt.Sprintf("cluster-%d", number)}),
		Log: slog.New(slog.DiscardHandler), Metrics: view.NewMetrics(prometheus.NewRegistry()),
	})
	return &publisher{view.Whole{InParts: p}, b}, err
}

// publish synchronizes as external-dns does, until all endpoints exist.
func (p *publisher) publish(ctx context.Context, eps []*endpoint.Endpoint) error {
	const maxSynchronizations = 2 * sharingClusters // a write can conflict with that of any other cluster
	for range maxSynchronizations {
		current, err := p.Records(ctx)
		if err != nil {
			return err
		}
		exists := map[string]bool{}
		for _, e := range current {
			exists[e.DNSName] = true
		}

		// external-dns has the webhook adjust the desired records before it plans, and adds the ownership records only later.
		if _, err := p.Adjust(ctx, copyWithoutOwnershipRecords(eps)); err != nil {
			return err
		}

		missing := slices.DeleteFunc(slices.Clone(eps), func(e *endpoint.Endpoint) bool { return exists[e.DNSName] })
		if len(missing) == 0 {
			return nil
		}
		_ = p.Apply(ctx, &plan.Changes{Create: missing}) // the next synchronization creates what failed
	}
	return errors.New("names are still missing")
}

func copyWithoutOwnershipRecords(eps []*endpoint.Endpoint) []*endpoint.Endpoint {
	var copies []*endpoint.Endpoint
	for _, e := range eps {
		if e.RecordType != endpoint.RecordTypeTXT {
			copies = append(copies, e.DeepCopy())
		}
	}
	return copies
}

// sharing compares clusters that publish the same names with clusters that publish their own.
func (b *bench) sharing(ctx context.Context) ([]row, error) {
	var zones []zoneFile
	const contenders = 2
	for i := range contenders * b.repeats {
		zones = append(zones, zoneFile{name: fmt.Sprintf("s%d.test", i)})
	}
	addr, err := b.startZones(ctx, zones...)
	if err != nil {
		return nil, err
	}

	next := 0
	inNewZone := func(share *policy.Share) func(context.Context) (time.Duration, error) {
		return func(ctx context.Context) (time.Duration, error) {
			zone := zones[next].name
			next++
			return publishFromAllClusters(ctx, addr, zone, share)
		}
	}

	r := row{work: fmt.Sprintf("rfc2136: %d clusters publish the same %d names", sharingClusters, sharedNames)}
	var notShared *policy.Share
	timings, err := b.interleave(ctx, r.work,
		contender{name: "own names", run: inNewZone(notShared)},
		contender{name: "the same names", run: inNewZone(&policy.Share{Mode: policy.ShareAll})})
	if err != nil {
		return nil, err
	}

	r.limits = []cell{timeCell("different names", timings["own names"])}
	r.ours = []cell{timeCell("", timings["the same names"])}
	r.reason = "Each cluster reads the records of all others, and repeats the changes that conflict with theirs."
	r.targetMaxRatio(3.2, r.limits[0], r.ours[0])
	return []row{r}, nil
}

// publishFromAllClusters measures how long the clusters take to publish their names, all at once. If share is nil, each cluster has
// its names in a subdomain of its own.
func publishFromAllClusters(ctx context.Context, addr, zone string, share *policy.Share) (time.Duration, error) {
	var publishers []*publisher
	for i := range sharingClusters {
		p, err := newPublisher(addr, zone, i, share)
		if err != nil {
			return 0, err
		}
		defer p.backend.Close()
		publishers = append(publishers, p)
	}
	return elapsed(func() error {
		var g errgroup.Group
		for i, p := range publishers {
			generation := i + 1 // gives each cluster its own addresses
			eps := hosts(zone, sharedNames, generation)
			if share == nil {
				eps = hosts(fmt.Sprintf("c%d.%s", i, zone), sharedNames, generation)
			}
			g.Go(func() error { return p.publish(ctx, eps) })
		}
		return g.Wait()
	})
}
