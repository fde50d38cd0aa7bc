package record

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"reflect"
	"strconv"
	"strings"

	"github.com/miekg/dns"
)

// Types without our own text format are parsed and formatted by github.com/miekg/dns, because zones have few of them. If the library's
// text would not result in the same data again, the format of RFC 3597 §5 is used. So all record data can be written as text and
// parsed again without loss.

// genericPrefix is the prefix of the text format for any type (RFC 3597 §5).
const genericPrefix = `\#`

// Text returns the canonical text of a record's data, or an error if the data is invalid for the type.
func Text(t uint16, data []byte) (string, error) {
	r := Of(t, data)
	if isKnownType := dns.TypeToRR[t] != nil; isKnownType && !HasText(t) && r.readOther().malformed {
		return "", errData(t)
	}
	return r.Value()
}

// otherTypeData encodes a text in the library's format or in that of RFC 3597.
func otherTypeData(t uint16, value string) ([]byte, error) {
	if strings.HasPrefix(strings.TrimSpace(value), genericPrefix) {
		return genericData(t, value)
	}
	rr, err := parseOther(t, value)
	if err != nil {
		return nil, err
	}
	lowerNames(reflect.ValueOf(rr).Elem())
	data, err := pack(rr)
	if err != nil || len(data) == 0 {
		return nil, fmt.Errorf("%q is not a value of type %s", value, dns.Type(t))
	}
	return data, nil
}

func parseOther(t uint16, value string) (dns.RR, error) {
	if strings.ContainsAny(value, "\n\r") {
		return nil, fmt.Errorf("%q is not a value of type %s: must be one line", value, dns.Type(t))
	}
	line := ". 0 IN " + TypeName(t) + " " + value
	const noOrigin, rootOrigin = "", "."
	rr, err := parseLine(line, noOrigin)
	if err != nil {
		// A name may lack its final dot. The root as origin completes it, but would also turn "@" into the root.
		if strings.Contains(" "+value+" ", " @ ") {
			return nil, fmt.Errorf("%q is not a value of type %s: must have complete names instead of @", value, dns.Type(t))
		}
		rr, err = parseLine(line, rootOrigin)
	}
	if err != nil {
		return nil, fmt.Errorf("%q is not a value of type %s: %w", value, dns.Type(t), err)
	}
	if n := minFields(t); rr == nil || len(strings.Fields(value)) < n {
		return nil, fmt.Errorf("%q is not a value of type %s: must have at least %d fields", value, dns.Type(t), max(n, 1))
	}
	return rr, nil
}

// minFields returns the minimum number of fields of types without optional fields. The library interprets missing fields at the end as
// zero or empty.
func minFields(t uint16) int {
	switch t {
	case dns.TypeSOA:
		return 7
	case dns.TypeTLSA, dns.TypeSMIMEA, dns.TypeDS, dns.TypeCERT:
		return 4
	case dns.TypeSSHFP, dns.TypeCAA, dns.TypeURI:
		return 3
	case dns.TypeSVCB, dns.TypeHTTPS, dns.TypeHINFO, dns.TypeRP, dns.TypeAFSDB, dns.TypeKX:
		return 2
	}
	return 0
}

func parseLine(line, origin string) (dns.RR, error) {
	p := dns.NewZoneParser(strings.NewReader(line+"\n"), origin, "")
	rr, _ := p.Next()
	return rr, p.Err()
}

func genericData(t uint16, value string) ([]byte, error) {
	fields := strings.Fields(value)
	if len(fields) > 1 && fields[0] == genericPrefix {
		data, err := hex.DecodeString(strings.Join(fields[2:], ""))
		length, lengthErr := strconv.ParseUint(fields[1], 10, 16)
		hasStatedLength := lengthErr == nil && len(data) == int(length)
		if err == nil && hasStatedLength {
			return data, nil
		}
	}
	return nil, fmt.Errorf(`%q is not a value of type %s: must be \# <length> <hexadecimal digits>`, value, dns.Type(t))
}

// otherData is the data of a record whose type has no text format of our own.
type otherData struct {
	text      string
	data      []byte // the wire format of text, with names in lower case
	raw       []byte // the received data, uncompressed
	malformed bool   // invalid for the type
}

// readOther reads the record's data. The text is the library's if that encodes to the same data again, otherwise generic.
func (r *Record) readOther() otherData {
	other := r.readWithLibrary()
	encoded, err := otherTypeData(r.Type, other.text)
	if isLossless := err == nil && bytes.Equal(encoded, other.data); !isLossless {
		other.text = strings.TrimSpace(fmt.Sprintf("%s %d %x", genericPrefix, len(other.data), other.data))
	}
	return other
}

// readWithLibrary reads the record's data. If the library cannot parse or reproduce it, the result has the received bytes and no text.
func (r *Record) readWithLibrary() otherData {
	received := r.data()
	rr := r.unpack()
	if rr == nil {
		return otherData{raw: received, data: received, malformed: true}
	}
	lacksLastField := strings.HasSuffix(rr.String(), " ")
	uncompressed, err := pack(rr)
	isReproduced := bytes.Equal(uncompressed, received) || mayBeCompressed(r.Type) // compressed data cannot be compared
	if err != nil || !isReproduced {
		return otherData{raw: received, data: received, malformed: lacksLastField}
	}

	lowerNames(reflect.ValueOf(rr).Elem())
	lowered, err := pack(rr)
	if err != nil {
		lowered = uncompressed
	}
	text := strings.TrimPrefix(rr.String(), rr.Header().String())
	return otherData{text: text, raw: uncompressed, data: lowered, malformed: lacksLastField}
}

// mayBeCompressed reports whether names in the data of a type may be compressed (RFC 3597 §4).
func mayBeCompressed(t uint16) bool {
	switch t {
	case dns.TypeSOA, dns.TypeMB, dns.TypeMG, dns.TypeMR, dns.TypeMD, dns.TypeMF, dns.TypeMINFO,
		dns.TypeRP, dns.TypeAFSDB, dns.TypeRT, dns.TypePX:
		return true
	}
	return false
}

// pack returns the uncompressed data of a record.
func pack(rr dns.RR) ([]byte, error) {
	const head = 1 + FieldsLen // the root's name, type, class, TTL and length
	const compress = false
	rr.Header().Name = "."
	b := make([]byte, dns.Len(rr)+head)
	end, err := dns.PackRR(rr, b, 0, nil, compress)
	if err != nil { // the length is an estimate
		b = make([]byte, dns.MaxMsgSize)
		if end, err = dns.PackRR(rr, b, 0, nil, compress); err != nil {
			return nil, err
		}
	}
	return b[head:end], nil
}

// lowerNames converts the domain names in a record's data to lower case. Servers ignore case, and may return a name in a different case
// from the one that was sent.
func lowerNames(rr reflect.Value) {
	for i := range rr.NumField() {
		f := rr.Type().Field(i)
		v := rr.Field(i)
		switch {
		case f.Anonymous:
			lowerNames(v)
		case !strings.HasSuffix(f.Tag.Get("dns"), "domain-name"):
			continue
		case v.Kind() == reflect.String:
			v.SetString(dns.CanonicalName(v.String()))
		case v.Kind() == reflect.Slice:
			for j := range v.Len() {
				v.Index(j).SetString(dns.CanonicalName(v.Index(j).String()))
			}
		}
	}
}
