package policy

import (
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
)

// keepCurrentCNAME publishes the load balancer that has a name now, if several objects request different CNAMEs for it. It reports whether
// it has done so.
func (p *publisher) keepCurrentCNAME(recs []rec) bool {
	if len(p.run.requests) < 2 || p.run.facts.Published == nil {
		return false
	}
	targets := p.run.ownTargets(recs, anyKind)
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
	p.emitAnswer(recs, &answer{host: p.oneTarget(currentFirst)})
	return true
}

// currentTarget returns the target that is published, or else the new one of the object in the ownership record, or "".
func (p *publisher) currentTarget(rc *rec, targets []string) string {
	isRequested := func(target string) bool { return slices.Contains(targets, target) }
	existing, _ := p.existing(rc, isAddressType) // the caller has checked that the existing records are known
	for _, ep := range existing {
		candidates := slices.Clone(ep.Targets)
		for i := range p.run.requests {
			req := &p.run.requests[i]
			if !p.run.isDropped(i) && p.run.isPublishedFor(req, p.view, p.name, ep) {
				candidates = append(candidates, p.run.knownTargets(req)...)
			}
		}
		if i := slices.IndexFunc(candidates, isRequested); i >= 0 {
			return candidates[i]
		}
	}
	return ""
}

// labelsOfCNAME returns the labels of a kept CNAME, so that they name an object that has its target.
func (p *publisher) labelsOfCNAME(rc *rec, target string) map[string]string {
	labels := p.labels(rc)
	var first *claim.Ref
	for i := range p.run.requests {
		req := &p.run.requests[i]
		if p.run.isDropped(i) || req.isAbsent() || !slices.Contains(p.run.knownTargets(req), target) {
			continue
		}
		if refIs(&req.claim.Ref, labels[endpoint.ResourceLabelKey]) {
			return labels
		}
		if first == nil {
			first = &req.claim.Ref
		}
	}
	if first == nil {
		return labels
	}
	return rc.withResource(first)
}

// knownTargets returns the object's own targets or, if the webhook does not know them, the CNAMEs that have its label. external-dns does
// not merge different CNAMEs.
func (r *run) knownTargets(req *request) (targets []string) {
	if req.targets != nil || req.claim.Name == "" {
		return req.targets
	}
	for _, rc := range r.reported {
		if rc.typ == endpoint.RecordTypeCNAME && req.isInLabelOf(rc) {
			targets = append(targets, rc.targets...)
		}
	}
	return targets
}

// oneTarget returns only the first target of a CNAME.
func (p *publisher) oneTarget(hosts []string) []string {
	if len(hosts) < 2 {
		return hosts
	}
	p.addConflict("a CNAME has one target (RFC 2181 §10.1), so " + strings.Join(hosts[1:], ", ") + " is not published")
	return hosts[:1]
}
