package policy

import (
	"slices"

	"github.com/spokedns/spokedns/program/pattern"
)

// Exclusive reports whether each name belongs to one namespace of one cluster.
func (p *Policy) Exclusive() bool { return p.exclusive }

// BaseHosts returns the hosts to whose owner a name such as _acme-challenge.www.example.org belongs. The first one that has an owner
// applies. It returns nil for a host name.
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
	return ownedName != name && p.run.hasOwnGrant(namespace, name)
}

// hasOwnGrant reports whether a grant matches a name by a pattern with an underscore label, such as _acme-challenge.*.
func (r *run) hasOwnGrant(namespace, name string) bool {
	return slices.ContainsFunc(r.permissionsOf(namespace), func(p permission) bool { return p.certain && pattern.Any(p.underscored, name) })
}
