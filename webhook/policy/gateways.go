package policy

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/spokedns/spokedns/internal/pattern"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/policy/recordvalue"
)

// ReadsGateways reports whether decisions depend on the Gateways of each object, which watch.Keep.Gateways provides.
func (c Config) ReadsGateways() bool {
	byGateway := func(r Rule) bool {
		return len(r.Match.Gateways)+len(r.Match.GatewayClasses)+len(r.Match.TargetCIDRs) > 0 || r.Match.GatewayLabelFilter != ""
	}
	return slices.ContainsFunc(slices.Collect(maps.Keys(c.Targets)), c.Targets.UsesOwn) || slices.ContainsFunc(c.Views, func(v View) bool {
		return v.Addresses != nil || v.HasDefaultAddresses || slices.ContainsFunc(v.Rules, byGateway)
	})
}

// gatewayPattern is a compiled element of Match.Gateways.
type gatewayPattern struct {
	namespace, name, listener pattern.Pattern
	listenerText              string // the listener pattern as text
}

// parseGatewayPattern parses NAMESPACE/NAME, NAMESPACE/NAME/LISTENER or "*". Upper case is accepted, and converted to lower case.
func parseGatewayPattern(text string) (gatewayPattern, error) {
	parts := strings.Split(strings.ToLower(strings.TrimSpace(text)), "/")
	invalid := func(part string) bool { return part == "" || !recordvalue.ConsistsOf(part, recordvalue.HostBytes+".*") }
	switch {
	case len(parts) > 3 || slices.ContainsFunc(parts, invalid):
		return gatewayPattern{}, errors.New("must be one Gateway, as NAMESPACE/NAME or NAMESPACE/NAME/LISTENER; * matches any characters")
	case len(parts) == 1 && parts[0] != "*":
		return gatewayPattern{}, errors.New("must be NAMESPACE/" + parts[0] + ", or */" + parts[0] + " for all namespaces")
	}
	parts = append(parts, "*", "*") // an omitted name or listener matches all
	namespace, name, listener := parts[0], parts[1], parts[2]
	return gatewayPattern{
		namespace:    pattern.Parse(namespace),
		name:         pattern.Parse(name),
		listener:     pattern.Parse(listener),
		listenerText: listener,
	}, nil
}

func (p gatewayPattern) match(g claim.Gateway) bool {
	if !p.matchName(g) {
		return false
	}
	return g.Listeners == nil || p.matchListeners(g.Listeners)
}

func (p gatewayPattern) matchName(g claim.Gateway) bool {
	return p.namespace.Match(g.Namespace) && p.name.Match(g.Name)
}

func (p gatewayPattern) matchListeners(names []string) bool {
	return p.listener.Everything() || slices.ContainsFunc(names, func(name string) bool { return p.listener.Match(strings.ToLower(name)) })
}

// selectsGateways reports whether the rule matches by Gateway or by its class or labels.
func (r *rule) selectsGateways() bool {
	return len(r.gateways)+len(r.gatewayClasses) > 0 || !r.selectors.gatewayLabels.Empty()
}

// matchGateways returns how certain it is that one of a request's Gateways matches the rule. One matching Gateway is enough, even if others
// are unknown.
func (r *rule) matchGateways(req *request, host string) certainty {
	if !r.selectsGateways() {
		return yes
	}
	c := req.claim
	if slices.ContainsFunc(servingGateways(c, host), r.matchGateway) {
		return yes
	}

	// The parents are the Gateways that a route names in its spec, whether or not they serve it.
	areParentsKnown := len(c.Parents) > 0
	onlyByClass := len(r.gateways) == 0 && r.selectors.gatewayLabels.Empty()
	if !areParentsKnown && onlyByClass && matchAnyOf(r.gatewayClasses, c.ClassesOf(host)) {
		return yes // a claim that does not list its Gateways still has their classes
	}
	if r.action == Drop && r.matchesEvery(c.Parents) { // the spec is enough to exclude a route, but not to publish it
		return yes
	}

	// No Gateway is known to match now. One that cannot be read may match, or one that does not serve the host at the moment.
	_, canHaveGateways := possibleClasses(c.Kind)
	mayNameMatchingGateway := !areParentsKnown || slices.ContainsFunc(c.Parents, r.matchGateway)
	if canHaveGateways && req.hasUnknownClassOrGateways() && mayNameMatchingGateway {
		return maybe
	}
	return req.matchAwaited(r.matchGateway)
}

// matchGateway reports whether a Gateway satisfies the rule's gatewayClasses, gatewayLabelFilter and gateways. What is unknown about a
// missing Gateway satisfies them.
func (r *rule) matchGateway(g claim.Gateway) bool {
	byName := len(r.gateways) == 0 || slices.ContainsFunc(r.gateways, func(p gatewayPattern) bool { return p.match(g) })
	if g.Missing {
		return byName || g.Name == ""
	}
	hasClass := g.Class != "" && pattern.Any(r.gatewayClasses, g.Class)
	byClass := len(r.gatewayClasses) == 0 || hasClass
	return byName && byClass && r.selectors.gatewayLabels.Matches(labels.Set(g.Labels))
}

// matchesEvery reports whether the rule matches a route, whichever of its parents accepts it.
func (r *rule) matchesEvery(parents []claim.Gateway) bool {
	onlyByName := len(r.gatewayClasses) == 0 && r.selectors.gatewayLabels.Empty()
	for _, g := range parents {
		// matchGateway assumes that the unknown class and labels of a missing Gateway match. Here the match must be certain.
		isDecidedByName := onlyByName && g.Name != ""
		if g.Missing && !isDecidedByName {
			return false
		}
		if len(g.Listeners) != 1 { // it is unknown which listener would serve the host
			g.Listeners = []string{} // unlike nil, this only matches a pattern for all listeners
		}
		if !r.matchGateway(g) {
			return false
		}
	}
	return len(parents) > 0
}

// selects reports whether the outcome may publish the addresses of a Gateway. byGateway is the outcome's rule if that rule matches by
// Gateway, and otherwise nil.
func (o *outcome) selects(g claim.Gateway) bool {
	return o.byGateway == nil || o.byGateway.matchGateway(g)
}

// targetsOf returns the request's targets that the outcome may publish. If the outcome's rule matches by Gateway, these are only the
// addresses of the matching Gateways.
func (o *outcome) targetsOf(req *requestInView) []string {
	gateways := req.claim.GatewaysOf(req.host.name)
	if o.byGateway == nil || req.overrides.replacesStatus || len(gateways) < 2 {
		return req.targets
	}
	return slices.DeleteFunc(slices.Clone(req.targets), func(target string) bool {
		providesTarget := func(g claim.Gateway) bool { return slices.Contains(g.Targets, target) && o.selects(g) }
		return !slices.ContainsFunc(gateways, providesTarget)
	})
}

// selectedTargets returns the targets of the request that the first of its possible outcomes may publish.
func (req *requestInView) selectedTargets() []string { return req.outcomes[0].targetsOf(req) }

// isNarrowed reports whether the request's rule matches only some of the object's Gateways, so that external-dns may report addresses that
// must not be published. This is also assumed if external-dns reports an unknown address beside the object's known addresses: external-dns
// may have read a new Gateway before the webhook did.
func (req *requestInView) isNarrowed() bool {
	if req.outcomes[0].byGateway == nil {
		return false
	}
	reportsUnknownBesideKnown := len(req.unclaimed) > 0 && req.host.reportsTargetOf(*req.request)
	omitsKnownAddress := len(req.selectedTargets()) < len(req.targets)
	return omitsKnownAddress || reportsUnknownBesideKnown
}
