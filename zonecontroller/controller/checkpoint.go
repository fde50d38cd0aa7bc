package controller

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/internal/checkpoint"
)

// openCheckpoint reads the zone's checkpoint (state that survives a restore) and ledger (list of published RRsets), once per process.
func (r *reconciliation) openCheckpoint(ctx context.Context) error {
	if r.state.checkpoint != nil {
		return nil
	}
	c, err := r.checkpoints.Open(ctx, r.zone)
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
	z.checkpoint = c
	z.versions = c.Records()
	z.signing.Signing = saved.Signing
	if !c.Exists() { // then only the status shows which DS records the parent zone may have
		z.signing.Announced = r.zone.Status.DSRecords
	}
	if lacksStatus(r.zone) {
		z.restoreServers(saved, r.now)
	}
	for _, s := range saved.Servers {
		if state := z.servers[serverName(&v1alpha1.ZoneServer{Name: s.Name})]; state != nil {
			state.location = s.Location
		}
	}
	if saved.UID != r.zone.UID { // the DNSZone was restored or created again
		z.awaited = awaited{objects: slices.Collect(maps.Keys(z.versions)), arrival: r.now}
	}
}

// restoreServers takes the servers from a checkpoint, and the zone's serial from the primaries among them.
func (z *zoneState) restoreServers(saved checkpoint.Zone, now time.Time) {
	z.addServers(serversOf(saved))
	for _, s := range z.servers {
		s.since = now
		if s.role == v1alpha1.Primary {
			z.noteSerial(s.serial)
		}
	}
}

// ledger returns the identifier of the zone's ledger.
func (z *zoneState) ledger() types.UID { return z.checkpoint.Zone().Ledger }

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
			z.Status.Servers = serversOf(saved)
		}
	}
	return nil
}

func serversOf(saved checkpoint.Zone) []v1alpha1.ZoneServer {
	var all []v1alpha1.ZoneServer
	for _, s := range saved.Servers {
		all = append(all, v1alpha1.ZoneServer{Name: s.Name, Role: s.Role, Serial: int64(s.Serial), State: v1alpha1.Pending})
	}
	return all
}

// saveCheckpoint writes the changed parts of the checkpoint. A failure is returned as a problem for the zone's status.
func (r *reconciliation) saveCheckpoint(ctx context.Context) []readiness {
	before := r.state.checkpoint.Zone()
	next := checkpoint.Zone{UID: r.zone.UID, Ledger: before.Ledger, Signing: r.state.signing.Signing}
	next.ServerReferences, next.RecordReferences = r.appliedReferences()
	if len(r.state.awaited.objects) > 0 {
		next.UID = before.UID // the old UID makes the next process wait for the missing DNSRecords, too
	}
	for _, s := range r.state.sortedServers() {
		server := checkpoint.Server{Name: s.name.String(), Role: s.role, Serial: s.serial, Location: s.location}
		if !r.state.needsLatestSerial(s) {
			// Keep the saved serial, so that not every DNS update causes a write.
			server.Serial = cmp.Or(savedSerial(before, server.Name), s.serial)
		}
		next.Servers = append(next.Servers, server)
	}
	if err := r.state.checkpoint.Save(ctx, next, r.state.versions); err != nil {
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

// awaited contains the DNSRecords that had published records in a backup, and are missing after its restore. They may have been deleted, or
// be restored later than their zone.
type awaited struct {
	objects []types.NamespacedName
	arrival time.Time // when the zone or the latest of its DNSRecords was restored
}

// How long to wait for a missing DNSRecord after the latest arrival. Restores and GitOps tools create the objects of a namespace together,
// so a namespace without any DNSRecord is probably not restored yet, and gets more time.
const (
	awaitObject    = 5 * time.Second
	awaitNamespace = time.Hour
)

// remaining returns the objects that are still awaited, and the earliest of their deadlines.
func (a awaited) remaining(present map[types.NamespacedName]bool, now time.Time) (rest awaited, until time.Time) {
	if len(a.objects) == 0 {
		return a, time.Time{}
	}
	rest.arrival = a.arrival
	if slices.ContainsFunc(a.objects, func(id types.NamespacedName) bool { return present[id] }) {
		rest.arrival = now
	}
	namespaceHasRecords := map[string]bool{}
	for id := range present {
		namespaceHasRecords[id.Namespace] = true
	}

	for _, id := range a.objects {
		end := rest.arrival.Add(awaitNamespace)
		if namespaceHasRecords[id.Namespace] {
			end = rest.arrival.Add(awaitObject)
		}
		if present[id] || !now.Before(end) {
			continue
		}
		rest.objects = append(rest.objects, id)
		if until.IsZero() || end.Before(until) {
			until = end
		}
	}
	return rest, until
}
