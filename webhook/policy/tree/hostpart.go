package tree

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/spokedns/spokedns/webhook/policy/nat"
)

// HostPart combines an IPv6 prefix with the rest of an address.
type HostPart struct {
	Prefix  string `yaml:"prefix" help:"target whose IPv6 address has the prefix; its IPv4 addresses are published, too"`
	Address string `yaml:"address" help:"fixed host part, such as ::80; default: that of each object's own IPv6 address"`
	Length  int    `yaml:"length" help:"length of the prefix, from 48 to 64; default: the one that ipcontroller reports, or else 64"`
}

// The lengths of prefixes. The longest one is that of one network.
const shortestPrefix, longestPrefix = 48, 64

// SetWord parses the short form: the name of the target that has the prefix.
func (h *HostPart) SetWord(text string) error {
	h.Prefix = text
	return nil
}

func (h *HostPart) traits() Traits {
	return Traits{
		Text:    h.Prefix + ", with " + cmp.Or(h.Address, "the object's host part") + " in its IPv6 prefix",
		Members: []string{h.Prefix}, UsesOwn: h.Address == "", MayBePrivate: true,
	}
}

func (h *HostPart) validate(v validation) {
	mayHaveIPv6 := func(t Traits) bool { return len(t.Members) == 0 && !t.lacksIPv6 }
	if v.member(v.path+".prefix", h.Prefix, true) && !v.targets.reaches(h.Prefix, mayHaveIPv6) {
		v.Add(v.path+".prefix", h.Prefix, "must be a target with an IPv6 address")
	}
	length := cmp.Or(h.Length, longestPrefix) // ipcontroller may report any length, and no bit of the host part may be lost
	switch addr, err := netip.ParseAddr(h.Address); {
	case length < shortestPrefix || length > longestPrefix:
		v.Add(v.path+".length", h.Length, "must be from 48 to 64")
	case h.Address == "":
	case err != nil || !addr.Is6() || addr.Is4In6() || addr.Zone() != "" || addr.IsUnspecified():
		v.Add(v.path+".address", h.Address, "must be the host part of an IPv6 address, such as ::80")
	case !netip.PrefixFrom(addr, length).Masked().Addr().IsUnspecified():
		rest := nat.WithPrefix(addr, netip.PrefixFrom(netip.IPv6Unspecified(), length))
		v.Add(v.path+".address", h.Address, "must not have bits in the prefix; use "+rest.String()+", or set a shorter length")
	}
}

// observe remembers that the member has had an IPv6 prefix. A combined member may lack one on purpose.
func (*HostPart) observe(n *Node) {
	m := n.members[0]
	n.memory.HadPrefix = !m.IsCombined() && !m.usesOwn && (n.memory.HadPrefix || len(m.value.Families[IPv6].Addresses) > 0)
}

func (h *HostPart) derive(n *Node, q query) Value {
	v := n.members[0].asMember(q)
	if v.Host != "" {
		return Unknown(v.Host + " is a host name, and has no prefix; use a target with resolve")
	}
	prefixes, hosts := v.Families[IPv6].Addresses, []string{h.Address}
	if h.Address == "" {
		hosts = ValueOf(q.Own).Families[IPv6].Addresses
	}
	if n.memory.HadPrefix && len(prefixes) == 0 {
		v.Families[IPv6].IsUnknown, v.Why = true, cmp.Or(v.Why, h.Prefix+" has no IPv6 address now")
	}
	length := cmp.Or(h.Length, v.PrefixLength, longestPrefix)
	combined := Family{IsUnknown: v.Families[IPv6].IsUnknown && len(hosts) > 0}
	for _, prefix := range prefixes {
		for _, host := range hosts { // all are valid addresses
			address := nat.WithPrefix(netip.MustParseAddr(host), netip.PrefixFrom(netip.MustParseAddr(prefix), length))
			combined.Addresses = append(combined.Addresses, address.String())
		}
	}
	slices.Sort(combined.Addresses)
	combined.Addresses = slices.Compact(combined.Addresses)
	if v.Families[IPv6], v.PrefixLength = combined, length; overlap(prefixes, v.Resolved) {
		v.Resolved = slices.Concat(v.Resolved, combined.Addresses)
	}
	return v
}

func (h *HostPart) explain(n *Node, _ query) string {
	return fmt.Sprintf("the IPv6 prefix is the /%d of %s", max(n.value.PrefixLength, h.Length), h.Prefix)
}
