package wire

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
)

// maxName is the maximum length of a name in wire format, including the root label (RFC 1035 §2.3.4).
const maxName = 255

// The first byte of a label is its length, up to maxLabel. That of a compression pointer has the bits of pointerMark (RFC 1035 §4.1.4).
const (
	maxLabel    = 63
	pointerMark = 0xc0
	pointerLen  = 2
)

var (
	errTruncated   = errors.New("the message ends in the middle of a record")
	errPointer     = errors.New("a compressed name has an invalid pointer")
	errNameTooLong = errors.New("a name has more than 255 bytes")
)

// AppendName appends a name in wire format. The canonical text has labels without a final dot, "." for the root, and \DDD for bytes that
// backend.Name does not accept.
func AppendName(b []byte, name string) ([]byte, error) {
	if name == "." {
		return append(b, 0), nil
	}
	start := len(b)
	b, err := appendLabels(b, name)
	if err != nil {
		return nil, err
	}
	b = append(b, 0)
	if len(b)-start > maxName {
		return nil, fmt.Errorf("%q: %w", name, errNameTooLong)
	}
	return b, nil
}

// appendLabels appends the labels of a name, without the root label.
func appendLabels(b []byte, name string) ([]byte, error) {
	for rest := name; rest != ""; {
		sizeAt := len(b)
		b = append(b, 0) // the label's size, which is set below
		i := 0
		for ; i < len(rest) && rest[i] != '.'; i++ {
			c := rest[i]
			if c == '\\' {
				var n int
				c, n = unescape(rest[i:])
				if n == 0 {
					return nil, fmt.Errorf("%q is not a domain name: a backslash without its digits", name)
				}
				i += n - 1
			}
			b = append(b, c)
		}
		size := len(b) - sizeAt - 1
		hasFinalDot := i == len(rest)-1
		if size == 0 || size > maxLabel || hasFinalDot {
			return nil, fmt.Errorf("%q is not a domain name: each label has 1 to 63 bytes", name)
		}
		b[sizeAt] = byte(size)
		rest = rest[min(i+1, len(rest)):]
	}
	return b, nil
}

// unescape decodes the escape sequence at the start of s (\DDD or \X) and returns its length, or 0 if it is invalid.
func unescape(s string) (c byte, n int) {
	switch {
	case len(s) < len(`\X`):
		return 0, 0
	case !isDigit(s[1]):
		return s[1], len(`\X`)
	case len(s) < len(`\DDD`) || !isDigit(s[2]) || !isDigit(s[3]):
		return 0, 0
	}
	v := int(s[1]-'0')*100 + int(s[2]-'0')*10 + int(s[3]-'0')
	if v > 255 {
		return 0, 0
	}
	return byte(v), len(`\DDD`)
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// appendNameText appends the canonical text of the name at off in msg, including compressed labels, and returns the offset after the
// name. plain is false if the text contains escape sequences.
func appendNameText(b, msg []byte, off int) (text []byte, next int, plain bool, err error) {
	start := len(b)
	length := 0 // of the labels so far, in wire format
	lowestOffset := off
	plain = true
	const unknown = -1
	next = unknown // in the message, the name ends with its first pointer or with the root label
	for {
		if off >= len(msg) {
			return nil, 0, false, errTruncated
		}
		c := int(msg[off])
		switch {
		case c == 0: // the root label
			if next == unknown {
				next = off + 1
			}
			if isRoot := len(b) == start; isRoot {
				b = append(b, '.')
			}
			return b, next, plain, nil
		case c >= pointerMark:
			target, err := pointerTarget(msg, off, lowestOffset)
			if err != nil {
				return nil, 0, false, err
			}
			if next == unknown {
				next = off + pointerLen
			}
			off, lowestOffset = target, target
		case c > maxLabel:
			return nil, 0, false, errPointer
		default: // a label of c bytes
			end := off + 1 + c
			if end > len(msg) {
				return nil, 0, false, errTruncated
			}
			length += 1 + c
			if length >= maxName {
				return nil, 0, false, errNameTooLong
			}
			label := msg[off+1 : end]
			off = end
			if len(b) > start {
				b = append(b, '.')
			}
			var isPlainLabel bool
			b, isPlainLabel = appendLabelText(b, label)
			plain = plain && isPlainLabel
		}
	}
}

// pointerTarget returns the offset to which the compression pointer at off refers. It must be lower than all offsets of the name so far
// (RFC 1035 §4.1.4), which prevents loops.
func pointerTarget(msg []byte, off, lowestOffset int) (int, error) {
	if off+pointerLen > len(msg) {
		return 0, errTruncated
	}
	target := int(msg[off]&^pointerMark)<<8 | int(msg[off+1])
	if target >= lowestOffset {
		return 0, errPointer
	}
	return target, nil
}

// plainBytes maps bytes that need no escape sequence to lower case, and others to 0.
var plainBytes = func() (table [256]byte) { //nolint:gochecknoglobals // a table
	for c := '!'; c <= '~'; c++ {
		if !strings.ContainsRune(`."'\;()@$,<>&`, c) {
			table[c] = byte(unicode.ToLower(c))
		}
	}
	return table
}()

// appendLabelText appends a label's canonical text and reports whether it has no escape sequences.
func appendLabelText(b, label []byte) ([]byte, bool) {
	plain := true
	for _, c := range label {
		if lower := plainBytes[c]; lower != 0 {
			b = append(b, lower)
			continue
		}
		b = fmt.Appendf(b, `\%03d`, c)
		plain = false
	}
	return b, plain
}

// skipName returns the offset after the name at off.
func skipName(msg []byte, off int) (int, error) {
	for off < len(msg) {
		switch c := int(msg[off]); {
		case c == 0:
			return off + 1, nil
		case c >= pointerMark:
			return off + pointerLen, nil
		case c > maxLabel:
			return 0, errPointer
		default:
			off += 1 + c
		}
	}
	return 0, errTruncated
}
