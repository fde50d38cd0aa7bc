package content

import (
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// owners contains the records that external-dns owns according to the names of its ownership records. These names depend on
// flags of external-dns, which are unknown here, so all possible formats are considered:
//
//	a-www.example.org            the record's type and name; without flags
//	www.example.org              the record's name, all types (before v0.12)
//	edns.a-www.example.org       --txt-prefix=edns.
//	edns-a-www.example.org       --txt-prefix=edns-
//	edns-a.www.example.org       --txt-prefix=edns-%{record_type}.
//	a-www-edns.example.org       --txt-suffix=-edns
//
// The last four are only considered if the record according to the first format does not exist. Not supported are replacements of
// wildcards, prefixes that end neither in a dot nor in a dash, encrypted records, and registries outside DNS.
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

// forKey returns the same ownership for a specific RRset.
func (o *Owned) forKey(k backend.Key) *Owned { return &Owned{Key: k, Text: o.Text, Owner: o.Owner} }

// ExternalDNS returns a function that looks up the owner of an RRset. That function returns nil unless external-dns owns the RRset, or the
// RRset is an ownership record. live must contain all RRsets of the zone.
func ExternalDNS(live []backend.RRset) func(backend.Key) *Owned {
	noneIsOurs := func(backend.Key) bool { return false }
	o := readOwners(live, noneIsOurs)
	return func(k backend.Key) *Owned {
		if ownership := o.byName[k.Name]; ownership != nil && k.Type == "TXT" { // k is the ownership record itself
			return ownership.forKey(k)
		}
		return o.find(k)
	}
}

// readOwners reads the ownership records of a zone. It skips the TXT RRsets for which isOurs is true, which are not from external-dns.
func readOwners(live []backend.RRset, isOurs func(backend.Key) bool) *owners {
	o := &owners{byKey: map[backend.Key]*Owned{}, byName: map[string]*Owned{}}
	ownershipRecords := findOwnershipRecords(live, isOurs)
	if len(ownershipRecords) == 0 {
		return o
	}

	existing := byKey(live)
	for _, ownership := range ownershipRecords {
		txtName := ownership.Text
		o.byName[txtName] = &ownership
		if plain, ok := withoutAffixes(txtName); ok {
			o.mark(plain, &ownership)
			if existing[plain] != nil {
				continue // the first format fits, so the name has no prefix or suffix
			}
		}
		for _, k := range withAffixes(txtName) {
			o.mark(k, &ownership)
		}
	}
	return o
}

// findOwnershipRecords returns the name (in Owned.Text) and the owner of each ownership record.
func findOwnershipRecords(live []backend.RRset, isOurs func(backend.Key) bool) []Owned {
	var ownershipRecords []Owned
	for i := range live {
		if live[i].Type != "TXT" {
			continue
		}
		for _, text := range live[i].Values {
			if owner, ok := ownerOf(text); ok && !isOurs(live[i].Key) {
				ownershipRecords = append(ownershipRecords, Owned{Text: live[i].Name, Owner: owner})
				break
			}
		}
	}
	return ownershipRecords
}

// mark sets the owner of an RRset, unless it already has one.
func (o *owners) mark(k backend.Key, ownership *Owned) {
	if o.byKey[k] == nil {
		o.byKey[k] = ownership.forKey(k)
	}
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

// withoutAffixes parses a name such as "a-www.example.org".
func withoutAffixes(name string) (backend.Key, bool) { return cutType(name, "-") }

// cutType parses a name that consists of a record type, the separator, and the record's name.
func cutType(name, separator string) (backend.Key, bool) {
	typ, rest, ok := strings.Cut(name, separator)
	if !ok || rest == "" || !isType(typ) {
		return backend.Key{}, false
	}
	return backend.Key{Name: rest, Type: strings.ToUpper(typ)}, true
}

// withAffixes returns the records that a name with a prefix or suffix can refer to. The prefix is unknown, so it may end before any word.
func withAffixes(name string) []backend.Key {
	var keys []backend.Key
	for i := range len(name) {
		startsWord := i == 0 || name[i-1] == '.' || name[i-1] == '-' || name[i-1] == '_'
		if !startsWord {
			continue
		}
		afterPrefix := name[i:]
		if k, ok := cutType(afterPrefix, "-"); ok { // edns.a-www.example.org, and with a suffix a-www-edns.example.org
			keys = append(keys, k)
			keys = appendWithoutSuffixes(keys, k)
		}
		if k, ok := cutType(afterPrefix, "."); ok { // edns-a.www.example.org
			keys = append(keys, k)
		}
	}
	return keys
}

// appendWithoutSuffixes appends k without each possible suffix of its first label: www-x-y.org results in www.org and www-x.org.
func appendWithoutSuffixes(keys []backend.Key, k backend.Key) []backend.Key {
	label, zone, _ := strings.Cut(k.Name, ".")
	for i := 1; i < len(label); i++ {
		if label[i] == '-' || label[i] == '_' {
			keys = append(keys, backend.Key{Name: label[:i] + "." + zone, Type: k.Type})
		}
	}
	return keys
}

// isType reports whether a part of a name is a record type that external-dns publishes.
func isType(s string) bool {
	switch s {
	case "a", "aaaa", "cname", "txt", "mx", "ns", "srv", "ptr", "naptr", "caa":
		return true
	}
	return false
}
