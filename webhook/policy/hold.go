package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
)

// holdAddresses keeps the addresses of the name that are published now.
func (p *publisher) holdAddresses(recs []rec, reason string) error {
	p.verdict.reason = reason
	return p.hold(&recs[0], isAddressType)
}

func isAddressType(typ string) bool { return rank(typ) < rankOther }

// hold keeps the published records that have these types and the set identifier of rc, and creates no records. It removes addresses that
// belong only to dropped objects, unless this would delete a record that is published for an object that is not dropped.
func (p *publisher) hold(rc *rec, ofType func(string) bool) error {
	p.held = true
	existing, err := p.existing(rc, ofType)
	for _, ep := range existing {
		remaining := slices.DeleteFunc(slices.Clone(ep.Targets), p.run.droppedTarget)
		switch {
		case len(remaining) == len(ep.Targets), len(remaining) == 0 && p.run.publishedForKept(p.view.name, p.name, ep.RecordType):
			p.keepPublished(rc, ep, p.labels(rc))
		case len(remaining) > 0:
			some := *ep
			some.Targets = remaining
			p.keepPublished(rc, &some, p.labels(rc))
		}
	}
	return err
}

// droppedTarget reports whether only objects that the view drops have this target.
func (r *run) droppedTarget(target string) bool {
	dropped := false
	for i := range r.requests {
		if req := &r.requests[i]; slices.Contains(req.targets, target) {
			if req.refused || !r.dropped(i) || r.outcomesOf(i)[0].rank == superseded {
				return false
			}
			dropped = true
		}
	}
	return dropped
}

// publishedForKept reports whether a record of the host is known to be published for an object that the view does not drop.
func (r *run) publishedForKept(view, host, typ string) bool {
	if r.facts.Object == nil {
		return false
	}
	object, known := r.facts.Object(view, host, typ)
	ref, ok := claim.ParseRef(object)
	at := slices.IndexFunc(r.requests, func(req request) bool { return req.claim.Ref == ref })
	return known && ok && at >= 0 && !r.dropped(at)
}

// keepRefused keeps the existing records of refused objects, because a restriction must not delete published names.
func (p *publisher) keepRefused(rc *rec, ofType func(string) bool) error {
	if len(p.run.refused) == 0 {
		return nil
	}
	existing, err := p.existing(rc, ofType)
	for _, ep := range existing {
		if p.run.publishedForRefused(p.view.name, p.name, ep.RecordType) {
			p.held = true
			p.keepPublished(rc, ep, rc.withResource(&p.run.refused[0].Claim.Ref))
		}
	}
	return err
}

// keepPublished adds an endpoint as it is published now.
func (p *publisher) keepPublished(rc *rec, ep *endpoint.Endpoint, labels map[string]string) {
	out, id := p.run.newEndpoint(ep), rc.id
	if !p.sameSetID(ep.SetIdentifier, id) {
		id = ""
	}
	out.DNSName, out.SetIdentifier, out.Labels = p.name, p.setID(id), labels
	p.run.out.Endpoints = append(p.run.out.Endpoints, out)
}

// fetch reads what is published for the name, once.
func (p *publisher) fetch() error {
	if p.fetched {
		return nil
	}
	if p.run.facts.Published == nil {
		return &UnpublishedError{View: p.view.name, Host: p.name, Reason: p.verdict.reason}
	}
	p.published, p.fetched = p.run.facts.Published(p.view.name, p.name), true
	return nil
}

// existing returns the published endpoints that have these types and the set identifier of rc. Many DNS services store no set identifiers,
// so it falls back to the endpoints without a set identifier, unless an object requests such endpoints, too.
func (p *publisher) existing(rc *rec, ofType func(string) bool) (eps []*endpoint.Endpoint, err error) {
	if err := p.fetch(); err != nil {
		return nil, err
	}
	with := func(id string) (eps []*endpoint.Endpoint) {
		for _, ep := range p.published {
			if ep != nil && ofType(ep.RecordType) && p.sameSetID(ep.SetIdentifier, id) {
				eps = append(eps, ep)
			}
		}
		return eps
	}
	plain := func(other rec) bool { return other.id == "" && other.isIn(p.view.name) && ofType(other.typ) }
	if eps = with(rc.id); eps == nil && rc.id != "" && !slices.ContainsFunc(p.run.recs, plain) {
		return with(""), nil
	}
	return eps, nil
}

// onlyType returns a function that matches one record type.
func onlyType(typ string) func(string) bool { return func(t string) bool { return t == typ } }

// sameSetID reports whether a published set identifier equals an object's own identifier, with or without the view's name as a prefix.
func (p *publisher) sameSetID(published, own string) bool {
	if view, orig, ok := SplitSetID(p.run.policy.names, published); ok {
		return view == p.view.name && orig == own
	}
	return published == own
}
