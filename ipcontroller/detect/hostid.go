package detect

import (
	"context"
	"net/netip"
)

// HostID is a source that combines the prefix of another source's address with a configured interface identifier. So the IPv6 address of
// this machine, which is often temporary, becomes the address of the configured machine. Sources that see different addresses with the same
// prefix agree.
type HostID struct {
	Source Source
	Bits   int        // prefix length: 64, or the length of the delegated prefix
	Host   netip.Addr // interface identifier, for example ::53
}

// Identity returns the identity of the other source.
func (s *HostID) Identity() Identity { return s.Source.Identity() }

// Lookup queries the other source, and replaces the lower bits of its address.
func (s *HostID) Lookup(ctx context.Context, family Family) (netip.Addr, error) {
	if family != IPv6 {
		return netip.Addr{}, fail(WrongFamily, "a prefix with a host id is for IPv6 only")
	}
	seen, err := s.Source.Lookup(ctx, family)
	if err != nil {
		return netip.Addr{}, err
	}
	// The source's address must be public, too, because the prefix comes from it.
	if err := check(seen, family); err != nil {
		return netip.Addr{}, err
	}
	a := withHost(seen, s.Bits, s.Host)
	return a, check(a, family)
}

// withHost returns the first bits of prefix followed by the remaining bits of host.
func withHost(prefix netip.Addr, bits int, host netip.Addr) netip.Addr {
	p, h := prefix.As16(), host.As16()
	for i := range p {
		bitsLeft := max(bits-8*i, 0) // of the prefix, from this byte on
		hostMask := byte(0xff) >> bitsLeft
		fromPrefix := p[i] &^ hostMask
		fromHost := h[i] & hostMask
		p[i] = fromPrefix | fromHost
	}
	return netip.AddrFrom16(p)
}
