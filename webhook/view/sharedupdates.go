package view

import (
	"context"
	"errors"
)

// UpdateSharedNames updates shared names without external-dns: it writes this cluster's heartbeat, and excludes clusters that are lost
// or cannot serve a name. A zone that cannot be read or written is retried later, and the other zones are still updated. It also
// checks the heartbeats of all other owners, and reads cached records again that stand in the way of a change. Calls must not overlap.
func (p *Provider) UpdateSharedNames(ctx context.Context) error {
	defer func() { p.config.Metrics.countSilentOwners(p.zones.Last()) }()
	return errors.Join(p.sharedNames.Update(ctx), p.heartbeats.Update(ctx), p.rereader.readObstacles(ctx))
}

// UpdateWithoutLeader replaces UpdateSharedNames while no replica can become the leader. It keeps this cluster in the answers of shared
// names, and excludes lost clusters.
func (p *Provider) UpdateWithoutLeader(ctx context.Context) error {
	return p.sharedNames.UpdateWithoutLeader(ctx)
}

// InheritSilences continues to count how long other clusters have been silent, as another Provider of this process has seen it.
func (p *Provider) InheritSilences(former *Provider) { p.monitors.Restore(former.monitors.Silences()) }
