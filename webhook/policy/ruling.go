package policy

import (
	"cmp"
	"slices"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// addressTypes is the value of retention.Record.Type that stands for A, AAAA and CNAME.
const addressTypes = ""

// ruling returns whether a view wants an object's records of one type, which can be addressTypes. It ignores whether the object may use
// the name, and whether another object is preferred: what the rules exclude stays excluded in both cases.
func (req *requestInView) ruling(typ string) retention.Ruling {
	possible := req.possibleOutcomes(nil)
	if len(possible) > 1 {
		return heldBecause(req.unknownReason())
	}
	current := &possible[0]
	if current.action != Drop {
		if typ != addressTypes || req.hasAllowedAddress(current) {
			return retention.Ruling{Result: retention.Wanted}
		}
	}
	// The object gets no address now. It counts as incomplete, not as excluded, if it would get one from a rule that may have matched
	// before something was removed, such as the address of its Gateway.
	for _, o := range req.ruleOutcomes(earlier, nil) {
		if req.hasAllowedAddress(&o) || req.mayGetAllowedAddress(&o) {
			return retention.Ruling{Result: retention.Unknown, Cause: retention.ObjectIncomplete, Reason: req.unknownReason()}
		}
	}
	if current.action == Drop {
		d := Decision{Host: req.host.name, Action: Drop, Rule: current.rank, Claims: []*claim.Claim{req.claim}}
		if current.rule != nil {
			d.Name, d.Origin = current.rule.name, current.rule.origin
		}
		reason := "it is not to be published in this view any more: " + d.Outcome()
		return retention.Ruling{Result: retention.Excluded, Ground: retention.Dropped, Reason: reason}
	}
	return req.view.noAddressLeft()
}

// drops returns whether the annotation webhook-view drops the object, and which drop rules match it, including those that are not reached.
func (req *requestInView) drops() retention.Drops {
	drops := retention.Drops{Conditions: req.view}
	bit := retention.ByAnnotation
	switch {
	case req.overrides.whyViewsUnknown != "" || req.isUnreadable():
	case req.withOverrides(outcome{action: Keep}).action == Drop:
		drops.Met = bit
	default:
		drops.Unmet = bit
	}
	for i := range req.view.rules {
		rule := &req.view.rules[i]
		if rule.action != Drop {
			continue
		}
		bit <<= 1
		switch rule.match(req.request, req.host.name, req.recs) {
		case yes:
			drops.Met |= bit
		case no:
			drops.Unmet |= bit
		}
	}
	return drops
}

func heldBecause(reason string) retention.Ruling {
	return retention.Ruling{Result: retention.Unknown, Cause: retention.Held, Reason: reason}
}

func (v *view) noAddressLeft() retention.Ruling {
	reason := "no address is left that the view may publish"
	if !v.addresses.allowsAll() {
		reason += " with addresses: " + v.addresses.text
	}
	return retention.Ruling{Result: retention.Excluded, Ground: retention.NoAddress, Reason: reason}
}

// unknownReason returns what is missing to decide about the object.
func (req *requestInView) unknownReason() string {
	if req.danglingEdit != nil {
		return refText(req.claim) + ": " + req.danglingEdit.String()
	}
	fallback := "external-dns does not report all its current addresses"
	switch req.missing {
	case clusterUnread, kindUnwatched:
		advice := "if the rule is not meant for them, limit it with match.kinds"
		if claim.Source(req.claim.Kind) != "" {
			advice = "it needs the permission to list and watch them, and their kind in kubernetes.kinds"
		}
		fallback = "a rule depends on its labels, annotations or class, but the webhook does not read objects of this kind; " + advice
	case defaultClassMissing:
		fallback = "it has no class, and the cluster has no default IngressClass"
	}
	reason := cmp.Or(req.whyUncertain, req.missingReason, req.overrides.whyViewsUnknown, req.awaitedReason(), fallback)
	return refText(req.claim) + ": " + reason
}

// possibleOutcomes returns the possible outcomes of a request, in the memory of buffer. There are several only if missing information
// makes a difference.
func (req *requestInView) possibleOutcomes(buffer []outcome) []outcome {
	out := req.ruleOutcomes(maybe, buffer)

	// If the object gets an address as things are, start over and include the rules that may match once its Gateway is ready. An object
	// that gets no address needs no such hold: its existing records are deleted with the delay of an incomplete object.
	if req.awaitsGateway() && req.hasAllowedAddress(&out[0]) {
		out = req.ruleOutcomes(later, out)
	}

	// An endpoint's label names only one object, even if external-dns has merged several. If the webhook cannot read objects of that kind,
	// there may be further ones, to which other rules apply.
	if req.isOfUnreadableKind() && len(out) == 1 {
		out = append(out, req.hiddenRivals(&out[0])...)
	}

	// Unknown permissions or annotations may keep the object out of the view, whatever the rules say. An edited target would, too, but
	// that may not be intended.
	isInDoubt := req.whyUncertain != "" || req.hasUnknownViews(&out[0]) || req.hasUnknownOverrides() || req.hasEditedTarget(&out[0])
	if isInDoubt && slices.ContainsFunc(out, func(o outcome) bool { return o.action != Drop }) {
		out = append(out, outcome{action: Drop, rank: Override})
	}
	return out
}

// ruleOutcomes returns the outcomes of the rules that match a request with at least this certainty, with the request's overrides. It
// uses the memory of buffer. The certainties, in ascending order, are:
//   - no: the rule does not match.
//   - earlier: it may have matched before something was removed.
//   - later: it may match when an awaited Gateway is ready.
//   - maybe: information is unavailable.
//   - yes: it matches, so the rules after it are not considered.
func (req *requestInView) ruleOutcomes(atLeast certainty, buffer []outcome) []outcome {
	out := buffer[:0]
	if req.isOnlyImplied() {
		return append(out, outcome{action: Drop, rank: Implied})
	}
	addIfNew := func(o outcome) {
		o = req.withOverrides(o)
		if !slices.ContainsFunc(out, func(b outcome) bool { return b.hasSameEffect(&o) }) {
			out = append(out, o)
		}
	}
	// An object without an address is not published yet if a preceding rule may drop it by the address that it gets.
	mayBeDroppedLater := false
	for _, i := range req.candidateRules() {
		rule := &req.view.rules[i]
		match := req.matchEdited(rule)
		if match < atLeast {
			mayBeDroppedLater = mayBeDroppedLater || req.mayDropLater(rule)
			continue
		}
		o := rule.outcome()
		if mayBeDroppedLater {
			o.evenWithoutAddress = false
		}
		keepsAlias := req.keepsAlias(rule)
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
	addIfNew(outcome{action: Keep, rank: len(req.view.rules)}) // the default, because no rule matches for certain
	return out
}

// hasAllowedAddress reports whether an outcome gives the object an address that the view allows. That is assumed of unknown addresses.
func (req *requestInView) hasAllowedAddress(o *outcome) bool {
	switch {
	case o.action == Drop:
		return false
	case !o.usesOwnAddresses() && req.host.run.mayAllowTarget(req.view, o.answer):
		return true
	case !o.usesOwnAddresses() && !o.keepIPv6:
		return false
	}

	// Only the object's own addresses are left: all with Keep and nat, or those of IPv6 with keepIPv6.
	switch {
	case req.state != retention.Reported:
		return true // flags of external-dns can replace the object's own addresses
	case req.overrides.replacesStatus: // the addresses come from an annotation, so external-dns need not report them
		return req.view.allowsAnyOwn(o, req.targets)
	}
	isUsable := func(target string) bool {
		return req.view.mayKeep(o, target) && !slices.Contains(req.unreported, target)
	}
	// The unclaimed addresses are reported by external-dns, but no object has them, so they may be this object's.
	targets := slices.Concat(req.unclaimed, o.targetsOf(req))
	return slices.ContainsFunc(targets, isUsable) || req.hasUnattributedAddress(o)
}

// mayAllowTarget reports whether a view allows an address of a target, or its addresses are unknown. A combined target has the addresses
// that DNS or a failure give it, so these never show that the configuration excludes a name.
func (r *run) mayAllowTarget(v *view, a *answer) bool {
	values := r.valuesOf(a)
	return len(values) == 0 || a.target != nil && a.target.IsCombined() || v.addresses.allowsAny(values)
}

// mayKeep reports whether an outcome publishes one of the object's own targets in the view, unchanged or translated.
func (v *view) mayKeep(o *outcome, target string) bool {
	switch {
	case o.action == Keep, o.keepsAsIPv6(target):
		return v.addresses.allows(target)
	case o.translates() && o.answer.target.Mapping == nil: // its members can change at any time
		return true
	case o.translates():
		address, ok := o.answer.target.Mapping.Map(target)
		return ok && v.addresses.allows(address)
	}
	return false
}

// allowsAnyOwn reports whether the view allows one of an object's own targets. If the outcome translates them, their translations count.
func (v *view) allowsAnyOwn(o *outcome, targets []string) bool {
	if o.translates() {
		return slices.ContainsFunc(targets, func(target string) bool { return v.mayKeep(o, target) })
	}
	return v.addresses.allowsAny(targets)
}

// hasUnattributedAddress reports whether the object's own addresses are unknown, and one that the view allows may be among them.
func (req *requestInView) hasUnattributedAddress(o *outcome) bool {
	if req.targets != nil {
		return false
	}
	mayBeAllowed := func(rc rec) bool {
		return req.isInLabelOf(rc) && rc.isAddressOrCNAME() && req.view.allowsAnyOwn(o, rc.targets)
	}
	return req.view.addresses.allowsAll() || slices.ContainsFunc(req.host.reported, mayBeAllowed)
}

// mayGetAllowedAddress reports whether an outcome keeps an allowed address that external-dns does not report now: the object has it, may
// have it, or may get it from one of its Gateways.
func (req *requestInView) mayGetAllowedAddress(o *outcome) bool {
	keepsOwn := o.usesOwnAddresses() || o.keepIPv6
	if !keepsOwn || req.overrides.replacesStatus {
		return false
	}
	isKept := func(target string) bool { return req.view.mayKeep(o, target) }
	mayProvide := func(g awaitedGateway) bool {
		if !o.selects(g.Gateway) {
			return false
		}
		return len(g.Targets) == 0 || slices.ContainsFunc(g.Targets, isKept)
	}
	return req.isUnreadable() || slices.ContainsFunc(o.targetsOf(req), isKept) || slices.ContainsFunc(req.awaited, mayProvide)
}
