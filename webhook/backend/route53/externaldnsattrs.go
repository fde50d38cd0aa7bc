package route53

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
)

// external-dns's own provider reads the annotation aws-weight as aws/weight, and so on.
const (
	ownPrefix      = "webhook/aws-"
	providerPrefix = "aws/"

	// attrOnlyZone is the ID of the only hosted zone that may get a record. It is not stored.
	attrOnlyZone = providerPrefix + "hosted-zone-id"
)

// providerAttributes returns the names that external-dns's own provider has for the properties.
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
// A routing policy without a set identifier is ignored, because it must not stop the updates of a simple record.
func withOwnAttributes(r backend.RRset) backend.RRset {
	given := r.Attrs
	if !slices.ContainsFunc(slices.Collect(maps.Keys(given)), isOfProvider) {
		return r
	}

	r.Attrs = maps.Clone(given)
	maps.DeleteFunc(r.Attrs, func(name, _ string) bool { return isOfProvider(name) })
	ownPolicy := ""
	for name := range r.Attrs {
		ownPolicy = cmp.Or(ownPolicy, policyOf(name))
	}

	for name, value := range given {
		if !isOfProvider(name) {
			continue
		}
		own := ownPrefix + strings.TrimPrefix(name, providerPrefix)
		_, hasOwnValue := given[own]
		policyName := policyOf(own)
		contradictsOwn := ownPolicy != "" && policyName != ownPolicy
		isIgnored := policyName != "" && (r.SetID == "" || contradictsOwn)
		switch {
		case hasOwnValue, isIgnored:
			continue
		case own == attrMultiValue: // external-dns does not read its value
			r.Attrs[own] = yes
		default:
			r.Attrs[own] = value
		}
	}
	return r
}

func isOfProvider(attribute string) bool { return strings.HasPrefix(attribute, providerPrefix) }

// policyOf returns the routing policy to which a property belongs, or "".
func policyOf(attribute string) string {
	for _, p := range policies() {
		if slices.ContainsFunc(p.properties, func(prop property) bool { return prop.name == attribute }) {
			return p.name
		}
	}
	return ""
}

// checkOnlyZone returns an error if a record is meant for another hosted zone. id is "" if the zone has not been read.
func checkOnlyZone(r backend.RRset, id string) error {
	only := zoneID(strings.TrimSpace(r.Attrs[attrOnlyZone]))
	if only != "" && id != "" && only != id {
		return invalidProperty(attrOnlyZone, only, id+" in this view. If the name is meant for another view, add a rule that drops it here")
	}
	return nil
}
