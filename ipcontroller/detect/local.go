package detect

import (
	"bufio"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
)

// Static is a configured address.
type Static struct {
	ID   Identity
	Addr netip.Addr
}

// Identity implements Source.
func (s *Static) Identity() Identity { return s.ID }

// Lookup returns the configured address.
func (s *Static) Lookup(_ context.Context, family Family) (netip.Addr, error) {
	return s.Addr, check(s.Addr, family)
}

// Addresses is a source that reads from Kubernetes: the addresses in the status of a Service, or the ExternalIPs of the nodes.
type Addresses struct {
	ID   Identity
	List func(context.Context) ([]netip.Addr, error) // returns the addresses of both families, in any order
}

// Identity implements Source.
func (s *Addresses) Identity() Identity { return s.ID }

// Lookup returns the only public address of the family, or an error if there are several. It ignores addresses of the other family, and
// private addresses, which load balancers often have in addition.
func (s *Addresses) Lookup(ctx context.Context, family Family) (netip.Addr, error) {
	all, err := s.List(ctx)
	if errors.Is(err, ErrGone) {
		return netip.Addr{}, lost("%w", err)
	}
	if err != nil {
		return netip.Addr{}, networkError(err)
	}

	var public []netip.Addr
	var notPublicErr error
	for _, a := range all {
		a = a.Unmap()
		if !isOf(family, a) {
			continue
		}
		if err := check(a, family); err != nil {
			notPublicErr = &Error{Kind: NotPublic, Lost: true, Err: errors.Unwrap(err)}
			if isShared(a) {
				notPublicErr = &Error{Kind: NotPublic, Lost: true, Err: errors.New(behindCarrier("the address", a))}
			}
			continue
		}
		if !slices.Contains(public, a) {
			public = append(public, a)
		}
	}

	switch {
	case len(public) == 1:
		return public[0], nil
	case len(public) > 1:
		return netip.Addr{}, fail(NotAddress, "expected one public address, got %s", join(sorted(public...)))
	case notPublicErr != nil:
		return netip.Addr{}, notPublicErr
	}
	return netip.Addr{}, lost("no %s address", family)
}

// Interface is the stable address of a network interface of this machine. With hostNetwork, that is the node.
type Interface struct {
	ID      Identity
	Name    string
	Within  netip.Prefix // if valid, only addresses in this prefix are used
	InetSix string       // file with the IPv6 addresses; default: /proc/net/if_inet6
}

// Identity implements Source.
func (s *Interface) Identity() Identity { return s.ID }

// Lookup returns the public address of the family. If there are several, it returns the stable one.
func (s *Interface) Lookup(_ context.Context, family Family) (netip.Addr, error) {
	fromKernel := s.InetSix == ""
	if fromKernel {
		if err := s.checkLink(); err != nil {
			return netip.Addr{}, err
		}
	}
	list := s.v4
	if family == IPv6 {
		list = s.v6
	}
	found, err := list()
	if err != nil {
		return netip.Addr{}, networkError(err)
	}

	shared := firstShared(found)
	found = slices.DeleteFunc(found, func(a ifaddr) bool {
		isOutside := s.Within.IsValid() && !s.Within.Contains(a.addr)
		return check(a.addr, family) != nil || isOutside
	})
	if len(found) == 0 && shared.IsValid() {
		return netip.Addr{}, lost("%s", behindCarrier("the address of interface "+s.Name, shared))
	}
	if len(found) == 0 {
		return netip.Addr{}, lost("interface %s has no stable public %s address", s.Name, family)
	}

	// To choose among IPv6 addresses, stable needs their lifetimes. The kernel does not know those of addresses from another file.
	if family == IPv6 && len(found) > 1 && fromKernel {
		known, err := lifetimes()
		if err != nil {
			return netip.Addr{}, networkError(err)
		}
		for i := range found {
			found[i].lifetime = known[found[i].addr]
		}
	}
	return stable(found), nil
}

// checkLink returns an error if the interface is missing or has lost its link, in which case it may still have its addresses.
func (s *Interface) checkLink() error {
	all, err := net.Interfaces()
	if err != nil {
		return networkError(err)
	}
	i := slices.IndexFunc(all, func(device net.Interface) bool { return device.Name == s.Name })
	switch {
	case i < 0:
		return lost("there is no interface %s", s.Name)
	case all[i].Flags&(net.FlagUp|net.FlagRunning) == net.FlagUp:
		return lost("interface %s has no link", s.Name)
	}
	return nil
}

// firstShared returns the first address that belongs to carrier-grade NAT, or the zero address.
func firstShared(addrs []ifaddr) netip.Addr {
	for _, a := range addrs {
		if isShared(a.addr) {
			return a.addr
		}
	}
	return netip.Addr{}
}

// stable prefers a configured address to addresses that the kernel has derived from a router's prefix. Among derived addresses, it prefers
// the latest prefix: routers often do not withdraw the previous prefix, whose addresses then exist for hours without working. In a tie, it
// returns the lowest address, so that the result is always the same.
func stable(found []ifaddr) netip.Addr {
	var configured []netip.Addr
	for _, a := range found {
		if a.permanent {
			configured = append(configured, a.addr)
		}
	}
	if len(configured) > 0 {
		return slices.MinFunc(configured, netip.Addr.Compare)
	}

	byPrefix := lifetimesOfPrefixes(found)
	best := slices.MinFunc(found, func(a, b ifaddr) int {
		prefixA, prefixB := byPrefix[a.prefix()], byPrefix[b.prefix()]
		newestFirst := cmp.Compare(prefixB.learnt, prefixA.learnt)
		longestPreferredFirst := cmp.Compare(prefixB.preferred, prefixA.preferred)
		return cmp.Or(newestFirst, longestPreferredFirst, a.addr.Compare(b.addr))
	})
	return best.addr
}

// lifetimesOfPrefixes returns the lifetime of each prefix: it began with its oldest address, and lasts as long as any address is preferred.
func lifetimesOfPrefixes(addrs []ifaddr) map[netip.Prefix]lifetime {
	byPrefix := map[netip.Prefix]lifetime{}
	for _, a := range addrs {
		combined := a.lifetime
		if others, ok := byPrefix[a.prefix()]; ok {
			combined = lifetime{learnt: min(others.learnt, a.learnt), preferred: max(others.preferred, a.preferred)}
		}
		byPrefix[a.prefix()] = combined
	}
	return byPrefix
}

// ifaddr is an address of an interface that is not temporary.
type ifaddr struct {
	addr      netip.Addr
	permanent bool // configured, without a lifetime
	lifetime
}

// lifetime describes when the kernel has created an address, and how long it is preferred.
type lifetime struct {
	learnt    uint32 // time of creation, in hundredths of a second since the machine started
	preferred uint32 // remaining seconds
}

// prefix returns the /64 network of an IPv6 address.
func (a *ifaddr) prefix() netip.Prefix {
	p, _ := a.addr.Prefix(64) // fails for IPv4 addresses, which then all have the zero prefix
	return p
}

func (s *Interface) v4() ([]ifaddr, error) {
	dev, err := net.InterfaceByName(s.Name)
	if err != nil {
		return nil, err
	}
	addrs, err := dev.Addrs()
	if err != nil {
		return nil, err
	}
	var found []ifaddr
	for _, a := range addrs {
		if p, err := netip.ParsePrefix(a.String()); err == nil {
			found = append(found, ifaddr{addr: p.Addr().Unmap()})
		}
	}
	return found, nil
}

func (s *Interface) v6() ([]ifaddr, error) {
	f, err := os.Open(cmp.Or(s.InetSix, "/proc/net/if_inet6"))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var found []ifaddr
	scan := bufio.NewScanner(f)
	for scan.Scan() {
		if a, ok := readInetSix(scan.Text(), s.Name); ok {
			found = append(found, a)
		}
	}
	return found, nil
}

// readInetSix parses a line of /proc/net/if_inet6, which contains address, index, prefix length, scope and flags in hexadecimal, and the
// name of the interface. It skips temporary (RFC 8981) and deprecated addresses, and those for which duplicate address detection has not
// succeeded.
func readInetSix(line, name string) (ifaddr, bool) {
	// Flags from linux/if_addr.h, of which the file contains the lower eight bits.
	const (
		temporary  = 0x01
		optimistic = 0x04
		dadFailed  = 0x08
		deprecated = 0x20
		tentative  = 0x40
		permanent  = 0x80
	)
	fields := strings.Fields(line)
	if len(fields) != 6 {
		return ifaddr{}, false
	}
	hexAddress, hexFlags, interfaceName := fields[0], fields[4], fields[5]
	if interfaceName != name || len(hexAddress) != hex.EncodedLen(net.IPv6len) {
		return ifaddr{}, false
	}

	flags, err := strconv.ParseUint(hexFlags, 16, 32)
	if err != nil || flags&(temporary|optimistic|dadFailed|deprecated|tentative) != 0 {
		return ifaddr{}, false
	}
	raw, err := hex.DecodeString(hexAddress)
	if err != nil {
		return ifaddr{}, false
	}
	addr, _ := netip.AddrFromSlice(raw) // the length was checked above
	return ifaddr{addr: addr, permanent: flags&permanent != 0}, true
}

// join formats a list of addresses for messages.
func join(addrs []netip.Addr) string {
	var text []string
	for _, a := range addrs {
		text = append(text, a.String())
	}
	return strings.Join(text, ", ")
}
