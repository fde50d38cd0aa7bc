package corefile

import (
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/miekg/dns"
)

// Key is an address of a server block.
type Key struct {
	// Zone in lower case without trailing dot; "" is the root, written "." in a Corefile. A CIDR such as 10.0.0.0/24 is
	// replaced by its reverse zone or zones.
	Zone string
	// Port, or the default port of the transport. It is 0 if it depends on an unknown variable.
	Port int
	// Transport is dns, tls, quic, grpc, https or https3.
	Transport string
}

// String returns the key as CoreDNS writes it, for example "dns://openmcp.cluster.:53".
func (k Key) String() string { return fmt.Sprintf("%s://%s.:%d", k.Transport, k.Zone, k.Port) }

// parseKey parses an address of a server block. CoreDNS accepts almost any name: "example:org" is a zone.
func parseKey(text string, p Process) ([]Key, error) {
	transport, rest := cutTransport(text)
	if strings.Contains(rest, "{$") || strings.Contains(rest, "{%") {
		// The address has a variable with an unknown value, so the port is unknown, too.
		return []Key{{Zone: canonical(rest), Transport: transport}}, nil
	}

	name, port, err := cutPort(rest, defaultPort(transport, p))
	if err != nil {
		return nil, fmt.Errorf("address %q: %w", text, err)
	}
	if _, ok := dns.IsDomainName(name); !ok || len(name) > 255 {
		return nil, fmt.Errorf("address %q: %q is not a domain name", text, name)
	}
	zones, err := reverseZones(name)
	if err != nil {
		return nil, fmt.Errorf("address %q: %w", text, err)
	}
	keys := make([]Key, len(zones))
	for i, zone := range zones {
		if _, ok := dns.IsDomainName(dns.Fqdn(zone)); !ok {
			return nil, fmt.Errorf("address %q: %q is not a domain name", text, zone)
		}
		keys[i] = Key{Zone: canonical(zone), Port: port, Transport: transport}
	}
	return keys, nil
}

// cutTransport splits the scheme off an address. Without one, the transport is dns.
func cutTransport(text string) (transport, rest string) {
	for _, t := range []string{"tls", "dns", "quic", "grpc", "https3", "https", "unix"} {
		if after, found := strings.CutPrefix(text, t+"://"); found {
			return t, after
		}
	}
	return "dns", text
}

// cutPort splits the port off an address. If no number follows the last colon, the whole address is the name.
func cutPort(address string, fallback int) (name string, port int, err error) {
	if address == "" || strings.HasSuffix(address, ":") {
		return "", 0, errors.New("must be a zone, optionally with a port, for example example.org:53")
	}
	if colon := strings.LastIndex(address, ":"); colon >= 0 {
		if port, err := strconv.Atoi(address[colon+1:]); err == nil {
			if port < 0 || port > 65535 {
				return "", 0, fmt.Errorf("port %d is not between 0 and 65535", port)
			}
			return address[:colon], port, nil
		}
	}
	return address, fallback, nil
}

func defaultPort(transport string, p Process) int {
	switch transport {
	case "dns":
		return p.port()
	case "tls", "quic":
		return 853
	case "grpc", "https", "https3":
		return 443
	}
	return 0
}

// canonical returns the zone in lower case and without trailing dot, so that zones can be compared.
func canonical(zone string) string {
	fqdn := strings.ToLower(dns.Fqdn(zone))
	return fqdn[:len(fqdn)-1]
}

// reverseZones returns the reverse zones of a CIDR, or otherwise the name itself. Like CoreDNS, it rounds up to whole
// octets (RFC 1035 §3.5) or nibbles (RFC 3596 §2.5): 10.1.0.0/23 has the zones 0.1.10.in-addr.arpa and 1.1.10.in-addr.arpa.
func reverseZones(name string) ([]string, error) {
	_, network, _ := net.ParseCIDR(name)
	if network == nil {
		return []string{name}, nil
	}
	isIPv6WithLeadingZero := name[0] == '0' && strings.Contains(name, ":")
	if name[0] == ':' || isIPv6WithLeadingZero {
		return nil, fmt.Errorf("%q is not a network that CoreDNS accepts", name)
	}

	labelBits := 8
	if len(network.IP) == net.IPv6len {
		labelBits = 4
	}
	ones, bits := network.Mask.Size()
	zoneLabels := (ones + labelBits - 1) / labelBits // rounded up
	zoneBits := zoneLabels * labelBits

	zones := make([]string, 1<<(zoneBits-ones)) // one for each value of the bits that the rounding adds
	for i := range zones {
		reverseName, err := dns.ReverseAddr(nthSubnet(network.IP, zoneBits, i).String())
		if err != nil {
			return nil, err
		}
		labels := dns.SplitDomainName(reverseName)
		hostLabels := min((bits-zoneBits)/labelBits, len(labels))
		zones[i] = strings.Join(labels[hostLabels:], ".")
	}
	return zones, nil
}

// nthSubnet returns the address of a subnet with this prefix length. Subnet 1 of 10.1.0.0 with 24 bits is 10.1.1.0.
func nthSubnet(network net.IP, prefixBits, n int) net.IP {
	ip := append(net.IP(nil), network...)
	if prefixBits > 0 {
		lastBit := prefixBits - 1
		hostBitsInByte := 7 - lastBit%8
		ip[lastBit/8] |= byte(n << hostBitsInByte)
	}
	return ip
}
