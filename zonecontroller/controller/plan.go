package controller

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// plan contains the RRsets to publish: all desired ones without conflicts. The ledger is the list of the RRsets that we have published.
type plan struct {
	*desired
	inLedger  func(backend.Key) bool
	withheld  map[backend.Key]error // not published, because another program has created the RRset on a primary
	takenOver []backend.Key         // in the ledger, but now managed by another program
	compared  bool                  // the plan was compared with the content of at least one server

	foreignApex []backend.RRset // the content of a server whose SOA and NS records we have not created, or nil
}

// ours reports whether we publish an RRset, or have published it.
func (p *plan) ours(key backend.Key) bool {
	if isDesired := p.has(key); isDesired {
		return p.withheld[key] == nil
	}
	return p.inLedger(key)
}

// obstacle returns the conflict or child zone that prevents an RRset from being served, or nil.
func (p *plan) obstacle(key backend.Key) *readiness {
	switch err := p.withheld[key]; {
	case err != nil && errors.As(err, new(*content.Owned)):
		return &readiness{reason: v1alpha1.ReasonExternalDNS, message: err.Error()}
	case err != nil:
		return &readiness{reason: v1alpha1.ReasonConflict, message: err.Error()}
	case p.hidden[key] != nil:
		return &readiness{reason: v1alpha1.ReasonHidden, message: hiddenBy(key, p.hidden[key])}
	}
	return nil
}

// plan determines the changes for each primary, and adds new RRsets to the ledger before they are published. source is a copy of the zone,
// or nil. A primary that lacks the zone gets the RRsets of other programs from that copy.
func (r *reconciliation) plan(ctx context.Context, selected selection, primaries []*primary, source []backend.RRset) (*plan, error) {
	isMissingOrUnreadable := func(s *primary) bool { return s.live == nil }
	readable := slices.DeleteFunc(slices.Clone(primaries), isMissingOrUnreadable)
	var contents [][]backend.RRset // in the order of readable
	for _, s := range readable {
		contents = append(contents, s.live)
	}
	if len(contents) == 0 && source != nil {
		contents = append(contents, source) // it is compared in place of a primary, but the changes for it are not used
	}

	if err := r.state.owners.reclaimRestored(ctx, readable); err != nil {
		return nil, err
	}
	r.noteOwnApexes(readable)
	p, changes := r.compareUntilStable(childZones(r.below, selected), contents, r.foreignApex(readable, source))
	r.state.owners.tenures = p.tenures

	renames := p.moves(r.state.owners.versions) // the old and the new RRset of each DNSRecord whose name or type has changed
	for i, s := range readable {
		s.changes = slices.DeleteFunc(changes[i], func(c backend.Change) bool { return p.withheld[c.Key()] != nil })
		content.Together(s.changes, renames) // a renamed RRset is only deleted if the server accepts the new one
	}
	unready := r.state.unready(r.records, p.desired) // the RRsets of DNSRecords that are not ready yet
	for _, s := range primaries {
		s.toVerify = maps.Clone(unready)
	}
	if len(readable) == 0 {
		// Add nothing to the ledger yet: a server that is still loading the zone may have RRsets of other programs with these names.
		return p, nil
	}
	return p, r.addToLedger(ctx, p, p.sets)
}

// compareUntilStable compares the desired RRsets with the servers. The result can change what is desired: a DNSRecord that was renamed to
// a name of another program keeps its published version. So the comparison is repeated until there are no more such corrections.
func (r *reconciliation) compareUntilStable(
	children content.Below, contents [][]backend.RRset, foreignApex []backend.RRset,
) (*plan, [][]backend.Change) {
	history := r.historyAtPresent(children)
	history.Foreign = r.protectedFromTenants(contents)
	for {
		p, changes := r.compare(newDesired(r.zone, r.records, history, children), contents, foreignApex)
		if corrected := r.correctHistory(history, p, contents); !corrected {
			return p, changes
		}
		// correctHistory has changed the maps in history, so the next round has other desired RRsets.
	}
}

// protectedFromTenants returns the RRsets of other programs, if the zone has DNSRecords of other namespaces. There are none before the
// zone was first served: after the loss of a ledger, all RRsets look foreign, and their DNSRecords must get them back.
func (r *reconciliation) protectedFromTenants(contents [][]backend.RRset) []content.Foreign {
	isTenant := func(record v1alpha1.DNSRecord) bool { return record.Namespace != r.zone.Namespace }
	if len(contents) == 0 || r.state.owners.isEmpty() || !slices.ContainsFunc(r.records, isTenant) {
		return nil
	}
	return content.ForeignIn(contents[0], r.state.owners.has)
}

// addToLedger adds RRsets to the ledger if we publish them for the first time, and marks of copies.
func (r *reconciliation) addToLedger(ctx context.Context, p *plan, sets []backend.RRset, marks ...backend.Key) error {
	fresh := slices.Clone(marks)
	for i := range sets {
		key := sets[i].Key
		zoneNS := key.Type == "NS" && key.Name == p.soa.Name // see noteOwnApexes
		if !zoneNS && p.ours(key) && !p.inLedger(key) {
			fresh = append(fresh, key)
		}
	}
	if len(fresh) == 0 {
		return nil
	}
	return r.state.owners.add(ctx, fresh)
}

// compare returns the conflicts of the desired RRsets with the content of the servers, and the changes for each.
func (r *reconciliation) compare(want *desired, contents [][]backend.RRset, foreignApex []backend.RRset) (*plan, [][]backend.Change) {
	inLedger := r.state.owners.has
	address := content.PrimaryAddress(r.zone, want.sets, inLedger, contents...)
	if content.KeepsNameServers(r.zone, foreignApex) {
		want = want.withoutNameServers()
		// These NS records need no placeholder, but may need an address that we have published.
		address = slices.DeleteFunc(address, func(set backend.RRset) bool { return !inLedger(set.Key) })
	}
	want = want.withPrimaryAddress(address)
	p := &plan{desired: want, withheld: map[backend.Key]error{}, compared: len(contents) > 0, inLedger: inLedger, foreignApex: foreignApex}
	changes := make([][]backend.Change, len(contents))
	for i, live := range contents {
		p.takenOver = append(p.takenOver, want.replacedPlaceholders(live)...)
		var conflicts map[backend.Key]error
		changes[i], conflicts = content.Changes(p.sets, p.inLedger, live)
		for key, err := range conflicts {
			if isDesired := p.has(key); isDesired {
				p.withheld[key] = err
			} else {
				p.takenOver = append(p.takenOver, key)
			}
		}
	}
	return p, changes
}
