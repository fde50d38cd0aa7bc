package policy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
)

// excludedReason is the reason for the record of an object that a rule or an annotation keeps out of a view.
const excludedReason = "it is not to be published in this view any more"

// addressTypes is the value of retention.Record.Type that stands for A, AAAA and CNAME.
const addressTypes = ""

// ruling returns whether a view wants an object's records of one type, which can be addressTypes. It ignores whether the object may use
// the name, and whether another object is preferred: what the rules exclude stays excluded in both cases.
func (r *run) ruling(v *view, req *request, typ string) retention.Ruling {
	possible := r.appendPossibleOutcomes(v, req, nil)
	if len(possible) > 1 {
		return heldBecause(req.unknownReason())
	}
	current := &possible[0]
	if current.action != Drop {
		needsAddress := typ == addressTypes
		if !needsAddress || r.hasAllowedAddress(v, req, current) {
			return retention.Ruling{Result: retention.Wanted}
		}
	}
	// The object gets no address now. It counts as incomplete, not as excluded, if it would get one from a rule that may have matched
	// before something was removed, such as the address of its Gateway.
	for _, o := range r.appendRuleOutcomes(v, req, earlier, nil) {
		if r.hasAllowedAddress(v, req, &o) || r.mayGetAllowedAddress(v, req, &o) {
			return retention.Ruling{Result: retention.Unknown, Cause: retention.ObjectIncomplete, Reason: req.unknownReason()}
		}
	}
	if current.action == Drop {
		return retention.Ruling{Result: retention.Excluded, Reason: excludedReason}
	}
	return v.noAddressLeft()
}

func heldBecause(reason string) retention.Ruling {
	return retention.Ruling{Result: retention.Unknown, Cause: retention.Held, Reason: reason}
}

func (v *view) noAddressLeft() retention.Ruling {
	reason := "no address is left that the view may publish"
	if !v.addresses.allowsAll() {
		reason += " with addresses: " + v.addresses.text
	}
	return retention.Ruling{Result: retention.Excluded, Reason: reason}
}

// unknownReason returns what is missing to decide about the object.
func (req *request) unknownReason() string {
	if req.danglingEdit != nil {
		return refText(req.claim) + ": " + req.danglingEdit.String()
	}
	fallback := "external-dns does not report all its current addresses"
	if req.missing == defaultClassMissing {
		fallback = "it has no class, and the cluster has no default IngressClass"
	}
	reason := cmp.Or(req.whyUncertain, req.missingReason, req.overrides.whyViewsUnknown, req.awaitedReason(), fallback)
	return refText(req.claim) + ": " + reason
}

// appendPossibleOutcomes appends the possible outcomes of a request to out. There are several only if missing information makes a
// difference.
func (r *run) appendPossibleOutcomes(v *view, req *request, out []outcome) []outcome {
	start := len(out)
	out = r.appendRuleOutcomes(v, req, maybe, out)

	// If the object gets an address as things are, start over and include the rules that may match once its Gateway is ready. An object
	// that gets no address needs no such hold: its existing records are deleted with the delay of an incomplete object.
	if req.awaitsGateway() && r.hasAllowedAddress(v, req, &out[start]) {
		out = r.appendRuleOutcomes(v, req, later, out[:start])
	}

	// An endpoint's label names only one object, even if external-dns has merged several. If the webhook cannot read objects of that kind,
	// there may be further ones, to which other rules apply.
	isCertain := len(out[start:]) == 1
	if req.isOfUnreadableKind() && isCertain {
		out = append(out, r.hiddenRivals(v, req, &out[start])...)
	}

	// Unknown permissions or annotations may keep the object out of the view, whatever the rules say.
	isInDoubt := req.whyUncertain != "" || req.overrides.whyViewsUnknown != "" || r.hasUnknownOverrides(req)
	if isInDoubt && slices.ContainsFunc(out[start:], func(o outcome) bool { return o.action != Drop }) {
		out = append(out, outcome{action: Drop, rank: Override})
	}
	return out
}

// appendRuleOutcomes appends the outcomes of the rules that match a request with at least this certainty, with the request's overrides.
// The certainties, in ascending order, are:
//   - no: the rule does not match.
//   - earlier: it may have matched before something was removed.
//   - later: it may match when an awaited Gateway is ready.
//   - maybe: information is unavailable.
//   - yes: it matches, so the rules after it are not considered.
func (r *run) appendRuleOutcomes(v *view, req *request, atLeast certainty, out []outcome) []outcome {
	start := len(out)
	addIfNew := func(o outcome) {
		o = v.withOverrides(req, o)
		if !slices.ContainsFunc(out[start:], func(b outcome) bool { return b.hasSameEffect(&o) }) {
			out = append(out, o)
		}
	}
	// An object without an address is not published yet if a preceding rule may drop it by the address that it gets.
	mayBeDroppedLater := false
	for i := range v.rules {
		rule := &v.rules[i]
		match := r.matchEdited(v, rule, req)
		if match < atLeast {
			mayBeDroppedLater = mayBeDroppedLater || r.mayDropLater(rule, req)
			continue
		}
		o := rule.outcome()
		if mayBeDroppedLater {
			o.evenWithoutAddress = false
		}
		keepsAlias := r.keepsAlias(v, rule, req)
		if keepsAlias != yes {
			addIfNew(o)
		}
		if keepsAlias != no {
			addIfNew(o.keptAlias())
		}
		if match == yes {
			return out
		}
	}
	addIfNew(outcome{action: Keep, rank: len(v.rules)}) // the default, because no rule matches for certain
	return out
}

// hasAllowedAddress reports whether an outcome gives the object an address that the view allows. That is assumed of unknown addresses.
func (r *run) hasAllowedAddress(v *view, req *request, o *outcome) bool {
	switch {
	case o.action == Drop:
		return false
	case o.action == Rewrite && r.mayAllowTarget(v, o.answer):
		return true
	case o.action == Rewrite && !o.keepIPv6:
		return false
	}

	// Only the object's own addresses are left: all with Keep, or those of IPv6 with keepIPv6.
	switch {
	case req.state != retention.Reported:
		return true // flags of external-dns can replace the object's own addresses
	case req.overrides.replacesStatus: // the addresses come from an annotation, so external-dns need not report them
		return v.addresses.allowsAny(req.targets)
	}
	isUsable := func(target string) bool { return v.mayKeep(o, target) && hasTarget(r.recs, target) }
	// The unclaimed addresses are reported by external-dns, but no object has them, so they may be this object's.
	targets := slices.Concat(req.unclaimed, o.targetsOf(req, r.name))
	return slices.ContainsFunc(targets, isUsable) || r.hasUnattributedAddress(v, req)
}

// mayAllowTarget reports whether a view allows an address of a target, or its addresses are unknown.
func (r *run) mayAllowTarget(v *view, target *answer) bool {
	values := r.valuesOf(target)
	return len(values) == 0 || v.addresses.allowsAny(values)
}

// mayKeep reports whether an outcome publishes one of the object's own targets in the view.
func (v *view) mayKeep(o *outcome, target string) bool {
	isKeptIPv6 := o.keepIPv6 && strings.Contains(target, ":") && !isPrivate(target)
	isKept := o.action == Keep || isKeptIPv6
	return isKept && v.addresses.allows(target)
}

// hasUnattributedAddress reports whether the object's own addresses are unknown, and one that the view allows may be among them.
func (r *run) hasUnattributedAddress(v *view, req *request) bool {
	if req.targets != nil {
		return false
	}
	mayBeAllowed := func(rc rec) bool {
		return req.isInLabelOf(rc) && rc.isAddressOrCNAME() && v.addresses.allowsAny(rc.targets)
	}
	return v.addresses.allowsAll() || slices.ContainsFunc(r.reported, mayBeAllowed)
}

// mayGetAllowedAddress reports whether an outcome keeps an allowed address that external-dns does not report now: the object has it, may
// have it, or may get it from one of its Gateways.
func (r *run) mayGetAllowedAddress(v *view, req *request, o *outcome) bool {
	keepsOwn := o.action == Keep || o.keepIPv6
	if !keepsOwn || req.overrides.replacesStatus {
		return false
	}
	isKept := func(target string) bool { return v.mayKeep(o, target) }
	mayProvide := func(g awaitedGateway) bool {
		if !o.selects(g.Gateway) {
			return false
		}
		return len(g.Targets) == 0 || slices.ContainsFunc(g.Targets, isKept)
	}
	return req.isUnreadable() || slices.ContainsFunc(o.targetsOf(req, r.name), isKept) || slices.ContainsFunc(req.awaited, mayProvide)
}
