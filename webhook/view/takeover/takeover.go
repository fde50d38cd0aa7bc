// Package takeover decides which existing records external-dns must own to publish a name, for the command takeover as well as for the
// setting names.takeOver.
package takeover

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend/intree"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// Facts are what is known about the existing records.
type Facts struct {
	IsOurs    func(*endpoint.Endpoint) bool // external-dns already recognizes it as its own
	HasOwner  func(*endpoint.Endpoint) bool // it has an ownership record of any owner, with any prefix
	HasObject func(host string) bool        // not only the configuration requests the host
}

// Records returns copies of the existing records that keep the requested ones from being published, with the labels for their ownership
// records. Of the records without an owner, it keeps what no object describes: their properties, and addresses of the other family.
func Records(requested, existing []*endpoint.Endpoint, known Facts) (needed []*endpoint.Endpoint) {
	byKey, byGroup := map[endpoint.EndpointKey]*endpoint.Endpoint{}, map[endpoint.EndpointKey]*endpoint.Endpoint{}
	for _, r := range requested {
		byKey[r.Key()], byGroup[groupOf(r)] = r, r
	}
	isMoving := map[endpoint.EndpointKey]bool{} // by group: a record keeps none of its values
	for _, e := range existing {
		exists := func(value string) bool { return slices.Contains(e.Targets, value) }
		if r := byKey[e.Key()]; r != nil && !slices.ContainsFunc(r.Targets, exists) {
			isMoving[groupOf(e)] = true
		}
	}

	isKept := func(p endpoint.ProviderSpecificProperty) bool { return intree.IsKeptInTakeover(p.Name) }
	for _, e := range existing {
		r := byGroup[groupOf(e)]
		if r == nil || known.IsOurs(e) {
			continue
		}
		// external-dns would delete the other family. That is only right if it leads to the server from which an object moves the name.
		isOtherFamily := byKey[e.Key()] == nil && e.RecordType != endpoint.RecordTypeCNAME && r.RecordType != endpoint.RecordTypeCNAME
		if isOtherFamily && !known.HasOwner(e) && (!isMoving[groupOf(e)] || !known.HasObject(e.DNSName)) {
			continue
		}
		taken := e.DeepCopy()
		taken.Labels = endpoint.Labels{endpoint.ResourceLabelKey: r.Labels[endpoint.ResourceLabelKey], ownership.TakenOver: "true"}
		if r.Labels[ownership.KeepsProperties] != "" || slices.ContainsFunc(e.ProviderSpecific, isKept) && !known.HasOwner(e) {
			taken.Labels[ownership.KeepsProperties] = "true"
		}
		needed = append(needed, taken)
	}
	return needed
}

// groupOf returns the same key for the A, AAAA and CNAME records of a name, because external-dns changes them together.
func groupOf(e *endpoint.Endpoint) endpoint.EndpointKey {
	key := e.Key()
	key.RecordType = retention.TypeGroup(key.RecordType)
	return key
}
