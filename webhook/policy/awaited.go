package policy

import (
	"cmp"
	"slices"

	"github.com/spokedns/spokedns/webhook/claim"
)

// awaitedGateway is a Gateway that an object names, and that gives it no address for the host now.
type awaitedGateway struct {
	claim.Gateway
	// certainty is the result of a rule that matches this Gateway. It is one of two constants, in the order no < earlier < later:
	//   - earlier: the Gateway may have served the host in the past, which only matters for existing records.
	//   - later: the Gateway is expected to serve the host.
	certainty certainty
	problem   string // the end of a message, such as "does not exist"
}

// awaitedGateways returns the Gateways that may change the result for a request when they exist, accept it, or get an address.
func (p *Policy) awaitedGateways(req *request, host string) (awaited []awaitedGateway) {
	serving := servingGateways(req.claim, host)
	hasAddressOfAnotherGateway := req.targets != nil && len(req.claim.Gateways) > 1
	for _, g := range serving {
		if len(g.Targets) == 0 && hasAddressOfAnotherGateway {
			awaited = append(awaited, awaitedGateway{g, later, "has no address now"})
		}
	}

	// The parents are the Gateways that the object names, whether or not they serve it.
	for _, parent := range req.claim.Parents {
		if isAmong(parent, serving) {
			awaited = p.appendAwaitedListeners(awaited, parent, host)
		} else {
			awaited = append(awaited, awaitedParent(parent, req.claim.Kind, host))
		}
	}
	return awaited
}

// appendAwaitedListeners handles a Gateway that serves the host, but maybe not on all listeners. It appends one entry for the listeners
// that are missing, and one for those that have not accepted the route. Each entry has only these listeners, for rules to match.
func (p *Policy) appendAwaitedListeners(awaited []awaitedGateway, parent claim.Gateway, host string) []awaitedGateway {
	limitedTo := func(listeners []string) claim.Gateway {
		limited := parent
		limited.Listeners = listeners
		return limited
	}
	if missing := p.missingListeners(parent); missing != nil {
		awaited = append(awaited, awaitedGateway{limitedTo(missing), earlier, "has no listener " + missing[0] + " now"})
	}
	if unaccepted := parent.Unaccepted[host]; unaccepted != nil {
		awaited = append(awaited, awaitedGateway{limitedTo(unaccepted), later, "does not accept it on the listener " + unaccepted[0] + " now"})
	}
	return awaited
}

// awaitedParent describes a Gateway that an object of this kind names, and that does not serve the host.
func awaitedParent(parent claim.Gateway, kind, host string) awaitedGateway {
	if parent.Missing {
		// Missing makes rules assume that the Gateway has any class and labels that they require. The parent of a VirtualService is a Gateway
		// of Istio, which is only matched by its name, so that assumption is turned off.
		if kind == "virtualservice" {
			parent.Missing = false
		}
		return awaitedGateway{parent, later, "does not exist"}
	}
	hasListenerForHost := slices.Contains(parent.Hosts, host)
	if hasListenerForHost {
		return awaitedGateway{parent, later, "does not accept it now"}
	}
	// No listener is expected to appear: many routes name two Gateways, and let their listeners choose the hosts.
	return awaitedGateway{parent, earlier, "has no listener for it now"}
}

// missingListeners returns the listeners that rules name, and that a Gateway does not have now: "https" if a rule matches infra/edge/https,
// and that listener was removed. This only concerns a route that refers to the whole Gateway, because it would use such a listener, too.
func (p *Policy) missingListeners(parent claim.Gateway) (names []string) {
	refersToAllListeners := parent.Listeners == nil
	areListenersKnown := parent.AllListeners != nil
	if !refersToAllListeners || !areListenersKnown {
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
// On both sides, nil Listeners stand for any listener.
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

// awaitedReason describes an awaited Gateway, preferably one that is expected to serve the host. It returns "" if there is none.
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
