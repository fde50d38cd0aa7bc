package backendtest

import (
	"fmt"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// record is an RRset in the notation of the tests: names are relative to the zone as in a zone file, "@" is the
// zone itself, and a trailing dot makes a name absolute.
type record struct {
	label      string
	typ        string
	values     []string
	ttl        time.Duration
	unit       string // the relative name for Change.Unit
	nameLength int    // when not 0, labels are put before the name until it has this many bytes
	setID      string
	attrs      map[string]string
}

func a(label string, v ...string) record    { return record{label: label, typ: "A", values: v} }
func aaaa(label string, v ...string) record { return record{label: label, typ: "AAAA", values: v} }
func cname(label, target string) record {
	return record{label: label, typ: "CNAME", values: []string{target}}
}
func txt(label string, v ...string) record   { return record{label: label, typ: "TXT", values: v} }
func mx(label string, v ...string) record    { return record{label: label, typ: "MX", values: v} }
func srv(label string, v ...string) record   { return record{label: label, typ: "SRV", values: v} }
func ns(label string, v ...string) record    { return record{label: label, typ: "NS", values: v} }
func ptr(label string, v ...string) record   { return record{label: label, typ: "PTR", values: v} }
func naptr(label string, v ...string) record { return record{label: label, typ: "NAPTR", values: v} }

// owner returns the ownership record that external-dns writes beside a record: "a-www" for the A of "www".
func owner(label, typ string) record {
	return txt(strings.ToLower(typ)+"-"+label,
		`"heritage=external-dns,external-dns/owner=hub,external-dns/resource=ingress/shop/`+strings.ReplaceAll(label, "*", "any")+`"`).in(label)
}

func (r record) in(unit string) record            { r.unit = unit; return r }
func (r record) seconds(n int) record             { r.ttl = time.Duration(n) * time.Second; return r }
func (r record) longName(bytes int) record        { r.nameLength = bytes; return r }
func (r record) set(id string) record             { r.setID = id; return r }
func (r record) attr(name, value string) record   { r.attrs = map[string]string{name: value}; return r }
func (r record) withTTL(ttl time.Duration) record { r.ttl = ttl; return r }

// absolute resolves a name that is relative to the zone.
func absolute(name, zone string) string {
	switch {
	case name == ".":
		return name
	case name == "@":
		return zone
	case strings.HasSuffix(name, "."):
		return strings.TrimSuffix(name, ".")
	}
	return name + "." + zone
}

// rrset returns the record as the webhook would pass it to the backend: in canonical form and with a clamped TTL.
func (r record) rrset(zone string, l backend.Limits) (set backend.RRset, unit string, err error) {
	name := padName(absolute(r.label, zone), r.nameLength)
	values := make([]string, len(r.values))
	for i, v := range r.values {
		values[i] = withAbsoluteHost(r.typ, v, zone)
	}

	set, err = backend.Canonical(backend.RRset{
		Key: backend.Key{Name: name, Type: r.typ, SetID: r.setID}, TTL: l.Clamp(r.ttl), Values: values, Attrs: r.attrs,
	})
	if err != nil {
		return set, "", fmt.Errorf("the suite has an invalid record: %w", err)
	}
	unit = set.Name
	if r.unit != "" {
		unit = absolute(r.unit, zone)
	}
	return set, unit, nil
}

// padName puts labels before a name until it has at least length bytes.
func padName(name string, length int) string {
	const longestLabel = 63
	for len(name) < length {
		room := length - len(name) - len(".")
		labelLength := min(room, longestLabel)
		if room-labelLength == 1 {
			labelLength-- // leaves two bytes instead of one, because the next label also needs a dot
		}
		name = strings.Repeat("x", labelLength) + "." + name
	}
	return name
}

// withAbsoluteHost resolves the host name at the end of a value, as in "10 mail", if the record type has one.
func withAbsoluteHost(typ, value, zone string) string {
	switch typ {
	case "CNAME", "NS", "PTR", "MX", "SRV", "NAPTR":
		fields := strings.Split(value, " ")
		last := len(fields) - 1
		fields[last] = absolute(fields[last], zone)
		return strings.Join(fields, " ")
	default:
		return value
	}
}

// addresses returns n distinct IPv4 addresses out of 10.0.0.0/8.
func addresses(n int) []string {
	out := make([]string, n)
	for i := range out {
		out[i] = fmt.Sprintf("10.%d.%d.%d", i>>16, i>>8&255, i&255)
	}
	return out
}
