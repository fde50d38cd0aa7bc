// Package intree describes the properties of the providers that are built into external-dns.
package intree

import "strings"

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
