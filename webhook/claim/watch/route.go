package watch

import (
	"cmp"
	"maps"
	"slices"
	"strings"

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

// needsGatewayDetails reports whether the claim has to describe the Route's Gateways with their listeners, so that rules can match them.
func (r *route) needsGatewayDetails() bool { return r.reader.keep.Gateways }

// gatewayFilter returns the function that selects the Gateways that external-dns reads, or nil if it reads all.
func (r *route) gatewayFilter() func(claim.Gateway) bool { return r.reader.keep.Gateway }

// parent is a reference to a Gateway or ListenerSet.
type parent struct {
	resource string // id of the parent's resource: gateways, listenerSets or xListenerSets
	key
	section  string // selects the listener with this name; "": any name
	port     int32  // selects the listeners with this port; 0: any port
	accepted bool   // the reference is from the status, where the Gateway's controller has accepted the Route
}

// isFromSpec reports whether the reference is from the Route's spec. An accepted Route has each parent twice: from its spec and its status.
func (p parent) isFromSpec() bool { return !p.accepted }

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
	r.setSpecHosts(out.base, m, spec.Hostnames...)
	if !r.isIgnored(m) {
		out.hosts = r.routeHosts(m, spec.Hostnames)
	}
	out.base.InheritsHosts = slices.Contains(out.hosts, hostsOfListeners)
	out.base.IsCatchAll = out.base.InheritsHosts && len(spec.backends()) > 0
	r.setServices(out.base, spec.backends())
	out.parents, out.base.UnresolvedRefs = readParents(m.Namespace, spec, status)
	out.base.IsUnexposed = len(spec.ParentRefs) == 0
	return out
}

// readParents returns the references in the spec of a Route, followed by the accepted entries of its status for the same objects.
// hasUnresolvedRefs reports whether one of these entries has ResolvedRefs=False.
func readParents(namespace string, spec *routeSpec, status *routeStatus) (parents []parent, hasUnresolvedRefs bool) {
	for _, ref := range spec.ParentRefs {
		if p, ok := ref.read(namespace); ok {
			parents = append(parents, p)
		}
	}
	inSpec := parents
	for _, entry := range status.Parents {
		p, ok := entry.ParentRef.read(namespace)
		if ok && entry.Conditions.accepted() && slices.ContainsFunc(inSpec, p.isSameObject) {
			p.accepted = true
			parents = append(parents, p)
			hasUnresolvedRefs = hasUnresolvedRefs || entry.Conditions.statusOf("ResolvedRefs") == "False"
		}
	}
	return parents, hasUnresolvedRefs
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
	selectedTargets map[string][]string // only those of the selected Gateways: the ones that external-dns reads
	classes         map[string][]string
}

// claim combines the Route with the current state of its parents.
func (r *route) claim(s *store) *claim.Claim {
	c := *r.base
	byHost := routeHostValues{targets: map[string][]string{}, selectedTargets: map[string][]string{}, classes: map[string][]string{}}
	for _, p := range r.parents {
		r.addParent(s, &c, p, byHost)
	}

	readsOnlySomeGateways := r.gatewayFilter() != nil
	if readsOnlySomeGateways && r.awaitsSelected(s) {
		byHost.removeUnselectedHosts(&c)
	}
	maps.Copy(byHost.targets, byHost.selectedTargets) // a host with a selected Gateway gets no addresses of other Gateways

	slices.Sort(c.GatewayClasses)
	setTargets(&c, byHost.targets)
	c.Pending = slices.ContainsFunc(c.Hosts, func(host string) bool { return len(byHost.targets[host]) == 0 })
	c.Unserved, c.Left = r.unserved(&c), r.leftHosts(s, c.Hosts)
	r.reader.setWithoutAddress(&c)
	if !byHost.allHaveClasses(c.GatewayClasses) {
		c.HostClasses = byHost.classes // only stored if GatewayClasses does not apply to every host
	}
	return &c
}

// allHaveClasses reports whether every host has exactly these GatewayClasses.
func (v routeHostValues) allHaveClasses(classes []string) bool {
	for _, ofHost := range v.classes {
		if !slices.Equal(ofHost, classes) {
			return false
		}
	}
	return true
}

// addParent adds what is known about one parent to the claim and to byHost.
func (r *route) addParent(s *store, c *claim.Claim, p parent, byHost routeHostValues) {
	found, why := s.findParent(p)
	setUncertainty(c, why)
	if r.needsGatewayDetails() && p.isFromSpec() {
		c.Parents = append(c.Parents, r.parentOf(s, p, found))
	}
	if found == nil { // the parent does not exist, or is unknown
		return
	}
	if !slices.Contains(c.GatewayClasses, found.class) {
		c.GatewayClasses = append(c.GatewayClasses, found.class)
	}
	if p.accepted {
		r.addServedHosts(s, c, p, found, byHost)
	}
}

// setUncertainty stores in the claim why a parent is unknown, if it is. A claim has only one reason, and a confirmed reason, such as
// "forbidden", has priority over "not seen yet".
func setUncertainty(c *claim.Claim, why uncertainty) {
	hasConfirmedReason := c.Unknown != "" && !c.Unconfirmed
	if why.reason != "" && !hasConfirmedReason {
		c.Unknown, c.Unconfirmed = why.reason, why.unconfirmed
	}
}

// addServedHosts adds a parent that has accepted the Route to the claim's Gateways, and its values to the hosts that it serves.
func (r *route) addServedHosts(s *store, c *claim.Claim, p parent, found *parentObject, byHost routeHostValues) {
	isSelected := r.gatewayFilter()
	listeners := r.listeners(s, p, found)
	if r.needsGatewayDetails() && len(listeners) > 0 {
		c.Gateways = append(c.Gateways, r.gatewayOf(p, found, listeners))
	}

	servesWithoutAddress := r.reader.keep.WithoutAddress && len(found.targets) == 0
	needsHostGateways := isSelected != nil || r.needsGatewayDetails() || servesWithoutAddress
	for host, serving := range r.servedHosts(listeners) {
		byHost.targets[host] = union(byHost.targets[host], found.targets)
		byHost.classes[host] = union(byHost.classes[host], []string{found.class})
		if isSelected != nil && isSelected(found.gateway) {
			byHost.selectedTargets[host] = union(byHost.selectedTargets[host], found.targets)
		}
		if needsHostGateways {
			addGateway(c, host, r.gatewayOf(p, found, serving))
		}
	}
}

// awaitsSelected reports whether the Route names a Gateway that external-dns reads, but that does not exist, or serves none of its hosts.
func (r *route) awaitsSelected(s *store) bool {
	isSelected := r.gatewayFilter()
	return slices.ContainsFunc(r.parents, func(p parent) bool {
		found, _ := s.findParent(p)
		if found == nil {
			return isSelected(r.parentOf(s, p, nil))
		}
		return p.isFromSpec() && isSelected(found.gateway) && !r.isServedBy(s, p, found)
	})
}

// isServedBy reports whether a parent has accepted the Route, and serves at least one of its hosts.
func (r *route) isServedBy(s *store, p parent, found *parentObject) bool {
	return slices.ContainsFunc(r.parents, func(entry parent) bool {
		return entry.accepted && p.isSameObject(entry) && len(r.servedHosts(r.listeners(s, entry, found))) > 0
	})
}

// removeUnselectedHosts removes the hosts that are served only by Gateways that external-dns ignores. These hosts become Claim.Unserved, so
// their records are kept, as if the Route had no other Gateway. Otherwise they would count as filtered out, and their records be deleted.
func (v routeHostValues) removeUnselectedHosts(c *claim.Claim) {
	for host := range v.targets {
		if _, isSelected := v.selectedTargets[host]; !isSelected {
			delete(v.targets, host)
			delete(v.classes, host)
			delete(c.HostGateways, host)
		}
	}
	if len(v.targets) == 0 {
		c.Gateways, c.HostGateways = nil, nil
	}
}

// listeners returns the listeners of a parent that the Route is attached to.
func (r *route) listeners(s *store, p parent, found *parentObject) []listener {
	mismatches := func(l listener) bool { return r.mismatch(s, p, &l, found.namespace) != noMismatch }
	return slices.DeleteFunc(slices.Clone(found.listeners), mismatches)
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
		if name, ok := canonicalHost(wanted); ok && !hasMatchingHost(c, name) {
			names = append(names, name)
		}
	}
	return sortedSet(names)
}

// leftHosts returns those of the Route's hosts that no reference in its spec leads to. It returns none until each reference is accepted
// and selects a listener, because a mistyped reference must not cost a name.
func (r *route) leftHosts(s *store, hosts []string) []string {
	isOnOneSide := func(p parent) bool { // only in the spec, or only in the status
		p.accepted = !p.accepted
		return !slices.Contains(r.parents, p)
	}
	if !slices.ContainsFunc(r.parents, isOnOneSide) {
		return nil
	}
	var listeners []listener
	for _, p := range r.parents {
		if p.accepted {
			break
		}
		found, _ := s.findParent(p)
		if found == nil || isOnOneSide(p) || len(r.listeners(s, p, found)) == 0 {
			return nil
		}
		listeners = append(listeners, r.listeners(s, p, found)...)
	}
	served := r.servedHosts(listeners)
	return sortedSet(slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return served[host] != nil }))
}

// hasMatchingHost reports whether a claim has the name as a host or, if the name is a wildcard, a host that it covers.
func hasMatchingHost(c *claim.Claim, name string) bool {
	if c.Names(name) {
		return true
	}
	return strings.HasPrefix(name, "*.") && slices.ContainsFunc(c.Hosts, func(host string) bool { return covers(name, host) })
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
func (r *route) gatewayOf(p parent, found *parentObject, listeners []listener) claim.Gateway {
	g := found.gateway
	if !r.needsGatewayDetails() {
		return g
	}
	g.Class = found.class
	g.Targets = found.targets
	g.Listeners = []string{} // nil would mean any listener
	for _, l := range listeners {
		isSpecReference := func(ref parent) bool {
			return ref.isFromSpec() && p.isSameObject(ref) && ref.selects(&l)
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

// parentOf describes, for a claim, a reference in the Route's spec. found is nil if the parent is unknown.
func (r *route) parentOf(s *store, p parent, found *parentObject) claim.Gateway {
	g := s.gatewayNamedBy(p, found)
	if found == nil {
		g.Missing = true
		return g
	}
	served := r.servedHosts(r.listeners(s, p, found))
	g.Targets = found.targets
	g.Hosts = slices.Sorted(maps.Keys(served))
	g.Unaccepted = r.unaccepted(p, served)
	selectsOnlyByPort := p.section == "" && p.port != 0 // a listener that is selected by name is already in g.Listeners
	for _, l := range found.listeners {
		g.AllListeners = append(g.AllListeners, l.name)
		if selectsOnlyByPort && p.port == l.port {
			g.Listeners = append(g.Listeners, l.name)
		}
	}
	return g
}

// unaccepted returns, by host, the listeners that a reference in the spec selects, but that have not accepted the Route. served are all
// listeners that it selects. The result is nil if the parent has not accepted the Route at all.
func (r *route) unaccepted(p parent, served map[string][]listener) (names map[string][]string) {
	isStatusEntry := func(entry parent) bool { return entry.accepted && p.isSameObject(entry) }
	if !slices.ContainsFunc(r.parents, isStatusEntry) {
		return nil
	}
	for host, listeners := range served {
		for _, l := range listeners {
			hasAccepted := slices.ContainsFunc(r.parents, func(entry parent) bool { return isStatusEntry(entry) && entry.selects(&l) })
			if hasAccepted {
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

// gatewayNamedBy returns the Gateway that p refers to. found is nil if the parent does not exist. The Gateway of an unknown ListenerSet has
// no name.
func (s *store) gatewayNamedBy(p parent, found *parentObject) (g claim.Gateway) {
	if set, ok := s.objects[p.resource][p.key].(*listenerSet); ok {
		g.Namespace, g.Name = set.gateway.namespace, set.gateway.name
	} else if p.resource == gateways {
		g.Namespace, g.Name = p.namespace, p.name
	}
	if found != nil {
		g.Class, g.Labels = found.class, found.gateway.Labels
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
func (r *route) mismatch(s *store, p parent, l *listener, parentNamespace string) mismatch {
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
		l.from == "Same" && parentNamespace == r.base.Namespace,
		l.from == "Selector" && s.selected(l.selector, r.base.Namespace):
		return noMismatch
	}
	return otherNamespace
}
