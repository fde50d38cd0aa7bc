package policy

import (
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
)

// Holders has the namespace that owns a name of a local view, for each name that several namespaces request, and for each wildcard below
// another namespace's host. A new replica cannot read that from its empty zones.
type Holders map[string]string

// maxHoldersSize limits the text of Holders, which must fit into a Lease beside the other state.
const maxHoldersSize = 32 << 10

// Holders returns Facts.Holders for the next synchronization. refused are all refusals of this one.
func (p Parts) Holders(refused []Refusal) Holders {
	if !p.run.policy.exclusive || !slices.ContainsFunc(p.run.policy.viewNames, p.run.isLocal) {
		return nil
	}
	decided := p.run.ownersOfSharedHosts()
	for _, r := range refused {
		if r.Holder != nil {
			decided[r.Host] = r.Holder.Namespace
		}
	}

	next, size := Holders{}, 0
	earlier := p.run.facts.Holders
	for _, host := range slices.Concat(slices.Sorted(maps.Keys(earlier)), slices.Sorted(maps.Keys(decided))) {
		namespace, isContested := decided[host]
		if !isContested { // the rules are not asked about a name whose objects have no address
			namespace, isContested = earlier[host], p.run.mayBeContested(host, earlier[host])
		}
		isInLocalView := slices.ContainsFunc(p.run.policy.views, func(v view) bool { return p.run.isLocal(v.name) && p.run.covers(&v, host) })
		if _, isAdded := next[host]; !isAdded && isContested && isInLocalView && size < maxHoldersSize {
			next[host] = namespace
			size += len(host) + len(namespace)
		}
	}
	return next
}

// ownersOfSharedHosts returns the owners of the hosts that are contested, even if nobody is refused now.
func (r *run) ownersOfSharedHosts() Holders {
	owners := Holders{}
	for host := range claim.Hosts(r.facts.Claims) {
		claims := r.facts.Claims.ByHost(host)
		first := slices.IndexFunc(claims, func(c *claim.Claim) bool { return c.Names(host) })
		if first < 0 || !r.isContested(host, claims[first].Namespace) {
			continue
		}
		if owner := r.ownerOf(host); owner != nil && owner.whyUncertain == "" && !owner.claim.ImpliesWildcard(host) {
			owners[host] = owner.claim.Namespace
		}
	}
	return owners
}

// mayBeContested reports whether both a namespace and another one may request a host.
func (r *run) mayBeContested(host, namespace string) bool {
	return r.facts.Claims != nil && (r.isContested(host, namespace) || r.awaitsHolderOf(host) || len(whyUnreadable(r.facts.Claims)) > 0)
}

// isContested reports whether both a namespace and another one request a host. The host above a wildcard counts like the wildcard.
func (r *run) isContested(host, namespace string) bool {
	hasOwn, hasOther := false, false
	add := func(name string) {
		for _, c := range r.facts.Claims.ByHost(name) {
			if c.Requests(name) && !c.ImpliesWildcard(name) {
				hasOwn, hasOther = hasOwn || c.Namespace == namespace, hasOther || c.Namespace != namespace
			}
		}
	}
	add(host)
	if base, isWildcard := strings.CutPrefix(host, "*."); isWildcard && (hasOwn || hasOther) {
		add(base)
	}
	return hasOwn && hasOther
}
