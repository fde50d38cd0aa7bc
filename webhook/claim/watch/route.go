package watch

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/spokedns/spokedns/webhook/claim"
)

// routeProtocol is a kind of Route and the protocols of listeners that it can use.
type routeProtocol struct {
	kind      string
	protocols []string
}

func routeProtocols() []routeProtocol {
	return []routeProtocol{
		{"httproute", []string{"HTTP", "HTTPS"}},
		{"grpcroute", []string{"HTTP", "HTTPS"}},
		{"tlsroute", []string{"TLS"}},
		{"tcproute", []string{"TCP", "TLS"}},
		{"udproute", []string{"UDP"}},
	}
}

// route is a Route of the Gateway API. Its claim has the hosts that both the Route and its listeners have.
type route struct {
	base      *claim.Claim // without the fields that depend on the parents
	protocols []string
	hosts     []string // the requested hosts; "" stands for the host of the listener
	parents   []parent // the references in the spec, followed by the accepted entries of the status
	reader    *reader
}

// parent is a reference to a Gateway or ListenerSet.
type parent struct {
	resource string // id of the parent's resource: gateways, listenerSets or xListenerSets
	key
	section  string
	port     int32
	accepted bool // the Gateway's controller has accepted the Route
}

// isSameObject reports whether both references name one Gateway or ListenerSet, whichever listeners they select.
func (p parent) isSameObject(other parent) bool {
	return p.resource == other.resource && p.key == other.key
}

type rawParent struct {
	Group       string `json:"group"`
	Kind        string `json:"kind"`
	Namespace   string `json:"namespace"`
	Name        string `json:"name"`
	SectionName string `json:"sectionName"`
	Port        int32  `json:"port"`
}

// read sets default values. ok is false if the parent is neither a Gateway nor a ListenerSet, for example the Service of a mesh.
func (p rawParent) read(namespace string) (out parent, ok bool) {
	out = parent{
		key:     key{intern(cmp.Or(p.Namespace, namespace)), intern(p.Name)},
		section: intern(p.SectionName), port: p.Port,
	}
	switch cmp.Or(p.Group, gatewayGroup) + "/" + cmp.Or(p.Kind, "Gateway") {
	case gatewayGroup + "/Gateway":
		out.resource = gateways
	case gatewayGroup + "/ListenerSet":
		out.resource = listenerSets
	case "gateway.networking.x-k8s.io/XListenerSet":
		out.resource = xListenerSets
	default:
		return parent{}, false
	}
	return out, true
}

type routeSpec struct {
	Hostnames  []string    `json:"hostnames"`
	ParentRefs []rawParent `json:"parentRefs"`
	Rules      []routeRule `json:"rules"`
}

type routeRule struct {
	Matches []struct {
		Path struct {
			Value string `json:"value"`
		} `json:"path"`
	} `json:"matches"`
	BackendRefs []serviceRef `json:"backendRefs"`
}

// backends returns the backends of all rules, except rules for certificate challenges. Rules without backends, such as redirects, do not
// matter.
func (s *routeSpec) backends() (all []serviceRef) {
	for _, rule := range s.Rules {
		if len(rule.Matches) == 0 || !isCertificateChallenge(rule.Matches[0].Path.Value) {
			all = append(all, rule.BackendRefs...)
		}
	}
	return all
}

type routeStatus struct {
	Parents []struct {
		ParentRef  rawParent  `json:"parentRef"`
		Conditions conditions `json:"conditions"`
	} `json:"parents"`
}

func (p routeProtocol) read(r *reader, m *meta, spec *routeSpec, status *routeStatus) object {
	out := &route{base: r.baseClaim(p.kind, m), protocols: p.protocols, reader: r}
	if !r.isIgnored(m) {
		out.hosts = r.routeHosts(m, spec.Hostnames)
	}
	r.setServices(out.base, spec.backends())
	for _, ref := range spec.ParentRefs {
		if p, ok := ref.read(m.Namespace); ok {
			out.parents = append(out.parents, p)
		}
	}
	inSpec := out.parents
	for _, status := range status.Parents {
		p, ok := status.ParentRef.read(m.Namespace)
		if ok && status.Conditions.accepted() && slices.ContainsFunc(inSpec, p.isSameObject) {
			p.accepted = true
			out.parents = append(out.parents, p)
		}
	}
	return out
}

// hostsOfListeners is what a Route without a host of its own requests.
const hostsOfListeners = ""

// routeHosts returns the hosts that a Route requests, as selected by its annotation gateway-hostname-source. If the Route names no host, it
// returns "", which represents the listeners' hosts. Before v0.23, external-dns publishes the listeners' hosts besides annotated hosts.
func (r *reader) routeHosts(m *meta, defined []string) []string {
	annotated := r.hostnames(m, "hostname")
	source, _ := r.annotation(m, "gateway-hostname-source")
	switch strings.ToLower(source) {
	case "annotation-only":
		return annotated
	case "defined-hosts-only":
		return defined
	}
	named := slices.DeleteFunc(slices.Concat(defined, annotated), func(name string) bool { return name == "" })
	if len(named) == 0 {
		return []string{hostsOfListeners}
	}
	return named
}

// routeHostValues collects what the parents of a Route provide, by host.
type routeHostValues struct {
	targets         map[string][]string
	selectedTargets map[string][]string // only those of the Gateways that Keep.Gateway selects
	classes         map[string][]string
}

func (r *route) claim(s *store) *claim.Claim {
	c := *r.base
	byHost := routeHostValues{targets: map[string][]string{}, selectedTargets: map[string][]string{}, classes: map[string][]string{}}
	for _, p := range r.parents {
		a, why := s.attach(p)
		hasConfirmedReason := c.Unknown != "" && !c.Unconfirmed
		if why.reason != "" && !hasConfirmedReason {
			c.Unknown, c.Unconfirmed = why.reason, why.unconfirmed
		}
		if r.reader.keep.Gateways && !p.accepted {
			c.Parents = append(c.Parents, r.parentOf(s, p, a))
		}
		if a == nil {
			continue
		}
		if !slices.Contains(c.GatewayClasses, a.class) {
			c.GatewayClasses = append(c.GatewayClasses, a.class)
		}
		if p.accepted {
			r.addServedHosts(s, &c, p, a, byHost)
		}
	}

	if r.reader.keep.Gateway != nil && r.awaitsSelected(s) {
		keepSelectedHosts(&c, byHost.selectedTargets, byHost.targets, byHost.classes)
	}
	maps.Copy(byHost.targets, byHost.selectedTargets)

	slices.Sort(c.GatewayClasses)
	setTargets(&c, byHost.targets)
	c.Pending = slices.ContainsFunc(c.Hosts, func(host string) bool { return len(byHost.targets[host]) == 0 })
	c.Unserved = r.unserved(&c)
	r.reader.setWithoutAddress(&c)
	for _, hostClasses := range byHost.classes {
		if !slices.Equal(hostClasses, c.GatewayClasses) {
			c.HostClasses = byHost.classes
		}
	}
	return &c
}

// addServedHosts adds a parent that has accepted the Route to the claim's Gateways, and its values to the hosts that it serves.
func (r *route) addServedHosts(s *store, c *claim.Claim, p parent, a *attachment, byHost routeHostValues) {
	keep := &r.reader.keep
	listeners := r.listeners(s, p, a)
	if keep.Gateways && len(listeners) > 0 {
		c.Gateways = append(c.Gateways, r.gatewayOf(p, a, listeners))
	}

	servesWithoutAddress := keep.WithoutAddress && len(a.targets) == 0
	needsHostGateways := keep.Gateway != nil || keep.Gateways || servesWithoutAddress
	for host, serving := range r.servedHosts(listeners) {
		byHost.targets[host] = union(byHost.targets[host], a.targets)
		byHost.classes[host] = union(byHost.classes[host], []string{a.class})
		if keep.Gateway != nil && keep.Gateway(a.gateway) {
			byHost.selectedTargets[host] = union(byHost.selectedTargets[host], a.targets)
		}
		if needsHostGateways {
			addGateway(c, host, r.gatewayOf(p, a, serving))
		}
	}
}

// awaitsSelected reports whether the Route names a Gateway that external-dns reads, but that does not exist, or serves none of its hosts.
func (r *route) awaitsSelected(s *store) bool {
	return slices.ContainsFunc(r.parents, func(p parent) bool {
		a, _ := s.attach(p)
		if a == nil {
			return r.reader.keep.Gateway(r.parentOf(s, p, nil))
		}
		serves := func(other parent) bool {
			return other.accepted && p.isSameObject(other) && len(r.servedHosts(r.listeners(s, other, a))) > 0
		}
		return !p.accepted && r.reader.keep.Gateway(a.gateway) && !slices.ContainsFunc(r.parents, serves)
	})
}

// keepSelectedHosts removes the hosts that are served only by Gateways that external-dns ignores. These hosts become Claim.Unserved, so
// their records are kept, as if the Route had no other Gateway. Otherwise they would count as filtered out, and their records be deleted.
func keepSelectedHosts(c *claim.Claim, selected, perHost, classes map[string][]string) {
	for host := range perHost {
		if _, ok := selected[host]; !ok {
			delete(perHost, host)
			delete(classes, host)
			delete(c.HostGateways, host)
		}
	}
	if len(perHost) == 0 {
		c.Gateways, c.HostGateways = nil, nil
	}
}

// listeners returns the listeners of a parent that the Route is attached to.
func (r *route) listeners(s *store, p parent, a *attachment) []listener {
	return slices.DeleteFunc(slices.Clone(a.listeners), func(l listener) bool { return r.mismatch(s, p, &l, a.namespace) != noMismatch })
}

// unserved returns the hosts that the Route requests, but no listener serves.
func (r *route) unserved(c *claim.Claim) (names []string) {
	for _, wanted := range r.hosts {
		if wanted == hostsOfListeners {
			if len(c.Hosts) == 0 {
				names = append(names, hostsOfListeners)
			}
			continue
		}
		name, ok := canonicalHost(wanted)
		served := c.Names(name)
		if strings.HasPrefix(name, "*.") {
			served = served || slices.ContainsFunc(c.Hosts, func(h string) bool { return covers(name, h) })
		}
		if ok && !served {
			names = append(names, name)
		}
	}
	return sortedSet(names)
}

// servedHosts returns the hosts that the Route serves through the listeners, each with its listeners.
func (r *route) servedHosts(listeners []listener) map[string][]listener {
	hosts := map[string][]listener{}
	for _, l := range listeners {
		for _, wanted := range r.hosts {
			if shared, ok := overlap(l.hostname, wanted); ok && isComparable(wanted, l.hostname) {
				hosts[shared] = append(hosts[shared], l)
			}
		}
	}
	return hosts
}

// gatewayOf describes, for a claim, a parent that serves the Route with these listeners according to its status. Some controllers leave
// entries for former references there. external-dns uses them, but rules must only see the listeners that the spec still names.
func (r *route) gatewayOf(p parent, a *attachment, listeners []listener) claim.Gateway {
	g := a.gateway
	if !r.reader.keep.Gateways {
		return g
	}
	g.Class = a.class
	g.Targets = a.targets
	g.Listeners = []string{} // nil would mean any listener
	for _, l := range listeners {
		isSpecReference := func(ref parent) bool {
			return !ref.accepted && p.isSameObject(ref) && ref.selects(&l)
		}
		if slices.ContainsFunc(r.parents, isSpecReference) {
			g.Listeners = append(g.Listeners, l.name)
		}
	}
	return g
}

// selects reports whether a reference to a parent includes one of its listeners.
func (p parent) selects(l *listener) bool {
	matchesSection := p.section == "" || p.section == l.name
	matchesPort := p.port == 0 || p.port == l.port
	return matchesSection && matchesPort
}

// parentOf describes, for a claim, a reference in the Route's spec. a is nil if the parent is unknown.
func (r *route) parentOf(s *store, p parent, a *attachment) claim.Gateway {
	g := s.gatewayNamedBy(p, a)
	if a == nil {
		g.Missing = true
		return g
	}
	served := r.servedHosts(r.listeners(s, p, a))
	g.Targets = a.targets
	g.Hosts = slices.Sorted(maps.Keys(served))
	g.Unaccepted = r.unaccepted(p, served)
	for _, l := range a.listeners {
		g.AllListeners = append(g.AllListeners, l.name)
		if p.section == "" && p.port == l.port && p.port != 0 {
			g.Listeners = append(g.Listeners, l.name)
		}
	}
	return g
}

// unaccepted returns Gateway.Unaccepted for a reference in the Route's spec. served are the listeners that it selects, by host.
func (r *route) unaccepted(p parent, served map[string][]listener) (names map[string][]string) {
	isStatusEntry := func(entry parent) bool { return entry.accepted && p.isSameObject(entry) }
	if !slices.ContainsFunc(r.parents, isStatusEntry) {
		return nil
	}
	for host, listeners := range served {
		for _, l := range listeners {
			if slices.ContainsFunc(r.parents, func(entry parent) bool { return isStatusEntry(entry) && entry.selects(&l) }) {
				continue
			}
			if names == nil {
				names = map[string][]string{}
			}
			names[host] = append(names[host], l.name)
		}
	}
	return names
}

// gatewayNamedBy returns the Gateway that p refers to. a is nil if the parent does not exist. The Gateway of an unknown ListenerSet has no
// name.
func (s *store) gatewayNamedBy(p parent, a *attachment) (g claim.Gateway) {
	if set, ok := s.objects[p.resource][p.key].(*listenerSet); ok {
		g.Namespace, g.Name = set.gateway.namespace, set.gateway.name
	} else if p.resource == gateways {
		g.Namespace, g.Name = p.namespace, p.name
	}
	if a != nil {
		g.Class, g.Labels = a.class, a.gateway.Labels
	}
	if p.section != "" {
		g.Listeners = []string{p.section}
	}
	return g
}

func addGateway(c *claim.Claim, host string, g claim.Gateway) {
	if c.HostGateways == nil {
		c.HostGateways = map[string][]claim.Gateway{}
	}
	c.HostGateways[host] = append(c.HostGateways[host], g)
}

// mismatch returns why the reference to a parent does not select the listener, or the listener does not allow the Route.
func (r *route) mismatch(s *store, p parent, l *listener, namespace string) mismatch {
	switch {
	case p.section != "" && p.section != l.name:
		return otherSection
	case p.port != 0 && p.port != l.port:
		return otherPort
	case !slices.Contains(r.protocols, l.protocol):
		return otherKind
	case len(l.kinds) > 0 && !slices.Contains(l.kinds, r.base.Kind):
		return otherKind
	case l.from == "All",
		l.from == "Same" && namespace == r.base.Namespace,
		l.from == "Selector" && s.selected(l.selector, r.base.Namespace):
		return noMismatch
	}
	return otherNamespace
}

// isComparable reports whether external-dns compares a Route's host, which an annotation can contain in any form, with a listener's host.
// external-dns ignores names that the Gateway API does not allow. A name with a trailing dot only matches listeners without a host.
func isComparable(wanted, listener string) bool {
	name, absolute := strings.CutSuffix(strings.TrimPrefix(wanted, "*."), ".")
	if absolute && listener != "" {
		return false
	}
	isInvalid := func(c rune) bool {
		isOfHostName := unicode.IsLetter(c) || unicode.IsDigit(c) || c == '-' || c == '.'
		return c > unicode.MaxASCII || !isOfHostName
	}
	return !strings.ContainsFunc(name, isInvalid)
}

// overlap returns the more specific of two host names if one covers the other. "" covers all names.
func overlap(a, b string) (string, bool) {
	if a == "" || b == "" {
		return canonicalHost(cmp.Or(a, b))
	}
	a, isValidA := canonicalHost(a)
	b, isValidB := canonicalHost(b)
	switch {
	case !isValidA || !isValidB:
		return "", false
	case a == b || covers(b, a):
		return a, true
	case covers(a, b):
		return b, true
	}
	return "", false
}

// covers reports whether a wildcard covers the name.
func covers(wildcard, name string) bool {
	return strings.HasPrefix(wildcard, "*.") && strings.HasSuffix(name, wildcard[1:])
}
