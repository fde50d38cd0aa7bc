// Package owners finds which external-dns owns each record of a zone, whatever its --txt-prefix is.
package owners

import (
	"iter"
	"slices"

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
	uses := map[[2]string]int{} // by owner and prefix
	var uncertain []Owned
	for i := range zone {
		text := &zone[i]
		o := Owned{Text: text, Owner: registry.OwnerOf(text.Type, text.Values)}
		if o.Owner == "" {
			continue
		}
		if o.Record, _ = first(registry.NotedAt(text.Name), text.SetID, records); o.Record != nil {
			for name, typ := range registry.NotedAt(text.Name) {
				o.Ambiguous = o.Ambiguous || name != o.Record.Name && records[backend.Key{Name: name, Type: typ, SetID: text.SetID}] != nil
			}
			all = append(all, o)
			continue
		}
		var skipped bool
		if o.Record, skipped = first(ownership.Records(text.Name), text.SetID, records); o.Record == nil {
			continue
		}
		o.OtherPrefix, o.Prefix = true, ownership.Prefix(text.Name, o.Record.Name, o.Record.Type)
		if uses[[2]string{o.Owner, o.Prefix}]++; skipped {
			uncertain = append(uncertain, o)
		} else {
			all = append(all, o)
		}
	}
	// The ownership record a-b-a-www can be a leftover of the deleted host b-a-www. It only belongs to www if another ownership record of this
	// owner has the prefix a-b-, too.
	return append(all, slices.DeleteFunc(uncertain, func(o Owned) bool { return uses[[2]string{o.Owner, o.Prefix}] < 2 })...)
}

// first returns the first candidate (name and type) that exists in records. skipped reports whether an earlier candidate had a type.
func first(candidates iter.Seq2[string, string], setID string, records map[backend.Key]*backend.RRset) (_ *backend.RRset, skipped bool) {
	for name, typ := range candidates {
		if r := records[backend.Key{Name: name, Type: typ, SetID: setID}]; r != nil {
			return r, skipped
		}
		skipped = skipped || typ != ""
	}
	return nil, skipped
}
