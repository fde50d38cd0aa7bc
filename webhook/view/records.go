package view

import (
	"context"
	"time"
	"weak"

	"github.com/spokedns/spokedns/webhook/view/zones"
)

// CheckServers checks whether the DNS servers respond, to detect an outage before external-dns's next synchronization. Calls may
// overlap: a view that an earlier call still checks is skipped.
func (p *Provider) CheckServers(ctx context.Context) { p.zones.CheckServers(ctx) }

// ZoneTable returns the states of the zones.
func (p *Provider) ZoneTable() zones.Table { return p.zones.Table() }

// Labelled lists all zones of all views. It fails if one of them cannot be listed, because external-dns would create the missing records
// again.
func (p *Provider) Labelled(ctx context.Context) (Labelled, error) { return p.reader.list(ctx) }

// LastLabelled is like Labelled, but uses the last listing instead of listing the zones again.
func (p *Provider) LastLabelled() Labelled { return p.reader.last() }

// CheckZones lists the zones, and reports whether one has changed, was added or removed, or cannot be read. took is the time that this
// needed. Changed records are not reported while the webhook writes: a synchronization would slow down a failover, and repeat its changes.
func (p *Provider) CheckZones(ctx context.Context) (changed bool, took time.Duration) {
	start := time.Now()
	changed = p.reader.haveZonesChanged(ctx)
	took = time.Since(start)
	if last := p.zones.Last(); last != nil && p.WhyNamesWait() == "" {
		last.BuildIndexes()
	}
	return changed, took
}

// EndSynchronization tells the Provider that external-dns has requested the records again, and so has no more changes. Labelled implies
// this; the call is only needed if the response is delayed.
func (p *Provider) EndSynchronization() { p.synchronization.End() }

// RecordsIdentity returns a comparable value that changes with the last listed records. Unlike the result of LastLabelled, it does not keep
// them in memory.
func (p *Provider) RecordsIdentity() any { return weak.Make(p.LastLabelled().records) }
