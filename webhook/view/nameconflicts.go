package view

import (
	"errors"
	"fmt"
	"strings"
	"sync"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/idn"
	"github.com/spokedns/spokedns/webhook/internal/publishing/deletion"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/ownership"
)

// requestedIn returns a function that returns all requested records: the endpoints in the slice in, and the records that were accepted or
// refused in earlier parts of the request. The set is computed at the function's first call.
func (p *Provider) requestedIn(in []*endpoint.Endpoint, accepted []deletion.Key, refused []refusal) func() map[deletion.Key]bool {
	return sync.OnceValue(func() map[deletion.Key]bool {
		records := make(map[deletion.Key]bool, len(in)+len(accepted))
		for _, key := range accepted {
			records[deletion.Key{View: key.View, Name: key.Name, Type: key.Type}] = true
		}
		for _, r := range refused {
			records[deletion.Key{View: r.view.Name, Name: r.key.Name, Type: r.key.Type}] = true
		}
		for _, e := range in {
			v, _, ok := p.views.ViewOf(e.SetIdentifier)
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
var errBesideAlias = errors.New("the existing record is an alias, which cannot have other records at its name")

// nameConflict returns an error if r has a name that is needed for an ownership record, or for a TXT record of shared names. The owner of r
// could otherwise prevent that another object's name is published.
//
// If ownership records have names that hosts can have, too, such as a-www.example.org, only CNAME and TXT records are conflicts, and only
// if the host (www.example.org) has a record. Existing records are still updated.
func (p *Provider) nameConflict(v *zones.View, r *backend.RRset, snapshot *zones.Snapshot, requested func() map[deletion.Key]bool) error {
	for name := range ownership.Records(r.Name) {
		if backend.Reserved(name) {
			return errReserved
		}
	}
	if strings.HasSuffix(r.SetID, besideSuffix) {
		return errReservedSetID
	}
	if isNewBesideCNAME(v, r, snapshot, requested) {
		return errBesideAlias
	}
	if err := p.blockedReplacement(v, r, snapshot, requested); err != nil {
		return err
	}

	isAlwaysReserved := p.config.Registry.HasUnderscoreNames()
	mayConflict := isAlwaysReserved || r.Type == endpoint.RecordTypeCNAME || r.Type == endpoint.RecordTypeTXT
	if !mayConflict {
		return nil
	}
	for name, typ := range p.config.Registry.NotedAt(r.Name) {
		displacesOwnership := func() bool {
			if snapshot.Has(v, r.Name, r.Type) {
				return false
			}
			return snapshot.Has(v, name, typ) || requested()[deletion.Key{View: v.Name, Name: name, Type: typ}]
		}
		if isAlwaysReserved || displacesOwnership() {
			return fmt.Errorf("the name is reserved for the ownership record of %s %s; choose another name", name, typ)
		}
	}
	return nil
}

// isNewBesideCNAME reports whether r is a new record that neither replaces the requested CNAME at its name, nor can exist beside it.
func isNewBesideCNAME(v *zones.View, r *backend.RRset, snapshot *zones.Snapshot, requested func() map[deletion.Key]bool) bool {
	if zones.IsAddressOrCNAME(r.Type) || snapshot.Has(v, r.Name, r.Type) {
		return false
	}
	cname := deletion.Key{View: v.Name, Name: r.Name, Type: endpoint.RecordTypeCNAME}
	return snapshot.Has(v, cname.Name, cname.Type) && requested()[cname] && !isFlattened(v, r.Name, snapshot)
}

// blockedReplacement returns an error if r would replace an address or CNAME of another type, and external-dns would delete the old record
// without creating r. It creates no CNAME beside other records, and nothing beside or in place of an address that it does not own.
func (p *Provider) blockedReplacement(
	v *zones.View, r *backend.RRset, snapshot *zones.Snapshot, requested func() map[deletion.Key]bool,
) error {
	if !zones.IsAddressOrCNAME(r.Type) || !snapshot.MayHaveOtherAddressType(r.Name, r.Type) {
		return nil
	}
	exists := snapshot.Has(v, r.Name, r.Type)
	if exists && !p.isForeignBesideOtherFamily(v, r.Key, snapshot) {
		return nil
	}

	replaced, foreign := p.displacedBy(v, r, exists, snapshot, requested)
	if replaced == nil {
		return nil
	}
	if foreign != nil && foreign.Type == r.Type {
		return errors.New("the name has a record of this type that external-dns does not own, so it cannot create this one")
	}
	if foreign != nil {
		return fmt.Errorf("the name has a record of type %s that external-dns does not own, so it cannot create this one beside it", foreign.Type)
	}
	for _, typ := range v.Backend.Limits().Types {
		if r.Type == endpoint.RecordTypeCNAME && !zones.IsAddressOrCNAME(typ) &&
			requested()[deletion.Key{View: v.Name, Name: r.Name, Type: typ}] {
			return fmt.Errorf("a CNAME cannot have other records at its name (RFC 1034 §3.6.2), and an object requests one of type %s", typ)
		}
	}
	return nil
}

// displacedBy returns the existing address or CNAME that r would replace, and a record without an owner that prevents the creation of r.
// Each can be nil. exists reports whether the name has a record with the type of r.
func (p *Provider) displacedBy(
	v *zones.View, r *backend.RRset, exists bool, snapshot *zones.Snapshot, requested func() map[deletion.Key]bool,
) (replaced, foreign *backend.RRset) {
	for _, existing := range snapshot.RRsets(v, r.Name) {
		isAddress := zones.IsAddressOrCNAME(existing.Type)
		switch {
		case existing.SetID != r.SetID || zones.OwnerOf(existing) != "":
			continue
		case p.config.Registry.Written() && snapshot.OwnershipRecord(v, existing.Key) == nil:
			if isAddress || mustBeAlone(v, r, snapshot) {
				foreign = existing
			}
		case exists && requested()[deletion.Key{View: v.Name, Name: r.Name, Type: existing.Type}]: // existing stays; r is just not updated
		case isAddress:
			replaced = existing
		}
	}
	return replaced, foreign
}

// mustBeAlone reports whether r is a CNAME that allows no other record at its name.
func mustBeAlone(v *zones.View, r *backend.RRset, snapshot *zones.Snapshot) bool {
	return r.Type == endpoint.RecordTypeCNAME && !isFlattened(v, r.Name, snapshot)
}

// isForeignBesideOtherFamily reports whether external-dns does not own an existing A or AAAA record, and its name has the other type, too.
func (p *Provider) isForeignBesideOtherFamily(v *zones.View, k backend.Key, snapshot *zones.Snapshot) bool {
	both := snapshot.Has(v, k.Name, endpoint.RecordTypeAAAA) && snapshot.Has(v, k.Name, endpoint.RecordTypeA)
	if !both || !p.config.Registry.Written() || snapshot.OwnershipRecord(v, k) != nil {
		return false
	}
	for content, existing := range snapshot.RRsets(v, k.Name) {
		if existing.Key == k {
			return content.LostLabels[k] == nil // a record whose ownership record was deleted stays owned
		}
	}
	return false
}

// isFlattened reports whether a CNAME at this name can exist beside records such as MX. See backend.Limits.Flattens.
func isFlattened(v *zones.View, name string, snapshot *zones.Snapshot) bool {
	zone, _ := snapshot.Zoning.ZoneOf(v, name)
	return name == zone && v.Backend.Limits().Flattens()
}
