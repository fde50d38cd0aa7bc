package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/ruleedit"
)

// Mismatches returns for users why the rules of a view do not publish a host for an object, up to the first rule that matches. It omits the
// rules for other kinds of objects, unless there are no others.
func (p *Policy) Mismatches(view string, c *claim.Claim, host string) (reasons []string) {
	req := &request{claim: c, targets: c.TargetsOf(host)}
	var forOtherKinds []string
	for _, r := range p.selections {
		if r.View != view {
			continue
		}
		label := RuleLabel(r.Index, p.view(view).rules[r.Index].origin)
		if selects(r, req, host) {
			if Action(r.Action) == Drop && len(r.Conditions) > 0 {
				reasons = append(reasons, fmt.Sprintf("%s drops %s: it matches %s", label, c.Ref, describeMatch(r)))
			}
			break
		}
		field, why := mismatch(r, req, host)
		switch reason := fmt.Sprintf("%s does not match %s: %s", label, c.Ref, why); {
		case Action(r.Action) == Drop:
		case isOfOtherKinds(field, req):
			forOtherKinds = append(forOtherKinds, reason)
		default:
			reasons = append(reasons, reason)
		}
	}
	if reasons == nil {
		return forOtherKinds
	}
	return reasons
}

// isOfOtherKinds reports whether a field that does not match a request is meant for other kinds of objects.
func isOfOtherKinds(field string, req *request) bool {
	isOfClasses := field == "ingressClasses" && req.claim.Kind != "ingress"
	isOfGateways := strings.HasPrefix(field, "gateway") && slices.Contains([]string{"ingress", "service", "crd"}, req.claim.Kind)
	return field == "kinds" || (isOfClasses || isOfGateways) && len(valuesOf(req.claim, field)) == 0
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

// mismatch returns and describes the first field of a rule that does not match a request.
func mismatch(r ruleedit.Rule, req *request, host string) (field, why string) {
	for _, c := range r.Conditions {
		isOfOtherField := func(other ruleedit.Condition) bool { return other.Field != c.Field }
		onlyThisField := r
		onlyThisField.Conditions = slices.DeleteFunc(slices.Clone(r.Conditions), isOfOtherField)
		if selects(onlyThisField, req, host) {
			continue
		}
		text := "it requires " + c.Field + " " + strings.Join(r.Values(c.Field), ", ")
		if actual, isShown := shownValues(req, c.Field, compileSelection(onlyThisField)); isShown {
			text += ", but the object has " + cmp.Or(strings.Join(actual, ", "), "none")
		}
		return c.Field, text
	}
	return "", "no single Gateway of the route satisfies all fields"
}

// shownValues returns the object's values for the only field of a rule. It omits values that are evident from the names, and the labels
// and annotations that the rule does not read, which may be confidential.
func shownValues(req *request, field string, r *rule) (values []string, isShown bool) {
	switch field {
	case "labels", "labelFilter", "annotations", "annotationFilter":
		keys := keysOf(slices.Concat(r.labels, r.annotations), r.selectors.labels, r.selectors.annotations)
		return slices.DeleteFunc(valuesOf(req.claim, field), func(pair string) bool {
			key, _, _ := strings.Cut(pair, "=")
			return !slices.Contains(keys, key)
		}), true
	case "ingressClasses", "gatewayClasses", "gateways":
		return valuesOf(req.claim, field), true
	case "serviceTypes":
		return []string{req.claim.ServiceType}, true
	case "targetCIDRs":
		return req.targets, true
	}
	return nil, false
}
