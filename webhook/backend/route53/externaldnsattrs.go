package route53

import (
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Each property has two names. Our own name is webhook/aws-weight, for example. The name in the provider, which is the AWS provider that is
// built into external-dns, is aws/weight.
const (
	ownPrefix      = "webhook/aws-"
	providerPrefix = "aws/"

	// attrOnlyZone is the ID of the only hosted zone that may get a record. It is not stored.
	attrOnlyZone = providerPrefix + "hosted-zone-id"
)

// providerAttributes returns the names that the provider has for the properties.
func providerAttributes() []string {
	names := []string{attrOnlyZone}
	for _, own := range attributes() {
		if name, found := strings.CutPrefix(own, ownPrefix); found {
			names = append(names, providerPrefix+name)
		}
	}
	return names
}

// withOwnAttributes returns the RRset with our names for the properties of external-dns's provider. Our own properties take precedence.
func withOwnAttributes(r backend.RRset) backend.RRset {
	given := r.Attrs
	if !slices.ContainsFunc(slices.Collect(maps.Keys(given)), isOfProvider) {
		return r
	}

	r.Attrs = maps.Clone(given)
	maps.DeleteFunc(r.Attrs, func(name, _ string) bool { return isOfProvider(name) })
	ownPolicy := policyIn(r.Attrs)

	for name, value := range given {
		if !isOfProvider(name) {
			continue
		}
		ownName := ownPrefix + strings.TrimPrefix(name, providerPrefix)
		if _, hasOwnValue := given[ownName]; hasOwnValue {
			continue
		}
		if ignoresProviderPolicy(policyOf(ownName), ownPolicy, r.SetID) {
			continue
		}
		if ownName == attrMultiValue {
			value = yes // for the provider, any value turns it on
		}
		r.Attrs[ownName] = value
	}
	return r
}

// ignoresProviderPolicy reports whether a property of the provider is ignored because of the routing policy to which it belongs.
func ignoresProviderPolicy(providerPolicy, ownPolicy, setID string) bool {
	if providerPolicy == noPolicy {
		return false // for example a health check
	}
	if setID == "" {
		return true // the policy would be invalid, and that must not stop the updates of a simple record
	}
	return ownPolicy != noPolicy && providerPolicy != ownPolicy
}

// policyIn returns the routing policy that the properties specify, or noPolicy.
func policyIn(attrs map[string]string) string {
	for name := range attrs {
		if policyName := policyOf(name); policyName != noPolicy {
			return policyName
		}
	}
	return noPolicy
}

func isOfProvider(attribute string) bool { return strings.HasPrefix(attribute, providerPrefix) }

// policyOf returns the routing policy to which a property belongs, or noPolicy.
func policyOf(attribute string) string {
	for _, p := range policies() {
		if slices.ContainsFunc(p.properties, func(prop property) bool { return prop.name == attribute }) {
			return p.name
		}
	}
	return noPolicy
}

// checkOnlyZone returns an error if a record is meant for another hosted zone. id is "" if the zone has not been read.
func checkOnlyZone(r backend.RRset, id string) error {
	only := zoneID(strings.TrimSpace(r.Attrs[attrOnlyZone]))
	if only != "" && id != "" && only != id {
		return invalidProperty(attrOnlyZone, only, id+" in this view. If the name is meant for another view, add a rule that drops it here")
	}
	return nil
}
