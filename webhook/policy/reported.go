package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
)

// outdated returns why the host must be held if external-dns and the webhook have read different versions of its objects. Rules would
// otherwise attribute the former address of one object to another object. A difference between endpoints and claims is not enough evidence,
// because flags of external-dns can change names and targets.
func (r *run) outdated(host string) (why string) {
	if r.facts.Interrupted == "" && !claim.AnyChangedRecently(r.facts.Claims) {
		return ""
	}
	for i := range r.found {
		rc := &r.found[i]
		ref, known := claim.ParseRef(rc.labels[endpoint.ResourceLabelKey])
		watched, unreadable := r.facts.Claims.Watched(ref.Kind)
		if !known || unreadable != "" {
			continue
		}
		former, unknown := r.unexplained(claim.Report{Kind: ref.Kind, Host: host, SetID: rc.ep.SetIdentifier}, rc.targets)
		if former == "" && unknown == "" { // otherwise the object can have the name by a template
			former, unknown = r.unexplained(claim.Report{Kind: ref.Kind, Host: host, SetID: rc.ep.SetIdentifier}, []string{ref.String()})
		}
		switch {
		case former != "":
			return "external-dns has not read the last change of its objects yet: it still reports " + former
		case unknown != "" && watched && r.facts.Interrupted != "":
			return "external-dns reports " + unknown + ", and the objects may have changed: " + r.facts.Interrupted
		}
	}
	return ""
}

// unexplained returns two examples of reported values that no current claim accounts for. former is a value that a claim had until
// recently, and unknown is a value that no claim had recently. Each is "" if there is no such value.
func (r *run) unexplained(report claim.Report, values []string) (former, unknown string) {
	explains := func(req request) bool {
		return req.claim.Causes(report) || req.claim.Kind == report.Kind && req.claim.Names(report.Host) && req.mayHaveAnyAddress(report.Host)
	}
	for _, report.Value = range values {
		switch {
		case slices.ContainsFunc(r.requests, explains):
		case claim.Formerly(r.facts.Claims, report):
			former = report.Value
		default:
			unknown = report.Value
		}
	}
	return former, unknown
}

// mayHaveAnyAddress reports whether the request is a Service whose addresses are those of pods or nodes.
func (req *request) mayHaveAnyAddress(host string) bool {
	return req.claim.Kind == "service" && req.targets == nil && !req.claim.Awaits(host)
}

// attribute sets request.unclaimed and request.absent: which further reported addresses may belong to each request, and whether
// external-dns reports no address of the request at all. external-dns only merges endpoints of one kind, but if endpoints of several kinds
// are equal, it reports only one endpoint.
func (r *run) attribute(host string) {
	anonymous := slices.ContainsFunc(r.requests, func(req request) bool { return req.claim.Kind == "" })
	for j := range r.found {
		rc := &r.found[j]
		if !rc.address() {
			continue
		}
		label := rc.labels[endpoint.ResourceLabelKey]
		unclaimed := r.unclaimedIn(rc, kindOf(label))
		if len(unclaimed) == 0 {
			continue
		}
		replaced := r.hasReplacedTargets(rc)
		for i := range r.requests {
			if req := &r.requests[i]; req.claim.MergedWith(kindOf(label)) || label == "" && !anonymous || req.targets != nil && replaced {
				req.unclaimed = append(req.unclaimed, unclaimed...)
			}
		}
	}
	for i := range r.requests {
		req := &r.requests[i]
		seen := slices.ContainsFunc(r.found, func(rc rec) bool { return rc.address() && req.appearsIn(rc) })
		// If the targets of a claim are unknown, as with a headless Service, any reported address may belong to that claim.
		known := req.targets != nil || req.claim.Awaits(host) || req.claim.LacksAddress(host) || claim.Source(req.claim.Kind) == "traefik-proxy"
		req.absent = known && !req.labelOnly && !seen && len(req.unclaimed) == 0
	}
}

// hasReplacedTargets reports whether a record has no address of the object that its label names, as with --force-default-targets. Such a
// record can also represent objects of other kinds.
func (r *run) hasReplacedTargets(rc *rec) bool {
	return slices.ContainsFunc(r.requests, func(req request) bool {
		return req.isInLabelOf(*rc) && slices.ContainsFunc(req.targets, isAddress) &&
			len(r.unclaimedIn(rc, req.claim.Kind)) == len(rc.targets)
	})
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
			return (kind == "" || req.claim.MergedWith(kind)) && slices.Contains(req.targets, t)
		}
		if !slices.ContainsFunc(r.requests, has) {
			targets = append(targets, t)
		}
	}
	return targets
}

// removeFiltered removes the requests of objects that the filters of external-dns exclude. An object stays if external-dns evidently
// reports it, because the configuration may differ from the flags.
func (r *run) removeFiltered(host string) {
	filtered := func(req request) bool { return !req.labelOnly && r.policy.FilteredBy(req.claim, host) != "" }
	if !slices.ContainsFunc(r.requests, filtered) {
		return
	}
	all := slices.Clone(r.requests)
	r.requests = slices.DeleteFunc(r.requests, filtered)
	var evident []request
	for _, req := range all {
		if filtered(req) && slices.ContainsFunc(r.found, func(rc rec) bool { return r.isEvidentIn(&req, host, &rc) }) {
			req.deselected = claim.Deselected(r.facts.Claims, req.claim.Ref)
			evident = append(evident, req)
		}
	}
	r.requests = append(r.requests, evident...)
}

// isEvidentIn reports whether a record proves that external-dns reports the request's object: the record's label names the object, or the
// record has a value of the object that no request in r.requests accounts for.
func (r *run) isEvidentIn(req *request, host string, rc *rec) bool {
	return req.isInLabelOf(*rc) || slices.ContainsFunc(rc.targets, func(value string) bool {
		report := claim.Report{Kind: kindOf(rc.labels[endpoint.ResourceLabelKey]), Host: host, SetID: rc.ep.SetIdentifier, Value: value}
		return req.claim.Causes(report) && !slices.ContainsFunc(r.requests, func(other request) bool { return other.claim.Causes(report) })
	})
}
