package view

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/deletion"
	"github.com/spokedns/spokedns/webhook/internal/zones"
	"github.com/spokedns/spokedns/webhook/ownership"
)

// replaced are the names at which a user manually replaced an address that external-dns had published by a CNAME, or a CNAME by an address.
// The ownership record still exists, but is for the other type, so external-dns would never update the name again. The next response to GET
// /records reports the new record with the old one's labels. external-dns then restores what the objects request.
type replaced map[hostKey]endpoint.Labels

// types returns CNAME, or the address types. A name has only one of the two.
func types(alias bool) []string {
	if alias {
		return []string{endpoint.RecordTypeCNAME}
	}
	return []string{endpoint.RecordTypeA, endpoint.RecordTypeAAAA}
}

// ownershipRecord returns the ownership record for the existing record, with matches = true. An alias of Route 53 is an A record whose
// ownership record is for a CNAME. Otherwise, it returns the ownership record of a record that the existing one has replaced, with its
// labels if this external-dns created it for the object that requests the name now.
func (d *difference) ownershipRecord(
	snapshot *zones.Snapshot, r ownership.Registry,
) (text *backend.RRset, matches bool, labels endpoint.Labels) {
	k := backend.Key{Name: d.existing.DNSName, Type: d.existing.RecordType, SetID: d.setID}
	if text = snapshot.OwnershipRecord(d.view, k); text != nil {
		return text, true, nil
	}
	alias, _ := d.existing.GetProviderSpecificProperty("alias")
	for _, k.Type = range types(k.Type != endpoint.RecordTypeCNAME) {
		if text = snapshot.OwnershipRecord(d.view, k); text == nil {
			continue
		}
		if alias == "true" && k.Type == endpoint.RecordTypeCNAME {
			return text, true, nil
		}
		itself := func(name string) []string {
			if text.Name == name {
				return text.Values
			}
			return nil
		}
		if labels = zones.LabelsOf(text); !r.Owns(k.Name, k.Type, itself) || labels[endpoint.ResourceLabelKey] != d.object {
			labels = nil
		}
		return text, false, labels
	}
	return nil, false, nil
}

// asOwned adds the labels in ownershipMismatches.replaced to the endpoints, which it modifies.
func (p *Provider) asOwned(all []*endpoint.Endpoint) []*endpoint.Endpoint {
	p.ownershipMismatches.mu.Lock()
	defer p.ownershipMismatches.mu.Unlock()
	if len(p.ownershipMismatches.replaced) == 0 {
		return all
	}
	for _, e := range all {
		v, setID, _ := p.views.ViewOf(e.SetIdentifier)
		labels := p.ownershipMismatches.replaced[hostKey{v.Name, e.DNSName}]
		if labels != nil && slices.Contains(slices.Concat(types(true), types(false)), e.RecordType) {
			e.Labels = labels
			p.deletions.NoteReplaced(deletion.Key{View: v.Name, Name: e.DNSName, Type: e.RecordType, SetID: setID})
		}
	}
	return all
}
