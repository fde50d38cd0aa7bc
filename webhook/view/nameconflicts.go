package view

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"sync"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/idn"
	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// requestedRecords returns the set of the records that external-dns requests. Its keys have no set identifiers. It is a function so that
// the set is only built if a check needs it.
type requestedRecords func() map[deletion.Key]bool

func (requested requestedRecords) has(v *zones.View, name, typ string) bool {
	return requested()[deletion.Key{View: v.Name, Name: name, Type: typ}]
}

// requestedIn returns all requested records. A large request is decided in parts: part has the endpoints of the current one, and accepted
// and refused are the records of the earlier ones.
func requestedIn(views *zones.Views, part []*endpoint.Endpoint, accepted []deletion.Key, refused []refusal) requestedRecords {
	return sync.OnceValue(func() map[deletion.Key]bool {
		records := make(map[deletion.Key]bool, len(part)+len(accepted))
		for _, key := range accepted {
			records[deletion.Key{View: key.View, Name: key.Name, Type: key.Type}] = true
		}
		for _, r := range refused {
			records[deletion.Key{View: r.view.Name, Name: r.key.Name, Type: r.key.Type}] = true
		}
		for _, e := range part {
			v, _, ok := views.ViewOf(e.SetIdentifier)
			ascii, _ := idn.ASCII(e.DNSName)
			if name, err := backend.Name(ascii); ok && err == nil {
				records[deletion.Key{View: v.Name, Name: name, Type: e.RecordType}] = true
			}
		}
		return records
	})
}

// errReserved is returned for the names of the TXT records in which clusters store shared records and heartbeats, and for names whose
// ownership record would have such a name. It also applies to existing records.
var errReserved = errors.New("names that begin with _shared., _shared-any. or _clusters. are reserved for spokedns; choose another name")

// errBesideAlias is returned for a record at a name with a requested CNAME. To create the record, external-dns would delete the CNAME,
// which may belong to another object.
var errBesideAlias = errors.New("the existing record is an alias, which cannot have other records at its name; " +
	"instead of a CNAME, " + backend.InsteadOfCNAME)

// nameChecker finds the conflicts of a requested record with the other records of its view.
type nameChecker struct {
	registry  ownership.Registry
	snapshot  *zones.Snapshot
	requested requestedRecords
}

// conflict returns an error if the requested record r has a reserved name or set identifier, or cannot be published because of the
// other records at its name.
func (c *nameChecker) conflict(v *zones.View, r *backend.RRset) error {
	if isReserved(r.Name) {
		return errReserved
	}
	if strings.HasSuffix(r.SetID, besideSuffix) { // the webhook adds this suffix itself, and removes it before it writes
		return errReservedSetID
	}
	if isNewBesideCNAME(v, r, c.snapshot, c.requested) {
		return errBesideAlias
	}
	if err := c.checkTypeChange(v, r); err != nil {
		return err
	}
	return cmp.Or(c.checkOwnershipName(v, r), c.checkTwin(v, r))
}

// isReserved reports whether a name is reserved, or could be the ownership record of such a name.
func isReserved(name string) bool {
	if !strings.Contains(name, "_") { // this spares almost all names the search
		return false
	}
	for described := range ownership.Records(name) {
		if backend.Reserved(described) {
			return true
		}
	}
	return false
}

// checkTwin returns an error if the ownership record of a new record would also describe a manual one, which external-dns would delete.
func (c *nameChecker) checkTwin(v *zones.View, r *backend.RRset) error {
	twin := backend.Key{Name: c.registry.Format().Twin(r.Name), Type: r.Type, SetID: r.SetID}
	if twin.Name == "" || c.snapshot.RRset(v, twin) == nil || c.snapshot.OwnerOf(v, twin).State == zones.Ours {
		return nil
	}
	return fmt.Errorf("its ownership record would also be that of %s, which external-dns does not own; remove that record, or set another "+
		"--txt-wildcard-replacement (in the chart: webhook.externalDNS.txtWildcardReplacement) and run `spokedns takeover`", twin)
}

// checkOwnershipName returns an error if r has the name that the ownership record of another record needs. The owner of r could otherwise
// prevent that the other record is published.
//
// Depending on external-dns's --txt-prefix, the ownership record for the A record of www.example.org has one of two kinds of names:
//   - _owner-a.www.example.org cannot be the name of a host, so it is always reserved.
//   - a-www.example.org can be the name of a host. It is only refused for a new CNAME or TXT record, and only if the A record of
//     www.example.org exists or is requested.
func (c *nameChecker) checkOwnershipName(v *zones.View, r *backend.RRset) error {
	isAlwaysReserved := c.registry.HasUnderscoreNames()
	collidesWithTXT := r.Type == endpoint.RecordTypeCNAME || r.Type == endpoint.RecordTypeTXT
	if !isAlwaysReserved && !collidesWithTXT {
		return nil
	}
	isReservedFor := func(ownedName, ownedType string) bool {
		if isAlwaysReserved {
			return true
		}
		if c.snapshot.Has(v, r.Name, r.Type) && !v.Local {
			return false // an existing record is still updated
		}
		return c.snapshot.Has(v, ownedName, ownedType) || c.requested.has(v, ownedName, ownedType)
	}
	for ownedName, ownedType := range c.registry.NotedAt(r.Name) { // the records whose ownership record would have r's name
		if isReservedFor(ownedName, ownedType) {
			return fmt.Errorf("the name is reserved for the ownership record of %s %s; choose another name", ownedName, ownedType)
		}
	}
	return nil
}

// isNewBesideCNAME reports whether r is a new record, such as an MX, at the name of a CNAME that exists and is still requested.
func isNewBesideCNAME(v *zones.View, r *backend.RRset, snapshot *zones.Snapshot, requested requestedRecords) bool {
	switch {
	case zones.IsAddressOrCNAME(r.Type):
		return false
	case v.Local: // it must not matter which record came first, and clients need the address most
		zone, _ := snapshot.Zoning.ZoneOf(v, r.Name)
		hasAddress := requested.has(v, r.Name, endpoint.RecordTypeA) || requested.has(v, r.Name, endpoint.RecordTypeAAAA)
		return requested.has(v, r.Name, endpoint.RecordTypeCNAME) && !hasAddress && r.Name != zone
	case snapshot.Has(v, r.Name, r.Type):
		return false
	}
	cnameStays := snapshot.Has(v, r.Name, endpoint.RecordTypeCNAME) && requested.has(v, r.Name, endpoint.RecordTypeCNAME)
	return cnameStays && !isFlattened(v, r.Name, snapshot)
}

// checkTypeChange returns an error if a name changes between A, AAAA and CNAME, and external-dns would delete the old record without
// creating the new record r, which would leave the name without an address. external-dns does not create r in two cases:
//   - The name has a foreign address or CNAME, which is one that external-dns does not own.
//   - r is a CNAME, and the name has other records, such as MX.
func (c *nameChecker) checkTypeChange(v *zones.View, r *backend.RRset) error {
	if !zones.IsAddressOrCNAME(r.Type) || !c.snapshot.MayHaveOtherAddressType(r.Name, r.Type) {
		return nil
	}
	// If r's type exists, r is usually just an update. The exception: the name has our A and a foreign AAAA record, and the object changes to
	// IPv6 (or vice versa). external-dns would then delete the A record, but could not update the AAAA record.
	typeExists := c.snapshot.Has(v, r.Name, r.Type)
	if typeExists && !c.isForeignBesideOtherFamily(v, r.Key) {
		return nil
	}
	if !c.replacesOwnedAddress(v, r, typeExists) {
		return nil
	}

	if foreign := c.foreignObstacle(v, r); foreign != nil {
		if foreign.Type == r.Type {
			return errors.New("the name has a record of this type that external-dns does not own, so it cannot create this one")
		}
		return fmt.Errorf("the name has a record of type %s that external-dns does not own, so it cannot create this one beside it%s",
			foreign.Type, adviceBeside(foreign.Type, r.Type))
	}
	if r.Type == endpoint.RecordTypeCNAME && !v.Local { // see isNewBesideCNAME
		return checkCNAMEIsAlone(v, r.Name, c.requested)
	}
	return nil
}

// adviceBeside returns the end of a message about a requested record that cannot be created beside an existing one.
func adviceBeside(existing, requested string) string {
	if requested == endpoint.RecordTypeCNAME && !zones.IsAddressOrCNAME(existing) {
		return "; instead of a CNAME, " + backend.InsteadOfCNAME
	}
	return ""
}

// checkCNAMEIsAlone returns an error if an object requests a record such as MX or TXT at the name of a CNAME.
func checkCNAMEIsAlone(v *zones.View, name string, requested requestedRecords) error {
	for _, typ := range v.Backend.Limits().Types {
		if !zones.IsAddressOrCNAME(typ) && requested.has(v, name, typ) {
			return fmt.Errorf("a CNAME cannot have other records at its name (RFC 1034 §3.6.2), and an object requests one of type %s; %s",
				typ, backend.InsteadOfCNAME)
		}
	}
	return nil
}

// replacesOwnedAddress reports whether r would replace an address or CNAME that has an owner. typeExists reports whether the name already
// has a record with the type of r.
func (c *nameChecker) replacesOwnedAddress(v *zones.View, r *backend.RRset, typeExists bool) bool {
	for _, existing := range c.snapshot.RRsets(v, r.Name) {
		if !isPlannedWith(existing, r.Key) || c.lacksOwnershipRecord(v, existing.Key) {
			continue
		}
		if typeExists && c.requested.has(v, r.Name, existing.Type) {
			continue // existing is still requested and stays; external-dns merely fails to update r
		}
		if zones.IsAddressOrCNAME(existing.Type) {
			return true
		}
	}
	return false
}

// foreignObstacle returns a record without an owner that keeps external-dns from creating r, or nil.
func (c *nameChecker) foreignObstacle(v *zones.View, r *backend.RRset) (obstacle *backend.RRset) {
	for _, existing := range c.snapshot.RRsets(v, r.Name) {
		if !isPlannedWith(existing, r.Key) || !c.lacksOwnershipRecord(v, existing.Key) {
			continue
		}
		if zones.IsAddressOrCNAME(existing.Type) || mustBeAlone(v, r, c.snapshot) {
			obstacle = existing
		}
	}
	return obstacle
}

// isPlannedWith reports whether external-dns plans an existing record together with a requested one of the same name: it has the same set
// identifier, and is no ownership record.
func isPlannedWith(existing *backend.RRset, requested backend.Key) bool {
	return existing.SetID == requested.SetID && zones.OwnerIDIn(existing) == ""
}

// lacksOwnershipRecord reports whether external-dns writes ownership records, and a record has none that the webhook can read.
func (c *nameChecker) lacksOwnershipRecord(v *zones.View, k backend.Key) bool {
	return c.registry.UsesTXTRecords() && c.snapshot.OwnerOf(v, k).Record == nil
}

// mustBeAlone reports whether r is a CNAME that allows no other record at its name.
func mustBeAlone(v *zones.View, r *backend.RRset, snapshot *zones.Snapshot) bool {
	return r.Type == endpoint.RecordTypeCNAME && !isFlattened(v, r.Name, snapshot)
}

// isForeignBesideOtherFamily reports whether external-dns does not own an existing A or AAAA record, and its name has the other type, too.
func (c *nameChecker) isForeignBesideOtherFamily(v *zones.View, k backend.Key) bool {
	hasBothFamilies := c.snapshot.Has(v, k.Name, endpoint.RecordTypeAAAA) && c.snapshot.Has(v, k.Name, endpoint.RecordTypeA)
	return hasBothFamilies && c.snapshot.RRset(v, k) != nil && c.registry.UsesTXTRecords() && c.snapshot.OwnerOf(v, k).ID == ""
}

// isFlattened reports whether a CNAME at this name can exist beside records such as MX. See backend.Limits.Flattens.
func isFlattened(v *zones.View, name string, snapshot *zones.Snapshot) bool {
	zone, _ := snapshot.Zoning.ZoneOf(v, name)
	return name == zone && v.Backend.Limits().Flattens()
}
