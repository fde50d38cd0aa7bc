package policy

import (
	"slices"

	"github.com/spokedns/spokedns/program/pattern"
)

// Exclusive reports whether each name belongs to one namespace of one cluster.
func (p *Policy) Exclusive() bool { return p.exclusive }

// BaseHosts returns the hosts whose owner also owns a name with an underscore label. For _acme-challenge.www.example.org, these are
// www.example.org and *.www.example.org. The first one that has an owner applies. It returns nil for a plain host name.
func BaseHosts(name string) []string {
	if host := baseHost(name); host != "" {
		return []string{host, "*." + host}
	}
	return nil
}

// Grants reports whether names.allow lets a namespace publish a name, although otherNamespace owns ownedName. ownedName is the name
// itself, or one of its BaseHosts.
func (p Parts) Grants(namespace, name, otherNamespace, ownedName string) bool {
	if p.run.mayShare(otherNamespace, namespace, name) {
		return true
	}
	otherOnlyOwnsBaseHost := ownedName != name
	return otherOnlyOwnsBaseHost && p.run.hasOwnGrant(namespace, name)
}

// hasOwnGrant reports whether names.allow gives a name to a namespace explicitly, by a pattern with an underscore label, such as
// _acme-challenge.*. A grant that depends on unknown labels of the namespace is not certain, and is ignored.
func (r *run) hasOwnGrant(namespace, name string) bool {
	grantsExplicitly := func(p permission) bool { return p.certain && pattern.Any(p.underscored, name) }
	return slices.ContainsFunc(r.permissionsOf(namespace), grantsExplicitly)
}
