package watch

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/claim"
)

// serviceRef is a reference to a backend, as in the Gateway API and Traefik.
type serviceRef struct {
	Group     string `json:"group"`
	Kind      string `json:"kind"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Weight    *int32 `json:"weight"`
}

// setServices sets the Services behind every host of an object. It sets no Services if the object also has another kind of backend, because
// the readiness of that backend is unknown.
func (r *reader) setServices(c *claim.Claim, backends []serviceRef) {
	if !r.keep.Services {
		return
	}
	var refs []claim.Ref
	for _, s := range backends {
		isOfCoreGroup := s.Group == "" || s.Group == "core"
		switch {
		case s.Weight != nil && *s.Weight == 0: // it gets no traffic
			continue
		case strings.HasSuffix(s.Name, "@internal"): // a service of Traefik itself, such as noop@internal
			continue
		case !isOfCoreGroup || cmp.Or(s.Kind, "Service") != "Service":
			return
		}
		refs = append(refs, claim.Ref{Kind: "service", Namespace: intern(cmp.Or(s.Namespace, c.Namespace)), Name: intern(s.Name)})
	}
	c.Services = distinct(refs)
	c.NoBackend = len(refs) == 0
}

// isCertificateChallenge reports whether a path is for ACME challenges, with which certificate authorities check who controls a domain (RFC
// 8555 §8.3). A solver, such as cert-manager's, only responds there for a minute.
func isCertificateChallenge(path string) bool {
	return strings.HasPrefix(path, "/.well-known/acme-challenge/")
}

func distinct(refs []claim.Ref) []claim.Ref {
	slices.SortFunc(refs, claim.Ref.Compare)
	return slices.Clip(slices.Compact(refs))
}

type ingressBackend struct {
	Service struct {
		Name string `json:"name"`
		Port struct {
			Name string `json:"name"`
		} `json:"port"`
	} `json:"service"`
}

// isAction reports whether the load balancer itself responds, for example with a redirect. The AWS Load Balancer Controller refers in this
// way to an action that an annotation defines.
func (b *ingressBackend) isAction() bool { return b.Service.Port.Name == "use-annotation" }

// setIngressServices sets the Services behind each host of an Ingress: the backends of the host's paths, and of the rules without a host. A
// host that is only in a certificate or an annotation has all Services. The default backend usually returns an error page, so it is used
// only if there is no other Service.
func (r *reader) setIngressServices(c *claim.Claim, spec *ingressSpec) {
	if !r.keep.Services {
		return
	}
	perHost := map[string][]claim.Ref{}
	var all []claim.Ref
	for _, rule := range spec.Rules {
		host, _ := canonicalHost(rule.Host) // "" for a rule without a host
		for _, path := range rule.HTTP.Paths {
			if isCertificateChallenge(path.Path) || path.Backend.isAction() {
				continue
			}
			ref := claim.Ref{Kind: "service", Namespace: c.Namespace, Name: intern(path.Backend.Service.Name)}
			perHost[host] = append(perHost[host], ref)
			all = append(all, ref)
		}
	}

	if defaultService := spec.DefaultBackend.Service.Name; len(all) == 0 && defaultService != "" {
		all = []claim.Ref{{Kind: "service", Namespace: c.Namespace, Name: intern(defaultService)}}
	}
	isNoService := func(ref claim.Ref) bool { return ref.Name == "" }
	if slices.ContainsFunc(all, isNoService) {
		return // the readiness of such a backend is unknown
	}

	c.Services = distinct(all)
	c.NoBackend = len(all) == 0
	hostsMayDiffer := len(c.Hosts) > 1 && len(c.Services) > 1
	if hostsMayDiffer {
		setHostServices(c, perHost)
	}
}

// setHostServices sets the Services of each host from the backends of its paths. A host without paths has all Services of the claim.
func setHostServices(c *claim.Claim, perHost map[string][]claim.Ref) {
	ofRulesWithoutHost := perHost[""]
	c.HostServices = make(map[string][]claim.Ref, len(c.Hosts))
	for _, h := range c.Hosts {
		c.HostServices[h] = c.Services
		if len(perHost[h]) > 0 {
			c.HostServices[h] = distinct(slices.Concat(perHost[h], ofRulesWithoutHost))
		}
	}
}
