package policy

import (
	"errors"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/program/pattern"
	"github.com/spokedns/spokedns/webhook/claim"
)

// ReadsGateways reports whether decisions depend on the Gateways of each object, which watch.Keep.Gateways provides.
func (c Config) ReadsGateways() bool {
	byGateway := func(r Rule) bool { return len(r.Match.Gateways)+len(r.Match.GatewayClasses) > 0 }
	return slices.ContainsFunc(c.Views, func(v View) bool { return v.Addresses != nil || slices.ContainsFunc(v.Rules, byGateway) })
}

// gatewayPattern is a compiled element of Match.Gateways.
type gatewayPattern struct{ namespace, name, listener pattern.Pattern }

// parseGatewayPattern parses NAMESPACE/NAME, NAMESPACE/NAME/LISTENER or "*". Upper case is accepted, because such names have none.
func parseGatewayPattern(text string) (gatewayPattern, error) {
	parts := strings.Split(strings.ToLower(strings.TrimSpace(text)), "/")
	invalid := func(part string) bool { return part == "" || strings.Trim(part, hostBytes+".*") != "" }
	switch {
	case len(parts) > 3 || slices.ContainsFunc(parts, invalid):
		return gatewayPattern{}, errors.New("must be one Gateway, as NAMESPACE/NAME or NAMESPACE/NAME/LISTENER; * matches any characters")
	case len(parts) == 1 && parts[0] != "*":
		return gatewayPattern{}, errors.New("must be NAMESPACE/" + parts[0] + ", or */" + parts[0] + " for all namespaces")
	}
	parts = append(parts, "*", "*")
	return gatewayPattern{pattern.Parse(parts[0]), pattern.Parse(parts[1]), pattern.Parse(parts[2])}, nil
}

func (p gatewayPattern) match(g claim.Gateway) bool {
	named := func(listener string) bool { return p.listener.Match(strings.ToLower(listener)) }
	return p.namespace.Match(g.Namespace) && p.name.Match(g.Name) && (p.listener.Everything() || slices.ContainsFunc(g.Listeners, named))
}

// selectsGateways reports whether the rule matches by Gateway or by its class.
func (r *rule) selectsGateways() bool { return len(r.gateways)+len(r.gateway) > 0 }

// matchGateway reports whether a Gateway has one of the rule's classes, and is one of its Gateways.
func (r *rule) matchGateway(g claim.Gateway) bool {
	return (len(r.gateway) == 0 || g.Class != "" && pattern.Any(r.gateway, g.Class)) &&
		(len(r.gateways) == 0 || slices.ContainsFunc(r.gateways, func(p gatewayPattern) bool { return p.match(g) }))
}

// selects reports whether the outcome may publish the addresses of a Gateway.
func (o *outcome) selects(g claim.Gateway) bool {
	return o.byGateway == nil || o.byGateway.matchGateway(g)
}

// targetsOf returns those of a request's own targets that the outcome may publish: if its rule matches by Gateway, only those of the
// matching Gateways.
func (o *outcome) targetsOf(req *request, host string) []string {
	gateways := req.claim.GatewaysOf(host)
	if o.byGateway == nil || req.annotated || len(gateways) < 2 {
		return req.targets
	}
	return slices.DeleteFunc(slices.Clone(req.targets), func(target string) bool {
		return !slices.ContainsFunc(gateways, func(g claim.Gateway) bool { return slices.Contains(g.Targets, target) && o.selects(g) })
	})
}

// targetsOf returns those of the own targets of request i that its rule may publish.
func (r *run) targetsOf(i int) []string { return r.outcomesOf(i)[0].targetsOf(&r.requests[i], r.name) }

// narrowed reports whether request i has the address of a Gateway that its rule does not match.
func (r *run) narrowed(i int) bool { return len(r.targetsOf(i)) < len(r.requests[i].targets) }

// awaitedGateway returns a Gateway without an address, if an outcome keeps the addresses of a request, and the view can publish none of
// those that its other Gateways have. Otherwise it returns "".
func (v *view) awaitedGateway(req *request, host string, o *outcome) string {
	if o.action != Keep || req.annotated || len(req.targets) == 0 || v.addresses.allowsAny(o.targetsOf(req, host)) {
		return ""
	}
	for _, g := range req.claim.GatewaysOf(host) {
		if len(g.Targets) == 0 && o.selects(g) {
			return g.Namespace + "/" + g.Name
		}
	}
	return ""
}
