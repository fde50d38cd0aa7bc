package view

import (
	"context"
	"errors"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
	"github.com/spokedns/spokedns/webhook/internal/publishing/deletion"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/policy"
)

// review sets why each candidate, an existing record that may be deleted, is kept or deleted. in is what external-dns has reported.
func (r *retainer) review(ctx context.Context, candidates []*deletion.Candidate, in *request, facts policy.Facts, s *zones.Snapshot) {
	if len(candidates) == 0 {
		return
	}
	hosts := make([]string, len(candidates))
	for i, candidate := range candidates {
		hosts[i] = candidate.Name
	}
	reported := in.byHost(hosts)
	rules := r.rules.InParts(facts) // applies the rules to one name after the other
	for _, candidate := range candidates {
		candidate.Record.OwnerIDInUse = r.whyOwnerIDIsInUse(ctx, s.ContentOf(candidate.Zone()))
		candidate.SetFinding(rules.Review(&candidate.Record, endpointsOf(reported[candidate.Name])))
	}
}

// describe adds to each candidate what the whole request shows about it.
func (a *adjusted) describe(candidates []*deletion.Candidate, rails deletion.Settings) {
	if len(candidates) == 0 {
		return
	}
	sources := retention.Sources{}   // from which sources external-dns reports objects
	progress := retention.Progress{} // how far external-dns has caught up with the objects
	for e := range a.in.all() {
		sources.Add(e.Object)
		progress.Add(a.known.Claims, e.Object, e.Targets)
	}
	for _, candidate := range candidates {
		candidate.Record.Progress = progress
		// Guess which filter of external-dns is the reason, in case it does not report the object of the record.
		candidate.Record.Filter = sources.FilterOf(candidate.Label(), rails.EmptiesZones())
	}
	a.noteReplacements(candidates)
}

// noteReplacements marks the candidates for which a replacement is requested. An accepted replacement takes precedence over a refused one.
func (a *adjusted) noteReplacements(candidates []*deletion.Candidate) {
	byName := candidatesByName(candidates)
	isStillRequested := map[*deletion.Candidate]bool{} // only its new values are refused
	for _, r := range a.refused {
		for _, candidate := range byName[hostKey{r.view.Name, r.key.Name}] {
			if r.wouldReplace(candidate) {
				candidate.Record.Replacement = retention.ReplacementNotStorable
				candidate.Record.Refusal = r.key.Type + ": " + r.err.Error()
				isStillRequested[candidate] = isStillRequested[candidate] || (candidate.Has(r.key.Type) && candidate.SetID == r.key.SetID)
			}
		}
	}
	for _, key := range a.requested {
		for _, candidate := range byName[hostKey{key.View, key.Name}] {
			staysBeside := isStillRequested[candidate] && !candidate.ExcludesType(key.Type) // such as a refused AAAA beside an accepted A
			if candidate.IsReplacedBy(key.Type, key.SetID) && !staysBeside {
				candidate.Record.Replacement = retention.ReplacementRequested
			}
		}
	}
}

// noteKept marks the refusals in whose place a reviewed candidate is kept.
func (a *adjusted) noteKept(candidates []*deletion.Candidate) {
	byName := candidatesByName(candidates)
	for i := range a.refused {
		r := &a.refused[i]
		r.keepsPublished = slices.ContainsFunc(byName[hostKey{r.view.Name, r.key.Name}], func(c *deletion.Candidate) bool {
			return r.wouldReplace(c) && !c.Finding().MustGo()
		})
	}
}

func candidatesByName(candidates []*deletion.Candidate) map[hostKey][]*deletion.Candidate {
	byName := map[hostKey][]*deletion.Candidate{}
	for _, candidate := range candidates {
		name := hostKey{candidate.View, candidate.Name}
		byName[name] = append(byName[name], candidate)
	}
	return byName
}

// wouldReplace reports whether a refused record is the new form of an existing one.
func (r *refusal) wouldReplace(candidate *deletion.Candidate) bool {
	// A reserved name is invalid for the existing record, too. Types are compared by group: A, AAAA and CNAME count as one.
	if errors.Is(r.err, errReserved) || retention.TypeGroup(r.key.Type) != candidate.Type {
		return false
	}
	return r.object == candidate.Label() || candidate.IsReplacedBy(r.key.Type, r.key.SetID)
}

// displacedBy returns the unrequested records that refused ones would have replaced, as far as they are not among the own candidates. The
// zone does not show that external-dns owns them, but it may, by settings that the webhook does not know.
func (r *retainer) displacedBy(a *adjusted, own []*deletion.Candidate) (displaced []*deletion.Candidate) {
	isCandidate := map[deletion.Key]bool{}
	for _, c := range own {
		isCandidate[c.Key] = true
	}
	for _, refused := range a.refused {
		v, group := refused.view, deletion.GroupOf(refused.view, refused.key)
		if isCandidate[group] || errors.Is(refused.err, errReserved) || errors.Is(refused.err, errTaken) {
			continue
		}
		isCandidate[group] = true

		var rrsets []*backend.RRset
		for _, e := range a.known.Published(v.Name, group.Name) {
			key := backend.Key{Name: group.Name, Type: e.RecordType, SetID: group.SetID}
			isOfGroup := deletion.GroupOf(v, key) == group && e.SetIdentifier == r.zones.Views.SetID(v, group.SetID)
			if isOfGroup && !zones.IsOwnershipText(e) && !r.deletions.RequestsRRset(deletion.KeyOf(v, key)) {
				rrsets = append(rrsets, a.snapshot.RRset(v, key))
			}
		}
		rrsets = slices.Compact(rrsets) // some backends list the records of a child zone in its parent, too
		if len(rrsets) > 0 {
			zone, _ := a.snapshot.Zoning.ZoneOf(v, group.Name)
			owner := a.snapshot.OwnerOf(v, rrsets[0].Key)
			displaced = append(displaced, r.deletions.CandidateOf(v.In(zone), rrsets, owner.ID, owner.Object()))
		}
	}
	return displaced
}
