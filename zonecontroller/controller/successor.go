package controller

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// successor is another DNSZone for which a server keeps the zone, for example after the object was renamed.
type successor struct {
	ledger    types.UID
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
			return r.loadSuccessor(ctx, other.DNSZone)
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

func (r *reconciliation) loadSuccessor(ctx context.Context, z *v1alpha1.DNSZone) (*successor, error) {
	if z.Spec.DNSSECPolicy == "" && r.state.signing.mayHaveDS() {
		return nil, fmt.Errorf(`DNSZone %s would take over the zone without signing it: set its spec.dnssecPolicy to %q, or to "none"`,
			keyOf(z), r.state.signing.Policy)
	}
	saved, err := r.checkpoints.Zone(ctx, z)
	if err != nil {
		return nil, err
	}
	records, err := r.recordsIn(ctx, z)
	if err != nil {
		return nil, err
	}
	next := &successor{ledger: saved.Ledger, requested: newDesired(z, records, content.History{}, nil)}
	return next, r.Ledger.Load(ctx, saved.Ledger)
}

// changesForSuccessor adapts the deletions of our RRsets. Those that the successor requests get its values instead, so that no name is
// missing in between. The successor then takes ownership of the equal values.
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
