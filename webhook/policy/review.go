package policy

import (
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// Review decides about an existing record that is missing from the result of Adjust: it returns why the record is kept or deleted. in are
// the endpoints that external-dns has reported for its name. Like Adjust, it reuses the memory of the last result. It is for package view.
func (p Parts) Review(record *retention.Record, in []*endpoint.Endpoint) retention.Finding {
	p.part.reset(len(in))
	h := p.host.init(p.run, record.Name, p.part.sortedEntries(in), p.run.noticedBy(record))
	inView := p.inView.init(h, p.run.policy.view(record.View))
	// The verdict also depends on whether endpoints can be built, but they are not needed here. The only error is that the existing records
	// are unknown, and the caller has passed the one that matters.
	decided, _, _ := inView.publish(p.part)
	rv := review{inView: inView, host: inView.host, verdict: decided, record: record}
	return rv.withoutOwnJudgement(rv.finding())
}

// review is the question whether one existing record of a host stays in a view.
type review struct {
	inView  *hostInView
	host    *host // of inView
	verdict verdict
	record  *retention.Record
}

// review returns why an existing record is kept or deleted, given the verdict about the host.
func (hv *hostInView) review(record *retention.Record, decided verdict) retention.Finding {
	rv := review{inView: hv, host: hv.host, verdict: decided, record: record}
	return rv.finding()
}

// finding describes the objects that request an existing record, and returns what package retention decides for them.
// It first fills in the fields of the record that only the policy knows.
func (rv *review) finding() retention.Finding {
	rv.record.Interrupted = rv.host.run.facts.Interrupted
	rv.record.GivenUpAt = rv.host.run.gaveUpAt(rv.record.Object.Kind, rv.record)
	rv.record.AwaitedUntil = rv.host.run.awaitedUntil(rv.record)
	switch {
	case rv.host.run.facts.Claims == nil:
		rv.record.Unrequested = "external-dns no longer requests it"
	case rv.record.Type == addressTypes && slices.ContainsFunc(rv.host.requests, func(req request) bool { return req.hasOnlyOtherRecords() }):
		rv.record.Unrequested = "no object requests its addresses, but its other records stay"
	default:
		rv.record.Unrequested = "neither external-dns nor a known object requests it"
	}
	if rv.record.Type == addressTypes && (!rv.inView.view.hasDefaultAddresses() || rv.host.run.isLocal(rv.record.View)) {
		rv.record.Addresses = rv.inView.view.addresses.text
		rv.record.Forbidden = slices.DeleteFunc(slices.Clone(rv.record.Values), rv.inView.view.addresses.allows)
	}

	var objects []retention.Object
	rv.record.IsStateless = rv.host.isStateless(rv.inView.view)
	for _, requests := range [][]*requestInView{rv.inView.requests, rv.inactiveRequests()} {
		for _, req := range requests {
			if o, concerned := rv.describe(req); concerned {
				objects = append(objects, o)
				rv.record.IsStateless = rv.record.IsStateless && !rv.host.isUnread(req.request)
			}
		}
	}

	// The record's own object is the one for which it was published. If that object has just given up the name, and external-dns has not
	// read this yet, the object is added as outdated, so that the record is held.
	hasOwn := slices.ContainsFunc(objects, func(o retention.Object) bool { return o.Own })
	if !hasOwn && rv.isReportedAfterItsEnd() {
		held := heldBecause(rv.host.holdReason)
		objects = append(objects, retention.Object{Ref: rv.record.Object, Own: true, State: retention.Outdated, Ruling: held})
	}
	found := retention.Decide(rv.record, objects)
	found.Suspicion = rv.host.run.suspicionOf(found)
	if claims := rv.host.run.facts.Claims; found.Cause == retention.NoObjectLeft && !found.AwaitsRestore() && claims != nil {
		isWatched, _ := claims.Watched(rv.record.Object.Kind)
		c := claims.ByRef(rv.record.Object)
		found.IsObjectDeleted = isWatched && (c == nil || c.IsTerminating)
		found.IsRenamed = c != nil && len(c.Hosts) > 0 && !c.Requests(rv.host.name)
	}
	return found
}

// inactiveRequests returns the objects that have no effect on what is published, but may keep an existing record: those that are filtered
// out or have no Gateway, and the one in the ownership record.
func (rv *review) inactiveRequests() (inactive []*requestInView) {
	if rv.host.run.facts.Claims == nil {
		return nil
	}
	isActive := func(ref claim.Ref) bool {
		_, found := slices.BinarySearchFunc(rv.host.claims, ref, (*claim.Claim).Compare)
		return found
	}
	for _, c := range rv.host.run.facts.Claims.ByHost(rv.host.name) {
		if c.Requests(rv.host.name) && !isActive(c.Ref) {
			inactive = append(inactive, rv.inView.inactiveRequest(rv.host.run.knownRequest(c, rv.host.name)))
		}
	}

	if rv.record.Object == (claim.Ref{}) {
		return append(inactive, rv.unreportedOfUnreadableKinds()...)
	}
	isItsObject := func(req *requestInView) bool { return req.claim.Ref == rv.record.Object }
	if isActive(rv.record.Object) || slices.ContainsFunc(inactive, isItsObject) {
		return inactive
	}
	if owner, mayRequest := rv.requestOfOwner(); mayRequest {
		inactive = append(inactive, owner)
	}
	return inactive
}

// requestOfOwner returns the request of the object in the ownership record, and whether that object may still request the host.
func (rv *review) requestOfOwner() (owner *requestInView, mayRequest bool) {
	req, mayExist := rv.host.run.requestByRef(rv.record.Object, rv.host.name)
	if !mayExist {
		return nil, false
	}
	if _, whyUnwatched := rv.host.run.facts.Claims.Watched(rv.record.Object.Kind); whyUnwatched != "" {
		req = unreadableRequest(rv.record.Object, whyUnwatched) // a claim that is still known may be outdated
	}
	owner = rv.inView.inactiveRequest(req)
	return owner, rv.mayStillRequest(owner)
}

// mayStillRequest reports whether the object in an ownership record may request the host, although the webhook does not know that. The host
// can come from a listener, or from a template of external-dns.
func (rv *review) mayStillRequest(owner *requestInView) bool {
	if rv.record.IsUnreported {
		return true
	}
	c := owner.claim
	hasGivenUpName := func() bool { return !rv.host.run.gaveUpAt(c.Kind, rv.record).IsZero() }
	switch owner.state {
	case retention.Unreadable:
		return true
	case retention.KindMissing:
		// Only the kinds count that the webhook would watch if their CRD existed.
		isNeededOptionalKind := slices.Contains(claim.OptionalKinds(), c.Kind) && rv.host.run.policy.includesWithoutAddress
		return isNeededOptionalKind || slices.Contains(claim.Kinds(), c.Kind)
	case retention.Omitted: // external-dns does not report the object
		if owner.isLabelOnly() { // only its name is known, so it only counts if external-dns reports no object of its kind
			return rv.record.Filter.OmitsKind()
		}
		mayHaveLostAddress := rv.host.run.facts.Interrupted != "" // unnoticed, while the watch is interrupted
		return mayHaveLostAddress && !hasGivenUpName()
	case retention.NotReportedYet: // it has just got an address; once external-dns has read that, it reports all hosts of the object
		return !hasGivenUpName() && !rv.record.IsObjectReported
	}
	// A name that the object has just had in its spec is from no template. Rules can have published it without an address.
	hasRemovedName := c.Kind == "ingress" && claim.RemovedWhilePending(rv.host.run.facts.Claims, c.Ref, rv.host.name)
	return c.Pending && !hasRemovedName || isUnserved(c, rv.host.name)
}

// describe returns what a request means for an existing record. concerned is false if the record cannot be the object's.
func (rv *review) describe(req *requestInView) (o retention.Object, concerned bool) {
	o, requestsType := rv.objectOf(req)
	if rv.isUnrelated(&o, req.claim) {
		return o, false
	}

	o.Ruling = req.ruling(rv.record.Type)
	if req.refused && o.Own && rv.isReverted() {
		const reason = "the change of the configuration that allowed it was reverted"
		o.Ruling = retention.Ruling{Result: retention.Excluded, Ground: retention.Reverted, Reason: reason}
	}
	needsNoAddress := o.Ruling.Ground == retention.NoAddress && rv.whyUnexposed(req) != "" // so its name is merely given up
	if o.Own && o.Ruling.Result == retention.Excluded && !needsNoAddress {                 // even if the object no longer requests the type
		o.Drops = req.drops()
		return o, true
	}
	isOfOtherNamespace := rv.record.Object != (claim.Ref{}) && rv.record.Object.Namespace != o.Namespace
	isRefusedRival := req.refused && isOfOtherNamespace // it may not use the name, so it must not affect another namespace's record
	if !requestsType || isRefusedRival {
		return o, false
	}
	if why := rv.whyUnexposed(req); why != "" && !req.isPaused() { // like an object whose host was removed
		rv.record.Unrequested = why
		return o, false
	}

	// The rules want the object and external-dns reports it, yet the record is not in the result. So the cause may concern the whole host.
	if o.Ruling.Result == retention.Wanted && o.State == retention.Reported {
		o.Ruling = rv.rulingOfHost()
	}
	o.HasPlaceholder = req.role == placeholder
	if o.Ruling.Result != retention.Excluded {
		rv.describeIncluded(&o, req)
	}
	return o, true
}

// whyUnexposed returns how an object shows that it will not have the addresses of the record again, or "".
func (rv *review) whyUnexposed(req *requestInView) string {
	c, values := req.claim, rv.record.Values
	// Package watch removes the hosts of such an object, unless only external-dns knows whether it has an address.
	if c.IsTerminating && req.state == retention.AddressUnknown && rv.record.Type == addressTypes {
		return c.String() + " is being deleted, and has no address"
	}
	if !c.IsUnexposed || req.targets != nil || len(values) == 0 {
		return ""
	}
	if req.state == retention.AwaitsGateway {
		return c.String() + " has no parentRefs, so no Gateway serves it"
	}
	// With --publish-internal-services, external-dns publishes such Services. So it may omit a cluster IP by mistake, and also a Service that
	// is filtered out by something other than its type.
	isFilteredByType := req.state == retention.FilteredOut && rv.host.run.policy.FilteredBy(c, rv.host.name) == filtersField+".serviceTypes"
	if (req.state == retention.AddressUnknown || isFilteredByType) && !slices.Contains(values, c.ClusterIP) {
		return c.String() + " has the type ClusterIP, so it has no address to publish"
	}
	return ""
}

// isUnrelated reports whether what the rules say about an object concerns other records than this one.
func (rv *review) isUnrelated(o *retention.Object, c *claim.Claim) bool {
	if o.Own {
		return !c.Requests(rv.host.name) && rv.isReportedAfterItsEnd()
	}
	return o.Values != nil && !requestsSetID(c, rv.record)
}

// objectOf returns the state and the values of a request's object for a record, and whether it may request the record's type.
func (rv *review) objectOf(req *requestInView) (o retention.Object, requestsType bool) {
	o = retention.Object{Ref: req.claim.Ref, State: req.state, Values: rv.host.run.policy.withTranslations(req.targets)}
	if rv.record.Type == addressTypes {
		// An object of which only the name is known may request any type. OnlyBeside means that it only has records such as TXT or MX.
		requestsType = req.isLabelOnly() || !req.claim.OnlyBeside(rv.host.name)
	} else {
		o.Values = otherValues(req.claim, rv.host.name, rv.record.Type)
		o.State = rv.host.classifyForType(req.request, rv.record.Type)
		requestsType = req.isLabelOnly() || o.Values != nil || rv.host.reportsType(req.request, rv.record.Type)
	}
	o.Own = isOwn(&o, rv.record)
	return o, requestsType
}

// describeIncluded completes an object that the view does not exclude: the values of its target, and why it may keep the record.
func (rv *review) describeIncluded(o *retention.Object, req *requestInView) {
	if rv.record.Type == addressTypes {
		o.Values = slices.Concat(o.Values, req.rewrittenValues())
	}
	if rv.record.Object == (claim.Ref{}) && req.isOfUnreadableKind() { // only the values can show that the record is its own
		o.Values = slices.Concat(o.Values, req.possibleTargets())
	}
	isDrop := func(possible outcome) bool { return possible.action == Drop }
	o.IsUndropped = o.Own && o.Result == retention.Wanted && !slices.ContainsFunc(req.ruleOutcomes(earlier, nil), isDrop)
	isHeldWithHost := o.State == retention.Outdated || o.HasPlaceholder
	if isHeldWithHost && rv.host.holdReason != "" {
		o.Ruling = heldBecause(rv.host.holdReason)
	} else if reason := req.stateReason(o.State, rv.record); reason != "" {
		o.Reason = reason
	}
	if req.isPaused() {
		o.IsPaused = true
		o.Reason = req.pauseReason()
	}
}

// rewrittenValues returns the addresses to which the view may rewrite an object. They show that a record may be this object's, even if a
// dropped object has the same addresses in its status.
func (req *requestInView) rewrittenValues() (values []string) {
	for _, o := range req.possibleOutcomes(nil) {
		if o.action == Rewrite {
			values = append(values, req.host.run.valuesOf(o.answer)...)
		}
	}
	return values
}

func (rv *review) isReverted() bool {
	reverted := rv.host.run.facts.Reverted
	return reverted != nil && reverted(rv.record.View, rv.record.Name, rv.record.Type, rv.record.SetID)
}

// rulingOfHost returns the result for a wanted object, after the other objects of the host and the rule's target were considered.
func (rv *review) rulingOfHost() retention.Ruling {
	switch {
	case rv.verdict.holds == holdsRecords && rv.verdict.reason != "":
		return heldBecause(rv.verdict.reason)
	case rv.record.Type == addressTypes && rv.verdict.winner.rank == NoAddress:
		return rv.inView.view.noAddressLeft()
	}
	return retention.Ruling{Result: retention.Wanted}
}

// isOwn reports whether a record was published for an object. If no ownership record names the object, it reports whether that may be so.
func isOwn(o *retention.Object, record *retention.Record) bool {
	if o.Ref == record.Object { // also for a pod, where both are empty
		return true
	}
	if record.Object != (claim.Ref{}) {
		return false
	}
	hasItsValue := slices.ContainsFunc(o.Values, func(value string) bool { return slices.Contains(record.Values, value) })
	return !record.HasOwnership || hasItsValue || o.State == retention.Omitted || o.State == retention.Invalid
}

// reportsType reports whether external-dns reports a record of a type that may be the object's. Those of a DNSEndpoint are known.
func (h *host) reportsType(req *request, typ string) bool {
	isOfItsKind := func(rc rec) bool {
		return rc.typ == typ && req.claim.MergedWith(rc.kindInLabel())
	}
	return req.claim.Kind != "crd" && slices.ContainsFunc(h.reported, isOfItsKind)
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
