package recordvalue

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
)

// ErrNoAddress says what the value of a target must be.
var ErrNoAddress = errors.New("must be an IPv4 address, an IPv6 address or a host name")

// ParseTargets parses addresses or one host name. The result is canonical, with the sorted IPv4 addresses first. On error, bad is the index
// of the invalid value.
func ParseTargets(texts []string) (values []string, bad int, err error) {
	byType := map[string][]string{}
	for i, text := range texts {
		typ, value, err := ParseTarget(text)
		if err != nil {
			return nil, i, err
		}
		byType[typ] = append(byType[typ], value)
	}
	for _, typ := range slices.Sorted(maps.Keys(byType)) {
		values = append(values, slices.Compact(slices.Sorted(slices.Values(byType[typ])))...)
	}
	if byType[endpoint.RecordTypeCNAME] != nil && len(values) > 1 {
		return nil, len(texts) - 1, errors.New("must be either addresses or exactly one host name, because a CNAME has one value")
	}
	return values, 0, nil
}

// ParseTarget parses an address or a host name. It returns the value in canonical form, and the type of its record. A host name must have a
// dot, because "hub" can only be the name of a target.
func ParseTarget(s string) (typ, text string, err error) {
	s = strings.TrimSpace(s)
	if a, err := netip.ParseAddr(s); err == nil {
		a = a.Unmap()
		switch {
		case a.Zone() != "":
			return "", "", ErrNoAddress
		case a.Is4():
			return endpoint.RecordTypeA, a.String(), nil
		default:
			return endpoint.RecordTypeAAAA, a.String(), nil
		}
	}
	name, err := backend.Name(s)
	if err != nil || !IsHostName(name) {
		return "", "", targetError(s)
	}
	return endpoint.RecordTypeCNAME, name, nil
}

// IsHostName reports whether a canonical name can be the value of a target.
func IsHostName(name string) bool {
	return strings.Contains(name, ".") && IsHost(name) && ConsistsOf(name, HostBytes+".*")
}

// HostBytes are the characters that labels of host names can have.
const HostBytes = "abcdefghijklmnopqrstuvwxyz0123456789-_"

// IsHost reports whether a canonical name can be a host name. DNS allows more names, so values that are no host names can look like one:
// "10.0.0.1:443" has a colon, and "10.0.0.1/32" and "10.0.0.300" end in a label that host names cannot end in (RFC 1123 §2.1).
func IsHost(name string) bool {
	last := lastLabel(name)
	return !ConsistsOf(last, digits) && ConsistsOf(last, HostBytes) && !strings.Contains(name, ":") && !isMistypedAddress(name)
}

// isMistypedAddress reports whether a name only has numbers before its last label, like "203.0.113.1o".
func isMistypedAddress(name string) bool {
	last := lastLabel(name)
	return strings.Count(name, ".") == 3 && ConsistsOf(last, HostBytes) && ConsistsOf(strings.TrimSuffix(name, last), digits+".")
}

const digits = "0123456789"

// ConsistsOf reports whether s has no other characters than the allowed ones.
func ConsistsOf(s, allowed string) bool { return strings.Trim(s, allowed) == "" }

func lastLabel(name string) string {
	if dot := strings.LastIndexByte(name, '.'); dot >= 0 {
		return name[dot+1:]
	}
	return name
}

// CanHaveAddress reports whether a canonical name can be the name of an A, AAAA or CNAME record that clients look up.
func CanHaveAddress(name string) bool {
	return ConsistsOf(strings.TrimPrefix(name, "*"), HostBytes+".")
}

// LooksLikeHost reports whether DNS allows s as a name with a dot. Earlier releases accepted this as the only value of a target.
func LooksLikeHost(s string) bool {
	name, err := backend.Name(strings.TrimSpace(s))
	if err != nil || !strings.Contains(name, ".") {
		return false
	}
	return !ConsistsOf(lastLabel(name), digits) && !isMistypedAddress(name)
}

// targetError returns an error about a value that is neither an address nor a host name, with a correction if possible.
func targetError(s string) error {
	if p, err := netip.ParsePrefix(s); err == nil && !p.IsSingleIP() && p == p.Masked() {
		return fmt.Errorf("%w, not a range of addresses", ErrNoAddress)
	}
	inner := hostPart(s)
	if inner == s {
		return ErrNoAddress
	}
	if _, text, err := ParseTarget(inner); err == nil {
		return fmt.Errorf("must be %s alone: a record holds an address or a host name, without scheme, port, path or length", text)
	}
	return ErrNoAddress
}

// hostPart returns the host in a URL, a socket address or an address range.
func hostPart(s string) string {
	if _, rest, ok := strings.Cut(s, "://"); ok {
		s = rest
	}
	if end := strings.IndexAny(s, "/?#"); end >= 0 {
		s = s[:end]
	}
	if at := strings.LastIndexByte(s, '@'); at >= 0 {
		s = s[at+1:]
	}
	if host, _, err := net.SplitHostPort(s); err == nil {
		return host
	}
	return strings.TrimSuffix(strings.TrimPrefix(s, "["), "]")
}

// ParsePrefix parses an address range, or a single address as a range of one.
func ParsePrefix(s string) (netip.Prefix, error) {
	if a, err := netip.ParseAddr(s); err == nil && a.Zone() == "" {
		a = a.Unmap()
		return netip.PrefixFrom(a, a.BitLen()), nil
	}
	p, err := netip.ParsePrefix(s)
	switch {
	case err != nil || p.Addr().Is4In6():
		return p, errors.New("must be an address range like 10.0.0.0/8 or fd00::/8")
	case p != p.Masked():
		return p, fmt.Errorf("has bits set after its length; must be %s", p.Masked())
	}
	return p, nil
}
