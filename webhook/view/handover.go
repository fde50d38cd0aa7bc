package view

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/base/parallel"
	"github.com/spokedns/spokedns/webhook/internal/publishing/deletion"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/policy"
)

// handOver makes external-dns update the ownership records of names that have passed to another namespace, for example from
// ingress/old/www to ingress/new/www. That is necessary because the rules read from the ownership record which namespace has a name.
//
// external-dns plans no update if only a label differs, so these endpoints get a property that no existing record has.
// The update is then subject to the owner ID and the --policy of external-dns, like any other.
func (a *adjusting) handOver(out []*endpoint.Endpoint) error {
	restrictsNamespaces := a.config.Policy.Fenced()
	hasOwnershipRecords := a.config.Registry.UsesTXTRecords()
	readsNamespaces := restrictsNamespaces && hasOwnershipRecords && a.config.Claims != nil
	isComparisonDue := a.comparesRecords // with many records, it is only due from time to time
	if !readsNamespaces || !isComparisonDue || a.config.DryRun {
		return nil
	}

	moved, err := a.withOutdatedNamespace(out)
	if err != nil || len(moved) == 0 {
		return err
	}

	kept := a.keptUnchanged()
	objects := a.known.Claims
	for _, e := range moved {
		v, _, _ := a.views.ViewOf(e.SetIdentifier)
		name := hostKey{v.Name, e.DNSName}
		ref, _ := claim.ParseRef(e.Labels[endpoint.ResourceLabelKey])
		isKept := kept[keptName{name, allNamespaces}] || kept[keptName{name, ref.Namespace}]
		isWatched := objects.ByRef(ref) != nil // for other kinds, the label can name another object in each synchronization
		if isWatched && !isKept {
			// The value differs from "true", which the registry of external-dns can set on the existing record.
			update := endpoint.ProviderSpecificProperty{Name: zones.ForceUpdate, Value: "namespace"}
			e.ProviderSpecific = append(slices.Clip(e.ProviderSpecific), update)
		}
	}
	return nil
}

// withOutdatedNamespace returns the endpoints for which hasOutdatedNamespace is true.
func (a *adjusting) withOutdatedNamespace(all []*endpoint.Endpoint) ([]*endpoint.Endpoint, error) {
	found := make([][]*endpoint.Endpoint, parallel.Chunks(len(all)))
	err := parallel.InChunks(len(all), func(chunk, from, to int) {
		for _, e := range all[from:to] {
			if a.hasOutdatedNamespace(e) {
				found[chunk] = append(found[chunk], e)
			}
		}
	})
	return slices.Concat(found...), err
}

// hasOutdatedNamespace reports whether a record exists as requested, and our ownership record for it should get the requesting namespace.
func (a *adjusting) hasOutdatedNamespace(e *endpoint.Endpoint) bool {
	v, setID, _ := a.views.ViewOf(e.SetIdentifier)
	key := backend.Key{Name: e.DNSName, Type: e.RecordType, SetID: setID}
	owner := a.snapshot.OwnerOf(v, key)
	namespace := ownership.Namespace(e.Labels[endpoint.ResourceLabelKey])
	if owner.Record == nil || owner.Evidence != zones.ConfiguredName || namespace == "" || namespace == ownership.Namespace(owner.Object()) {
		return false
	}
	isPublished := owner.State.MayBeOurs() && a.snapshot.HasValues(v, key, e.Targets)
	// Another cluster with our owner ID may keep writing its own namespace back. Then the update is not repeated.
	return isPublished && !a.repeats.isReverted(deletion.KeyOf(v, owner.Record.Key), namespace)
}

// keptName is a name whose records are only in the response so that external-dns does not delete them.
type keptName struct {
	hostKey
	namespace string // limits the entry to the records that are labelled with this namespace
}

// allNamespaces makes a keptName apply to all records of the name.
const allNamespaces = ""

// keptUnchanged returns the names that are held or refused.
func (a *adjusting) keptUnchanged() map[keptName]bool {
	kept := map[keptName]bool{}
	for _, r := range a.refused {
		kept[keptName{hostKey{r.view.Name, r.key.Name}, allNamespaces}] = true
	}
	for i := range a.special {
		d := &a.special[i]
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
