// Package intree describes the properties of the providers that are built into external-dns.
package intree

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// CloudflareAnnotation is in the names of Cloudflare's properties before external-dns v0.24, which are those of the annotations.
const CloudflareAnnotation = "/cloudflare-"

// CloudflareProxied is a property that Cloudflare's provider lists for every record since v0.24.
const CloudflareProxied = "cloudflare/proxied"

// WithProxy returns the properties that turn on Cloudflare's proxy in every release of its provider.
func WithProxy() map[string]string {
	return map[string]string{
		CloudflareProxied: "true",
		"external-dns.kubernetes.io/cloudflare-proxied":       "true",
		"external-dns.alpha.kubernetes.io/cloudflare-proxied": "true",
	}
}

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
		if newer := CurrentName(name); newer != name {
			delete(current, name)
			current[newer] = cmp.Or(properties[newer], value)
		}
	}
	return current
}

// IsKeptInTakeover reports whether a property is one that users set in Cloudflare's dashboard, and that its provider would reset.
func IsKeptInTakeover(property string) bool {
	return slices.Contains([]string{CloudflareProxied, "cloudflare/record-comment", "cloudflare/tags"}, CurrentName(property))
}

// CurrentName returns the name that a property has since v0.24.
func CurrentName(property string) string {
	if _, attribute, isOlder := strings.Cut(property, CloudflareAnnotation); isOlder {
		return "cloudflare/" + attribute
	}
	return property
}
