package view

import (
	"iter"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/internal/zones"
)

// Labelled are the existing records with the labels in their ownership records; see Provider.Labelled.
type Labelled struct {
	provider *Provider
	records  *zones.Records
	replaced bool // asOwned changes some of them
	names    *labelledNames
	plain    bool // see WithOwnershipRecords
}

func (p *Provider) labelled(s *zones.Snapshot) Labelled {
	p.ownershipMismatches.mu.Lock()
	defer p.ownershipMismatches.mu.Unlock()
	return Labelled{p, s.Records, len(p.ownershipMismatches.replaced) > 0, p.externalDNS.toLabel(), false}
}

// WithOwnershipRecords returns the same records as Provider.Records has them: with ownership records instead of their labels.
func (l Labelled) WithOwnershipRecords() Labelled {
	l.plain = true
	return l
}

// Same reports whether both certainly have the same records.
func (l Labelled) Same(other Labelled) bool { return l == other && !l.replaced }

// Len returns the approximate number of records.
func (l Labelled) Len() int {
	if l.records == nil {
		return 0
	}
	return l.records.Len()
}

// FindOwners does the part of the work of All that is the same for each call.
func (l Labelled) FindOwners() {
	if l.records != nil {
		l.records.Labelled()
	}
}

// All yields the records. Each is only valid until the next one. If labels cannot replace the ownership records, it yields those, too.
func (l Labelled) All() iter.Seq[*endpoint.Endpoint] {
	if l.records == nil {
		return slices.Values[[]*endpoint.Endpoint](nil)
	}
	var all iter.Seq[*endpoint.Endpoint]
	if l.replaced {
		all = slices.Values(l.provider.asOwned(l.records.Endpoints()))
	} else if !l.plain {
		all = l.records.Labelled()
	}
	if all == nil {
		all = l.records.All()
	}
	if l.names == nil {
		return all
	}
	return func(yield func(*endpoint.Endpoint) bool) {
		for e := range all {
			if l.names.label(&l.provider.views, e); !yield(e) {
				return
			}
		}
	}
}
