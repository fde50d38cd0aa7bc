package policy

import (
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
)

// Review decides about an existing record that is missing from the result of Adjust: it returns why the record is kept or deleted. in are
// the endpoints that external-dns has reported for its name. Like Adjust, it reuses the memory of the last result. It is for package view.
func (p Parts) Review(record *retention.Record, in []*endpoint.Endpoint) retention.Finding {
	r := p.run
	r.reset(len(in))
	r.reviewed = record
	defer func() { r.reviewed = nil }()
	r.gather(record.Name, r.sortedEntries(in))
	pub := publisher{run: r, view: &view{name: record.View}, name: record.Name}
	if slices.Contains(r.policy.viewNames, record.View) { // a view that the configuration lacks has no rules
		pub.view = r.policy.view(record.View)
	}
	// publish is only called for the verdict that it leaves in pub. Its only error is that the existing records are unknown, but the
	// caller has passed the one that matters.
	_, _ = pub.publish()
	return pub.decideRetention(record)
}

// decideRetention describes the objects that request an existing record, and returns what package retention decides for them.
// It first fills in the fields of the record that only the policy knows: Interrupted, Unrequested and Forbidden.
func (p *publisher) decideRetention(record *retention.Record) retention.Finding {
	r := p.run
	record.Interrupted = r.facts.Interrupted
	record.Unrequested = "neither external-dns nor a known object requests it"
	if r.facts.Claims == nil {
		record.Unrequested = "external-dns no longer requests it"
	}
	if record.Type == addressTypes {
		record.Forbidden = slices.DeleteFunc(slices.Clone(record.Values), p.view.addresses.allows)
	}

	var objects []retention.Object
	for _, requests := range [][]request{r.requests, r.inactiveRequests(record)} {
		for i := range requests {
			if o, concerned := p.describe(&requests[i], record); concerned {
				objects = append(objects, o)
			}
		}
	}

	// The record's own object is the one for which it was published. If that object has just given up the name, and external-dns has not
	// read this yet, the object is added as outdated, so that the record is held.
	hasOwn := slices.ContainsFunc(objects, func(o retention.Object) bool { return o.Own })
	if !hasOwn && r.isReportedAfterItsEnd(record) {
		objects = append(objects, retention.Object{Ref: record.Object, Own: true, State: retention.Outdated, Ruling: heldBecause(r.holdReason)})
	}
	return retention.Decide(record, objects)
}

// inactiveRequests returns the objects that have no effect on what is published, but may keep an existing record: those that are filtered
// out or have no Gateway, and the one in the ownership record.
func (r *run) inactiveRequests(record *retention.Record) (inactive []request) {
	if r.facts.Claims == nil {
		return nil
	}
	isActive := func(ref claim.Ref) bool {
		_, found := slices.BinarySearchFunc(r.claims, ref, (*claim.Claim).Compare)
		return found
	}
	for _, c := range r.facts.Claims.ByHost(r.name) {
		if requestsHost(c, r.name) && !isActive(c.Ref) {
			inactive = append(inactive, r.completeInactive(r.knownRequest(c, r.name)))
		}
	}

	isItsObject := func(req request) bool { return req.claim.Ref == record.Object }
	if record.Object == (claim.Ref{}) || isActive(record.Object) || slices.ContainsFunc(inactive, isItsObject) {
		return inactive
	}
	if owner, mayRequest := r.requestOfOwner(record); mayRequest {
		inactive = append(inactive, owner)
	}
	return inactive
}

// requestsHost reports whether an object requests a host, even if it is a route that no Gateway accepts now.
func requestsHost(c *claim.Claim, host string) bool { return c.Names(host) || c.Wants(host) }

// requestOfOwner returns the request of the object in the ownership record, and whether that object may still request the host.
func (r *run) requestOfOwner(record *retention.Record) (owner request, mayRequest bool) {
	owner, mayExist := r.requestByRef(record.Object, r.name)
	if !mayExist {
		return request{}, false
	}
	if _, whyUnwatched := r.facts.Claims.Watched(record.Object.Kind); whyUnwatched != "" {
		owner = unreadableRequest(record.Object, whyUnwatched) // a claim that is still known may be outdated
	}
	owner = r.completeInactive(owner)
	mayRequest = r.mayStillRequest(&owner, record)
	return owner, mayRequest
}

// completeInactive completes a request that is not in r.requests.
func (r *run) completeInactive(req request) request {
	ignored := r.ignored
	req.refused = r.mayPublish(req.claim.Namespace, r.name) == no
	r.complete(&req)
	r.ignored = ignored // discards the messages about the annotations of an object that has no effect
	return req
}

// mayStillRequest reports whether the object in an ownership record may request the host, although the webhook does not know that. The host
// can come from a listener, or from a template of external-dns.
func (r *run) mayStillRequest(owner *request, record *retention.Record) bool {
	c := owner.claim
	hasGivenUpName := func() bool { return !r.gaveUpAt(c.Kind, record).IsZero() }
	switch owner.state {
	case retention.Unreadable:
		return true
	case retention.KindMissing:
		// Only the kinds count that the webhook would watch if their CRD existed.
		isNeededOptionalKind := slices.Contains(claim.OptionalKinds(), c.Kind) && r.policy.includesWithoutAddress
		return isNeededOptionalKind || slices.Contains(claim.Kinds(), c.Kind)
	case retention.Omitted: // external-dns does not report the object
		if owner.isLabelOnly() { // only its name is known, so it only counts if external-dns reports no object of its kind
			return record.Filter.OmitsKind()
		}
		mayHaveLostAddress := r.facts.Interrupted != "" // unnoticed, while the watch is interrupted
		return mayHaveLostAddress && !hasGivenUpName()
	case retention.NotReportedYet: // it has just got an address
		return !hasGivenUpName()
	}
	return c.Pending || isUnserved(c, r.name)
}

// describe returns what a request means for an existing record. concerned is false if the record cannot be the object's.
func (p *publisher) describe(req *request, record *retention.Record) (o retention.Object, concerned bool) {
	r := p.run
	o, requestsType := r.objectOf(req, record)
	if r.isUnrelated(&o, req.claim, record) {
		return o, false
	}

	o.Ruling = r.ruling(p.view, req, record.Type)
	if req.refused && o.Own && r.isReverted(record) {
		o.Ruling = retention.Ruling{Result: retention.Excluded, Reason: "the change of the configuration that allowed it was reverted"}
	}
	if o.Own && o.Ruling.Result == retention.Excluded { // the exclusion counts even if the object no longer requests the type
		return o, true
	}
	isOfOtherNamespace := record.Object != (claim.Ref{}) && record.Object.Namespace != o.Namespace
	isRefusedRival := req.refused && isOfOtherNamespace // it may not use the name, so it must not affect another namespace's record
	if !requestsType || isRefusedRival {
		return o, false
	}

	// The rules want the object and external-dns reports it, yet the record is not in the result. So the cause may concern the whole host.
	if o.Ruling.Result == retention.Wanted && o.State == retention.Reported {
		o.Ruling = p.rulingOfHost(record.Type)
	}
	o.HasPlaceholder = req.role == placeholder
	if o.Ruling.Result != retention.Excluded {
		p.describeIncluded(&o, req, record)
	}
	return o, true
}

// isUnrelated reports whether what the rules say about an object concerns other records than this one.
func (r *run) isUnrelated(o *retention.Object, c *claim.Claim, record *retention.Record) bool {
	isPublishedForIt := o.Own
	if isPublishedForIt {
		hasGivenUpHost := !requestsHost(c, r.name) && r.isReportedAfterItsEnd(record)
		return hasGivenUpHost
	}
	hasOnlyOtherSetIDs := o.Values != nil && !requestsSetID(c, record)
	return hasOnlyOtherSetIDs
}

// objectOf returns the state and the values of a request's object for a record, and whether it may request the record's type.
func (r *run) objectOf(req *request, record *retention.Record) (o retention.Object, requestsType bool) {
	o = retention.Object{Ref: req.claim.Ref, State: req.state, Values: req.targets}
	if record.Type == addressTypes {
		// An object of which only the name is known may request any type. OnlyBeside means that it only has records such as TXT or MX.
		requestsType = req.isLabelOnly() || !req.claim.OnlyBeside(r.name)
	} else {
		o.Values = otherValues(req.claim, r.name, record.Type)
		o.State = r.classifyForType(req, record.Type)
		requestsType = req.isLabelOnly() || o.Values != nil || r.reportsType(req, record.Type)
	}
	o.Own = isOwn(&o, record)
	return o, requestsType
}

// describeIncluded completes an object that the view does not exclude: the values of its target, and why it may keep the record.
func (p *publisher) describeIncluded(o *retention.Object, req *request, record *retention.Record) {
	r := p.run
	if record.Type == addressTypes {
		o.Values = slices.Concat(o.Values, p.rewrittenValues(req))
	}
	isHeldWithHost := o.State == retention.Outdated || o.HasPlaceholder
	if isHeldWithHost && r.holdReason != "" {
		o.Ruling = heldBecause(r.holdReason)
	}
	if reason := r.stateReason(req, o.State, record); reason != "" {
		o.Reason = reason
	}
	if req.isPaused() {
		o.IsPaused = true
		o.Reason = req.pauseReason()
	}
}

// rewrittenValues returns the addresses to which the view may rewrite an object. They show that a record may be this object's, even if a
// dropped object has the same addresses in its status.
func (p *publisher) rewrittenValues(req *request) (values []string) {
	for _, o := range p.run.appendPossibleOutcomes(p.view, req, nil) {
		if o.action == Rewrite {
			values = append(values, p.run.valuesOf(o.answer)...)
		}
	}
	return values
}

func (r *run) isReverted(record *retention.Record) bool {
	return r.facts.Reverted != nil && r.facts.Reverted(record.View, record.Name, record.Type, record.SetID)
}

// rulingOfHost returns the result for a wanted object, after the other objects of the host and the rule's target were considered.
func (p *publisher) rulingOfHost(typ string) retention.Ruling {
	switch {
	case p.holds == holdsRecords && p.verdict.reason != "":
		return heldBecause(p.verdict.reason)
	case typ == addressTypes && p.verdict.winner.rank == NoAddress:
		return p.view.noAddressLeft()
	}
	return retention.Ruling{Result: retention.Wanted}
}

// isOwn reports whether a record was published for an object. If no ownership record names the object, it reports whether that may be so.
func isOwn(o *retention.Object, record *retention.Record) bool {
	if o.Ref == record.Object { // also for a pod, where both are empty
		return true
	}
	namesOtherObject := record.Object != (claim.Ref{})
	if namesOtherObject {
		return false
	}
	hasItsValue := slices.ContainsFunc(o.Values, func(value string) bool { return slices.Contains(record.Values, value) })
	return !record.HasOwnership || hasItsValue || o.State == retention.Omitted
}

// reportsType reports whether external-dns reports a record of a type that may be the object's. Those of a DNSEndpoint are known.
func (r *run) reportsType(req *request, typ string) bool {
	isOfItsKind := func(rc rec) bool {
		return rc.typ == typ && req.claim.MergedWith(rc.kindInLabel())
	}
	return req.claim.Kind != "crd" && slices.ContainsFunc(r.reported, isOfItsKind)
}

// otherValues returns the values that a claim requests for a record such as TXT.
func otherValues(c *claim.Claim, host, typ string) (values []string) {
	for _, record := range c.Others[host] {
		if value, isOfType := strings.CutPrefix(record, typ+" "); isOfType {
			values = append(values, value)
		}
	}
	return values
}

// requestsSetID reports whether a claim may request the set identifier of a record.
func requestsSetID(c *claim.Claim, record *retention.Record) bool {
	return record.SetID == "" || slices.ContainsFunc(c.SetIDsOf(record.Name), func(id string) bool {
		return id == "" || id == record.SetID || id == SetID(record.View, record.SetID) // "": its annotation may have an unknown prefix
	})
}
