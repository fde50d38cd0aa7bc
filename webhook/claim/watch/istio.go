package watch

import (
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
)

// istioGateway is a Gateway of Istio. It has host names, and selects the pods that serve them.
type istioGateway struct {
	base     *claim.Claim // without targets, unless an annotation has them
	servers  []string     // hosts as in the object, "namespace/host"
	ingress  key          // the Ingress whose addresses are published; zero: the addresses of the selected pods' Services
	selector map[string]string
	reader   *reader
}

type istioGatewaySpec struct {
	Selector map[string]string `json:"selector"`
	Servers  []struct {
		Hosts []string `json:"hosts"`
	} `json:"servers"`
}

func readIstioGateway(r *reader, m *meta, spec *istioGatewaySpec, _ *ignoredPart) object {
	g := &istioGateway{base: r.base("gateway", m), selector: spec.Selector, reader: r}
	g.base.Targets = r.targetAnnotation(m)
	if v, _ := r.annotation(m, "ingress"); v != "" {
		g.ingress = reference(v, m.Namespace)
	}
	for _, server := range spec.Servers {
		g.servers = append(g.servers, server.Hosts...)
	}
	if !r.ignored(m) {
		g.base.Hosts = hosts(append(withoutNamespaces(g.servers), r.hostnames(m, "hostname")...)...)
	}
	return g
}

func (g *istioGateway) claim(s *store) *claim.Claim {
	c := *g.base
	c.Targets = g.targets(s)
	c.Pending = c.Targets == nil
	g.reader.setWithoutAddress(&c)
	return &c
}

func (g *istioGateway) targets(s *store) []string {
	if g.base.Targets != nil {
		return g.base.Targets
	}
	if g.ingress != (key{}) {
		return s.ingressStatus(g.ingress)
	}
	return s.servicesSelecting(g.selector)
}

// virtualService routes requests for hosts that Istio Gateways accept.
type virtualService struct {
	base     *claim.Claim // without targets, unless an annotation has them
	hosts    []string     // as in the object, because Istio compares them unchanged
	gateways []key
	exportTo []string
	reader   *reader
}

type virtualServiceSpec struct {
	Hosts    []string `json:"hosts"`
	Gateways []string `json:"gateways"`
	ExportTo []string `json:"exportTo"`
}

func readVirtualService(r *reader, m *meta, spec *virtualServiceSpec, _ *ignoredPart) object {
	v := &virtualService{base: r.base("virtualservice", m), exportTo: spec.ExportTo, reader: r}
	v.base.Targets = r.targetAnnotation(m)
	if !r.ignored(m) {
		v.hosts = append(withoutNamespaces(spec.Hosts), r.hostnames(m, "hostname")...)
	}
	for _, g := range spec.Gateways {
		if g != "" && g != "mesh" { // "mesh" stands for the sidecars, which accept no requests from outside the cluster
			v.gateways = append(v.gateways, reference(g, m.Namespace))
		}
	}
	return v
}

func (v *virtualService) claim(s *store) *claim.Claim {
	c := *v.base
	if v.base.Targets != nil {
		c.Hosts = hosts(v.hosts...)
		return &c
	}
	perHost, pending := make(map[string][]string, len(v.hosts)), false
	served := map[string]bool{}
	for _, written := range v.hosts {
		h, ok := host(written)
		if !ok {
			continue
		}
		published := perHost[h]
		for _, k := range v.gateways {
			if g, ok := s.objects[istioGateways][k].(*istioGateway); ok && v.bound(g, written) {
				addresses := g.targets(s)
				published, pending = merge(published, addresses), pending || len(addresses) == 0
				served[h] = true
			}
		}
		perHost[h] = published
	}
	setTargets(&c, perHost)
	c.Pending = pending
	v.reader.setWithoutAddress(&c)
	c.WithoutAddress = slices.DeleteFunc(slices.Clone(c.WithoutAddress), func(host string) bool { return !served[host] })
	if why := s.unknown(istioGateways); why != "" && len(v.gateways) > 0 {
		c.Unknown = "gateway " + v.gateways[0].String() + ": " + why
	}
	return &c
}

// bound reports whether the Gateway accepts the host for this VirtualService. The VirtualService must be exported to the namespace of the
// Gateway, and a server of the Gateway must have the host for the namespace of the VirtualService.
func (v *virtualService) bound(g *istioGateway, host string) bool {
	own, theirs := v.base.Namespace, g.base.Namespace
	exported := func(to string) bool { return to == "*" || to == theirs || to == "." && theirs == own }
	if len(v.exportTo) > 0 && !slices.ContainsFunc(v.exportTo, exported) {
		return false
	}
	return slices.ContainsFunc(g.servers, func(server string) bool {
		namespace, name, ok := strings.Cut(server, "/")
		if !ok {
			namespace, name = "*", server
		}
		return (namespace == "*" || namespace == own || namespace == "." && own == theirs) &&
			(name == "*" || name == host || covers(name, host))
	})
}

// withoutNamespaces removes the "namespace/" prefix of hosts, and the host "*", which cannot be published.
func withoutNamespaces(written []string) []string {
	var names []string
	for _, h := range written {
		if parts := strings.Split(h, "/"); len(parts) == 2 {
			h = parts[1]
		}
		if h != "*" {
			names = append(names, h)
		}
	}
	return names
}

// reference parses "namespace/name" or "name".
func reference(s, namespace string) key {
	if ns, name, ok := strings.Cut(s, "/"); ok {
		return key{ns, name}
	}
	return key{namespace, s}
}
