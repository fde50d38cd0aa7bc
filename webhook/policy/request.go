package policy

import (
	"slices"
	"strconv"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/spelling"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
)

// request is what one claim, a Kubernetes object with its host names, requests for one of these names.
type request struct {
	claim     *claim.Claim
	lastRead  *claim.Claim    // the object as it was before its kind became unreadable; nil if it is readable, or was never read
	state     retention.State // whether external-dns reports the object, or why it does not
	selection selection

	targets       []string         // the claim's own targets; nil if they are unknown
	statusTargets []string         // the targets in the object's status, if an annotation replaces them
	unclaimed     []string         // reported addresses that no claim has, and that may belong to this object
	awaited       []awaitedGateway // its Gateways that give it no address now
	missing       missingInfo
	missingReason string // why information is missing

	ttl       endpoint.TTL   // the value of the claim's annotation ttl; 0: none
	texts     overrideTexts  // the overrides as they are written in annotations or properties
	overrides overrideValues // the parsed overrides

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
	selected     selection = iota // the filters select it, or external-dns evidently has other filters
	notSelected                   // the filters exclude it
	justExcluded                  // the filters have only just begun to exclude it, and external-dns still reports it
)

// role is how a request takes part in the records of a view.
type role int8

const (
	regular     role = iota
	placeholder      // the object has no address, so run.addPlaceholders gives it a record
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

// hasUnknownClassOrGateways reports whether the object may have any class, or further Gateways.
func (req *request) hasUnknownClassOrGateways() bool { return req.missing >= classMissing }

// hasUnknownMetadata reports whether the object may have any labels and annotations.
func (req *request) hasUnknownMetadata() bool { return req.missing >= objectMissing }

// isLabelOnly reports whether the claim is only known from the label of an endpoint, or from an ownership record.
func (req *request) isLabelOnly() bool {
	return req.missing == kindUnwatched || req.hasUnknownMetadata()
}

// isUnreadable reports whether the claim's targets are unknown, because the webhook cannot read its object or its Gateways now.
func (req *request) isUnreadable() bool {
	isKindExcluded := req.missingReason == claim.NotWanted // by kubernetes.kinds
	return req.hasUnknownClassOrGateways() && req.targets == nil && !isKindExcluded
}

// usesProperties reports whether the claim's overrides are read from the properties of its endpoints. This applies to DNSEndpoints, which
// have properties in their spec, and to unwatched objects, whose annotations are unknown. For all other objects, the annotations are used,
// because merged endpoints only have the properties of one claim.
func (req *request) usesProperties() bool {
	return req.isLabelOnly() || req.claim.Kind == "crd"
}

// gatherRequests sets r.requests and r.claims to all claims that count for the host, sorted. It sets r.holdReason if an object should be
// known but is not, or if external-dns has read another state of it.
// group has the endpoints that external-dns reports for the host.
func (r *run) gatherRequests(host string, group []entry) {
	r.requests = r.requests[:0]
	r.claims = nil
	r.ignored = nil
	r.refused = nil
	var covering []*claim.Claim // the claims with the host itself, or with a wildcard that covers it
	if r.facts.Claims != nil {
		covering = r.facts.Claims.ByHost(host)
	}

	r.claims = withoutWildcards(covering, host)
	for _, c := range r.claims {
		r.requests = append(r.requests, r.knownRequest(c, host))
	}
	missingObject := r.addRequestsFromLabels(host, group)
	r.holdReason = r.whyOutdated(host)
	r.removeFiltered(host)
	if len(r.requests) == 0 && missingObject != "" {
		r.claims = nil
		r.holdReason = missingObject + " does not exist, or has not been read yet"
		return
	}

	// Endpoints without a resource label, such as those of external-dns's source pod, get one request without an object.
	hasOnlyUnlabeled := len(r.requests) == 0 && len(group) > 0
	if hasOnlyUnlabeled || r.hasAnonymousAddress() {
		r.requests = append(r.requests, anonymousRequest(group))
	}
	r.sortRequests()
	if r.holdReason == "" { // while the host is held, a reported address may be the former one of another object
		r.attributeUnclaimed()
		r.holdReason = r.whyPublisherIsUnreadable(host)
	}
	r.enforceAccessOfObjects(host, covering)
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
	r.markLostDefaultClass(req)
	r.markUnknownClass(req)
	r.readOverrides(req)
	r.limitToViewsOfSetIDs(req, r.name)
	r.limitToListingViews(req)
	if req.selection == justExcluded {
		req.overrides.whyViewsUnknown = "externalDNSFilters excludes it now, but external-dns has not read that change yet"
	}
}

// limitToViewsOfSetIDs limits a request to the views that its set identifiers name. If one of them names no view, there is no limit.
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

	if views == nil || r.isSetIDIgnored(req) {
		return
	}
	if byAnnotation := req.overrides.views; byAnnotation != nil { // webhook-view must allow the views, too
		views = slices.DeleteFunc(views, func(view string) bool { return !slices.Contains(byAnnotation, view) })
	}
	req.overrides.views = views
	req.overrides.bySetID = true
}

// isSetIDIgnored reports whether external-dns reports an object without its set identifier. The annotation set-identifier then has a
// prefix that external-dns does not read.
func (r *run) isSetIDIgnored(req *request) bool {
	if len(r.reported) == 0 || req.isAbsent() { // external-dns does not report the object at all
		return false
	}
	arePrefixesKnown := len(r.policy.filters.AnnotationPrefixes) > 0
	if req.state == retention.Outdated && arePrefixesKnown {
		return false // external-dns has not read the annotation yet
	}
	return !slices.ContainsFunc(r.reported, func(rc rec) bool { return req.hasSetID(&rc) })
}

// markLostDefaultClass sets request.missing if an Ingress without a class may have lost its default class.
func (r *run) markLostDefaultClass(req *request) {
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

// markUnknownClass handles an Ingress whose class is neither in the cluster nor in a rule. With names.knownClasses, the class counts as
// missing information; otherwise, it is only reported. Traefik and Contour need no IngressClass for their own kinds.
func (r *run) markUnknownClass(req *request) {
	class := req.claim.IngressClass
	known := r.facts.IngressClasses
	inRules := r.policy.classesInRules
	if class == "" || req.claim.Kind != "ingress" || slices.Contains(known, class) || slices.Contains(inRules, class) {
		return
	}

	why := r.whyClassIsDoubtful(class)
	if why == "" {
		return
	}
	if r.policy.knownClasses && req.missing == nothingMissing {
		req.missing = classMissing
		req.missingReason = "class " + strconv.Quote(class) + ": " + why
		return
	}
	r.ignore(req, "class", class, why) // only adds a message for the user
}

// whyClassIsDoubtful returns a message about a class that is neither in the cluster nor in a rule, or "" if nothing suggests a mistake.
// Many clusters have no IngressClasses at all.
func (r *run) whyClassIsDoubtful(class string) string {
	meant := r.similarClass(class)
	clusterHasClasses := len(r.facts.IngressClasses) > 0
	areClassesUnreadable := r.facts.IngressClasses == nil
	isRequiredCheckImpossible := areClassesUnreadable && r.policy.knownClasses
	isDoubtful := clusterHasClasses || meant != "" || isRequiredCheckImpossible
	if !isDoubtful {
		return ""
	}

	why := "the cluster has no IngressClass of this name"
	if areClassesUnreadable {
		why = "the cluster's IngressClasses cannot be read"
	}
	if meant != "" {
		why += "; did you mean " + meant + "?"
	}
	return why
}

// similarClass returns the class in the cluster or in a rule that was probably meant, or "". The result is cached for the run.
func (r *run) similarClass(class string) string {
	meant, cached := r.suggestions[class]
	if !cached {
		// A dangling class in a rule is probably a mistake itself, so it is not suggested.
		candidates := slices.DeleteFunc(slices.Concat(r.facts.IngressClasses, r.policy.classesInRules), r.isDangling)
		meant = spelling.Nearest(class, candidates)
		r.suggestions[class] = meant
	}
	return meant
}

// addRequestsFromLabels adds the requests of claims that are only known from the labels of endpoints, and the overrides in the properties
// of endpoints. missing is an object that should be known but is not.
func (r *run) addRequestsFromLabels(host string, group []entry) (missing string) {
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
	watched, whyUnreadable := r.facts.Claims.Watched(ref.Kind)
	switch {
	case watched:
		return request{}, false
	case whyUnreadable != "":
		return unreadableRequest(ref, whyUnreadable), true
	}
	return request{claim: &claim.Claim{Ref: ref}, missing: kindUnwatched}, true
}

// unreadableRequest returns the request of an object whose kind the webhook does not read, for this reason.
func unreadableRequest(ref claim.Ref, why string) request {
	return request{claim: &claim.Claim{Ref: ref}, missing: objectMissing, missingReason: why}
}
