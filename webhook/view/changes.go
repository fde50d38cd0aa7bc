package view

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"

	"github.com/spokedns/spokedns/internal/idn"
	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// intake converts the endpoints of an Apply into entries, one for each RRset. If an RRset occurs twice, they are merged: a deletion and a
// creation become an update, and two creations become one with the values of both.
type intake struct {
	views   *zones.Views
	zoning  *zones.Zoning
	rules   *policy.Policy
	entries []*write.Entry
	byKey   map[zones.ViewRecord]map[string]*write.Entry // by type and set, and then by name, which needs half the time and memory
	values  []string                                     // the values of the previous RRset; see ownValues
}

// entriesOf returns an entry for each RRset in the changes of external-dns. Invalid ones are included, with the field Refused.
func (a *applier) entriesOf(parts iter.Seq2[*plan.Changes, error]) ([]*write.Entry, error) {
	in := intake{views: &a.zones.Views, zoning: a.zones.Zoning(), rules: a.rules, byKey: map[zones.ViewRecord]map[string]*write.Entry{}}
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
	in.entries = slices.DeleteFunc(in.entries, func(x *write.Entry) bool { return x.Refused == nil && x.New == nil && !x.Removed })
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
	if isBeside && isOnlyTakenOver(e) {
		return // the record exists, and only gets an ownership record
	}
	v, setID, ok := in.views.ViewOf(id)
	if !ok {
		in.entries = append(in.entries, &write.Entry{
			Key: backend.Key{Name: e.DNSName, Type: e.RecordType, SetID: e.SetIdentifier}, Unit: e.DNSName,
			Removed: as == roleDeleted,
			Refused: fmt.Errorf("set identifier %q names no view; there are %q", e.SetIdentifier, in.views.Names),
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
	r.Key, r.Values = x.Key, in.ownValues(r.Values, x) // the entry and its RRsets share one copy of the name
	x.Unit = unitOf(e, r.Name)
	in.readLabels(x, e, as)
	x.Removed = x.Removed || as == roleDeleted

	zone, isInUse := in.zoneOf(x)
	x.Zone = zone
	switch {
	case invalid != nil:
		x.Refused = invalid
	case !isInUse:
		x.Refused = in.whyNoZoneInUse(x)
	case as == roleNew:
		setNew(x, &r)
	case x.Old == nil: // of several old states, the first one counts
		x.Old = &r
	}
}

// zoneOf returns the zone of an entry, which is "" if there is none.
func (in *intake) zoneOf(x *write.Entry) (zone string, isInUse bool) {
	if x.IsOwnership && x.View.Names.Match(x.Unit) {
		// The view's domain filter only has to match the owned name: a filter for dev.example.org excludes a-dev.example.org.
		return in.zoning.ZoneAround(x.View, x.Key.Name)
	}
	return in.zoning.ZoneOf(x.View, x.Key.Name)
}

// whyNoZoneInUse returns the error for an entry that has no zone, or whose zone is not in use.
func (in *intake) whyNoZoneInUse(x *write.Entry) error {
	v := x.View
	switch {
	case x.Zone != "":
		return fmt.Errorf("zone %s of view %s is not in use: %s", x.Zone, v.Name, in.zoning.Of[v.In(x.Zone)].Waits)
	case x.IsOwnership && in.inZone(v, x.Unit):
		return fmt.Errorf("the ownership record of %s %w", x.Unit, errOutsideZone)
	}
	return fmt.Errorf("the name is in no zone of view %s", v)
}

// readLabels adds to an entry what the labels of one of its endpoints say.
func (in *intake) readLabels(x *write.Entry, e *endpoint.Endpoint, as role) {
	if owner := e.Labels[endpoint.OwnerLabelKey]; owner != "" {
		x.Owner = owner
	}
	if as == roleNew && x.Old == nil {
		x.Requester = strings.Clone(e.Labels[endpoint.ResourceLabelKey]) // so that the request can be freed
	}
	if as == roleDeleted {
		x.TakenOver = x.TakenOver || e.Labels[ownership.TakenOver] != ""
		x.Object = e.Labels[endpoint.ResourceLabelKey]
	}
	x.IsOwnership = x.IsOwnership || e.Labels[endpoint.OwnedRecordLabelKey] != ""
}

func (in *intake) inZone(v *zones.View, name string) bool {
	_, inside := in.zoning.ZoneOf(v, name)
	return inside
}

// ownValues returns values in a slice that the next part does not overwrite. It reuses the old values of the entry, or those of the
// previous RRset, which are often the same (the address of a hub).
func (in *intake) ownValues(values []string, x *write.Entry) []string {
	switch {
	case x.Old != nil && slices.Equal(values, x.Old.Values):
		in.values = x.Old.Values
	case !slices.Equal(values, in.values):
		in.values = slices.Clone(values)
	}
	return in.values
}

// entry returns the entry of a key, and creates it if necessary.
func (in *intake) entry(v *zones.View, key backend.Key) *write.Entry {
	withoutName := v.Record(backend.Key{Type: key.Type, SetID: key.SetID})
	byName := in.byKey[withoutName]
	if x := byName[key.Name]; x != nil {
		return x
	}

	if byName == nil {
		byName = map[string]*write.Entry{}
		in.byKey[withoutName] = byName
	}
	x := &write.Entry{View: v, Key: key}
	byName[key.Name] = x
	in.entries = append(in.entries, x)
	return x
}

// setNew sets the new state, and refuses the change if the backend cannot store it. The values of an earlier new state are kept, except
// for a CNAME, which can only have one.
func setNew(x *write.Entry, r *backend.RRset) {
	if x.New != nil && r.Type != endpoint.RecordTypeCNAME {
		r.Values = union(x.New.Values, r.Values)
	}
	if x.IsOwnership { // external-dns adds ownership records after Adjust, so their TTL has no default yet
		r.TTL = x.View.Clamp(cmp.Or(r.TTL, x.View.Backend.Limits().OwnershipTTL))
	}
	r.TTL = x.View.ClampAdjusted(r.TTL)
	if err := x.View.Backend.Limits().Check(x.Zone, *r); err != nil {
		x.Refused = err
	}
	x.New = r
}

// unitOf returns the write.Entry.Unit of an endpoint: its own name or, for an ownership record, the name of the owned record.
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
