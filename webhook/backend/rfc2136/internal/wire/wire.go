// Package wire encodes and decodes the DNS messages of the rfc2136 backend: names and record data in wire format and canonical text,
// UPDATE messages (RFC 2136), the records of zone transfers (RFC 5936, RFC 1995) and signatures (RFC 8945).
//
// It exists beside github.com/miekg/dns for two reasons: it decodes a transfer of 100,000 names as fast as a server can send it, and it
// can fill an UPDATE message to the last byte. The data of rare types is left to that library.
package wire

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"github.com/miekg/dns"
)

// Type is a record type code.
type Type uint16

// Record types with our own text format, and types with a special meaning.
const (
	A     Type = 1
	NS    Type = 2
	CNAME Type = 5
	SOA   Type = 6
	PTR   Type = 12
	MX    Type = 15
	TXT   Type = 16
	AAAA  Type = 28
	SRV   Type = 33
	NAPTR Type = 35
	TSIG  Type = 250
	IXFR  Type = 251
	AXFR  Type = 252
	Any   Type = 255
)

// mnemonics contains the names of the most common types. The library uses a map, which is several times slower.
var mnemonics = [...]string{ //nolint:gochecknoglobals // a table
	A: "A", NS: "NS", CNAME: "CNAME", SOA: "SOA", PTR: "PTR", MX: "MX", TXT: "TXT", AAAA: "AAAA", SRV: "SRV", NAPTR: "NAPTR",
}

// String returns the type's mnemonic, or "TYPE123" (RFC 3597 §5).
func (t Type) String() string {
	if int(t) < len(mnemonics) && mnemonics[t] != "" {
		return mnemonics[t]
	}
	return dns.Type(t).String()
}

// TypeOf returns the type with this mnemonic. ok is false if there is none.
func TypeOf(mnemonic string) (t Type, ok bool) {
	for _, t := range [...]Type{A, AAAA, TXT, CNAME, MX, NS, PTR, SRV, NAPTR} {
		if t.String() == mnemonic {
			return t, true
		}
	}
	code, ok := dns.StringToType[mnemonic]
	if digits, numbered := strings.CutPrefix(mnemonic, "TYPE"); numbered && !ok {
		n, err := strconv.ParseUint(digits, 10, 16)
		code = uint16(n)
		ok = err == nil && Type(n).String() == mnemonic
	}
	return Type(code), ok
}

// HasText reports whether values of the type have the form of backend.Canonical. Values of other types have the form that Text returns.
func (t Type) HasText() bool {
	switch t {
	case A, AAAA, TXT, CNAME, MX, NS, PTR, SRV, NAPTR:
		return true
	}
	return false
}

// Classes for queries: the Internet, and information about the server.
const (
	ClassIN    = 1
	ClassChaos = 3
)

const (
	classNone = 254
	classAny  = 255
)

// MaxMessage is the maximum length of a message, because TCP messages have a 16-bit length (RFC 1035 §4.2.2).
const MaxMessage = 65535

// headerLen is the length of a message header, and therefore the offset of the first question's name.
const headerLen = 12

// Lengths of the fixed fields after a name.
const (
	questionFieldsLen = 4  // type and class
	recordFieldsLen   = 10 // type, class, TTL and the length of the data
)

// Offsets within the fixed fields after a name.
const (
	classOffset   = 2
	ttlOffset     = 4
	dataLenOffset = 8
)

// The layout of a header (RFC 1035 §4.1.1).
const (
	flagsOffset  = 2
	rcodeOffset  = 3
	countsOffset = 4

	responseFlag  = 0x80
	authorityFlag = 0x04
	truncatedFlag = 0x02
	opcodeShift   = 3
	codeMask      = 0x0f // an opcode and a response code have four bits
)

// Header contains the relevant fields of a message header.
type Header struct {
	ID        uint16
	Response  bool
	Opcode    uint8
	Authority bool // the AA bit
	Truncated bool
	Rcode     Rcode
	Counts    [4]uint16 // question, answer, authority, additional; in an UPDATE: zone, prerequisite, update, additional
}

// Indexes of Header.Counts.
const (
	QuestionCount = iota
	AnswerCount
	AuthorityCount
	AdditionalCount
)

// Opcodes.
const (
	OpQuery  = 0
	OpUpdate = 5
)

// OpcodeOf returns the opcode of a message, which must have a header.
func OpcodeOf(msg []byte) uint8 { return (msg[flagsOffset] >> opcodeShift) & codeMask }

// ReadHeader parses the header of a message.
func ReadHeader(msg []byte) (Header, error) {
	if len(msg) < headerLen {
		return Header{}, fmt.Errorf("a message of %d bytes has no header", len(msg))
	}
	h := Header{
		ID:        binary.BigEndian.Uint16(msg),
		Response:  msg[flagsOffset]&responseFlag != 0,
		Opcode:    OpcodeOf(msg),
		Authority: msg[flagsOffset]&authorityFlag != 0,
		Truncated: msg[flagsOffset]&truncatedFlag != 0,
		Rcode:     Rcode(msg[rcodeOffset] & codeMask),
	}
	for i := range h.Counts {
		h.Counts[i] = binary.BigEndian.Uint16(msg[countsOffset+2*i:])
	}
	return h, nil
}

func appendHeader(b []byte, id uint16, opcode byte, counts [4]uint16) []byte {
	b = binary.BigEndian.AppendUint16(b, id)
	b = append(b, opcode<<opcodeShift, byte(NoError))
	for _, n := range counts {
		b = binary.BigEndian.AppendUint16(b, n)
	}
	return b
}

// AppendQuestion appends a query with one question.
func AppendQuestion(b []byte, id uint16, name string, t Type, class uint16) ([]byte, error) {
	b, err := AppendName(appendHeader(b, id, OpQuery, [4]uint16{QuestionCount: 1}), name)
	if err != nil {
		return nil, err
	}
	b = binary.BigEndian.AppendUint16(b, uint16(t))
	return binary.BigEndian.AppendUint16(b, class), nil
}

// AppendQuery appends a query for a zone's records of one type. For IXFR, cached is the version of the existing copy (RFC 1995 §3).
func AppendQuery(b []byte, id uint16, zone string, t Type, cached *Version) ([]byte, error) {
	if t != IXFR {
		return AppendQuestion(b, id, zone, t, ClassIN)
	}
	m := new(dns.Msg).SetIxfr(dns.Fqdn(zone), cached.Serial, dns.Fqdn(cached.MName), dns.Fqdn(cached.RName))
	m.Id = id
	msg, err := m.Pack()
	return append(b, msg...), err
}

// Rcode is a response code: the four bits in a header, or the larger error field of a TSIG record.
type Rcode uint16

// Response codes (RFC 1035 §4.1.1, RFC 2136 §2.2, RFC 8945 §3).
const (
	NoError  Rcode = 0
	FormErr  Rcode = 1
	ServFail Rcode = 2
	NXDomain Rcode = 3
	NotImp   Rcode = 4
	Refused  Rcode = 5
	YXDomain Rcode = 6
	YXRRSet  Rcode = 7
	NXRRSet  Rcode = 8
	NotAuth  Rcode = 9
	NotZone  Rcode = 10
	BadSig   Rcode = 16
	BadKey   Rcode = 17
	BadTime  Rcode = 18
	BadTrunc Rcode = 22
)

// String returns the code's mnemonic.
func (r Rcode) String() string {
	if mnemonic, ok := dns.RcodeToString[int(r)]; ok {
		return mnemonic
	}
	return fmt.Sprintf("RCODE%d", uint16(r))
}

// Prerequisite reports whether the code means that a prerequisite of an UPDATE failed.
func (r Rcode) Prerequisite() bool {
	return r == NXDomain || r == YXDomain || r == YXRRSet || r == NXRRSet
}
