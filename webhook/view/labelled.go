package view

import (
	"iter"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Labelled are the existing records in a shorter form for external-dns: the ownership records are omitted, and their content, such as the
// owner ID, is in the labels of the records that they belong to. See Provider.Labelled.
type Labelled struct {
	views         *zones.Views
	records       *zones.Records
	replaced      *replaced      // the names at which a user has replaced an address by a CNAME or the reverse, or nil
	migrating     *labelledNames // the names whose owner may have to be migrated, or nil
	withOwnership bool           // All yields the ownership records instead of their labels
}

// label adds the labels that are not in a record's ownership record.
func (l Labelled) label(e *endpoint.Endpoint) {
	l.replaced.label(l.views, e)  // those of the record that the user has replaced
	l.migrating.label(l.views, e) // ownership.MayMigrate
}

// WithOwnershipRecords returns the same records with ownership records instead of their labels.
func (l Labelled) WithOwnershipRecords() Labelled {
	l.withOwnership = true
	return l
}

// Same reports whether l and other certainly have the same records.
func (l Labelled) Same(other Labelled) bool { return l == other }

// Len returns the approximate number of records.
func (l Labelled) Len() int {
	if l.records == nil {
		return 0
	}
	return l.records.Len()
}

// All yields the records. Each is only valid until the next one. Ownership records are included if labels cannot replace them.
func (l Labelled) All() iter.Seq[*endpoint.Endpoint] {
	if l.records == nil {
		return slices.Values[[]*endpoint.Endpoint](nil)
	}
	all := l.fromZones()
	if l.migrating == nil && l.replaced == nil {
		return all
	}
	return func(yield func(*endpoint.Endpoint) bool) {
		for e := range all {
			l.label(e)
			if !yield(e) {
				return
			}
		}
	}
}

// fromZones yields the records before label is applied to them. Where possible, labels take the place of the ownership records.
func (l Labelled) fromZones() iter.Seq[*endpoint.Endpoint] {
	if l.replaced != nil {
		return slices.Values(l.records.Endpoints()) // includes the ownership records
	}
	if l.withOwnership {
		return l.records.All()
	}
	if withLabels := l.records.Labelled(); withLabels != nil {
		return withLabels
	}
	return l.records.All() // external-dns must read the ownership records itself, for example because they are encrypted
}
