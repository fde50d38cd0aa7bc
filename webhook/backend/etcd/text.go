package etcd

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

// CoreDNS splits a text into strings of 255 bytes and parses each one in master file format: "\" followed by three digits is a byte, "\"
// followed by another character is that character, and a "\" at the end of a string is ignored. Stored texts are escaped accordingly.
const stringLength = 255

var errText = errors.New("bytes that are not UTF-8 cannot be at the boundary of two 255-byte strings of a TXT value")

// escapeText returns the form to store for a TXT value.
func escapeText(text string) (string, error) {
	if text == "" {
		return `\`, nil // without a text, the key would not be a TXT record
	}
	if utf8.ValidString(text) && strings.IndexByte(text, '\\') < 0 {
		return text, nil
	}
	var b strings.Builder
	for i := 0; i < len(text); {
		escaped, n := escapeAt(text, i)
		room := stringLength - b.Len()%stringLength
		if len(escaped) > room && escaped[0] == '\\' {
			if room > 1 { // only a single byte can be filled to move the escape sequence to the next string
				return "", errText
			}
			b.WriteByte('\\') // fills the string, and CoreDNS ignores it
		}
		b.WriteString(escaped)
		i += n
	}
	return b.String(), nil
}

// escapeAt returns the stored form of the character at i, and its length in the text.
func escapeAt(text string, i int) (escaped string, n int) {
	if text[i] == '\\' {
		return `\\`, 1
	}
	r, n := utf8.DecodeRuneInString(text[i:])
	if r != utf8.RuneError || n > 1 {
		return text[i : i+n], n
	}
	return fmt.Sprintf(`\%03d`, text[i]), 1 // JSON cannot contain bytes that are not UTF-8
}

// unescapeText returns the TXT value that CoreDNS returns for a stored text.
func unescapeText(stored string) string {
	if strings.IndexByte(stored, '\\') < 0 {
		return stored
	}
	var b strings.Builder
	for len(stored) > 0 {
		part := stored[:min(len(stored), stringLength)]
		stored = stored[len(part):]
		for i := 0; i < len(part); i++ {
			if part[i] != '\\' {
				b.WriteByte(part[i])
				continue
			}
			rest := part[i+1:]
			switch {
			case len(rest) >= 3 && isDigit(rest[0]) && isDigit(rest[1]) && isDigit(rest[2]):
				hundreds, tens, ones := rest[0]-'0', rest[1]-'0', rest[2]-'0'
				b.WriteByte(hundreds*100 + tens*10 + ones)
				i += 3
			case len(rest) > 0:
				b.WriteByte(rest[0])
				i++
			}
		}
	}
	return b.String()
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
