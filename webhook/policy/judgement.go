package policy

import (
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
)

// The webhook's own judgement never deletes an existing record. Neither a default nor a rule that looks misspelled shows what the user
// wants, so such a deletion needs a setting or a confirmation. This needs no earlier rules, so it also holds in a first installation.

// withoutOwnJudgement returns a finding that keeps the record until a user decides, if nothing but such a judgement is against it.
func (rv *review) withoutOwnJudgement(found retention.Finding) retention.Finding {
	if found.HasMoved { // external-dns does not update the ownership record if an object is replaced by one with the same address
		for _, req := range rv.inView.requests {
			ruling := req.ruling(rv.record.Type)
			mayBeItsRecord := ruling.Ground == retention.Dropped || includes(slices.Concat(req.targets, req.rewrittenValues()), rv.record.Values)
			if req.refused || ruling.Result != retention.Excluded || !mayBeItsRecord {
				continue
			}
			ofSuccessor := rv.withoutOwnJudgement(retention.Finding{
				Cause: retention.ExcludedByRule, Ground: ruling.Ground, Reason: ruling.Reason, Object: req.claim.Ref, Drops: req.drops(),
			})
			if ofSuccessor.Ground == retention.Presumed {
				return ofSuccessor
			}
		}
	}
	mayGo := found.MustGo() && found.Ground != retention.Revoked || found.Cause == retention.NotSelected
	if !mayGo || found.Suspicion != "" || rv.host.run.isLocal(rv.record.View) {
		return found
	}
	if why := rv.typoBehind(found); why != "" && found.MustGo() {
		found.Ground, found.Suspicion = retention.Presumed, why
	} else if why != "" {
		found.Suspicion = why
	} else if rv.isOnlyExcludedByDefault(found) {
		reason := "it has the private address " + strings.Join(rv.record.Values, ", ") + ", which a public zone does not get by default"
		advice := ". The record stays, but is not updated. To publish private addresses, set addresses: [public, private] in view " +
			rv.record.View + ". To delete them, set addresses: public, or run `spokedns confirm`"
		return retention.Finding{
			Cause: retention.ExcludedByRule, Ground: retention.Presumed, Object: found.Object, Reason: reason, Suspicion: reason + advice,
		}
	}
	return found
}

// hasDefaultAddresses reports whether the view excludes some addresses, although users have not asked for that.
func (v *view) hasDefaultAddresses() bool { return v.origin != "" }

// isOnlyExcludedByDefault reports whether the default of addresses forbids all values of the record, and the rules would still use some.
func (rv *review) isOnlyExcludedByDefault(found retention.Finding) bool {
	v, values := rv.inView.view, rv.record.Values
	if rv.record.Type != addressTypes || !v.hasDefaultAddresses() || v.addresses.allowsAny(values) {
		return false
	}
	if found.Ground != retention.Superseded {
		return found.Ground == retention.NoAddress
	}
	// The name keeps its addresses of the other family, beside which the record can stay.
	isAlias := func(rc rec) bool { return rc.typ == endpoint.RecordTypeCNAME }
	return !slices.ContainsFunc(rv.host.recs, isAlias) && slices.ContainsFunc(rv.inView.requests, func(req *requestInView) bool {
		wanted := req.rewrittenValues()
		if req.isCertain() && req.outcomes[0].action == Keep {
			wanted = req.targets
		}
		return req.isCertain() && !req.isDropped() && includes(wanted, values)
	})
}

// typoBehind describes a rule or filter that would publish the object of a finding if one of its values were corrected, or returns "".
func (rv *review) typoBehind(found retention.Finding) string {
	r, name := rv.host.run, rv.host.name
	isByRule := found.Ground == retention.Dropped || found.Ground == retention.NoAddress
	if r.facts.Claims == nil || rv.record.WasWanted || !isByRule && found.Cause != retention.NotSelected || found.Drops.IsByAnnotation() {
		return ""
	}
	c := r.facts.Claims.ByRef(found.Object)
	if c == nil {
		return ""
	}
	req := &request{claim: c, targets: c.TargetsOf(name)}
	for _, typo := range r.typosOf(c) {
		matchesNow := func(earlier rule) bool { return earlier.certainlyMatchesRequest(req, name) }
		isReached := typo.Rule.View == rv.record.View && !slices.ContainsFunc(rv.inView.view.rules[:typo.Rule.Index+1], matchesNow)
		if (isByRule && isReached || !isByRule && typo.IsOfFilters()) && typo.selectsIfCorrected(req, name) {
			return typo.Problem() + ", so the objects that it would select keep their records: " + typo.Remedy()
		}
	}
	return ""
}

// typo is a value of a rule or filter that selects no object, but would after a slight correction.
type typo struct {
	ruleedit.Dangling
	selectsIfCorrected func(req *request, host string) bool
}

// typosOf returns the values in publishing rules and in filters that look like typing errors for what an object has.
func (r *run) typosOf(c *claim.Claim) (all []typo) {
	for _, field := range fieldsWithValues() {
		for _, value := range valuesOf(c, field) {
			meant := ruleedit.Condition{Field: field, Value: value}
			if _, isKnown := r.typos[meant]; !isKnown {
				if r.typos == nil {
					r.typos = map[ruleedit.Condition][]typo{}
				}
				r.typos[meant] = r.findTypos(meant)
			}
			all = append(all, r.typos[meant]...)
		}
	}
	return all
}

func (r *run) findTypos(meant ruleedit.Condition) (all []typo) {
	objects := &inventory{r.policy, r.facts.Claims}
	for _, selection := range r.policy.selections {
		if selection.Action == string(Drop) || slices.Contains(selection.Conditions, meant) {
			continue
		}
		for i, c := range selection.Conditions {
			if c.Field != meant.Field || !spelling.IsTypo(c.Value, meant.Value) {
				continue
			}
			only, corrected := selection, selection
			only.Conditions, corrected.Conditions = []ruleedit.Condition{c}, slices.Clone(selection.Conditions)
			if corrected.Conditions[i] = meant; !objects.Selects(only) {
				all = append(all, typo{ruleedit.Dangling{Rule: selection, Condition: c, Closest: meant.Value}, matcherOf(corrected)})
			}
		}
	}
	return all
}
