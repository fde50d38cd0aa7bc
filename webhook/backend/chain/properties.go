package chain

import (
	"maps"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/compat/intree"
)

// cloudflareProxied is a property that external-dns's Cloudflare provider lists for every record since v0.24. Older releases use the name
// of the annotation instead.
const cloudflareProxied = "cloudflare/proxied"

// withoutUnread removes the properties that one of external-dns's own providers is known not to read. It would not list them, so the record
// would always seem to differ. listed are the records of the zone.
func (c Config) withoutUnread(r backend.RRset, listed []backend.RRset) backend.RRset {
	r.Attrs = maps.Clone(r.Attrs)
	maps.DeleteFunc(r.Attrs, func(name, _ string) bool { return c.isOfOtherProvider(name) || isSpelledDifferently(name, listed) })
	if len(r.Attrs) == 0 {
		r.Attrs = nil
	}
	return r
}

// isOfOtherProvider reports whether a property is meant for another provider than the one in the settings.
func (c Config) isOfOtherProvider(property string) bool {
	family, _, _ := strings.Cut(c.Provider, "-")
	provider := intree.ProviderOf(property)
	return family != "" && provider != "" && provider != family
}

// isSpelledDifferently reports whether a listing shows that the Cloudflare provider has another name for a property.
func isSpelledDifferently(property string, listed []backend.RRset) bool {
	isOfCloudflare := strings.HasPrefix(property, "cloudflare/") || strings.Contains(property, intree.CloudflareAnnotation)
	if len(listed) == 0 || !isOfCloudflare {
		return false
	}
	// Every record lists the property "proxied", so its name shows the provider's prefix.
	hasOtherPrefix := false
	for name := range listed[0].Attrs {
		isProxied := name == cloudflareProxied || strings.HasSuffix(name, "/cloudflare-proxied")
		if !isProxied {
			continue
		}
		prefix := strings.TrimSuffix(name, "proxied")
		if strings.HasPrefix(property, prefix) {
			return false
		}
		hasOtherPrefix = true
	}
	return hasOtherPrefix
}
