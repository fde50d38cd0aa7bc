package watch

import (
	"net/netip"
	"slices"
	"strings"
	"time"
	"unique"

	"sigs.k8s.io/external-dns/source/annotations"

	"github.com/spokedns/spokedns/internal/idn"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim"
	"github.com/spokedns/spokedns/webhook/claim/annotation"
)

// Keep selects the labels and annotations of objects that are kept for rules; a nil function selects none. Annotations of external-dns,
// annotations that override rules, and the class of an Ingress are always kept.
type Keep struct {
	Label      func(key string) bool
	Annotation func(key string) bool
	// Ignored selects those of the other labels and annotations that are kept in Claim.Ignored. It also enables Claim.SpecHosts.
	Ignored func(key string) bool
	// Services enables Claim.Services.
	Services bool
	// WithoutAddress enables Claim.WithoutAddress and Claim.HostGateways.
	WithoutAddress bool
	// Gateway selects the Gateways that external-dns reads; nil selects all. A host that a selected Gateway serves gets no addresses of
	// unselected Gateways. While a Route names a selected Gateway that serves none of the Route's hosts, the hosts that only unselected
	// Gateways serve are in Claim.Unserved. Setting Gateway also enables Claim.HostGateways for hosts with an address.
	Gateway func(claim.Gateway) bool
	// Gateways enables Claim.Gateways and Claim.Parents, and Claim.HostGateways for all hosts.
	Gateways bool
	// Filtered returns why the filters of external-dns exclude a host of a claim, or "". It is nil if external-dns has no filters. Setting
	// Filtered enables Claim.ServiceType and claim.Deselected.
	Filtered func(c *claim.Claim, host string) string
	// Prefixes lists which of its two standard annotation prefixes external-dns reads, or is nil if that is unknown. Prefixes has no effect if
	// Config.AnnotationPrefix is set.
	Prefixes []string
}

// reader converts API objects to what the store keeps of them.
type reader struct {
	keep     Keep
	prefixes []string // the possible prefixes of external-dns's annotations, each ending in "/"
	custom   bool     // prefixes has one custom prefix, which replaces both standard prefixes, also for overrides
}

// ownPrefix is the prefix of external-dns's annotations in claims, whatever prefix they have in the objects.
const ownPrefix = annotation.Prefix

// olderPrefix is the prefix of external-dns's annotations before v0.22.
const olderPrefix = annotation.AlphaPrefix

func newReader(keep Keep, prefix string) *reader {
	if prefix != "" {
		return &reader{keep: keep, prefixes: []string{prefix}, custom: true}
	}
	unread := func(prefix string) bool { return len(keep.Prefixes) > 0 && !slices.Contains(keep.Prefixes, prefix) }
	return &reader{keep: keep, prefixes: slices.DeleteFunc([]string{ownPrefix, olderPrefix}, unread)}
}

// meta contains the metadata that this package needs.
type meta struct {
	Version
	Name              string            `json:"name"`
	Namespace         string            `json:"namespace"`
	CreationTimestamp time.Time         `json:"creationTimestamp"`
	DeletionTimestamp time.Time         `json:"deletionTimestamp"`
	Labels            map[string]string `json:"labels"`
	Annotations       map[string]string `json:"annotations"`
}

func (m *meta) key() key { return key{intern(m.Namespace), m.Name} }

// solverLabel marks the Ingresses and HTTPRoutes that cert-manager creates for HTTP-01 challenges.
const solverLabel = "acme.cert-manager.io/http01-solver"

// baseClaim returns a claim with the metadata of an object.
func (r *reader) baseClaim(kind string, m *meta) *claim.Claim {
	c := &claim.Claim{
		Ref:           claim.Ref{Kind: kind, Namespace: intern(m.Namespace), Name: m.Name},
		Labels:        r.keptLabels(m),
		Annotations:   r.annotations(m),
		UID:           m.UID,
		Created:       m.CreationTimestamp,
		IsTerminating: !m.DeletionTimestamp.IsZero(),
		IsSolver:      m.Labels[solverLabel] == "true",
	}
	labels, annotations := r.ignored(m.Labels, c.Labels), r.ignored(m.Annotations, c.Annotations)
	if labels != nil || annotations != nil {
		c.Ignored = &claim.Metadata{Labels: labels, Annotations: annotations}
	}
	return c
}

// ignored returns those of an object's labels or annotations that are not kept, and that Keep.Ignored selects.
func (r *reader) ignored(all, kept map[string]string) map[string]string {
	return filter(all, func(key string) bool {
		_, isKept := kept[key]
		return !isKept && r.keep.Ignored != nil && r.keep.Ignored(key)
	})
}

func (r *reader) keptLabels(m *meta) map[string]string {
	return filter(m.Labels, func(k string) bool { return r.keep.Label != nil && r.keep.Label(k) })
}

// annotations returns the annotations to keep. An annotation with a custom prefix is kept twice: as it is, and with ownPrefix instead.
func (r *reader) annotations(m *meta) map[string]string {
	kept := filter(m.Annotations, r.keepsAnnotation)
	if !r.custom {
		return kept
	}
	customPrefix := r.prefixes[0]
	for k, v := range m.Annotations {
		if name, ok := strings.CutPrefix(k, customPrefix); ok {
			kept[intern(ownPrefix+name)] = v
		}
	}
	return kept
}

func (r *reader) keepsAnnotation(k string) bool {
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(k, prefix) }
	if slices.ContainsFunc(r.prefixes, hasPrefix) {
		return true
	}
	isOverride := hasPrefix(ownPrefix+"webhook-") || hasPrefix(olderPrefix+"webhook-")
	if !r.custom && isOverride {
		return true // overrides apply with either prefix: an object that an override excludes from a view must not appear there
	}
	isOfReplacedOperator := hasPrefix("hub-dns-operator.io/") || hasPrefix("bindy.firestoned.io/")
	if isOfReplacedOperator || k == ingressClassAnnotation {
		return true
	}
	return r.keep.Annotation != nil && r.keep.Annotation(k)
}

func filter(from map[string]string, wanted func(string) bool) map[string]string {
	var chosen map[string]string
	for k, v := range from {
		if wanted(k) {
			if chosen == nil {
				chosen = map[string]string{}
			}
			chosen[intern(k)] = v
		}
	}
	return chosen
}

// annotation returns an annotation of external-dns, with the first prefix that the object has.
func (r *reader) annotation(m *meta, name string) (string, bool) {
	for _, prefix := range r.prefixes {
		if v, ok := m.Annotations[prefix+name]; ok {
			return v, true
		}
	}
	return "", false
}

// hostnames returns the hosts in a comma-separated annotation. If it is unknown which prefix external-dns reads, it combines the
// annotations of all prefixes, so that no name lacks its claim. However, if the webhook itself publishes names for objects without an
// address, it uses only the first annotation found.
func (r *reader) hostnames(m *meta, name string) []string {
	var all []string
	for _, prefix := range r.prefixes {
		list, found := m.Annotations[prefix+name]
		if !found {
			continue
		}
		all = append(all, splitList(list)...)
		isPrefixKnown := len(r.keep.Prefixes) > 0
		if isPrefixKnown || r.keep.WithoutAddress {
			break
		}
	}
	return all
}

// targetAnnotation returns what external-dns publishes instead of the object's status. It is nil if there is no annotation, and empty if
// the annotation has no valid target.
func (r *reader) targetAnnotation(m *meta) []string {
	list, _ := r.annotation(m, "target")
	if list == "" {
		return nil
	}
	valid := targets(splitList(list)...)
	return append([]string{}, valid...) // never nil
}

// isIgnored reports whether external-dns ignores the object, because an annotation assigns it to another controller.
func (r *reader) isIgnored(m *meta) bool {
	v, ok := r.annotation(m, "controller")
	return ok && v != annotation.OwnController
}

// setSpecHosts sets Claim.SpecHosts.
func (r *reader) setSpecHosts(c *claim.Claim, m *meta, hosts ...string) {
	if r.keep.Ignored == nil || len(c.Annotations) == 0 {
		return
	}
	_, hasIngressSource := r.annotation(m, "ingress-hostname-source")
	_, hasGatewaySource := r.annotation(m, "gateway-hostname-source")
	if r.isIgnored(m) || hasIngressSource || hasGatewaySource {
		c.SpecHosts = canonicalHosts(hosts...)
	}
}

// splitList splits a list in the same way as external-dns, so that every name that external-dns publishes has a claim.
func splitList(s string) []string {
	list := annotations.SplitHostnameAnnotation(s)
	for i := range list {
		list[i] = strings.Clone(list[i]) // otherwise the name would keep the whole annotation in memory
	}
	return list
}

// canonicalHosts returns the canonical form of all valid host names, sorted and without duplicates.
func canonicalHosts(names ...string) []string {
	var canonical []string
	for _, n := range names {
		if c, ok := canonicalHost(n); ok {
			canonical = append(canonical, c)
		}
	}
	return sortedSet(canonical)
}

func canonicalHost(name string) (string, bool) {
	name, err := idn.ASCII(name)
	if err != nil {
		return "", false
	}
	name, err = backend.Name(name)
	return name, err == nil
}

// targets returns the canonical form of addresses and host names, sorted and without duplicates.
func targets(values ...string) []string {
	var canonical []string
	for _, v := range values {
		if addr, err := netip.ParseAddr(v); err == nil {
			canonical = append(canonical, intern(addr.String()))
		} else if name, ok := canonicalHost(v); ok {
			canonical = append(canonical, intern(name))
		}
	}
	return sortedSet(canonical)
}

// setTargets sets the hosts of a claim, and the union of their targets. It sets the targets of each host only if they differ.
func setTargets(c *claim.Claim, perHost map[string][]string) {
	c.Hosts, c.Targets, c.HostTargets = nil, nil, nil
	for host, ofHost := range perHost {
		differsFromEarlierHosts := len(c.Hosts) > 0 && !slices.Equal(ofHost, c.Targets)
		if differsFromEarlierHosts {
			c.HostTargets = perHost
		}
		c.Hosts = append(c.Hosts, host)
		c.Targets = union(c.Targets, ofHost)
	}
	slices.Sort(c.Hosts)
}

// setWithoutAddress sets WithoutAddress to the hosts for which a claim waits for an address.
func (r *reader) setWithoutAddress(c *claim.Claim) {
	if !r.keep.WithoutAddress || !c.Pending {
		return
	}
	hasNoAddressAtAll := c.HostTargets == nil && len(c.Targets) == 0
	if hasNoAddressAtAll {
		c.WithoutAddress = c.Hosts
		return
	}
	c.WithoutAddress = slices.DeleteFunc(slices.Clone(c.Hosts), func(host string) bool { return !c.Awaits(host) })
}

// union returns the sorted union of two sorted lists.
func union(a, b []string) []string {
	if len(a) == 0 {
		return b
	}
	if len(b) == 0 {
		return a
	}
	return sortedSet(slices.Concat(a, b))
}

// sortedSet sorts a list in place, and removes duplicates.
func sortedSet(list []string) []string {
	slices.Sort(list)
	return slices.Clip(slices.Compact(list))
}

// intern returns a shared copy of a string that many objects contain.
func intern(s string) string {
	if s == "" {
		return ""
	}
	return unique.Make(s).Value()
}
