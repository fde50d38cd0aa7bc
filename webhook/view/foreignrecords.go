package view

import (
	"errors"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/base/parallel"
	"github.com/spokedns/spokedns/webhook/internal/publishing/deletion"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
)

// besideSuffix ends the set identifier of an address that external-dns is to create beside a record of another program, such as SPF.
//
// external-dns plans all records with the same name and set identifier together, and creates none if it does not own one of them whose type
// it manages. With the suffix, it plans the address on its own. Apply removes the suffix, so it is never stored. external-dns still
// receives the other record, and therefore neither creates nor changes one of that type.
const besideSuffix = "~spokedns-beside"

var errReservedSetID = errors.New("set identifiers that end with " + besideSuffix + " are reserved for spokedns; choose another one")

// neighborhood says how the records of other programs at a name affect the creation of a record.
type neighborhood int

const (
	unobstructed   neighborhood = iota // the record exists, or its name has no record of another program
	firstAddress                       // an address that can coexist with those records, and the name has no address yet
	furtherAddress                     // an address that can coexist with those records, and joins or replaces an address of ours
	obstructed                         // external-dns does not create the record, if it manages the type of the other record
)

// neighborhoodOf returns the neighborhood of a requested record, and the record of another program that causes it.
func (p *Provider) neighborhoodOf(v *zones.View, k backend.Key, snapshot *zones.Snapshot) (neighborhood, *backend.RRset) {
	if !p.config.Registry.Written() {
		return unobstructed, nil
	}
	var obstacle, neighbor *backend.RRset
	address := firstAddress
	for content, existing := range snapshot.RRsets(v, k.Name) {
		switch {
		case existing.SetID != k.SetID || zones.OwnerOf(existing) != "":
			continue
		case existing.Type == k.Type:
			return unobstructed, nil
		case p.isOwnID(snapshot.Labels(content, existing.Key)[endpoint.OwnerLabelKey]):
			if zones.IsAddressOrCNAME(existing.Type) {
				address = furtherAddress
			}
		case mayJoin(k.Type, existing, content.Zone):
			neighbor = existing
		default:
			obstacle = existing
		}
	}
	switch {
	case obstacle != nil:
		return obstructed, obstacle
	case neighbor != nil:
		return address, neighbor
	}
	return unobstructed, nil
}

// mayJoin reports whether a record of a type may be created beside a record of another program. Only addresses may, and only if the other
// record does not determine the addresses of the name.
func mayJoin(typ string, foreign *backend.RRset, zone string) bool {
	isAddress := typ == endpoint.RecordTypeA || typ == endpoint.RecordTypeAAAA
	isDelegation := foreign.Type == endpoint.RecordTypeNS && foreign.Name != zone
	return isAddress && !isDelegation && !zones.IsAddressOrCNAME(foreign.Type)
}

// separateFromForeign adds besideSuffix to the addresses that external-dns would not create otherwise.
//
// The first address of a name gets the suffix only after external-dns has had one synchronization to create the record.
// Most installations never need the suffix, and a registry outside the zone, which the configuration may fail to mention, would store it.
// A further address cannot wait, because external-dns would delete the one that it replaces.
func (a *adjusting) separateFromForeign(out []*endpoint.Endpoint) error {
	return parallel.InChunks(len(out), func(_, from, to int) {
		for _, e := range out[from:to] {
			if !a.snapshot.MayHaveNonAddress(e.DNSName) {
				continue
			}
			v, setID, _ := a.views.ViewOf(e.SetIdentifier)
			key := backend.Key{Name: e.DNSName, Type: e.RecordType, SetID: setID}
			found, _ := a.neighborhoodOf(v, key, a.snapshot)
			switch {
			case found == firstAddress && !a.deletions.WasRequested(deletion.KeyOf(v, key)):
				a.inSyncVersion.Store(nil) // the next synchronization must not wait for a change
			case found == firstAddress, found == furtherAddress:
				e.SetIdentifier += besideSuffix
			}
		}
	})
}
