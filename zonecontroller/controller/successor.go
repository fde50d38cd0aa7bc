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
	ledger types.UID
	wants  *desired
}

// successor returns another accepted DNSZone with this name on the server, or nil.
func (r *reconciliation) successor(ctx context.Context, server *v1alpha1.DNSServer) (*successor, error) {
	same := aliasesOf(server, r.servers)
	others := claimsOn(same, r.above)
	for _, o := range others {
		isCandidate := o.Spec.ZoneName == r.state.name && o.UID != r.zone.UID && o.DeletionTimestamp == nil
		if !isCandidate || content.Fenced(server, o, others) != nil { // Fenced: its namespace may not use the name
			continue
		}
		_, faults := content.Zone(o.DNSZone)
		servers, err := choose(o.DNSZone, r.servers)
		if err == nil && len(faults) == 0 && same.include(servers.has) {
			return r.loadSuccessor(ctx, o.DNSZone)
		}
	}
	return nil, nil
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
	next := &successor{ledger: saved.Ledger, wants: newDesired(z, records, content.History{}, nil)}
	return next, r.Ledger.Load(ctx, saved.Ledger)
}

// changesForSuccessor adapts the deletions of our RRsets. Those that the successor requests get its values instead, so that no name is
// denied in between. The successor then takes ownership of the equal values.
func (l *leavingServer) changesForSuccessor(deletions []backend.Change) (changes []backend.Change) {
	wants := l.successor.wants
	for _, c := range deletions {
		if wants.has(c.Key()) {
			c.New = &wants.sets[wants.index[c.Key()]]
		}
		if !l.Ledger.Has(l.successor.ledger, c.Key()) && !sameValues(c.Old, c.New) {
			changes = append(changes, c)
		}
	}
	return changes
}
