package policy

import (
	"cmp"
	"slices"
	"strings"
)

// Whoever answers _acme-challenge.www.example.org can get a certificate for www.example.org, and so can whoever has *.www.example.org.
// So these names belong to the owner of that host.

// BaseHosts returns the hosts whose owner also owns a name. The first one that has an owner applies. For _acme-challenge.www.example.org,
// these are www.example.org and *.www.example.org. For *.www.example.org, it is www.example.org. It returns nil for a plain host name.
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
	for _, name := range BaseHosts(a.name) {
		base := access{run: a.run, name: name}
		if owner := a.run.ownerOf(name); owner != nil {
			a.reserveFor(owner, &base)
			return
		}
		a.awaitUnreadOwner(&base)
	}
}

// reserveFor refuses the name to the rivals of its base host's owner.
func (a *access) reserveFor(owner *request, base *access) {
	isWildcard := IsWildcardOf(a.name, base.name)
	for i := range a.requests {
		req := &a.requests[i]
		if !a.competesWith(req, owner) || a.run.grants.hasOwnGrant(req.claim.Namespace, a.name) {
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
