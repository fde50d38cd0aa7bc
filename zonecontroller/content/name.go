package content

import (
	"fmt"
	"iter"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// FQDN returns the canonical name of a record in a zone. Names are written as in a zone file: "@" is the zone, names with
// a trailing dot are absolute, and others are relative. A relative name that ends with the zone's name is an error,
// because the dot was probably forgotten.
func FQDN(zone, name string) (string, error) {
	zone, err := backend.Name(zone)
	if err != nil {
		return "", err
	}
	return fqdn(zone, name)
}

// fqdn is FQDN for a zone with a canonical name.
func fqdn(zone, name string) (string, error) {
	if name == "@" {
		return zone, nil
	}
	n, err := backend.Name(name)
	if err != nil {
		return "", err
	}
	absolute := strings.HasSuffix(name, ".")
	switch {
	case absolute && !backend.InZone(n, zone):
		return "", &outsideError{name: name, zone: zone}
	case !absolute && backend.InZone(n, zone):
		return "", fmt.Errorf("%q is relative and would be %s.%s: use %q, or %q with a dot at the end", name, n, zone, relative(n, zone), n+".")
	case !absolute:
		const longest = 253 // RFC 1035 §2.3.4, as text
		n += "." + zone
		if len(n) > longest {
			return "", fmt.Errorf("%q is %d bytes with the zone's name: must be at most %d", name, len(n), longest)
		}
	}
	plain := strings.TrimPrefix(n, "*.")
	if strings.Contains(plain, "*") {
		return "", fmt.Errorf("%q: * must be the whole first label (RFC 4592), for example *.apps", name)
	}
	return n, checkSpelling(name, plain)
}

// checkSpelling rejects names that are valid in DNS, but not in the CRD, such as names that need escapes.
func checkSpelling(original, name string) error {
	for i := range len(name) {
		c := name[i]
		startsLabel := i == 0 || name[i-1] == '.'
		endsLabel := i+1 == len(name) || name[i+1] == '.'
		isInnerSeparator := (c == '-' || c == '/') && !startsLabel && !endsLabel
		if !isInnerSeparator && !isValidAnywhere(c) {
			return fmt.Errorf("%q: must be labels of letters, digits, underscores, and dashes or slashes between them", original)
		}
	}
	return nil
}

// isValidAnywhere reports whether a character may be at any position of a name.
func isValidAnywhere(c byte) bool {
	isLetter := 'a' <= c && c <= 'z'
	isDigit := '0' <= c && c <= '9'
	return isLetter || isDigit || c == '_' || c == '.'
}

// outsideError is the error for a name outside the zone.
type outsideError struct{ name, zone string }

func (o *outsideError) Error() string {
	return fmt.Sprintf("%q is outside the zone %s: must be a name in it, or in the DNSZone that contains it", o.name, o.zone)
}

// relative returns the shortest name relative to the zone: "www", "@".
func relative(name, zone string) string {
	if name == zone {
		return "@"
	}
	return strings.TrimSuffix(name, "."+zone)
}

// nameAndParents yields a name and its parent names, up to but not including the zone's apex.
func nameAndParents(name, zone string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for len(name) > len(zone) {
			if !yield(name) {
				return
			}
			_, name, _ = strings.Cut(name, ".")
		}
	}
}
