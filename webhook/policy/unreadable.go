package policy

import (
	"maps"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend/intree"
	"github.com/spokedns/spokedns/webhook/claim"
)

// If the webhook cannot read a kind, such as Ingresses, it only has the endpoints from external-dns. They lack some annotations, and their
// label names only one of the objects that request a host. This file decides whether the missing information could change a name's
// records. Only then must the name be held.

// isOfUnreadableKind reports whether the object's kind cannot be read now.
func (req *request) isOfUnreadableKind() bool { return req.hasUnknownMetadata() && req.isUnreadable() }

// hasUnknownOverrides reports whether an unreadable object may have overrides that external-dns does not pass on: annotations with another
// prefix, on a DNSEndpoint, for another operator, or on a second object with the host.
func (req *requestInView) hasUnknownOverrides() bool {
	if !req.isOfUnreadableKind() {
		return false
	}
	if req.host.run.policy.overrides.scout {
		return true // external-dns never passes on the annotations of that operator
	}
	lastKnown := claim.LastKnown(req.host.run.facts.Claims, req.claim.Kind)
	if lastKnown == nil {
		return false // an installation that has read no object of the kind does not rely on such overrides
	}
	hadOtherOverrides := func(c *claim.Claim) bool {
		isOfSameKindAndHost := c.Kind == req.claim.Kind && c.Names(req.host.name)
		return isOfSameKindAndHost && req.texts.lacksOverridesOf(c)
	}
	return req.lastRead == nil || req.texts.lacksOverridesOf(req.lastRead) ||
		slices.ContainsFunc(lastKnown.ByHost(req.host.name), hadOtherOverrides)
}

// lastRead returns the object as it was before its kind became unreadable, or nil.
func (r *run) lastRead(req *request) *claim.Claim {
	if !req.isOfUnreadableKind() {
		return nil
	}
	if lastKnown := claim.LastKnown(r.facts.Claims, req.claim.Kind); lastKnown != nil {
		return lastKnown.ByRef(req.claim.Ref)
	}
	return nil
}

// unreportedOfUnreadableKinds returns the objects that requested the host before their kind became unreadable, unless external-dns reports
// that kind for the host. It reports only one of two equal endpoints, so a record that names no object may still be theirs.
func (rv *review) unreportedOfUnreadableKinds() (requests []*requestInView) {
	h, unreadable := rv.host, whyUnreadable(rv.host.run.facts.Claims)
	for _, kind := range slices.Sorted(maps.Keys(unreadable)) {
		lastKnown := claim.LastKnown(h.run.facts.Claims, kind)
		if lastKnown == nil || slices.ContainsFunc(h.claims, func(c *claim.Claim) bool { return c.Kind == kind }) {
			continue
		}
		for _, c := range lastKnown.ByHost(h.name) {
			if c.Kind == kind && c.Names(h.name) && h.run.policy.FilteredBy(c, h.name) == "" {
				requests = append(requests, rv.inView.inactiveRequest(unreadableRequest(c.Ref, unreadable[kind])))
			}
		}
	}
	return requests
}

// possibleTargets returns the addresses that an object of an unreadable kind had last, and those that external-dns reports with its label.
func (req *requestInView) possibleTargets() (targets []string) {
	if req.lastRead != nil {
		targets = append(targets, req.lastRead.TargetsOf(req.host.name)...)
	}
	for _, rc := range req.host.reported {
		if req.isInLabelOf(rc) {
			targets = append(targets, rc.targets...)
		}
	}
	return targets
}

// mayHaveUnreportedTargets reports whether external-dns reports none of the last known addresses of an unreadable object. A flag such as
// --force-default-targets may then hide its addresses.
func (req *request) mayHaveUnreportedTargets(recs []rec) bool {
	isReported := func(target string) bool { return hasTarget(recs, target) }
	return req.lastRead != nil && !slices.ContainsFunc(req.lastRead.Targets, isReported)
}

// lacksOverridesOf reports whether the annotations of a claim would add an override.
func (t *overrideTexts) lacksOverridesOf(c *claim.Claim) bool {
	withAnnotations := *t
	withAnnotations.fromAnnotations(c.Annotations)
	withAnnotations.recordTTL, withAnnotations.routeTarget = t.recordTTL, t.routeTarget // external-dns applies these itself
	return withAnnotations != *t
}

// hiddenRivals considers that further objects of the unreadable kind may request the host, besides the one that external-dns names in req.
// It returns their possible outcomes that would change own, the outcome of req. For example, a rule may drop one of these objects, whose
// address is among the reported ones.
func (req *requestInView) hiddenRivals(own *outcome) []outcome {
	if own.action == Drop {
		return nil
	}
	hidden := requestInView{request: new(*req.request), host: req.host, view: req.view, recs: req.recs}
	hidden.missing = namespaceMissing                   // only the kind of the other objects is known
	outcomesOfHidden := hidden.ruleOutcomes(maybe, nil) // of all rules that may match
	if req.host.run.reservesNames() {
		outcomesOfHidden = append(outcomesOfHidden, outcome{action: Drop, rank: Refused})
	}

	// An object with a weaker outcome, such as a drop, only matters if its address would be published. That cannot happen with a rewrite
	// without nat, nor with a single reported address, which is that of the named object.
	hasOneAddress := len(req.host.reported) == 1 && len(req.host.reported[0].targets) == 1
	publishesNoHiddenAddress := !own.usesOwnAddresses() || hasOneAddress
	changesNothing := func(o outcome) bool {
		losesToOwn := publishesNoHiddenAddress && !o.precedes(own)
		return losesToOwn || o.hasSameEffect(own)
	}
	return slices.DeleteFunc(outcomesOfHidden, changesNothing)
}

// propertiesOfUnreadable returns the existing record's properties for providers, if the annotations of one of its objects cannot be read.
// external-dns does not report these properties, so the record would get the provider's defaults.
func (p *publisher) propertiesOfUnreadable(rc *rec) (kept endpoint.ProviderSpecific) {
	isUnreadable := slices.ContainsFunc(p.inView.requests, (*requestInView).isOfUnreadableKind)
	if !isUnreadable || p.host.run.facts.Published == nil {
		return nil
	}
	existing, _ := p.existing(rc, onlyType(rc.typ)) // the only error is that Published is nil

	// Backend route53 lists a weight as webhook/aws-weight. It is renamed to aws/weight, the name for external-dns's own provider, so that
	// it is kept below. That is not done if external-dns reports webhook/aws-… properties, because those are current.
	reportsRoute53Properties := slices.ContainsFunc(rc.props, func(property endpoint.ProviderSpecificProperty) bool {
		return strings.HasPrefix(property.Name, route53Prefix)
	})
	for _, ep := range existing {
		for _, property := range ep.ProviderSpecific {
			if attribute, found := strings.CutPrefix(property.Name, route53Prefix); found && !reportsRoute53Properties {
				property.Name = "aws/" + attribute
			}
			if intree.ProviderOf(property.Name) != "" {
				kept = append(kept, property)
			}
		}
	}
	return kept
}

// route53Prefix begins the properties that backend route53 lists. external-dns reports them for the annotations webhook-aws-….
const route53Prefix = "webhook/aws-"
