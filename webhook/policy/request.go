package policy

import (
	"slices"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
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
	unreported    []string         // its targets that external-dns does not report
	awaited       []awaitedGateway // its Gateways that give it no address now
	missing       missingInfo
	missingReason string // why information is missing
	hasLostClass  bool   // the process has seen the deletion of the object's default class

	ttl       endpoint.TTL   // the value of the claim's annotation ttl; 0: none
	texts     overrideTexts  // the overrides as they are written in annotations or properties
	overrides overrideValues // the parsed overrides
	ignored   []string       // messages about its ignored annotations and classes

	yields       bool   // the object only implies the name; see run.yields
	refused      bool   // the claim is not allowed to use the name
	losesRecords bool   // it is refused, and its existing records do not stay: it has given way to the owner
	isGuest      bool   // it only has records such as MX beside the addresses of another namespace
	whyUncertain string // why it is unknown whether the claim is allowed to use the name
}

// selection is what externalDNSFilters says about an object.
type selection int8

const (
	selected     selection = iota // the filters select it, or external-dns evidently has other filters
	notSelected                   // the filters exclude it
	justExcluded                  // the filters have only just begun to exclude it, and external-dns still reports it
)

// missingInfo is which information about an object is unavailable. From classMissing on, each value includes the earlier ones.
type missingInfo int8

const (
	nothingMissing      missingInfo = iota
	clusterUnread                   // like kindUnwatched, but without Kubernetes; classes do not match, so that --custom-ip works
	kindUnwatched                   // only the object's name is known, and that is no failure
	defaultClassMissing             // the Ingress has no class, and a default class may have been deleted before the webhook started
	classMissing                    // the object is known, but not its class or its Gateways
	objectMissing                   // only the object's name is known
	namespaceMissing                // only the object's kind is known
)

// mayOwnName reports whether the request is an object's, and is not refused yet. The configuration needs no grant, and owns no name.
func (req *request) mayOwnName() bool { return !req.refused && !req.yields && !req.isOfConfiguration() }

// hasUnknownClassOrGateways reports whether the object may have any class, or further Gateways.
func (req *request) hasUnknownClassOrGateways() bool {
	return req.missing >= classMissing || req.missing == kindUnwatched
}

// hasUnknownMetadata reports whether the object may have any labels and annotations.
func (req *request) hasUnknownMetadata() bool { return req.isLabelOnly() && !req.isOfConfiguration() }

// isLabelOnly reports whether the claim is only known from the label of an endpoint, or from an ownership record.
func (req *request) isLabelOnly() bool {
	return req.missing == clusterUnread || req.missing == kindUnwatched || req.missing >= objectMissing
}

// isUnreadable reports whether the claim's targets are unknown, because the webhook cannot read its object or its Gateways now.
func (req *request) isUnreadable() bool {
	isKindExcluded := req.missingReason == claim.NotWanted // by kubernetes.kinds
	return req.missing >= classMissing && req.targets == nil && !isKindExcluded
}

// usesProperties reports whether the claim's overrides are read from the properties of its endpoints. This applies to DNSEndpoints, which
// have properties in their spec, and to unwatched objects, whose annotations are unknown. For all other objects, the annotations are used,
// because merged endpoints only have the properties of one claim.
func (req *request) usesProperties() bool {
	return req.isLabelOnly() || req.claim.Kind == "crd"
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
	req := request{claim: c, yields: r.yields(c, host)}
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
		return request{claim: &claim.Claim{Ref: ref}, missing: clusterUnread}, true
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
