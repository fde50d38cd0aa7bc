package policy

import (
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/tenancy"
)

// external-dns merges the endpoints of all objects with the same host and set identifier, and names only one object in the label. This
// file finds out which objects have contributed to such a merged record (rec), so that the targets of dropped objects can be removed.
//
// A claim is an object, and a request is a claim for the host. It is kept unless the view drops it. It is absent if none of the
// reported addresses can be its own. Its unclaimed addresses are reported ones that no object has, and that may be its own.

// mayComeFrom reports whether recs, which have one set identifier, can come from any of the selected requests. external-dns does not merge
// records with different set identifiers.
func (hv *hostInView) mayComeFrom(recs []rec, isSelected func(*requestInView) bool) bool {
	return slices.ContainsFunc(hv.requests, func(req *requestInView) bool { return isSelected(req) && req.contributes(recs) })
}

// contributes reports whether recs, which have one set identifier, can come from the request.
func (req *requestInView) contributes(recs []rec) bool {
	switch {
	case req.role == placeholder && req.isAbsent():
		// A placeholder has no targets, so only its set identifier can be compared.
		const noHost = "" // the annotation set-identifier applies to all hosts
		_, id := req.host.run.splitSetID(req.host.name, req.claim.SetIDsOf(noHost)[0])
		return req.hasSetID(&recs[0]) || recs[0].setID == id
	case req.hasOnlyOtherRecords() || req.isAbsent():
		return false
	case req.isOfConfiguration(): // it requests no set identifier, so a record with one is that of an object
		return recs[0].setID == ""
	case req.isLabelOnly(): // only its name is known, so nothing rules it out
		return true
	case req.isReportedWithOtherSetID(recs):
		return false
	}
	return slices.ContainsFunc(recs, req.appearsIn) || req.hasSetID(&recs[0]) || recs[0].setID == ""
}

// isReportedWithOtherSetID reports whether records with another set identifier than that of recs account for the whole request.
func (req *requestInView) isReportedWithOtherSetID(recs []rec) bool {
	// A DNSEndpoint can have several set identifiers, so all its targets must be found in other records.
	if req.claim.Kind == "crd" {
		if len(req.targets) == 0 || slices.ContainsFunc(recs, req.appearsIn) {
			return false
		}
		return len(req.unreported) == 0
	}

	// Every other object has at most one set identifier, so one other record is enough.
	if req.hasSetID(&recs[0]) {
		return false
	}
	requestsItsSetID := func(other rec) bool { return req.hasSetID(&other) }
	if slices.ContainsFunc(req.host.recs, requestsItsSetID) {
		return true
	}
	// No record has a set identifier that the object requests. So it belongs to the records without one, unless the label of recs names it.
	if recs[0].setID == "" || slices.ContainsFunc(recs, req.isInLabelOf) {
		return false
	}
	appearsWithoutSetID := func(other rec) bool { return other.setID == "" && req.appearsIn(other) }
	return slices.ContainsFunc(req.host.recs, appearsWithoutSetID)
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

// oldestPublished returns the first claim, by comesBefore, that is kept and contributes to recs. others names the claims that differ from
// it in kind and targets. Their addresses are not published, because external-dns publishes the addresses of only one kind. So a name
// moves from Ingresses to HTTPRoutes when the Ingresses are deleted. winner is the outcome that decides for the host.
func (hv *hostInView) oldestPublished(recs []rec, winner *outcome) (oldest *requestInView, others []string) {
	if len(hv.requests) < 2 && len(hv.host.reported) < 2 {
		return nil, nil
	}
	publishes := func(req *requestInView) bool {
		return len(req.targets) > 0 && !req.isDropped() && req.contributes(recs)
	}
	for _, req := range hv.requests {
		if !publishes(req) || req.lacksTargetFor(winner) {
			continue
		}
		if oldest == nil || req.comesBefore(oldest, recs, winner) {
			oldest = req
		}
	}

	if oldest == nil {
		return nil, nil
	}
	for _, req := range hv.requests {
		if publishes(req) && req.claim.Kind != oldest.claim.Kind && !slices.Equal(req.targets, oldest.targets) {
			others = append(others, refText(req.claim))
		}
	}
	return oldest, others
}

// comesBefore orders published requests: an address comes before a CNAME, as in external-dns, and then the older object.
func (req *requestInView) comesBefore(other *requestInView, recs []rec, winner *outcome) bool {
	hasAddress := func(r *requestInView) bool {
		isUsable := func(target string) bool { return isAddress(target) && r.view.mayKeep(winner, target) }
		return slices.ContainsFunc(r.selectedTargets(), isUsable) || r.isResolvedIn(recs)
	}
	if own := hasAddress(req); own != hasAddress(other) {
		return own
	}
	return tenancy.CompareAges(claimantOf(req.claim), claimantOf(other.claim)) < 0
}

// whyOldestIsUnknown returns why the host must be held if objects of several kinds contribute to recs, and one object cannot be read. The
// oldest object decides which kind is published, and the age of the unreadable object is unknown.
func (hv *hostInView) whyOldestIsUnknown(recs []rec) (why string) {
	for _, req := range hv.requests {
		if !req.isUnreadable() || req.isDropped() || !req.contributes(recs) {
			continue
		}
		isRival := func(other *requestInView) bool { return !other.isDropped() && other.claim.Kind != req.claim.Kind }
		if hv.mayComeFrom(recs, isRival) {
			return refText(req.claim) + " may be the oldest object that requests the name: " + req.missingReason
		}
	}
	return ""
}

// whyContributorIsUncertain returns why recs must be held if no wanted object contributes to them, but one that may be dropped does. The
// object for which the host is rewritten may have no address, or another set identifier.
func (hv *hostInView) whyContributorIsUncertain(recs []rec) (why string) {
	isWanted := func(req *requestInView) bool { return req.isCertain() && !req.isDropped() }
	for _, req := range hv.requests {
		mayBeDropped := len(req.outcomes) > 1 && slices.ContainsFunc(req.outcomes, func(o outcome) bool { return o.action == Drop })
		if mayBeDropped && req.contributes(recs) && !hv.mayComeFrom(recs, isWanted) {
			return req.unknownReason()
		}
	}
	return ""
}

// ownTargets returns the targets of the kept claims of a kind, or of all with anyKind. The result is empty if they are unknown. The
// records contain the merged targets of all claims. So if a claim is dropped or has an override, the targets are taken from the claims that
// remain.
func (hv *hostInView) ownTargets(recs []rec, kind string) (targets []string) {
	var excluded []string
	areKeptTargetsKnown := true
	hasUnknownRefusedTargets := false
	for _, req := range hv.requests {
		if !req.contributes(recs) {
			continue
		}
		isOfOtherKind := kind != anyKind && req.claim.Kind != kind && (len(req.targets) > 0 || req.hasNoAddressYet(hv.host.name))
		switch {
		case req.isDropped(), isOfOtherKind:
			excluded = append(excluded, req.targets...)
			if !hv.isMergedWithKept(req, recs) { // otherwise, the addresses of unknown origin may be those of the kept claim
				excluded = append(excluded, req.unclaimed...)
			}
			if req.refused && req.targets == nil {
				hasUnknownRefusedTargets = true
			}
		case hv.host.hasDefaultTargets(req.request):
			isUnreported := func(t string) bool { return !hasTarget(recs, t) }
			defaults := slices.DeleteFunc(slices.Clone(req.unclaimed), isUnreported)
			targets = append(targets, defaults...)
		case req.targets == nil || req.isResolvedIn(recs): // the claim does not show which addresses it contributes
			areKeptTargetsKnown = false
		default:
			excluded = append(excluded, req.statusTargets...) // only set if an annotation replaces them
			targets, excluded = req.appendTargets(recs, targets, excluded)
		}
	}

	if areKeptTargetsKnown {
		return targets
	}
	if hasUnknownRefusedTargets {
		return targets // any further address in recs may belong to the refused claim
	}
	// The unknown targets of a kept claim are taken to be the reported ones that are not excluded.
	return appendTargetsExcept(targets, recs, excluded)
}

// appendTargetsExcept appends the targets of recs that are not excluded.
func appendTargetsExcept(targets []string, recs []rec, excluded []string) []string {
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
func (hv *hostInView) isMergedWithKept(req *requestInView, recs []rec) bool {
	return hv.mayComeFrom(recs, func(other *requestInView) bool {
		return !other.isDropped() && other.claim.MergedWith(req.claim.Kind)
	})
}

// appendTargets appends the targets that the request publishes for recs to kept, and those that its rule does not select to excluded.
func (req *requestInView) appendTargets(recs []rec, kept, excluded []string) (allKept, allExcluded []string) {
	// external-dns may filter out some targets, and a DNSEndpoint may have targets in records with another set identifier.
	// So a target is only kept if recs have it, unless it comes from an annotation, or external-dns has not seen it yet. The latter is
	// assumed if external-dns only reports the targets of other objects. If it reports those of no object, one of its flags hides them.
	isUnseen := !req.host.reportsTargetOf(*req.request) && slices.ContainsFunc(req.host.requests, req.host.reportsTargetOf)
	selected := req.selectedTargets()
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
func (hv *hostInView) keptValues(rc *rec) (values []string, ok bool) {
	if !hv.hasDroppedValues(rc.typ) {
		return rc.targets, true
	}
	for _, value := range rc.targets {
		byKept, byDropped := hv.whoRequests(rc.typ, value)
		if !byKept && !byDropped {
			return nil, false
		}
		if byKept {
			values = append(values, value)
		}
	}
	return values, true
}

// hasDroppedValues reports whether a dropped claim requests a record of a type such as TXT.
func (hv *hostInView) hasDroppedValues(typ string) bool {
	return slices.ContainsFunc(hv.requests, func(req *requestInView) bool {
		return req.isDropped() && len(otherValues(req.claim, hv.host.name, typ)) > 0
	})
}

// whoRequests reports whether a kept claim requests a value of a record such as TXT, and whether a dropped claim does.
func (hv *hostInView) whoRequests(typ, value string) (byKept, byDropped bool) {
	matches := func(own string) bool { return strings.TrimSuffix(own, ".") == strings.TrimSuffix(value, ".") }
	for _, req := range hv.requests {
		if !slices.ContainsFunc(otherValues(req.claim, hv.host.name, typ), matches) {
			continue
		}
		if req.isDropped() {
			byDropped = true
		} else {
			byKept = true
		}
	}
	return byKept, byDropped
}

// hasDefaultTargets reports whether external-dns reports other addresses instead of those of all objects, as with --force-default-targets.
func (h *host) hasDefaultTargets(req *request) bool {
	if len(req.unclaimed) == 0 || req.overrides.replacesStatus {
		return false
	}
	mayExplainReported := func(other request) bool { return other.mayHaveAnyAddress(h.name) || h.reportsTargetOf(other) }
	isReplaced := func(rc rec) bool { return rc.isAddressOrCNAME() && h.hasReplacedTargets(&rc) }
	return slices.ContainsFunc(h.reported, isReplaced) && !slices.ContainsFunc(h.requests, mayExplainReported)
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
