package extdns

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"sigs.k8s.io/external-dns/endpoint"
)

// scanner decodes the JSON that external-dns writes. Its methods return false for invalid JSON, and for everything that external-dns does
// not write: unknown and duplicate members, names in another case, null, surrogates and fractions. The caller then uses encoding/json, so
// the scanner does not have to implement the special rules for these.
type scanner struct {
	text   string
	at     int
	block  []endpoint.Endpoint // preallocated endpoints for newEndpoint
	values []string            // preallocated memory for targets, used up to its length
	copies [256]string         // recent results of copyOf
}

// copied reads a string that does not keep the text in memory.
func (s *scanner) copied() (string, bool) {
	found, ok := s.str()
	return s.copyOf(found), ok
}

// copyOf returns a copy of a part of the text. Types, owners and addresses recur in most endpoints, so equal strings often share a copy.
func (s *scanner) copyOf(part string) string {
	if part == "" {
		return ""
	}
	slot := &s.copies[byte(len(part)*31)^part[len(part)-1]]
	if *slot != part {
		*slot = strings.Clone(part)
	}
	return *slot
}

// space skips white space.
func (s *scanner) space() {
	for s.at < len(s.text) {
		switch s.text[s.at] {
		case ' ', '\n', '\t', '\r':
			s.at++
		default:
			return
		}
	}
}

// take reads the byte c, after optional white space. It returns false if another byte follows.
func (s *scanner) take(c byte) bool {
	// A fast path: external-dns writes no white space between tokens.
	if s.at < len(s.text) && s.text[s.at] == c {
		s.at++
		return true
	}
	s.space()
	if s.at < len(s.text) && s.text[s.at] == c {
		s.at++
		return true
	}
	return false
}

// atEnd reports whether only white space is left.
func (s *scanner) atEnd() bool {
	s.space()
	return s.at == len(s.text)
}

// array reads an array. item must read one element.
func (s *scanner) array(item func() bool) bool {
	if !s.take('[') {
		return false
	}
	if s.take(']') {
		return true
	}
	for {
		if !item() {
			return false
		}
		if !s.take(',') {
			return s.take(']')
		}
	}
}

// object reads an object. member must read the value of one member.
func (s *scanner) object(member func(name string) bool) bool {
	if !s.take('{') {
		return false
	}
	if s.take('}') {
		return true
	}
	for {
		name, ok := s.str()
		if !ok || !s.take(':') || !member(name) {
			return false
		}
		if !s.take(',') {
			return s.take('}')
		}
	}
}

// str reads a string. Strings without escapes share the memory of the text.
func (s *scanner) str() (string, bool) {
	if !s.take('"') {
		return "", false
	}
	start := s.at
	ascii := true
	for i := start; i < len(s.text); i++ {
		switch c := s.text[i]; {
		case c == '"':
			s.at = i + 1
			found := s.text[start:i]
			return found, ascii || utf8.ValidString(found)
		case c == '\\':
			return s.escaped(start, i)
		case c < ' ':
			return "", false
		case c >= utf8.RuneSelf:
			ascii = false
		}
	}
	return "", false
}

// escaped reads a string that begins at start and has its first backslash at i.
func (s *scanner) escaped(start, i int) (string, bool) {
	var b strings.Builder
	const expectedRest = 64 // bytes after the first backslash
	b.Grow(i - start + expectedRest)
	b.WriteString(s.text[start:i])
	for i < len(s.text) {
		c := s.text[i]
		switch {
		case c == '"':
			s.at = i + 1
			return b.String(), utf8.ValidString(b.String())
		case c < ' ':
			return "", false
		case c != '\\':
			b.WriteByte(c)
			i++
		default:
			r, size := unescape(s.text[i:])
			if size == 0 {
				return "", false
			}
			b.WriteRune(r)
			i += size
		}
	}
	return "", false
}

// unescape decodes the escape sequence at the beginning of text. size is 0 for invalid sequences and surrogates.
func unescape(text string) (r rune, size int) {
	const shortSize, unicodeSize = len(`\n`), len(`\u0000`)
	if len(text) < shortSize {
		return 0, 0
	}
	switch c := text[1]; c {
	case '"', '\\', '/':
		return rune(c), shortSize
	case 'b':
		return '\b', shortSize
	case 'f':
		return '\f', shortSize
	case 'n':
		return '\n', shortSize
	case 'r':
		return '\r', shortSize
	case 't':
		return '\t', shortSize
	case 'u':
		if len(text) < unicodeSize {
			return 0, 0
		}
		n, err := strconv.ParseUint(text[len(`\u`):unicodeSize], 16, 16)
		isSurrogate := n >= 0xd800 && n < 0xe000
		if err != nil || isSurrogate {
			return 0, 0
		}
		return rune(n), unicodeSize
	}
	return 0, 0
}

// integer reads a non-negative number of at most 18 digits, which always fits into an int64.
func (s *scanner) integer() (int64, bool) {
	s.space()
	start := s.at
	for s.at < len(s.text) && s.text[s.at] >= '0' && s.text[s.at] <= '9' {
		s.at++
	}
	digits := s.text[start:s.at]
	hasLeadingZero := len(digits) > 1 && digits[0] == '0'
	if digits == "" || len(digits) > 18 || hasLeadingZero {
		return 0, false
	}
	n, err := strconv.ParseInt(digits, 10, 64)
	return n, err == nil
}
