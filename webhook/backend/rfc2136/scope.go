package rfc2136

import (
	"slices"
	"strings"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

// scope defines which records of a zone are read and written.
type scope struct {
	types []uint16 // types that can be written, sorted by name
	whole bool     // includes the SOA, the apex NS records and names with any bytes
}

// recordScope is the scope for publishing names in a zone that is managed elsewhere.
func recordScope() *scope {
	return &scope{types: []uint16{
		dns.TypeA, dns.TypeAAAA, dns.TypeCNAME, dns.TypeMX, dns.TypeNAPTR, dns.TypeNS, dns.TypePTR, dns.TypeSRV, dns.TypeTXT,
	}}
}

// wants reports whether the record is in the scope. With recordScope, its type must be in Limits, backend.Name must accept its name, and
// it must not be an NS record at the zone's apex.
func (sc *scope) wants(zone string, r *record.Record) bool {
	if !backend.InZone(r.Name, zone) {
		return false
	}
	if sc.whole {
		return !madeByServer(r.Type)
	}
	return record.HasText(r.Type) && r.IsPlain() && !isApexNS(zone, r.Name, r.Type)
}

// zoneScope is the scope for managing whole zones.
func zoneScope() *scope {
	sc := &scope{whole: true}
	for t := range dns.TypeToString {
		if t != dns.TypeSOA && !madeByServer(t) {
			sc.types = append(sc.types, t)
		}
	}
	slices.SortFunc(sc.types, func(a, b uint16) int { return strings.Compare(record.TypeName(a), record.TypeName(b)) })
	return sc
}

// isApexNS reports whether an RRset is the NS RRset at the zone's apex.
func isApexNS(zone, name string, t uint16) bool { return t == dns.TypeNS && name == zone }

// madeByServer reports whether servers create records of the type themselves, or the type cannot be in a zone.
func madeByServer(t uint16) bool {
	const bindPrivate = 65534 // BIND stores the progress of signing in this type
	switch t {
	case dns.TypeRRSIG, dns.TypeNSEC, dns.TypeNSEC3, dns.TypeNSEC3PARAM, dns.TypeDNSKEY, dns.TypeCDS, dns.TypeCDNSKEY,
		dns.TypeSIG, dns.TypeNXT, bindPrivate, dns.TypeNone, dns.TypeOPT, dns.TypeReserved:
		return true
	}
	return 128 <= t && t <= 255 // query types and meta types (RFC 6895 §3.1)
}
