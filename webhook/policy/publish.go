package policy

import (
	"maps"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// publisher applies a verdict: it converts the records of one host in one view to endpoints, and adds to the verdict what it finds.
//
// A rec is a record that external-dns reports, in which it may have merged the addresses of several objects. The action Keep publishes
// the addresses of the objects, whereas Hold leaves the existing records unchanged.
type publisher struct {
	inView  *hostInView
	host    *host // of inView
	view    *view // of inView
	part    *part // gets the endpoints
	verdict verdict

	withoutGateway bool                 // a record has no address of a Gateway that its rule matches
	selected       *selectedRecords     // if set, emit only collects the records
	unmapped       []string             // the values that a target with nat has no mapping for
	isMeasured     bool                 // the addresses depend on health checks or a detection; without a result, even a local view keeps them
	fetched        bool                 // published has been read
	published      []*endpoint.Endpoint // the existing records of the host in the view
}

// publish adds the endpoints for the records to the result. isDecided is false if there is nothing to say about the host.
func (p *publisher) publish(recs []rec) (isDecided bool, err error) {
	if len(recs) == 0 && p.verdict.usesOwnAddresses() {
		return p.holdForIncompleteObject(), nil
	}
	if len(recs) == 0 && p.verdict.action != Drop { // there is nothing to rewrite or to hold
		return false, nil
	}

	firstAdded := len(p.part.result.Endpoints)
	if err := p.publishAll(recs); err != nil {
		return false, err
	}
	p.restrict(firstAdded) // removes the addresses that the view does not allow
	return true, nil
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
	case p.inView.dropsRecord(rc):
		return p.keepRefused(rc, onlyType(rc.typ))
	}
	values, known := p.inView.keptValues(rc)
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

// dropsRecord reports whether the view drops every claim that the record can come from. external-dns only merges endpoints of one kind, so
// only claims of the kind in the record's label are considered. If no claim has that kind, all claims are considered.
func (hv *hostInView) dropsRecord(rc *rec) bool {
	kind := rc.kindInLabel()
	isOfKind := func(req *requestInView) bool { return req.claim.MergedWith(kind) }
	considersAll := !slices.ContainsFunc(hv.requests, isOfKind)
	return !slices.ContainsFunc(hv.requests, func(req *requestInView) bool { return (considersAll || isOfKind(req)) && !req.isDropped() })
}

// publishAddresses publishes the A, AAAA and CNAME records of one set identifier.
func (p *publisher) publishAddresses(recs []rec) error {
	action := p.verdict.action
	if action == Hold {
		return p.holdAddresses(recs, p.verdict.reason)
	}

	// The records may contain addresses that must not be published: those of Gateways that the rule does not match, those of dropped
	// objects, and those that an annotation replaces. The addresses are then taken from the objects instead.
	mayHaveOtherGateways := p.verdict.usesOwnAddresses() && p.inView.mayComeFrom(recs, (*requestInView).isNarrowed)
	isDroppedOrReplaced := func(req *requestInView) bool { return req.isDropped() || req.overrides.replacesStatus }
	mayHaveUnwanted := mayHaveOtherGateways || p.inView.mayComeFrom(recs, isDroppedOrReplaced)
	isPublished := func(req *requestInView) bool { return !req.isDropped() }
	if mayHaveUnwanted && !p.inView.mayComeFrom(recs, isPublished) {
		action = Drop // even if claims with other set identifiers are published
	}

	switch {
	case action == Drop:
		return p.keepRefused(&recs[0], isAddressType)
	case !p.verdict.usesOwnAddresses():
		return p.rewriteAddresses(recs)
	}
	mayHaveUnwanted = mayHaveUnwanted || p.host.hasStrayAddress()
	if action == Rewrite {
		return p.rewriteOwn(func() error { return p.publishOwnAddresses(recs, mayHaveOtherGateways, mayHaveUnwanted) })
	}
	return p.publishOwnAddresses(recs, mayHaveOtherGateways, mayHaveUnwanted)
}

// rewriteAddresses publishes the values of the verdict's target instead of the records.
func (p *publisher) rewriteAddresses(recs []rec) error {
	if why := p.inView.whyContributorIsUncertain(recs); why != "" {
		return p.holdAddresses(recs, why)
	}
	return p.rewrite(recs, nil)
}

// publishOwnAddresses publishes the objects' own addresses. mayHaveUnwanted means that recs may contain further addresses, and
// mayHaveOtherGateways that these may belong to Gateways that the rule does not match.
func (p *publisher) publishOwnAddresses(recs []rec, mayHaveOtherGateways, mayHaveUnwanted bool) error {
	for i := range recs {
		if recs[i].targetErr != nil {
			return p.holdAddresses(recs, recs[i].targetErr.Error())
		}
	}
	if why := p.inView.whyOldestIsUnknown(recs); why != "" {
		return p.holdAddresses(recs, why)
	}
	// If objects request different CNAMEs, the name stays with its current target.
	if p.keepCurrentCNAME(recs) {
		return nil
	}

	// If objects of several kinds have different addresses, only the kind of the oldest object is published. An address that the
	// webhook has not read yet waits until the rules and prefer can be applied to it.
	kind := anyKind
	oldest, others := p.inView.oldestPublished(recs, &p.verdict.winner)
	if len(others) > 0 || (oldest != nil && slices.ContainsFunc(p.host.reported, p.host.isAheadWith)) {
		kind = oldest.claim.Kind
		mayHaveUnwanted = true
		recs = relabeled(recs, &oldest.claim.Ref)
	}
	if len(others) > 0 {
		p.verdict.addConflict("the name has the address of " + refText(oldest.claim) + " until that object is deleted, so those of " +
			strings.Join(others, ", ") + " are not published")
	}
	// Addresses that the view does not allow must not displace the CNAME of another object.
	if aliases := p.inView.onlyAllowedAliases(recs, kind); aliases != nil && !p.verdict.translates() {
		p.emitAnswer(recs, p.verdict.validAnswer(aliases))
		return nil
	}

	if !mayHaveUnwanted {
		p.keep(recs)
		return nil
	}
	own := p.inView.ownTargets(recs, kind)
	if len(own) == 0 && mayHaveOtherGateways {
		p.withoutGateway = true
		return nil
	}
	if len(own) == 0 {
		return p.holdAddresses(recs, "the targets of the objects are unknown")
	}
	p.emitAnswer(recs, p.verdict.validAnswer(own))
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

// keep publishes the records unchanged, as far as DNS allows them together.
func (p *publisher) keep(recs []rec) {
	for i := range recs {
		rc := &recs[i]
		targets := rc.targets
		if rc.typ == endpoint.RecordTypeCNAME {
			if i > 0 { // A and AAAA records are sorted before the CNAME
				p.verdict.addConflict("a CNAME cannot have addresses at its name (RFC 1034 §3.6.2), so " +
					strings.Join(targets, ", ") + " is not published; " + backend.InsteadOfCNAME)
				return
			}
			targets = p.verdict.oneTarget(targets)
		}
		p.emit(rc, rc.typ, targets, p.ttl(p.inView.recordTTL(rc.ttl)))
	}
}

// validAnswer returns the objects' targets without those that DNS does not allow together.
func (v *verdict) validAnswer(targets []string) tree.Value {
	value, hosts := tree.ValueOf(targets), hostNamesIn(targets)
	if value.Host != "" {
		value.Host = v.oneTarget(hosts)[0]
	} else if len(hosts) > 0 {
		v.addConflict("a CNAME cannot have addresses at its name (RFC 1034 §3.6.2), so " + strings.Join(hosts, ", ") +
			" is not published; " + backend.InsteadOfCNAME)
	}
	return value
}

func hostNamesIn(targets []string) []string {
	return sortedSet(slices.DeleteFunc(slices.Clone(targets), isAddress))
}

// addressTypeOf returns the record type for an index of tree.Value.Families. The next index is that of a host name.
func addressTypeOf(family int) string {
	return [...]string{endpoint.RecordTypeA, endpoint.RecordTypeAAAA, endpoint.RecordTypeCNAME}[family]
}

// emitAnswer publishes a value instead of the records, which can have other types.
func (p *publisher) emitAnswer(recs []rec, v tree.Value) {
	var ttl endpoint.TTL
	for i := range recs {
		ttl = lowerTTL(ttl, recs[i].ttl)
	}
	ttl = p.ttl(p.inView.recordTTL(ttl))
	for family, targets := range [...][]string{v.Families[tree.IPv4].Addresses, v.Families[tree.IPv6].Addresses, strings.Fields(v.Host)} {
		typ := addressTypeOf(family)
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
	if p.selected != nil { // the target gets all of them at once
		selected := *rc
		selected.typ, selected.targets = typ, targets
		p.selected.recs, p.selected.values = append(p.selected.recs, selected), append(p.selected.values, targets...)
		return
	}
	ep := p.part.newEndpoint(rc.ep)
	ep.DNSName = p.host.name
	ep.RecordType = typ
	ep.Targets = targets
	ep.RecordTTL = ttl
	ep.SetIdentifier = p.inView.setID(rc.setID)
	if typ == endpoint.RecordTypeCNAME && p.verdict.action == Keep && len(p.inView.requests) > 1 {
		ep.Labels = p.labelsOfCNAME(rc, targets[0])
	} else {
		ep.Labels = p.labels(rc)
	}
	ep.ProviderSpecific = p.properties(rc, targets)
	p.part.result.Endpoints = append(p.part.result.Endpoints, ep)
}

func (hv *hostInView) setID(own string) string {
	if len(hv.host.run.policy.views) == 1 {
		return own
	}
	return SetID(hv.view.name, own)
}

// labels returns the labels with which a record is published. If several objects of one kind request the record, external-dns names an
// arbitrary object in the label "resource". To keep that label stable, it is set to the object that representative selects.
func (p *publisher) labels(rc *rec) map[string]string {
	if ref := p.representative(rc); ref != nil || p.verdict.action == Hold {
		return rc.withResource(ref)
	}
	for _, req := range p.inView.requests {
		// The label names an object that the view drops, but the record is published for an unlabelled object, such as a pod. The label is
		// removed, because the record would otherwise be deleted as a record of the dropped object.
		if req.isDropped() && req.isInLabelOf(*rc) {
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
	for _, req := range p.inView.requests {
		if !p.mayRepresent(req, rc) {
			continue
		}
		ref := &req.claim.Ref
		if ref.Kind == kind {
			return ref
		}
		if firstOfAnyKind == nil {
			firstOfAnyKind = ref
		}
	}
	return firstOfAnyKind
}

// mayRepresent reports whether the object of the request has a name, and the record is published or held for it.
func (p *publisher) mayRepresent(req *requestInView, rc *rec) bool {
	switch {
	case req.claim.Name == "", req.refused:
		return false
	case rc.isAddressOrCNAME() && req.isGuest:
		return false
	case !rc.isAddressOrCNAME() && p.host.hasGuests() && otherValues(req.claim, p.host.name, rc.typ) == nil:
		return false
	case p.verdict.action == Hold:
		return true
	case req.isDropped():
		return false
	case req.isAbsent() && req.role != placeholder: // none of the addresses is the object's, and no record was added for it
		return false
	case p.verdict.usesOwnAddresses() && rc.isAddressOrCNAME():
		return !req.lacksTargetFor(&p.verdict.winner)
	}
	return true
}

// kindOf returns the kind of object in a "resource" label.
func kindOf(label string) string {
	kind, _, _ := strings.Cut(label, "/")
	return strings.ToLower(kind)
}
