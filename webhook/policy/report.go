package policy

import (
	"slices"
	"strings"
)

// decision describes a verdict about the host for users.
func (hv *hostInView) decision(decided *verdict) Decision {
	isUnreported := func(req *requestInView) bool { return len(req.unreported) > 0 && !req.overrides.replacesStatus }
	out := Decision{
		View:       hv.view.name,
		Host:       hv.host.name,
		Action:     decided.action,
		Rule:       NoRule,
		Claims:     hv.host.claims,
		Share:      decided.winner.share,
		Behind:     decided.needReady, // the objects of which one must have ready endpoints
		Unreported: slices.ContainsFunc(hv.requests, isUnreported),
	}
	isHeld := decided.holds != holdsNothing
	switch {
	case isHeld:
		out.Action = Hold
	case slices.Contains([]int{Refused, Override, NoAddress, Implied}, decided.winner.rank):
		out.Rule = decided.winner.rank // no rule has decided, so Rule gets this negative constant instead of an index
	case decided.winner.rule != nil:
		out.Rule, out.Name, out.Origin = decided.winner.rule.index, decided.winner.rule.name, decided.winner.rule.origin
	}

	if decided.action == Rewrite {
		if decided.winner.answer.canChange() {
			out.Follows, out.Own = decided.winner.answer.name, decided.own
			out.IsPlain = !isHeld && !decided.translates() && !decided.winner.keepIPv6 && len(hv.requests) <= 1 &&
				!hv.host.run.isLocal(hv.view.name) && !slices.ContainsFunc(hv.recs, func(rc rec) bool { return rc.setID != "" })
		}
		out.HasLostAddress = hv.rewritesLostAddress(decided)
		if out.HasLostAddress && out.Share != nil {
			decided.addHealthNote("the load balancer has no address now, so the records are used only if no other cluster serves the name")
		}
		if !isHeld {
			out.Target = decided.winner.answer.name
		}
	}
	if out.Action == Drop && out.Rule == Override {
		hv.noteDropBySetID(decided)
	} else if out.Action == Drop && out.Origin == OriginPublish && decided.note == "" {
		decided.note = hv.impliedLimit()
	}
	out.Detail = hv.host.detailOf(decided)
	if out.Detail != nil {
		awaitsObjects := hv.host.isLagging && decided.reason == hv.host.holdReason || isHeld && hv.host.awaitsOwner()
		out.Detail.IsLagging = awaitsObjects || isHeld && decided.isPending
	}
	return out
}

// impliedLimit returns what an entry of publish must say, if only the limits that it implies keep it from having the host.
func (hv *hostInView) impliedLimit() string {
	for _, req := range hv.requests {
		needed := "a wildcard needs wildcard: true"
		if isWildcard := strings.HasPrefix(hv.host.name, "*."); !isWildcard && req.claim.IsInternalHost(hv.host.name) {
			needed = "an internal Service needs internal: true"
		} else if !isWildcard {
			continue
		}
		for _, r := range hv.view.rules {
			r.wildcard, r.internal = nil, nil
			if r.action != Drop && strings.HasPrefix(r.origin, OriginPublish) && r.match(req.request, hv.host.name, req.recs) == yes {
				return needed + " in a further entry like " + r.origin
			}
		}
	}
	return ""
}

// noteDropBySetID sets the verdict's note if the set identifier of an object limits its views.
func (hv *hostInView) noteDropBySetID(decided *verdict) {
	switch i := slices.IndexFunc(hv.requests, func(req *requestInView) bool { return req.overrides.bySetID }); {
	case i < 0:
	case hv.requests[i].isOfConfiguration():
		decided.note = "no object requests it, and only another view lists it in hosts"
	default:
		decided.note = "the set identifier of " + refText(hv.requests[i].claim) + " names the only view that may publish it"
	}
}

// detailOf returns the Detail for the host, or nil if there is nothing to add to its Decision.
func (h *host) detailOf(decided *verdict) *Detail {
	hasMessage := decided.reason != "" || decided.conflict != "" || decided.chosen != "" || decided.failing != "" || decided.note != "" ||
		decided.members != ""
	listsObjects := len(h.ignored) > 0 || len(h.refused) > 0 || len(decided.dropped) > 0
	if !hasMessage && !listsObjects && h.inNoView == "" {
		return nil
	}
	return &Detail{
		Reason:   decided.reason,
		Conflict: decided.conflict,
		Chosen:   decided.chosen,
		Failing:  decided.failing,
		Members:  decided.members,
		Note:     decided.note,
		Ignored:  h.ignored,
		Refused:  h.refused,
		Dropped:  decided.dropped,
		Paused:   decided.isPaused,
		InNoView: h.inNoView,

		Suspicious: decided.isSuspicious,
	}
}
