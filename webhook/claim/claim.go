// Package claim describes the Kubernetes objects that request host names.
//
// external-dns merges the endpoints of all objects that request a host name, and labels the result with only one of them, at random. So
// decisions use all claims of a host name. Package watch reads the objects from an API server.
package claim

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"
)

// Ref identifies an object, like the "resource" label of external-dns.
type Ref struct {
	Kind      string // lower case: "ingress", "service", "httproute", "crd" (a DNSEndpoint), "gateway", "virtualservice", "ingressroute", …
	Namespace string
	Name      string
}

// MarshalJSON implements json.Marshaler. The fields in upper case are those of the first release.
func (r Ref) MarshalJSON() ([]byte, error) {
	type ref Ref
	return json.Marshal(struct {
		LowerKind      string `json:"kind"`
		LowerNamespace string `json:"namespace"`
		LowerName      string `json:"name"`
		ref
	}{r.Kind, r.Namespace, r.Name, ref(r)})
}

// Kinds returns the kinds that package watch can read, as in Ref.
func Kinds() []string {
	return []string{
		"ingress", "service", "httproute", "grpcroute", "tlsroute", "tcproute", "udproute", "crd",
		"gateway", "virtualservice", "ingressroute", "ingressroutetcp", "ingressrouteudp",
	}
}

// OptionalKinds returns further kinds that package watch can read: the Route of OpenShift and the HTTPProxy of Contour. Unless they are
// watched, their names are decided like those of any unknown kind.
func OptionalKinds() []string { return []string{"route", "httpproxy"} }

// Source returns the --source of external-dns that reads objects of one of Kinds or OptionalKinds, and "" for other kinds.
func Source(kind string) string {
	switch kind {
	case "ingress", "service", "crd":
		return kind
	case "httproute", "grpcroute", "tlsroute", "tcproute", "udproute":
		return "gateway-" + kind
	case "gateway", "virtualservice":
		return "istio-" + kind
	case "ingressroute", "ingressroutetcp", "ingressrouteudp":
		return "traefik-proxy"
	case "route":
		return "openshift-route"
	case "httpproxy":
		return "contour-httpproxy"
	}
	return ""
}

// mergedAs returns one common name for all kinds of a source, because external-dns merges their endpoints. Only Traefik has several kinds.
func mergedAs(kind string) string {
	if Source(kind) == "traefik-proxy" {
		return "ingressroute"
	}
	return kind
}

// MergedWith reports whether external-dns merges the endpoints of the object with those of a kind. Their label may then name that kind.
func (r Ref) MergedWith(kind string) bool { return mergedAs(r.Kind) == mergedAs(kind) }

// KindOf returns the kind, as in Ref, for a word that a user has written.
func KindOf(word string) string {
	if word = strings.ToLower(word); word == "dnsendpoint" {
		return "crd" // as external-dns calls it
	}
	return word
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
	IngressClass   string            // of an Ingress, a router of Traefik or an HTTPProxy; an Ingress can have the default class
	ServiceType    string            // the type of a Service; only set with watch.Keep.Filtered
	GatewayClasses []string          // classes of the Gateways a Route is attached to, sorted
	Labels         map[string]string // the object's labels that rules use
	Annotations    map[string]string // the object's annotations that rules and overrides use
	// Targets are the addresses and host names in the status or the target annotation of the object, canonical and sorted. It is empty if
	// they do not depend on the object and its Gateways alone, as for headless and NodePort Services. TargetsOf returns the targets of one
	// host.
	Targets []string
	// HostTargets are the targets of each host, if they differ: for a Service with an internal host name, a DNSEndpoint, or a Route with
	// several Gateways. Otherwise it is nil.
	HostTargets map[string][]string
	// Pending is true if the object publishes the address of a load balancer or Gateway, and at least one of its hosts has none yet. See
	// Awaits.
	Pending bool
	// WithoutAddress are those of Hosts that a controller serves, but for which the object has no address, sorted. Unlike with Pending, it
	// may never get one. HostGateways are the Gateways that serve such a host of a Route. Both are only set with watch.Keep.WithoutAddress.
	// With watch.Keep.Gateway or watch.Keep.Gateways, HostGateways has all hosts.
	WithoutAddress []string
	HostGateways   map[string][]Gateway
	// Gateways are those that have accepted a Route, those that a VirtualService names, or an Istio Gateway itself. GatewaysOf returns those
	// of one host. Parents are all that a Route or VirtualService names, even if they do not exist. Both are only set with
	// watch.Keep.Gateways.
	Gateways, Parents []Gateway
	// HasDefaultClass is true for an Ingress that has no class of its own.
	HasDefaultClass bool
	// HostClasses are the GatewayClasses that serve each host, if they differ between the hosts of a Route. Otherwise it is nil.
	HostClasses map[string][]string
	// Beside are those of Hosts for which the object has no address or CNAME, sorted. For example, a DNSEndpoint can request only a TXT or
	// MX record for a name whose address another object publishes.
	Beside []string
	// Unserved are host names that a Route requests, but no Gateway accepts now, sorted: the Route is not accepted, or its Gateway or
	// listener does not exist. They are not in Hosts. "" represents the host names of the listeners, if the Route has none of its own.
	Unserved []string
	// HostProperties are the settings for the webhook in a DNSEndpoint, by host and by the name that external-dns passes on, such as
	// "webhook/target". Otherwise it is nil.
	HostProperties map[string]map[string]string
	// Others are the values of records other than addresses and CNAMEs, by host, each with its type: "TXT v=spf1 -all". Only a DNSEndpoint
	// has them.
	Others map[string][]string
	// SetIDs are the set identifiers of a DNSEndpoint's records. For other objects, the set identifier is in an annotation.
	SetIDs []string
	// HostSetIDs are those of each host, with "" for records that have none. It is nil if SetIDs is.
	HostSetIDs map[string][]string
	// Services are the Services behind the hosts, sorted; HostServices are those of each host, if they differ. Both are empty if something
	// other than a Service may respond.
	Services     []Ref
	HostServices map[string][]Ref
	// NoBackend is true if the object needs no Service to respond, like a redirect or the solver of a certificate. Its response does not
	// show whether the Services of other objects with the same host are ready.
	NoBackend bool
	// Created is the creation time of the object, or zero if it is unknown.
	Created time.Time
	// Unknown is why the class could not be determined, such as "gateway infra/public: forbidden". It is empty if the class is known.
	Unknown string
}

// Gateway is a Gateway of the Gateway API that serves a Route, or a Gateway of Istio.
type Gateway struct {
	Namespace, Name string
	Labels          map[string]string // those that the configuration uses
	ListenerSet     bool              // the Route is attached to one of its ListenerSets

	// These fields are only set with watch.Keep.Gateways.
	Class     string   // "" for Istio
	Listeners []string // the names of the listeners, or of Istio's servers and their ports, that serve the object; nil: any
	Targets   []string // what external-dns publishes for this Gateway
}

// LacksAddress reports whether the host is in WithoutAddress.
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

// OnlyBeside reports whether the host is in Beside.
func (c *Claim) OnlyBeside(host string) bool {
	_, found := slices.BinarySearch(c.Beside, host)
	return found
}

// Wants reports whether the host is in Unserved, or is covered by a wildcard there.
func (c *Claim) Wants(host string) bool {
	_, wanted := slices.BinarySearch(c.Unserved, host)
	for _, rest, below := strings.Cut(host, "."); below && !wanted && len(c.Unserved) > 0; _, rest, below = strings.Cut(rest, ".") {
		_, wanted = slices.BinarySearch(c.Unserved, "*."+rest)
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

// SetIDsOf returns the set identifiers of the records for a host, with "" for those that have none. The caller must not modify the slice.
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
