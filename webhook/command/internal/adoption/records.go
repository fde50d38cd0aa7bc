package adoption

import (
	"cmp"
	"slices"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/internal/ownername"
	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/status"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Name is a name with records that external-dns does not own. external-dns takes ownership of it only if an object requests the name, and
// no ownership record has another owner, whatever its prefix or suffix.
type Name struct {
	View, Host string
	Left       string               // why external-dns must not take ownership; "" if it can
	Records    []*endpoint.Endpoint // the existing records to take ownership of
	Kept       []status.Record      // the addresses of the other family, which stay without an owner

	claims []claim.Ref
}

// Zones contains the records of all views, as external-dns receives them.
type Zones struct {
	configured       ownername.Format
	viewOf           func(setID string) string
	recordTypes      map[viewHost][]string // the types of the records
	owners           map[viewHost][]owner
	ownershipRecords map[endpoint.EndpointKey]*endpoint.Endpoint
	matches          map[*endpoint.Endpoint][]ownername.Match // by ownership record
}

type viewHost struct{ view, host string }

// owner is the content of an ownership record.
type owner struct {
	record string // the name of the ownership record
	id     string // the owner ID; "" if the ownership record is encrypted
	object string // the object that requested the record
}

// Read indexes the records that external-dns receives. viewOf returns the view of a set identifier.
func Read(records []*endpoint.Endpoint, configured ownername.Format, viewOf func(setID string) string) *Zones {
	z := &Zones{
		configured:       configured,
		viewOf:           viewOf,
		recordTypes:      map[viewHost][]string{},
		owners:           map[viewHost][]owner{},
		ownershipRecords: map[endpoint.EndpointKey]*endpoint.Endpoint{},
		matches:          map[*endpoint.Endpoint][]ownername.Match{},
	}
	var texts []ownername.Text
	var endpoints []*endpoint.Endpoint // of the texts
	for _, e := range records {
		if o, ok := ownerOf(e); ok {
			texts, endpoints = append(texts, ownername.Text{Name: e.DNSName, Owner: o.id}), append(endpoints, e)
			if isEncrypted := o.id == ""; !isEncrypted {
				z.ownershipRecords[e.Key()] = e
			}
			continue
		}
		name := viewHost{viewOf(e.SetIdentifier), e.DNSName}
		z.recordTypes[name] = append(z.recordTypes[name], e.RecordType)
	}
	exists := func(i int, host, typ string) bool { return z.recordsAt(endpoints[i].SetIdentifier, host, typ) != nil }
	for i, matches := range ownername.Read(texts, configured, exists) {
		e := endpoints[i]
		o, _ := ownerOf(e)
		z.matches[e] = matches
		for _, m := range matches { // any match is enough to leave a name alone
			name := viewHost{viewOf(e.SetIdentifier), m.Host}
			z.owners[name] = append(z.owners[name], o)
		}
	}
	return z
}

// ownerOf parses an ownership record. ok is false if e is not one.
func ownerOf(e *endpoint.Endpoint) (o owner, ok bool) {
	if e.RecordType != endpoint.RecordTypeTXT {
		return owner{}, false
	}
	o.record = e.DNSName
	isEncrypted := false
	for _, value := range e.Targets {
		text := backend.Text(value)
		if labels := ownership.Labels(text); labels != nil {
			o.id, o.object = labels[endpoint.OwnerLabelKey], labels[endpoint.ResourceLabelKey]
			return o, true
		}
		isEncrypted = isEncrypted || ownership.Sealed(text)
	}
	return o, isEncrypted
}

// Names returns the names that objects request and that have records that external-dns does not own. from is another owner ID
// whose records may be taken, because its cluster no longer exists.
func (z *Zones) Names(names []status.Name, unowned []*endpoint.Endpoint, own, from string) (all []Name) {
	records := map[viewHost][]*endpoint.Endpoint{}
	for _, e := range unowned {
		key := viewHost{z.viewOf(e.SetIdentifier), e.DNSName}
		records[key] = append(records[key], e)
	}
	for _, n := range names {
		key := viewHost{n.View, n.Host}
		isRequested := len(n.Claims) > 0 || n.Decision != "" // only external-dns knows names from templates, and objects of other kinds
		needsOwner := len(records[key]) > 0
		switch {
		case n.State == status.Held && needsOwner: // it is unknown what external-dns would do with its records
			all = append(all, Name{View: n.View, Host: n.Host, Left: n.Why + ". Run takeover when the name is no longer held"})
		case n.State == status.LeftAlone && !needsOwner:
			all = append(all, Name{View: n.View, Host: n.Host, Left: n.Why})
		}
		if !isRequested || !needsOwner || !wantsToPublish(n.State) {
			continue
		}
		found := Name{View: n.View, Host: n.Host, Records: records[key], claims: slices.Concat(n.Claims, labeledObjects(records[key]))}
		found.Left = z.Left(found, own, from)
		found.Kept = slices.DeleteFunc(slices.Clone(n.Records), func(r status.Record) bool {
			isTaken := slices.ContainsFunc(found.Records, func(e *endpoint.Endpoint) bool { return e.RecordType == r.Type })
			return isTaken || r.Owner != "" || !zones.IsAddressOrCNAME(r.Type)
		})
		all = append(all, found)
	}
	return all
}

func labeledObjects(records []*endpoint.Endpoint) (objects []claim.Ref) {
	for _, e := range records {
		if ref, ok := claim.ParseRef(e.Labels[endpoint.ResourceLabelKey]); ok {
			objects = append(objects, ref)
		}
	}
	return objects
}

// Owners returns the owner IDs in the ownership records of a host.
func (z *Zones) Owners(view, host string) (ids []string) {
	for _, o := range z.owners[viewHost{view, host}] {
		ids = append(ids, o.id)
	}
	return ids
}

// Left returns why external-dns must not take ownership of a name, or "" if it can.
func (z *Zones) Left(n Name, own, from string) (why string) {
	for _, o := range z.owners[viewHost{n.View, n.Host}] {
		isFormerOwner := from != "" && o.id == from
		if !isFormerOwner {
			why = cmp.Or(why, o.whyKept(n.claims, own))
		}
	}
	return why
}

// whyKept returns why external-dns must not take ownership from this owner, or "" if the owner is external-dns itself, with another prefix.
func (o owner) whyKept(claims []claim.Ref, own string) string {
	switch {
	case o.id == "":
		return "its ownership record " + o.record + " is encrypted"
	case o.id != own:
		return "external-dns does not own it: its owner ID is " + o.id
	case o.object != "" && !slices.ContainsFunc(claims, func(c claim.Ref) bool { return c.String() == o.object }):
		return "another external-dns instance with the same owner ID created the record for " + o.object
	}
	return ""
}

// Changes returns the changes that create the given ownership records. If another owner has an ownership record with the same name, its
// value is replaced, and all other values are kept.
func (z *Zones) Changes(ownershipRecords []*endpoint.Endpoint) *plan.Changes {
	changes := &plan.Changes{}
	for _, record := range ownershipRecords {
		old := z.ownershipRecords[record.Key()]
		if old == nil {
			changes.Create = append(changes.Create, record)
			continue
		}
		otherValues := slices.DeleteFunc(slices.Clone(old.Targets), func(target string) bool { return ownership.Of(backend.Text(target)) != "" })
		record.Targets = append(record.Targets, otherValues...)
		changes.UpdateOld = append(changes.UpdateOld, old)
		changes.UpdateNew = append(changes.UpdateNew, record)
	}
	return changes
}

// superseded returns the former owner's ownership records that only describe taken records, and that the new ownership records do not
// overwrite. If they were kept, external-dns could not create a name again after its deletion.
func (z *Zones) superseded(taken, ownershipRecords []*endpoint.Endpoint, from string) (all []*endpoint.Endpoint) {
	written := map[endpoint.EndpointKey]bool{}
	for _, e := range slices.Concat(taken, ownershipRecords) {
		written[e.Key()] = true
	}
	for key, e := range z.ownershipRecords {
		hasOtherValues := len(e.Targets) > 1
		if o, _ := ownerOf(e); o.id != from || written[key] || hasOtherValues {
			continue
		}
		var described []endpoint.EndpointKey
		for _, m := range z.matches[e] {
			described = append(described, z.recordsAt(e.SetIdentifier, m.Host, m.Type)...)
		}
		describesOthers := slices.ContainsFunc(described, func(k endpoint.EndpointKey) bool { return !written[k] })
		if len(described) > 0 && !describesOthers {
			all = append(all, e.DeepCopy().WithLabel(endpoint.OwnedRecordLabelKey, described[0].DNSName))
		}
	}
	return all
}

// hasConfiguredName reports whether an ownership record has the current prefix, in any format that external-dns has used. external-dns
// maintains such a record itself.
func (z *Zones) hasConfiguredName(e *endpoint.Endpoint) bool {
	return slices.ContainsFunc(z.matches[z.ownershipRecords[e.Key()]], func(m ownername.Match) bool {
		return m.Form == ownername.AsConfigured || z.configured.Name(m.Host, m.Type) == e.DNSName
	})
}

// recordsAt returns the existing records of a host that an ownership record with a set identifier and a type in its name describes.
func (z *Zones) recordsAt(setID, host, typeInName string) (keys []endpoint.EndpointKey) {
	for _, typ := range z.recordTypes[viewHost{z.viewOf(setID), host}] {
		mayBeFormerAlias := typeInName == endpoint.RecordTypeCNAME && typ == endpoint.RecordTypeA // before external-dns v0.22
		if typeInName == ownername.AnyType || typeInName == typ || mayBeFormerAlias {
			keys = append(keys, endpoint.EndpointKey{DNSName: host, RecordType: typ, SetIdentifier: setID})
		}
	}
	return keys
}
