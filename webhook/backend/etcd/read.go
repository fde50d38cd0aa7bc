package etcd

import (
	"cmp"
	"errors"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// A key consists of a path, which is a name with its labels reversed, and an optional ID. That name is called the path name.
// It is not always the name of the record. In the zone example.org, below /skydns/org/example:
//
//   - www/$a-4jq2m0c8vt is one of our keys for www.example.org. Its ID has the type and a hash of the value.
//   - www/0badcafe, with targetstrip 1 in its value, is another program's key for www.example.org. It has a label instead of an ID.
//   - dns/apex/$a-4jq2m0c8vt is an address of example.org itself, which CoreDNS looks up at the path name apex.dns.example.org.

// item is one value of an RRset, read from a key. It is small because there are hundreds of thousands of them.
type item struct {
	value       string    // canonical
	foreignKey  string    // full key, if another program wrote it; "" for our own keys, which keyOfItem derives from hash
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

// isForeign reports whether another program wrote the item's key.
func (it *item) isForeign() bool { return it.foreignKey != "" }

func (l layout) keyOfItem(name string, it *item) string {
	if it.isForeign() {
		return it.foreignKey
	}
	return l.keyOf(name, it.typ, it.hash)
}

// parsedKey is the content of one key.
type parsedKey struct {
	name  string
	guard bool    // the key has no record, and only keeps CoreDNS from answering the name with the records below it
	items [2]item // two if the key has a host and a text
	n     int     // number of used elements of items
}

// errNoName is about a key that does not belong to a record name. CoreDNS may still return it for some queries.
var errNoName = errors.New("its path cannot be queried as a name: labels must be in lower case, and below the zone")

// read parses a key. leased reports whether the key is deleted when a lease ends.
func (l layout) read(key string, value []byte, modRevision int64, leased bool) (parsedKey, error) {
	pathName, id, ok := l.parseKey(key)
	if !ok || !isCanonicalName(pathName) {
		return parsedKey{}, errNoName
	}
	stored, err := decode(value)
	if err != nil {
		return parsedKey{}, err
	}
	if isGuard := id == idMark; isGuard { // the ID of a guard has neither a type nor a hash
		return parsedKey{name: pathName, guard: true}, nil
	}

	typeInID := typeNone
	if id != "" {
		typeInID = typeOfID(id)
	}
	name := l.nameOfStoredRecord(pathName, id, &stored)
	if name == "" {
		return parsedKey{}, errNoName
	}
	records, n, err := stored.records(name, typeInID)
	if err != nil {
		return parsedKey{}, err
	}

	ttl := cmp.Or(stored.TTL, serverTTL)
	parsed := parsedKey{name: name, n: n}
	for i, rec := range records[:n] {
		it := item{value: rec.value, modRevision: modRevision, ttl: ttl, typ: rec.typ, form: equivalent}
		isOurs := false
		mayBeOurs := n == 1 && l.isOurPath(pathName, name, it.typ) // we never write two records into one key
		if mayBeOurs {
			it.hash, isOurs = parseOurID(id, it.typ)
		}
		if isOurs {
			if l.isStoredAsWeWouldWrite(name, &it, &stored) {
				it.form = exact
			}
		} else {
			it.foreignKey = key
		}
		if leased || !stored.isAnswered(it.typ) {
			it.form = unreliable
		}
		parsed.items[i] = it
	}
	return parsed, nil
}

// isOurPath reports whether this backend would store a record of that name and type at pathName.
func (l layout) isOurPath(pathName, name string, t rrType) bool {
	if name == l.zone && t.isAddress() {
		return strings.HasPrefix(pathName, "apex.dns.")
	}
	return pathName == name
}

// isStoredAsWeWouldWrite reports whether the stored value of a key is exactly what this backend would write for the item.
func (l layout) isStoredAsWeWouldWrite(name string, it *item, stored *service) bool {
	want, err := l.service(name, it.typ, it.value, stored.TTL)
	return err == nil && *stored == want
}

// parseOurID returns the hash in an ID such as $a-4jq2m0c8vt. ok is false if we would not write such an ID for the type.
func parseOurID(id string, t rrType) (h valueHash, ok bool) {
	if t == typePTR {
		return h, id == "" // our PTR keys have no ID, because CoreDNS finds them only at the exact path
	}
	typeAndHash, hasMark := strings.CutPrefix(id, idMark)
	hashText, hasType := strings.CutPrefix(typeAndHash, t.idPrefix())
	if !hasMark || !hasType || len(hashText) != len(h) {
		return h, false
	}
	copy(h[:], hashText)
	return h, true
}

// nameOfStoredRecord returns the name of the record that is stored at a path name, or "" if it is not in the zone.
func (l layout) nameOfStoredRecord(pathName, id string, stored *service) string {
	name := pathName
	if id == "" {
		// Other programs add labels instead of an ID, as in 0badcafe.www.example.org. TargetStrip is the number of these labels.
		for range stored.TargetStrip {
			dot := strings.IndexByte(name, '.')
			if dot < 0 {
				return ""
			}
			name = name[dot+1:]
		}
		name = l.recordName(name) // turns the label for wildcards into *
	}
	if stored.Host != "" && l.isApexPath(name, id, stored) {
		return l.zone
	}
	if !backend.InZone(name, l.zone) {
		return ""
	}
	return name
}

// isApexPath reports whether a name from a key's path stands for the zone's apex. It is apex.dns, or one label below that if the key has
// neither an ID nor targetstrip, as in x1.apex.dns.example.org.
func (l layout) isApexPath(name, id string, stored *service) bool {
	prefix, found := strings.CutSuffix(name, l.zone)
	switch {
	case !found:
		return false
	case prefix == "apex.dns.":
		return true
	case id != "" || stored.TargetStrip != 0:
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
