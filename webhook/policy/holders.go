package policy

import (
	"maps"
	"slices"
)

// Holders has the namespace that owns a name of a local view, for each name that several namespaces request. A new replica cannot read
// that from its empty zones.
type Holders map[string]string

// maxHoldersSize limits the text of Holders, which must fit into a Lease beside the other state.
const maxHoldersSize = 32 << 10

// Holders returns Facts.Holders for the next synchronization. refused are all refusals of this one. It exists for package view.
func (p Parts) Holders(refused []Refusal) Holders {
	if !p.run.policy.exclusive {
		return nil
	}
	decided := Holders{}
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

// mayBeContested reports whether both a namespace and another one may request a host.
func (r *run) mayBeContested(host, namespace string) bool {
	if r.facts.Claims == nil {
		return false
	}
	hasOwn, hasOther := false, false
	for _, c := range r.facts.Claims.ByHost(host) {
		if c.Requests(host) {
			hasOwn, hasOther = hasOwn || c.Namespace == namespace, hasOther || c.Namespace != namespace
		}
	}
	return hasOwn && hasOther || len(whyUnreadable(r.facts.Claims)) > 0
}
