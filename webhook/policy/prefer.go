package policy

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
)

// Objects of several kinds can request one host, for example while an Ingress is replaced by an HTTPRoute. The setting prefer selects the
// kind that is published.

// kindOrder contains kinds of objects, the preferred one first.
type kindOrder []string

// parseKindOrder parses kinds as external-dns writes them in labels. A single kind is preferred to all other kinds. If the list is invalid,
// wrong is the offending kind, and why is the reason.
func parseKindOrder(kinds []string) (o kindOrder, wrong, why string) {
	for _, k := range kinds {
		kind := claim.KindOf(strings.TrimSpace(k))
		switch {
		case !slices.Contains(claim.Kinds(), kind):
			return nil, k, "must be kinds of objects, for example httproute or ingress"
		case slices.Contains(o, kind):
			return nil, k, "must have each kind once"
		}
		o = append(o, kind)
	}
	if len(o) == 1 {
		others := slices.DeleteFunc(claim.Kinds(), func(kind string) bool { return kind == o[0] })
		o = append(o, others...)
	}
	return o, "", ""
}

// before reports whether the order contains the kinds of both requests, and prefers the kind of first.
func (o kindOrder) before(first, other *requestInView) bool {
	firstPosition := slices.Index(o, first.claim.Kind)
	otherPosition := slices.Index(o, other.claim.Kind)
	containsBoth := firstPosition >= 0 && otherPosition >= 0
	return containsBoth && firstPosition < otherPosition
}

// kindOrder returns the order of kinds for the host: the annotation webhook-prefer of an object, or else the view's order.
func (hv *hostInView) kindOrder() kindOrder {
	for _, req := range hv.requests {
		if req.overrides.order != nil && !req.isDropped() {
			return req.overrides.order
		}
	}
	return hv.view.prefer
}

// preferred returns the request of the most preferred kind that can serve the name. A request can serve it if the view does not drop the
// request, its Gateway can use its backends, and no other request is healthier. Unless its rule has evenWithoutAddress, the request also
// needs an address that external-dns reports and the view allows.
func (hv *hostInView) preferred(o kindOrder, ready readiness) (first *requestInView) {
	bestHealth := ready.best()
	for _, req := range hv.requests {
		if !req.affectsAddress() || req.isDropped() || req.lacksUsableTarget() || req.claim.UnresolvedRefs {
			continue
		}
		canServe := req.hasReportedAddress() || req.isIncludedWithoutAddress()
		if state, known := ready[req]; known {
			canServe = canServe && isHealthyEnough(state, bestHealth)
		}
		if !canServe || !slices.Contains(o, req.claim.Kind) {
			continue
		}
		if first == nil || o.before(req, first) {
			first = req
		}
	}
	return first
}

// hasReportedAddress reports whether the request has an address, and external-dns reports its object for the view.
func (req *requestInView) hasReportedAddress() bool {
	hasAddress := len(req.targets) > 0
	if !hasAddress && req.isUnreadable() { // its targets are unknown, so the outcome of its rule decides
		hasAddress = req.hasAllowedAddress(&req.outcomes[0])
	}
	// appearsIn also compares targets, because a record that was merged from several objects has the label of only one.
	isReported := func(rc rec) bool { return rc.isIn(req.view.name) && req.appearsIn(rc) }
	return hasAddress && slices.ContainsFunc(req.host.reported, isReported)
}

// mayBePreferred reports whether a request has an address, and would supersede another one if the view published it.
func (hv *hostInView) mayBePreferred(req *requestInView) bool {
	order := hv.kindOrder()
	comesLater := func(other *requestInView) bool { return other.role != standby && order.before(req, other) }
	return !req.isAbsent() && slices.ContainsFunc(hv.requests, comesLater)
}

// applyPreference excludes the requests of less preferred kinds if a preferred one can serve the name, and returns a message about it. If
// the name was rewritten to a public address before, the preferred object must also have a public address.
func (hv *hostInView) applyPreference(ready readiness) (message string) {
	if len(hv.requests) < 2 {
		return ""
	}
	order := hv.kindOrder()
	preferred := hv.preferred(order, ready)
	if preferred == nil {
		return ""
	}
	others, otherNames := hv.lessPreferred(order, preferred)
	if len(others) == 0 {
		return ""
	}

	outcomeOfAll, _ := hv.winner()
	wasRewrittenToPublic := outcomeOfAll.rewritesToPublic()
	hv.reevaluateAs(standby, others)
	outcomeOfPreferred, _ := hv.winner()
	mayBecomePrivate := wasRewrittenToPublic && !outcomeOfPreferred.rewritesToPublic() && !hv.allPublic()
	if mayBecomePrivate {
		hv.reevaluateAs(regular, others) // undoes the preference
		return refText(preferred.claim) + " comes first, but it is unknown whether it has a public address, so the name is still rewritten"
	}
	if i := slices.IndexFunc(others, func(req *requestInView) bool { return order.before(req, preferred) }); i >= 0 {
		return otherNames[i] + " is not published, because its Gateway cannot use one of its backends (ResolvedRefs=False)"
	}
	return refText(preferred.claim) + " is ready and comes first, so " + strings.Join(otherNames, ", ") + " is not published"
}

// lessPreferred returns the requests that give way to the preferred one, and their names for messages: those of later kinds, and those
// of earlier kinds that are known to be broken.
func (hv *hostInView) lessPreferred(order kindOrder, preferred *requestInView) (requests []*requestInView, names []string) {
	for _, req := range hv.requests {
		if order.before(preferred, req) || (req.claim.UnresolvedRefs && order.before(req, preferred) && !req.isDropped()) {
			requests = append(requests, req)
			names = append(names, refText(req.claim))
		}
	}
	return requests, names
}

// excludeLeaving excludes the objects that only wait for their finalizers, if another one can serve the name.
func (hv *hostInView) excludeLeaving() {
	var leaving []*requestInView
	for _, req := range hv.requests {
		if req.claim.IsTerminating && req.affectsAddress() && !req.isDropped() {
			leaving = append(leaving, req)
		}
	}
	canServe := func(req *requestInView) bool {
		return !req.claim.IsTerminating && req.affectsAddress() && !req.isDropped() && !req.lacksUsableTarget() && req.hasReportedAddress()
	}
	if leaving != nil && slices.ContainsFunc(hv.requests, canServe) {
		hv.reevaluateAs(standby, leaving)
	}
}

// reevaluateAs gives some requests a new role, and updates the outcomes of all. A request on standby is not published.
func (hv *hostInView) reevaluateAs(newRole role, requests []*requestInView) {
	for _, req := range requests {
		req.role = newRole
	}
	hv.evaluate()
}

// allPublic reports whether all published addresses are known to be public.
func (hv *hostInView) allPublic() bool {
	notPublic := func(target string) bool { return !isAddress(target) || isPrivate(target) }
	for _, req := range hv.requests {
		if !req.affectsAddress() || req.isDropped() {
			continue
		}
		if o := &req.outcomes[0]; o.action == Rewrite {
			if o.answer.private {
				return false
			}
			continue
		}
		hasUnknownAddresses := len(req.targets) == 0 || req.isResolvedIn(hv.recs) // resolved by external-dns, from a host name
		if hasUnknownAddresses || slices.ContainsFunc(req.selectedTargets(), notPublic) {
			return false
		}
	}
	return true
}

// parsePrefer parses the annotation webhook-prefer into values.order. It returns why the text is invalid, or "".
func parsePrefer(values *overrideValues, text string) (why string) {
	o, wrong, why := parseKindOrder(words(text))
	switch {
	case why != "":
		return strconv.Quote(wrong) + ": " + why
	case len(o) == 0:
		return "names nothing"
	}
	values.order = o
	return ""
}
