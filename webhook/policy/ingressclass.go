package policy

import (
	"slices"
	"strconv"

	"github.com/spokedns/spokedns/internal/spelling"
)

// markLostDefaultClass sets request.missing if an Ingress without a class may have lost its default class. last is that class, if it
// is known.
func (r *run) markLostDefaultClass(req *request, last string) {
	lacksDefault := req.claim.IngressClass == "" && req.claim.HasDefaultClass && req.missing == nothingMissing
	if !lacksDefault {
		return
	}
	if last != "" {
		req.missing, req.hasLostClass = classMissing, true
		req.missingReason = "the default IngressClass " + strconv.Quote(last) + " was deleted: create it again, or give the Ingress a class"
	} else if r.policy.knownClasses {
		req.missing = defaultClassMissing
	}
}

// withoutLostClass returns a request as a process sees it that has started after the default class was deleted.
func (r *run) withoutLostClass(req request) *request {
	req.missing, req.missingReason = nothingMissing, ""
	r.markLostDefaultClass(&req, "")
	return &req
}

// markUnknownClass handles an Ingress whose class is neither in the cluster nor in a rule. With names.knownClasses, the class counts as
// missing information; otherwise, it is only reported. Traefik and Contour need no IngressClass for their own kinds.
func (r *run) markUnknownClass(req *request) {
	class := req.claim.IngressClass
	known := r.facts.IngressClasses
	inRules := r.policy.classesInRules
	if class == "" || req.claim.Kind != "ingress" || slices.Contains(known, class) || slices.Contains(inRules, class) {
		return
	}

	why := r.whyClassIsDoubtful(class)
	if why == "" {
		return
	}
	if r.policy.knownClasses && req.missing == nothingMissing {
		req.missing = classMissing
		req.missingReason = "class " + strconv.Quote(class) + ": " + why
		return
	}
	req.ignore("class", class, why) // only adds a message for the user
}

// whyClassIsDoubtful returns a message about a class that is neither in the cluster nor in a rule, or "" if nothing suggests a mistake.
// Many clusters have no IngressClasses at all.
func (r *run) whyClassIsDoubtful(class string) string {
	meant := r.similarClass(class)
	clusterHasClasses := len(r.facts.IngressClasses) > 0
	areClassesUnreadable := r.facts.IngressClasses == nil
	isRequiredCheckImpossible := areClassesUnreadable && r.policy.knownClasses
	isDoubtful := clusterHasClasses || meant != "" || isRequiredCheckImpossible
	if !isDoubtful {
		return ""
	}

	why := "the cluster has no IngressClass of this name"
	if areClassesUnreadable {
		why = "the cluster's IngressClasses cannot be read"
	}
	switch {
	case slices.Contains(r.facts.IngressClasses, meant):
		why += "; did you mean " + meant + "?"
	case meant != "":
		why += "; " + similarInRules(meant)
	}
	return why
}

// ClassDoubt describes a class of the rules that only differs from another one by a typing error, or returns "".
func (p *Policy) ClassDoubt(class string) string {
	if meant := spelling.Nearest(class, p.classesInRules); class != "" && meant != "" && meant != class {
		return similarInRules(meant)
	}
	return ""
}

// similarInRules does not suggest the class, because without an IngressClass nothing shows which spelling is right.
func similarInRules(class string) string {
	return "the rules have " + class + ", so one of the two may be misspelled"
}

// similarClass returns the class in the cluster or in a rule that was probably meant, or "". The result is cached for the run.
func (r *run) similarClass(class string) string {
	meant, cached := r.suggestions[class]
	if !cached {
		// A dangling class in a rule is probably a mistake itself, so it is not suggested.
		candidates := slices.DeleteFunc(slices.Concat(r.facts.IngressClasses, r.policy.classesInRules), r.isDangling)
		meant = spelling.Nearest(class, candidates)
		r.suggestions[class] = meant
	}
	return meant
}
