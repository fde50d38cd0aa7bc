package etcd

import (
	"errors"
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
		unit, n := escapeAt(text, i)
		room := stringLength - b.Len()%stringLength
		if len(unit) > room && unit[0] == '\\' {
			if room > 1 {
				return "", errText
			}
			b.WriteByte('\\') // fills the string, and CoreDNS ignores it
		}
		b.WriteString(unit)
		i += n
	}
	return b.String(), nil
}

// escapeAt returns the stored form of the character at i, and its length in the text.
func escapeAt(text string, i int) (unit string, n int) {
	if text[i] == '\\' {
		return `\\`, 1
	}
	r, n := utf8.DecodeRuneInString(text[i:])
	if r != utf8.RuneError || n > 1 {
		return text[i : i+n], n
	}
	c := text[i] // JSON cannot contain bytes that are not UTF-8
	return string([]byte{'\\', '0' + c/100, '0' + c/10%10, '0' + c%10}), 1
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
				b.WriteByte((rest[0]-'0')*100 + (rest[1]-'0')*10 + rest[2] - '0')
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
