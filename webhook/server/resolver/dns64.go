package resolver

import (
	"context"
	"errors"
	"net/netip"
	"slices"

	"github.com/miekg/dns"
)

// withoutInvented removes the IPv6 addresses that DNS64 has made of IPv4 addresses, and that only work behind its translator.
//
// Real addresses often contain an IPv4 address, too, so the prefix decides: a well-known one, or the one that the server gives a name
// without IPv6 addresses (RFC 7050). Without that answer, such an address is not used, unless the server only answers for its own zones.
func withoutInvented(ctx context.Context, server string, v6, v4 []string) ([]string, error) {
	const onlyIPv4 = "ipv4only.arpa"
	records, err := query(ctx, server, onlyIPv4, dns.TypeAAAA)
	prefixes := []netip.Prefix{netip.MustParsePrefix("64:ff9b::/96"), netip.MustParsePrefix("64:ff9b:1::/48")}
	for _, address := range answerIn(records, onlyIPv4).Addresses {
		prefixes = append(prefixes, prefixesBefore(address, []string{"192.0.0.170", "192.0.0.171"})...)
	}
	v6 = slices.DeleteFunc(v6, func(address string) bool {
		return slices.ContainsFunc(prefixes, func(p netip.Prefix) bool { return p.Contains(netip.MustParseAddr(address)) })
	})
	mayBeInvented := func(address string) bool { return len(prefixesBefore(address, v4)) > 0 }
	if err != nil && !errors.Is(err, errRefused) && slices.ContainsFunc(v6, mayBeInvented) {
		return nil, err
	}
	return v6, nil
}

// prefixesBefore returns the prefixes of an IPv6 address that are followed by one of some IPv4 addresses (RFC 6052 §2.2).
func prefixesBefore(address string, v4 []string) (found []netip.Prefix) {
	const reservedByte = 8
	addr := netip.MustParseAddr(address)
	bytes := addr.As16()
	withoutReserved := slices.Concat(bytes[:reservedByte], bytes[reservedByte+1:])
	for _, bits := range []int{32, 40, 48, 56, 64, 96} {
		start := min(bits/8, len(withoutReserved)-4)
		if slices.Contains(v4, netip.AddrFrom4([4]byte(withoutReserved[start:])).String()) {
			found = append(found, netip.PrefixFrom(addr, bits).Masked())
		}
	}
	return found
}
