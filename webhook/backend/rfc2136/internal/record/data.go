package record

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/miekg/dns"
)

// maxString is the maximum length of one string of a TXT record. Each string follows a byte with its length.
const maxString = 255

// How many numbers precede the name in a record's data.
const (
	mxNumbers  = 1 // preference
	srvNumbers = 3 // priority, weight and port
)

// Data returns a record's uncompressed data in wire format. value has the form of backend.Canonical, or the form of Text for types that
// Canonical does not support. A TXT value is split into strings of 255 bytes.
func Data(t uint16, value string) ([]byte, error) {
	switch t {
	case dns.TypeA, dns.TypeAAAA:
		addr, err := netip.ParseAddr(value)
		if err != nil || addr.Is4() != (t == dns.TypeA) || addr.Zone() != "" {
			return nil, fmt.Errorf("%q is not an %s value", value, dns.Type(t))
		}
		return addr.AsSlice(), nil
	case dns.TypeCNAME, dns.TypeNS, dns.TypePTR:
		return appendName(nil, value)
	case dns.TypeMX:
		return numbersAndName(t, value, mxNumbers)
	case dns.TypeSRV:
		return numbersAndName(t, value, srvNumbers)
	case dns.TypeTXT:
		var b []byte
		for len(value) > maxString {
			b = append(append(b, maxString), value[:maxString]...)
			value = value[maxString:]
		}
		return append(append(b, byte(len(value))), value...), nil
	case dns.TypeNAPTR:
		return otherTypeData(t, dns.Fqdn(value)) // the replacement name is absolute
	}
	return otherTypeData(t, value)
}

func numbersAndName(t uint16, value string, numbers int) (b []byte, _ error) {
	rest := value
	for range numbers {
		var field string
		field, rest, _ = strings.Cut(rest, " ")
		n, err := strconv.ParseUint(field, 10, 16)
		if err != nil {
			return nil, fmt.Errorf("%q is not an %s value: %q is not a number from 0 to 65535", value, dns.Type(t), field)
		}
		b = binary.BigEndian.AppendUint16(b, uint16(n))
	}
	return appendName(b, rest)
}

// Value returns the record's value in the form of backend.Canonical or Text. Names may contain escape sequences.
func (r *Record) Value() (string, error) {
	switch {
	case r.Type == dns.TypeA, r.Type == dns.TypeAAAA:
		if addr, ok := netip.AddrFromSlice(r.data()); ok && addr.Is4() == (r.Type == dns.TypeA) {
			return addr.String(), nil
		}
		return "", errData(r.Type)
	case r.Type == dns.TypeTXT: // the library would escape the strings
		return joinStrings(r.data())
	case !HasText(r.Type):
		return r.readOther().text, nil
	}

	var fields, host string
	switch rr := r.unpack().(type) {
	case *dns.CNAME:
		host = rr.Target
	case *dns.NS:
		host = rr.Ns
	case *dns.PTR:
		host = rr.Ptr
	case *dns.MX:
		fields, host = fmt.Sprintf("%d ", rr.Preference), rr.Mx
	case *dns.SRV:
		fields, host = fmt.Sprintf("%d %d %d ", rr.Priority, rr.Weight, rr.Port), rr.Target
	case *dns.NAPTR:
		if rr.Replacement != "" {
			return naptrValue(rr), nil
		}
	}
	if host == "" { // the library accepts data that ends after any field
		return "", errData(r.Type)
	}
	return fields + Name(host), nil
}

func naptrValue(rr *dns.NAPTR) string {
	rr.Replacement = dns.CanonicalName(rr.Replacement)
	text := strings.TrimPrefix(rr.String(), rr.Hdr.String())
	if rr.Replacement == "." {
		return text
	}
	return strings.TrimSuffix(text, ".")
}

func errData(t uint16) error { return fmt.Errorf("malformed data of a record of type %s", dns.Type(t)) }

// joinStrings joins the strings of a TXT record.
func joinStrings(data []byte) (string, error) {
	var text strings.Builder
	for len(data) > 0 && int(data[0]) < len(data) {
		end := 1 + int(data[0])
		text.Write(data[1:end])
		if data = data[end:]; len(data) == 0 {
			return text.String(), nil
		}
	}
	return "", errData(dns.TypeTXT)
}

// isUsualSplit reports whether a TXT record is split into strings as Data would split it.
func isUsualSplit(data []byte) bool {
	first := true
	for len(data) > 1+maxString && data[0] == maxString {
		data = data[1+maxString:]
		first = false
	}
	if len(data) == 0 {
		return false
	}
	length := int(data[0])
	isLast := len(data) == 1+length
	isRedundant := length == 0 && !first
	return isLast && !isRedundant
}
