package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// host is one name with all that requests it. It is the same for all views, and does not change after init.
type host struct {
	run     *run
	name    string
	noticed noticedAt

	disregarded []string // annotations that are not read, to find out what the rules decide without them; set before init
	plain       *host    // see withoutUnmetPlacements

	reported     []rec          // one record for each endpoint that external-dns reports
	recs         []rec          // the reported records, sorted and merged
	requests     []request      // what each object requests, sorted
	claims       []*claim.Claim // the claim of each request
	holdReason   string         // why the host must be held in all views that do not exclude it
	isLagging    bool           // see Detail.IsLagging
	inNoView     string         // see Detail.InNoView
	ignored      []string       // messages about ignored annotations and classes
	refused      []Refusal      // the claims that may not use the host
	standings    []standing     // who has the titles of the host; nil if only one namespace has ever requested it
	isUnreported bool           // the host is built from its objects alone, without asking what external-dns reports
}

// init builds the host of a name from the endpoints that external-dns reports for it, and returns h. Of the former host, it only keeps
// disregarded, and the memory of the slices that no Decision refers to.
func (h *host) init(r *run, name string, entries []entry, noticed noticedAt) *host {
	*h = host{
		run: r, name: name, noticed: noticed, disregarded: h.disregarded, reported: h.reported[:0], recs: h.recs[:0], requests: h.requests[:0],
	}
	for _, e := range entries {
		h.reported = append(h.reported, r.newRec(e.name, e.ep))
	}
	h.recs = mergeRecs(append(h.recs, h.reported...))
	h.gatherRequests(entries)
	h.plain = h.withoutUnmetPlacements(entries)
	return h
}

// gatherRequests sets h.requests and h.claims to all claims that count for the host, sorted. It sets h.holdReason if an object should be
// known but is not, or if external-dns has read another state of it.
func (h *host) gatherRequests(entries []entry) {
	var covering []*claim.Claim // the claims with the host itself, or with a wildcard that covers it
	if h.run.facts.Claims != nil {
		covering = h.run.facts.Claims.ByHost(h.name)
	}

	h.claims = withoutWildcards(covering, h.name)
	for _, c := range h.claims {
		h.requests = append(h.requests, h.run.knownRequest(c, h.name))
	}
	missingObject := h.addRequestsFromLabels(entries)
	h.holdReason = h.whyOutdated()
	h.removeFiltered()
	lacksOnlyObject := len(h.requests) == 0 && missingObject != ""
	h.isLagging = h.run.facts.Interrupted == "" && (h.holdReason != "" || lacksOnlyObject)
	if lacksOnlyObject {
		h.claims = nil
		h.holdReason = missingObject + " does not exist, or has not been read yet"
		return
	}

	// Endpoints without a resource label, such as those of external-dns's source pod, get one request without an object.
	hasOnlyUnlabeled := len(h.requests) == 0 && len(entries) > 0
	if hasOnlyUnlabeled || h.hasAnonymousAddress() {
		h.requests = append(h.requests, anonymousRequest(entries))
	}
	h.sortRequests()
	if h.holdReason == "" { // while the host is held, a reported address may be the former one of another object
		h.attributeUnclaimed()
		h.holdReason = h.whyPublisherIsUnreadable()
	}
	h.enforceAccess(covering)
	for i := range h.requests {
		h.complete(&h.requests[i])
	}
	h.explainRefusals()
	for i := range h.requests {
		h.ignored = append(h.ignored, h.requests[i].ignored...)
	}
}

// addRequestsFromLabels adds the requests of claims that are only known from the labels of endpoints, and the overrides in the properties
// of endpoints. missing is an object that should be known but is not.
func (h *host) addRequestsFromLabels(entries []entry) (missing string) {
	for _, e := range entries {
		label := e.ep.Labels[endpoint.ResourceLabelKey]
		if label == "" {
			continue
		}
		i := slices.IndexFunc(h.requests, func(req request) bool { return refIs(&req.claim.Ref, label) })
		if i < 0 {
			ref, ok := claim.ParseRef(label)
			if !ok {
				continue
			}
			req, ok := h.run.requestByRef(ref, h.name)
			if !ok {
				missing = max(missing, label) // the same result for every order of the endpoints
				continue
			}
			i = len(h.requests)
			h.requests = append(h.requests, req)
		}
		if req := &h.requests[i]; len(e.ep.ProviderSpecific) > 0 && req.usesProperties() {
			req.texts.fromProperties(e.ep.ProviderSpecific)
		}
	}
	return missing
}

// sortRequests sorts h.requests and updates h.claims, if requests were added or removed.
func (h *host) sortRequests() {
	if slices.EqualFunc(h.requests, h.claims, func(req request, c *claim.Claim) bool { return req.claim == c }) {
		return
	}
	slices.SortFunc(h.requests, func(a, b request) int { return a.claim.Compare(b.claim.Ref) })
	h.claims = make([]*claim.Claim, len(h.requests))
	for i := range h.requests {
		h.claims[i] = h.requests[i].claim
	}
}

// complete adds everything to a request that the rules need.
func (h *host) complete(req *request) {
	req.awaited = h.run.policy.awaitedGateways(req, h.name)
	req.lastRead = h.run.lastRead(req)
	req.state = h.classify(req)
	h.run.markLostDefaultClass(req, h.run.facts.LastDefaultClass)
	h.run.markUnknownClass(req)
	req.readOverrides(h.run.policy, h.disregarded)
	for _, target := range req.targets {
		if !hasTarget(h.recs, target) {
			req.unreported = append(req.unreported, target)
		}
	}
	h.limitToViewsOfSetIDs(req)
	h.limitToListingViews(req)
	if req.selection == justExcluded {
		req.overrides.whyViewsUnknown = "externalDNSFilters excludes it now, but external-dns has not read that change yet"
	}
}

// completeInactive completes a request that is not in h.requests, because its object has no effect on what is published.
func (h *host) completeInactive(req request) *request {
	req.refused = h.run.grants.mayPublish(req.claim.Namespace, h.name) == no
	h.complete(&req)
	return &req
}

// limitToViewsOfSetIDs limits a request to the views that its set identifiers name. If one of them names no view, there is no limit.
func (h *host) limitToViewsOfSetIDs(req *request) {
	mayHaveSetID := len(req.claim.Annotations) > 0 || len(req.claim.SetIDs) > 0
	if len(h.run.policy.views) == 1 || req.isLabelOnly() || !mayHaveSetID {
		return
	}
	var views []string
	for _, id := range req.claim.SetIDsOf(h.name) {
		view, _ := h.run.splitSetID(h.name, id)
		if view == allViews {
			return
		}
		views = append(views, view)
	}

	if views == nil || h.isSetIDIgnored(req) {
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
func (h *host) isSetIDIgnored(req *request) bool {
	if len(h.reported) == 0 || req.isAbsent() { // external-dns does not report the object at all
		return false
	}
	arePrefixesKnown := len(h.run.policy.filters.AnnotationPrefixes) > 0
	if arePrefixesKnown && (req.state == retention.Outdated || claim.ChangedSetID(h.run.facts.Claims, req.claim.Ref)) {
		return false // external-dns has not read the annotation yet
	}
	return !slices.ContainsFunc(h.reported, func(rc rec) bool { return req.hasSetID(&rc) })
}
