package policy

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
)

// publisher applies a verdict: it converts the records of one host in one view to endpoints.
//
// A rec is a record that external-dns reports, in which it may have merged the addresses of several objects. run.requests has one request
// for each object (claim) of the host, and methods such as run.isDropped take an index into it. The action Keep publishes the addresses of
// the objects, whereas Hold leaves the existing records unchanged.
type publisher struct {
	run     *run
	view    *view
	name    string
	verdict verdict

	holds          holding
	withoutGateway bool                 // a record has no address of a Gateway that its rule matches
	fetched        bool                 // published has been read
	published      []*endpoint.Endpoint // the existing records of the host in the view
}

// holding is whether a publisher leaves existing records unchanged.
type holding int8

const (
	holdsNothing holding = iota
	holdsRecords         // at least one existing record is in the result
	awaitsObject         // the result has no address, because an object is incomplete. The caller decides how long existing records stay
)

// publish decides about the host, and adds its endpoints to the result. decided is false if there is nothing to say about it in this view.
func (p *publisher) publish() (decided bool, err error) {
	r, v := p.run, p.view
	recs := r.enterView(v)
	// An object without an address has no records. It still needs a decision if a rule may publish it, or if its name is still published.
	isReported := len(r.recs) > 0 // for any view
	if !isReported && !slices.ContainsFunc(r.requests, func(req request) bool { return r.mayHavePlaceholder(&req) }) {
		return false, nil
	}

	p.verdict = r.decide(v, p.name, recs)
	p.holdHostIfNeeded(recs)
	recs = r.addPlaceholders(v, p.name, recs, &p.verdict) // records without targets, for the objects that have no address
	if len(recs) == 0 && p.verdict.action == Keep {
		isHeld := p.holdForIncompleteObject()
		return isHeld, nil
	}
	if len(recs) == 0 && p.verdict.action != Drop { // there is nothing to rewrite or to hold
		return false, nil
	}

	firstAdded := len(r.out.Endpoints)
	if err := p.publishAll(recs); err != nil {
		return false, err
	}
	p.restrict(firstAdded) // removes the addresses that the view does not allow
	return true, nil
}

// holdHostIfNeeded replaces the verdict of the rules by a hold if the host is paused, its name is invalid, or its objects are in doubt.
func (p *publisher) holdHostIfNeeded(recs []rec) {
	r := p.run
	mayBePublished := slices.ContainsFunc(r.outcomes, func(o outcome) bool { return o.action != Drop })
	isDropped := len(r.requests) > 0 && !mayBePublished
	paused := r.pausedBy()
	switch {
	case paused != nil:
		p.verdict = verdict{action: Hold, reason: paused.pauseReason(), isPaused: true}
	case !canHaveAddress(p.name) && slices.ContainsFunc(recs, func(rc rec) bool { return rc.isAddressOrCNAME() }):
		p.verdict = verdict{action: Hold, reason: strconv.Quote(p.name) + ": must be a host name, without scheme, port or path"}
	case r.holdReason != "" && !isDropped:
		p.verdict = verdict{action: Hold, reason: r.holdReason}
	}
}

// publishAll publishes the records. They are sorted by set identifier, and addresses come first.
func (p *publisher) publishAll(recs []rec) error {
	for len(recs) > 0 {
		setSize := 1
		for setSize < len(recs) && recs[setSize].setID == recs[0].setID {
			setSize++
		}
		if err := p.publishSet(recs[:setSize]); err != nil {
			return err
		}
		recs = recs[setSize:]
	}
	return nil
}

// publishSet publishes the records of one set identifier.
func (p *publisher) publishSet(recs []rec) error {
	addressCount := 0
	for addressCount < len(recs) && recs[addressCount].isAddressOrCNAME() {
		addressCount++
	}
	if addressCount > 0 {
		if err := p.publishAddresses(recs[:addressCount]); err != nil {
			return err
		}
	}
	for i := addressCount; i < len(recs); i++ {
		if err := p.publishOther(&recs[i]); err != nil {
			return err
		}
	}
	return nil
}

// publishOther publishes a record that is never rewritten, such as MX. If none of its values may be published, keepRefused still
// keeps the existing records of objects that are not allowed to use the name.
func (p *publisher) publishOther(rc *rec) error {
	switch {
	case p.verdict.action == Hold:
		return p.hold(rc, onlyType(rc.typ))
	case p.isDropped(rc):
		return p.keepRefused(rc, onlyType(rc.typ))
	}
	values, known := p.run.keptValues(p.name, rc)
	switch {
	case !known:
		p.verdict.reason = "the owner of the values is unknown for its " + rc.typ + " record, and only some of them may be published"
		return p.hold(rc, onlyType(rc.typ))
	case len(values) == 0:
		return p.keepRefused(rc, onlyType(rc.typ))
	}
	p.emit(rc, rc.typ, values, p.ttl(rc.ttl))
	return nil
}

// isDropped reports whether the view drops every claim that the record can come from. external-dns only merges endpoints of one kind, so
// only claims of the kind in the record's label are considered. If no claim has that kind, all claims are considered.
func (p *publisher) isDropped(rc *rec) bool {
	kind := rc.kindInLabel()
	isOfKind := func(req request) bool { return req.claim.MergedWith(kind) }
	considersAll := !slices.ContainsFunc(p.run.requests, isOfKind)
	for i := range p.run.requests {
		isConsidered := considersAll || isOfKind(p.run.requests[i])
		if isConsidered && !p.run.isDropped(i) {
			return false
		}
	}
	return true
}

// publishAddresses publishes the A, AAAA and CNAME records of one set identifier.
func (p *publisher) publishAddresses(recs []rec) error {
	action := p.verdict.action
	if action == Hold {
		return p.holdAddresses(recs, p.verdict.reason)
	}

	// The records may contain addresses that must not be published: those of Gateways that the rule does not match, those of dropped
	// objects, and those that an annotation replaces. The addresses are then taken from the objects instead.
	mayHaveOtherGateways := action == Keep && p.run.mayComeFrom(recs, p.run.narrowed)
	isDroppedOrReplaced := func(i int) bool { return p.run.isDropped(i) || p.run.requests[i].overrides.replacesStatus }
	mayHaveUnwanted := mayHaveOtherGateways || p.run.mayComeFrom(recs, isDroppedOrReplaced)
	isPublished := func(i int) bool { return !p.run.isDropped(i) }
	if mayHaveUnwanted && !p.run.mayComeFrom(recs, isPublished) {
		action = Drop // even if claims with other set identifiers are published
	}

	switch action {
	case Drop:
		return p.keepRefused(&recs[0], isAddressType)
	case Rewrite:
		return p.rewriteAddresses(recs)
	}
	return p.publishOwnAddresses(recs, mayHaveOtherGateways, mayHaveUnwanted)
}

// rewriteAddresses publishes the values of the verdict's target instead of the records.
func (p *publisher) rewriteAddresses(recs []rec) error {
	if why := p.run.whyContributorIsUncertain(recs); why != "" {
		return p.holdAddresses(recs, why)
	}
	if p.verdict.winner.answer.isOfSite() {
		return p.rewriteToSite(recs, p.verdict.winner.answer)
	}

	values, why := p.resolve(p.verdict.winner.answer)
	if why != "" {
		return p.holdAddresses(recs, why)
	}
	values, err := p.healthyAddresses(&recs[0], values)
	if err != nil {
		return err
	}
	p.emitAnswer(recs, values.withIPv6(p.ownIPv6(recs)))
	return nil
}

// publishOwnAddresses publishes the objects' own addresses. mayHaveUnwanted means that recs may contain further addresses, and
// mayHaveOtherGateways that these may belong to Gateways that the rule does not match.
func (p *publisher) publishOwnAddresses(recs []rec, mayHaveOtherGateways, mayHaveUnwanted bool) error {
	if p.run.onlyRewritten { // the caller decides how long the objects' own addresses are kept; see Facts.Pending
		return nil
	}
	for i := range recs {
		if recs[i].targetErr != nil {
			return p.holdAddresses(recs, recs[i].targetErr.Error())
		}
	}
	if why := p.run.whyOldestIsUnknown(recs); why != "" {
		return p.holdAddresses(recs, why)
	}
	// If objects request different CNAMEs, the name stays with its current target.
	if isDone := p.keepCurrentCNAME(recs); isDone {
		return nil
	}

	// If objects of several kinds have different addresses, only the kind of the oldest object is published.
	kind := anyKind
	if oldest, others := p.run.oldestPublished(p.view, recs); len(others) > 0 {
		kind = oldest.claim.Kind
		mayHaveUnwanted = true
		recs = relabeled(recs, &oldest.claim.Ref)
		p.addConflict("the name has the address of " + refText(oldest.claim) + " until that object is deleted, so those of " +
			strings.Join(others, ", ") + " are not published")
	}
	// Addresses that the view does not allow must not displace the CNAME of another object.
	if aliases := p.run.onlyAllowedAliases(p.view, recs, kind); aliases != nil {
		p.emitAnswer(recs, p.validAnswer(answerOf(aliases)))
		return nil
	}

	if !mayHaveUnwanted {
		p.keep(recs)
		return nil
	}
	own := p.run.ownTargets(recs, kind)
	if len(own) == 0 && mayHaveOtherGateways {
		p.withoutGateway = true
		return nil
	}
	if len(own) == 0 {
		return p.holdAddresses(recs, "the targets of the objects are unknown")
	}
	p.emitAnswer(recs, p.validAnswer(answerOf(own)))
	return nil
}

// relabeled returns copies of the records whose label "resource" names this object.
func relabeled(recs []rec, ref *claim.Ref) []rec {
	recs = slices.Clone(recs)
	for i := range recs {
		recs[i].labels = recs[i].withResource(ref)
	}
	return recs
}

// resolve returns the values of a target for this name. If they cannot be used, why is the reason, and the name is held.
func (p *publisher) resolve(a *answer) (values *answer, why string) {
	if a.follows { // the target takes its values from a Service or Gateway
		a = p.followed(a)
	}
	if a.invalid != "" {
		return nil, a.invalid
	}
	if slices.Contains(a.host, p.name) {
		return nil, "a CNAME cannot point to itself; add a separate rule for the name of the target"
	}
	return a, ""
}

// keep publishes the records unchanged, as far as DNS allows them together.
func (p *publisher) keep(recs []rec) {
	for i := range recs {
		rc := &recs[i]
		targets := rc.targets
		if rc.typ == endpoint.RecordTypeCNAME {
			if i > 0 { // A and AAAA records are sorted before the CNAME
				p.addConflict("a CNAME cannot have addresses at its name (RFC 1034 §3.6.2), so " + strings.Join(targets, ", ") + " is not published")
				return
			}
			targets = p.oneTarget(targets)
		}
		p.emit(rc, rc.typ, targets, p.ttl(p.run.recordTTL(p.view.name, rc.ttl)))
	}
}

// validAnswer removes values that DNS does not allow together.
func (p *publisher) validAnswer(a *answer) *answer {
	switch {
	case len(a.host) == 0:
		return a
	case len(a.v4)+len(a.v6) > 0:
		p.addConflict("a CNAME cannot have addresses at its name (RFC 1034 §3.6.2), so " + strings.Join(a.host, ", ") + " is not published")
		a.host = nil
	default:
		a.host = p.oneTarget(a.host)
	}
	return a
}

func (p *publisher) addConflict(text string) {
	p.verdict.conflict = appendMessage(p.verdict.conflict, text)
}

// emitAnswer publishes an answer instead of the records, which can have other types.
func (p *publisher) emitAnswer(recs []rec, a *answer) {
	var ttl endpoint.TTL
	for i := range recs {
		ttl = lowerTTL(ttl, recs[i].ttl)
	}
	ttl = p.ttl(p.run.recordTTL(p.view.name, ttl))
	for _, typ := range [...]string{endpoint.RecordTypeA, endpoint.RecordTypeAAAA, endpoint.RecordTypeCNAME} {
		targets := a.values(typ)
		if len(targets) == 0 {
			continue
		}
		template := &recs[0]
		for i := range recs {
			if recs[i].typ == typ {
				template = &recs[i]
			}
		}
		p.emit(template, typ, targets, ttl)
	}
}

// ttl returns the TTL of a published record: the TTL of the verdict, or else the object's own TTL, or else the TTL of the view.
func (p *publisher) ttl(own endpoint.TTL) endpoint.TTL {
	switch {
	case p.verdict.ttl > 0:
		return p.verdict.ttl
	case own > 0:
		return own
	}
	return p.view.ttl
}

// emit publishes one record, with the labels and properties of rc.
func (p *publisher) emit(rc *rec, typ string, targets []string, ttl endpoint.TTL) {
	ep := p.run.newEndpoint(rc.ep)
	ep.DNSName = p.name
	ep.RecordType = typ
	ep.Targets = targets
	ep.RecordTTL = ttl
	ep.SetIdentifier = p.setID(rc.setID)
	if typ == endpoint.RecordTypeCNAME && p.verdict.action == Keep && len(p.run.requests) > 1 {
		ep.Labels = p.labelsOfCNAME(rc, targets[0])
	} else {
		ep.Labels = p.labels(rc)
	}
	ep.ProviderSpecific = p.properties(rc, targets)
	p.run.out.Endpoints = append(p.run.out.Endpoints, ep)
}

func (p *publisher) setID(own string) string {
	if len(p.run.policy.views) == 1 {
		return own
	}
	return SetID(p.view.name, own)
}

// labels returns the labels with which a record is published. If several objects of one kind request the record, external-dns names an
// arbitrary object in the label "resource". To keep that label stable, it is set to the object that representative selects.
func (p *publisher) labels(rc *rec) map[string]string {
	if ref := p.representative(rc); ref != nil || p.verdict.action == Hold {
		return rc.withResource(ref)
	}
	for i := range p.run.requests {
		// The label names an object that the view drops, but the record is published for an unlabelled object, such as a pod. The label is
		// removed, because the record would otherwise be deleted as a record of the dropped object.
		if p.run.isDropped(i) && refIs(&p.run.requests[i].claim.Ref, rc.labels[endpoint.ResourceLabelKey]) {
			labels := maps.Clone(rc.labels)
			delete(labels, endpoint.ResourceLabelKey)
			return labels
		}
	}
	return rc.labels
}

// withResource returns the record's labels with this object as the resource.
func (r *rec) withResource(ref *claim.Ref) map[string]string {
	if ref == nil || refIs(ref, r.labels[endpoint.ResourceLabelKey]) {
		return r.labels
	}
	labels := make(map[string]string, len(r.labels)+1)
	maps.Copy(labels, r.labels)
	labels[endpoint.ResourceLabelKey] = ref.String()
	return labels
}

// representative returns the object to name in the record's label "resource": the first published object of the kind that the label has
// now, or else the first published object of any kind. It returns nil if no published object has a name.
func (p *publisher) representative(rc *rec) *claim.Ref {
	var firstOfAnyKind *claim.Ref
	kind := rc.kindInLabel()
	for i := range p.run.requests {
		if !p.mayRepresent(i, rc) {
			continue
		}
		ref := &p.run.requests[i].claim.Ref
		if ref.Kind == kind {
			return ref
		}
		if firstOfAnyKind == nil {
			firstOfAnyKind = ref
		}
	}
	return firstOfAnyKind
}

// mayRepresent reports whether the object of request i has a name, and the record is published or held for it.
func (p *publisher) mayRepresent(i int, rc *rec) bool {
	req := &p.run.requests[i]
	switch {
	case req.claim.Name == "", req.refused:
		return false
	case p.verdict.action == Hold:
		return true
	case p.run.isDropped(i):
		return false
	case req.isAbsent() && req.role != placeholder: // none of the addresses is the object's, and no record was added for it
		return false
	case p.verdict.action == Keep && rc.isAddressOrCNAME():
		return !p.run.lacksUsableTarget(p.view, i)
	}
	return true
}

// kindOf returns the kind of object in a "resource" label.
func kindOf(label string) string {
	kind, _, _ := strings.Cut(label, "/")
	return strings.ToLower(kind)
}
