package etcd

import (
	"crypto/sha256"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Each record has one key. The path consists of the labels of its name in reverse order, followed by an ID:
//
//	/skydns/org/example/www/$a-4jq2m0c8vt       www.example.org A
//	/skydns/org/example/dns/apex/$a-0f8k2m1s7a  example.org A, where CoreDNS expects the apex addresses
//	/skydns/org/example/apps/$                  the guard of apps.example.org
//	/skydns/org/example/apps/_wildcard/$a-…     *.apps.example.org A, if wildcardLabel is _wildcard
//	/skydns/arpa/in-addr/192/0/2/1              1.2.0.192.in-addr.arpa PTR, which CoreDNS only finds at the exact key
//
// An ID consists of the type and a hash of the value. Writing a value twice therefore writes the same key, and different values have
// different keys. No label begins with the ID's first byte, so IDs and names cannot be confused. This byte sorts before letters, digits
// and "-", so the keys of a name are before those of the names below it. The order matters: CoreDNS also reads the keys of
// subdomains, and filters them by the field "group" of the first entry, which must therefore belong to the queried name.
const (
	idMark   = "$"
	idEnd    = "%" // the byte after idMark: IDs are the keys from "$" up to here
	apexPath = "/dns/apex"
)

// layout defines the keys of one zone.
type layout struct {
	prefix string // "/skydns"
	zone   string // canonical

	// wildcard is the label that represents the asterisk of *.example.org in keys, because CoreDNS treats an asterisk as a query for all
	// names. If it is empty, wildcards are not supported.
	wildcard string
}

// path returns the path of a name: "/skydns/org/example/www".
func (l layout) path(name string) string { return string(l.appendPath(make([]byte, 0, 128), name)) }

// appendPath appends the prefix, and then the labels of the name from the last to the first.
func (l layout) appendPath(dst []byte, name string) []byte {
	dst = append(dst, l.prefix...)
	for end := len(name); end > 0; {
		start := lastPartStart(name[:end], '.')
		dst = append(dst, '/')
		label := name[start:end]
		isWildcard := start == 0 && label == "*"
		if isWildcard && l.wildcard != "" {
			return append(dst, l.wildcard...)
		}
		dst = append(dst, label...)
		end = start - 1
	}
	return dst
}

// lastPartStart returns the index after the last separator, or 0 if there is none.
func lastPartStart(s string, separator byte) int {
	if i := strings.LastIndexByte(s, separator); i >= 0 {
		return i + 1
	}
	return 0
}

// span is a range of keys that includes first and excludes end.
type span struct{ first, end string }

// zoneSpan returns the range of all keys below the zone's name.
func (l layout) zoneSpan() span {
	p := l.path(l.zone)
	return span{p + "/", p + "0"} // "0" is the byte after "/"
}

// idSpan returns the range of our keys directly below a path, without the guard. Their IDs continue with a letter after idMark.
func idSpan(path string) span { return span{path + "/" + idMark + "a", path + "/" + idEnd} }

// dir returns the path below which the keys of a name's records of type t are stored.
func (l layout) dir(name string, t rrType) string {
	if name == l.zone && t.isAddress() {
		return l.path(name) + apexPath
	}
	return l.path(name)
}

// keyOf returns the key for a value with that hash.
func (l layout) keyOf(name string, t rrType, h valueHash) string {
	if t == typePTR {
		return l.path(name)
	}
	return l.dir(name, t) + "/" + idMark + t.idPrefix() + string(h[:])
}

// guardKey returns the key of the name's guard, which keeps CoreDNS from answering for the name with the records below it.
func (l layout) guardKey(name string) string { return l.path(name) + "/" + idMark }

// valueHash is the hash in an ID: 50 bits, as digits and letters.
type valueHash [10]byte

func hash(t rrType, value string) valueHash {
	const digits = "0123456789abcdefghijklmnopqrstuv"
	var buf [256]byte
	text := append(buf[:0], t.String()...)
	text = append(text, ' ')
	text = append(text, value...)
	sum := sha256.Sum256(text)

	var h valueHash
	for i := range h {
		h[i] = digits[int(sum[i])%len(digits)]
	}
	return h
}

// stripCount returns how many labels of a key's path do not belong to the name, for the field targetstrip.
func (l layout) stripCount(name string, t rrType) int {
	switch {
	case t == typePTR:
		return 0
	case name == l.zone && t.isAddress():
		return 3 // apexPath and the ID
	}
	return 1 // the ID
}

// forEachParent calls f with every name above the record, up to the zone's apex. Each of these names needs a guard.
func (l layout) forEachParent(name string, t rrType, f func(above string)) {
	if name == l.zone {
		if t.isAddress() { // stored at apex.dns.<zone>
			f("dns." + l.zone)
			f(l.zone)
		}
		return
	}
	for name != l.zone {
		name = name[strings.IndexByte(name, '.')+1:]
		f(name)
	}
}

// parseKey splits a key below the zone into the name and the ID, which is "" for a key without one. ok is false if CoreDNS cannot be
// queried for the path.
func (l layout) parseKey(key string) (name, id string, ok bool) {
	path, ok := strings.CutPrefix(key, l.prefix+"/")
	if !ok {
		return "", "", false
	}
	path, id = cutID(path)
	pathName, ok := nameOfPath(path)
	if !ok {
		return "", "", false
	}
	name = l.recordName(pathName)
	return name, id, backend.InZone(name, l.zone)
}

// cutID splits "org/example/$a-4jq2m0c8vt" into "org/example" and the ID. A path without an ID is returned unchanged.
func cutID(path string) (dir, id string) {
	start := lastPartStart(path, '/')
	if !strings.HasPrefix(path[start:], idMark) {
		return path, ""
	}
	return strings.TrimSuffix(path[:start], "/"), path[start:]
}

// nameOfPath converts "org/example/www" to "www.example.org". ok is false if the path or one of its segments is empty.
func nameOfPath(path string) (name string, ok bool) {
	b := make([]byte, 0, 64)
	for end := len(path); end >= 0; {
		start := lastPartStart(path[:end], '/')
		segment := path[start:end]
		if segment == "" {
			return "", false
		}
		if len(b) > 0 {
			b = append(b, '.')
		}
		b = append(b, segment...)
		end = start - 1
	}
	return string(b), true
}

// recordName is the inverse of pathName: it replaces the wildcard label by an asterisk.
func (l layout) recordName(pathName string) string {
	if rest, found := strings.CutPrefix(pathName, l.wildcard+"."); found && l.wildcard != "" && backend.InZone(rest, l.zone) {
		return "*." + rest
	}
	return pathName
}

// pathName returns the name as in its path, with the wildcard label instead of an asterisk.
func (l layout) pathName(name string) string {
	if rest, found := strings.CutPrefix(name, "*."); found && l.wildcard != "" {
		return l.wildcard + "." + rest
	}
	return name
}

// isReverse reports whether the name is in a zone for reverse lookups, where the field "host" of an etcd entry is a PTR record's value.
func isReverse(name string) bool {
	return backend.InZone(name, "in-addr.arpa") || backend.InZone(name, "ip6.arpa")
}
