package view

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/exclusive"
	"github.com/spokedns/spokedns/webhook/view/clusters"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// refusal is an endpoint that its view cannot publish.
type refusal struct {
	view   *zones.View
	key    backend.Key
	label  string // "invalid", "unsupported" or "taken", for metrics
	err    error
	object string // the object that requests the endpoint, from external-dns's resource label

	keepsPublished bool // an existing record is kept in its place; the retainer decides that
}

// isTaken reports whether the name belongs to somebody else.
func (r *refusal) isTaken() bool {
	return errors.Is(r.err, errOtherCluster) || errors.Is(r.err, errTaken) || errors.Is(r.err, clusters.ErrYielded)
}

// fitter converts the endpoints of one Adjust to the form in which their views store them, or refuses them.
type fitter struct {
	views    *zones.Views
	registry ownership.Registry
	snapshot *zones.Snapshot
	policies policiesByView
	others   *otherClusters // nil if there are none
	yielded  clusters.YieldedNames
}

// withoutUnstorable omits the records of a type that the service of an internal view lacks, if another view can store them. That is all
// that their author can want, and such a service usually forwards the query. It adds the reasons to omitted.
func (f *fitter) withoutUnstorable(in []*endpoint.Endpoint, omitted map[hostKey]string) []*endpoint.Endpoint {
	type record struct{ name, typ string }
	isStored, lacking := map[record]bool{}, map[*endpoint.Endpoint]*zones.View{}
	for _, e := range in {
		if e.RecordType == endpoint.RecordTypeA || e.RecordType == endpoint.RecordTypeCNAME { // without them, clients get another answer
			continue
		}
		v, _, isKnown := f.views.ViewOf(e.SetIdentifier)
		if !isKnown {
			continue
		}
		switch zone, _ := f.snapshot.Zoning.ZoneOf(v, e.DNSName); {
		case zone == "":
		case v.Backend.Limits().Stores(e.RecordType):
			isStored[record{e.DNSName, e.RecordType}] = true
		case !v.Public && !backend.IsPublic(v.Backend, zone):
			lacking[e] = v
		}
	}
	if len(lacking) == 0 {
		return in
	}
	return slices.DeleteFunc(slices.Clone(in), func(e *endpoint.Endpoint) bool {
		v := lacking[e]
		if v == nil || !isStored[record{e.DNSName, e.RecordType}] {
			return false
		}
		key := hostKey{v.Name, e.DNSName}
		why := cmp.Or(v.Service, "its service") + " stores no " + e.RecordType + " records, so only other views have them"
		omitted[key] = JoinReasons(omitted[key], why)
		return true
	})
}

// fitAll converts endpoints to the form in which their views store them, and refuses those that a view cannot publish.
func (f *fitter) fitAll(in []*endpoint.Endpoint, requested requestedRecords) (fitted []*endpoint.Endpoint, refused []refusal) {
	fitted = make([]*endpoint.Endpoint, 0, len(in))
	for _, e := range in {
		if e, r := f.fit(e, requested); e != nil {
			fitted = append(fitted, e)
		} else if r != nil {
			refused = append(refused, *r)
		}
	}
	return fitted, refused
}

// combine returns one endpoint for each RRset, and refuses the CNAMEs that cannot exist beside the others.
func (f *fitter) combine(eps []*endpoint.Endpoint) ([]*endpoint.Endpoint, []refusal) {
	// Kept records, and records whose set identifier the view cannot store, may be out of order.
	if !slices.IsSortedFunc(eps, byKey) {
		slices.SortStableFunc(eps, byKey)
	}
	return f.withoutDisplacedCNAMEs(f.mergeDuplicates(eps))
}

// errBesideAddresses is returned for a CNAME at a name with addresses. The rules allow both if their set identifiers differ, but the view
// may not store these.
var errBesideAddresses = errors.New("a CNAME cannot have addresses at its name (RFC 1034 §3.6.2); " + backend.InsteadOfCNAME)

// withoutDisplacedCNAMEs refuses the CNAMEs that external-dns would discard for the addresses beside them. eps must be sorted by key.
func (f *fitter) withoutDisplacedCNAMEs(eps []*endpoint.Endpoint) (out []*endpoint.Endpoint, refused []refusal) {
	out = eps[:0]
	for _, e := range eps {
		if e.RecordType != endpoint.RecordTypeCNAME || !hasAddressBeside(out, e) {
			out = append(out, e)
			continue
		}
		v, setID, _ := f.views.ViewOf(e.SetIdentifier)
		refused = append(refused, refuse(v, e, backend.Key{Name: e.DNSName, Type: e.RecordType, SetID: setID}, "taken", errBesideAddresses))
	}
	return out, refused
}

// hasAddressBeside reports whether the endpoints that are sorted before a CNAME have an address with its name and set identifier.
func hasAddressBeside(before []*endpoint.Endpoint, cname *endpoint.Endpoint) bool {
	for _, e := range slices.Backward(before) { // the endpoints with the CNAME's name are at the end
		if e.DNSName != cname.DNSName {
			break
		}
		if e.SetIdentifier == cname.SetIdentifier && zones.IsAddressOrCNAME(e.RecordType) {
			return true
		}
	}
	return false
}

// fit returns e in the form in which its view stores it, which usually is e itself, or why the view cannot publish it. Both are nil if no
// view is responsible for it.
func (f *fitter) fit(e *endpoint.Endpoint, requested requestedRecords) (*endpoint.Endpoint, *refusal) {
	v, setID, ok := f.views.ViewOf(e.SetIdentifier)
	if !ok {
		return nil, nil // the configuration does not have this view
	}
	limits := v.Backend.Limits()
	if !limits.SetIDs {
		setID = ""
	}

	r, err := v.RRsetOf(e, setID)
	if err != nil {
		return nil, f.refuseIfInZone(v, e, r.Key, "invalid", err)
	}
	zone, inside := f.snapshot.Zoning.ZoneOf(v, r.Name)
	if !inside {
		return nil, nil // external-dns sends every name it finds, whatever the zones are
	}
	if err := limits.Check(zone, r); err != nil {
		return nil, f.refuseIfInZone(v, e, r.Key, "unsupported", err)
	}
	if err := f.checkNameLength(v, r.Key); err != nil {
		return nil, f.refuseIfInZone(v, e, r.Key, "invalid", err)
	}
	if err := f.checkAvailable(v, &r, e.Labels, requested); err != nil {
		return nil, f.refuseIfInZone(v, e, r.Key, "taken", err)
	}
	r.TTL = v.ClampAdjusted(r.TTL)
	return inStoredForm(e, &r, f.views.SetID(v, setID)), nil
}

// refuseIfInZone is like refuse, but returns nil for a valid name outside the zones of v, for which the view is not responsible.
func (f *fitter) refuseIfInZone(v *zones.View, e *endpoint.Endpoint, key backend.Key, label string, why error) *refusal {
	if canonical, err := backend.Name(key.Name); err == nil {
		key.Name = canonical
		if _, inside := f.snapshot.Zoning.ZoneOf(v, canonical); !inside {
			return nil
		}
	}
	return new(refuse(v, e, key, label, why))
}

// checkNameLength returns an error if the name of a new record is too long to have an ownership record.
func (f *fitter) checkNameLength(v *zones.View, key backend.Key) error {
	err := f.registry.CheckNameLength(key.Name, key.Type)
	if err != nil && !f.snapshot.Has(v, key.Name, key.Type) { // the ownership record of an existing record may have another prefix
		return err
	}
	return nil
}

// checkAvailable returns an error if other records or other clusters have the name of r. labels are those of its endpoint.
func (f *fitter) checkAvailable(v *zones.View, r *backend.RRset, labels endpoint.Labels, requested requestedRecords) error {
	names := nameChecker{registry: f.registry, snapshot: f.snapshot, requested: requested}
	if err := names.conflict(v, r); err != nil {
		return err
	}
	if err := f.policies.sharedByOthers(v, r.Name, f.snapshot); err != nil {
		return err
	}
	if err := f.yielded.Check(v.Name, r.Name); err != nil {
		return err
	}
	if f.others == nil || v.Local { // there are no other clusters, or they do not share the view
		return nil
	}
	record := exclusive.Record{Key: r.Key, View: v.Name, IsShared: f.policies[v.Name][r.Name].Share}
	return f.others.checkRequested(record, labels[endpoint.ResourceLabelKey])
}

// inStoredForm returns r as an endpoint with the labels of e. If the key stays the same, it modifies and returns e.
func inStoredForm(e *endpoint.Endpoint, r *backend.RRset, setID string) *endpoint.Endpoint {
	stored := endpoint.Endpoint{Labels: e.Labels}
	zones.Fill(&stored, r, setID)
	if stored.Key() != e.Key() {
		return new(stored)
	}
	e.RecordTTL, e.Targets, e.ProviderSpecific = stored.RecordTTL, stored.Targets, stored.ProviderSpecific
	return e
}

// refuse returns the refusal of e by v.
func refuse(v *zones.View, e *endpoint.Endpoint, key backend.Key, label string, err error) refusal {
	return refusal{view: v, key: key, label: label, err: err, object: e.Labels[endpoint.ResourceLabelKey]}
}

func byKey(a, b *endpoint.Endpoint) int {
	return cmp.Or(strings.Compare(a.DNSName, b.DNSName), strings.Compare(a.RecordType, b.RecordType),
		strings.Compare(a.SetIdentifier, b.SetIdentifier))
}

// mergeDuplicates merges endpoints with the same key, which are adjacent. They arise if a view cannot store set identifiers, such as blue
// and green. Their targets are combined.
//
// A name can only have one CNAME, so the endpoint that is most like the existing record wins, and then the first one.
func (f *fitter) mergeDuplicates(eps []*endpoint.Endpoint) []*endpoint.Endpoint {
	out := eps[:0]
	for _, e := range eps {
		last := len(out) - 1
		switch {
		case last < 0 || byKey(out[last], e) != 0:
			out = append(out, e)
		case e.RecordType != endpoint.RecordTypeCNAME:
			out[last].Targets = union(out[last].Targets, e.Targets)
		case f.likenessOf(e) > f.likenessOf(out[last]):
			out[last] = e
		}
	}
	return out
}

// likeness is what a requested record has in common with the existing one.
type likeness int8

const (
	nothingInCommon likeness = iota
	sameObject
	sameTargets
)

func (f *fitter) likenessOf(e *endpoint.Endpoint) likeness {
	v, setID, _ := f.views.ViewOf(e.SetIdentifier)
	if v.Local { // a new replica must make the same choice
		return nothingInCommon
	}
	key := backend.Key{Name: e.DNSName, Type: e.RecordType, SetID: setID}
	if f.snapshot.HasValues(v, key, e.Targets) {
		return sameTargets
	}
	object := f.snapshot.OwnerOf(v, key).Object()
	if object != "" && object == e.Labels[endpoint.ResourceLabelKey] {
		return sameObject
	}
	return nothingInCommon
}

// union returns a new sorted list of the strings in a and b.
func union(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}
