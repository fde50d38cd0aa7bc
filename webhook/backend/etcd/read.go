package etcd

import (
	"cmp"
	"errors"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// item is one value of an RRset, read from a key. It is small because there are hundreds of thousands of them.
type item struct {
	value       string    // canonical
	key         string    // full key, if another program wrote it
	modRevision int64     // revision of the key's last change
	ttl         uint32    // as returned by CoreDNS
	hash        valueHash // hash in the ID, if the key is ours
	typ         rrType
	form        form
}

// form describes how an item's key differs from the key that this backend would write for the record.
type form uint8

const (
	equivalent form = iota // CoreDNS returns the record, but the key differs from ours
	exact                  // the key and its value equal ours
	unreliable             // CoreDNS does not return the record, or only until a lease ends
)

func (l layout) keyOfItem(name string, it *item) string {
	if it.key != "" {
		return it.key
	}
	return l.keyOf(name, it.typ, it.hash)
}

// parsedKey is the content of one key.
type parsedKey struct {
	name  string
	guard bool    // the key is not a record but the name's guard; see the function guard
	items [2]item // two if the key has a host and a text
	n     int     // number of used elements of items
}

// errNoName is about a key that does not belong to a record name. CoreDNS may still return it for some queries.
var errNoName = errors.New("its path cannot be queried as a name: labels must be in lower case, and below the zone")

// read parses a key. leased reports whether the key is deleted when a lease ends.
func (l layout) read(key string, value []byte, modRevision int64, leased bool) (parsedKey, error) {
	name, id, ok := l.parseKey(key)
	if !ok || !isCanonicalName(name) {
		return parsedKey{}, errNoName
	}
	s, err := decode(value)
	if err != nil {
		return parsedKey{}, err
	}
	if id == idMark {
		return parsedKey{name: name, guard: true}, nil
	}

	hint := typeNone
	if id != "" {
		hint = typeOfID(id)
	}
	var r parsedKey
	r.name = l.owner(name, id, &s)
	if r.name == "" {
		return parsedKey{}, errNoName
	}
	records, n, err := s.records(r.name, hint)
	if err != nil {
		return parsedKey{}, err
	}

	ttl := cmp.Or(s.TTL, serverTTL)
	r.n = n
	for i, rec := range records[:n] {
		it := item{value: rec.value, key: key, modRevision: modRevision, ttl: ttl, typ: rec.typ}
		if n == 1 {
			l.markOwn(&it, r.name, name, id, &s)
		}
		if leased || !s.isAnswered(it.typ) {
			it.form = unreliable
		}
		r.items[i] = it
	}
	return r, nil
}

// markOwn marks the item as ours if its key is the one that we would have written.
func (l layout) markOwn(it *item, name, pathName, id string, s *service) {
	switch {
	case it.typ == typePTR:
		if id != "" || pathName != name {
			return
		}
	case name == l.zone && it.typ.isAddress():
		if !strings.HasPrefix(pathName, "apex.dns.") {
			return
		}
	case pathName != name:
		return
	}

	if it.typ != typePTR {
		hashText, ok := strings.CutPrefix(id, idMark)
		if ok {
			hashText, ok = strings.CutPrefix(hashText, it.typ.idPrefix())
		}
		if !ok || len(hashText) != len(it.hash) {
			return
		}
		copy(it.hash[:], hashText)
	}

	it.key = "" // our own keys are not stored, because keyOfItem can derive them
	want, err := l.service(name, it.typ, it.value, s.TTL)
	if err == nil && *s == want {
		it.form = exact
	}
}

// owner returns the name of the record, or "" if it is not in the zone. It removes the ID from the path, or as many labels as targetstrip
// specifies. Addresses below apex.dns belong to the zone's apex.
func (l layout) owner(name, id string, s *service) string {
	if id == "" {
		for range s.TargetStrip {
			dot := strings.IndexByte(name, '.')
			if dot < 0 {
				return ""
			}
			name = name[dot+1:]
		}
		name = l.recordName(name)
	}
	if s.Host != "" && l.isApexPath(name, id, s) {
		return l.zone
	}
	if !backend.InZone(name, l.zone) {
		return ""
	}
	return name
}

// isApexPath reports whether a name from a key's path stands for the zone's apex. It is apex.dns, or one label below that if the key has
// neither an ID nor targetstrip.
func (l layout) isApexPath(name, id string, s *service) bool {
	prefix, found := strings.CutSuffix(name, l.zone)
	switch {
	case !found:
		return false
	case prefix == "apex.dns.":
		return true
	case id != "" || s.TargetStrip != 0:
		return false
	}
	_, parent, _ := strings.Cut(prefix, ".")
	return parent == "apex.dns."
}

// isCanonicalName reports whether the name is in canonical form, with a fast path for ordinary names.
func isCanonicalName(name string) bool {
	plain := true
	for i := range len(name) {
		plain = plain && isPlainByte(name[i])
	}
	const maxLabelLength = 63 // in a name of this length, no label can be too long
	if plain && len(name) <= maxLabelLength {
		return true
	}
	n, err := backend.Name(name)
	return err == nil && n == name
}

func isPlainByte(c byte) bool {
	isLetter := 'a' <= c && c <= 'z'
	return isLetter || isDigit(c) || c == '-' || c == '_' || c == '.'
}
