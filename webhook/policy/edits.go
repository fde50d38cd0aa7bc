package policy

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
)

// An edit of a rule is dangling if one of its conditions then selects no object, for example after the class "nginx" was changed to
// "ngnix", or if it has no address to publish any more. That is probably a mistake, so the names that the edit would change are held until
// a user confirms them.
// A selection (ruleedit.Rule) is what a rule or externalDNSFilters selects, in the form that is stored for this comparison.

// Edits compares the rules with earlier ones, and returns the dangling edits for Facts.Dangling, and the memory for the next call.
func (p Parts) Edits(earlier ruleedit.Memory) ([]ruleedit.Dangling, ruleedit.Memory) {
	selections, objects := p.run.policy.selections, &inventory{p.run.policy, p.run.facts.Claims}
	ofConditions, next := earlier.FollowingEdits(selections).Compare(selections, objects)
	ofTargets, next := next.CompareTargets(selections, ruleTargets{p.run, objects})
	return append(ofConditions, ofTargets...), next
}

// HostsAffectedBy returns the host names whose records an edit may change.
func (p Parts) HostsAffectedBy(edit ruleedit.Dangling) (hosts []string) {
	objects := &inventory{p.run.policy, p.run.facts.Claims}
	isAffected := objects.isAffectedBy(edit)
	for req, host := range objects.requests() {
		if isAffected(req, host) {
			hosts = append(hosts, host)
		}
	}
	return sortedSet(hosts)
}

// AcceptFilters returns a memory with which Edits does not report the current externalDNSFilters.
func (p *Policy) AcceptFilters(earlier ruleedit.Memory) ruleedit.Memory {
	return earlier.AcceptingFilters(p.selections)
}

// Misspelled returns the values in rules, filters and grants that are probably typing errors.
func (c Config) Misspelled(claims claim.Facts) []ruleedit.Dangling {
	selections := c.selections()
	for i, g := range c.Names.Allow {
		conditions := conditionsOf(Match{Namespaces: g.Namespaces})
		// A grant applies to all views. Without a view, it would count as externalDNSFilters.
		selections = append(selections, ruleedit.Rule{View: "*", Path: fmt.Sprintf("names.allow[%d]", i), Conditions: conditions})
	}
	return ruleedit.Misspelled(selections, &inventory{compile(c), claims})
}

// FormerKeys returns the keys of the labels and annotations that only earlier rules read. Edits needs them.
func (p *Policy) FormerKeys(earlier []ruleedit.Rule) (keys []string) {
	for _, selection := range earlier {
		r := compileSelection(selection)
		labelKeys := keysOf(r.labels, r.selectors.labels, r.selectors.gatewayLabels)
		keys = append(keys, slices.DeleteFunc(labelKeys, p.ReadsLabel)...)
		annotationKeys := keysOf(r.annotations, r.selectors.annotations)
		keys = append(keys, slices.DeleteFunc(annotationKeys, p.ReadsAnnotation)...)
	}
	return sortedSet(keys)
}

func keysOf(pairs []pair, selectors ...labels.Selector) (keys []string) {
	for _, p := range pairs {
		keys = append(keys, p.key)
	}
	for _, s := range selectors {
		requirements, _ := s.Requirements()
		for _, r := range requirements {
			keys = append(keys, r.Key())
		}
	}
	return keys
}

// compileSelection compiles a selection to a rule without a target. A stored selection can be invalid, and then matches nothing.
func compileSelection(r ruleedit.Rule) *rule {
	match := settingsOf[Match](r)
	var errs setting.Errors
	match.validate("", &errs)
	if len(errs) > 0 {
		match = Match{Kinds: []string{"invalid"}} // no object has this kind
	}
	return new(compileRule(r.Index, Rule{Match: match, Action: Action(r.Action)}, nil))
}

// danglingEdit is a compiled ruleedit.Dangling.
type danglingEdit struct {
	ruleedit.Dangling
	former, remaining *rule
	ground            string
}

func compileEdit(d ruleedit.Dangling) danglingEdit {
	return danglingEdit{d, compileSelection(d.Former), compileSelection(d.Remaining()), d.Ground()}
}

func compileEdits(all []ruleedit.Dangling) (edits []danglingEdit) {
	for _, d := range all {
		edits = append(edits, compileEdit(d))
	}
	return edits
}

// matchFormer returns how certainly the former version of the rule matches a request. A value that was removed from another list does not
// count, so a name can be made internal beside a typing error.
func (e *danglingEdit) matchFormer(req *request, host string, recs []rec) certainty {
	if !canHave(req.claim.Kind, e.Field) {
		return no // even a correct value would not select it: a Service has no ingress class, for example
	}
	return min(e.former.match(req, host, recs), e.remaining.match(req, host, recs))
}

// canHave reports whether any value of a field of Match or Filters could select an object of a kind.
func canHave(kind, field string) bool {
	hasClass, hasGateways := possibleClasses(kind)
	switch {
	case field == "ingressClasses":
		return hasClass
	case field == "serviceTypes", field == "internal":
		return kind == "service"
	case strings.HasPrefix(field, "gateway"):
		return hasGateways
	}
	return true
}

// matchEdited is rule.match for the host. A rule with a dangling edit may also match the objects of its former version. In a local view,
// it does match them, because a new replica has no records that it could hold.
func (req *requestInView) matchEdited(edited *rule) certainty {
	result := edited.match(req.request, req.host.name, req.recs)
	for i := range req.host.run.danglingEdits {
		e := &req.host.run.danglingEdits[i]
		if e.IsOfTarget() || e.Rule.Index != edited.index || !req.isSubjectTo(e) {
			continue
		}
		former := e.matchFormer(req.request, req.host.name, req.recs)
		if !req.host.run.isLocal(req.view.name) {
			former = min(former, maybe) // the edit may be intended
		}
		if former > result {
			result = former
			req.danglingEdit = e
		}
	}
	return result
}

// isSubjectTo reports whether an edit is one of the request's view, and no user has confirmed it for the host.
func (req *requestInView) isSubjectTo(e *danglingEdit) bool {
	facts, view, host := &req.host.run.facts, req.view.name, req.host.name
	isConfirmed := facts.ConfirmedEdit != nil && facts.ConfirmedEdit(view, host, e.ground)
	return e.Rule.View == view && !isConfirmed
}

// hasEditedTarget reports whether an outcome gives the object no address because of a dangling edit, and stores that edit.
func (req *requestInView) hasEditedTarget(o *outcome) (found bool) {
	for i := range req.host.run.danglingEdits {
		e := &req.host.run.danglingEdits[i]
		if !e.IsOfTarget() || !req.isSubjectTo(e) {
			continue
		}
		edited := &req.view.rules[e.Rule.Index]
		hasItsTarget := o.rule == edited || o.action == Rewrite && o.answer == edited.answer // an annotation can name the target, too
		if hasItsTarget && (!found || o.rule == edited) && !req.hasAllowedAddress(o) {
			req.danglingEdit, found = e, true
		}
	}
	return found
}

// suspicionOf describes the dangling edit of externalDNSFilters that may be the cause of a finding, or returns "".
func (r *run) suspicionOf(found retention.Finding) string {
	if i := slices.IndexFunc(r.facts.Dangling, ruleedit.Dangling.IsOfFilters); i >= 0 && found.Cause == retention.NotSelected {
		return r.facts.Dangling[i].String()
	}
	return ""
}

// isDangling reports whether a value in the rules comes from a dangling edit, and so is probably a mistake.
func (r *run) isDangling(value string) bool {
	return slices.ContainsFunc(r.danglingEdits, func(e danglingEdit) bool { return e.Value == value })
}
