package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
)

// outdated returns why the host must be held, if the endpoints of external-dns and the claims are from different states of its objects.
// Rules would otherwise treat the former address of one object as that of another. A difference alone does not show this, because flags of
// external-dns can change names and targets.
func (r *run) outdated(host string) (why string) {
	if r.facts.Interrupted == "" && !claim.AnyChangedRecently(r.facts.Claims) {
		return ""
	}
	for i := range r.found {
		rc := &r.found[i]
		label := rc.labels[endpoint.ResourceLabelKey]
		ref, known := claim.ParseRef(label)
		watched, unreadable := r.facts.Claims.Watched(ref.Kind)
		if !known || unreadable != "" {
			continue
		}
		for n := range len(rc.targets) + 1 {
			report := claim.Report{Kind: ref.Kind, Host: host, SetID: rc.ep.SetIdentifier}
			if n < len(rc.targets) {
				report.Value = rc.targets[n]
			} else {
				report.Value = ref.String()
			}
			switch {
			case slices.ContainsFunc(r.requests, func(req request) bool { return req.claim.Causes(report) }):
			case claim.Formerly(r.facts.Claims, report):
				return "external-dns has not read the last change of its objects yet: it still reports " + report.Value
			case r.facts.Interrupted != "" && watched:
				return "external-dns reports " + report.Value + ", and the objects may have changed: " + r.facts.Interrupted
			}
		}
	}
	return ""
}

// attribute sets which of the addresses that external-dns reports can belong to each request, besides its known targets. external-dns only
// merges the endpoints of one kind, but reports equal ones of several kinds once.
func (r *run) attribute(host string) {
	anonymous := slices.ContainsFunc(r.requests, func(req request) bool { return req.claim.Kind == "" })
	for i := range r.requests {
		req := &r.requests[i]
		req.unclaimed, req.labelled = nil, false
		seen := false
		for j := range r.found {
			rc := &r.found[j]
			label := rc.labels[endpoint.ResourceLabelKey]
			labelled := refIs(&req.claim.Ref, label)
			if req.labelled = req.labelled || labelled; !rc.address() {
				continue
			}
			seen = seen || labelled || slices.ContainsFunc(req.targets, func(t string) bool { return slices.Contains(rc.targets, t) })
			if kindOf(label) == req.claim.Kind || label == "" && !anonymous {
				req.unclaimed = append(req.unclaimed, r.unclaimedIn(rc, kindOf(label))...)
			}
		}
		// Any address can be that of a claim whose targets are unknown, such as a headless Service.
		known := req.targets != nil || req.claim.Awaits(host) || req.claim.LacksAddress(host) || claim.Source(req.claim.Kind) == "traefik-proxy"
		req.absent = known && !req.labelOnly && !seen && len(req.unclaimed) == 0
	}
}

// hasAnonymousAddress reports whether an address has no label, and no claim has it. The source pod of external-dns sets no labels.
func (r *run) hasAnonymousAddress() bool {
	return slices.ContainsFunc(r.found, func(rc rec) bool {
		return rc.address() && rc.labels[endpoint.ResourceLabelKey] == "" && len(r.unclaimedIn(&rc, "")) > 0
	})
}

// unclaimedIn returns the targets of a record that no claim of the kind has; "" is any kind. external-dns can resolve the host names of
// load balancers, or take addresses from pods, nodes and its flags.
func (r *run) unclaimedIn(rc *rec, kind string) (targets []string) {
	for _, t := range rc.targets {
		has := func(req request) bool {
			return (kind == "" || req.claim.Kind == kind) && slices.Contains(req.targets, t)
		}
		if !slices.ContainsFunc(r.requests, has) {
			targets = append(targets, t)
		}
	}
	return targets
}

// removeFiltered removes the requests of objects that the filters of external-dns exclude. An object stays if external-dns evidently
// reports it, because the configuration may differ from the flags. If they have only just begun to exclude it,
// the host must be held instead.
func (r *run) removeFiltered(host string) (why string) {
	filtered := func(req request) bool { return !req.labelOnly && r.policy.FilteredBy(req.claim, host) != "" }
	if !slices.ContainsFunc(r.requests, filtered) {
		return ""
	}
	r.attribute(host)
	all := slices.Clone(r.requests)
	r.requests = slices.DeleteFunc(r.requests, filtered)
	var evident []request
	for _, req := range all {
		if filtered(req) && (req.labelled || slices.ContainsFunc(r.found, func(rc rec) bool { return r.onlyExplains(&req, host, &rc) })) {
			if evident = append(evident, req); claim.Deselected(r.facts.Claims, req.claim.Ref) {
				why = "external-dns has not read the last change of " + refText(req.claim) + " yet: its filters exclude the object now"
			}
		}
	}
	r.requests = append(r.requests, evident...)
	return why
}

// onlyExplains reports whether a record has a value of the request that none of r.requests has.
func (r *run) onlyExplains(req *request, host string, rc *rec) bool {
	return slices.ContainsFunc(rc.targets, func(value string) bool {
		report := claim.Report{Kind: kindOf(rc.labels[endpoint.ResourceLabelKey]), Host: host, SetID: rc.ep.SetIdentifier, Value: value}
		return req.claim.Causes(report) && !slices.ContainsFunc(r.requests, func(other request) bool { return other.claim.Causes(report) })
	})
}
