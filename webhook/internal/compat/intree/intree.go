// Package intree describes the properties of the providers that are built into external-dns.
package intree

import (
	"cmp"
	"maps"
	"strings"
)

// CloudflareAnnotation is in the names of Cloudflare's properties before external-dns v0.24, which are those of the annotations.
const CloudflareAnnotation = "/cloudflare-"

// ProviderOf returns the provider that reads a property, as in --provider, or "" if no built-in provider has its prefix.
func ProviderOf(property string) string {
	if strings.Contains(property, CloudflareAnnotation) {
		return "cloudflare"
	}
	prefix, _, _ := strings.Cut(property, "/")
	switch prefix {
	case "aws", "azure", "cloudflare", "coredns":
		return prefix
	case "scw":
		return "scaleway"
	}
	return ""
}

// WithCurrentNames returns a copy of properties in which those for Cloudflare only have the name that they have since v0.24.
func WithCurrentNames(properties map[string]string) map[string]string {
	current := maps.Clone(properties)
	for name, value := range properties {
		if _, attribute, isOlder := strings.Cut(name, CloudflareAnnotation); isOlder {
			delete(current, name)
			current["cloudflare/"+attribute] = cmp.Or(properties["cloudflare/"+attribute], value)
		}
	}
	return current
}
