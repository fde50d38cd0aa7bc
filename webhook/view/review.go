package view

import (
	"context"
	"errors"
	"sync"

	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/deletion"
)

// review sets why each candidate, an existing record that may be deleted, is kept or deleted.
func (r *retainer) review(ctx context.Context, candidates []*deletion.Candidate, a *adjustInput) {
	if len(candidates) == 0 {
		return
	}
	hosts := make([]string, len(candidates))
	for i, candidate := range candidates {
		hosts[i] = candidate.Name
	}
	reported := a.in.byHost(hosts)
	rules := r.rules.InParts(a.known) // applies the rules to one name after the other
	whyCopyMayRun := sync.OnceValue(func() string { return r.whyCopyMayRun(ctx, a.snapshot) })
	for _, candidate := range candidates {
		decide := func() retention.Finding {
			return rules.Review(&candidate.Record, endpointsOf(reported[candidate.Name]))
		}
		why := r.whyOwnerIDIsInUse(ctx, a.snapshot.ContentOf(candidate.Zone()), candidate.Owner())
		if why == "" {
			candidate.SetFinding(decide())
			if candidate.Finding().Ground == retention.Gone && !candidate.Record.WasRequested() {
				why = whyCopyMayRun()
			}
		}
		if why != "" {
			r.deletions.SetFindingBesideOtherCluster(candidate, why, r.confirmed.get(), decide)
		}
	}
}

// addEvidence adds to each candidate what the whole request shows about it.
func (a *adjusted) addEvidence(candidates []*deletion.Candidate, rails deletion.Settings) {
	if len(candidates) == 0 {
		return
	}
	sources := retention.Sources{}   // from which sources external-dns reports objects
	progress := retention.Progress{} // how far external-dns has caught up with the objects
	isReported := map[string]bool{}  // the objects of the candidates
	for _, candidate := range candidates {
		isReported[candidate.Label()] = false
	}
	for e := range a.in.all() {
		if _, hasCandidate := isReported[e.Object]; hasCandidate {
			isReported[e.Object] = true
		}
		sources.Add(e.Object)
		progress.Add(a.known.Claims, e.Object, e.Targets)
	}
	for _, candidate := range candidates {
		candidate.Record.Progress = progress
		candidate.Record.IsObjectReported = isReported[candidate.Label()]
		// Guess which filter of external-dns is the reason, in case it does not report the object of the record.
		candidate.Record.Filter = sources.FilterOf(candidate.Label(), rails.EmptiesZones())
	}
	a.noteReplacements(candidates)
}

// noteReplacements marks the candidates for which a replacement is requested. An accepted replacement takes precedence over a refused one.
func (a *adjusted) noteReplacements(candidates []*deletion.Candidate) {
	byName := map[hostKey][]*deletion.Candidate{}
	for _, candidate := range candidates {
		name := hostKey{candidate.View, candidate.Name}
		byName[name] = append(byName[name], candidate)
	}

	for _, r := range a.refused {
		for _, candidate := range byName[hostKey{r.view.Name, r.key.Name}] {
			if r.wouldReplace(candidate) {
				r.markAsReplacementOf(&candidate.Record)
			}
		}
	}
	for _, key := range a.requested {
		for _, candidate := range byName[hostKey{key.View, key.Name}] {
			if candidate.IsReplacedBy(key.Type, key.SetID) {
				candidate.Record.Replacement = retention.ReplacementRequested
			}
		}
	}
}

// wouldReplace reports whether a refused record is the new form of an existing one.
func (r *refusal) wouldReplace(candidate *deletion.Candidate) bool {
	// A reserved name is invalid for the existing record, too. Types are compared by group: A, AAAA and CNAME count as one.
	if errors.Is(r.err, errReserved) || retention.TypeGroup(r.key.Type) != candidate.Type {
		return false
	}
	return r.object == candidate.Label() || candidate.IsReplacedBy(r.key.Type, r.key.SetID)
}
