package policy

import (
	"cmp"
	"slices"
	"strconv"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/internal/spelling"
)

// request is a claim that requests one host name.
type request struct {
	claim         *claim.Claim
	targets       []string // the claim's own targets; nil if they are unknown
	annotated     bool     // targets were set by an annotation, and statusTargets are those of the object's status
	statusTargets []string
	unclaimed     []string     // addresses in the host's records of its kind that no claim has
	ttl           endpoint.TTL // of the claim's annotation; 0: none
	labelOnly     bool         // the claim is only known from the label of an endpoint
	// addressless means that the claim only requests records without addresses, such as MX.
	addressless bool
	// withoutAddress means that this claim has no address for the host, but another one has. It does not affect the address.
	withoutAddress bool
	// unreported means that external-dns would report the claim if it had an address for the host, and that rules may include such claims.
	unreported bool
	// absent means that none of the addresses that external-dns reports is the claim's: it has none, or external-dns omits it.
	absent        bool
	lost          bool     // the object waits for an address, and the current view has published the name
	published     []string // the values that are published for the object in the current view, if lost is set
	deselected    bool     // the filters have only just begun to exclude the object, and external-dns still reports it
	bySetID       bool     // its set identifiers limit it to some views
	placeholder   bool     // the object has no address, so run.withoutAddress gives it a record in the current view
	missing       missingInfo
	missingReason string // why information is missing
	texts         overrideTexts
	overrides     overrideValues

	refused    bool   // the claim is not allowed to use the name
	superseded bool   // another claim is preferred in the current view
	uncertain  string // why it is unknown whether the claim is allowed to use the name
}

// missingInfo is which information about an object is unavailable.
type missingInfo int8

const (
	nothingMissing missingInfo = iota
	classMissing               // the object is known, but not its class
	objectMissing              // only the object's name is known
)

// isUnreadable reports whether the claim's targets are unknown, because the webhook cannot read its object or its Gateways now.
func (req *request) isUnreadable() bool {
	return req.missing != nothingMissing && req.targets == nil && req.missingReason != claim.NotWanted
}

// byProperty reports whether the claim's overrides are read from the properties of its endpoints. This applies to DNSEndpoints, which have
// properties in their spec, and to unwatched objects, whose annotations are unknown. For all other objects, the annotations are used,
// because merged endpoints only have the properties of one claim.
func (req *request) byProperty() bool {
	return req.labelOnly || req.claim.Kind == "crd"
}

// gatherRequests sets r.requests to the requests of all claims that count for the host, sorted, and returns the claims. missing is why the
// host must be held instead: an object should be known but is not, or external-dns has read another state of it.
func (r *run) gatherRequests(host string, group []entry) (claims []*claim.Claim, missing string) {
	r.requests, r.ignored, r.refused = r.requests[:0], nil, nil
	if r.facts.Claims != nil {
		claims = withoutWildcards(r.facts.Claims.ByHost(host), host)
		for _, c := range claims {
			r.requests = append(r.requests, knownRequest(c, host))
		}
	}
	unknown := r.followLabels(host, group)
	missing = r.outdated(host)
	if r.removeFiltered(host); len(r.requests) == 0 && unknown != "" {
		return nil, unknown + " does not exist, or has not been read yet"
	}
	if missing = cmp.Or(missing, r.unreadablePublisher(host)); missing != "" {
		r.requests = r.requests[:0]
		return claims, missing
	}
	if len(r.requests) == 0 && len(group) > 0 || r.hasAnonymousAddress() {
		r.requests = append(r.requests, anonymous(group))
	}
	if !slices.EqualFunc(r.requests, claims, func(req request, c *claim.Claim) bool { return req.claim == c }) {
		slices.SortFunc(r.requests, func(a, b request) int { return a.claim.Compare(b.claim.Ref) })
		claims = make([]*claim.Claim, len(r.requests))
		for i := range r.requests {
			claims[i] = r.requests[i].claim
		}
	}
	r.attribute(host)
	r.checkAccess(host)
	r.markWithoutAddress(group)
	for i := range r.requests {
		req := &r.requests[i]
		req.unreported = r.policy.includesWithoutAddress && req.claim.LacksAddress(host) && canHaveAddress(host)
		r.checkClass(req)
		r.readOverrides(req)
		r.limitToViewsOfSetIDs(req, host)
		if req.deselected {
			req.overrides.noView = "externalDNSFilters excludes it now, but external-dns has not read that change yet"
		}
	}
	return claims, ""
}

// limitToViewsOfSetIDs keeps a request out of all other views if each of its set identifiers names a view.
func (r *run) limitToViewsOfSetIDs(req *request, host string) {
	if len(r.policy.views) == 1 || req.labelOnly || len(req.claim.Annotations)+len(req.claim.SetIDs) == 0 {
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
	if !req.absent && !slices.ContainsFunc(r.found, func(rc rec) bool { return req.hasSetID(&rc) }) && len(r.found) > 0 {
		return // the annotation set-identifier has a prefix that external-dns does not read
	}
	if views != nil && req.overrides.views != nil {
		views = slices.DeleteFunc(views, func(view string) bool { return !slices.Contains(req.overrides.views, view) })
	}
	if views != nil {
		req.overrides.views, req.bySetID = views, true
	}
}

// checkClass checks whether the class of an Ingress exists in the cluster. Traefik and Contour need no IngressClass for their own kinds.
func (r *run) checkClass(req *request) {
	class, known, inRules := req.claim.IngressClass, r.facts.IngressClasses, r.policy.classesInRules
	hadDefault := class == "" && req.claim.HasDefaultClass && req.missing == nothingMissing
	if last := r.facts.LastDefaultClass; last != "" && hadDefault && r.policy.knownClasses {
		req.missing = classMissing
		req.missingReason = "the default IngressClass " + strconv.Quote(last) + " was deleted: create it again, or give the Ingress a class"
	}
	if class == "" || req.claim.Kind != "ingress" || slices.Contains(known, class) || slices.Contains(inRules, class) {
		return
	}
	meant, cached := r.suggestions[class]
	if !cached {
		meant = spelling.Nearest(class, slices.Concat(known, inRules))
		r.suggestions[class] = meant
	}
	if len(known) == 0 && meant == "" && (known != nil || !r.policy.knownClasses) {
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
		req.missing, req.missingReason = classMissing, "class "+strconv.Quote(class)+": "+why
		return
	}
	r.ignore(req, "class", class, why)
}

// markWithoutAddress sets request.withoutAddress for the claims that have no address while another claim has an address. A claim that is
// only known from a label has no address if no address record comes from its kind, because external-dns only merges endpoints of one kind.
func (r *run) markWithoutAddress(group []entry) {
	if len(r.requests) < 2 {
		return
	}
	anyAddress := false
	for i := range r.requests {
		req := &r.requests[i]
		if req.refused {
			continue
		}
		req.withoutAddress = req.addressless || req.labelOnly && !slices.ContainsFunc(group, func(e entry) bool {
			return rank(e.ep.RecordType) < rankOther && req.claim.MergedWith(kindOf(e.ep.Labels[endpoint.ResourceLabelKey]))
		})
		anyAddress = anyAddress || !req.withoutAddress
	}
	for i := range r.requests {
		r.requests[i].withoutAddress = r.requests[i].withoutAddress && anyAddress
	}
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
				missing = max(missing, label)
				continue
			}
			i = len(r.requests)
			r.requests = append(r.requests, req)
		}
		if req := &r.requests[i]; len(e.ep.ProviderSpecific) > 0 && req.byProperty() {
			req.texts.fromProperties(e.ep.ProviderSpecific)
		}
	}
	return missing
}

// anonymous returns the request for endpoints without a label.
func anonymous(group []entry) request {
	req := request{claim: &claim.Claim{}, labelOnly: true}
	for _, e := range group {
		if _, labelled := claim.ParseRef(e.ep.Labels[endpoint.ResourceLabelKey]); !labelled {
			req.texts.fromProperties(e.ep.ProviderSpecific)
		}
	}
	return req
}

// withoutWildcards removes the claims that only match the host with a wildcard, because the wildcard is a separate record.
func withoutWildcards(claims []*claim.Claim, host string) []*claim.Claim {
	covers := func(c *claim.Claim) bool { return !c.Names(host) }
	if !slices.ContainsFunc(claims, covers) {
		return claims
	}
	return slices.DeleteFunc(slices.Clone(claims), covers)
}

// knownRequest returns the request of a known claim.
func knownRequest(c *claim.Claim, host string) request {
	req := request{claim: c, addressless: c.OnlyBeside(host)}
	if own := c.TargetsOf(host); len(own) > 0 {
		req.targets = own
	}
	for name, value := range c.HostProperties[host] {
		req.texts.property(name, value)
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
		return request{claim: &claim.Claim{Ref: ref}, labelOnly: true}, true
	}
	if c := r.facts.Claims.ByRef(ref); c != nil {
		return knownRequest(c, host), true
	}
	watched, why := r.facts.Claims.Watched(ref.Kind)
	switch {
	case watched:
		return request{}, false
	case why != "":
		return request{claim: &claim.Claim{Ref: ref}, labelOnly: true, missing: objectMissing, missingReason: why}, true
	}
	return request{claim: &claim.Claim{Ref: ref}, labelOnly: true}, true
}
