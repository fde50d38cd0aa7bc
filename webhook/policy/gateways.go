package policy

import (
	"errors"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/spokedns/spokedns/program/pattern"
	"github.com/spokedns/spokedns/webhook/claim"
)

// ReadsGateways reports whether decisions depend on the Gateways of each object, which watch.Keep.Gateways provides.
func (c Config) ReadsGateways() bool {
	byGateway := func(r Rule) bool {
		return len(r.Match.Gateways)+len(r.Match.GatewayClasses) > 0 || r.Match.GatewayLabelFilter != ""
	}
	return slices.ContainsFunc(c.Views, func(v View) bool { return v.Addresses != nil || slices.ContainsFunc(v.Rules, byGateway) })
}

// gatewayPattern is a compiled element of Match.Gateways.
type gatewayPattern struct{ namespace, name, listener pattern.Pattern }

// parseGatewayPattern parses NAMESPACE/NAME, NAMESPACE/NAME/LISTENER or "*". Upper case is accepted, and converted to lower case.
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
	return p.namespace.Match(g.Namespace) && p.name.Match(g.Name) && (g.Listeners == nil || slices.ContainsFunc(g.Listeners, named))
}

// selectsGateways reports whether the rule matches by Gateway or by its class or labels.
func (r *rule) selectsGateways() bool {
	return len(r.gateways)+len(r.gateway) > 0 || !r.selectors.gatewayLabels.Empty()
}

// matchGateway reports whether a Gateway satisfies the rule's gatewayClasses, gatewayLabelFilter and gateways.
func (r *rule) matchGateway(g claim.Gateway) bool {
	return (len(r.gateway) == 0 || g.Class != "" && pattern.Any(r.gateway, g.Class)) &&
		r.selectors.gatewayLabels.Matches(labels.Set(g.Labels)) &&
		(len(r.gateways) == 0 || slices.ContainsFunc(r.gateways, func(p gatewayPattern) bool { return p.match(g) }))
}

// selects reports whether the outcome may publish the addresses of a Gateway.
func (o *outcome) selects(g claim.Gateway) bool {
	return o.byGateway == nil || o.byGateway.matchGateway(g)
}

// targetsOf returns the request's targets that the outcome may publish. If the outcome's rule matches by Gateway, these are only the
// addresses of the matching Gateways.
func (o *outcome) targetsOf(req *request, host string) []string {
	gateways := req.claim.GatewaysOf(host)
	if o.byGateway == nil || req.annotated || len(gateways) < 2 {
		return req.targets
	}
	return slices.DeleteFunc(slices.Clone(req.targets), func(target string) bool {
		return !slices.ContainsFunc(gateways, func(g claim.Gateway) bool { return slices.Contains(g.Targets, target) && o.selects(g) })
	})
}

// targetsOf returns the targets of request i that its rule may publish.
func (r *run) targetsOf(i int) []string { return r.outcomesOf(i)[0].targetsOf(&r.requests[i], r.name) }

// narrowed reports whether the rule of request i matches only some of the object's Gateways, so that external-dns may report addresses that
// must not be published. This is also assumed if external-dns reports an unknown address beside the object's known addresses: external-dns
// may have read a new Gateway before the webhook did.
func (r *run) narrowed(i int) bool {
	req := &r.requests[i]
	reported := func(target string) bool { return hasTarget(r.recs, target) }
	return r.outcomesOf(i)[0].byGateway != nil &&
		(len(r.targetsOf(i)) < len(req.targets) || len(req.unclaimed) > 0 && slices.ContainsFunc(req.targets, reported))
}

// awaitedGateway returns a message if the view has to wait for a Gateway before it can publish a request, and "" otherwise. The request
// then has addresses only from other Gateways, because the Gateway that the view would publish has no address or does not serve the host.
// The view waits for a Gateway to serve the host only if the name is already published, because a Gateway can reject a route permanently.
func (v *view) awaitedGateway(req *request, host string, o *outcome, published bool) (why string) {
	unusable := o.action == Keep && !req.annotated && !v.addresses.allowsAny(o.targetsOf(req, host))
	dropped := o.action == Drop
	if o.action == Rewrite {
		static := slices.Concat(o.answer.v4, o.answer.v6)
		dropped = len(static) > 0 && !v.addresses.allowsAny(static)
	}
	if len(req.targets) == 0 || !unusable && !dropped {
		return ""
	}
	serving := req.claim.GatewaysOf(host)
	for _, g := range serving {
		if unusable && len(g.Targets) == 0 && o.selects(g) {
			return "its Gateway " + g.Namespace + "/" + g.Name + " has no address now"
		}
	}
	for _, parent := range req.claim.Parents {
		if published && parent.Name != "" && !isAmong(parent, serving) && v.publishesThrough(parent, *req, host) {
			return "its Gateway " + parent.Namespace + "/" + parent.Name + " does not exist, or does not accept it now"
		}
	}
	return ""
}

// publishesThrough reports whether the rules would publish a request if one more Gateway served it.
func (v *view) publishesThrough(g claim.Gateway, req request, host string) bool {
	c := *req.claim
	c.Gateways, c.GatewayClasses = append(slices.Clip(c.GatewaysOf(host)), g), append(slices.Clip(c.ClassesOf(host)), g.Class)
	c.HostGateways, c.HostClasses, req.claim = nil, nil, &c
	return slices.ContainsFunc(v.possible(&req, host, nil, nil), func(o outcome) bool { return o.action != Drop && o.selects(g) })
}

// withAwaitedGateways returns the claim by which rules decide about a host that no Gateway serves. If some of the route's Gateways do not
// accept it, only those can serve the host later, so the claim has no others.
func withAwaitedGateways(c *claim.Claim) *claim.Claim {
	awaited := *c
	awaited.Gateways, awaited.GatewayClasses = nil, nil
	for _, parent := range c.Parents {
		if !isAmong(parent, c.Gateways) {
			awaited.GatewayClasses = append(awaited.GatewayClasses, parent.Class)
		}
	}
	if len(c.Gateways) == 0 || awaited.GatewayClasses == nil {
		return c
	}
	return &awaited
}

// isAmong reports whether a route's reference to a Gateway, or to one of its listeners, names one of these Gateways.
func isAmong(parent claim.Gateway, gateways []claim.Gateway) bool {
	return slices.ContainsFunc(gateways, func(g claim.Gateway) bool {
		return g.Namespace == parent.Namespace && g.Name == parent.Name &&
			(parent.Listeners == nil || slices.Contains(g.Listeners, parent.Listeners[0]))
	})
}
