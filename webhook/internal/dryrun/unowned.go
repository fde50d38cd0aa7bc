package dryrun

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/internal/compat/intree"
	"github.com/spokedns/spokedns/webhook/ownership"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view"
)

// Unowned returns the existing records that external-dns must own to update the requested names, with the labels for their ownership
// records. Of the records without an owner, it keeps what no object describes: their properties, and addresses of the other family.
func (s *Session) Unowned() (needed []*endpoint.Endpoint) {
	unowned := s.ExternalDNS.Unowned()
	if len(unowned) == 0 {
		return nil
	}
	isOtherFamily := s.ExternalDNS.OtherFamilies()
	isKept := func(p endpoint.ProviderSpecificProperty) bool { return intree.IsKeptInTakeover(p.Name) }
	for _, e := range unowned {
		if isOtherFamily[e.Key()] && s.lacksOwner(e) {
			continue
		}
		if slices.ContainsFunc(e.ProviderSpecific, isKept) && s.lacksOwner(e) {
			e.Labels[ownership.KeepsProperties] = "true"
		}
		needed = append(needed, e)
	}
	return needed
}

// lacksOwner reports whether an existing record has no ownership record, with any prefix.
func (s *Session) lacksOwner(e *endpoint.Endpoint) bool {
	viewName, _, _ := policy.SplitSetID(s.rules.Views(), e.SetIdentifier)
	isOwned := func(r view.Record) bool { return r.Type == e.RecordType && r.Owner != "" }
	return !slices.ContainsFunc(s.Current().Provider().Explain(e.DNSName), func(n view.Name) bool {
		return n.View == viewName && slices.ContainsFunc(n.Records, isOwned)
	})
}
