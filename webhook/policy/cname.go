package policy

import (
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// keepCurrentCNAME handles a host for which several objects request different CNAMEs. Only one target can be published, so the host stays
// with the load balancer to which it points now. keepCurrentCNAME reports whether it has published that target.
func (p *publisher) keepCurrentCNAME(recs []rec) bool {
	if len(p.inView.requests) < 2 || p.host.run.facts.Published == nil {
		return false
	}
	targets := p.inView.ownTargets(recs, anyKind)
	if slices.ContainsFunc(targets, isAddress) {
		return false
	}
	targets = sortedSet(targets)
	if len(targets) < 2 {
		return false
	}
	current := p.currentTarget(&recs[0], targets)
	if current == "" {
		return false
	}
	others := slices.DeleteFunc(targets, func(target string) bool { return target == current })
	currentFirst := append([]string{current}, others...)
	p.emitAnswer(recs, tree.Value{Host: p.verdict.oneTarget(currentFirst)[0]})
	return true
}

// currentTarget chooses among the requested targets. It prefers the one that is published. If that one is no longer requested, for example
// because a load balancer was replaced, it chooses the new target of the object in the ownership record. Otherwise it returns "".
func (p *publisher) currentTarget(rc *rec, targets []string) string {
	isRequested := func(target string) bool { return slices.Contains(targets, target) }
	existing, _ := p.existing(rc, isAddressType) // the caller has checked that the existing records are known
	for _, ep := range existing {
		candidates := slices.Clone(ep.Targets)
		for _, req := range p.inView.requests {
			if !req.isDropped() && req.isOwnerOf(ep) {
				candidates = append(candidates, req.knownTargets()...)
			}
		}
		if i := slices.IndexFunc(candidates, isRequested); i >= 0 {
			return candidates[i]
		}
	}
	return ""
}

// labelsOfCNAME returns the labels of a kept CNAME. Its resource label must name an object that requests this target. If it names another
// object, the first requester replaces that one.
func (p *publisher) labelsOfCNAME(rc *rec, target string) map[string]string {
	labels := p.labels(rc)
	var firstRequester *claim.Ref
	for _, req := range p.inView.requests {
		if req.isDropped() || req.isAbsent() || !slices.Contains(req.knownTargets(), target) {
			continue
		}
		if refIs(&req.claim.Ref, labels[endpoint.ResourceLabelKey]) {
			return labels
		}
		if firstRequester == nil {
			firstRequester = &req.claim.Ref
		}
	}
	if firstRequester == nil {
		return labels
	}
	return rc.withResource(firstRequester)
}

// knownTargets returns the object's own targets. If the webhook does not know them, it uses the reported CNAMEs whose resource label names
// the object. Their targets belong to this object alone, because external-dns does not merge different CNAMEs.
func (req *requestInView) knownTargets() (targets []string) {
	if req.targets != nil || req.claim.Name == "" {
		return req.targets
	}
	for _, rc := range req.host.reported {
		if rc.typ == endpoint.RecordTypeCNAME && req.isInLabelOf(rc) {
			targets = append(targets, rc.targets...)
		}
	}
	return targets
}

// oneTarget returns only the first target of a CNAME, and reports the others as a conflict.
func (v *verdict) oneTarget(hosts []string) []string {
	if len(hosts) < 2 {
		return hosts
	}
	v.addConflict("a CNAME has one target (RFC 2181 §10.1), so " + strings.Join(hosts[1:], ", ") + " is not published")
	return hosts[:1]
}
