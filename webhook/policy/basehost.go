package policy

import (
	"cmp"
	"slices"
	"strings"
)

// Whoever answers _acme-challenge.www.example.org can get a certificate for www.example.org, and so can whoever has *.www.example.org.
// So these names belong to the owner of that host.

// BaseHosts returns the hosts whose owner also owns a name. For _acme-challenge.www.example.org, these are
// www.example.org and *.www.example.org. For *.www.example.org, it is www.example.org. It returns nil for a plain host name.
func BaseHosts(name string) []string {
	if host := baseHost(name); host != "" {
		return []string{host, "*." + host}
	}
	if host, isWildcard := strings.CutPrefix(name, "*."); isWildcard {
		return []string{host}
	}
	return nil
}

// IsWildcardOf reports whether a name is the wildcard directly below a host. Unlike a name with an underscore label, it is a host of its
// own, which a later owner of the other host does not get.
func IsWildcardOf(name, host string) bool { return name == "*."+host }

// reserveForBaseHostOwner refuses the name to all namespaces except the owner of its base host, and those that have a grant for it.
func (a *access) reserveForBaseHostOwner() {
	var owner *request
	var ownedHost *access
	for _, name := range BaseHosts(a.name) {
		base := &access{run: a.run, name: name}
		switch candidate := a.run.ownerOf(name); {
		case candidate == nil && owner == nil:
			a.awaitUnreadOwner(base)
		case candidate != nil && (owner == nil || a.prefersWildcardOwner(candidate, owner, name)):
			owner, ownedHost = candidate, base
		}
	}
	if owner != nil {
		a.reserveFor(owner, ownedHost)
	}
}

// prefersWildcardOwner reports whether a name with an underscore label belongs to the owner of a wildcard, and not to that of the host
// above it. A namespace only has another one's wildcard if it came first, or by a grant.
func (a *access) prefersWildcardOwner(ofWildcard, ofHost *request, wildcard string) bool {
	isGranted := a.run.grants.mayShare(ofHost.claim.Namespace, ofWildcard.claim.Namespace, wildcard)
	return !isGranted && !slices.Contains(a.holdingNamespaces(), ofHost.claim.Namespace)
}

// reserveFor refuses the name to the rivals of its base host's owner.
func (a *access) reserveFor(owner *request, base *access) {
	isWildcard := IsWildcardOf(a.name, base.name)
	for i := range a.requests {
		req := &a.requests[i]
		if !req.mayBeOfTeam(a.run.policy) || !a.competesWith(req, owner) || a.run.grants.hasOwnGrant(req.claim.Namespace, a.name) {
			continue
		}
		why := owner.whyUncertain
		if isWildcard {
			isFirst, whyUnknown := a.cameFirst(req, owner, base)
			if isFirst {
				continue
			}
			why = cmp.Or(why, whyUnknown)
		}
		if why != "" {
			req.whyUncertain = cmp.Or(req.whyUncertain, why)
		} else {
			a.refuse(req, owner.claim)
		}
	}
}

// mayBeOfTeam reports whether a namespace may have made the request. Of external-dns's sources without one, only pod has such requests.
func (req *request) mayBeOfTeam(p *Policy) bool {
	return req.claim.Namespace != "" || slices.Contains(p.filters.Sources, "pod")
}

// cameFirst reports whether a namespace had the wildcard before the owner of its base host had that. Age only counts if neither is
// published, because a namespace could add the wildcard to an old object.
func (a *access) cameFirst(req, owner *request, base *access) (isFirst bool, whyUnknown string) {
	if holding := a.holdingNamespaces(); len(holding) > 0 {
		return slices.Contains(holding, req.claim.Namespace), ""
	}
	if why := a.whyOwnerIsUnknown(); why != "" {
		return false, why
	}
	return !slices.Contains(base.holdingNamespaces(), owner.claim.Namespace) && older(req.claim, owner.claim), ""
}

// awaitUnreadOwner makes the requests uncertain if the base host is published for another namespace, whose object may be unreadable.
func (a *access) awaitUnreadOwner(base *access) {
	if len(whyUnreadable(a.run.facts.Claims)) == 0 {
		return
	}
	holding := base.holdingNamespaces()
	for i := range a.requests {
		req := &a.requests[i]
		hasEither := slices.Contains(holding, req.claim.Namespace) || slices.Contains(a.holdingNamespaces(), req.claim.Namespace)
		if req.mayOwnName() && len(holding) > 0 && !hasEither {
			req.whyUncertain = cmp.Or(req.whyUncertain, base.name+" is published for namespace "+holding[0]+", whose object cannot be read")
		}
	}
}
