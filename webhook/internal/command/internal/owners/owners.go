// Package owners finds which external-dns owns each record of a zone, whatever its --txt-prefix is.
package owners

import (
	"iter"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/ownership"
)

// Owned is a record with one of its ownership records, which is in Text.
type Owned struct {
	Record, Text *backend.RRset
	Owner        string
	OtherPrefix  bool   // the registry would not find the ownership record
	Ambiguous    bool   // the ownership record may belong to another record instead
	Prefix       string // the prefix in the ownership record's name; only set with OtherPrefix
}

// Of returns the records that have an ownership record with a record type in its name. The name of each ownership record is first
// interpreted with the registry's prefix. If the zone has no such record, any prefix is tried: old-a-www then belongs to www A.
func Of(zone []backend.RRset, registry ownership.Registry) (all []Owned) {
	records := ordinaryRecords(zone, registry)
	type ownerPrefix struct{ owner, prefix string }
	prefixUses := map[ownerPrefix]int{}
	var possibleLeftovers []Owned
	for i := range zone {
		txt := &zone[i]
		o := Owned{Text: txt, Owner: registry.OwnerOf(txt.Type, txt.Values)}
		if o.Owner == "" { // not an ownership record
			continue
		}

		withOwnPrefix := registry.NotedAt(txt.Name) // the records that it may describe with the registry's prefix
		o.Record, _ = firstExisting(withOwnPrefix, txt.SetID, records)
		if o.Record != nil {
			o.Ambiguous = otherHostExists(withOwnPrefix, o.Record.Key, records)
			all = append(all, o)
			continue
		}

		withAnyPrefix := ownership.Records(txt.Name)
		var mayBeLeftover bool
		o.Record, mayBeLeftover = firstExisting(withAnyPrefix, txt.SetID, records)
		if o.Record == nil {
			continue
		}
		o.OtherPrefix = true
		o.Prefix = ownership.Prefix(txt.Name, o.Record.Name, o.Record.Type)
		prefixUses[ownerPrefix{o.Owner, o.Prefix}]++
		if mayBeLeftover {
			possibleLeftovers = append(possibleLeftovers, o)
		} else {
			all = append(all, o)
		}
	}

	// The name a-b-a-www has two readings: the host b-a-www without a prefix, or the host www with the prefix a-b-. If only www exists, the
	// ownership record may still be a leftover of a deleted b-a-www. So it only counts if its owner uses the prefix a-b- more than once.
	for _, o := range possibleLeftovers {
		if prefixUses[ownerPrefix{o.Owner, o.Prefix}] > 1 {
			all = append(all, o)
		}
	}
	return all
}

// ordinaryRecords indexes the records that are not ownership records.
func ordinaryRecords(zone []backend.RRset, registry ownership.Registry) map[backend.Key]*backend.RRset {
	records := map[backend.Key]*backend.RRset{}
	for i := range zone {
		if r := &zone[i]; registry.OwnerOf(r.Type, r.Values) == "" {
			records[r.Key] = r
		}
	}
	return records
}

// otherHostExists reports whether a candidate (name and type) with another name than the chosen one exists, too.
func otherHostExists(candidates iter.Seq2[string, string], chosen backend.Key, records map[backend.Key]*backend.RRset) bool {
	for name, typ := range candidates {
		if name != chosen.Name && records[backend.Key{Name: name, Type: typ, SetID: chosen.SetID}] != nil {
			return true
		}
	}
	return false
}

// firstExisting returns the first candidate (name and type) that exists in records.
// mayBeLeftover reports whether an earlier candidate with a type is missing: the ownership record may be left from its deletion.
func firstExisting(
	candidates iter.Seq2[string, string], setID string, records map[backend.Key]*backend.RRset,
) (_ *backend.RRset, mayBeLeftover bool) {
	for name, typ := range candidates {
		if r := records[backend.Key{Name: name, Type: typ, SetID: setID}]; r != nil {
			return r, mayBeLeftover
		}
		if typ != "" { // the candidate without a type is only the name of the ownership record itself
			mayBeLeftover = true
		}
	}
	return nil, mayBeLeftover
}
