package content

import (
	"strings"

	"github.com/spokedns/spokedns/internal/ownername"
	"github.com/spokedns/spokedns/webhook/backend"
)

// owners contains the records that external-dns owns according to the names of its ownership records. Its flags are unknown here.
type owners struct {
	byKey  map[backend.Key]*Owned // owners of single RRsets
	byName map[string]*Owned      // owners of all RRsets at a name, except for TXT
}

// find returns the owner of a record, or nil.
func (o *owners) find(k backend.Key) *Owned {
	if owned := o.byKey[k]; owned != nil {
		return owned
	}
	if owned := o.byName[k.Name]; owned != nil && k.Type != "TXT" {
		return owned.forKey(k)
	}
	return nil
}

// conflict is like find, for an RRset that an object requests or has published. An ownership record without a type describes the
// addresses or the alias at its name. It only conflicts with another type if external-dns may have created that RRset.
func (o *owners) conflict(k backend.Key, isForeign bool) *Owned {
	if isForeign || isAddressType(k.Type) || k.Type == "CNAME" {
		return o.find(k)
	}
	return o.byKey[k]
}

// forKey returns the same ownership for a specific RRset.
func (o *Owned) forKey(k backend.Key) *Owned { return &Owned{Key: k, Text: o.Text, Owner: o.Owner} }

// ExternalDNS returns a function that looks up the owner of an RRset. That function returns nil unless external-dns owns the RRset, or the
// RRset is an ownership record. live must contain all RRsets of the zone.
func ExternalDNS(live []backend.RRset) func(backend.Key) *Owned {
	noneIsOurs := func(backend.Key) bool { return false }
	o := readOwners(live, nil, noneIsOurs)
	return func(k backend.Key) *Owned {
		if ownership := o.byName[k.Name]; ownership != nil && k.Type == "TXT" { // k is the ownership record itself
			return ownership.forKey(k)
		}
		return o.find(k)
	}
}

// readOwners reads the ownership records of a zone. TXT RRsets that are wanted or ours are not from external-dns.
func readOwners(live []backend.RRset, wanted map[backend.Key]*backend.RRset, isOurs func(backend.Key) bool) *owners {
	o := &owners{byKey: map[backend.Key]*Owned{}, byName: map[string]*Owned{}}
	ownerIn := func(set *backend.RRset) (string, bool) {
		for _, text := range set.Values {
			if owner, ok := ownerOf(text); ok && set.Type == "TXT" {
				return owner, wanted[set.Key] == nil && !isOurs(set.Key)
			}
		}
		return "", false
	}
	for text, m := range backend.OwnershipRecords(live, ownername.Format{}, ownerIn) {
		owner, _ := ownerIn(text)
		k := text.DescribedKey(m.Reading)
		owned := &Owned{Key: k, Text: text.Name, Owner: owner}
		o.byName[text.Name] = owned
		if o.byKey[k] == nil && protects(m, isOurs(k)) {
			o.byKey[k] = owned
		}
	}
	return o
}

// protects reports whether a match is enough to leave an RRset to external-dns. Every leftover has an unusual reading as the wildcard or
// the parent of its host, which must not stop the updates of a DNSRecord.
func protects(m ownername.Match, isOurs bool) bool {
	if m.Affix.Wildcard == "" && m.Form < ownername.Unusual || m.Certainty >= ownername.Guessed {
		return true
	}
	return !isOurs && (m.Affix.Wildcard != "" || m.Certainty == ownername.Ambiguous)
}

// ownerOf returns the owner in an ownership record.
func ownerOf(text string) (owner string, ok bool) {
	text = strings.Trim(text, `"`)
	if !strings.HasPrefix(text, heritage) {
		return "", false
	}
	_, rest, _ := strings.Cut(text, "external-dns/owner=")
	owner, _, _ = strings.Cut(rest, ",")
	return owner, true
}
