package chain

import (
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/intree"
)

// withoutIgnoredProperties removes the properties that one of external-dns's own providers is known to ignore. It would not list them, so
// the record would always seem to differ. listed are the records of the zone.
func (c Config) withoutIgnoredProperties(r backend.RRset, listed []backend.RRset) backend.RRset {
	r.Attrs = maps.Clone(r.Attrs)
	maps.DeleteFunc(r.Attrs, func(name, _ string) bool { return c.isOfOtherProvider(name) || isSpelledDifferently(name, listed) })
	if len(r.Attrs) == 0 {
		r.Attrs = nil
	}
	return r
}

// isOfOtherProvider reports whether a property is meant for another provider than the one in the settings.
func (c Config) isOfOtherProvider(property string) bool {
	family, _, _ := strings.Cut(c.Provider, "-") // "aws" for aws-sd
	provider := intree.ProviderOf(property)      // "aws" for aws/weight
	return family != "" && provider != "" && provider != family
}

// isSpelledDifferently reports whether a listing shows that the Cloudflare provider has another name for a property.
func isSpelledDifferently(property string, listed []backend.RRset) bool {
	isOfCloudflare := strings.HasPrefix(property, "cloudflare/") || strings.Contains(property, intree.CloudflareAnnotation)
	if len(listed) == 0 || !isOfCloudflare {
		return false
	}
	prefixes := cloudflarePrefixes(listed[0]) // any record will do
	hasListedPrefix := slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(property, prefix) })
	return len(prefixes) > 0 && !hasListedPrefix
}

// cloudflarePrefixes returns how the names of the provider's properties begin: with "cloudflare/", or in older releases for example with
// "external-dns.alpha.kubernetes.io/cloudflare-". The property "proxied" shows this, because it is listed for every record.
func cloudflarePrefixes(listed backend.RRset) []string {
	prefixes := make([]string, 0, 1)
	for name := range listed.Attrs {
		if name == intree.CloudflareProxied || strings.HasSuffix(name, "/cloudflare-proxied") {
			prefixes = append(prefixes, strings.TrimSuffix(name, "proxied"))
		}
	}
	return prefixes
}
