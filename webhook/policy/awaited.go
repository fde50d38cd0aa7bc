package policy

import (
	"cmp"
	"slices"

	"github.com/spokedns/spokedns/webhook/claim"
)

// awaitedGateway is a Gateway that an object names, and that gives it no address for the host now.
type awaitedGateway struct {
	claim.Gateway
	certainty certainty // the result of a rule that matches this Gateway: earlier or later
	problem   string    // the end of a message, such as "does not exist"
}

// awaitedGateways returns the Gateways that may change the result for a request when they exist, accept it, or get an address.
func (p *Policy) awaitedGateways(req *request, host string) (awaited []awaitedGateway) {
	serving := servingGateways(req.claim, host)
	for _, g := range serving {
		if len(g.Targets) == 0 && req.targets != nil && len(req.claim.Gateways) > 1 {
			awaited = append(awaited, awaitedGateway{g, later, "has no address now"})
		}
	}

	for _, parent := range req.claim.Parents {
		switch {
		case isAmong(parent, serving):
			parent.Listeners = p.missingListeners(parent)
			if parent.Listeners != nil {
				awaited = append(awaited, awaitedGateway{parent, earlier, "has no listener " + parent.Listeners[0] + " now"})
			}
			parent.Listeners = parent.Unaccepted[host]
			if parent.Listeners != nil {
				awaited = append(awaited, awaitedGateway{parent, later, "does not accept it on the listener " + parent.Listeners[0] + " now"})
			}
		case parent.Missing:
			parent.Missing = req.claim.Kind != "virtualservice" // rules match a Gateway of Istio only by its name, which is known
			awaited = append(awaited, awaitedGateway{parent, later, "does not exist"})
		case slices.Contains(parent.Hosts, host):
			awaited = append(awaited, awaitedGateway{parent, later, "does not accept it now"})
		default: // many routes name two Gateways, and let their listeners choose the hosts
			awaited = append(awaited, awaitedGateway{parent, earlier, "has no listener for it now"})
		}
	}
	return awaited
}

// missingListeners returns the listeners that rules name, and that a Gateway does not have now, if a route refers to all its listeners.
func (p *Policy) missingListeners(parent claim.Gateway) (names []string) {
	if parent.Listeners != nil || parent.AllListeners == nil {
		return nil
	}
	for _, pattern := range p.gatewaysInRules {
		if pattern.matchName(parent) && !pattern.matchListeners(parent.AllListeners) {
			names = append(names, pattern.listenerText)
		}
	}
	return names
}

// servingGateways returns the Gateways that serve a host of a claim now.
func servingGateways(c *claim.Claim, host string) []claim.Gateway {
	if isUnserved(c, host) {
		return nil
	}
	return c.GatewaysOf(host)
}

// isAmong reports whether a route's reference to a Gateway, or to one of its listeners, names one of these Gateways.
func isAmong(parent claim.Gateway, gateways []claim.Gateway) bool {
	isNamed := func(listener string) bool {
		return parent.Listeners == nil || slices.Contains(parent.Listeners, listener)
	}
	return slices.ContainsFunc(gateways, func(g claim.Gateway) bool {
		hasListener := g.Listeners == nil || slices.ContainsFunc(g.Listeners, isNamed)
		return g.Namespace == parent.Namespace && g.Name == parent.Name && hasListener
	})
}

// awaitsGateway reports whether one of the object's Gateways is expected to serve the host, or to get an address.
func (req *request) awaitsGateway() bool {
	return slices.ContainsFunc(req.awaited, func(g awaitedGateway) bool { return g.certainty == later })
}

// awaitedReason names the Gateway that the object most certainly waits for, or returns "".
func (req *request) awaitedReason() string {
	if len(req.awaited) == 0 {
		return ""
	}
	g := slices.MaxFunc(req.awaited, func(a, b awaitedGateway) int { return cmp.Compare(a.certainty, b.certainty) })
	if g.Name == "" { // the Gateway of a missing ListenerSet is unknown
		return "one of its ListenerSets " + g.problem
	}
	return "its Gateway " + g.Namespace + "/" + g.Name + " " + g.problem
}

// matchAwaited returns the highest certainty of the awaited Gateways that match.
func (req *request) matchAwaited(matches func(claim.Gateway) bool) certainty {
	result := no
	for _, g := range req.awaited {
		if matches(g.Gateway) {
			result = max(result, g.certainty)
		}
	}
	return result
}
