package backend

import (
	"strings"
	"unicode/utf8"
)

// Text decodes a TXT target of external-dns. A target is either literal text or in the presentation format of RFC 1035 §5.1: one or more
// quoted strings with the escapes \" \\ and \DDD. A target that is not valid in that format is literal text.
func Text(target string) string {
	if !strings.HasPrefix(target, `"`) {
		return target
	}
	if text, ok := strings.CutSuffix(target[1:], `"`); ok && !strings.ContainsAny(text, `"\\`) {
		return text // fast path for one string without escapes, as in all ownership records
	}
	if text, ok := Unquoted(target); ok {
		return text
	}
	return target
}

// Unquoted decodes and concatenates one or more quoted strings. ok is false if the input is malformed.
func Unquoted(quoted string) (text string, ok bool) {
	var b strings.Builder
	for rest := quoted; rest != ""; rest = strings.TrimLeft(rest, " \t") {
		if rest, ok = unquote(&b, rest); !ok {
			return "", false
		}
	}
	return b.String(), ok
}

// unquote writes the bytes of the quoted string that s begins with, and returns what follows it.
func unquote(b *strings.Builder, s string) (rest string, ok bool) {
	if s[0] != '"' {
		return "", false
	}
	for i := 1; i < len(s); i++ {
		switch c := s[i]; {
		case c == '"':
			return s[i+1:], true
		case c != '\\':
			b.WriteByte(c)
		case i+3 < len(s) && isDigit(s[i+1]) && isDigit(s[i+2]) && isDigit(s[i+3]): // \DDD: a byte as three decimal digits
			n := int(s[i+1]-'0')*100 + int(s[i+2]-'0')*10 + int(s[i+3]-'0')
			if n > 255 {
				return "", false
			}
			b.WriteByte(byte(n))
			i += 3
		case i+1 < len(s): // any other escaped byte stands for itself
			i++
			b.WriteByte(s[i])
		}
	}
	return "", false
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

// QuoteText encodes text as one quoted string that Text can decode. To be safe in JSON, it escapes control bytes and invalid UTF-8 as \DDD.
func QuoteText(text string) string { return quote(text, utf8.ValidString(text)) }

// quoteASCII is like QuoteText, but escapes all non-ASCII bytes.
func quoteASCII(text string) string { return quote(text, false) }

func quote(text string, keepUTF8 bool) string {
	var b strings.Builder
	b.Grow(len(text) + 8) // room for the quotes and a few escapes
	b.WriteByte('"')
	for _, c := range []byte(text) {
		switch {
		case c == '"' || c == '\\':
			b.WriteByte('\\')
			b.WriteByte(c)
		case c < ' ' || c == 0x7f, // control bytes
			c >= utf8.RuneSelf && !keepUTF8:
			hundreds, tens, ones := c/100, c/10%10, c%10
			b.Write([]byte{'\\', '0' + hundreds, '0' + tens, '0' + ones})
		default:
			b.WriteByte(c)
		}
	}
	b.WriteByte('"')
	return b.String()
}

// Strings encodes a TXT value as in a zone file: as quoted strings of at most 255 bytes each.
func Strings(text string) string { return inStrings(text, QuoteText) }

// ASCIIStrings is like Strings, but escapes all non-ASCII bytes as \DDD, so that a service that expects ASCII cannot alter them.
func ASCIIStrings(text string) string { return inStrings(text, quoteASCII) }

func inStrings(text string, quoted func(string) string) string {
	const longest = 255
	var b strings.Builder
	for ; len(text) > longest; text = text[longest:] {
		b.WriteString(quoted(text[:longest]) + " ")
	}
	return b.String() + quoted(text)
}
