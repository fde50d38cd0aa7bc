package wire

import (
	"bytes"
	"encoding/binary"
	"errors"
)

// Record is a resource record of a transfer. It is valid until the next one is read.
type Record struct {
	Name string // canonical text
	// Plain is false if Name contains escape sequences for bytes that backend.Name does not accept.
	Plain bool
	Type  Type
	TTL   uint32

	msg      []byte
	off, end int // the data is msg[off:end]
}

// AppendValue appends the value in the form of backend.Canonical or Text. Names may contain escape sequences.
func (r *Record) AppendValue(b []byte) ([]byte, error) {
	return appendDataText(b, r.msg, r.off, r.end, r.Type)
}

// Unusual returns a copy of the received data if AppendData cannot rebuild it from the record's text, otherwise nil. For example, the TXT
// data "a" "b" has the text ab, which would be written as one string. In types without our own text format, names lose their upper case.
func (r *Record) Unusual() []byte {
	if !r.Type.HasText() {
		other := readOther(r.Type, r.msg, r.off, r.end)
		received, rebuilt := other.raw, other.data
		if !bytes.Equal(received, rebuilt) {
			return bytes.Clone(received)
		}
		return nil
	}
	if r.Type != TXT || isUsualSplit(r.msg[r.off:r.end]) {
		return nil
	}
	return append([]byte(nil), r.msg[r.off:r.end]...)
}

// Version decodes an SOA record.
func (r *Record) Version() (Version, error) { return readVersion(r.msg, r.off, r.end) }

// Section is a section of a response.
type Section int

// Sections with records.
const (
	Answer Section = iota
	Authority
	Additional
)

// Records reads the answer sections of consecutive messages, or all sections of one message. Call Reset or ResetAll before Next.
type Records struct {
	Record // the current record, after Next has returned true

	// Section is the section of the current record.
	Section Section

	msg              []byte
	next             int                 // offset of the next record
	unread           [Additional + 1]int // number of records that are still to be read, by section
	skipOtherClasses bool                // otherwise a class other than IN is an error
	name             []byte              // reused by read
	err              error
}

// Reset continues with the answer section of the next message.
func (r *Records) Reset(msg []byte) error {
	h, err := ReadHeader(msg)
	if err != nil {
		return err
	}
	off := headerLen
	for range h.Counts[QuestionCount] {
		if off, err = skipName(msg, off); err != nil {
			return err
		}
		off += questionFieldsLen
	}
	r.msg = msg
	r.next = off
	r.unread = [Additional + 1]int{Answer: int(h.Counts[AnswerCount])}
	r.Section = Answer
	r.skipOtherClasses = false
	return nil
}

// ResetAll begins with the first record of a message in any section. Records of other classes, such as signatures, are skipped.
func (r *Records) ResetAll(msg []byte) error {
	if err := r.Reset(msg); err != nil {
		return err
	}
	h, err := ReadHeader(msg)
	r.skipOtherClasses = true
	r.unread[Authority] = int(h.Counts[AuthorityCount])
	r.unread[Additional] = int(h.Counts[AdditionalCount])
	return err
}

// Next reads the next record of the message. It returns false at the end and after an error, see Err.
func (r *Records) Next() bool {
	for {
		if !r.seekUnread() || r.err != nil {
			return false
		}
		r.unread[r.Section]--
		r.err = r.read()
		if r.skipOtherClasses && errors.Is(r.err, errClass) {
			r.err = nil
			continue
		}
		return r.err == nil
	}
}

// seekUnread moves to the first section with unread records. It returns false if there is none.
func (r *Records) seekUnread() bool {
	for section := r.Section; section <= Additional; section++ {
		if r.unread[section] > 0 {
			r.Section = section
			return true
		}
	}
	return false
}

// Err returns the error that stopped Next, or nil.
func (r *Records) Err() error { return r.err }

var errClass = errors.New("a record of another class than IN")

func (r *Records) read() error {
	text, off, plain, err := appendNameText(r.name[:0], r.msg, r.next)
	if err != nil {
		return err
	}
	r.name = text
	if string(text) != r.Name { // consecutive records with one name share its string
		r.Name = string(text)
	}

	if off+recordFieldsLen > len(r.msg) {
		return errTruncated
	}
	head := r.msg[off : off+recordFieldsLen]
	r.Plain = plain
	r.Type = Type(binary.BigEndian.Uint16(head))
	r.TTL = binary.BigEndian.Uint32(head[ttlOffset:])
	r.Record.msg = r.msg
	r.off = off + recordFieldsLen
	r.end = r.off + int(binary.BigEndian.Uint16(head[dataLenOffset:]))
	if r.end > len(r.msg) {
		return errTruncated
	}
	r.next = r.end
	if class := binary.BigEndian.Uint16(head[classOffset:]); class != ClassIN {
		return errClass
	}
	return nil
}

// ReadQuestion returns the first question of a message, with the name in canonical text.
func ReadQuestion(msg []byte) (name string, t Type, class uint16, err error) {
	if len(msg) < headerLen {
		return "", 0, 0, errTruncated
	}
	text, off, _, err := appendNameText(nil, msg, headerLen)
	if err != nil {
		return "", 0, 0, err
	}
	if off+questionFieldsLen > len(msg) {
		return "", 0, 0, errTruncated
	}
	return string(text), Type(binary.BigEndian.Uint16(msg[off:])), binary.BigEndian.Uint16(msg[off+classOffset:]), nil
}

// Version is the data of a zone's SOA record (RFC 1035 §3.3.13). If two versions are equal, the zone has not changed.
type Version struct {
	MName, RName                            string
	Serial, Refresh, Retry, Expire, Minimum uint32
}

// ReadVersion parses the data of an SOA record.
func ReadVersion(data []byte) (Version, error) { return readVersion(data, 0, len(data)) }

// readVersion parses the SOA data msg[off:end].
func readVersion(msg []byte, off, end int) (v Version, err error) {
	for _, name := range []*string{&v.MName, &v.RName} {
		var text []byte
		if text, off, _, err = appendNameText(nil, msg[:end], off); err != nil {
			return v, err
		}
		*name = string(text)
	}
	const numbers, numberLen = 5, 4
	if end-off != numbers*numberLen {
		return v, errData(SOA)
	}
	for i, n := range []*uint32{&v.Serial, &v.Refresh, &v.Retry, &v.Expire, &v.Minimum} {
		*n = binary.BigEndian.Uint32(msg[off+numberLen*i:])
	}
	return v, nil
}
