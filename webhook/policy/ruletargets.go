package policy

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
)

// ruleTargets implements ruleedit.Targets.
type ruleTargets struct {
	run     *run
	objects *inventory
}

func (t ruleTargets) outcomeOf(r ruleedit.Rule) outcome {
	return t.run.policy.view(r.View).rules[r.Index].outcome()
}

// Identity returns the addresses of a rule's target, its mappings, or its action if it has no target.
func (t ruleTargets) Identity(r ruleedit.Rule) string {
	switch o := t.outcomeOf(r); {
	case o.action != Rewrite:
		return string(o.action)
	case o.answer.target.Mapping != nil:
		return o.answer.target.Mapping.String()
	case o.translates():
		return "target " + o.answer.name
	default:
		return strings.Join(t.run.valuesOf(o.answer), ", ")
	}
}

// WhyUnusable returns why a rule gives none of its objects an address. It returns "" if the rule has no object with a known address.
func (t ruleTargets) WhyUnusable(r ruleedit.Rule) string {
	v, o := t.run.policy.view(r.View), t.outcomeOf(r)
	if !o.usesOwnAddresses() && t.run.mayAllowTarget(v, o.answer) || o.action == Keep && v.addresses.allowsAll() {
		return ""
	}
	example := ""
	for req, host := range t.objects.requests() {
		if len(req.targets) == 0 && o.usesOwnAddresses() || !t.objects.isRuleOf(r, req, host) {
			continue
		}
		if slices.ContainsFunc(req.targets, func(target string) bool { return v.mayKeep(&o, target) }) {
			return ""
		}
		if !o.usesOwnAddresses() {
			example = t.Identity(r)
		} else if example == "" || req.targets[0] < example { // the message must not depend on the order of the objects
			example = req.targets[0]
		}
	}
	switch {
	case example == "":
		return ""
	case o.translates():
		return "target " + strconv.Quote(o.answer.name) + " maps no address of its objects, such as " + example + ", to one that the view allows"
	case o.action == Keep:
		return "its objects only have addresses such as " + example + ", and the view has addresses: " + v.addresses.text
	}
	return "target " + strconv.Quote(o.answer.name) + " is " + example + ", and the view has addresses: " + v.addresses.text
}
