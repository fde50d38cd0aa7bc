package view

import (
	"maps"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/intree"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// keepProperties gives requested records the properties of the records that were taken over for them, unless an object sets these
// properties. Otherwise, the provider would apply its defaults, and so reveal an address that Cloudflare's proxy hides.
func (a *adjusting) keepProperties(requested []*endpoint.Endpoint) {
	if !slices.ContainsFunc(a.views.All, hasAdjuster) {
		return
	}
	for _, e := range requested {
		existing := a.takenOverFor(e)
		if existing == nil {
			continue
		}
		labels := endpoint.Labels{ownership.KeepsProperties: "true"}
		maps.Copy(labels, e.Labels)
		e.Labels = labels
		for _, name := range slices.Sorted(maps.Keys(existing.Attrs)) {
			isSame := func(p endpoint.ProviderSpecificProperty) bool {
				return intree.CurrentName(p.Name) == intree.CurrentName(name)
			}
			if intree.IsKeptInTakeover(name) && !slices.ContainsFunc(e.ProviderSpecific, isSame) {
				e.ProviderSpecific = append(slices.Clip(e.ProviderSpecific), endpoint.ProviderSpecificProperty{Name: name, Value: existing.Attrs[name]})
			}
		}
	}
}

// takenOverFor returns the record with the label ownership.KeepsProperties that a requested one updates, replaces or joins, or nil.
func (a *adjusting) takenOverFor(e *endpoint.Endpoint) (found *backend.RRset) {
	v, _, _ := a.views.ViewOf(e.SetIdentifier)
	for _, existing := range a.snapshot.RRsets(v, e.DNSName) {
		isOtherAddress := found == nil && zones.IsAddressOrCNAME(existing.Type) && zones.IsAddressOrCNAME(e.RecordType)
		isRelated := existing.Type == e.RecordType || isOtherAddress
		if isRelated && existing.Attrs != nil && a.snapshot.OwnerOf(v, existing.Key).Labels()[ownership.KeepsProperties] != "" {
			found = existing
		}
	}
	return found
}
