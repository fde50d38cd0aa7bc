// Package suffix recognizes the domains below which anybody can register a name.
package suffix

import "golang.org/x/net/publicsuffix"

// IsPublic reports whether a canonical name is the domain of a registry, such as org or co.uk. Domains of companies, such as github.io, and
// those for private use, such as lan and home.arpa, have one owner.
func IsPublic(name string) bool {
	// The list has rules such as *.ck, which only match names below the domain.
	suffix, isOfRegistry := publicsuffix.PublicSuffix("x." + name)
	return isOfRegistry && len(suffix) >= len(name) && name != "home.arpa"
}
