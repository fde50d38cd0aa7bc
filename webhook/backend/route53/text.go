package route53

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Names and TXT values in the format of Route 53 (Developer Guide, DNS Domain Name Format and TXT record type): unusual bytes are \ and
// three octal digits.

// escapeDigits is the number of digits after the backslash.
const escapeDigits = 3

// wireName converts a canonical name into the format of Route 53, with a dot at its end.
func wireName(name string) string {
	var b strings.Builder
	b.Grow(len(name) + 1)
	for i := range len(name) {
		switch c := name[i]; {
		case 'a' <= c && c <= 'z', '0' <= c && c <= '9', c == '-', c == '_', c == '.':
			b.WriteByte(c)
		default:
			fmt.Fprintf(&b, `\%03o`, c)
		}
	}
	b.WriteByte('.')
	return b.String()
}

// plainName returns the canonical form of a name from Route 53, or false if there is none.
func plainName(s string) (string, bool) {
	if strings.IndexByte(s, '\\') >= 0 {
		var b strings.Builder
		for i := 0; i < len(s); i++ {
			if c, ok := octal(s[i:]); ok {
				if c == '.' {
					return "", false // a dot inside a label
				}
				b.WriteByte(c)
				i += escapeDigits
				continue
			}
			b.WriteByte(s[i])
		}
		s = b.String()
	}
	name, err := backend.Name(s)
	return name, err == nil
}

// octal returns the byte of an escape sequence at the beginning of s.
func octal(s string) (byte, bool) {
	if len(s) <= escapeDigits || s[0] != '\\' {
		return 0, false
	}
	n, err := strconv.ParseUint(s[1:1+escapeDigits], 8, 8)
	return byte(n), err == nil
}

// maxString is the largest number of bytes in a string of a TXT record (RFC 1035 §3.3).
const maxString = 255

// wireText returns a text as quoted strings.
func wireText(text string) string {
	var b strings.Builder
	b.Grow(len(text) + 2)
	b.WriteByte('"')
	for i := range len(text) {
		if i > 0 && i%maxString == 0 {
			b.WriteString(`" "`)
		}
		switch c := text[i]; {
		case c == '"':
			b.WriteString(`\"`)
		case c == '\\' || c < ' ' || c > '~':
			fmt.Fprintf(&b, `\%03o`, c)
		default:
			b.WriteByte(c)
		}
	}
	b.WriteByte('"')
	return b.String()
}

// plainText joins strings, with or without quotes.
func plainText(s string) (string, bool) {
	s = strings.TrimSpace(withDecimalEscapes(s))
	if !strings.HasPrefix(s, `"`) {
		s = `"` + strings.Join(strings.Fields(s), "") + `"`
	}
	return backend.Unquoted(s)
}

// wireValue converts a canonical value into the format of Route 53. The service treats all names as absolute. They end with a dot only
// where external-dns's own provider writes one, because a deletion by that provider has to repeat the stored value.
func wireValue(typ, v string) string {
	switch typ {
	case "TXT":
		return wireText(v)
	case "NAPTR":
		return absolute(withOctalEscapes(v))
	case "SRV":
		return absolute(v)
	}
	return v
}

func absolute(v string) string { return strings.TrimSuffix(v, ".") + "." }

// plainValue converts a value from Route 53 into input for backend.Canonical, or returns false if that is not possible.
func plainValue(typ, v string) (string, bool) {
	switch typ {
	case "TXT":
		return plainText(v)
	case "NAPTR":
		return withDecimalEscapes(v), true
	}
	return v, true
}

func withDecimalEscapes(v string) string { return recoded(v, 8, "%03d") }

func withOctalEscapes(v string) string { return recoded(v, 10, "%03o") }

// recoded converts the escape sequences \DDD of a value: zone files use decimal digits (RFC 1035 §5.1), and Route 53 octal ones (Developer
// Guide, NAPTR record type). Other escape sequences are kept.
func recoded(v string, fromBase int, toFormat string) string {
	if strings.IndexByte(v, '\\') < 0 {
		return v
	}
	var b strings.Builder
	for i := 0; i < len(v); i++ {
		b.WriteByte(v[i])
		if v[i] != '\\' || i+1 == len(v) {
			continue
		}
		if rest := v[i+1:]; len(rest) >= escapeDigits {
			if n, err := strconv.ParseUint(rest[:escapeDigits], fromBase, 8); err == nil {
				fmt.Fprintf(&b, toFormat, n)
				i += escapeDigits
				continue
			}
		}
		i++
		b.WriteByte(v[i])
	}
	return b.String()
}
