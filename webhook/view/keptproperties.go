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
	if !slices.ContainsFunc(a.views.All, (*zones.View).HasAdjuster) {
		return
	}
	for _, e := range requested {
		kept := a.propertiesToKeep(e)
		if kept == nil {
			continue
		}
		labels := endpoint.Labels{ownership.KeepsProperties: "true"}
		maps.Copy(labels, e.Labels)
		e.Labels = labels
		ofObject := e.ProviderSpecific
		for _, name := range slices.Sorted(maps.Keys(kept)) {
			isSame := func(p endpoint.ProviderSpecificProperty) bool {
				return intree.CurrentName(p.Name) == intree.CurrentName(name)
			}
			if intree.IsKeptInTakeover(name) && !slices.ContainsFunc(ofObject, isSame) {
				e.ProviderSpecific = append(slices.Clip(e.ProviderSpecific), endpoint.ProviderSpecificProperty{Name: name, Value: kept[name]})
			}
		}
	}
}

// propertiesToKeep returns the properties of the record that was taken over for a requested one, or nil. Of a deleted record, only the
// proxy is known.
func (a *adjusting) propertiesToKeep(e *endpoint.Endpoint) map[string]string {
	if existing := a.takenOverFor(e); existing != nil {
		return existing.Attrs
	}
	if len(a.deletedBehindProxy) == 0 || !zones.IsAddressOrCNAME(e.RecordType) || !a.deletedBehindProxy[nameHash(e.DNSName)] {
		return nil
	}
	v, _, _ := a.views.ViewOf(e.SetIdentifier)
	for _, existing := range a.snapshot.RRsets(v, e.DNSName) {
		if zones.IsAddressOrCNAME(existing.Type) { // at Cloudflare, the name would not count as deleted
			return nil
		}
	}
	if !v.HasAdjuster() {
		return nil
	}
	return intree.WithProxy()
}

// takenOverFor returns the record with the label ownership.KeepsProperties that a requested one updates, replaces or joins, or nil.
func (a *adjusting) takenOverFor(e *endpoint.Endpoint) (found *backend.RRset) {
	v, _, _ := a.views.ViewOf(e.SetIdentifier)
	for _, existing := range a.snapshot.RRsets(v, e.DNSName) {
		isOtherAddress := found == nil && zones.IsAddressOrCNAME(existing.Type) && zones.IsAddressOrCNAME(e.RecordType)
		isRelated := existing.Type == e.RecordType || isOtherAddress
		if isRelated && existing.Attrs != nil && keepsProperties(a.snapshot.OwnerOf(v, existing.Key)) {
			found = existing
		}
	}
	return found
}
