package policy

import (
	"net/netip"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/spokedns/spokedns/program/pattern"
	"github.com/spokedns/spokedns/webhook/claim"
)

// tri is a boolean that can also be unknown.
type tri int8

const (
	no tri = iota
	maybe
	yes
)

// match reports whether the rule applies to a request for the host. If the claim's own targets are unknown, targetCIDRs is compared with
// the targets of the host's records.
func (r *rule) match(req *request, host string, recs []rec) tri {
	if len(r.cidrs) > 0 && !r.matchTargets(req, recs) {
		return no
	}
	return r.matchObject(req, host)
}

// matchObject is match without regard to addresses.
func (r *rule) matchObject(req *request, host string) tri {
	c := req.claim
	switch {
	case len(r.kinds) > 0 && !pattern.Any(r.kinds, c.Kind),
		len(r.namespaces) > 0 && !pattern.Any(r.namespaces, c.Namespace),
		len(r.hosts) > 0 && !pattern.Any(r.hosts, host),
		r.wildcard != nil && *r.wildcard != strings.HasPrefix(host, "*."):
		return no
	}
	return min(r.matchClass(req, host), r.matchServiceType(req),
		matchPairs(r.labels, c.Labels, req), matchSelector(r.selectors.labels, c.Labels, req),
		matchPairs(r.annotations, c.Annotations, req), matchSelector(r.selectors.annotations, c.Annotations, req))
}

func (r *rule) matchServiceType(req *request) tri {
	switch {
	case len(r.serviceTypes) == 0 || slices.Contains(r.serviceTypes, req.claim.ServiceType):
		return yes
	case req.claim.Kind == "service" && req.claim.ServiceType == "":
		return maybe
	}
	return no
}

// matchClass compares classes and Gateways. One matching Gateway is enough, even if others are unknown: a route can be attached to two
// Gateways of which one cannot be read.
func (r *rule) matchClass(req *request, host string) tri {
	result := yes
	ingress, gateway := classes(req.claim.Kind)
	if len(r.ingress) > 0 {
		switch class := req.claim.IngressClass; {
		case class != "" && pattern.Any(r.ingress, class):
		case req.missing != nothingMissing && ingress:
			result = maybe
		default:
			return no
		}
	}
	if r.selectsGateways() {
		switch {
		case len(r.gateways) == 0 && r.selectors.gatewayLabels.Empty() && matchAnyOf(r.gateway, req.claim.ClassesOf(host)):
		case slices.ContainsFunc(req.claim.GatewaysOf(host), r.matchGateway):
		case req.missing != nothingMissing && gateway:
			result = min(result, maybe)
		default:
			return no
		}
	}
	return result
}

// classes returns which classes an object of this kind can have.
func classes(kind string) (ingress, gateway bool) {
	switch kind {
	case "httproute", "grpcroute", "tlsroute", "tcproute", "udproute":
		return false, true
	case "ingress":
		return true, false
	case "service", "crd", "node":
		return false, false
	}
	return true, true
}

func matchAnyOf(globs []pattern.Pattern, values []string) bool {
	return slices.ContainsFunc(values, func(v string) bool { return pattern.Any(globs, v) })
}

func matchSelector(selector labels.Selector, have map[string]string, req *request) tri {
	switch {
	case !selector.Empty() && req.missing == objectMissing:
		return maybe
	case selector.Matches(labels.Set(have)):
		return yes
	}
	return no
}

func matchPairs(pairs []pair, have map[string]string, req *request) tri {
	if len(pairs) > 0 && req.missing == objectMissing {
		return maybe
	}
	for _, p := range pairs {
		if v, ok := have[p.key]; !ok || !p.value.Match(v) {
			return no
		}
	}
	return yes
}

// matchTargets reports whether an address that the claim publishes, or may have caused, is in one of the ranges.
func (r *rule) matchTargets(req *request, recs []rec) bool {
	if req.addressless {
		return false
	}
	if req.targets != nil || req.absent || len(req.unclaimed) > 0 {
		return r.inRange(req.targets) || r.inRange(req.unclaimed)
	}
	return slices.ContainsFunc(recs, func(rc rec) bool { return rc.address() && r.inRange(rc.targets) })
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
		if rest, ok = strings.CutPrefix(rest, r.Namespace+"/"); !ok {
			return false
		}
	}
	return rest == r.Name && strings.EqualFold(kind, r.Kind) // some sources write the kind with capital letters
}
