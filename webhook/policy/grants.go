package policy

import (
	"slices"

	"github.com/spokedns/spokedns/internal/pattern"
	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/webhook/backend"
)

// grant is a compiled Grant.
type grant struct {
	Grant
	namespaces []pattern.Pattern
	labels     []pair
}

func compileGrants(all []Grant) []grant {
	if all == nil {
		return nil // every namespace may publish every name, unlike with an empty list
	}
	out := make([]grant, len(all))
	for i, g := range all {
		out[i] = grant{Grant: g, namespaces: pattern.ParseAll(g.Namespaces), labels: parsePairs(g.NamespaceLabels)}
	}
	return out
}

// permission is what a grant allows to one namespace.
type permission struct {
	grant       int // index in Policy.grants
	shared      bool
	certain     bool // the namespace's labels are known
	hosts       []pattern.Pattern
	underscored []pattern.Pattern // the patterns in hosts that have a label such as _acme-challenge
}

// grants answers what names.allow lets each namespace publish.
type grants struct {
	all             []grant // nil: every namespace may publish every name
	namespaceLabels func(namespace string) (labels map[string]string, known bool)
	permissions     map[string][]permission // by namespace
}

// permissionsOf returns what the namespace may publish. The result is cached.
func (gs *grants) permissionsOf(namespace string) []permission {
	if permissions, known := gs.permissions[namespace]; known {
		return permissions
	}
	var permissions []permission
	for i := range gs.all {
		g := &gs.all[i]
		if len(g.namespaces) > 0 && !pattern.Any(g.namespaces, namespace) {
			continue
		}
		matches := gs.hasLabels(g, namespace)
		if matches == no {
			continue
		}
		p := permission{grant: i, shared: g.Shared, certain: matches == yes}
		p.hosts, p.underscored = g.hostPatternsFor(namespace)
		permissions = append(permissions, p)
	}

	gs.permissions[namespace] = permissions
	return permissions
}

// hostPatternsFor returns the grant's hosts with {{namespace}} filled in, and those of them that have a label such as _acme-challenge.
func (g *grant) hostPatternsFor(namespace string) (all, underscored []pattern.Pattern) {
	for _, text := range g.Hosts {
		hosts, err := hostsOf(text, namespace)
		if err != nil {
			continue // the text has {{namespace}}, and the object has no namespace
		}
		all = append(all, hosts)
		if baseHost(text) != "" {
			underscored = append(underscored, hosts)
		}
	}
	return all, underscored
}

// hasLabels reports whether the namespace has the labels that the grant requires.
func (gs *grants) hasLabels(g *grant, namespace string) certainty {
	if len(g.labels) == 0 {
		return yes
	}
	if gs.namespaceLabels == nil {
		return maybe
	}
	labels, known := gs.namespaceLabels(namespace)
	if !known {
		return maybe
	}
	if hasPairs(g.labels, labels) {
		return yes
	}
	return no
}

// baseHost returns the host name to which a name with a label such as _acme-challenge, _dmarc or _tcp belongs: www.example.org for
// _443._tcp.www.example.org. It returns "" for a host name, and for reserved names, which objects cannot have.
func baseHost(name string) string {
	if host := tenancy.HostAbove(name); host != "" && !backend.Reserved(name) {
		return host
	}
	return ""
}

// covers reports whether the grant includes the name, or the host name to which it belongs.
func (p *permission) covers(name string) bool {
	host := baseHost(name)
	if pattern.Any(p.hosts, name) {
		return true
	}
	return host != "" && pattern.Any(p.hosts, host)
}

// mayPublish reports whether the namespace may publish the host.
func (gs *grants) mayPublish(namespace, host string) certainty {
	if gs.all == nil {
		return yes
	}
	result := no
	for _, p := range gs.permissionsOf(namespace) {
		switch {
		case !p.covers(host):
			continue
		case p.certain:
			return yes
		default:
			result = maybe
		}
	}
	return result
}

// mayShare reports whether a grant allows both namespaces to publish the host together.
func (gs *grants) mayShare(a, b, host string) bool {
	for _, one := range gs.permissionsOf(a) {
		for _, other := range gs.permissionsOf(b) {
			haveSharedGrant := one.grant == other.grant && one.shared && one.certain && other.certain
			if haveSharedGrant && one.covers(host) && other.covers(host) {
				return true
			}
		}
	}
	return false
}

// hasOwnGrant reports whether names.allow gives a name to a namespace explicitly, by a pattern with an underscore label, such as
// _acme-challenge.*. A grant that depends on unknown labels of the namespace is not certain, and is ignored.
func (gs *grants) hasOwnGrant(namespace, name string) bool {
	grantsExplicitly := func(p permission) bool { return p.certain && pattern.Any(p.underscored, name) }
	return slices.ContainsFunc(gs.permissionsOf(namespace), grantsExplicitly)
}
