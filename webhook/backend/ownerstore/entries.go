package ownerstore

import (
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
)

// entry is what is known about a record of the service.
type entry struct {
	// Values are those that we have written. While a change is not known to be complete, they are the old and the new ones.
	Values []string `json:"values,omitempty"`
	// OwnershipName and Ownership are the name and the values of the ownership record.
	OwnershipName string   `json:"ownershipName,omitempty"`
	Ownership     []string `json:"ownership,omitempty"`
	// Day is when we last tried to write the record, such as 2027-01-31.
	Day string `json:"day,omitempty"`
	// IsManual means that somebody else has created the record while the webhook was running. The other fields are then empty.
	IsManual bool `json:"manual,omitempty"`
}

func (e entry) equals(o entry) bool {
	return e.OwnershipName == o.OwnershipName && e.Day == o.Day && e.IsManual == o.IsManual &&
		slices.Equal(e.Values, o.Values) && slices.Equal(e.Ownership, o.Ownership)
}

// covers reports whether a record exists, and only has values that we have written. Some may be missing after an interrupted change.
func (e entry) covers(r *backend.RRset) bool {
	return r != nil && !slices.ContainsFunc(r.Values, func(value string) bool { return !slices.Contains(e.Values, value) })
}

// ownershipOf returns the ownership record of a record, or nil if the entry does not cover it.
func (e entry) ownershipOf(r *backend.RRset) *backend.RRset {
	if !e.covers(r) {
		return nil
	}
	return &backend.RRset{Key: backend.Key{Name: e.OwnershipName, Type: "TXT"}, Values: e.Ownership}
}

// entries has the entry of each record.
type entries map[backend.Key]entry

// ownershipRecords returns those of the service's records.
func (e entries) ownershipRecords(records []backend.RRset) (texts []backend.RRset) {
	for i := range records {
		if text := e[records[i].Key].ownershipOf(&records[i]); text != nil {
			texts = append(texts, *text)
		}
	}
	return texts
}

// noteManualChanges notes what others have created, edited or deleted between two listings.
func (e entries) noteManualChanges(before, now []backend.RRset) {
	existed, exists := byKey(before), byKey(now)
	for key, record := range exists {
		switch x, isKnown := e[key]; {
		case !isKnown && existed[key] == nil:
			e[key] = entry{IsManual: true}
		case !x.IsManual && !x.covers(record) && !record.Same(existed[key]):
			delete(e, key)
		}
	}
	for key := range existed {
		if exists[key] == nil && e[key].IsManual {
			delete(e, key)
		}
	}
}

func byKey(records []backend.RRset) map[backend.Key]*backend.RRset {
	index := make(map[backend.Key]*backend.RRset, len(records))
	for i := range records {
		index[records[i].Key] = &records[i]
	}
	return index
}
