// Package idn converts internationalized domain names to ASCII.
package idn

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/idna"
)

// ASCII returns a domain name with its labels in ASCII (RFC 5891). It does not change a name that is already ASCII.
func ASCII(s string) (string, error) {
	if !NotASCII(s) {
		return s, nil
	}
	if strings.ContainsRune(s, utf8.RuneError) { // invalid UTF-8 would be converted to a different name
		return s, fmt.Errorf("%q is not a domain name: not UTF-8", s)
	}
	name, err := idna.New(idna.MapForLookup(), idna.Transitional(false), idna.StrictDomainName(false)).ToASCII(s)
	if err != nil {
		return s, fmt.Errorf("%q is not a domain name: %w", s, err)
	}
	return name, nil
}

// NotASCII reports whether s has a character that is not ASCII.
func NotASCII(s string) bool {
	for i := range len(s) {
		if s[i] >= utf8.RuneSelf {
			return true
		}
	}
	return false
}

// Unicode is the reverse of ASCII. It does not change a name that it cannot convert.
func Unicode(name string) string {
	if !strings.Contains(name, "xn--") {
		return name
	}
	converted, err := idna.Punycode.ToUnicode(name)
	if err != nil {
		return name
	}
	return converted
}
