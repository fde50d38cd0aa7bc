package view

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/idn"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/ownership"
)

// entry is a change of one RRset of a view. unit is a host name: the changes of its records and ownership records are made together.
type entry struct {
	view        *zones.View
	zone        string
	key         backend.Key
	old, new    *backend.RRset
	unit        string
	owner       string // the owner label, if there is one
	object      string // the resource label of a deleted record, if there is one: the object for which it was published
	namespace   string // the namespace of the object that requests the record; only set with names.exclusive
	takenOver   bool   // external-dns took ownership of the record after another program had created it
	isOwnership bool   // the RRset is an ownership record, or a TXT record of package share
	removed     bool   // external-dns requests to delete the RRset; new may be set, too
	refused     error  // why the change is invalid
	postponed   bool   // the change is not made now, which is no failure; see errPostponed and withoutConflicts
	guard       bool   // the entry is only a precondition; see backend.Change
	why         string // the reason for the change, if it does not follow from the rules
	notOwned    error  // why external-dns must not change the RRset, if external-dns cannot know that

	backedOff *backend.Error // the last error of a creation that is not attempted now; see markBackedOff
}

// createsRecord reports whether the change is valid and due, and creates a record other than an ownership record.
func (x *entry) createsRecord() bool {
	return x.refused == nil && x.backedOff == nil && x.old == nil && x.new != nil && !x.isOwnership
}

func (x *entry) op() string {
	switch {
	case x.old == nil:
		return "create"
	case x.new == nil:
		return "delete"
	}
	return "update"
}

// changesNothing reports whether the record is not changed: its deletion is postponed, or it already has its new state. With
// --migrate-from-txt-owner, external-dns requests such updates of all its records.
func (x *entry) changesNothing() bool {
	if x.postponed {
		return true
	}
	if x.old == nil || !zones.Stored(x.old).Same(x.new) {
		return false
	}
	return x.new.TTL == 0 || x.old.TTL == x.new.TTL
}

// rrsetKey is an RRset of a view.
type rrsetKey struct {
	view *zones.View
	backend.Key
}

// intake converts the endpoints of an Apply into entries, one for each RRset. If an RRset occurs twice, they are merged: a deletion and a
// creation become an update, and two creations become one with the values of both.
type intake struct {
	provider *Provider
	zoning   *zones.Zoning
	entries  []*entry
	byKey    map[rrsetKey]map[string]*entry // by the key without its name, and then by name, which needs half the time and memory
	values   []string                       // the values of the previous RRset; see detach
}

// entriesOf returns an entry for each RRset in the changes of external-dns. Invalid ones are included, with the field refused.
func (p *Provider) entriesOf(parts iter.Seq2[*plan.Changes, error]) ([]*entry, error) {
	in := intake{provider: p, zoning: p.zones.Zoning(), byKey: map[rrsetKey]map[string]*entry{}}
	for part, err := range parts {
		if err != nil {
			return nil, err
		}
		in.addAll(part.Delete, roleDeleted)
		in.addAll(part.UpdateOld, roleOld)
		in.addAll(part.UpdateNew, roleNew)
		in.addAll(part.Create, roleNew)
	}
	// An UpdateOld without its UpdateNew is no request to delete.
	in.entries = slices.DeleteFunc(in.entries, func(x *entry) bool { return x.refused == nil && x.new == nil && !x.removed })
	return in.entries, nil
}

// role says from which list of plan.Changes an endpoint comes.
type role int

const (
	roleOld     role = iota // UpdateOld
	roleDeleted             // Delete
	roleNew                 // UpdateNew and Create
)

func (in *intake) addAll(endpoints []*endpoint.Endpoint, as role) {
	for _, e := range endpoints {
		in.add(e, as)
	}
}

func (in *intake) add(e *endpoint.Endpoint, as role) {
	if e == nil {
		return
	}
	// Adjust adds this suffix to make external-dns create an address beside another program's record. It is never stored in a zone.
	id, isBeside := strings.CutSuffix(e.SetIdentifier, besideSuffix)
	if isBeside && as != roleNew {
		return // an old record with the suffix only exists in the cache of external-dns (--txt-cache-interval)
	}
	v, setID, ok := in.provider.views.ViewOf(id)
	if !ok {
		in.entries = append(in.entries, &entry{
			key: backend.Key{Name: e.DNSName, Type: e.RecordType, SetID: e.SetIdentifier}, unit: e.DNSName,
			removed: as == roleDeleted,
			refused: fmt.Errorf("set identifier %q names no view; there are %q", e.SetIdentifier, in.provider.views.Names),
		})
		return
	}

	r, invalid := v.RRsetOf(e, setID)
	if invalid != nil { // the endpoint still gets an entry, under its canonical name if possible, and is refused below
		if name, nameErr := backend.Name(r.Name); nameErr == nil {
			r.Name = name
		}
	}
	x := in.entry(v, r.Key)
	in.detach(&r, x)
	setClone(&x.unit, unitOf(e, r.Name))
	in.readLabels(x, e, as)
	x.removed = x.removed || as == roleDeleted

	zone, isInUse := in.zoneOf(x)
	x.zone = zone
	switch {
	case invalid != nil:
		x.refused = invalid
	case !isInUse:
		x.refused = in.whyNoZoneInUse(x)
	case as == roleNew:
		x.setNew(&r)
	case x.old == nil: // of several old states, the first one counts
		x.old = &r
	}
}

// zoneOf returns the zone of an entry, which is "" if there is none.
func (in *intake) zoneOf(x *entry) (zone string, isInUse bool) {
	if x.isOwnership && x.view.Names.Match(x.unit) {
		// The view's domain filter only has to match the owned name: a filter for dev.example.org excludes a-dev.example.org.
		return in.zoning.ZoneAround(x.view, x.key.Name)
	}
	return in.zoning.ZoneOf(x.view, x.key.Name)
}

// whyNoZoneInUse returns the error for an entry that has no zone, or whose zone is not in use.
func (in *intake) whyNoZoneInUse(x *entry) error {
	v := x.view
	switch {
	case x.zone != "":
		return fmt.Errorf("zone %s of view %s is not in use: %s", x.zone, v.Name, in.zoning.Of[v.In(x.zone)].Waits)
	case x.isOwnership && in.inZone(v, x.unit):
		return fmt.Errorf("the ownership record of %s %w", x.unit, errOutsideZone)
	}
	return fmt.Errorf("the name is in no zone of view %s", v)
}

// readLabels adds to an entry what the labels of one of its endpoints say.
func (in *intake) readLabels(x *entry, e *endpoint.Endpoint, as role) {
	if owner := e.Labels[endpoint.OwnerLabelKey]; owner != "" {
		setClone(&x.owner, owner)
	}
	if as == roleNew && in.provider.config.Policy.Exclusive() {
		setClone(&x.namespace, ownership.Namespace(e.Labels[endpoint.ResourceLabelKey]))
	}
	if as == roleDeleted {
		x.takenOver = x.takenOver || e.Labels[ownership.TakenOver] != ""
		setClone(&x.object, e.Labels[endpoint.ResourceLabelKey])
	}
	x.isOwnership = x.isOwnership || e.Labels[endpoint.OwnedRecordLabelKey] != ""
}

func (in *intake) inZone(v *zones.View, name string) bool {
	_, inside := in.zoning.ZoneOf(v, name)
	return inside
}

// detach replaces the strings of an RRset, so that they do not keep the much larger request in memory. It reuses the strings of the entry,
// or the values of the previous RRset, which are often the same (the address of a hub). All other strings are copied.
func (in *intake) detach(r *backend.RRset, x *entry) {
	r.Key = x.key
	switch {
	case x.old != nil && slices.Equal(r.Values, x.old.Values):
		r.Values = x.old.Values
	case slices.Equal(r.Values, in.values):
		r.Values = in.values
	default:
		r.Values = slices.Clone(r.Values)
		for i, v := range r.Values {
			r.Values[i] = strings.Clone(v)
		}
	}
	in.values = r.Values
	if r.Attrs != nil {
		attrs := make(map[string]string, len(r.Attrs))
		for k, v := range r.Attrs {
			attrs[strings.Clone(k)] = strings.Clone(v)
		}
		r.Attrs = attrs
	}
}

// setClone sets *to to a copy of text. It allocates nothing if they are equal already.
func setClone(to *string, text string) {
	if *to != text {
		*to = strings.Clone(text)
	}
}

// entry returns the entry of a key, and creates it if necessary.
func (in *intake) entry(v *zones.View, key backend.Key) *entry {
	withoutName := rrsetKey{v, backend.Key{Type: key.Type, SetID: key.SetID}}
	byName := in.byKey[withoutName]
	if x := byName[key.Name]; x != nil {
		return x
	}

	// The entry and the maps get copies of the strings, so that they do not keep the request in memory.
	key.Name, key.Type, key.SetID = strings.Clone(key.Name), strings.Clone(key.Type), strings.Clone(key.SetID)
	if byName == nil {
		byName = map[string]*entry{}
		withoutName.Type, withoutName.SetID = key.Type, key.SetID
		in.byKey[withoutName] = byName
	}
	x := &entry{view: v, key: key}
	byName[key.Name] = x
	in.entries = append(in.entries, x)
	return x
}

// setNew sets the new state, and refuses the change if the backend cannot store it. The values of an earlier new state are kept, except
// for a CNAME, which can only have one.
func (x *entry) setNew(r *backend.RRset) {
	if x.new != nil && r.Type != endpoint.RecordTypeCNAME {
		r.Values = union(x.new.Values, r.Values)
	}
	if x.isOwnership { // external-dns adds ownership records after Adjust, so their TTL has no default yet
		r.TTL = x.view.Clamp(cmp.Or(r.TTL, x.view.Backend.Limits().OwnershipTTL))
	}
	r.TTL = x.view.ClampAdjusted(r.TTL)
	if err := x.view.Backend.Limits().Check(x.zone, *r); err != nil {
		x.refused = err
	}
	x.new = r
}

// unitOf returns the entry.unit of an endpoint: its own name or, for an ownership record, the name of the owned record.
func unitOf(e *endpoint.Endpoint, name string) string {
	owned := e.Labels[endpoint.OwnedRecordLabelKey]
	if owned == "" {
		return name
	}
	if ascii, err := idn.ASCII(owned); err == nil {
		owned = ascii
	}
	if n, err := backend.Name(owned); err == nil {
		return n
	}
	return name
}

var errCompanion = errors.New("not changed, because another change of the same name was refused")

// refuseUnits refuses all entries of a unit if one of them is refused: external-dns could never change a record without an ownership
// record.
func refuseUnits(entries []*entry) {
	var refusedUnits map[unitKey]error
	for _, x := range entries {
		if x.refused != nil {
			if refusedUnits == nil {
				refusedUnits = map[unitKey]error{}
			}
			refusedUnits[x.unitKey()] = fmt.Errorf("%w, %s: %w", errCompanion, x.key, x.refused)
		}
	}
	if refusedUnits == nil {
		return
	}
	for _, x := range entries {
		if err := refusedUnits[x.unitKey()]; err != nil && x.refused == nil {
			x.refused = err
		}
	}
}
