package wire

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
	noNumbers  = 0
	mxNumbers  = 1 // preference
	srvNumbers = 3 // priority, weight and port
)

// AppendData appends a record's data in wire format, without its length. value has the form of backend.Canonical, or the form of Text for
// types that Canonical does not support. A TXT value is split into strings of 255 bytes. Names are not compressed, because servers differ
// in the types for which they permit compression, and compressed data cannot be compared.
func AppendData(b []byte, t Type, value string) ([]byte, error) {
	switch t {
	case A, AAAA:
		addr, err := netip.ParseAddr(value)
		addrType := AAAA
		if addr.Is4() {
			addrType = A
		}
		if err != nil || addrType != t || addr.Zone() != "" {
			return nil, fmt.Errorf("%q is not an %s value", value, t)
		}
		return append(b, addr.AsSlice()...), nil
	case CNAME, NS, PTR:
		return AppendName(b, value)
	case MX:
		return appendNumbersAndName(b, t, value, mxNumbers)
	case SRV:
		return appendNumbersAndName(b, t, value, srvNumbers)
	case TXT:
		for len(value) > maxString {
			b = append(b, maxString)
			b = append(b, value[:maxString]...)
			value = value[maxString:]
		}
		b = append(b, byte(len(value)))
		return append(b, value...), nil
	case NAPTR:
		return appendOtherData(b, t, dns.Fqdn(value)) // the replacement name is absolute
	}
	return appendOtherData(b, t, value)
}

func appendNumbersAndName(b []byte, t Type, value string, numbers int) ([]byte, error) {
	rest := value
	for range numbers {
		var field string
		field, rest, _ = strings.Cut(rest, " ")
		n, err := strconv.ParseUint(field, 10, 16)
		if err != nil {
			return nil, fmt.Errorf("%q is not an %s value: %q is not a number from 0 to 65535", value, t, field)
		}
		b = binary.BigEndian.AppendUint16(b, uint16(n))
	}
	return AppendName(b, rest)
}

// appendDataText appends the canonical text of the record data msg[off:end].
func appendDataText(b, msg []byte, off, end int, t Type) ([]byte, error) {
	data := msg[off:end]
	switch t {
	case A:
		if len(data) != 4 {
			return nil, errData(t)
		}
		return netip.AddrFrom4([4]byte(data)).AppendTo(b), nil
	case AAAA:
		if len(data) != 16 {
			return nil, errData(t)
		}
		return netip.AddrFrom16([16]byte(data)).AppendTo(b), nil
	case TXT:
		return appendText(b, data)
	case CNAME, NS, PTR:
		return appendNumbersAndNameText(b, msg[:end], off, t, noNumbers)
	case MX:
		return appendNumbersAndNameText(b, msg[:end], off, t, mxNumbers)
	case SRV:
		return appendNumbersAndNameText(b, msg[:end], off, t, srvNumbers)
	case NAPTR:
		r, ok := unpack(t, msg, off, end).(*dns.NAPTR)
		if !ok || r.Replacement == "" {
			return nil, errData(t)
		}
		r.Replacement = dns.CanonicalName(r.Replacement)
		text := strings.TrimPrefix(r.String(), r.Hdr.String())
		if r.Replacement != "." {
			text = strings.TrimSuffix(text, ".")
		}
		return append(b, text...), nil
	}
	return append(b, readOther(t, msg, off, end).text...), nil
}

func errData(t Type) error { return fmt.Errorf("malformed data of a record of type %s", t) }

// appendNumbersAndNameText appends the text of the data msg[off:], which consists of 16-bit numbers and a name.
func appendNumbersAndNameText(b, msg []byte, off int, t Type, numbers int) ([]byte, error) {
	if off+2*numbers > len(msg) {
		return nil, errData(t)
	}
	for range numbers {
		number := binary.BigEndian.Uint16(msg[off:])
		b = strconv.AppendUint(b, uint64(number), 10)
		b = append(b, ' ')
		off += 2
	}
	b, next, _, err := appendNameText(b, msg, off)
	if err != nil {
		return nil, err
	}
	if next != len(msg) {
		return nil, errData(t)
	}
	return b, nil
}

// appendText joins the strings of a TXT record.
func appendText(b, data []byte) ([]byte, error) {
	if len(data) == 0 {
		return nil, errData(TXT)
	}
	for len(data) > 0 {
		n := int(data[0])
		if 1+n > len(data) {
			return nil, errData(TXT)
		}
		b = append(b, data[1:1+n]...)
		data = data[1+n:]
	}
	return b, nil
}

// isUsualSplit reports whether a TXT record is split into strings as AppendData would split it.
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
