package record

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/miekg/dns"
)

// Lengths in a message (RFC 1035 §4.1).
const (
	HeaderLen         = 12
	FieldsLen         = 10 // type, class, TTL and the length of the data, which follow the name of a record
	questionFieldsLen = 4  // type and class
)

// Response is a received message. Unlike dns.Msg, it decodes the data of a record only on demand. So a record that the library cannot
// read does not fail the others, and its data is still known.
type Response struct {
	dns.MsgHdr
	Question                      []dns.Question
	Answer, Authority, Additional []Record

	Raw       []byte
	LastStart int   // where the last record begins in Raw
	Err       error // why the sections are incomplete. The header of an error response is of use without them
}

var errTruncated = errors.New("the message ends in the middle of a record")

// Read splits a message into its records. It only fails if there is no header, see Response.Err.
func Read(msg []byte) (*Response, error) {
	var head dns.Msg
	if len(msg) < HeaderLen || head.Unpack(msg[:HeaderLen]) != nil {
		return nil, fmt.Errorf("a message of %d bytes has no header", len(msg))
	}
	m := &Response{MsgHdr: head.MsgHdr, Raw: msg}
	m.Err = m.readSections()
	return m, nil
}

func (m *Response) readSections() error {
	number := binary.BigEndian.Uint16
	counts := m.Raw[4:HeaderLen] // one for each section
	off := HeaderLen
	// next reads a name and the n bytes after it.
	next := func(n int) (string, []byte, error) {
		name, end, err := dns.UnpackDomainName(m.Raw, off)
		if err != nil {
			return "", nil, fmt.Errorf("the message has a malformed name: %w", err)
		}
		if off = end + n; off > len(m.Raw) {
			return "", nil, errTruncated
		}
		return name, m.Raw[end:off], nil
	}

	for range number(counts) {
		name, fields, err := next(questionFieldsLen)
		if err != nil {
			return err
		}
		m.Question = append(m.Question, dns.Question{Name: name, Qtype: number(fields), Qclass: number(fields[2:])})
	}
	for _, section := range []*[]Record{&m.Answer, &m.Authority, &m.Additional} {
		counts = counts[2:]
		*section = make([]Record, 0, min(int(number(counts)), len(m.Raw)/FieldsLen))
		for range number(counts) {
			m.LastStart = off
			name, fields, err := next(FieldsLen)
			if err != nil {
				return err
			}
			r := Record{Name: Name(name), Type: number(fields), Class: number(fields[2:]), TTL: binary.BigEndian.Uint32(fields[4:]), off: off}
			if off += int(number(fields[8:])); off > len(m.Raw) {
				return errTruncated
			}
			r.msg = m.Raw[:off]
			*section = append(*section, r)
		}
	}
	return nil
}

// CodeName returns the mnemonic of a response code, or of the error in a TSIG record.
func CodeName(code int) string {
	if mnemonic, ok := dns.RcodeToString[code]; ok {
		return mnemonic
	}
	return fmt.Sprintf("RCODE%d", code)
}
