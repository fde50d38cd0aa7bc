// Package record converts between the canonical text of package backend and the names and records of github.com/miekg/dns.
package record

import (
	"bytes"
	"strconv"
	"strings"

	"github.com/miekg/dns"
)

// Record is a resource record whose data is decoded on demand. It is valid as long as the bytes from which it was read.
type Record struct {
	Name        string // canonical text
	Type, Class uint16
	TTL         uint32

	msg []byte // the message up to the end of the data, whose compressed names refer to it
	off int    // where the data begins
}

// Of returns a record that has only a type and uncompressed data.
func Of(t uint16, data []byte) *Record { return &Record{Type: t, msg: data} }

// IsPlain reports whether the name has only bytes that backend.Name accepts.
func (r *Record) IsPlain() bool { return !strings.Contains(r.Name, `\`) }

func (r *Record) data() []byte { return r.msg[r.off:] }

// unpack decodes the data. It returns nil if the data is invalid for the type.
func (r *Record) unpack() dns.RR {
	head := dns.RR_Header{Name: ".", Rrtype: r.Type, Class: dns.ClassINET, Rdlength: uint16(len(r.data()))}
	rr, end, err := dns.UnpackRRWithHeader(head, r.msg, r.off)
	if err != nil || end != len(r.msg) || head.Rdlength == 0 {
		return nil
	}
	return rr
}

// Unusual returns a copy of the received data if Data cannot rebuild it from the record's value, otherwise nil. For example, the TXT
// data "a" "b" has the value ab, which would be written as one string. In types without our own text format, names lose their upper case.
func (r *Record) Unusual() []byte {
	if !HasText(r.Type) {
		if other := r.readOther(); !bytes.Equal(other.raw, other.data) {
			return bytes.Clone(other.raw)
		}
	} else if r.Type == dns.TypeTXT && !isUsualSplit(r.data()) {
		return bytes.Clone(r.data())
	}
	return nil
}

// SOA decodes an SOA record.
func (r *Record) SOA() (*dns.SOA, error) {
	soa, ok := r.unpack().(*dns.SOA)
	// The library accepts data that ends after any field, so the bytes behind the two names are counted.
	const numbersLen = 5 * 4
	_, off, _ := dns.UnpackDomainName(r.msg, r.off)
	_, off, _ = dns.UnpackDomainName(r.msg, off)
	if !ok || len(r.msg)-off != numbersLen {
		return nil, errData(dns.TypeSOA)
	}
	return soa, nil
}

// TypeName returns the type's mnemonic, or "TYPE123" (RFC 3597 §5).
func TypeName(t uint16) string { return dns.Type(t).String() }

// TypeOf returns the type with this mnemonic. ok is false if there is none.
func TypeOf(mnemonic string) (t uint16, ok bool) {
	if t, ok := dns.StringToType[mnemonic]; ok {
		return t, true
	}
	n, err := strconv.ParseUint(strings.TrimPrefix(mnemonic, "TYPE"), 10, 16)
	return uint16(n), err == nil && TypeName(uint16(n)) == mnemonic
}

// HasText reports whether values of the type have the form of backend.Canonical. Values of other types have the form that Text returns.
func HasText(t uint16) bool {
	switch t {
	case dns.TypeA, dns.TypeAAAA, dns.TypeTXT, dns.TypeCNAME, dns.TypeMX, dns.TypeNS, dns.TypePTR, dns.TypeSRV, dns.TypeNAPTR:
		return true
	}
	return false
}
