package rfc2136

import (
	"slices"
	"strings"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/wire"
)

// scope defines which records of a zone are read and written.
type scope struct {
	types []wire.Type // types that can be written, sorted by name
	whole bool        // includes the SOA, the apex NS records and names with any bytes
}

// recordScope is the scope for publishing names in a zone that is managed elsewhere.
func recordScope() *scope {
	return &scope{types: []wire.Type{wire.A, wire.AAAA, wire.CNAME, wire.MX, wire.NAPTR, wire.NS, wire.PTR, wire.SRV, wire.TXT}}
}

// wants reports whether the record is in the scope. With recordScope, its type must be in Limits, backend.Name must accept its name, and
// it must not be an NS record at the zone's apex.
func (sc *scope) wants(zone string, r *wire.Record) bool {
	if !backend.InZone(r.Name, zone) {
		return false
	}
	if sc.whole {
		return !madeByServer(r.Type)
	}
	return r.Type.HasText() && r.Plain && !isApexNS(zone, r.Name, r.Type)
}

// zoneScope is the scope for managing whole zones.
func zoneScope() *scope {
	sc := &scope{whole: true}
	for t := range dns.TypeToString {
		if t := wire.Type(t); t != wire.SOA && !madeByServer(t) {
			sc.types = append(sc.types, t)
		}
	}
	slices.SortFunc(sc.types, func(a, b wire.Type) int { return strings.Compare(a.String(), b.String()) })
	return sc
}

// isApexNS reports whether an RRset is the NS RRset at the zone's apex.
func isApexNS(zone, name string, t wire.Type) bool { return t == wire.NS && name == zone }

// madeByServer reports whether servers create records of the type themselves, or the type cannot be in a zone.
func madeByServer(t wire.Type) bool {
	const bindPrivate = 65534 // BIND stores the progress of signing in this type
	switch uint16(t) {
	case dns.TypeRRSIG, dns.TypeNSEC, dns.TypeNSEC3, dns.TypeNSEC3PARAM, dns.TypeDNSKEY, dns.TypeCDS, dns.TypeCDNSKEY,
		dns.TypeSIG, dns.TypeNXT, bindPrivate, dns.TypeNone, dns.TypeOPT, dns.TypeReserved:
		return true
	}
	return 128 <= t && t <= 255 // query types and meta types (RFC 6895 §3.1)
}
