package policy

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
)

// A certificate must not change an answer. But external-dns also reports the hosts that an object only implies: those under tls, the
// wildcard of a listener, and the host of a solver, which has the class of its Issuer and none of the annotations of the real object.

// yields reports whether an object only implies a host, and therefore has no effect on it in any view. Such a wildcard always yields,
// because it would answer for all other names. Another host is still published as long as no object serves it.
// The host of a listener that a route has left always yields, too.
func (r *run) yields(c *claim.Claim, host string) bool {
	if slices.Contains(c.Left, host) {
		return true
	}
	if !c.Implies(host) || r.policy.fromCertificates {
		return false
	}
	if strings.HasPrefix(host, "*.") {
		return true
	}
	if c.IsSolver {
		// The solver of a Gateway is in another namespace than the route. An object that external-dns filters out is usually internal.
		// A solver is deleted a little later than its object.
		isOfOthers := len(r.policy.listed[host]) > 0 || claim.WasServed(r.facts.Claims, host)
		return isOfOthers || slices.ContainsFunc(r.facts.Claims.ByHost(host), func(other *claim.Claim) bool {
			return serves(other, host) && r.grants.mayPublish(other.Namespace, host) != no
		})
	}
	// Between namespaces, access decides who has the host.
	return !serves(c, host) && slices.ContainsFunc(r.facts.Claims.ByHost(host), func(other *claim.Claim) bool {
		return other.Namespace == c.Namespace && serves(other, host)
	})
}

// serves reports whether an object requests an address for a host, or for a wildcard that covers it, and does not only imply that name.
func serves(c *claim.Claim, host string) bool {
	for name, parent := host, host; parent != ""; name = "*." + parent {
		if c.Requests(name) && !c.Implies(name) && !c.OnlyBeside(name) && !slices.Contains(c.Left, name) {
			return true
		}
		_, parent, _ = strings.Cut(parent, ".")
	}
	return false
}

// isOnlyImplied reports whether the view ignores the request. A local view never has an implied wildcard, which would hide all names that
// are hosted elsewhere.
func (req *requestInView) isOnlyImplied() bool {
	return req.yields || req.claim.ImpliesWildcard(req.host.name) && req.host.run.isLocal(req.view.name)
}
