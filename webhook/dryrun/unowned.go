package dryrun

import (
	"maps"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/dryrun/preview"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/status/finding"
	"github.com/spokedns/spokedns/webhook/status/report"
	"github.com/spokedns/spokedns/webhook/view/takeover"
)

// Unowned returns the existing records that external-dns must own to update the requested names, with the labels for their ownership
// records.
func (s *Session) Unowned() []*endpoint.Endpoint {
	requested, existing := s.ExternalDNS.Compared()
	return takeover.Records(requested, existing, takeover.Facts{
		IsOurs:    s.ExternalDNS.Owns,
		HasOwner:  func(e *endpoint.Endpoint) bool { return s.ownerOf(e) != "" },
		HasObject: func(host string) bool { return len(finding.Requesters(s.Watcher().Snapshot(), host)) > 0 },
	})
}

// takeovers returns warnings about the entries of names.takeOver. Without the zones, it names all records that they may take over.
func (s *Session) takeovers(p *preview.Plan) (warnings []string) {
	taken, idle := map[string]bool{}, maps.Clone(s.rules.Takeovers())
	isAdded := func(entry policy.Takeover) bool {
		return s.settings.base == nil || s.settings.base.rules.Takeovers()[entry.Host] != entry
	}
	for _, v := range p.Views {
		for _, n := range v.Names {
			entry, isListed := s.rules.Takeovers()[n.Host]
			isItsObject := func(label string) bool {
				object, _ := claim.ParseRef(label)
				return entry.IsFor(object) && !slices.Contains(n.Dropped, label) && !slices.Contains(n.Denied, label)
			}
			if !isListed || !n.State.IsWritten() || !isItsObject(n.Object) && !slices.ContainsFunc(n.Claims, isItsObject) {
				continue
			}
			delete(idle, n.Host)
			mayExist := s.settings.EmptyZones && (isAdded(entry) || n.Action == preview.Create)
			if hadNoOwner := len(n.Before) > 0 && n.OldObject == ""; hadNoOwner || mayExist {
				taken[n.Host] = true
			}
		}
	}
	maps.DeleteFunc(idle, func(_ string, entry policy.Takeover) bool { return !isAdded(entry) })

	what := "the existing records"
	if s.settings.EmptyZones {
		what = "any existing records without an owner"
	}
	if len(taken) > 0 {
		warnings = append(warnings, "names.takeOver TAKES OVER "+what+" of "+strings.Join(slices.Sorted(maps.Keys(taken)), ", "))
	}
	if len(idle) > 0 {
		warnings = append(warnings, "names.takeOver has no effect now on "+report.ListHosts(slices.Sorted(maps.Keys(idle)))+
			": no view publishes such a name for the entry's namespace")
	}
	return warnings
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
