package corefile

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/miekg/dns"
)

// Rules are the requirements that Check verifies.
type Rules struct {
	// Want are the forwarding rules that the file must contain, on the port and bind addresses of its default block.
	Want []Forward
	// Site has the version of CoreDNS. Its port and bind addresses are only used for a file without a default block.
	Site Site
	// ClusterDNS are the addresses of this cluster's own DNS: its Service, node-local caches and pods.
	ClusterDNS []netip.Addr
	// ClusterDomain is the cluster's domain, if known. The zones of the kubernetes plugin are always included.
	ClusterDomain string
}

// Check finds mistakes in a Corefile without running CoreDNS. The error joins one *Fault per mistake (see [Faults]).
// CoreDNS may still reject the file, because only it knows the interfaces, certificates, zone files and API servers.
func Check(src []byte, p Process, rules Rules) error {
	f, err := Parse(src, p)
	if err != nil {
		return err
	}
	want, err := Settle(rules.Want) // validates and normalizes
	if err != nil {
		return err
	}

	c := &checker{file: f, rules: rules, want: want}
	if f.broken != nil { // CoreDNS accepts the file, but blocks cannot be added safely
		c.faults = append(c.faults, f.broken)
	}
	c.checkDuplicates()
	c.checkOwnBlocks()
	c.checkClusterNames()
	c.checkLoops()
	return errors.Join(c.faults...)
}

type checker struct {
	file   *File
	rules  Rules
	want   []Forward
	faults []error
}

// add records a fault at a block. A user's block that serves a specified zone counts as our fault, because it concerns a forwarding rule.
func (c *checker) add(b Block, r Reason, format string, args ...any) {
	c.faults = append(
		c.faults, &Fault{File: b.File, Line: b.Line, Reason: r, Ours: b.isOursOrAltered() || r == UserZone, Text: fmt.Sprintf(format, args...)},
	)
}

// unwritten returns the block for faults of forwarding rules that the file does not contain. It has no position.
func unwritten() Block { return Block{Ours: true} }

// checkDuplicates finds zones that are served twice on one port and address, or once on one address and once on all. CoreDNS
// then fails with "already defined" or "zone overlap listener capacity". Blocks with the plugin view may share an
// address.
func (c *checker) checkDuplicates() {
	var taken []listener
	for _, b := range c.file.blocks {
		for _, l := range b.listeners() {
			if i := slices.IndexFunc(taken, l.collidesWith); i >= 0 {
				other := taken[i].block
				c.faults = append(c.faults, &Fault{
					File: b.File, Line: b.Line, Reason: Duplicate, Ours: b.isOursOrAltered() || other.isOursOrAltered(),
					Text: fmt.Sprintf("%s is already served by the block at %s; CoreDNS does not start", l.key, position(other.File, other.Line)),
				})
			} else if !slices.Contains(b.Plugins, "view") {
				taken = append(taken, l)
			}
		}
	}
}

// listener is a zone that a block serves on one port and address.
type listener struct {
	key     Key
	address string
	block   Block
}

const (
	allAddresses = "" // the address of a block without bind
	unknownPort  = 0
)

func (b Block) listeners() (all []listener) {
	addresses := b.Bind
	if len(addresses) == 0 {
		addresses = []string{allAddresses}
	}
	for _, k := range b.Keys {
		if k.Port == unknownPort {
			continue
		}
		for _, address := range addresses {
			all = append(all, listener{key: k, address: address, block: b})
		}
	}
	return all
}

func (l listener) collidesWith(other listener) bool {
	sharesAddress := l.address == other.address || l.address == allAddresses || other.address == allAddresses
	return l.key == other.key && sharesAddress
}

// checkOwnBlocks checks that every specified zone is in one of our blocks, and that these have the default block's port
// and bind addresses.
func (c *checker) checkOwnBlocks() {
	site, err := c.file.Site()
	if err != nil {
		site = c.rules.Site // the file has no usable default block
		if site.Port == unknownPort && len(c.want) > 0 {
			c.add(unwritten(), NoDefault, "%v", err)
		}
	}

	zones := zonesOf(c.want)
	if site.Port != unknownPort {
		for _, b := range c.file.blocks {
			if b.isOursOrAltered() {
				c.checkOwnBlock(b, site)
			} else {
				c.checkUserBlock(b, site.Port, zones)
			}
		}
	}
	for _, zone := range zones {
		if c.isMissing(zone, site.Port) {
			c.add(unwritten(), Missing, "zone %q is in no block of this file", zone)
		}
	}
}

// isMissing reports whether no block serves a zone on the port.
func (c *checker) isMissing(zone string, port int) bool {
	for _, b := range c.file.blocks {
		if slices.Contains(b.Keys, Key{Zone: zone, Port: port, Transport: "dns"}) {
			return false
		}
		hasWrongPort := port != unknownPort && !b.listensOn(port)
		if b.isOursOrAltered() && hasWrongPort && b.has(zone) {
			return false // checkOwnBlock reports the port instead
		}
	}
	return true
}

// listensOn reports whether the block serves plain DNS on the port.
func (b Block) listensOn(port int) bool {
	return slices.ContainsFunc(b.Keys, func(k Key) bool { return k.Transport == "dns" && k.Port == port })
}

// checkUserBlock adds one fault if a block that is not ours has specified zones. Users may serve them on another port.
func (c *checker) checkUserBlock(b Block, port int, zones []string) {
	if !b.listensOn(port) {
		return
	}
	specifiedZone := ""
	for _, k := range b.Keys {
		if k.Transport == "dns" && slices.Contains(zones, k.Zone) {
			specifiedZone = k.Zone
		}
	}
	if specifiedZone != "" {
		c.add(
			b, UserZone,
			"zone %q is served by a block that corednsconfig did not create: delete the block, or remove the zone from the DNSForwarding",
			specifiedZone,
		)
	}
}

// checkOwnBlock checks that a block of ours is unchanged, and listens where the default block does.
func (c *checker) checkOwnBlock(b Block, site Site) {
	if b.Altered {
		c.add(b, Altered, "this block has corednsconfig's mark but was changed by another program or user")
	}
	if !b.listensOn(site.Port) {
		c.add(b, Port, "the block listens on port %d, the default block on %d: it would receive no queries", b.Keys[0].Port, site.Port)
	}
	if !sameSet(b.Bind, site.Bind) {
		c.add(
			b, Bind, "the block is bound to [%s], the default block to [%s]: it would receive no queries", strings.Join(b.Bind, " "),
			strings.Join(site.Bind, " "),
		)
	}
}

func sameSet(a, b []string) bool {
	a, b = slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b))
	return slices.Equal(slices.Compact(a), slices.Compact(b))
}

// checkClusterNames finds zones that contain the cluster's own names, or are in its domain.
func (c *checker) checkClusterNames() {
	domains := c.file.ClusterDomains()
	if domain := canonical(c.rules.ClusterDomain); domain != "" && !slices.Contains(domains, domain) {
		domains = append(domains, domain)
	}
	var reverse []string
	for _, addr := range c.rules.ClusterDNS {
		if name, err := dns.ReverseAddr(addr.Unmap().WithZone("").String()); err == nil {
			reverse = append(reverse, canonical(name))
		}
	}

	for _, b := range c.ownAndUnwrittenBlocks() {
		for _, k := range b.Keys {
			for _, domain := range domains {
				if relation := overlap(k.Zone, domain); relation != "" {
					c.add(b, ClusterDomain, "zone %q %s", k.Zone, relation)
				}
			}
			isInZone := func(name string) bool { return k.Zone != "" && within(name, k.Zone) }
			if i := slices.IndexFunc(reverse, isInZone); i >= 0 {
				c.add(b, ClusterDomain, "zone %q contains the reverse name of the cluster's own DNS, %s", k.Zone, reverse[i])
			}
		}
	}
}

// ownAndUnwrittenBlocks returns our blocks, and one without a position for the specified zones that they do not have.
func (c *checker) ownAndUnwrittenBlocks() []Block {
	unwrittenZones := unwritten()
	ours := c.file.ownBlocks()
	for _, zone := range zonesOf(c.want) {
		if !slices.ContainsFunc(ours, func(b Block) bool { return b.has(zone) }) {
			unwrittenZones.Keys = append(unwrittenZones.Keys, Key{Zone: zone})
		}
	}
	return append(ours, unwrittenZones)
}

func (b Block) has(zone string) bool {
	return slices.ContainsFunc(b.Keys, func(k Key) bool { return k.Zone == zone })
}

// checkLoops finds upstreams that forward queries back to this cluster's DNS.
func (c *checker) checkLoops() {
	checked := map[netip.AddrPort]bool{} // upstreams in blocks, which are not reported again
	for _, b := range c.file.ownBlocks() {
		for _, d := range b.directives {
			if d.name != "forward" {
				continue
			}
			for _, text := range d.args() {
				u, err := parseUpstream(text)
				if err != nil {
					continue // the zones to forward, or not an IP address
				}
				checked[u] = true
				if reason := c.loopReason(u); reason != "" {
					c.faults = append(c.faults, &Fault{File: d.tokens[0].file, Line: d.tokens[0].line, Reason: Loop, Ours: true,
						Text: fmt.Sprintf("forward: upstream %s is %s: queries would go in circles", text, reason)})
				}
			}
		}
	}

	for _, f := range c.want {
		for _, u := range f.Upstreams {
			if reason := c.loopReason(u); reason != "" && !checked[u] {
				c.add(unwritten(), Loop, "upstream %s is %s: queries would go in circles", upstreamText([]netip.AddrPort{u}), reason)
			}
		}
	}
}

// loopReason returns why an upstream would cause a loop, or "".
func (c *checker) loopReason(u netip.AddrPort) string {
	addr := u.Addr().Unmap()
	if slices.ContainsFunc(c.rules.ClusterDNS, func(own netip.Addr) bool { return own.Unmap() == addr }) {
		return "this cluster's own DNS"
	}
	for _, b := range c.file.blocks {
		for _, k := range b.Keys {
			if k.Port != int(u.Port()) {
				continue
			}
			if addr.IsLoopback() && len(b.Bind) == 0 {
				return "this CoreDNS itself"
			}
			if b.isBoundTo(addr) {
				return "an address this CoreDNS listens on"
			}
		}
	}
	return ""
}

func (b Block) isBoundTo(addr netip.Addr) bool {
	return slices.ContainsFunc(b.Bind, func(text string) bool {
		own, err := netip.ParseAddr(text)
		return err == nil && own.Unmap() == addr
	})
}
