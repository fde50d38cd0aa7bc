package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
)

// holdAddresses keeps the addresses of the name that are published now.
func (p *publisher) holdAddresses(recs []rec, reason string) error {
	p.verdict.reason = reason
	return p.hold(&recs[0], isAddressType)
}

func isAddressType(typ string) bool { return typeRank(typ) < rankOther }

// hold keeps the published records that have these types and the set identifier of rc, and creates no records.
func (p *publisher) hold(rc *rec, ofType func(string) bool) error {
	p.holds = holdsRecords
	existing, err := p.existing(rc, ofType)
	for _, ep := range existing {
		p.keepPublished(rc, ep, p.labels(rc))
	}
	return err
}

// awaitObject holds a name that gets no address, if the reason is that one of its objects is incomplete. It reports whether it has done so.
func (p *publisher) awaitObject() bool {
	r := p.run
	for _, ep := range r.publishedAddresses(p.view) {
		found := p.find(p.recordOf(ep))
		i := slices.IndexFunc(r.requests, func(req request) bool { return req.claim.Ref == found.Object })
		if found.Cause != retention.ObjectIncomplete || i < 0 {
			continue
		}
		p.holds = awaitsObject
		p.verdict.reason = found.Reason
		if r.requests[i].state == retention.AwaitsAddress { // it usually returns soon, so the log needs no advice yet
			p.verdict.reason = found.Object.String() + " has no address now"
		}
		return true
	}

	for i := range r.requests {
		req := &r.requests[i]
		if req.awaitsGateway() && !req.refused && r.ruling(p.view, req, addressTypes).Result == retention.Unknown {
			p.holds = awaitsObject
			p.verdict.reason = req.unknownReason()
			return true
		}
	}
	return false
}

// recordOf describes a published endpoint of the host.
func (p *publisher) recordOf(ep *endpoint.Endpoint) *retention.Record {
	record := &retention.Record{View: p.view.name, Name: p.name, Values: ep.Targets}
	_, record.SetID, _ = SplitSetID(p.run.policy.viewNames, ep.SetIdentifier)
	if !isAddressType(ep.RecordType) {
		record.Type = ep.RecordType
	}
	if p.run.facts.Object != nil {
		object, known := p.run.facts.Object(p.view.name, p.name, ep.RecordType)
		record.Object, _ = claim.ParseRef(object)
		record.HasOwnership = known
	}
	return record
}

// keepRefused keeps the existing records of refused objects, because a restriction must not delete published names.
func (p *publisher) keepRefused(rc *rec, ofType func(string) bool) error {
	if len(p.run.refused) == 0 {
		return nil
	}
	existing, err := p.existing(rc, ofType)
	for _, ep := range existing {
		req := p.refusedPublisher(p.recordOf(ep))
		if req != nil && p.keepPublished(rc, ep, rc.withResource(&req.claim.Ref)) {
			p.holds = holdsRecords
		}
	}
	return err
}

// refusedPublisher returns a refused request that the view does not exclude, and for whose namespace a record is published, or may be.
func (p *publisher) refusedPublisher(record *retention.Record) *request {
	for i := range p.run.requests {
		req := &p.run.requests[i]
		mayBeItsRecord := record.Object == (claim.Ref{}) || record.Object.Namespace == req.claim.Namespace
		if req.refused && mayBeItsRecord && p.run.ruling(p.view, req, record.Type).Result != retention.Excluded {
			return req
		}
	}
	return nil
}

// keepPublished adds an endpoint as it is published now, as far as the view does not exclude it. It reports whether anything is left.
func (p *publisher) keepPublished(rc *rec, ep *endpoint.Endpoint, labels map[string]string) bool {
	found := p.find(p.recordOf(ep))
	if found.Cause == retention.ExcludedByRule {
		return false
	}
	out := p.run.newEndpoint(ep)
	id := rc.setID
	out.Targets = found.Remaining(ep.Targets)
	if !p.sameSetID(ep.SetIdentifier, id) {
		id = "" // the record is stored without a set identifier
	}
	out.DNSName = p.name
	out.SetIdentifier = p.setID(id)
	out.Labels = labels
	p.run.out.Endpoints = append(p.run.out.Endpoints, out)
	return true
}

// fetch reads what is published for the name, once.
func (p *publisher) fetch() error {
	if p.fetched {
		return nil
	}
	if p.run.facts.Published == nil {
		return &UnpublishedError{View: p.view.name, Host: p.name, Reason: p.verdict.reason}
	}
	p.published = p.run.facts.Published(p.view.name, p.name)
	p.fetched = true
	return nil
}

// existing returns the published endpoints that have these types and the set identifier of rc. Many DNS services store no set identifiers,
// so it falls back to the endpoints without a set identifier, unless an object requests such endpoints, too.
func (p *publisher) existing(rc *rec, ofType func(string) bool) (eps []*endpoint.Endpoint, err error) {
	if err := p.fetch(); err != nil {
		return nil, err
	}
	withSetID := func(id string) (eps []*endpoint.Endpoint) {
		for _, ep := range p.published {
			if ep != nil && ofType(ep.RecordType) && p.sameSetID(ep.SetIdentifier, id) {
				eps = append(eps, ep)
			}
		}
		return eps
	}
	hasNoSetID := func(other rec) bool { return other.setID == "" && other.isIn(p.view.name) && ofType(other.typ) }
	eps = withSetID(rc.setID)
	if eps == nil && rc.setID != "" && !slices.ContainsFunc(p.run.recs, hasNoSetID) {
		return withSetID(""), nil
	}
	return eps, nil
}

// onlyType returns a function that matches one record type.
func onlyType(typ string) func(string) bool { return func(t string) bool { return t == typ } }

// sameSetID reports whether a published set identifier equals an object's own identifier, with or without the view's name as a prefix.
func (p *publisher) sameSetID(published, own string) bool {
	if view, orig, ok := SplitSetID(p.run.policy.viewNames, published); ok {
		return view == p.view.name && orig == own
	}
	return published == own
}
