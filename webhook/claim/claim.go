// Package claim describes the Kubernetes objects that request host names.
//
// A claim is an object with the host names that it requests. external-dns merges the endpoints of all objects that request a host name, and
// labels the result with only one object, at random. So decisions use all claims of a host name. Package watch reads the objects from an
// API server.
package claim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/source"
)

// Ref identifies an object, like the "resource" label of external-dns.
type Ref struct {
	Kind      string `json:"kind"` // lower case: "ingress", "service", "httproute", "crd" (a DNSEndpoint), "gateway", "ingressroute", …
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
}

// Kinds returns the kinds that package watch can read, as in Ref.
func Kinds() []string { return source.Kinds(source.Required) }

// OptionalKinds returns further kinds that package watch can read: those of OpenShift, Contour, Skipper, Kong and Emissary. Unless these
// kinds are watched, the rules treat them like any unknown kind.
func OptionalKinds() []string { return source.Kinds(source.Optional) }

// Source returns the --source of external-dns that reads objects of one of Kinds or OptionalKinds, and "" for other kinds.
func Source(kind string) string { return source.OfKind(kind) }

// mergedAs returns one common name for all kinds of a source, because external-dns merges their endpoints. Only Traefik has several kinds.
func mergedAs(kind string) string {
	if Source(kind) == "traefik-proxy" {
		return "ingressroute"
	}
	return kind
}

// MergedWith reports whether external-dns merges the object's endpoints with endpoints of a kind, and so may label them with that kind.
func (r Ref) MergedWith(kind string) bool {
	return r.Kind == kind || mergedAs(r.Kind) == mergedAs(kind)
}

// KindOf returns the kind, as in Ref, for a word that a user has written.
func KindOf(word string) string {
	word = strings.ToLower(word)
	if word == "dnsendpoint" {
		return "crd" // as external-dns calls it
	}
	return word
}

// KindOfAlias is like KindOf, but also accepts the other words that kubectl does, such as ingresses or ing.
func KindOfAlias(word string) string {
	switch kind := KindOf(word); kind {
	case "ing", "ingresses":
		return "ingress"
	case "dnsendpoints":
		return "crd"
	case "svc":
		return "service"
	default:
		if one := strings.TrimSuffix(kind, "s"); slices.Contains(Kinds(), one) {
			return one
		}
		return kind
	}
}

// ParseRef parses a "resource" label, such as "ingress/shop/front" or "node/n1".
func ParseRef(label string) (Ref, bool) {
	kind, rest, _ := strings.Cut(label, "/")
	namespace, name, namespaced := strings.Cut(rest, "/")
	if !namespaced {
		namespace, name = "", rest
	}
	if kind == "" || name == "" || strings.Contains(name, "/") {
		return Ref{}, false
	}
	return Ref{strings.ToLower(kind), namespace, name}, true
}

// Compare orders by kind, namespace and name.
func (r Ref) Compare(o Ref) int {
	return cmp.Or(strings.Compare(r.Kind, o.Kind), strings.Compare(r.Namespace, o.Namespace), strings.Compare(r.Name, o.Name))
}

// String returns the format of the "resource" label.
func (r Ref) String() string {
	if r.Namespace == "" {
		return r.Kind + "/" + r.Name
	}
	return r.Kind + "/" + r.Namespace + "/" + r.Name
}

// Claim is a Kubernetes object and the host names that it requests. It must not be modified after it was added to an index.
type Claim struct {
	Ref
	Hosts          []string          // canonical host names that it requests, sorted; "*.apps.example.org" is a wildcard
	IngressClass   string            // class of an Ingress, a Traefik router or an HTTPProxy; an Ingress can have the default class
	ServiceType    string            // the type of a Service; only set with watch.Keep.Filtered
	GatewayClasses []string          // classes of the Gateways a Route is attached to, sorted
	Labels         map[string]string // the object's labels that rules use
	Annotations    map[string]string // the object's annotations that rules and overrides use
	// Ignored has further labels and annotations, in which users may have made a mistake. No rule reads them. It is nil unless
	// watch.Keep.Ignored selects some.
	Ignored *Metadata
	// SpecHosts are the host names in the spec of an object whose annotations may hide them from external-dns, sorted. No decision reads
	// them. They are only set with watch.Keep.Ignored, or with IsTerminating.
	SpecHosts []string
	// Targets are the addresses and host names in the status or the target annotation of the object, canonical and sorted. It is empty if
	// they do not depend on the object and its Gateways alone, as for headless and NodePort Services. TargetsOf returns the targets of one
	// host.
	Targets []string
	// InStatus are the targets in the status of an Ingress whose annotation replaces them, which may be none. Otherwise it is nil.
	InStatus []string
	// HostTargets are the targets of each host, if they differ: for a Service with an internal host name, a DNSEndpoint, or a Route with
	// several Gateways. Otherwise it is nil.
	HostTargets map[string][]string
	// Pending is true if the object publishes the address of a load balancer or Gateway, and at least one of its hosts has no address yet. See
	// Awaits.
	Pending bool
	// WithoutAddress are the Hosts that a controller serves, but for which the object has no address, sorted. Unlike with Pending, the object
	// may never get an address. HostGateways are the Gateways that serve such a host of a Route. Both fields are set with
	// watch.Keep.WithoutAddress. With watch.Keep.Gateway or watch.Keep.Gateways, HostGateways has all hosts.
	WithoutAddress []string
	HostGateways   map[string][]Gateway
	// Gateways are the Gateways that have accepted a Route or that a VirtualService names; an Istio Gateway lists itself. GatewaysOf returns
	// the Gateways of one host. Parents are all Gateways that a Route or VirtualService names, even if they do not exist. Both fields are only
	// set with watch.Keep.Gateways.
	Gateways, Parents []Gateway
	// OnlyInTLS are the Hosts that an Ingress only has in spec.tls, sorted.
	OnlyInTLS []string
	// Left are the Hosts that a Route only has through listeners that it has left, because its status still has their entries, sorted.
	Left []string
	// InheritsHosts is true for a Route that names no host, so that its Hosts are those of its listeners.
	InheritsHosts bool
	// IsCatchAll is true for an object that has a backend for the hosts that it inherits, or for those in OnlyInTLS.
	IsCatchAll bool
	// IsSolver is true for an object that cert-manager has created to answer an HTTP-01 challenge.
	IsSolver bool
	// IsInternal is true for a Service that is not meant to be reached from outside its network. InternalHosts are the Hosts of any other
	// Service for which that is true, sorted. See IsInternalHost.
	IsInternal    bool
	InternalHosts []string
	// IsTerminating is true for an object that was deleted, and waits for its finalizers. It no longer requests the hosts for which it
	// is known to have no address. They are in SpecHosts.
	IsTerminating bool
	// HidesLoadBalancer is true for a Service that publishes its spec.externalIPs instead of the different address of its load balancer.
	HidesLoadBalancer bool
	// IsUnexposed is true if the object names hosts, but its spec requests no address outside the cluster: it is a Route without parents, or a
	// Service of the type ClusterIP that is not headless. ClusterIP is the address of such a Service.
	IsUnexposed bool
	ClusterIP   string
	// HasDefaultClass is true for an Ingress that has no class of its own.
	HasDefaultClass bool
	// HostClasses are the GatewayClasses that serve each host, if they differ between the hosts of a Route. Otherwise it is nil.
	HostClasses map[string][]string
	// Beside are the Hosts for which the object requests only records other than addresses and CNAMEs, sorted. For example, a DNSEndpoint can
	// request only a TXT or MX record for a name whose address another object publishes.
	Beside []string
	// Unserved are host names that a Route requests, but no Gateway accepts now, sorted: the Route is not accepted, or its Gateway or
	// listener does not exist. They are not in Hosts. "" represents the host names of the listeners, if the Route has none of its own.
	Unserved []string
	// HostProperties are the settings for the webhook in a DNSEndpoint, by host and by the name that external-dns passes on, such as
	// "webhook/target". It is nil for other kinds.
	HostProperties map[string]map[string]string
	// ProviderProperties are the settings for other providers in a DNSEndpoint, such as "aws/weight", by host. external-dns does not pass
	// them on to a webhook.
	ProviderProperties map[string][]Property
	// Others are the values of records other than addresses and CNAMEs, by host, each with its type: "TXT v=spf1 -all". Only a DNSEndpoint
	// has them.
	Others map[string][]string
	// SetIDs are the set identifiers of a DNSEndpoint's records. For other objects, the set identifier is in an annotation.
	SetIDs []string
	// HostSetIDs are the set identifiers of each host, with "" for records without an identifier. It is nil if SetIDs is nil.
	HostSetIDs map[string][]string
	// Services are the Services behind the hosts, sorted. HostServices are the Services of each host, if they differ. Both fields are empty if
	// a backend other than a Service may respond.
	Services     []Ref
	HostServices map[string][]Ref
	// NoBackend is true if the object needs no Service to respond, like a redirect or the solver of a certificate. Its response does not
	// show whether the Services of other objects with the same host are ready.
	NoBackend bool
	// UnresolvedRefs is true if a Gateway has accepted the Route, but reports that it cannot use one of its backends. It then answers those
	// requests with an error.
	UnresolvedRefs bool
	// Unconfirmed is true if Unknown is only set because a Gateway has not been seen. Gateways can be read, so it probably does not exist.
	Unconfirmed bool
	// UID identifies the object in Events. It is "" if it is unknown.
	UID string
	// Created is the creation time of the object, or zero if it is unknown.
	Created time.Time
	// Unknown is why the class could not be determined, such as "gateway infra/public: forbidden". It is empty if the class is known.
	Unknown string
}

// Metadata contains labels and annotations of an object.
type Metadata struct{ Labels, Annotations map[string]string }

// Property is a setting for one record of a host.
type Property struct{ Type, SetID, Name, Value string }

// Gateway is a Gateway of the Gateway API that serves a Route, or a Gateway of Istio.
type Gateway struct {
	Namespace, Name string
	Labels          map[string]string // the Gateway's labels that the configuration uses
	ListenerSet     bool              // the Route is attached to a ListenerSet of this Gateway

	// These fields are only set with watch.Keep.Gateways.
	Class     string   // the GatewayClass; "" for Istio
	Listeners []string // the names of the listeners, or of Istio's servers and their ports, that serve the object; nil: any
	Targets   []string // what external-dns publishes for this Gateway

	// These fields are only set in Claim.Parents; for Istio, only Missing is.
	Missing      bool     // the Gateway does not exist or cannot be read, so only its name is known; for a missing ListenerSet, not even that
	Hosts        []string // the hosts that the Gateway serves once it accepts the Route
	AllListeners []string // the names of all listeners that the Gateway has
	// Unaccepted are, by host, the listeners that the Route names, but that its status lacks although it has others of this Gateway.
	Unaccepted map[string][]string
}

// LacksAddress reports whether a controller serves the host, but the object has no address for it. See WithoutAddress.
func (c *Claim) LacksAddress(host string) bool {
	_, found := slices.BinarySearch(c.WithoutAddress, host)
	return found
}

// Names reports whether the object requests exactly this host, not a wildcard that covers it. It uses a binary search, because an object
// can have tens of thousands of hosts.
func (c *Claim) Names(host string) bool {
	_, found := slices.BinarySearch(c.Hosts, host)
	return found
}

// ImpliesWildcard reports whether the host is a wildcard that the object only has from its certificate or from a Gateway's listener, and
// for which it has no backend.
func (c *Claim) ImpliesWildcard(host string) bool {
	return strings.HasPrefix(host, "*.") && !c.IsCatchAll && (c.InheritsHosts && c.Names(host) || slices.Contains(c.OnlyInTLS, host))
}

// Implies reports whether the object has the host without serving it: from a certificate or a listener, or as the solver of a challenge.
func (c *Claim) Implies(host string) bool {
	return c.IsSolver || c.ImpliesWildcard(host) || !c.IsCatchAll && slices.Contains(c.OnlyInTLS, host)
}

// IsInternalHost reports whether the object is a Service that only has the host for clients in its own network.
func (c *Claim) IsInternalHost(host string) bool {
	return c.IsInternal || slices.Contains(c.InternalHosts, host)
}

// Requests reports whether the object requests the host, even if it is a Route that no Gateway accepts now.
func (c *Claim) Requests(host string) bool { return c.Names(host) || c.Wants(host) }

// OnlyBeside reports whether the object requests only records other than addresses and CNAMEs for the host. See Beside.
func (c *Claim) OnlyBeside(host string) bool {
	_, found := slices.BinarySearch(c.Beside, host)
	return found
}

// Wants reports whether a Route requests the host, by name or by a wildcard, although no Gateway accepts it now. See Unserved.
func (c *Claim) Wants(host string) bool {
	if len(c.Unserved) == 0 {
		return false
	}
	_, wanted := slices.BinarySearch(c.Unserved, host)
	_, parent, hasParent := strings.Cut(host, ".")
	for hasParent && !wanted {
		_, wanted = slices.BinarySearch(c.Unserved, "*."+parent)
		_, parent, hasParent = strings.Cut(parent, ".")
	}
	return wanted
}

// TargetsOf returns the targets of one of the Hosts. The caller must not modify the slice.
func (c *Claim) TargetsOf(host string) []string {
	if c.HostTargets == nil {
		return c.Targets
	}
	return c.HostTargets[host]
}

// SetIDsOf returns the set identifiers of a host's records, with "" for records without identifier. The caller must not modify the slice.
func (c *Claim) SetIDsOf(host string) []string {
	switch {
	case c.HostSetIDs != nil:
		return c.HostSetIDs[host]
	case c.Kind == "crd":
		return append(slices.Clip(c.SetIDs), "")
	}
	const name = "set-identifier"
	return []string{cmp.Or(c.Annotations["external-dns.kubernetes.io/"+name], c.Annotations["external-dns.alpha.kubernetes.io/"+name])}
}

// ServicesOf returns the Services behind one of the Hosts. The caller must not modify the slice.
func (c *Claim) ServicesOf(host string) []Ref {
	if c.HostServices == nil {
		return c.Services
	}
	return c.HostServices[host]
}

// Awaits reports whether the object has no address for the host yet, and will get one.
func (c *Claim) Awaits(host string) bool {
	return c.Pending && len(c.TargetsOf(host)) == 0 && c.Names(host) && !c.OnlyBeside(host)
}

// ClassesOf returns the GatewayClasses through which a Route serves the host. The caller must not modify the slice.
func (c *Claim) ClassesOf(host string) []string {
	if classes, ok := c.HostClasses[host]; ok {
		return classes
	}
	return c.GatewayClasses
}

// GatewaysOf returns the Gateways that serve a host. For a host that the object does not name, such as one from a template of external-dns,
// it returns all its Gateways. The caller must not modify the slice.
func (c *Claim) GatewaysOf(host string) []Gateway {
	if gateways, ok := c.HostGateways[host]; ok {
		return gateways
	}
	return c.Gateways
}

// Facts provides the claims at one moment. Its methods have no side effects.
type Facts interface {
	// ByHost returns every claim that requests the canonical host name, by its exact name or by a wildcard that covers it, sorted by Ref.
	// Claims that no Gateway serves are included. The caller must not modify the slice.
	ByHost(host string) []*Claim
	// ByRef returns the claim of an object, or nil.
	ByRef(Ref) *Claim
	// Watched reports whether all objects of a kind are known. If they should be known, but cannot be read, it returns the reason, such as
	// a missing permission. For kinds that are not watched, it returns false and "".
	Watched(kind string) (ok bool, reason string)
}

// NotWanted is the reason that Watched returns for kinds that the configuration excludes.
const NotWanted = "kubernetes.kinds leaves it out"
