package policy

import (
	"maps"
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
	req := &request{claim: withIgnoredMetadata(c), targets: c.TargetsOf(name)}
	for _, selection := range r.policy.selections {
		isOfView := selection.View == rv.record.View && selection.Action != string(Drop)
		if isByRule && !isOfView || !isByRule && selection.View != "" {
			continue
		}
		matchesNow := func(earlier rule) bool { return earlier.certainlyMatchesRequest(req, name) }
		corrected, first := r.withoutTypos(selection, req.claim, name)
		if first != nil && matcherOf(corrected)(req, name) &&
			(!isByRule || !slices.ContainsFunc(rv.inView.view.rules[:selection.Index+1], matchesNow)) {
			return first.Problem() + ", so the objects that it would select keep their records: " + first.Remedy()
		}
	}
	return ""
}

// withIgnoredMetadata returns a claim that also has the labels and annotations whose keys only resemble those in rules.
func withIgnoredMetadata(c *claim.Claim) *claim.Claim {
	if c.Ignored == nil {
		return c
	}
	complete := *c
	complete.Labels, complete.Annotations = map[string]string{}, map[string]string{}
	for _, m := range []claim.Metadata{*c.Ignored, {Labels: c.Labels, Annotations: c.Annotations}} {
		maps.Copy(complete.Labels, m.Labels)
		maps.Copy(complete.Annotations, m.Annotations)
	}
	return &complete
}

// withoutTypos corrects the values of a selection that select no object, and only differ by a typing error from what one object has.
// first is nil if there is none.
func (r *run) withoutTypos(selection ruleedit.Rule, c *claim.Claim, host string) (corrected ruleedit.Rule, first *ruleedit.Dangling) {
	corrected = selection
	for i, condition := range selection.Conditions {
		values := valuesOf(c, condition.Field)
		if condition.Field == "hosts" {
			values = []string{spelledLike(host, condition.Value)}
		}
		for _, meant := range values {
			if !spelling.IsTypo(condition.Value, meant) || slices.Contains(selection.Values(condition.Field), meant) ||
				r.selectsAny(selection, condition) {
				continue
			}
			if first == nil {
				first = &ruleedit.Dangling{Rule: selection, Condition: condition, Closest: meant}
				corrected.Conditions = slices.Clone(selection.Conditions)
			}
			corrected.Conditions[i].Value = meant
		}
	}
	return corrected, first
}

// spelledLike corrects the typing errors in the labels of a pattern that follow its last *, by those of a host.
func spelledLike(host, pattern string) string {
	labels, ofHost := strings.Split(pattern, "."), strings.Split(host, ".")
	for i := 1; i <= min(len(labels), len(ofHost)) && !strings.Contains(labels[len(labels)-i], "*"); i++ {
		if label, meant := &labels[len(labels)-i], ofHost[len(ofHost)-i]; spelling.IsTypo(*label, meant) {
			*label = meant
		}
	}
	return strings.Join(labels, ".")
}

// selectsAny reports whether one condition of a selection selects any object.
func (r *run) selectsAny(selection ruleedit.Rule, c ruleedit.Condition) bool {
	key := conditionIn{selection.View, c}
	selects, isKnown := r.selecting[key]
	if !isKnown {
		if r.selecting == nil {
			r.selecting = map[conditionIn]bool{}
		}
		selection.Conditions = []ruleedit.Condition{c}
		selects = (&inventory{r.policy, r.facts.Claims}).Selects(selection)
		r.selecting[key] = selects
	}
	return selects
}

// conditionIn is a condition in the rules of a view, or in the filters.
type conditionIn struct {
	view string
	ruleedit.Condition
}
