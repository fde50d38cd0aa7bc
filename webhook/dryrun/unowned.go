package dryrun

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend/intree"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status/finding"
)

// Unowned returns the existing records that external-dns must own to update the requested names, with the labels for their ownership
// records. Of the records without an owner, it keeps what no object describes: their properties, and addresses of the other family.
func (s *Session) Unowned() (needed []*endpoint.Endpoint) {
	unowned := s.ExternalDNS.Unowned()
	if len(unowned) == 0 {
		return nil
	}
	isOtherFamily := s.ExternalDNS.OtherFamilies(func(host string) bool { return len(finding.Requesters(s.Watcher().Snapshot(), host)) > 0 })
	isKept := func(p endpoint.ProviderSpecificProperty) bool { return intree.IsKeptInTakeover(p.Name) }
	for _, e := range unowned {
		if isOtherFamily[e.Key()] && s.ownerOf(e) == "" {
			continue
		}
		if slices.ContainsFunc(e.ProviderSpecific, isKept) && s.ownerOf(e) == "" {
			e.Labels[ownership.KeepsProperties] = "true"
		}
		needed = append(needed, e)
	}
	return needed
}

// ownerOf returns the owner ID of an existing record, whatever the prefix of its ownership record, or "".
func (s *Session) ownerOf(e *endpoint.Endpoint) string {
	viewName, _, _ := policy.SplitSetID(s.rules.Views(), e.SetIdentifier)
	for _, n := range s.Judge().Explain(e.DNSName) {
		if n.View != viewName {
			continue
		}
		if isShared := len(n.Parts) > 0; isShared {
			return n.Owner
		}
		for _, r := range n.Records {
			if r.Type == e.RecordType && r.Owner != "" {
				return r.Owner
			}
		}
	}
	return ""
}
