package policy

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/decision/ruleedit"
	"github.com/spokedns/spokedns/webhook/setting"
)

// An edit of a rule is dangling if one of its conditions then selects no object, for example after the class "nginx" was changed to
// "ngnix". That is probably a mistake, so it is uncertain whether the rule is still meant for the objects of its former version.
// A selection (ruleedit.Rule) is what a rule or externalDNSFilters selects, in the form that is stored for this comparison.

// Edits compares the rules with earlier ones, and returns the dangling edits for Facts.Dangling, and the memory for the next call.
// It exists for package view.
func (p *Policy) Edits(earlier ruleedit.Memory, claims claim.Facts) ([]ruleedit.Dangling, ruleedit.Memory) {
	return earlier.Compare(p.selections, &inventory{p, claims})
}

// AcceptFilters returns a memory with which Edits does not report the current externalDNSFilters. It exists for package view.
func (p *Policy) AcceptFilters(earlier ruleedit.Memory) ruleedit.Memory {
	return earlier.AcceptingFilters(p.selections)
}

// Misspelled returns the values in rules, filters and grants that are probably typing errors. It exists for doctor.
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
func (p *Policy) FormerKeys(earlier ruleedit.Memory) (keys []string) {
	for _, selection := range earlier.Accepted {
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
	former *rule
}

func compileEdits(all []ruleedit.Dangling) (edits []danglingEdit) {
	for _, d := range all {
		edits = append(edits, danglingEdit{d, compileSelection(d.Former)})
	}
	return edits
}

// matchFormer returns how certainly the former version of the rule matches a request. The result is at most maybe, because the edit
// may be intended.
func (e *danglingEdit) matchFormer(req *request, host string, recs []rec) certainty {
	if !canHave(req.claim.Kind, e.Field) {
		return no // even a correct value would not select it: a Service has no ingress class, for example
	}
	return min(maybe, e.former.match(req, host, recs))
}

// canHave reports whether any value of a field of Match or Filters could select an object of a kind.
func canHave(kind, field string) bool {
	hasClass, hasGateways := possibleClasses(kind)
	switch {
	case field == "ingressClasses":
		return hasClass
	case field == "serviceTypes":
		return kind == "service"
	case strings.HasPrefix(field, "gateway"):
		return hasGateways
	}
	return true
}

// matchEdited is rule.match for the host. A rule with a dangling edit may also match the objects of its former version.
func (req *requestInView) matchEdited(edited *rule) certainty {
	result := edited.match(req.request, req.host.name, req.recs)
	for i := range req.host.run.danglingEdits {
		e := &req.host.run.danglingEdits[i]
		if e.Rule.View != req.view.name || e.Rule.Index != edited.index {
			continue
		}
		former := e.matchFormer(req.request, req.host.name, req.recs)
		if former > result {
			result = former
			req.danglingEdit = e
		}
	}
	return result
}

// isDangling reports whether a value in the rules comes from a dangling edit, and so is probably a mistake.
func (r *run) isDangling(value string) bool {
	return slices.ContainsFunc(r.danglingEdits, func(e danglingEdit) bool { return e.Value == value })
}
