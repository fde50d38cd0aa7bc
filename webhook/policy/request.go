package policy

import (
	"slices"
	"strconv"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
)

// request is a claim that requests one host name.
type request struct {
	claim     *claim.Claim
	lastRead  *claim.Claim    // the object as it was before its kind became unreadable; nil if it is readable, or was never read
	state     retention.State // see classify
	selection selection

	targets       []string         // the claim's own targets; nil if they are unknown
	statusTargets []string         // the targets in the object's status, if an annotation replaces them
	unclaimed     []string         // reported addresses that no claim has, and that may belong to this object
	awaited       []awaitedGateway // its Gateways that give it no address now
	missing       missingInfo
	missingReason string // why information is missing

	ttl       endpoint.TTL // the value of the claim's annotation ttl; 0: none
	texts     overrideTexts
	overrides overrideValues

	refused      bool   // the claim is not allowed to use the name
	whyUncertain string // why it is unknown whether the claim is allowed to use the name

	// These fields belong to the current view.
	role      role
	published []string // the values that are published for an object that awaits an address

	danglingEdit *danglingEdit // an edit through which the object has lost its rule
}

// selection is what externalDNSFilters says about an object.
type selection int8

const (
	selected     selection = iota // the filters select it, or external-dns evidently has others
	notSelected                   // the filters exclude it
	justExcluded                  // the filters have only just begun to exclude it, and external-dns still reports it
)

// role is how a request takes part in the records of a view.
type role int8

const (
	regular     role = iota
	placeholder      // the object has no address, so run.withoutAddress gives it a record
	standby          // another claim is preferred, or healthier
)

// missingInfo is which information about an object is unavailable. From classMissing on, each value includes the earlier ones.
type missingInfo int8

const (
	nothingMissing      missingInfo = iota
	kindUnwatched                   // only the object's name is known, and rules treat it as if it had nothing else
	defaultClassMissing             // the Ingress has no class, and a default class may have been deleted before the webhook started
	classMissing                    // the object is known, but not its class or its Gateways
	objectMissing                   // only the object's name is known
	namespaceMissing                // only the object's kind is known
)

// isLabelOnly reports whether the claim is only known from the label of an endpoint, or from an ownership record.
func (req *request) isLabelOnly() bool {
	return req.missing == kindUnwatched || req.missing >= objectMissing
}

// isUnreadable reports whether the claim's targets are unknown, because the webhook cannot read its object or its Gateways now.
func (req *request) isUnreadable() bool {
	return req.missing >= classMissing && req.targets == nil && req.missingReason != claim.NotWanted
}

// usesProperties reports whether the claim's overrides are read from the properties of its endpoints. This applies to DNSEndpoints, which
// have properties in their spec, and to unwatched objects, whose annotations are unknown. For all other objects, the annotations are used,
// because merged endpoints only have the properties of one claim.
func (req *request) usesProperties() bool {
	return req.isLabelOnly() || req.claim.Kind == "crd"
}

// gatherRequests sets r.requests and r.claims to all claims that count for the host, sorted. It sets r.holdReason if an object should be
// known but is not, or if external-dns has read another state of it.
func (r *run) gatherRequests(host string, group []entry) {
	r.requests = r.requests[:0]
	r.claims = nil
	r.ignored = nil
	r.refused = nil
	var covering []*claim.Claim
	if r.facts.Claims != nil {
		covering = r.facts.Claims.ByHost(host)
	}

	r.claims = withoutWildcards(covering, host)
	for _, c := range r.claims {
		r.requests = append(r.requests, r.knownRequest(c, host))
	}
	unknown := r.followLabels(host, group)
	r.holdReason = r.whyOutdated(host)
	r.removeFiltered(host)
	if len(r.requests) == 0 && unknown != "" {
		r.claims = nil
		r.holdReason = unknown + " does not exist, or has not been read yet"
		return
	}

	hasOnlyUnlabeled := len(r.requests) == 0 && len(group) > 0
	if hasOnlyUnlabeled || r.hasAnonymousAddress() {
		r.requests = append(r.requests, anonymousRequest(group))
	}
	r.sortRequests()
	if r.holdReason == "" { // while the host is held, a reported address may be the former one of another object
		r.attributeUnclaimed()
		r.holdReason = r.unreadablePublisher(host)
	}
	r.checkAccess(host, covering)
	for i := range r.requests {
		r.complete(&r.requests[i])
	}
}

// sortRequests sorts r.requests and updates r.claims, if requests were added or removed.
func (r *run) sortRequests() {
	if slices.EqualFunc(r.requests, r.claims, func(req request, c *claim.Claim) bool { return req.claim == c }) {
		return
	}
	slices.SortFunc(r.requests, func(a, b request) int { return a.claim.Compare(b.claim.Ref) })
	r.claims = make([]*claim.Claim, len(r.requests))
	for i := range r.requests {
		r.claims[i] = r.requests[i].claim
	}
}

// complete adds everything to a request that the rules need.
func (r *run) complete(req *request) {
	req.awaited = r.policy.awaitedGateways(req, r.name)
	req.lastRead = r.lastRead(req)
	req.state = r.classify(req)
	r.checkDefaultClass(req)
	r.checkClass(req)
	r.readOverrides(req)
	r.limitToViewsOfSetIDs(req, r.name)
	if req.selection == justExcluded {
		req.overrides.whyViewsUnknown = "externalDNSFilters excludes it now, but external-dns has not read that change yet"
	}
}

// limitToViewsOfSetIDs keeps a request out of all other views if each of its set identifiers names a view.
func (r *run) limitToViewsOfSetIDs(req *request, host string) {
	mayHaveSetID := len(req.claim.Annotations) > 0 || len(req.claim.SetIDs) > 0
	if len(r.policy.views) == 1 || req.isLabelOnly() || !mayHaveSetID {
		return
	}
	var views []string
	for _, id := range req.claim.SetIDsOf(host) {
		view, _ := r.splitSetID(host, id)
		if view == allViews {
			return
		}
		views = append(views, view)
	}

	isUnread := req.state == retention.Outdated && len(r.policy.filters.AnnotationPrefixes) > 0
	isIgnored := len(r.reported) > 0 && !slices.ContainsFunc(r.reported, func(rc rec) bool { return req.hasSetID(&rc) })
	if isIgnored && !isUnread && !req.isAbsent() {
		return // the annotation set-identifier has a prefix that external-dns does not read
	}
	if views != nil && req.overrides.views != nil {
		views = slices.DeleteFunc(views, func(view string) bool { return !slices.Contains(req.overrides.views, view) })
	}
	if views != nil {
		req.overrides.views = views
		req.overrides.bySetID = true
	}
}

// checkDefaultClass checks whether an Ingress without a class may have lost its default class.
func (r *run) checkDefaultClass(req *request) {
	lacksDefault := req.claim.IngressClass == "" && req.claim.HasDefaultClass && req.missing == nothingMissing
	if !lacksDefault {
		return
	}
	if last := r.facts.LastDefaultClass; last != "" {
		req.missing = classMissing
		req.missingReason = "the default IngressClass " + strconv.Quote(last) + " was deleted: create it again, or give the Ingress a class"
	} else if r.policy.knownClasses {
		req.missing = defaultClassMissing
	}
}

// checkClass checks whether the class of an Ingress exists in the cluster. Traefik and Contour need no IngressClass for their own kinds.
func (r *run) checkClass(req *request) {
	class := req.claim.IngressClass
	known := r.facts.IngressClasses
	inRules := r.policy.classesInRules
	if class == "" || req.claim.Kind != "ingress" || slices.Contains(known, class) || slices.Contains(inRules, class) {
		return
	}

	meant, cached := r.suggestions[class]
	if !cached {
		candidates := slices.DeleteFunc(slices.Concat(known, inRules), r.isDangling)
		meant = spelling.Nearest(class, candidates)
		r.suggestions[class] = meant
	}

	needsUnreadableClasses := known == nil && r.policy.knownClasses
	if len(known) == 0 && meant == "" && !needsUnreadableClasses {
		return
	}
	why := "the cluster has no IngressClass of this name"
	if known == nil {
		why = "the cluster's IngressClasses cannot be read"
	}
	if meant != "" {
		why += "; did you mean " + meant + "?"
	}
	if r.policy.knownClasses && req.missing == nothingMissing {
		req.missing = classMissing
		req.missingReason = "class " + strconv.Quote(class) + ": " + why
		return
	}
	r.ignore(req, "class", class, why)
}

// followLabels adds the requests of claims that are only known from the labels of endpoints, and the overrides in the properties of
// endpoints. missing is an object that should be known but is not.
func (r *run) followLabels(host string, group []entry) (missing string) {
	for _, e := range group {
		label := e.ep.Labels[endpoint.ResourceLabelKey]
		if label == "" {
			continue
		}
		i := slices.IndexFunc(r.requests, func(req request) bool { return refIs(&req.claim.Ref, label) })
		if i < 0 {
			ref, ok := claim.ParseRef(label)
			if !ok {
				continue
			}
			req, ok := r.requestByRef(ref, host)
			if !ok {
				missing = max(missing, label) // the same result for every order of the endpoints
				continue
			}
			i = len(r.requests)
			r.requests = append(r.requests, req)
		}
		if req := &r.requests[i]; len(e.ep.ProviderSpecific) > 0 && req.usesProperties() {
			req.texts.fromProperties(e.ep.ProviderSpecific)
		}
	}
	return missing
}

// anonymousRequest returns the request for endpoints without a label.
func anonymousRequest(group []entry) request {
	req := request{claim: &claim.Claim{}, missing: kindUnwatched}
	for _, e := range group {
		if _, labelled := claim.ParseRef(e.ep.Labels[endpoint.ResourceLabelKey]); !labelled {
			req.texts.fromProperties(e.ep.ProviderSpecific)
		}
	}
	return req
}

// withoutWildcards removes the claims that only match the host with a wildcard, because the wildcard is a separate record.
func withoutWildcards(claims []*claim.Claim, host string) []*claim.Claim {
	matchesOnlyByWildcard := func(c *claim.Claim) bool { return !c.Names(host) }
	if !slices.ContainsFunc(claims, matchesOnlyByWildcard) {
		return claims
	}
	return slices.DeleteFunc(slices.Clone(claims), matchesOnlyByWildcard)
}

// knownRequest returns the request of a known claim.
func (r *run) knownRequest(c *claim.Claim, host string) request {
	req := request{claim: c}
	if r.policy.FilteredBy(c, host) != "" {
		req.selection = notSelected
	}
	if own := c.TargetsOf(host); len(own) > 0 {
		req.targets = own
	}
	for name, value := range c.HostProperties[host] {
		req.texts.setProperty(name, value)
	}
	if c.Unknown != "" {
		req.missing, req.missingReason = classMissing, c.Unknown
	}
	return req
}

// requestByRef returns the request of the claim in a label. ok is false if objects of its kind are watched and this one does not exist, or
// has not been read yet.
func (r *run) requestByRef(ref claim.Ref, host string) (req request, ok bool) {
	if r.facts.Claims == nil {
		return request{claim: &claim.Claim{Ref: ref}, missing: kindUnwatched}, true
	}
	if c := r.facts.Claims.ByRef(ref); c != nil {
		return r.knownRequest(c, host), true
	}
	watched, why := r.facts.Claims.Watched(ref.Kind)
	switch {
	case watched:
		return request{}, false
	case why != "":
		return unreadableRequest(ref, why), true
	}
	return request{claim: &claim.Claim{Ref: ref}, missing: kindUnwatched}, true
}

// unreadableRequest returns the request of an object whose kind the webhook does not read, for this reason.
func unreadableRequest(ref claim.Ref, why string) request {
	return request{claim: &claim.Claim{Ref: ref}, missing: objectMissing, missingReason: why}
}
