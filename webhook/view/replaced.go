package view

import (
	"maps"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/publishing/deletion"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/ownership"
)

// replaced are the names at which a user manually replaced an address that external-dns had published by a CNAME, or a CNAME by an address.
// The ownership record still exists, but is for the other type, so external-dns would never update the name again. The next response to GET
// /records reports the new record with the old one's labels. external-dns then restores what the objects request.
type replaced map[hostKey]endpoint.Labels

// typesReplacedBy returns A and AAAA for a CNAME, and CNAME for other types. A name has either a CNAME or addresses.
func typesReplacedBy(typ string) []string {
	if typ != endpoint.RecordTypeCNAME {
		return []string{endpoint.RecordTypeCNAME}
	}
	return []string{endpoint.RecordTypeA, endpoint.RecordTypeAAAA}
}

// ownershipRecord finds the ownership record for d.existing. For an existing CNAME, for example, there are three results:
//   - The CNAME has an ownership record: isOfExistingType is true, and there are no labels to restore.
//   - Only the A or AAAA record that it has replaced has one: that is returned, with the result of labelsToRestore.
//   - Neither has one: ownerTXT is nil.
func (d *difference) ownershipRecord(
	snapshot *zones.Snapshot, r ownership.Registry,
) (ownerTXT *backend.RRset, isOfExistingType bool, labels endpoint.Labels) {
	k := backend.Key{Name: d.existing.DNSName, Type: d.existing.RecordType, SetID: d.setID}
	ownerTXT = snapshot.OwnershipRecord(d.view, k)
	if ownerTXT != nil {
		return ownerTXT, true, nil
	}

	for _, typ := range typesReplacedBy(k.Type) {
		original := backend.Key{Name: k.Name, Type: typ, SetID: k.SetID}
		if ownerTXT = snapshot.OwnershipRecord(d.view, original); ownerTXT != nil {
			return ownerTXT, false, d.labelsToRestore(original, ownerTXT, r)
		}
	}
	return nil, false, nil
}

// labelsToRestore returns the labels in the ownership record of a replaced record. It returns nil unless this external-dns created
// the original for the object that requests the name now.
func (d *difference) labelsToRestore(original backend.Key, ownerTXT *backend.RRset, r ownership.Registry) endpoint.Labels {
	// Owns looks up the ownership record under its configured name, so it does not find ownerTXT if that has another prefix.
	lookUpTXT := func(name string) []string {
		if ownerTXT.Name == name {
			return ownerTXT.Values
		}
		return nil
	}
	labels := zones.LabelsOf(ownerTXT)
	if !r.Owns(original.Name, original.Type, lookUpTXT) || labels[endpoint.ResourceLabelKey] != d.object {
		return nil
	}
	return labels
}

// currentReplaced returns a copy of the replaced names, or nil if there are none.
func (o *ownershipMismatches) currentReplaced() *replaced {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.replaced) == 0 {
		return nil
	}
	return new(maps.Clone(o.replaced))
}

// protect keeps external-dns from deleting the manual records, except to restore the originals. This is necessary because label makes
// them look like its own records.
func (r *replaced) protect(deletions *deletion.Tracker, views *zones.Views, snapshot *zones.Snapshot) {
	if r == nil {
		return
	}
	for at := range *r {
		for _, set := range snapshot.RRsets(views.ByName[at.view], at.name) {
			if zones.IsAddressOrCNAME(set.Type) {
				deletions.NoteReplaced(deletion.KeyOf(views.ByName[at.view], set.Key))
			}
		}
	}
}

// label gives a manual record the labels of the record that it has replaced.
func (r *replaced) label(views *zones.Views, e *endpoint.Endpoint) {
	if r == nil || !zones.IsAddressOrCNAME(e.RecordType) {
		return
	}
	v, _, _ := views.ViewOf(e.SetIdentifier)
	if labels := (*r)[hostKey{v.Name, e.DNSName}]; labels != nil {
		e.Labels = labels
	}
}
