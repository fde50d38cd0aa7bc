package policy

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
	if p.run.grants.mayShare(otherNamespace, namespace, name) {
		return true
	}
	otherOnlyOwnsBaseHost := ownedName != name
	return otherOnlyOwnsBaseHost && p.run.grants.hasOwnGrant(namespace, name)
}
