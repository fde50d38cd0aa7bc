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

// isForeign reports whether another program wrote the item's key.
func (it *item) isForeign() bool { return it.key != "" }

func (l layout) keyOfItem(name string, it *item) string {
	if it.isForeign() {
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
//
// The key /skydns/org/example/www/$a-4jq2m0c8vt has the path name www.example.org and the ID $a-4jq2m0c8vt. Keys of other programs have no
// ID, and their path name can have more labels than the name of their record.
func (l layout) read(key string, value []byte, modRevision int64, leased bool) (parsedKey, error) {
	pathName, id, ok := l.parseKey(key)
	if !ok || !isCanonicalName(pathName) {
		return parsedKey{}, errNoName
	}
	s, err := decode(value)
	if err != nil {
		return parsedKey{}, err
	}
	if isGuard := id == idMark; isGuard {
		return parsedKey{name: pathName, guard: true}, nil
	}

	typeInID := typeNone
	if id != "" {
		typeInID = typeOfID(id)
	}
	name := l.owner(pathName, id, &s)
	if name == "" {
		return parsedKey{}, errNoName
	}
	records, n, err := s.records(name, typeInID)
	if err != nil {
		return parsedKey{}, err
	}

	ttl := cmp.Or(s.TTL, serverTTL)
	parsed := parsedKey{name: name, n: n}
	for i, rec := range records[:n] {
		it := item{value: rec.value, key: key, modRevision: modRevision, ttl: ttl, typ: rec.typ}
		mayBeOurs := n == 1 && l.isOurPath(pathName, name, it.typ) // we never write two records into one key
		if mayBeOurs {
			l.markIfOurs(&it, name, id, &s)
		}
		if leased || !s.isAnswered(it.typ) {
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

// markIfOurs marks the item as ours if its key has one of our IDs, and as exact if the stored value is also what we would write.
func (l layout) markIfOurs(it *item, name, id string, stored *service) {
	h, ok := parseOurID(id, it.typ)
	if !ok {
		return
	}
	it.hash = h
	it.key = "" // our own keys are not stored, because keyOfItem can derive them
	want, err := l.service(name, it.typ, it.value, stored.TTL)
	if err == nil && *stored == want {
		it.form = exact
	}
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

// owner returns the name of the record at a path name, or "" if it is not in the zone. Addresses below apex.dns belong to the zone's apex.
func (l layout) owner(pathName, id string, s *service) string {
	name := pathName
	if id == "" {
		// Other programs add labels instead of an ID, as in 0badcafe.www.example.org. TargetStrip is the number of these labels.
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
