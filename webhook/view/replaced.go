package view

import (
	"maps"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/zones"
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
//   - Only the A or AAAA record that it has replaced has one: that is returned. It has labels to restore if this external-dns created the
//     original for the object that requests the name now.
//   - Neither has one: ownerTXT is nil.
func (d *difference) ownershipRecord(snapshot *zones.Snapshot) (ownerTXT *backend.RRset, isOfExistingType bool, labels endpoint.Labels) {
	if owner := snapshot.OwnerOfEndpoint(d.existing); owner.Record != nil {
		return owner.Record, true, nil
	}
	for _, typ := range typesReplacedBy(d.existing.RecordType) {
		original := snapshot.OwnerOf(d.view, backend.Key{Name: d.existing.DNSName, Type: typ, SetID: d.setID})
		if original.Record == nil {
			continue
		}
		if original.IsCertainlyOurs() && original.Object() == d.object {
			labels = original.Labels()
		}
		return original.Record, false, labels
	}
	return nil, false, nil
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
