package policy

import (
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"
)

// fromAny reports whether recs, which have one set identifier, can come from any of the selected requests. external-dns does not merge
// records with different set identifiers.
func (r *run) fromAny(recs []rec, isSelected func(i int) bool) bool {
	for i := range r.requests {
		if isSelected(i) && r.contributes(&r.requests[i], recs) {
			return true
		}
	}
	return false
}

// contributes reports whether recs, which have one set identifier, can come from the request. A DNSEndpoint can have several set
// identifiers, and its targets are known. Every other object has at most one.
func (r *run) contributes(req *request, recs []rec) bool {
	mayHaveSeveralIDs := req.claim.Kind == "crd"
	requestsID := req.hasSetID(&recs[0])
	isUnreported := func(t string) bool { return !hasTarget(r.recs, t) }
	isItsOtherRecord := func(rc rec) bool {
		if req.hasSetID(&rc) {
			return true
		}
		isPlainSibling := rc.setID == "" && recs[0].setID != ""
		return isPlainSibling && req.appearsIn(rc) && !slices.ContainsFunc(recs, req.isInLabelOf)
	}

	switch {
	case req.role == placeholder && req.isAbsent():
		_, id := r.splitSetID(r.name, req.claim.SetIDsOf("")[0])
		return requestsID || recs[0].setID == id
	case req.hasOnlyOtherRecords() || req.isAbsent():
		return false
	case req.isLabelOnly():
		return true
	case !mayHaveSeveralIDs && !requestsID && slices.ContainsFunc(r.recs, isItsOtherRecord):
		return false
	case slices.ContainsFunc(recs, req.appearsIn):
		return true
	case mayHaveSeveralIDs && len(req.targets) > 0 && !slices.ContainsFunc(req.targets, isUnreported):
		return false
	}
	return requestsID || recs[0].setID == ""
}

// appearsIn reports whether a record has the claim's label, or one of its targets.
func (req *request) appearsIn(rc rec) bool {
	return req.isInLabelOf(rc) || slices.ContainsFunc(req.targets, func(t string) bool { return slices.Contains(rc.targets, t) })
}

// isInLabelOf reports whether a record's label names the claim.
func (req *request) isInLabelOf(rc rec) bool {
	return refIs(&req.claim.Ref, rc.labels[endpoint.ResourceLabelKey])
}

// hasSetID reports whether a claim requests the record's set identifier, which may include the name of the view.
func (req *request) hasSetID(rc *rec) bool {
	const annotation = "set-identifier"
	requests := func(id string) bool {
		if id == "" {
			return false
		}
		isAnnotated := req.claim.Annotations[newerPrefix+annotation] == id || req.claim.Annotations[olderPrefix+annotation] == id
		return isAnnotated || slices.Contains(req.claim.SetIDs, id)
	}
	if requests(rc.setID) {
		return true
	}
	return rc.view != allViews && requests(SetID(rc.view, rc.setID))
}

// oldestPublished returns the oldest claim that is kept and contributes to recs. others names the claims that differ from it in kind and
// targets. Their addresses are not published, because external-dns publishes the addresses of only one kind. So a name moves from Ingresses
// to HTTPRoutes when the Ingresses are deleted.
func (r *run) oldestPublished(v *view, recs []rec) (first *request, others []string) {
	if len(r.requests) < 2 {
		return nil, nil
	}
	publishes := func(i int) bool {
		return len(r.requests[i].targets) > 0 && !r.isDropped(i) && r.contributes(&r.requests[i], recs)
	}
	for i := range r.requests {
		if !publishes(i) || r.lacksUsableTarget(v, i) {
			continue
		}
		req := &r.requests[i]
		if first == nil || older(req.claim, first.claim) {
			first = req
		}
	}

	if first == nil {
		return nil, nil
	}
	for i := range r.requests {
		req := &r.requests[i]
		if publishes(i) && req.claim.Kind != first.claim.Kind && !slices.Equal(req.targets, first.targets) {
			others = append(others, refText(req.claim))
		}
	}
	return first, others
}

// unreadableRival returns why the host must be held if objects of several kinds contribute to recs, and one object cannot be read. The
// oldest object decides which kind is published, and the age of the unreadable object is unknown.
func (r *run) unreadableRival(recs []rec) (why string) {
	for i := range r.requests {
		req := &r.requests[i]
		if !req.isUnreadable() || r.isDropped(i) || !r.contributes(req, recs) {
			continue
		}
		isRival := func(other int) bool { return !r.isDropped(other) && r.requests[other].claim.Kind != req.claim.Kind }
		if r.fromAny(recs, isRival) {
			return refText(req.claim) + " may be the oldest object that requests the name: " + req.missingReason
		}
	}
	return ""
}

// onlyOfUnknown returns why recs must be held if no wanted object contributes to them, but one that may be dropped does. The object
// for which the host is rewritten may have no address, or another set identifier.
func (r *run) onlyOfUnknown(recs []rec) (why string) {
	isWanted := func(i int) bool { return r.isCertain(i) && !r.isDropped(i) }
	for i := range r.requests {
		mayBeDropped := len(r.outcomesOf(i)) > 1 && slices.ContainsFunc(r.outcomesOf(i), func(o outcome) bool { return o.action == Drop })
		if mayBeDropped && r.contributes(&r.requests[i], recs) && !r.fromAny(recs, isWanted) {
			return r.requests[i].unknownReason()
		}
	}
	return ""
}

// ownTargets returns the targets of the kept claims of a kind, or of all kinds if it is "". The result is empty if they are unknown. The
// records contain the merged targets of all claims. So if a claim is dropped or has an override, the targets are taken from the claims that
// remain.
func (r *run) ownTargets(recs []rec, kind string) (targets []string) {
	var excluded []string
	areKeptTargetsKnown := true
	hasUnknownRefusedTargets := false
	for i := range r.requests {
		req := &r.requests[i]
		if !r.contributes(req, recs) {
			continue
		}
		isOfOtherKind := kind != anyKind && len(req.targets) > 0 && req.claim.Kind != kind
		switch {
		case r.isDropped(i), isOfOtherKind:
			excluded = append(excluded, req.targets...)
			if !r.isMergedWithKept(req, recs) {
				excluded = append(excluded, req.unclaimed...)
			}
			if req.refused && req.targets == nil {
				hasUnknownRefusedTargets = true
			}
		case r.hasDefaultTargets(req):
			isUnreported := func(t string) bool { return !hasTarget(recs, t) }
			defaults := slices.DeleteFunc(slices.Clone(req.unclaimed), isUnreported)
			targets = append(targets, defaults...)
		case req.targets == nil || req.isResolvedIn(recs):
			areKeptTargetsKnown = false
		default:
			excluded = append(excluded, req.statusTargets...)
			targets, excluded = r.appendTargetsOf(i, recs, targets, excluded)
		}
	}

	if areKeptTargetsKnown || hasUnknownRefusedTargets {
		return targets // if the addresses of a refused claim are unknown, any other address in recs may belong to that claim
	}
	for i := range recs {
		for _, t := range recs[i].targets {
			if !slices.Contains(excluded, t) {
				targets = append(targets, t)
			}
		}
	}
	return targets
}

// isMergedWithKept reports whether recs can come from a kept claim whose endpoints external-dns merges with those of the request.
func (r *run) isMergedWithKept(req *request, recs []rec) bool {
	return r.fromAny(recs, func(other int) bool {
		return !r.isDropped(other) && r.requests[other].claim.MergedWith(req.claim.Kind)
	})
}

// appendTargetsOf appends the targets that request i publishes for recs to kept, and those that its rule does not select to excluded.
func (r *run) appendTargetsOf(i int, recs []rec, kept, excluded []string) (allKept, allExcluded []string) {
	req := &r.requests[i]
	// external-dns may filter out some targets, and a DNSEndpoint may have targets in records with another set identifier.
	// If it reports the targets of no object, a flag hides them. If it only reports those of others, it has not seen this object's yet.
	isUnseen := !r.reportsTargetOf(*req) && slices.ContainsFunc(r.requests, r.reportsTargetOf)
	selected := r.targetsOf(i)
	for _, t := range req.targets {
		if !slices.Contains(selected, t) {
			excluded = append(excluded, t)
		} else if req.overrides.replacesStatus || isUnseen || hasTarget(recs, t) {
			kept = append(kept, t)
		}
	}
	return kept, excluded
}

// keptValues returns the values of a record that is never rewritten, without those that only dropped claims request. ok is false if it is
// unknown which claim requests a value.
func (r *run) keptValues(host string, rc *rec) (values []string, ok bool) {
	const anyValue = ""
	requests := func(i int, value string) bool {
		return slices.ContainsFunc(otherValues(r.requests[i].claim, host, rc.typ), func(own string) bool {
			return value == anyValue || strings.TrimSuffix(own, ".") == strings.TrimSuffix(value, ".")
		})
	}
	hasDroppedValues := false
	for i := range r.requests {
		if r.isDropped(i) && requests(i, anyValue) {
			hasDroppedValues = true
			break
		}
	}
	if !hasDroppedValues {
		return rc.targets, true
	}

	for _, value := range rc.targets {
		kept, dropped := false, false
		for i := range r.requests {
			if requests(i, value) {
				kept = kept || !r.isDropped(i)
				dropped = dropped || r.isDropped(i)
			}
		}
		switch {
		case kept:
			values = append(values, value)
		case !dropped:
			return nil, false
		}
	}
	return values, true
}

// hasDefaultTargets reports whether external-dns reports other addresses instead of those of all objects, as with --force-default-targets.
func (r *run) hasDefaultTargets(req *request) bool {
	if len(req.unclaimed) == 0 || req.overrides.replacesStatus {
		return false
	}
	mayHaveThem := func(other request) bool { return other.mayHaveAnyAddress(r.name) || r.reportsTargetOf(other) }
	isReplaced := func(rc rec) bool { return rc.isAddressOrCNAME() && r.hasReplacedTargets(&rc) }
	return slices.ContainsFunc(r.reported, isReplaced) && !slices.ContainsFunc(r.requests, mayHaveThem)
}

// isResolvedIn reports whether external-dns has replaced the host names that the claim publishes by their addresses. It does not do so for
// a DNSEndpoint.
func (req *request) isResolvedIn(recs []rec) bool {
	if req.claim.Kind == "crd" {
		return false
	}
	hasOnlyHostNames := len(req.targets) > 0 && !slices.ContainsFunc(req.targets, isAddress)
	isCNAME := func(rc rec) bool { return rc.typ == endpoint.RecordTypeCNAME }
	return hasOnlyHostNames && !slices.ContainsFunc(recs, isCNAME)
}

func hasTarget(recs []rec, target string) bool {
	return slices.ContainsFunc(recs, func(rc rec) bool { return slices.Contains(rc.targets, target) })
}

func answerOf(targets []string) *answer {
	a := &answer{}
	for _, t := range targets {
		switch {
		case !isAddress(t):
			a.host = append(a.host, t)
		case strings.Contains(t, ":"):
			a.v6 = append(a.v6, t)
		default:
			a.v4 = append(a.v4, t)
		}
	}
	a.v4, a.v6, a.host = sortedSet(a.v4), sortedSet(a.v6), sortedSet(a.host)
	return a
}
