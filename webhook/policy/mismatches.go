package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/decision/ruleedit"
)

// Mismatches returns for users why the rules of a view do not publish a host for an object, up to the first rule that matches.
func (p *Policy) Mismatches(view string, c *claim.Claim, host string) (reasons []string) {
	req := &request{claim: c, targets: c.TargetsOf(host)}
	for _, r := range p.selections {
		switch {
		case r.View != view:
			continue
		case selects(r, req, host) && Action(r.Action) == Drop && len(r.Conditions) > 0:
			return append(reasons, fmt.Sprintf("rule %d drops %s: it matches %s", r.Index+1, c.Ref, describeMatch(r)))
		case selects(r, req, host):
			return reasons
		case Action(r.Action) != Drop:
			reasons = append(reasons, fmt.Sprintf("rule %d does not match %s: %s", r.Index+1, c.Ref, mismatch(r, req, host)))
		}
	}
	return reasons
}

// describeMatch describes the fields of a rule.
func describeMatch(r ruleedit.Rule) string {
	var fields []string
	for _, c := range r.Conditions {
		fields = append(fields, c.Field+" "+strings.Join(r.Values(c.Field), ", "))
	}
	return strings.Join(slices.Compact(fields), " and ")
}

func selects(r ruleedit.Rule, req *request, host string) bool {
	matches := matcherOf(r)
	return matches(req, host)
}

// mismatch describes the first field of a rule that does not match a request.
func mismatch(r ruleedit.Rule, req *request, host string) string {
	for _, c := range r.Conditions {
		isOfOtherField := func(other ruleedit.Condition) bool { return other.Field != c.Field }
		onlyThisField := r
		onlyThisField.Conditions = slices.DeleteFunc(slices.Clone(r.Conditions), isOfOtherField)
		if selects(onlyThisField, req, host) {
			continue
		}
		text := "it requires " + c.Field + " " + strings.Join(r.Values(c.Field), ", ")
		if actual, isShown := shownValues(req, c.Field); isShown {
			text += ", but the object has " + cmp.Or(strings.Join(actual, ", "), "none")
		}
		return text
	}
	return "no single Gateway of the route satisfies all fields"
}

// shownValues returns the object's values for a field. It omits values that may be confidential, or are evident from the names.
func shownValues(req *request, field string) (values []string, isShown bool) {
	switch field {
	case "ingressClasses", "gatewayClasses", "gateways":
		return valuesOf(req.claim, field), true
	case "serviceTypes":
		return []string{req.claim.ServiceType}, true
	case "targetCIDRs":
		return req.targets, true
	}
	return nil, false
}
