package simulation

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/claim/zonesource"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/tree"
)

// history is the input of one simulation. It is plain data, so that shrink can remove any part of it.
//
// external-dns is the linked release, with the registry txt or noop. No history has zones that are found at a service, provider properties
// of DNSEndpoints, ownership records in the oldest format, flattened CNAMEs, or the objects of Skipper, Kong and Emissary. make compare has
// them, but without outages.
type history struct {
	Installation installation
	Config       configuration
	Objects      []object // the objects that exist at the start
	Exclusion    exclusion
	Steps        []step
}

// installation contains the settings that do not change during a history.
type installation struct {
	Sources                           []string
	Prefix                            prefixMode
	Namespace                         string
	LabelFilter, AnnotationFilter     string
	IngressClasses, ServiceTypes      []string
	GatewayName, GatewayNamespace     string
	GatewayLabelFilter                string
	ListenerSets                      bool
	FiltersUnknown                    bool // the webhook's configuration does not repeat the filters
	Owner, TXTPrefix, TXTSuffix       string
	WildcardReplacement               string
	Labelled                          bool          // external-dns requests the records below /labels
	SlowInterval                      bool          // external-dns's --interval is 20 s instead of 4 s
	Latency                           time.Duration // the delay between external-dns's requests
	MaxWait, IdleWait                 time.Duration
	AllKinds, StateLease, TwoReplicas bool
	SetIDs                            bool          // the DNS services store set identifiers
	ServerTimeout                     time.Duration // how long the requests to a DNS server that is down hang
	Policy                            string        // external-dns's --policy; "": sync
	EncryptionKey                     string        // --txt-encrypt-aes-key
	NoRegistry                        bool          // --registry=noop
	DefaultTarget                     string        // --default-targets
	ForceDefault                      bool          // --force-default-targets
	Template                          bool          // --fqdn-template gives names to the objects that are Templated

	Wrappers []memberKind // each target is the only member of these combined targets, from the inside out

	LocalView bool `shrink:"never"` // the view on server 0 is local, so each pod has a server 0 of its own

	DomainFilter *zonesource.DomainFilter `shrink:"whole"` // of the view on server 0
}

// deletes reports whether the --policy of external-dns allows deletions.
func (in installation) deletes() bool { return in.Policy == "" }

// interval returns external-dns's --interval.
func (in installation) interval() time.Duration {
	if in.SlowInterval {
		return 20 * time.Second
	}
	return 4 * time.Second
}

// prefixMode selects the annotation prefixes that external-dns reads.
type prefixMode string

const (
	bothPrefixes prefixMode = ""
	newerPrefix  prefixMode = "external-dns.kubernetes.io/"
	olderPrefix  prefixMode = "external-dns.alpha.kubernetes.io/"
	customPrefix prefixMode = "dns.example.org/"
)

// configuration contains the settings that a reload can change.
type configuration struct {
	Views      []viewSettings
	Targets    tree.Targets
	Overrides  policy.Overrides
	Names      policy.Names
	Rails      *config.Rails `shrink:"whole"` // nil: the defaults
	NoFailover bool
}

// viewSettings is a view on one of the DNS servers. The server determines its zones.
type viewSettings struct {
	Name      string
	Server    int `shrink:"never"`
	TTL       time.Duration
	Rules     []policy.Rule
	Prefer    []string
	Addresses policy.Addresses
	ZonesFrom *zonesource.From `shrink:"whole"`
}

// exclusion is the mechanism that excludes the objects that are marked as Excluded.
type exclusion string

const (
	byLabelFilter     exclusion = "--label-filter"
	byRefusal         exclusion = "names.allow"
	byLabelRule       exclusion = "a rule for their label, in the view of server 0"
	byAddressRule     exclusion = "a rule for their address, in the view of server 0"
	excludedNamespace           = "excluded"
	excludedLabel               = "excluded"
	excludedRange               = "10.66.0.0/16"
)

// object is a Kubernetes object that requests host names.
type object struct {
	Name         string `shrink:"never"`
	Kind         string `shrink:"never"`
	Namespace    string `shrink:"never"`
	Hosts        []string
	Addresses    []string // in its status or spec; routes have those of their Gateways
	Class        string
	Gateways     []string
	Listener     string // the sectionName in a route's references; "": all listeners
	Templated    bool   // its only host comes from --fqdn-template
	NodePort     bool   // a Service has the address of a node
	ClusterIP    bool   // a Service only has an address in the cluster, which external-dns does not publish
	ExternalName string // a Service is an alias of this host
	Certificate  string // a host that an Ingress has under tls
	Text         string // a TXT record of a DNSEndpoint
	Labels       map[string]string
	Annotations  map[string]string
	Unready      bool // its Service has no ready endpoints
	Excluded     bool `shrink:"never"`
}

// step is one event, and the time until the next one.
type step struct {
	Put     *object
	Delete  string
	IsStuck bool // the deleted object loses its address, but a finalizer keeps it in the API server
	Reload  *configuration
	Move    *move          `shrink:"whole"`
	Foreign *foreignRecord `shrink:"whole"`
	Restore *restore       `shrink:"whole"`
	Restart bool           // the leader restarts
	Begin   *fault         `shrink:"whole"`
	End     *fault         `shrink:"whole"`
	Wait    time.Duration
}

// move gives new addresses to a Gateway, a load balancer or the site.
type move struct {
	Name      string
	Addresses []string
}

// foreignRecord is a record that another program adds.
type foreignRecord struct {
	Server            int
	Host, Type, Value string
}

// restore replaces the zones of a server by a backup, which was made a number of steps earlier.
type restore struct{ Server, Age int }

// fault is a temporary problem. All faults end after the last step.
type fault struct {
	Kind    faultKind
	Subject string
}

type faultKind string

const (
	serverDown      faultKind = "DNS server is down"
	updatesRejected faultKind = "DNS servers reject the updates of"
	apiDown         faultKind = "API server is unreachable"
	forbidden       faultKind = "the webhook may not read"
	crdMissing      faultKind = "the CRD is missing for"
	externalDNSLags faultKind = "external-dns receives no changes"
	addressLost     faultKind = "the address is lost for"
	addressDown     faultKind = "health checks fail for"
	classMissing    faultKind = "the default IngressClass is missing"
	objectMissing   faultKind = "the object is deleted until it is created again:"
	urlFails        faultKind = "an update URL fails at"
	statusLags      faultKind = "the status of routes is not updated"
	statusKeeps     faultKind = "the status of routes keeps the entries of former references"
)

func (f fault) String() string { return strings.TrimSpace(string(f.Kind) + " " + f.Subject) }

// world is the state of everything but the webhook and the zones, between two steps. It is immutable.
type world struct {
	config    configuration
	identity  string              // the UID of namespace kube-system; "" stands for that of the first cluster
	objects   []object            // the oldest first
	created   map[string]int      // the minute in which each object was created, by its name
	addresses map[string][]string // by the name of a Gateway, a load balancer or the site
	faults    map[fault]bool
	// former are the objects when the fault statusLags or statusKeeps began.
	former map[faultKind][]object
	// stuck are the deleted objects that a finalizer keeps. The properties and the settled states ignore them.
	stuck []object
}

// worlds returns the world at the start, after each step, and after all faults have ended.
func (h *history) worlds() []world {
	w := world{config: h.Config, created: map[string]int{}, addresses: initialAddresses(), faults: map[fault]bool{}}
	for _, o := range h.Objects {
		w = w.after(step{Put: &o}, len(w.objects))
	}
	all := []world{w}
	for i, s := range h.Steps {
		w = w.after(s, len(h.Objects)+i)
		all = append(all, w)
	}
	w.faults = nil
	return append(all, w)
}

// after returns the world after a step. number determines the creation time of a new object.
func (w world) after(s step, number int) world {
	w.objects = slices.Clone(w.objects)
	w.created = maps.Clone(w.created)
	w.addresses = maps.Clone(w.addresses)
	w.faults = maps.Clone(w.faults)

	if s.Put != nil {
		w.stuck = slices.DeleteFunc(slices.Clone(w.stuck), func(o object) bool { return o.Name == s.Put.Name })
		hasMoved := func(o object) bool { return o.Name == s.Put.Name && o.Namespace != s.Put.Namespace }
		w.objects = slices.DeleteFunc(w.objects, hasMoved)
		if i := slices.IndexFunc(w.objects, func(o object) bool { return o.Name == s.Put.Name }); i >= 0 {
			w.objects[i] = *s.Put
		} else {
			w.objects = append(w.objects, *s.Put)
			w.created[s.Put.Name] = number
		}
	}
	isDeleted := func(o object) bool { return o.Name == s.Delete }
	if i := slices.IndexFunc(w.objects, isDeleted); i >= 0 && s.IsStuck && w.objects[i].canLoseAddress() {
		w.stuck = append(slices.Clip(w.stuck), w.objects[i])
	}
	w.objects = slices.DeleteFunc(w.objects, isDeleted)

	if s.Reload != nil {
		w.config = *s.Reload
	}
	if s.Move != nil {
		w.addresses[s.Move.Name] = s.Move.Addresses
	}

	beginsStatusFault := s.Begin != nil && (s.Begin.Kind == statusLags || s.Begin.Kind == statusKeeps)
	if beginsStatusFault && !w.faults[*s.Begin] {
		// A copy, because earlier worlds share the map.
		w.former = map[faultKind][]object{statusLags: w.former[statusLags], statusKeeps: w.former[statusKeeps]}
		w.former[s.Begin.Kind] = w.objects
	}
	if s.Begin != nil {
		w.faults[*s.Begin] = true
	}
	if s.End != nil {
		delete(w.faults, *s.End)
	}
	return w
}

// canLoseAddress reports whether the object's own status, or its target annotation, decides whether it has an address.
func (o object) canLoseAddress() bool {
	isLoadBalancer := o.Kind == "service" && !o.NodePort && !o.ClusterIP && o.ExternalName == ""
	return isLoadBalancer || o.isRoute() || isRouter(o.Kind) || slices.Contains([]string{"ingress", "httpproxy", "route"}, o.Kind)
}

// has reports whether there is a fault of one of the kinds.
func (w world) has(kinds ...faultKind) bool {
	for f := range w.faults {
		if slices.Contains(kinds, f.Kind) {
			return true
		}
	}
	return false
}

func (w world) isServerDown(server int) bool {
	return w.faults[fault{serverDown, strconv.Itoa(server)}]
}

// withOnlyFaults returns the world with only the faults of these kinds.
func (w world) withOnlyFaults(kinds ...faultKind) world {
	w.faults = maps.Clone(w.faults)
	maps.DeleteFunc(w.faults, func(f fault, _ bool) bool { return !slices.Contains(kinds, f.Kind) })
	if !w.has(statusLags, statusKeeps) {
		w.former = nil
	}
	return w
}

// lost reports whether an object, a Gateway, a load balancer or the site has lost its address. For ROUTE/GATEWAY, it reports whether the
// Gateway rejects the route.
func (w world) lost(name string) bool { return w.faults[fault{addressLost, name}] }

// lacks reports whether a Gateway, a load balancer, the site's ConfigMap or an IngressClass is deleted for a while.
func (w world) lacks(name string) bool { return w.faults[fault{objectMissing, name}] }

// reference is an element of a route's parentRefs.
type reference struct{ gateway, listener string }

func (o object) references() (all []reference) {
	for _, name := range o.Gateways {
		all = append(all, reference{name, o.Listener})
	}
	return all
}

// inStatus returns the references for which the status of a route has an entry.
func (w world) inStatus(o object) []reference {
	isSameObject := func(old object) bool { return old.Name == o.Name && old.Namespace == o.Namespace }
	before := func(kind faultKind) []reference {
		if i := slices.IndexFunc(w.former[kind], isSameObject); i >= 0 {
			return w.former[kind][i].references()
		}
		return nil
	}
	current := o.references()
	switch {
	case w.has(statusLags):
		return before(statusLags)
	case w.has(statusKeeps):
		outdated := slices.DeleteFunc(before(statusKeeps), func(old reference) bool { return slices.Contains(current, old) })
		return append(outdated, current...)
	default:
		return current
	}
}

// String returns the history as steps that a person can follow.
func (h *history) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "installation: %s\nconfiguration: %s\n", compact(h.Installation), compact(h.Config))
	if h.Exclusion != "" {
		fmt.Fprintf(&b, "objects are excluded by %s\n", h.Exclusion)
	}
	for _, o := range h.Objects {
		fmt.Fprintf(&b, "at the start: %s\n", compact(o))
	}
	for i, s := range h.Steps {
		fmt.Fprintf(&b, "step %d: %s\n", i+1, s)
	}
	return b.String()
}

func (s step) String() string {
	var parts []string
	add := func(happens bool, verb string, what any) {
		if happens {
			parts = append(parts, strings.TrimSpace(verb+" "+compact(what)))
		}
	}
	add(s.Put != nil, "apply", s.Put)
	add(s.Delete != "", "delete", s.Delete)
	add(s.IsStuck, "its finalizer is stuck", "")
	add(s.Reload != nil, "reload", s.Reload)
	add(s.Move != nil, "new addresses:", s.Move)
	add(s.Foreign != nil, "another program adds", s.Foreign)
	add(s.Restore != nil, "zones are restored:", s.Restore)
	add(s.Restart, "the leader restarts", "")
	add(s.Begin != nil, "fault begins:", s.Begin)
	add(s.End != nil, "fault ends:", s.End)
	add(s.Wait > 0, "wait", s.Wait)
	return strings.Join(parts, "; ")
}
