package zones

import (
	"iter"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/ownership"
)

// Labelled yields all records except ownership records, each with the labels that the TXT registry of external-dns would read from its
// ownership record. An endpoint is valid only until the next one is yielded. Labelled returns nil if only the registry can read the
// ownership records (encrypted, with another prefix, or in the format before v0.12), or has to create one again.
func (r *Records) Labelled() iter.Seq[*endpoint.Endpoint] {
	owners, ok := r.owners()
	if !ok {
		return nil
	}
	return r.withLabelsOf(owners)
}

// withLabelsOf yields the records with the labels in these ownership records, which it omits. owners is nil, or the result of findOwners.
func (r *Records) withLabelsOf(owners []*backend.RRset) iter.Seq[*endpoint.Endpoint] {
	return func(yield func(*endpoint.Endpoint) bool) {
		e := &endpoint.Endpoint{}
		labels := endpoint.Labels{}
		rest := owners
		for content, set := range r.each() {
			var owner *backend.RRset
			if owners != nil {
				owner, rest = rest[0], rest[1:]
			}
			if owner == set { // set is an ownership record
				continue
			}
			*e = endpoint.Endpoint{}
			r.fill(e, content, set)
			if owner != nil {
				e.Labels = labels
				clear(labels)
				ownership.ReadLabels(labels, firstOwnershipValue(owner))
			}
			if !yield(e) {
				return
			}
		}
	}
}

// firstOwnershipValue returns the TXT value that external-dns reads.
func firstOwnershipValue(owner *backend.RRset) string {
	i := slices.IndexFunc(owner.Values, func(v string) bool { return ownership.Of(v) != "" })
	return owner.Values[i]
}

// findOwners returns the ownership record of every record, in the order of Records.each. The entry for an ownership record is that record
// itself. ok is false if the ownership records must be left to the registry of external-dns; see Labelled.
func (r *Records) findOwners() (owners []*backend.RRset, ok bool) {
	if !r.registry.Written() || r.registry.HasKey() {
		return nil, false
	}
	owners = make([]*backend.RRset, 0, r.Len())
	for content, set := range r.each() {
		if OwnerOf(set) != "" {
			if !r.isUnderstood(content.View, set) {
				return nil, false
			}
			owners = append(owners, set)
			continue
		}
		if set.Type == endpoint.RecordTypeTXT && slices.ContainsFunc(set.Values, resemblesOwnership) {
			return nil, false // the registry may mistake this TXT record for an ownership record, and ignore the real ownership record
		}
		owner := r.ownershipRecordAt(content.View, r.registry.TextName(set.Name, set.Type), set.SetID)
		if owner == nil && len(content.LostLabels[set.Key]) > 0 {
			return nil, false
		}
		owners = append(owners, owner)
	}
	return owners, true
}

func resemblesOwnership(value string) bool {
	return ownership.Sealed(value) || ownership.ReadLabels(endpoint.Labels{}, value)
}

// isUnderstood reports whether an ownership record describes an existing record, or a name without records.
func (r *Records) isUnderstood(v *View, owner *backend.RRset) bool {
	matchesSettings, hasOtherRecords := false, false
	for name, typ := range r.registry.NotedAt(owner.Name) {
		matchesSettings = true
		for _, set := range r.RRsets(v, name) {
			if OwnerOf(set) != "" {
				continue
			}
			if set.Type == typ && set.SetID == owner.SetID {
				return true
			}
			hasOtherRecords = true
		}
	}
	return matchesSettings && !hasOtherRecords && !r.fitsOtherAffix(v, owner)
}

// fitsOtherAffix reports whether an ownership record would, with another prefix or suffix, describe an existing record that seems to have
// no owner. external-dns may run with flags that differ from the configuration.
func (r *Records) fitsOtherAffix(v *View, owner *backend.RRset) bool {
	for name, typ := range ownership.WithAnyAffix(owner.Name) {
		for _, set := range r.RRsets(v, name) {
			if set.Type == typ && set.SetID == owner.SetID && r.ownershipRecordAt(v, r.registry.TextName(name, typ), set.SetID) == nil {
				return true
			}
		}
	}
	return false
}
