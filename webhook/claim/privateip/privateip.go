// Package privateip recognizes IP addresses that cannot be reached from the Internet.
package privateip

import "net/netip"

// IsText reports whether a text is an address for which Is is true.
func IsText(text string) bool {
	a, err := netip.ParseAddr(text)
	return err == nil && Is(a)
}

// Is reports whether an address is private, or only valid on one host or link, or in the range for carrier-grade NAT (RFC 6598), which
// VPNs also use.
func Is(a netip.Addr) bool {
	a = a.Unmap()
	carrierGradeNAT := netip.PrefixFrom(netip.AddrFrom4([4]byte{100, 64, 0, 0}), 10) // 100.64.0.0/10
	return a.IsPrivate() || a.IsLoopback() || a.IsLinkLocalUnicast() || a.IsUnspecified() || carrierGradeNAT.Contains(a)
}
