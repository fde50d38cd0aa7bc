package controller

import (
	"context"
	"fmt"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// A server answers from the closest zone. So a new child zone starts with the RRsets that other programs have at its names in the parent
// zone on the same server. Nothing is deleted in the parent zone, so that the split can be reverted.

// copyFromParent returns the RRsets of other programs that the new zone would hide on its primaries.
func (r *reconciliation) copyFromParent(ctx context.Context, primaries []*primary) (from peerCopy) {
	for _, p := range primaries {
		parent := r.parentOn(p)
		if parent == nil || !p.lacksZone() || !content.Allows(parent.Namespace, parent.Spec.ChildNamespaces, r.zone.Namespace) {
			continue
		}
		sets, err := r.readParent(ctx, p, parent)
		if err != nil {
			return peerCopy{err: fmt.Errorf("the zone is not created yet, because it may hide records of DNSZone %s: %w", keyOf(parent), err)}
		}
		from.live = merge(from.live, sets)
	}
	return from
}

// parentOn returns the closest zone above this one on a primary, or nil.
func (r *reconciliation) parentOn(p *primary) *v1alpha1.DNSZone {
	for i := range r.above { // the longest names are first
		z := &r.above[i]
		if z.Spec.ZoneName != r.state.name && slices.Contains(servedOn(z), p.name) {
			return z
		}
	}
	return nil
}

// readParent returns the RRsets of other programs that belong into this zone from the parent zone on a primary.
func (r *reconciliation) readParent(ctx context.Context, p *primary, parent *v1alpha1.DNSZone) ([]backend.RRset, error) {
	source := p.zoneServer // a copy that reads the parent zone from the same server
	source.zone = parent
	// The zones below this one are included, because the RRsets at their names belong into them.
	children := childZones(r.below, selection{servers: []*v1alpha1.DNSServer{p.object}})
	children[r.state.name] = r.zone
	readHidden := func() ([]backend.RRset, error) {
		live, _, err := source.readZone(ctx)
		if classify(err) == notServed {
			return nil, nil
		}
		return setsForChild(parent.Spec.ZoneName, live, children, r.zone), err
	}

	before, err := readHidden()
	if len(before) == 0 { // there is nothing to copy, or the transfer has failed
		return nil, err
	}
	isPublishedByParent, err := r.loadLedgerOf(ctx, parent)
	if err != nil {
		return nil, err
	}
	foreign := foreignSets(before, isPublishedByParent)

	// The parent zone is reconciled concurrently. An RRset that has just left its ledger looks foreign, but is gone at the second read.
	after, err := readHidden()
	if err != nil {
		return nil, err
	}
	stillForeign := slices.DeleteFunc(after, func(set backend.RRset) bool { return foreign[set.Key] == nil })
	exact := source.verbatim(ctx, stillForeign) // in a form that creates exactly the same records
	return exact.live, exact.err
}

// loadLedgerOf returns a function that reports whether we have published an RRset in another zone.
func (r *reconciliation) loadLedgerOf(ctx context.Context, z *v1alpha1.DNSZone) (func(backend.Key) bool, error) {
	saved, err := r.checkpoints.Zone(ctx, z)
	if err != nil {
		return nil, err
	}
	if err := r.Ledger.Load(ctx, saved.Ledger); err != nil {
		return nil, err
	}
	return func(key backend.Key) bool { return r.Ledger.Has(saved.Ledger, key) }, nil
}

// setsForChild returns the RRsets of a parent zone that one of its children hides, and can have itself.
func setsForChild(parent string, live []backend.RRset, children content.Below, child *v1alpha1.DNSZone) []backend.RRset {
	hiddenBy := children.Hide(parent, live)
	return slices.DeleteFunc(slices.Clone(live), func(set backend.RRset) bool {
		isInvalidAtApex := set.Name == child.Spec.ZoneName && slices.Contains([]string{"CNAME", "DS"}, set.Type)
		return hiddenBy[set.Key] != child || isInvalidAtApex
	})
}
