package controller

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/internal/checkpoint"
)

// openCheckpoint reads the zone's checkpoint (state that survives a restore) and ledger (list of published RRsets), once per process.
func (r *reconciliation) openCheckpoint(ctx context.Context) error {
	if r.state.owners != nil {
		return nil
	}
	c, err := r.openOwnCheckpoint(ctx)
	if err != nil {
		return err
	}
	saved := c.Zone()
	isNew := !c.Exists() && !controllerutil.ContainsFinalizer(r.zone, v1alpha1.Finalizer) && len(r.zone.Status.Servers) == 0
	if isNew && r.zone.DeletionTimestamp == nil {
		r.Ledger.Begin(saved.Ledger) // a new zone has no published records
	} else if err := r.Ledger.Load(ctx, saved.Ledger); err != nil {
		return fmt.Errorf("load the ledger: %w", err)
	}
	r.applyCheckpoint(c)
	return nil
}

// applyCheckpoint initializes the zone's state from its checkpoint.
func (r *reconciliation) applyCheckpoint(c *checkpoint.Checkpoint) {
	z, saved := r.state, c.Zone()
	z.owners = newOwnership(r.Ledger, c, r.zone.UID, r.records, r.now)
	z.signing.Signing = saved.Signing
	if !c.Exists() { // then only the status shows which DS records the parent zone may have
		z.signing.Announced = r.zone.Status.DSRecords
	}
	for _, s := range saved.Servers {
		if state := z.servers[serverName(&v1alpha1.ZoneServer{Name: s.Name})]; state != nil {
			state.location, state.ownsApex = s.Location, s.OwnsApex
		}
	}
	if lacksStatus(r.zone) {
		z.restoreServers(r.withCurrentNames(r.zone, saved.Servers), r.now)
	}
}

// withCurrentNames returns the saved servers of a DNSZone under the current names of their DNSServers.
func (r *reconciliation) withCurrentNames(z *v1alpha1.DNSZone, saved []checkpoint.Server) []checkpoint.Server {
	selected, _ := chooseServers(z, r.servers) // an invalid selector selects nothing
	return slices.Concat(selected.partition(saved))
}

// restoreServers adds the servers from a checkpoint, and takes the zone's serial from the primaries among them.
func (z *zoneState) restoreServers(saved []checkpoint.Server, now time.Time) {
	statuses := serversOf(saved)
	z.addServers(statuses)
	for i := range statuses {
		s := z.servers[serverName(&statuses[i])]
		s.since, s.location, s.ownsApex = now, saved[i].Location, saved[i].OwnsApex
		if s.role == v1alpha1.Primary {
			z.noteSerial(s.serial)
		}
	}
}

// lacksStatus reports whether a DNSZone is new or restored.
func lacksStatus(z *v1alpha1.DNSZone) bool {
	return len(z.Status.Servers) == 0 && meta.FindStatusCondition(z.Status.Conditions, v1alpha1.Accepted) == nil
}

// recallServers fills in status.servers of restored zones from their checkpoints, because a served zone has precedence over others.
func (r *reconciliation) recallServers(ctx context.Context, zones []v1alpha1.DNSZone) error {
	for i := range zones {
		if z := &zones[i]; z.UID != r.zone.UID && lacksStatus(z) {
			saved, err := r.checkpoints.Zone(ctx, z)
			if err != nil {
				return err
			}
			if ownsCheckpoint(z, saved, r.servers) {
				z.Status.Servers = serversOf(r.withCurrentNames(z, saved.Servers))
			}
		}
	}
	return nil
}

func (s *serverState) forCheckpoint() checkpoint.Server {
	return checkpoint.Server{Name: s.name.String(), Role: s.role, Serial: s.serial, Location: s.location, OwnsApex: s.ownsApex}
}

func serversOf(saved []checkpoint.Server) []v1alpha1.ZoneServer {
	var all []v1alpha1.ZoneServer
	for _, s := range saved {
		all = append(all, v1alpha1.ZoneServer{Name: s.Name, Role: s.Role, Serial: int64(s.Serial), State: v1alpha1.Pending})
	}
	return all
}

// saveCheckpoint writes the changed parts of the checkpoint. A failure is returned as a problem for the zone's status.
func (r *reconciliation) saveCheckpoint(ctx context.Context) []readiness {
	before := r.state.owners.saved()
	next := checkpoint.Zone{UID: r.zone.UID, Signing: r.state.signing.Signing}
	next.ServerReferences, next.RecordReferences = r.appliedReferences(ctx)
	for _, s := range r.state.sortedServers() {
		server := s.forCheckpoint()
		if !r.state.needsLatestSerial(s) {
			// Keep the saved serial, so that not every DNS update causes a write.
			server.Serial = cmp.Or(savedSerial(before, server.Name), s.serial)
		}
		next.Servers = append(next.Servers, server)
	}
	if err := r.state.owners.save(ctx, next); err != nil {
		// The zone is still served, so this problem leaves it ready.
		return []readiness{{ready: true, reason: ReasonLedger, message: fmt.Sprintf("a backup would lack the state of the zone: %v", err)}}
	}
	return nil
}

// needsLatestSerial reports whether the checkpoint must follow every serial of s. That is so for a primary beside other servers: a lower
// serial than the saved one shows that it has lost records, which can then be copied from the others.
func (z *zoneState) needsLatestSerial(s *serverState) bool {
	return s.role == v1alpha1.Primary && s.hasServed() && len(z.servers) > 1
}

// savedSerial returns the serial of a server in a checkpoint, or 0.
func savedSerial(saved checkpoint.Zone, server string) uint32 {
	for _, s := range saved.Servers {
		if s.Name == server {
			return s.Serial
		}
	}
	return 0
}
