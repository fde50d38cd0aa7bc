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

// Of returns the records that have an ownership record with a record type in its name.
func Of(zone []backend.RRset, registry ownership.Registry) (all []Owned) {
	records := map[backend.Key]*backend.RRset{}
	for i := range zone {
		if r := &zone[i]; registry.OwnerOf(r.Type, r.Values) == "" {
			records[r.Key] = r
		}
	}

	type ownerPrefix struct{ owner, prefix string }
	uses := map[ownerPrefix]int{}
	var uncertain []Owned
	for i := range zone {
		text := &zone[i]
		o := Owned{Text: text, Owner: registry.OwnerOf(text.Type, text.Values)}
		if o.Owner == "" {
			continue
		}
		o.Record, _ = firstExisting(registry.NotedAt(text.Name), text.SetID, records)
		if o.Record != nil {
			for name, typ := range registry.NotedAt(text.Name) {
				if name != o.Record.Name && records[backend.Key{Name: name, Type: typ, SetID: text.SetID}] != nil {
					o.Ambiguous = true
				}
			}
			all = append(all, o)
			continue
		}

		var skipped bool
		o.Record, skipped = firstExisting(ownership.Records(text.Name), text.SetID, records)
		if o.Record == nil {
			continue
		}
		o.OtherPrefix = true
		o.Prefix = ownership.Prefix(text.Name, o.Record.Name, o.Record.Type)
		uses[ownerPrefix{o.Owner, o.Prefix}]++
		if skipped {
			uncertain = append(uncertain, o)
		} else {
			all = append(all, o)
		}
	}

	// The ownership record a-b-a-www can be a leftover of the deleted host b-a-www. It only belongs to www if another ownership record of this
	// owner has the prefix a-b-, too.
	for _, o := range uncertain {
		if uses[ownerPrefix{o.Owner, o.Prefix}] > 1 {
			all = append(all, o)
		}
	}
	return all
}

// firstExisting returns the first candidate (name and type) that exists in records.
// skipped reports whether an earlier candidate had a type.
func firstExisting(
	candidates iter.Seq2[string, string], setID string, records map[backend.Key]*backend.RRset,
) (_ *backend.RRset, skipped bool) {
	for name, typ := range candidates {
		if r := records[backend.Key{Name: name, Type: typ, SetID: setID}]; r != nil {
			return r, skipped
		}
		skipped = skipped || typ != ""
	}
	return nil, skipped
}
