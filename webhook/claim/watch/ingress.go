package watch

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/claim"
)

const (
	ingressClassAnnotation = "kubernetes.io/ingress.class"
	defaultClassAnnotation = "ingressclass.kubernetes.io/is-default-class"
)

// loadBalancer is the status of Ingresses and Services.
type loadBalancer struct {
	LoadBalancer struct {
		Ingress loadBalancerAddresses `json:"ingress"`
	} `json:"loadBalancer"`
}

func (l *loadBalancer) targets() []string { return l.LoadBalancer.Ingress.targets() }

type loadBalancerAddresses []struct {
	IP       string `json:"ip"`
	Hostname string `json:"hostname"`
}

func (l loadBalancerAddresses) targets() []string {
	var all []string
	for _, address := range l {
		all = append(all, address.IP, address.Hostname)
	}
	return targets(all...)
}

// behindLoadBalancer returns the claim of an object that has hosts in its spec, and addresses in its status. Its annotations can add
// hosts, and replace the addresses.
func (r *reader) behindLoadBalancer(kind string, m *meta, inSpec, inStatus []string) *claim.Claim {
	c := r.baseClaim(kind, m)
	c.Targets = firstNonNil(r.targetAnnotation(m), inStatus)
	r.setSpecHosts(c, m, inSpec...)
	if r.isIgnored(m) {
		return c
	}
	c.Hosts = canonicalHosts(append(r.hostnames(m, "hostname"), inSpec...)...)
	c.Pending = c.Targets == nil
	r.setWithoutAddress(c)
	return c
}

type ingressSpec struct {
	IngressClassName string         `json:"ingressClassName"`
	DefaultBackend   ingressBackend `json:"defaultBackend"`
	Rules            []struct {
		Host string `json:"host"`
		HTTP struct {
			Paths []struct {
				Path    string         `json:"path"`
				Backend ingressBackend `json:"backend"`
			} `json:"paths"`
		} `json:"http"`
	} `json:"rules"`
	TLS []struct {
		Hosts []string `json:"hosts"`
	} `json:"tls"`
}

// readIngress reads an Ingress. Its hosts come from its rules, its TLS section and the hostname annotation, unless the annotation
// ingress-hostname-source restricts these sources.
func readIngress(r *reader, m *meta, spec *ingressSpec, status *loadBalancer) object {
	c := r.baseClaim("ingress", m)
	inStatus := status.targets()
	if c.Targets = r.targetAnnotation(m); c.Targets == nil {
		c.Targets = inStatus
	} else {
		c.InStatus = append([]string{}, inStatus...)
	}
	defined, inTLS := spec.hosts()
	servesAnyHost := len(defined) == 0 || slices.Contains(defined, "") // by its default backend, or by a rule without a host
	r.setSpecHosts(c, m, append(defined, inTLS...)...)
	if !r.isIgnored(m) {
		r.setIngressHosts(c, m, defined, inTLS)
		c.IsCatchAll = len(c.OnlyInTLS) > 0 && servesAnyHost
		c.Pending = c.Targets == nil
		r.setWithoutAddress(c)
		r.setIngressServices(c, spec)
	}
	c.IngressClass = intern(cmp.Or(spec.IngressClassName, m.Annotations[ingressClassAnnotation]))
	isClaimEnough := c.IngressClass != "" && slices.Equal(c.Targets, inStatus) // see the type ingress
	if isClaimEnough {
		return standalone{c}
	}
	return &ingress{base: c, status: inStatus}
}

func (spec *ingressSpec) hosts() (defined, inTLS []string) {
	for _, rule := range spec.Rules {
		defined = append(defined, rule.Host)
	}
	for _, tls := range spec.TLS {
		inTLS = append(inTLS, tls.Hosts...)
	}
	return defined, inTLS
}

// setIngressHosts sets Claim.Hosts and Claim.OnlyInTLS.
func (r *reader) setIngressHosts(c *claim.Claim, m *meta, defined, inTLS []string) {
	annotated := r.hostnames(m, "hostname")
	if source, ok := r.annotation(m, "ingress-hostname-source"); ok {
		switch strings.ToLower(source) {
		case "defined-hosts-only":
			annotated = nil
		case "annotation-only":
			defined, inTLS = nil, nil
		default: // an unknown value selects no source
			defined, inTLS, annotated = nil, nil, nil
		}
	}

	c.Hosts = canonicalHosts(append(defined, annotated...)...)
	isInHosts := c.Names
	if onlyInTLS := slices.DeleteFunc(canonicalHosts(inTLS...), isInHosts); len(onlyInTLS) > 0 {
		c.Hosts = union(c.Hosts, onlyInTLS)
		c.OnlyInTLS = onlyInTLS
	}
}

// ingress is an Ingress for which the store keeps more than its claim. Either it has no class, and so uses the current default class, or
// its targets differ from its status. Istio Gateways that refer to the Ingress publish the status.
type ingress struct {
	base   *claim.Claim
	status []string
}

func (i *ingress) claim(s *store) *claim.Claim {
	if i.base.IngressClass != "" {
		return i.base
	}
	c := *i.base
	c.HasDefaultClass = true
	if why := s.whyUnknown(ingressClasses); why != "" {
		c.Unknown = "default ingress class: " + why
		return &c
	}
	c.IngressClass = defaultClass(s.objects[ingressClasses])
	return &c
}

// noteDefaultClass updates lastDefaultClass after an IngressClass was added or changed. If there is no default class now, the last one is
// still remembered, unless this very change has removed its mark as the default.
func (s *store) noteDefaultClass(changed string) {
	current := defaultClass(s.objects[ingressClasses])
	wasDefault := changed == s.lastDefaultClass
	if current != "" || wasDefault {
		s.lastDefaultClass = current
	}
}

// ingressStatus returns the addresses in the status of an Ingress.
func (s *store) ingressStatus(k key) []string {
	if i, ok := s.objects[ingresses][k].(*ingress); ok {
		return i.status
	}
	if c := s.index.Get(claim.Ref{Kind: "ingress", Namespace: k.namespace, Name: k.name}); c != nil {
		return c.Targets // an Ingress of which only the claim is kept has its status as its targets
	}
	return nil
}

// IngressClasses returns the names of all IngressClasses, sorted, or nil if they are unknown.
func (w *Watcher) IngressClasses() (names []string) {
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	if w.store.state[ingressClasses].State == Synced {
		names = []string{}
		for k := range w.store.objects[ingressClasses] {
			names = append(names, k.name)
		}
	}
	slices.Sort(names)
	return names
}

// LastDefaultClass returns the default IngressClass, even if it was deleted since, or "" if there has been none.
func (w *Watcher) LastDefaultClass() string {
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	return w.store.lastDefaultClass
}

// ingressClass is an IngressClass. Only its role as the default class matters.
type ingressClass struct {
	isDefault bool
	created   time.Time
}

func (*ingressClass) claim(*store) *claim.Claim { return nil }

func readIngressClass(_ *reader, m *meta, _, _ *ignoredPart) object {
	return &ingressClass{isDefault: m.Annotations[defaultClassAnnotation] == "true", created: m.CreationTimestamp}
}

// defaultClass returns the class that the API server would set, or "" if there is no default class. Among several default classes, the
// newest wins, then the first by name.
func defaultClass(classes map[key]object) string {
	var name string
	var chosen *ingressClass
	for k, o := range classes {
		class, ok := o.(*ingressClass)
		if !ok || !class.isDefault {
			continue
		}
		winsByName := chosen != nil && class.created.Equal(chosen.created) && k.name < name
		if chosen == nil || class.created.After(chosen.created) || winsByName {
			name, chosen = k.name, class
		}
	}
	return name
}
