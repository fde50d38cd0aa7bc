package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// A name is held while information is missing that the rules need: its published records are added to the result as they are, so that
// external-dns neither changes nor deletes them.

// holdAddresses keeps the addresses of the name that are published now, with the set identifier and labels of the first of recs.
func (p *publisher) holdAddresses(recs []rec, reason string) error {
	p.verdict.reason = reason
	return p.hold(&recs[0], isAddressType)
}

// isAddressType reports whether a type is A, AAAA or CNAME.
func isAddressType(typ string) bool { return typeRank(typ) < rankOther }

// hold keeps the published records that have these types and the set identifier of the requested record, and creates no records.
func (p *publisher) hold(requested *rec, ofType func(string) bool) error {
	p.verdict.holds = holdsRecords
	existing, err := p.existing(requested, ofType)
	for _, published := range existing {
		p.keepPublished(requested, published, p.labels(requested))
	}
	return err
}

// holdForIncompleteObject holds a name that gets no address, if the reason is that one of its objects is incomplete: for example, the
// object waits for its load balancer or its Gateway.
func (p *publisher) holdForIncompleteObject() (isHeld bool) {
	reason, found := p.incompleteObjectOfPublishedAddress()
	if !found {
		reason, found = p.inView.objectAwaitingGateway()
	}
	if found {
		p.verdict.holds = awaitsObject
		p.verdict.reason = reason
	}
	return found
}

// incompleteObjectOfPublishedAddress looks for an incomplete object that requests the host, and for which a published address is kept.
func (p *publisher) incompleteObjectOfPublishedAddress() (reason string, found bool) {
	for _, published := range p.host.publishedAddresses(p.view) {
		finding := p.findingFor(published)
		i := slices.IndexFunc(p.inView.requests, func(req *requestInView) bool { return req.claim.Ref == finding.Object })
		if finding.Cause != retention.ObjectIncomplete || i < 0 {
			continue
		}
		if p.inView.requests[i].state == retention.AwaitsAddress {
			// The address usually returns soon, so the log does not need the advice in finding.Reason yet.
			return finding.Object.String() + " has no address now", true
		}
		return finding.Reason, true
	}
	return "", false
}

// objectAwaitingGateway looks for an object that waits for a Gateway, and about whose address the view cannot decide yet.
func (hv *hostInView) objectAwaitingGateway() (reason string, found bool) {
	for _, req := range hv.requests {
		if !req.awaitsGateway() || req.refused {
			continue
		}
		if req.ruling(addressTypes).Result == retention.Unknown {
			return req.unknownReason(), true
		}
	}
	return "", false
}

// findingFor returns whether a published endpoint of the host stays, with the verdict as it is now.
func (p *publisher) findingFor(published *endpoint.Endpoint) retention.Finding {
	return p.inView.review(p.host.run.retentionRecordOf(p.view.name, p.host.name, published), p.verdict)
}

// retentionRecordOf converts a published endpoint to the form in which package retention decides whether it stays.
func (r *run) retentionRecordOf(view, name string, published *endpoint.Endpoint) *retention.Record {
	setID := r.policy.ownSetID(published)
	object, hasOwnership := r.facts.objectOf(view, name, published.RecordType, setID)
	return new(retention.NewRecord(view, name, published.RecordType, setID, published.Targets, object, hasOwnership))
}

// keepRefused keeps the existing records of refused objects, which are not allowed to use the name. A new restriction must not delete
// published names.
func (p *publisher) keepRefused(requested *rec, ofType func(string) bool) error {
	if len(p.host.refused) == 0 && !p.host.hasGuests() {
		return nil
	}
	existing, err := p.existing(requested, ofType)
	for _, published := range existing {
		record := p.host.run.retentionRecordOf(p.view.name, p.host.name, published)
		req := p.inView.refusedRequestOf(record)
		if req == nil {
			continue
		}
		object := &req.claim.Ref
		if record.Object != (claim.Ref{}) && record.Object.Namespace != object.Namespace { // a kept record gives no name to a namespace
			object = &record.Object
		}
		if p.keepPublished(requested, published, requested.withResource(object)) {
			p.verdict.holds = holdsRecords
		}
	}
	return err
}

// refusedRequestOf returns the refused request for which an existing record is kept, or nil. The view must not exclude the request, and
// the record must belong to the request's namespace, unless its owner is unknown, or it has the request's set identifier and values.
func (hv *hostInView) refusedRequestOf(record *retention.Record) *requestInView {
	if record.Object == configurationRef() { // it has no namespace, like a request without an object
		return nil
	}
	isOwnerUnknown := record.Object == (claim.Ref{})
	for _, req := range hv.requests {
		mayBeItsRecord := isOwnerUnknown || record.Object.Namespace == req.claim.Namespace || req.requestsExactly(record)
		if req.refused && !req.losesRecords && mayBeItsRecord && req.ruling(record.Type).Result != retention.Excluded {
			return req
		}
	}
	return nil
}

// requestsExactly reports whether a record has the set identifier and the values of the request. The ownership records of all set
// identifiers can name the same object.
func (req *requestInView) requestsExactly(record *retention.Record) bool {
	hasSetID := record.SetID != "" && slices.Contains(req.claim.SetIDsOf(record.Name), record.SetID)
	return hasSetID && includes(slices.Concat(req.targets, req.rewrittenValues()), record.Values)
}

// keepPublished adds an endpoint as it is published now, as far as the view does not exclude it. It reports whether anything is left.
func (p *publisher) keepPublished(requested *rec, published *endpoint.Endpoint, labels map[string]string) bool {
	finding := p.findingFor(published)
	if finding.Cause == retention.ExcludedByRule {
		return false
	}
	id := requested.setID
	if !p.inView.sameSetID(published.SetIdentifier, id) {
		id = "" // the record is stored without a set identifier
	}
	out := p.part.newEndpoint(published)
	out.Targets = finding.Remaining(published.Targets) // without the values that the view excludes
	out.DNSName = p.host.name
	out.SetIdentifier = p.inView.setID(id)
	out.Labels = labels
	p.part.result.Endpoints = append(p.part.result.Endpoints, out)
	return true
}

// existing returns the published endpoints that have these types and the set identifier of the requested record. Many DNS services store no
// set identifiers, so it falls back to the endpoints without a set identifier, unless an object requests such endpoints, too.
func (p *publisher) existing(requested *rec, ofType func(string) bool) (matching []*endpoint.Endpoint, err error) {
	if p.host.run.facts.Published == nil {
		return nil, &UnpublishedError{View: p.view.name, Host: p.host.name, Reason: p.verdict.reason}
	}
	if p.host.isStateless(p.view) && !p.isMeasured {
		return nil, nil
	}
	if !p.fetched {
		p.published, p.fetched = p.host.run.facts.Published(p.view.name, p.host.name), true
	}
	withSetID := func(id string) (matching []*endpoint.Endpoint) {
		for _, published := range p.published {
			if published != nil && ofType(published.RecordType) && p.inView.sameSetID(published.SetIdentifier, id) {
				matching = append(matching, published)
			}
		}
		return matching
	}
	hasNoSetID := func(other rec) bool { return other.setID == "" && other.isIn(p.view.name) && ofType(other.typ) }
	matching = withSetID(requested.setID)
	if matching == nil && requested.setID != "" && !slices.ContainsFunc(p.host.recs, hasNoSetID) {
		return withSetID(""), nil
	}
	return matching, nil
}

// onlyType returns a function that matches one record type.
func onlyType(typ string) func(string) bool { return func(t string) bool { return t == typ } }

// sameSetID reports whether a published set identifier equals an object's own identifier, with or without the view's name as a prefix.
func (hv *hostInView) sameSetID(published, own string) bool {
	if view, orig, ok := SplitSetID(hv.host.run.policy.viewNames, published); ok {
		return view == hv.view.name && orig == own
	}
	return published == own
}
