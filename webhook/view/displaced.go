package view

import (
	"context"
	"errors"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// keepInPlaceOf returns the existing records that refused ones would have replaced, as far as their views allow them, and sets
// keepsPublished of the refusals.
//
// This cannot wait for recordsToKeep, because a kept record may have to be merged with an accepted one. For example, two objects share an
// RRset, and only one of them is invalid.
func (r *retainer) keepInPlaceOf(
	ctx context.Context, refused []refusal, requested requestedRecords, a *adjustInput,
) (kept []*endpoint.Endpoint) {
	var candidates []*deletion.Candidate
	var reasons []*refusal // for each candidate
	for i := range refused {
		v := refused[i].view
		for _, set := range r.displacedBy(&refused[i], requested, a) {
			zone, _ := a.snapshot.Zoning.ZoneOf(v, set.Name)
			candidate := r.deletions.CandidateOf(v.In(zone), set, a.snapshot.OwnerOf(v, set.Key))
			refused[i].markAsReplacementOf(&candidate.Record)
			candidates, reasons = append(candidates, candidate), append(reasons, &refused[i])
		}
	}

	r.review(ctx, candidates, a)
	for i, candidate := range candidates {
		isLeftToItsDelay := []retention.Cause{retention.ExcludedByRule, retention.NoObjectLeft, retention.ObjectIncomplete}
		if !slices.Contains(isLeftToItsDelay, candidate.Finding().Cause) {
			kept = r.appendKept(kept, candidate.View, reasons[i].object, candidate.Remaining())
			reasons[i].keepsPublished = true
		}
	}
	return kept
}

// displacedBy returns the existing RRsets that a refused record would have replaced. Their owner may be unknown, and still be ours.
func (r *retainer) displacedBy(refused *refusal, requested requestedRecords, a *adjustInput) (displaced []*backend.RRset) {
	if errors.Is(refused.err, errReserved) {
		return nil // the existing records at a reserved name are not the object's to keep
	}
	v, key := refused.view, refused.key
	// For example, the A record of an object that now requests only an AAAA record.
	isFormerAddress := func(typ string) bool {
		return zones.IsAddressOrCNAME(typ) && zones.IsAddressOrCNAME(key.Type) && !requested.has(v, key.Name, typ)
	}
	for _, e := range a.known.Published(v.Name, key.Name) {
		wouldBeReplaced := replaces(e.RecordType, key.Type) || isFormerAddress(e.RecordType)
		if wouldBeReplaced && !zones.IsOwnershipText(e) && e.SetIdentifier == r.zones.Views.SetID(v, key.SetID) {
			displaced = append(displaced, a.snapshot.RRset(v, backend.Key{Name: key.Name, Type: e.RecordType, SetID: key.SetID}))
		}
	}
	return displaced
}

// markAsReplacementOf adds to an existing record that its replacement is refused.
func (r *refusal) markAsReplacementOf(record *retention.Record) {
	record.Replacement, record.Refusal = retention.ReplacementNotStorable, r.key.Type+": "+r.err.Error()
}
