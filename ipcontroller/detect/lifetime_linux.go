package detect

import (
	"encoding/binary"
	"net/netip"
	"syscall"
)

// lifetimes returns the lifetimes of all IPv6 addresses from the kernel by netlink, because /proc/net/if_inet6 does not contain them.
func lifetimes() (map[netip.Addr]lifetime, error) {
	raw, err := syscall.NetlinkRIB(syscall.RTM_GETADDR, syscall.AF_INET6)
	if err != nil {
		return nil, err
	}
	messages, err := syscall.ParseNetlinkMessage(raw)
	if err != nil {
		return nil, err
	}

	known := map[netip.Addr]lifetime{}
	for i := range messages {
		if messages[i].Header.Type != syscall.RTM_NEWADDR {
			continue
		}
		attributes, err := syscall.ParseNetlinkRouteAttr(&messages[i])
		if err != nil {
			return nil, err
		}
		addr, times := readAddressAttributes(attributes)
		known[addr] = times
	}
	return known, nil
}

// readAddressAttributes returns the address in a netlink message, and its lifetime.
func readAddressAttributes(attributes []syscall.NetlinkRouteAttr) (netip.Addr, lifetime) {
	const preferredAt, createdAt, createdEnd = 0, 8, 12 // offsets in struct ifa_cacheinfo of linux/if_addr.h
	var own, peer netip.Addr                            // on a point-to-point link, IFA_ADDRESS is the address of the peer
	var times lifetime
	for _, a := range attributes {
		switch {
		case a.Attr.Type == syscall.IFA_LOCAL:
			own, _ = netip.AddrFromSlice(a.Value)
		case a.Attr.Type == syscall.IFA_ADDRESS:
			peer, _ = netip.AddrFromSlice(a.Value)
		case a.Attr.Type == syscall.IFA_CACHEINFO && len(a.Value) >= createdEnd:
			times = lifetime{
				learnt:    binary.NativeEndian.Uint32(a.Value[createdAt:]),
				preferred: binary.NativeEndian.Uint32(a.Value[preferredAt:]),
			}
		}
	}
	if !own.IsValid() {
		own = peer
	}
	return own, times
}
