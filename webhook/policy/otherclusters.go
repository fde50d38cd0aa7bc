package policy

import "github.com/spokedns/spokedns/internal/tenancy"

// Exclusive reports whether each name belongs to one namespace of one cluster.
func (p *Policy) Exclusive() bool { return p.exclusive }

// HasGrants reports whether names.allow is set.
func (p *Policy) HasGrants() bool { return p.grants != nil }

// AdviceToShare returns how to let a namespace publish a name whose base host belongs to a namespace of another cluster.
func (p *Policy) AdviceToShare(name, namespace, otherNamespace string) string {
	return adviceToGrant(p.HasGrants(), name, otherNamespace, namespace)
}

// Grants reports whether names.allow lets a namespace publish a name, although otherNamespace owns ownedName. ownedName is the name
// itself, or that of one of its guardians.
func (p Parts) Grants(namespace, name, otherNamespace, ownedName string) bool {
	if p.run.grants.mayShare(otherNamespace, namespace, name) {
		return true
	}
	otherOnlyOwnsBaseHost := ownedName != name
	return otherOnlyOwnsBaseHost && p.run.grants.hasOwnGrant(namespace, name)
}

// ChoosesNewAlias reports whether a namespace may request a CNAME of its own choice for a name, which a view does not have yet.
func (p Parts) ChoosesNewAlias(view, namespace, name string) bool {
	r := p.run
	if r.facts.Claims == nil {
		return true
	}
	h := &host{run: r, name: name, noticed: nothingNoticed, isUnreported: true}
	var published []string
	for _, e := range h.recordsOf(tenancy.Title(name), view) {
		published = append(published, e.Targets...)
	}
	isKnown := false
	for _, c := range withoutWildcards(r.facts.Claims.ByHost(name), name) {
		if req := r.knownRequest(c, name); c.Namespace == namespace {
			if isKnown = true; !includes(published, h.chosenAliases(&req)) {
				return true
			}
		}
	}
	return !isKnown
}
