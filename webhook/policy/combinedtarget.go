package policy

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/policy/combine"
	"github.com/spokedns/spokedns/webhook/policy/nat"
)

// Resolve selects a host name whose addresses are published.
type Resolve struct {
	Target      string   `yaml:"target" help:"target that has the host name; default: the host name is that of each object's load balancer"`
	NameServers []string `yaml:"nameServers" help:"resolvers to ask, as ADDRESS or ADDRESS:PORT; default: those in /etc/resolv.conf"`
}

// SetWord parses the short form: the name of the target.
func (r *Resolve) SetWord(text string) error {
	r.Target = text
	return nil
}

// HostPart combines an IPv6 prefix with the rest of an address.
type HostPart struct {
	Prefix  string `yaml:"prefix" help:"target whose IPv6 address has the prefix; its IPv4 addresses are published, too"`
	Address string `yaml:"address" help:"fixed host part, such as ::80; default: that of each object's own IPv6 address"`
	Length  int    `yaml:"length" help:"length of the prefix, from 48 to 64; default: the one that ipcontroller reports, or else 64"`
}

// SetWord parses the short form: the name of the target that has the prefix.
func (h *HostPart) SetWord(text string) error {
	h.Prefix = text
	return nil
}

// kinds returns the fields of the target that are set, of those that exclude each other.
func (t Target) kinds() (fields []string) {
	for field, isSet := range map[string]bool{
		"static": len(t.Static) > 0, "wanIP": t.WANIP != nil, "service": t.Service != nil, "gateway": t.Gateway != nil, "nat": t.NAT != nil,
		"first": t.First != nil, "all": t.All != nil, "resolve": t.Resolve != nil, "hostPart": t.HostPart != nil,
	} {
		if isSet {
			fields = append(fields, field)
		}
	}
	slices.Sort(fields)
	return fields
}

// IsCombined reports whether the target is one of first, all, resolve and hostPart.
func (t Target) IsCombined() bool {
	return t.First != nil || t.All != nil || t.Resolve != nil || t.HostPart != nil
}

// Members returns the targets that a target takes, and the field that names them.
func (t Target) Members() (field string, names []string) {
	switch {
	case t.First != nil:
		return "first", t.First
	case t.All != nil:
		return "all", t.All
	case t.HostPart != nil:
		return "hostPart.prefix", []string{t.HostPart.Prefix}
	case t.Resolve != nil && t.Resolve.Target != "":
		return "resolve.target", []string{t.Resolve.Target}
	}
	return "", nil
}

// Reached returns these targets and those that they take, also indirectly.
func Reached(targets map[string]Target, names ...string) map[string]bool {
	reached := map[string]bool{}
	for names = slices.Clone(names); len(names) > 0; names = names[1:] {
		if !reached[names[0]] {
			reached[names[0]] = true
			_, members := targets[names[0]].Members()
			names = append(names, members...)
		}
	}
	return reached
}

// Combined returns the definitions of the combined targets and of their members. It omits members that would close a cycle.
func Combined(targets map[string]Target) combine.Targets {
	combined := slices.DeleteFunc(slices.Collect(maps.Keys(targets)), func(name string) bool { return !targets[name].IsCombined() })
	all := combine.Targets{}
	for name := range Reached(targets, combined...) {
		t := targets[name]
		_, members := t.Members()
		definition := combine.Target{HasCheck: t.Check != nil}
		definition.Members = slices.DeleteFunc(slices.Clone(members), func(m string) bool { return Reached(targets, m)[name] })
		switch {
		case t.First != nil:
			definition.Kind = combine.First
		case t.All != nil:
			definition.Kind = combine.All
		case t.Resolve != nil:
			definition.Kind = combine.Resolve
		case t.HostPart != nil:
			definition.Kind, definition.Length = combine.HostPart, t.HostPart.Length
			definition.HostPart, _ = netip.ParseAddr(t.HostPart.Address)
		case t.NAT != nil:
			definition.Kind, definition.Table = combine.NAT, parseNAT(t.NAT, "", new(setting.Errors)).nat
		}
		all[name] = definition
	}
	return all
}

// Values returns the canonical values of Static, or nil if they are invalid.
func (t Target) Values() []string {
	a, _, err := parseAnswer(t.Static)
	if err != nil {
		return nil
	}
	return slices.Concat(a.v4, a.v6, a.host)
}

// validateCombined validates a target that is combined.
func (t Target) validateCombined(path, name string, targets map[string]Target, errs *setting.Errors) {
	if kinds := t.kinds(); len(kinds) > 1 {
		errs.Add(path+"."+kinds[1], "", "set only one of "+strings.Join(kinds, " and ")+"; give the other one a target of its own")
		return
	}
	field, members := t.Members()
	isList := t.First != nil || t.All != nil
	if isList && len(members) == 0 {
		errs.Add(path+"."+field, "[]", "must have the names of other targets, such as [fiber, lte]")
	}
	for i, member := range members {
		at := path + "." + field
		if isList {
			at += fmt.Sprintf("[%d]", i)
		}
		switch _, exists := targets[member]; {
		case !exists:
			others := maps.Clone(targets)
			delete(others, name)
			errs.Add(at, member, "is no other target; "+adviceOnTargets(others))
		case Reached(targets, member)[name]:
			errs.Add(at, member, "must not lead back to target "+name)
		case slices.Index(members, member) < i:
			errs.Add(at, member, "must be listed only once")
		case (t.All != nil || t.HostPart != nil) && targets[member].isHostName():
			errs.Add(at, member, "must have addresses, and not a host name; use a target with resolve: {target: "+member+"}")
		case t.HostPart != nil && !mayHaveIPv6(targets, member):
			errs.Add(at, member, "must be a target with an IPv6 address")
		}
	}

	if t.Resolve != nil {
		for i, server := range t.Resolve.NameServers {
			if NameServerAddress(server) == "" {
				errs.Add(fmt.Sprintf("%s.resolve.nameServers[%d]", path, i), server, "must be an address such as 9.9.9.9 or 10.0.0.1:5353")
			}
		}
	}
	if t.HostPart != nil {
		t.HostPart.validate(path+".hostPart", errs)
	}
	if t.Check != nil && Combined(targets).UsesOwn(name) {
		errs.Add(path+".check", "", "has no effect, because the addresses depend on the objects; use ready in the rule, or check a member")
	} else if t.Check != nil {
		t.Check.validate(path+".check", nil, errs)
	}
}

// NameServerAddress returns the address and port of a name server, or "" if the text is neither ADDRESS nor ADDRESS:PORT.
func NameServerAddress(text string) string {
	const dnsPort = 53
	if addr, err := netip.ParseAddr(text); err == nil {
		return netip.AddrPortFrom(addr, dnsPort).String()
	}
	if socket, err := netip.ParseAddrPort(text); err == nil && socket.Port() != 0 {
		return socket.String()
	}
	return ""
}

func (h *HostPart) validate(path string, errs *setting.Errors) {
	const shortest, longest = 48, 64
	length := cmp.Or(h.Length, longest) // ipcontroller may report any length, and no bit of the host part may be lost
	if length < shortest || length > longest {
		errs.Add(path+".length", h.Length, "must be from 48 to 64")
		return
	}
	if h.Address == "" {
		return
	}
	addr, err := netip.ParseAddr(h.Address)
	switch {
	case err != nil || !addr.Is6() || addr.Is4In6() || addr.Zone() != "" || addr.IsUnspecified():
		errs.Add(path+".address", h.Address, "must be the host part of an IPv6 address, such as ::80")
	case !netip.PrefixFrom(addr, length).Masked().Addr().IsUnspecified():
		rest := nat.WithPrefix(addr, netip.PrefixFrom(netip.IPv6Unspecified(), length))
		errs.Add(path+".address", h.Address, "must not have bits in the prefix; use "+rest.String()+", or set a shorter length")
	}
}

// isMember reports whether first or all takes a target, also indirectly, so that another target can replace it.
func isMember(targets map[string]Target, name string) bool {
	for _, t := range targets {
		if Reached(targets, slices.Concat(t.First, t.All)...)[name] {
			return true
		}
	}
	return false
}

// mayHaveIPv6 reports whether a target can ever have an IPv6 address.
func mayHaveIPv6(targets map[string]Target, name string) bool {
	for reached := range Reached(targets, name) {
		t := targets[reached]
		isIPv4 := func(value string) bool { return endpoint.SuitableType(value) == endpoint.RecordTypeA }
		hasOnlyIPv4 := len(t.Static) > 0 && !slices.ContainsFunc(t.Static, func(value string) bool { return !isIPv4(value) }) ||
			t.WANIP != nil && len(t.WANIP.Families) > 0 && !slices.Contains(t.WANIP.Families, familyIPv6)
		if _, members := t.Members(); len(members) == 0 && !hasOnlyIPv4 {
			return true
		}
	}
	return false
}

// warnOfUnusedReserve warns of a member of first that the later ones can never replace. A private address is passed over in a public view.
func (t Target) warnOfUnusedReserve(path string, targets map[string]Target, errs *setting.Errors) {
	for i := range len(t.First) - 1 {
		if m := targets[t.First[i]]; len(m.Static) > 0 && m.Check == nil && !slices.ContainsFunc(m.Static, isPrivate) {
			errs.Add(fmt.Sprintf("%s.first[%d]", path, i), t.First[i], "has no check, so "+t.First[i+1]+" never replaces it")
		}
	}
}
