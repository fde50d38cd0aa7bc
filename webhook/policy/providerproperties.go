package policy

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend/intree"
	"github.com/spokedns/spokedns/webhook/claim"
)

// fromAnnotations returns the properties that external-dns creates from an object's annotations, sorted by name. If both annotation
// prefixes set a property, the value with the newer prefix comes first.
func fromAnnotations(annotations map[string]string) endpoint.ProviderSpecific {
	var out endpoint.ProviderSpecific
	for _, prefix := range [...]string{newerPrefix, olderPrefix} {
		for key, value := range annotations {
			name, ok := strings.CutPrefix(key, prefix)
			if !ok {
				continue
			}
			if property := propertyName(key, name, value); property != "" {
				out = appendProperty(out, property, value)
			}
		}
	}
	slices.SortStableFunc(out, func(a, b endpoint.ProviderSpecificProperty) int { return cmp.Compare(a.Name, b.Name) })
	return out
}

// propertyName returns the property for an annotation, or "". name is its key without the prefix.
func propertyName(key, name, value string) string {
	provider, attribute, found := strings.Cut(name, "-")
	switch {
	case name == propAlias && value == "true", name == propRecordType:
		return name
	case !found:
		return ""
	case provider == "cloudflare":
		return key // before external-dns v0.24, these properties have the names of their annotations
	case provider == "webhook", provider == "aws", provider == "scw", provider == "coredns", name == "azure-tags":
		return provider + "/" + attribute
	}
	return ""
}

// fromDNSEndpoint returns the properties for providers that a DNSEndpoint has for a record.
func (h *host) fromDNSEndpoint(c *claim.Claim, rc *rec) (out endpoint.ProviderSpecific) {
	var legacy endpoint.ProviderSpecific // with Cloudflare's names before v0.24; they come last, so that a current name takes precedence
	for _, p := range c.ProviderProperties[h.name] {
		view, id := h.run.splitSetID(h.name, p.SetID)
		appliesToType := p.Type == rc.typ
		if !appliesToType && isAddressType(p.Type) {
			appliesToType = h.isDerived(c, rc) // for example, an A record that was made from the AAAA record with this property
		}
		isInView := view == allViews || view == rc.view
		if !appliesToType || id != rc.setID || !isInView {
			continue
		}

		if strings.Contains(p.Name, intree.CloudflareAnnotation) {
			legacy = appendProperty(legacy, p.Name, p.Value)
		} else {
			out = appendProperty(out, p.Name, p.Value)
		}
	}
	return append(out, legacy...)
}

// isDerived reports whether an address record has none of a claim's targets. A flag such as --nat64-networks has then made it from a
// record that may have another type.
func (h *host) isDerived(c *claim.Claim, rc *rec) bool {
	isInRecord := func(target string) bool { return slices.Contains(rc.targets, target) }
	return rc.isAddressOrCNAME() && !slices.ContainsFunc(c.TargetsOf(h.name), isInRecord)
}

// appendProperty appends a property in the forms in which the providers of all releases read and list it.
// Azure's tags are sorted, and a property such as …/cloudflare-proxied is also added with its newer name, cloudflare/proxied.
func appendProperty(to endpoint.ProviderSpecific, name, value string) endpoint.ProviderSpecific {
	if name == "azure/tags" {
		value = cmp.Or(sortedTags(value), strings.TrimSpace(value)) // a value without any pair is passed on, so that the backend reports it
		if value == "" {
			return to
		}
	}
	to = append(to, endpoint.ProviderSpecificProperty{Name: name, Value: value})
	if _, attribute, found := strings.Cut(name, intree.CloudflareAnnotation); found {
		to = append(to, endpoint.ProviderSpecificProperty{Name: "cloudflare/" + attribute, Value: value})
	}
	return to
}

// sortedTags returns the canonical form of a list such as "tier=front, team=shop". It omits pairs without a key or value.
func sortedTags(list string) string {
	pairs := map[string]string{}
	for pair := range strings.SplitSeq(list, ",") {
		key, value, _ := strings.Cut(pair, "=")
		key, value = strings.TrimSpace(key), strings.TrimSpace(value)
		if key != "" && value != "" {
			pairs[key] = key + "=" + value
		}
	}
	return strings.Join(slices.Sorted(maps.Values(pairs)), ",")
}
