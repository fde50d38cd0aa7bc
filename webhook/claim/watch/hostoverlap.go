package watch

import (
	"cmp"
	"strings"
	"unicode"
)

// isComparable reports whether external-dns would try to match a Route's host with a listener's host. The Route's host can be any text,
// because it can come from an annotation, and external-dns ignores names that the Gateway API does not allow. A name with a trailing dot
// only matches listeners without a host.
func isComparable(routeHost, listenerHost string) bool {
	name, absolute := strings.CutSuffix(strings.TrimPrefix(routeHost, "*."), ".")
	if absolute && listenerHost != "" {
		return false
	}
	isInvalid := func(c rune) bool {
		isOfHostName := unicode.IsLetter(c) || unicode.IsDigit(c) || c == '-' || c == '.'
		return c > unicode.MaxASCII || !isOfHostName
	}
	return !strings.ContainsFunc(name, isInvalid)
}

// overlap returns the more specific of two host names if one covers the other. "" covers all names.
func overlap(a, b string) (string, bool) {
	if a == "" || b == "" {
		return canonicalHost(cmp.Or(a, b))
	}
	a, isValidA := canonicalHost(a)
	b, isValidB := canonicalHost(b)
	switch {
	case !isValidA || !isValidB:
		return "", false
	case a == b || covers(b, a):
		return a, true
	case covers(a, b):
		return b, true
	}
	return "", false
}

// covers reports whether a wildcard covers the name.
func covers(wildcard, name string) bool {
	return strings.HasPrefix(wildcard, "*.") && strings.HasSuffix(name, wildcard[1:])
}
