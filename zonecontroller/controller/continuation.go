package controller

import (
	"context"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/internal/checkpoint"
)

// A zone outlives its DNSZone if that is retained, renamed or lost. The next DNSZone that selects its servers continues its ownership.

// openOwnCheckpoint reads the checkpoint under the DNSZone's name. One of another zone is detached from that name first.
func (r *reconciliation) openOwnCheckpoint(ctx context.Context) (*checkpoint.Checkpoint, error) {
	unlock := r.continuing.Lock(r.state.name)
	defer unlock()
	c, err := r.checkpoints.Open(ctx, r.zone)
	if err != nil || ownsCheckpoint(r.zone, c.Zone(), r.servers) {
		return c, err
	}
	if err := c.SaveDetached(ctx, c.Zone(), c.Records()); err != nil {
		return nil, err
	}
	if err := c.Drop(ctx); err != nil {
		return nil, err
	}
	r.Log.Info("the zone of a former DNSZone with this name is kept unchanged until a DNSZone selects its server",
		"zone", r.state.key, "server", c.Zone().Places()[0].Name)
	return r.checkpoints.Open(ctx, r.zone)
}

// continueFormer takes over the ownerships that former DNSZones have left on the selected servers. It can be repeated after an error.
func (r *reconciliation) continueFormer(ctx context.Context, selected selection) error {
	isNew := func(s *v1alpha1.DNSServer) bool { return r.state.servers[keyOf(s)] == nil }
	if r.state.searchedFormer && !slices.ContainsFunc(selected.servers, isNew) {
		return nil
	}
	r.state.searchedFormer = false
	unlock := r.continuing.Lock(r.state.name)
	defer unlock()
	former, err := r.formerCheckpoints(ctx, selected)
	if err != nil {
		return err
	}

	// A zone that only adds a server must not publish the records of that server's former zone on its other servers.
	hasServed := func(s *v1alpha1.DNSServer) bool { return !isNew(s) && r.state.servers[keyOf(s)].hasServed() }
	if len(former) > 0 && !slices.ContainsFunc(selected.servers, hasServed) {
		if err := r.takeOver(ctx, former, selected); err != nil {
			return err
		}
	}
	for _, c := range former {
		_, others := selected.partition(c.Zone().Places())
		if err := r.state.owners.limitFormer(ctx, c, others); err != nil {
			return err
		}
	}
	r.state.searchedFormer = true
	return nil
}

// formerCheckpoints returns the checkpoints that have a selected server, and belong to no DNSZone.
func (r *reconciliation) formerCheckpoints(ctx context.Context, selected selection) (former []*checkpoint.Checkpoint, _ error) {
	names, err := r.checkpoints.Names(ctx, r.state.name)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		i := slices.IndexFunc(r.above, func(z v1alpha1.DNSZone) bool { return keyOf(&z) == name && z.Spec.ZoneName == r.state.name })
		if name == r.state.key || (i >= 0 && len(r.above[i].Status.Servers) > 0) {
			continue // it is not read, so that its damage cannot block this zone
		}
		c, err := r.checkpoints.OpenNamed(ctx, r.state.name, name)
		if err != nil {
			return nil, err
		}
		hasDNSZone := i >= 0 && ownsCheckpoint(&r.above[i], c.Zone(), r.servers)
		if !hasDNSZone && selected.hasAny(c.Zone().Places()...) {
			former = append(former, c)
		}
	}
	return former, nil
}

// takeOver adds former ownerships to that of the DNSZone, and their selected servers to its state.
func (r *reconciliation) takeOver(ctx context.Context, former []*checkpoint.Checkpoint, selected selection) error {
	if err := r.addFinalizer(ctx, r.zone); err != nil { // a deletion must now drop the ledger
		return err
	}
	controllerutil.AddFinalizer(r.zone, v1alpha1.Finalizer) // otherwise register would add it again, and fail
	var places []checkpoint.Server
	for _, c := range former {
		places = append(places, c.Zone().Places()...)
	}
	servers, _ := selected.partition(places)
	if err := r.state.owners.merge(ctx, former, servers, checkpoint.Missing{For: r.zone.UID, Since: r.now}); err != nil {
		r.state.owners = nil // the next reconciliation reads how far it has got
		return err
	}
	r.applyCheckpoint(r.state.owners.checkpoint)
	r.state.restoreServers(servers, r.now)
	r.Events.zone(r.zone, EventContinued, "the DNSZone continues the zone that DNSZone %s has left on %s", former[0].Owner(), servers[0].Name)
	return nil
}
