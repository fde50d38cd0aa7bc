package tree

import (
	"cmp"
	"fmt"
	"net/netip"

	"github.com/spokedns/spokedns/webhook/policy/health"
)

// Resolve selects a host name whose addresses are published.
type Resolve struct {
	Target      string   `yaml:"target" help:"target that has the host name; default: the host name is that of each object's load balancer"`
	NameServers []string `yaml:"nameServers" help:"resolvers to ask, as ADDRESS or ADDRESS:PORT; default: those in /etc/resolv.conf"`
}

// Host is a host name that a target resolves.
type Host struct{ Target, Name string }

// Lookup is what DNS says about a Host.
type Lookup struct {
	Addresses  []string // the last ones that were found, of each family
	Aliases    []string // the names by which they were found
	Problem    string   // why the addresses may be outdated
	IsCurrent  bool     // the last lookup has found an address; without it and a Problem, none has ended yet
	Unanswered [2]bool  // the last lookup has got no answer for this family
}

// Lookups are the results of lookups at one time. Equal values have the same results.
type Lookups interface{ Of(Host) Lookup }

// SetWord parses the short form: the name of the target.
func (r *Resolve) SetWord(text string) error {
	r.Target = text
	return nil
}

// Servers returns the address and port of each name server, or "" for a text that is neither ADDRESS nor ADDRESS:PORT.
func (r *Resolve) Servers() []string {
	const dnsPort = 53
	servers := make([]string, len(r.NameServers))
	for i, text := range r.NameServers {
		if addr, err := netip.ParseAddr(text); err == nil {
			servers[i] = netip.AddrPortFrom(addr, dnsPort).String()
		} else if socket, err := netip.ParseAddrPort(text); err == nil && socket.Port() != 0 {
			servers[i] = socket.String()
		}
	}
	return servers
}

func (r *Resolve) traits() Traits {
	t := Traits{Text: "the addresses of the host name of " + cmp.Or(r.Target, "the object"), LooksUp: true, MayBePrivate: true}
	if t.UsesOwn = r.Target == ""; !t.UsesOwn {
		t.Members = []string{r.Target}
	}
	return t
}

func (r *Resolve) validate(v validation) {
	if r.Target != "" {
		v.member(v.path+".target", r.Target, false)
	}
	for i, server := range r.Servers() {
		if server == "" {
			v.Add(fmt.Sprintf("%s.nameServers[%d]", v.path, i), r.NameServers[i], "must be an address such as 9.9.9.9 or 10.0.0.1:5353")
		}
	}
}

// lookUp returns the value that a target resolves, and what DNS says if that is a host name.
func (*Resolve) lookUp(n *Node, q query) (source Value, lookup Lookup) {
	if source = ValueOf(q.Own); len(n.members) > 0 {
		source = n.members[0].asMember(q)
	}
	if source.Host != "" && n.lookups != nil {
		lookup = n.lookups.Of(Host{n.name, source.Host})
	}
	return source, lookup
}

func (r *Resolve) observe(n *Node) {
	if source, lookup := r.lookUp(n, query{}); n.works() && source.Host != "" && !lookup.IsCurrent {
		n.state, n.why = health.Unknown, lookup.Problem
	}
}

func (r *Resolve) derive(n *Node, q query) Value {
	source, lookup := r.lookUp(n, q)
	if source.Host == "" {
		return source
	}
	found := ValueOf(lookup.Addresses)
	if found.IsEmpty() {
		found = Unknown(cmp.Or(lookup.Problem, source.Host+" is being looked up"))
		found.IsPending = lookup.Problem == ""
	}
	// Many resolvers never answer for one family, so that only matters to a name with such records. IPv6 addresses that are from another
	// member must still go.
	for i, existing := range ValueOf(q.Published).Families {
		if f := &found.Families[i]; lookup.Unanswered[i] && len(f.Addresses) == 0 && len(existing.Addresses) > 0 && (i == IPv4 || !q.isMember) {
			f.IsUnknown, found.Why = true, "the resolver gives no answer for one address family of "+source.Host
		}
	}
	found.Resolved, found.Via = lookup.Addresses, append([]string{source.Host}, lookup.Aliases...)
	return found
}

func (r *Resolve) explain(n *Node, q query) string {
	switch source, lookup := r.lookUp(n, q); {
	case len(lookup.Addresses) == 0:
		return "" // the reason for the hold says so
	case lookup.Problem != "":
		return source.Host + " cannot be looked up now, and keeps its last addresses"
	default:
		return "the addresses are those of " + source.Host
	}
}
