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
	l, err := p.Labelled(ctx)
	if err != nil {
		return nil, err
	}
	all := l.records.Endpoints()
	for _, e := range all {
		l.label(e)
	}
	return all, nil
}

// Labelled is like Records, but omits the ownership records and attaches their labels to the owned records, as external-dns's registry
// would after reading them.
func (p *Provider) Labelled(ctx context.Context) (Labelled, error) {
	p.inSyncVersion.Store(nil)
	p.settled.Store(nil)
	p.progress.synchronizationStarted()
	s, err := p.startSynchronization(ctx)
	if err != nil {
		return Labelled{}, err
	}
	s.Told.Store(true) // external-dns receives this snapshot
	p.plannedWith.Store(s)
	l := p.labelled(s)
	l.replaced.protect(p.deletions, &p.views, s)
	return l, nil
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
	s, err := p.zones.Begin(ctx)
	p.config.Metrics.ended("list", err)
	if err != nil {
		return nil, err
	}
	p.decisionLog.synchronizationStarted()
	return s, nil
}

// CheckServers checks whether the DNS servers respond, to detect an outage before external-dns's next synchronization. Calls may
// overlap: a view that an earlier call still checks is skipped.
func (p *Provider) CheckServers(ctx context.Context) { p.zones.CheckServers(ctx) }

// WriteZones writes a table of the zones of all views.
func (p *Provider) WriteZones(w io.Writer) error { return p.zones.WriteTable(w) }
