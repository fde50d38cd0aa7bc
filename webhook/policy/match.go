package policy

import (
	"net/netip"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/spokedns/spokedns/internal/pattern"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// certainty is how certain it is that a condition is true, in ascending order. Several conditions together have
// the lowest of their certainties.
type certainty int8

const (
	no      certainty = iota
	earlier           // it is false now, but may have been true before something was removed. That only matters for existing records
	later             // it is false now, but may become true when an awaited Gateway is ready
	maybe             // information is unavailable
	yes
)

// match reports whether the rule applies to a request for the host. If the claim's own targets are unknown, targetCIDRs is compared with
// the targets of the host's records.
func (r *rule) match(req *request, host string, recs []rec) certainty {
	result := r.matchObject(req, host)
	if result == no || len(r.cidrs) == 0 {
		return result
	}
	return min(result, r.matchTargets(req, recs))
}

// matchObject is match without regard to addresses.
func (r *rule) matchObject(req *request, host string) certainty {
	c := req.claim
	isForObjectsOnly := !r.evenWithoutObject && req.isOfConfiguration()
	if isForObjectsOnly || !r.matchesKind(c.Kind) || !r.matchesHost(host) {
		return no
	}
	return min(
		r.matchNamespace(req),
		r.matchIngressClass(req),
		r.matchGateways(req, host),
		r.matchServiceType(req),
		r.matchInternal(req, host),
		r.matchGenerated(req, host),
		matchPairs(r.labels, c.Labels, req),
		matchSelector(r.selectors.labels, c.Labels, req),
		matchPairs(r.annotations, c.Annotations, req),
		matchSelector(r.selectors.annotations, c.Annotations, req),
	)
}

// matchesHost reports whether a host satisfies the rule's fields hosts and wildcard.
func (r *rule) matchesHost(host string) bool {
	if len(r.hosts) > 0 && !pattern.Any(r.hosts, host) {
		return false
	}
	isWildcard := strings.HasPrefix(host, "*.")
	return r.wildcard == nil || *r.wildcard == isWildcard
}

// unlabeledKinds returns the kinds whose endpoints have no label "resource": pods, and the Proxy of Gloo.
func unlabeledKinds() []string { return []string{"pod", "proxy"} }

// matchesKind reports whether the rule applies to a kind. The kind is "" for an endpoint without a label.
func (r *rule) matchesKind(kind string) bool {
	if kind == "" {
		return slices.ContainsFunc(unlabeledKinds(), r.matchesKind)
	}
	return len(r.kinds) == 0 || pattern.Any(r.kinds, kind)
}

func (r *rule) matchServiceType(req *request) certainty {
	switch {
	case len(r.serviceTypes) == 0 || slices.Contains(r.serviceTypes, req.claim.ServiceType):
		return yes
	case req.claim.Kind == "service" && req.claim.ServiceType == "": // a Service whose type is unknown
		return maybe
	}
	return no
}

func (r *rule) matchInternal(req *request, host string) certainty {
	switch {
	case r.internal == nil:
		return yes
	case req.claim.Kind == "service" && req.isUnreadable():
		return maybe
	case *r.internal == req.claim.IsInternalHost(host):
		return yes
	}
	return no
}

// matchGenerated only considers Services and Ingresses. Other kinds can have names from other objects, such as a Gateway.
func (r *rule) matchGenerated(req *request, host string) certainty {
	if r.generated == nil {
		return yes
	}
	showsAllNames := req.claim.Kind == "service" || req.claim.Kind == "ingress"
	switch isGenerated := showsAllNames && req.state == retention.Reported && !req.claim.Requests(host); {
	case showsAllNames && req.isUnreadable():
		return maybe
	case *r.generated == isGenerated:
		return yes
	}
	return no
}

func (r *rule) matchNamespace(req *request) certainty {
	switch {
	case len(r.namespaces) == 0:
		return yes
	case req.missing == namespaceMissing:
		return maybe
	case pattern.Any(r.namespaces, req.claim.Namespace):
		return yes
	}
	return no
}

func (r *rule) matchIngressClass(req *request) certainty {
	class := req.claim.IngressClass
	if len(r.ingressClasses) == 0 {
		return yes
	}
	if class != "" && pattern.Any(r.ingressClasses, class) {
		return yes
	}
	canHaveClass, _ := possibleClasses(req.claim.Kind)
	switch {
	case canHaveClass && req.hasUnknownClassOrGateways():
		return maybe
	case req.missing == defaultClassMissing: // the Ingress has no class, but may have had a default class that is deleted now
		return earlier
	}
	return no
}

// possibleClasses returns which classes an object of this kind can have.
func possibleClasses(kind string) (ingress, gateway bool) {
	switch kind {
	case "httproute", "grpcroute", "tlsroute", "tcproute", "udproute":
		return false, true
	case "ingress", "httpproxy":
		return true, false
	case "gateway", "virtualservice", "ingressroute", "ingressroutetcp", "ingressrouteudp":
		return true, true
	}
	return false, false
}

func matchAnyOf(globs []pattern.Pattern, values []string) bool {
	return slices.ContainsFunc(values, func(v string) bool { return pattern.Any(globs, v) })
}

func matchSelector(selector labels.Selector, have map[string]string, req *request) certainty {
	switch {
	case !selector.Empty() && req.hasUnknownMetadata():
		return maybe
	case selector.Matches(labels.Set(have)):
		return yes
	}
	return no
}

func matchPairs(pairs []pair, have map[string]string, req *request) certainty {
	if len(pairs) > 0 && req.hasUnknownMetadata() {
		return maybe
	}
	if hasPairs(pairs, have) {
		return yes
	}
	return no
}

// hasPairs reports whether have contains the key of every pair, with a matching value.
func hasPairs(pairs []pair, have map[string]string) bool {
	for _, p := range pairs {
		if v, ok := have[p.key]; !ok || !p.value.Match(v) {
			return false
		}
	}
	return true
}

// matchTargets reports whether an address that the claim publishes, or may have caused, is in one of the ranges of targetCIDRs.
// req.targets are the object's own addresses. req.unclaimed are those that external-dns reports and no known object has.
func (r *rule) matchTargets(req *request, recs []rec) certainty {
	if req.hasOnlyOtherRecords() { // such as MX, but no address
		return no
	}
	if !r.hasAddressInRange(req, recs) {
		return r.matchUnseenTargets(req, recs)
	}
	isOutside := func(target string) bool { return !r.inRange([]string{target}) }
	if req.isOfUnreadableKind() && slices.ContainsFunc(req.unclaimed, isOutside) {
		return maybe // the addresses may belong to several objects
	}
	return yes
}

// hasAddressInRange compares the request's addresses with the ranges. If they are unknown, it uses the addresses that external-dns
// reports for the host, provided that these can be the object's current ones.
func (r *rule) hasAddressInRange(req *request, recs []rec) bool {
	if req.targets != nil || len(req.unclaimed) > 0 {
		return r.inRange(req.targets) || r.inRange(req.unclaimed)
	}
	if req.isAbsent() || req.state == retention.Outdated {
		return false // the reported addresses belong to other objects, or to another version of this one
	}
	return slices.ContainsFunc(recs, func(rc rec) bool { return rc.isAddressOrCNAME() && r.inRange(rc.targets) })
}

// matchUnseenTargets is for a request without a known address in the ranges. It reports whether the object may have such an address
// nevertheless (maybe), may have had one (earlier), or may get one from a Gateway (later).
func (r *rule) matchUnseenTargets(req *request, recs []rec) certainty {
	// Some objects never get an address, such as Traefik's routers. If rules publish their hosts anyway, no address is missing.
	needsNoAddress := req.state == retention.WithoutAddress && len(req.claim.WithoutAddress) > 0
	hasAddressByAnnotation := req.overrides.replacesStatus
	switch {
	case needsNoAddress, hasAddressByAnnotation:
		return no
	case req.mayHaveUnreportedTargets(recs):
		return maybe
	case req.state != retention.Reported, req.isUnreadable():
		return earlier // the existing records may come from an address that is not visible now
	}
	mayBeInRange := func(g claim.Gateway) bool { return len(g.Targets) == 0 || r.inRange(g.Targets) }
	return req.matchAwaited(mayBeInRange)
}

func (r *rule) inRange(targets []string) bool {
	for _, t := range targets {
		addr, err := netip.ParseAddr(t)
		if err != nil {
			continue // a host name
		}
		for _, p := range r.cidrs {
			if p.Contains(addr) {
				return true
			}
		}
	}
	return false
}

// refIs compares a reference with a "resource" label, without allocating.
func refIs(r *claim.Ref, label string) bool {
	kind, rest, _ := strings.Cut(label, "/")
	if r.Namespace != "" {
		var ok bool
		rest, ok = strings.CutPrefix(rest, r.Namespace+"/")
		if !ok {
			return false
		}
	}
	return rest == r.Name && strings.EqualFold(kind, r.Kind) // some sources write the kind with capital letters
}
