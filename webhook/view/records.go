package view

import (
	"context"
	"io"
	"time"

	"sigs.k8s.io/external-dns/endpoint"
)

// Records lists all zones of all views. It fails if one of them cannot be listed, because external-dns would create the missing records
// again.
func (p *Provider) Records(ctx context.Context) ([]*endpoint.Endpoint, error) {
	response, err := p.Labelled(ctx)
	if err != nil {
		return nil, err
	}
	all := response.records.Endpoints()
	for _, e := range all {
		response.label(e)
	}
	return all, nil
}

// CheckServers checks whether the DNS servers respond, to detect an outage before external-dns's next synchronization. Calls may
// overlap: a view that an earlier call still checks is skipped.
func (p *Provider) CheckServers(ctx context.Context) { p.zones.CheckServers(ctx) }

// WriteZones writes a table of the zones of all views.
func (p *Provider) WriteZones(w io.Writer) error { return p.zones.WriteTable(w) }

// Labelled is like Records, but omits the ownership records and attaches their labels to the owned records, as external-dns's registry
// would after reading them.
func (p *Provider) Labelled(ctx context.Context) (Labelled, error) { return p.reader.list(ctx) }

// LastLabelled is like Labelled, but uses the last listing instead of listing the zones again.
func (p *Provider) LastLabelled() Labelled { return p.reader.last() }

// CheckZones lists the zones, and reports whether one has changed, was added or removed, or cannot be read. took is the time that this
// needed. Changed records are not reported while the webhook writes: a synchronization would slow down a failover, and repeat its changes.
func (p *Provider) CheckZones(ctx context.Context) (changed bool, took time.Duration) {
	start := time.Now()
	changed = p.reader.haveZonesChanged(ctx)
	return changed, time.Since(start)
}

// EndSynchronization tells the Provider that external-dns has requested the records again, and so has no more changes. Records implies
// this; the call is only needed if the response is delayed.
func (p *Provider) EndSynchronization() { p.synchronization.End() }
