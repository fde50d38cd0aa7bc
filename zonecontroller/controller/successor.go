package controller

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/internal/checkpoint"
)

// successor is another DNSZone for which a server keeps the zone, for example after the object was renamed.
type successor struct {
	zone      content.Claim
	ledger    types.UID
	versions  checkpoint.Records // our published versions that it continues
	requested *desired
}

// successor returns another accepted DNSZone with this name on the server, or nil.
func (r *reconciliation) successor(ctx context.Context, server *v1alpha1.DNSServer) (*successor, error) {
	serverAliases := aliasesOf(server, r.servers) // all DNSServers for this server
	claims := claimsOn(serverAliases, r.above)    // the DNSZones there with this name, or with that of a parent domain
	for _, other := range claims {
		isCandidate := other.Spec.ZoneName == r.state.name && other.UID != r.zone.UID && other.DeletionTimestamp == nil
		if !isCandidate {
			continue
		}
		mayUseName := content.Fenced(server, other, claims) == nil
		if mayUseName && r.isValidAndSelects(other.DNSZone, serverAliases) {
			return r.loadSuccessor(ctx, other)
		}
	}
	return nil, nil
}

// isValidAndSelects reports whether a DNSZone has a valid spec, and selects the server under any of its names.
func (r *reconciliation) isValidAndSelects(z *v1alpha1.DNSZone, server aliases) bool {
	_, faults := content.Zone(z)
	selected, err := chooseServers(z, r.servers)
	return err == nil && len(faults) == 0 && server.anyName(selected.has)
}

func (r *reconciliation) loadSuccessor(ctx context.Context, z content.Claim) (*successor, error) {
	saved, err := r.checkpoints.Zone(ctx, z.DNSZone)
	if err != nil {
		return nil, err
	}
	records, err := r.recordsIn(ctx, z.DNSZone)
	if err != nil {
		return nil, err
	}
	history, err := r.historyFor(ctx, records)
	if err != nil {
		return nil, err
	}
	next := &successor{zone: z, ledger: z.UID, versions: history.Published, requested: newDesired(z.DNSZone, records, history, nil)}
	if ownsCheckpoint(z.DNSZone, saved, r.servers) {
		next.ledger = saved.Ledger
	}
	return next, r.Ledger.Load(ctx, next.ledger)
}

// historyFor returns our published versions of a successor's DNSRecords, and of those that the zone hides in its parent zone.
func (r *reconciliation) historyFor(ctx context.Context, records []v1alpha1.DNSRecord) (content.History, error) {
	history := content.History{Published: checkpoint.Records{}, Absent: map[types.NamespacedName]bool{}}
	present := presentAmong(records)
	for id, set := range r.state.owners.versions {
		if present[id] {
			history.Published[id] = set
			continue
		}
		var record v1alpha1.DNSRecord
		err := r.client.Get(ctx, id, &record)
		if client.IgnoreNotFound(err) != nil {
			return history, fmt.Errorf("read DNSRecord %s: %w", id, err)
		}
		if err == nil && r.isHiddenInParent(&record) {
			history.Published[id], history.Absent[id] = set, true
		}
	}
	return history, nil
}

// checkSigning returns an error if the successor would stop signing the zone by mistake.
func (s *successor) checkSigning(last signing) error {
	if s.zone.Spec.DNSSECPolicy != "" || !last.mayHaveDS() {
		return nil
	}
	return fmt.Errorf(`DNSZone %s would take over the zone without signing it: set its spec.dnssecPolicy to %q, or to "none"`,
		keyOf(s.zone), last.Policy)
}

// isRenaming reports whether the successor was applied with its DNSRecords before a DNSZone was deleted. Otherwise, they may be late.
func (s *successor) isRenaming(deleted *v1alpha1.DNSZone, published checkpoint.Records) bool {
	if deleted.DeletionTimestamp.Before(&s.zone.CreationTimestamp) {
		return false
	}
	for _, set := range published {
		if s.requested.has(set.Key) {
			return true
		}
	}
	return false
}

// retain leaves the zone with its ownership on all servers.
func (r *reconciliation) retain(ctx context.Context) error {
	owners := r.state.owners
	if awaitsRestore := len(owners.missing) > 0 && !owners.isRenamedTo(r.zone.UID); awaitsRestore {
		return owners.leave(ctx, nil)
	}
	var renamedTo []types.UID
	for i := range r.servers {
		if r.state.servers[keyOf(&r.servers[i])] == nil {
			continue
		}
		next, err := r.successor(ctx, &r.servers[i])
		if err != nil {
			return err
		}
		if next != nil && next.isRenaming(r.zone, owners.versions) {
			renamedTo = append(renamedTo, next.zone.UID)
		}
	}
	return owners.leave(ctx, slices.Compact(renamedTo))
}

// leaveToSuccessor passes on the ownership of our RRsets on a primary, if another DNSZone is about to get the zone there.
func (l *leavingServer) leaveToSuccessor(ctx context.Context) error {
	if l.successor == nil || l.successor.zone.There || l.ConfigMaps == nil {
		return nil
	}
	live, err := l.read(ctx)
	if errors.Is(err, errNothingToKeep) {
		return nil
	}
	if err != nil {
		return err
	}
	remaining := allSets(live)
	keys := slices.DeleteFunc(l.owners.keys(), func(key backend.Key) bool { return remaining[key] == nil && !isMark(key) })
	return l.owners.leaveOn(ctx, l.forCheckpoint(), l.successor, keys)
}

// changesForSuccessor adapts the deletions of our RRsets. Those that the successor requests get its values instead, so that no name is
// missing in between.
func (l *leavingServer) changesForSuccessor(deletions []backend.Change) (changes []backend.Change) {
	requested := l.successor.requested
	for _, c := range deletions {
		if requested.has(c.Key()) {
			position := requested.index[c.Key()]
			c.New = &requested.sets[position] // turns the deletion into an update
		}
		isOwnedBySuccessor := l.Ledger.Has(l.successor.ledger, c.Key())
		if !isOwnedBySuccessor && !sameValues(c.Old, c.New) {
			changes = append(changes, c)
		}
	}
	return changes
}
