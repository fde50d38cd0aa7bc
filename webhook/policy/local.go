package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// Each replica has its own copy of a local view, and a new replica begins with an empty one. They only give the same answers if the rules
// ignore what that copy has, and what the process remembers. The existing records only stand in for objects that cannot be read,
// and for a target that a dangling edit has replaced.

func (r *run) isLocal(view string) bool { return r.facts.Local != nil && r.facts.Local(view) }

// isStateless reports whether the view decides about the host as if it had no records.
func (h *host) isStateless(v *view) bool {
	if !h.run.isLocal(v.name) || h.holdReason != "" || h.awaitsOwner() || h.run.facts.Interrupted != "" {
		return false
	}
	lacksFormerTarget := func(e danglingEdit) bool { return e.IsOfTarget() && e.Rule.View == v.name }
	isUnread := func(req request) bool { return h.isUnread(&req) }
	return !slices.ContainsFunc(h.run.danglingEdits, lacksFormerTarget) && !slices.ContainsFunc(h.requests, isUnread)
}

// noteFormerRule makes a name of a local view count as held, if the former version of an edited rule has decided about it.
func (hv *hostInView) noteFormerRule(decided *verdict) {
	if len(hv.host.run.danglingEdits) == 0 || !hv.host.run.isLocal(hv.view.name) || decided.holds != holdsNothing {
		return
	}
	for _, req := range hv.requests {
		if req.danglingEdit != nil && !req.refused {
			decided.holds, decided.isSuspicious, decided.reason = holdsRecords, true, req.unknownReason()
		}
	}
}

// isUnread reports whether the webhook or external-dns has not read the current version of an object, or of one that it depends on.
func (h *host) isUnread(req *request) bool {
	if req.state == retention.Unreadable || req.state == retention.Outdated || req.state == retention.NotReportedYet {
		return true
	}
	lacksParent := req.claim.Unknown != "" && !req.claim.Unconfirmed
	lacksClasses := req.missing == classMissing && req.claim.Kind == "ingress" && h.run.facts.IngressClasses == nil
	lacksNamespace := req.whyUncertain != "" && h.run.grants.mayPublish(req.claim.Namespace, h.name) == maybe
	return lacksParent || lacksClasses || lacksNamespace || req.missing >= objectMissing || req.selection == justExcluded
}

// published returns the existing records of the host that a decision in the view may depend on.
func (h *host) published(v *view) []*endpoint.Endpoint {
	if h.run.facts.Published == nil || h.isStateless(v) {
		return nil
	}
	return h.run.facts.Published(v.name, h.name)
}
