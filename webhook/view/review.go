package view

import (
	"context"
	"errors"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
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
		candidate.Record.OwnerIDInUse = r.whyOwnerIDIsInUse(ctx, listingOf(s, candidate.Zone()))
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
	byName := map[hostKey][]*deletion.Candidate{}
	for _, candidate := range candidates {
		name := hostKey{candidate.View, candidate.Name}
		byName[name] = append(byName[name], candidate)
	}

	for _, r := range a.refused {
		for _, candidate := range byName[hostKey{r.view.Name, r.key.Name}] {
			if r.wouldReplace(candidate) {
				candidate.Record.Replacement = retention.ReplacementNotStorable
				candidate.Record.Refusal = r.key.Type + ": " + r.err.Error()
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
	if errors.Is(r.err, errReserved) || deletion.GroupOf(r.view, r.key).Type != candidate.Type {
		return false
	}
	isOfSameObject := r.object == candidate.Label()
	return isOfSameObject || candidate.IsReplacedBy(r.key.Type, r.key.SetID)
}

// removeExcluded applies the rules to refusal.kept. If a view cannot publish a requested record, the existing records are kept in its
// place, except for the records and values that the view excludes.
func (a *adjusting) removeExcluded(refused []refusal) {
	var hosts []string
	for _, r := range refused {
		if len(r.kept) > 0 {
			hosts = append(hosts, r.key.Name)
		}
	}
	if len(hosts) == 0 {
		return
	}

	reported := a.in.byHost(hosts)
	rules := a.config.Policy.InParts(a.known)
	for i := range refused {
		r := &refused[i]
		allowed := r.kept[:0]
		for _, e := range r.kept {
			finding := rules.Review(a.keptRecord(r, e), endpointsOf(reported[e.DNSName]))
			e.Targets = finding.Remaining(e.Targets)
			if finding.Cause != retention.ExcludedByRule {
				allowed = append(allowed, e)
			}
		}
		r.kept = allowed
	}
}

// keptRecord describes a record that is kept in place of a refused one.
func (a *adjusting) keptRecord(r *refusal, e *endpoint.Endpoint) *retention.Record {
	key := backend.Key{Name: e.DNSName, Type: e.RecordType, SetID: r.key.SetID}
	record := &retention.Record{
		View: r.view.Name, Name: key.Name, Type: deletion.GroupOf(r.view, key).Type, SetID: key.SetID, Values: e.Targets,
		Replacement: retention.ReplacementNotStorable,
	}
	if owner := a.snapshot.OwnerOf(r.view, key); owner.Record != nil {
		record.Object, _ = claim.ParseRef(owner.Object())
		record.HasOwnership = true
	}
	return record
}
