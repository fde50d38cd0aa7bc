package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/e2e/stack"
)

// rawFirstSync creates the records of all Ingresses, and their ownership records, in an empty zone.
func (b *bench) rawFirstSync(ctx context.Context, c *cluster) (time.Duration, error) {
	server, err := b.startBIND(ctx, zoneFile{name: appsZone})
	if err != nil {
		return 0, err
	}
	defer server.Stop()
	raw, err := dialRaw(ctx, server.Addr)
	if err != nil {
		return 0, err
	}
	defer raw.Close()

	var eps []*endpoint.Endpoint
	for k := range c.hostCount {
		owner := fmt.Sprintf(`"heritage=external-dns,external-dns/owner=e2e,external-dns/resource=ingress/default/app%06d"`, k)
		eps = append(eps, endpoint.NewEndpointWithTTL(c.host(k), endpoint.RecordTypeA, recordTTL, c.answer(k)),
			endpoint.NewEndpointWithTTL("_owner-a."+c.host(k), endpoint.RecordTypeTXT, recordTTL, owner))
	}
	took, err := elapsed(func() error { return raw.create(appsZone, eps) })
	return took, errors.Join(err, requireCount(server.Addr, appsZone, len(eps)))
}

// installation is a pod with the settings of the chart, and the BIND in which it has published all Ingresses.
type installation struct {
	*pod
	server *stack.BIND

	start     time.Duration // until external-dns has read the cluster, and requests the records
	firstSync time.Duration // from then until all names are published
}

// install starts an installation with an empty zone, and waits until all names are published.
func (b *bench) install(ctx context.Context, c *cluster, program string) (*installation, error) {
	server, err := b.startBIND(ctx, zoneFile{name: appsZone})
	if err != nil {
		return nil, err
	}
	in := &installation{server: server}
	filters := "externalDNSFilters: {sources: [" + strings.Join(c.values.sources, ", ") + "]}\n"
	config := c.values.config(server.Addr) + ownershipConfig + filters
	in.pod, err = b.startPodOfChart(ctx, c, program, config, c.values.sources)
	if err != nil {
		return nil, err
	}

	if err := poll(ctx, stack.AnswersOK(http.DefaultClient, in.webhook.Status+"/readyz?require=external-dns")); err != nil {
		return nil, in.withLogs(err)
	}
	in.start = time.Since(in.dnsStarted)
	if in.firstSync, err = elapsed(func() error { return in.awaitAll(ctx, c) }); err != nil {
		return nil, in.withLogs(err)
	}
	return in, requireCount(server.Addr, appsZone, recordsPerName*c.hostCount)
}

// awaitAll waits until DNS answers a sample of the hosts, and the webhook has made all changes. A zone transfer would add too much
// to the measured time.
func (in *installation) awaitAll(ctx context.Context, c *cluster) error {
	if err := c.awaitSample(ctx, in.server.Addr); err != nil {
		return err
	}
	return poll(ctx, func(ctx context.Context) error {
		metrics, err := in.webhook.Metrics(ctx)
		made := metrics.Sum("spokedns_changes_total")
		if err == nil && made < float64(recordsPerName*c.hostCount) {
			err = fmt.Errorf("%.0f changes, must be %d", made, recordsPerName*c.hostCount)
		}
		return err
	})
}

func (in *installation) stop() {
	in.pod.stop()
	in.server.Stop()
}
