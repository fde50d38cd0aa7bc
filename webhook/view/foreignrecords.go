package view

import (
	"errors"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// besideSuffix ends the set identifier of a record that external-dns is to create beside a record of another program, such as SPF.
//
// external-dns plans all records with the same name and set identifier together, and creates none if it does not own one of them whose type
// it manages. With the suffix, it plans the record on its own. Apply removes the suffix, so it is never stored. external-dns still
// receives the other record, and therefore neither creates nor changes one of that type.
const besideSuffix = "~spokedns-beside"

var errReservedSetID = errors.New("set identifiers that end with " + besideSuffix + " are reserved for spokedns; choose another one")

// neighborhood says how the records of other programs at a name affect the creation of a record.
type neighborhood int

const (
	unobstructed     neighborhood = iota // the record exists, or its name has no record of another program
	compatibleRecord                     // the record can coexist with those records, and replaces nothing
	furtherAddress                       // an address that can coexist with those records, and joins or replaces an address of ours
	obstructed                           // external-dns does not create the record, if it manages the type of the other record
)

// neighborhoodOf returns the neighborhood of a requested record, and the record of another program that causes it.
func (c *comparer) neighborhoodOf(v *zones.View, k backend.Key) (neighborhood, *backend.RRset) {
	if !c.registry.UsesTXTRecords() {
		return unobstructed, nil // without ownership records, the zone does not show which records are foreign
	}
	var obstacle, compatible *backend.RRset // records of other programs
	hasOwnAddress := false
	for content, existing := range c.snapshot.RRsets(v, k.Name) {
		if !isPlannedWith(existing, k) {
			continue
		}
		if existing.Type == k.Type {
			return unobstructed, nil // the record exists, so nothing has to be created
		}
		switch {
		case c.snapshot.OwnerOf(v, existing.Key).State.MayBeOurs():
			hasOwnAddress = hasOwnAddress || zones.IsAddressOrCNAME(existing.Type)
		case mayJoin(k.Type, existing, content.Zone):
			compatible = existing
		default:
			obstacle = existing
		}
	}

	switch {
	case obstacle != nil:
		return obstructed, obstacle
	case compatible == nil:
		return unobstructed, nil
	case hasOwnAddress && zones.IsAddressOrCNAME(k.Type):
		return furtherAddress, compatible
	}
	return compatibleRecord, compatible
}

// mayJoin reports whether a record of a type may be created beside a record of another program. They conflict if one of them must be alone
// at its name, or if both determine the addresses of the name.
func mayJoin(typ string, foreign *backend.RRset, zone string) bool {
	mustBeAlone := func(typ string) bool {
		isDelegation := typ == endpoint.RecordTypeNS && foreign.Name != zone
		return isDelegation || typ == endpoint.RecordTypeCNAME
	}
	areAddresses := zones.IsAddressOrCNAME(typ) && zones.IsAddressOrCNAME(foreign.Type)
	return !mustBeAlone(typ) && !mustBeAlone(foreign.Type) && !areAddresses
}

// separateFromForeign adds besideSuffix to the records that external-dns would not create otherwise.
func (a *adjusting) separateFromForeign(out []*endpoint.Endpoint) {
	for _, e := range out {
		if !zones.IsAddressOrCNAME(e.RecordType) || a.snapshot.MayHaveNonAddress(e.DNSName) {
			a.addSuffixIfNeeded(e)
		}
	}
}

func (a *adjusting) addSuffixIfNeeded(e *endpoint.Endpoint) {
	v, setID, _ := a.views.ViewOf(e.SetIdentifier)
	key := backend.Key{Name: e.DNSName, Type: e.RecordType, SetID: setID}
	situation, _ := a.comparer.neighborhoodOf(v, key)
	switch situation {
	case compatibleRecord:
		// external-dns first gets one synchronization to create the record without the suffix, which works in most installations.
		// The suffix has a risk: if external-dns has a registry outside the zone, unknown to the webhook, that registry would store it.
		if a.deletions.WasDesired(deletion.KeyOf(v, key)) {
			e.SetIdentifier += besideSuffix
		} else {
			a.synchronization.Invalidate() // the next synchronization must not wait for a change
		}
	case furtherAddress:
		// This address cannot wait, because external-dns would delete the one that it replaces.
		e.SetIdentifier += besideSuffix
	}
}
