package zones

import (
	"iter"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
)

// Labelled yields all records except ownership records, each with the labels that the TXT registry of external-dns would read from its
// ownership record. An endpoint is valid only until the next one is yielded.
//
// Labelled returns nil if the work must be left to that registry: an ownership record is encrypted, has another prefix or the format
// before v0.12, or has to be created again.
func (r *Records) Labelled() iter.Seq[*endpoint.Endpoint] {
	owners, ok := r.owners() // the cached result of findOwners
	if !ok {
		return nil
	}
	return r.withLabelsOf(owners)
}

// withLabelsOf yields the records as endpoints. owners is the result of findOwners: each record gets the labels of its ownership record,
// and the ownership records themselves are omitted. If owners is nil, all records are yielded as they are.
func (r *Records) withLabelsOf(owners []*backend.RRset) iter.Seq[*endpoint.Endpoint] {
	return func(yield func(*endpoint.Endpoint) bool) {
		e := &endpoint.Endpoint{}
		labels := endpoint.Labels{}
		position := 0
		for content, set := range r.each() {
			var ownershipRecord *backend.RRset
			if owners != nil {
				ownershipRecord = owners[position]
			}
			position++
			if ownershipRecord == set { // this is how findOwners marks an ownership record
				continue
			}
			*e = endpoint.Endpoint{}
			r.fill(e, content, set)
			if ownershipRecord != nil {
				e.Labels = labels
				clear(labels)
				ownership.ReadLabels(labels, firstOwnershipValue(ownershipRecord))
			}
			if !yield(e) {
				return
			}
		}
	}
}

// firstOwnershipValue returns the TXT value that external-dns reads.
func firstOwnershipValue(ownershipRecord *backend.RRset) string {
	i := slices.IndexFunc(ownershipRecord.Values, isOwnershipValue)
	return ownershipRecord.Values[i]
}

// findOwners returns the ownership record of every record, in the order of Records.each. The entry for an ownership record is that record
// itself. ok is false if the ownership records must be left to the registry of external-dns; see Labelled.
func (r *Records) findOwners() (owners []*backend.RRset, ok bool) {
	if !r.registry.UsesTXTRecords() || r.registry.HasKey() {
		return nil, false
	}
	owners = make([]*backend.RRset, 0, r.Len())
	isUsed := make(map[*backend.RRset]bool, r.Len()/2)
	for content, set := range r.each() {
		ownershipRecord, ok := r.findOwner(content, set)
		if !ok {
			return nil, false
		}
		owners = append(owners, ownershipRecord)
		if ownershipRecord != set && typeInOwnershipName(set.Type) {
			isUsed[ownershipRecord] = true
		}
	}
	position := 0
	for content, set := range r.each() {
		if owners[position] == set && !isUsed[set] && !r.isUnderstood(content.View, set) {
			return nil, false
		}
		position++
	}
	return owners, true
}

// findOwner is findOwners for one record. ownershipRecord is nil if the record has none.
func (r *Records) findOwner(content *Content, set *backend.RRset) (ownershipRecord *backend.RRset, ok bool) {
	if isOwnershipRecord(set) {
		return set, true
	}
	if set.Type == endpoint.RecordTypeTXT && slices.ContainsFunc(set.Values, resemblesOwnership) {
		return nil, false // the registry may mistake this TXT record for an ownership record, and ignore the real ownership record
	}
	ownershipRecord = r.configuredOwnershipRecord(content.View, set.Key)
	if ownershipRecord == nil && len(content.LostLabels[set.Key]) > 0 {
		return nil, false // another program has deleted the ownership record, and the registry has to create it again
	}
	return ownershipRecord, true
}

// resemblesOwnership reports whether a TXT value looks encrypted, or can be parsed as labels of external-dns.
func resemblesOwnership(value string) bool {
	return ownership.Sealed(value) || ownership.ReadLabels(endpoint.Labels{}, value)
}

// isUnderstood reports whether it is certain what an ownership record describes. Read with the configured prefix or suffix, its name must
// lead to an existing record. Or it is a leftover: it leads to a name without any records, and no other prefix or suffix explains it.
func (r *Records) isUnderstood(v *View, ownershipRecord *backend.RRset) bool {
	matchesSettings, hasOtherRecords := false, false
	for name, typ := range r.registry.NotedAt(ownershipRecord.Name) { // such as www.example.org and A for a-www.example.org
		matchesSettings = true
		for _, set := range r.RRsets(v, name) {
			if isOwnershipRecord(set) {
				continue
			}
			if set.Type == typ && set.SetID == ownershipRecord.SetID {
				return true
			}
			hasOtherRecords = true
		}
	}
	return matchesSettings && !hasOtherRecords && !r.fitsOtherAffix(v, ownershipRecord)
}

// fitsOtherAffix reports whether an ownership record would, with another prefix or suffix, describe an existing record that seems to have
// no owner. external-dns may run with flags that differ from the configuration.
func (r *Records) fitsOtherAffix(v *View, ownershipRecord *backend.RRset) bool {
	for name, typ := range ownership.WithAnyAffix(ownershipRecord.Name) {
		for _, set := range r.RRsets(v, name) {
			wouldBeDescribed := set.Type == typ && set.SetID == ownershipRecord.SetID
			if wouldBeDescribed && r.configuredOwnershipRecord(v, set.Key) == nil {
				return true
			}
		}
	}
	return false
}
