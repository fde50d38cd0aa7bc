package convert

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/internal/source"
)

// convertFilters converts the flags with which an instance of external-dns selects objects and addresses. It sets in.matches and
// in.action, from which the rules are made, and the addresses and the TTL of the view.
//
// The take methods remove a flag and return its value. tree.set ignores an empty value, so a missing flag sets nothing.
func (in *instance) convertFilters(view tree) {
	forAllKinds := tree{}
	in.matches = in.matchesByKind()
	in.action = tree{"action": "keep"}
	in.convertRanges(view, forAllKinds)
	forAllKinds.set("namespaces", split(in.takeAll("namespace")))
	forAllKinds.set("labelFilter", in.take("label-filter"))
	forAllKinds.set("annotationFilter", in.take("annotation-filter"))
	view.set("ttl", in.take("min-ttl")) // in spite of its name, it only applies to records without a TTL

	// Before v0.18, external-dns always forces the default targets.
	forcesTargets := in.takeSwitch("force-default-targets") || in.Before(18)
	if forcesTargets && in.flags["default-targets"] != nil {
		in.values.set("config.targets."+in.name+".static", in.takeAll("default-targets"))
		in.action = tree{"action": "rewrite", "target": in.name}
	}
	for _, match := range in.matches {
		maps.Copy(match, forAllKinds)
	}
}

// matchesByKind returns one match for each kind-specific filter, such as --ingress-class, and one for the instance's other kinds.
// A source that users add later may be meant for another view.
func (in *instance) matchesByKind() []tree {
	ingresses, services, routes, others := tree{}, tree{}, tree{}, tree{}
	if classes := in.takeAll("ingress-class"); !in.isAlone() { // otherwise, external-dns has the same filter
		ingresses.set("ingressClasses", classes)
	}
	services.set("serviceTypes", in.takeAll("service-type-filter"))
	routes.set("gatewayLabelFilter", in.take("gateway-label-filter"))
	gateway := cmp.Or(in.take("gateway-namespace"), "*") + "/" + cmp.Or(in.take("gateway-name"), "*")
	if gateway != "*/*" {
		routes.add("gateways", gateway)
	}

	byFamily := map[string]tree{"ingress": ingresses, "service": services, "gateway": routes}
	for _, name := range in.sources {
		family, _, _ := strings.Cut(name, "-") // "gateway" for gateway-httproute
		match := others
		if hasOwnFilter := len(byFamily[family]) > 0; hasOwnFilter {
			match = byFamily[family]
		}
		for _, kind := range source.Named(name).Kinds {
			match.add("kinds", kind)
		}
	}
	return slices.DeleteFunc([]tree{ingresses, routes, services, others}, func(match tree) bool { return match["kinds"] == nil })
}

// convertRanges sets the view's addresses to the included ranges, or else to all addresses, without the excluded ranges.
func (in *instance) convertRanges(view, match tree) {
	included, excluded := in.takeRanges("target-net-filter"), in.takeRanges("exclude-target-net")
	// Before v0.24, --target-net-filter also excludes CNAMEs, so the rules only match objects with an included address.
	if in.Before(24) {
		match.set("targetCIDRs", included)
	}
	if included == nil && excluded != nil {
		included = []netip.Prefix{netip.PrefixFrom(netip.IPv4Unspecified(), 0), netip.PrefixFrom(netip.IPv6Unspecified(), 0)}
	}
	if included != nil {
		addresses := []netip.Prefix{}
		for _, p := range included {
			addresses = append(addresses, without(p, excluded)...)
		}
		view["addresses"] = addresses
	}
}

// allowPrivateAddresses keeps all addresses in the views that would only get public ones by default, because external-dns publishes them.
func (c *conversion) allowPrivateAddresses() {
	file, err := c.configuration()
	if err != nil {
		return // validateConfiguration reports it
	}
	for i, restricted := range file.Policy().Views {
		if restricted.HasDefaultAddresses {
			c.views[i].settings["addresses"] = []string{"public", "private"}
		}
	}
}

func (in *instance) takeRanges(flag string) (all []netip.Prefix) {
	for _, text := range in.takeAll(flag) {
		if p, err := netip.ParsePrefix(text); err == nil { // external-dns ignores other values, too
			all = append(all, p.Masked())
		}
	}
	return all
}

// without returns the parts of range p that no range in others covers.
func without(p netip.Prefix, others []netip.Prefix) []netip.Prefix {
	coversAll := func(other netip.Prefix) bool { return other.Bits() <= p.Bits() && other.Overlaps(p) }
	switch {
	case !slices.ContainsFunc(others, p.Overlaps):
		return []netip.Prefix{p}
	case slices.ContainsFunc(others, coversAll):
		return nil
	}
	lower, upper := halves(p)
	return append(without(lower, others), without(upper, others)...)
}

// halves splits a range of at least two addresses.
func halves(p netip.Prefix) (lower, upper netip.Prefix) {
	bytes := p.Addr().AsSlice()
	// The upper half begins where the first bit after the prefix is set.
	byteIndex, bitIndex := p.Bits()/8, p.Bits()%8
	bytes[byteIndex] |= 0b1000_0000 >> bitIndex
	middle, _ := netip.AddrFromSlice(bytes)
	return netip.PrefixFrom(p.Addr(), p.Bits()+1), netip.PrefixFrom(middle, p.Bits()+1)
}
