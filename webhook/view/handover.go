package view

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// handOver makes external-dns update the ownership records of names that have passed to another object, for example from an Ingress to an
// HTTPRoute. That is necessary because the rules read from the ownership record whose record it is, and which namespace has the name.
//
// external-dns plans no update if only a label differs, so these endpoints get a property that no existing record has.
// The update is then subject to the owner ID and the --policy of external-dns, like any other.
func (a *adjusting) handOver(out []*endpoint.Endpoint, kept keptNames) {
	if !a.registry.UsesTXTRecords() || a.known.Claims == nil || a.dryRun {
		return
	}
	for _, e := range out {
		v, _, _ := a.views.ViewOf(e.SetIdentifier)
		if a.hasOutdatedObject(e) && !kept.has(v, e) {
			// The value differs from "true", which the registry of external-dns can set on the existing record.
			update := endpoint.ProviderSpecificProperty{Name: zones.ForceUpdate, Value: "object"}
			e.ProviderSpecific = append(slices.Clip(e.ProviderSpecific), update)
		}
	}
}

// hasOutdatedObject reports whether a record exists as requested, and our ownership record for it should name the requesting object.
func (a *adjusting) hasOutdatedObject(e *endpoint.Endpoint) bool {
	v, setID, _ := a.views.ViewOf(e.SetIdentifier)
	key := backend.Key{Name: e.DNSName, Type: e.RecordType, SetID: setID}
	owner := a.snapshot.OwnerOf(v, key)
	object := e.Labels[endpoint.ResourceLabelKey]
	if owner.Evidence != zones.ConfiguredName || !owner.State.MayBeOurs() || !a.hasPassed(e.DNSName, owner.Object(), object) {
		return false
	}
	if zone, _ := a.snapshot.Zoning.ZoneAround(v, a.registry.TextName(key.Name, key.Type)); zone == "" {
		return false // external-dns would write the new ownership record outside the zone, so the older one stays
	}
	// Another cluster with our owner ID may keep writing its own object back. Then the update is not repeated.
	return a.snapshot.HasValues(v, key, e.Targets) && !a.repeats.isReverted(deletion.KeyOf(v, owner.Record.Key), object)
}

// hasPassed reports whether a host has passed from the object in its ownership record to the one that external-dns names now. If both
// request the host, either is right, unless the rules depend on the namespace.
func (a *adjusting) hasPassed(host, from, to string) bool {
	if from == to {
		return false
	}
	former, _ := claim.ParseRef(from)
	current, _ := claim.ParseRef(to)
	if a.known.Claims.ByRef(current) == nil {
		return false // for a kind that is not watched, the label can name another object in each synchronization
	}
	if current.Namespace != "" && current.Namespace != former.Namespace && a.rules.RestrictsNamespaces() {
		return true
	}
	requestsHost := func(ref claim.Ref) bool {
		c := a.known.Claims.ByRef(ref)
		return c != nil && c.Requests(host)
	}
	return from != "" && !a.registry.Elsewhere(from) && requestsHost(current) && !requestsHost(former)
}

// keptName is a name whose records are only in the response so that external-dns does not delete them.
type keptName struct {
	hostKey
	namespace string // limits the entry to the records that are labelled with this namespace
}

// allNamespaces makes a keptName apply to all records of the name.
const allNamespaces = ""

// keptNames is a set of such names.
type keptNames map[keptName]bool

// has reports whether a record in the response is only kept.
func (kept keptNames) has(v *zones.View, e *endpoint.Endpoint) bool {
	name := hostKey{v.Name, e.DNSName}
	ref, _ := claim.ParseRef(e.Labels[endpoint.ResourceLabelKey])
	return kept[keptName{name, allNamespaces}] || kept[keptName{name, ref.Namespace}]
}

// keptUnchanged returns the names that are held or refused.
func keptUnchanged(decisions []policy.Decision, refused []refusal) keptNames {
	kept := keptNames{}
	for _, r := range refused {
		kept[keptName{hostKey{r.view.Name, r.key.Name}, allNamespaces}] = true
	}
	for i := range decisions {
		d := &decisions[i]
		name := hostKey{d.View, d.Host}
		isPartlyHeld := d.Detail != nil && d.Detail.Reason != ""
		switch {
		case d.Action == policy.Hold, d.Rule == policy.Refused, isPartlyHeld:
			kept[keptName{name, allNamespaces}] = true
		case d.Detail != nil:
			for _, r := range d.Detail.Refused {
				kept[keptName{name, r.Claim.Namespace}] = true
			}
		}
	}
	return kept
}
