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
		return &Owned{Key: k, Text: owned.Text, Owner: owned.Owner}
	}
	return nil
}

// ExternalDNS returns a function that looks up the owner of an RRset. That function returns nil unless external-dns owns the RRset, or the
// RRset is an ownership record. live must contain all RRsets of the zone.
func ExternalDNS(live []backend.RRset) func(backend.Key) *Owned {
	noneIsOurs := func(backend.Key) bool { return false }
	o := readOwners(live, noneIsOurs)
	return func(k backend.Key) *Owned {
		if mark := o.byName[k.Name]; mark != nil && k.Type == "TXT" {
			return &Owned{Key: k, Text: mark.Text, Owner: mark.Owner}
		}
		return o.find(k)
	}
}

// readOwners reads the ownership records of a zone. It skips the TXT RRsets for which isOurs is true, which are not from external-dns.
func readOwners(live []backend.RRset, isOurs func(backend.Key) bool) *owners {
	o := &owners{byKey: map[backend.Key]*Owned{}, byName: map[string]*Owned{}}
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
	if len(ownershipRecords) == 0 {
		return o
	}

	existing := byKey(live)
	for _, ownership := range ownershipRecords {
		o.byName[ownership.Text] = &ownership
		plain, isPlain := withoutAffixes(ownership.Text)
		if isPlain {
			o.mark(plain, &ownership)
		}
		if isPlain && existing[plain] != nil {
			continue
		}
		for _, k := range withAffixes(ownership.Text) {
			o.mark(k, &ownership)
		}
	}
	return o
}

func (o *owners) mark(k backend.Key, ownership *Owned) {
	if o.byKey[k] == nil {
		o.byKey[k] = &Owned{Key: k, Text: ownership.Text, Owner: ownership.Owner}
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
func withoutAffixes(name string) (backend.Key, bool) {
	typ, rest, ok := strings.Cut(name, "-")
	if !ok || rest == "" || !isType(typ) {
		return backend.Key{}, false
	}
	return backend.Key{Name: rest, Type: strings.ToUpper(typ)}, true
}

// withAffixes returns the records that a name with a prefix or suffix can refer to.
func withAffixes(name string) []backend.Key {
	var keys []backend.Key
	for i := range len(name) {
		startsWord := i == 0 || name[i-1] == '.' || name[i-1] == '-' || name[i-1] == '_'
		if !startsWord {
			continue
		}
		typ, rest, _ := strings.Cut(name[i:], "-")
		if rest != "" && isType(typ) { // edns.a-www.example.org, and with a suffix a-www-edns.example.org
			k := backend.Key{Name: rest, Type: strings.ToUpper(typ)}
			keys = append(keys, k)
			label, zone, _ := strings.Cut(rest, ".")
			// Each separator in the first label may be the start of a suffix.
			for at := range len(label) {
				if at > 0 && (label[at] == '-' || label[at] == '_') {
					keys = append(keys, backend.Key{Name: label[:at] + "." + zone, Type: k.Type})
				}
			}
		}

		typ, rest, _ = strings.Cut(name[i:], ".")
		if rest != "" && isType(typ) { // edns-a.www.example.org
			keys = append(keys, backend.Key{Name: rest, Type: strings.ToUpper(typ)})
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
