package view

import (
	"context"
	"io"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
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

// Labelled is like Records, but omits the ownership records and attaches their labels to the owned records, as external-dns's registry
// would after reading them.
func (p *Provider) Labelled(ctx context.Context) (Labelled, error) {
	p.synchronization.Begin()
	snapshot, err := p.startSynchronization(ctx)
	if err != nil {
		return Labelled{}, err
	}

	p.synchronization.Listed(snapshot) // the next Apply needs to know which ownership records external-dns has seen
	response := p.labelled(snapshot)
	// The response labels manual replacements of external-dns's records as its own. It may only delete them to restore the originals.
	response.replaced.protect(p.deletions, &p.views, snapshot)
	return response, nil
}

// LastLabelled is like Labelled, but uses the last listing instead of listing the zones again.
func (p *Provider) LastLabelled() Labelled {
	if last := p.zones.Last(); last != nil {
		return p.labelled(last)
	}
	return Labelled{}
}

// startSynchronization lists the zones at the start of a synchronization.
func (p *Provider) startSynchronization(ctx context.Context) (*zones.Snapshot, error) {
	snapshot, err := p.zones.Begin(ctx)
	p.config.Metrics.ended("list", err)
	if err != nil {
		return nil, err
	}
	p.decisionLog.synchronizationStarted()
	return snapshot, nil
}

// CheckServers checks whether the DNS servers respond, to detect an outage before external-dns's next synchronization. Calls may
// overlap: a view that an earlier call still checks is skipped.
func (p *Provider) CheckServers(ctx context.Context) { p.zones.CheckServers(ctx) }

// WriteZones writes a table of the zones of all views.
func (p *Provider) WriteZones(w io.Writer) error { return p.zones.WriteTable(w) }
