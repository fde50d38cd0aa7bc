package policy

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/claim/privateip"
	"github.com/spokedns/spokedns/webhook/policy/nat"
)

// answer contains the values of a name: IPv4 and IPv6 addresses, or one host name. Lists are canonical, sorted and without duplicates.
type answer struct {
	name    string // in decisions: the target's name, or the values
	v4, v6  []string
	host    []string // the host name, if there is one; a slice, like the targets of a record
	invalid string   // why the values of a target are invalid. The lists are then empty
	wan     wan      // set if the addresses are those of a site, which can change
	private bool     // at least one address is private
	follows bool     // the values are those of an object or of other targets, and the lists are empty
	usesOwn bool     // the values depend on those of the objects
	// isCombined means that the target takes other targets, or resolves a host name.
	isCombined bool
	// checked means that the target has a health check.
	checked bool
	nat     *nat.Table // set if the values are translated from those of the objects, and the lists are empty
}

// dynamicTarget returns the name of the target if its addresses can change without a change of the configuration; otherwise "".
func (a *answer) dynamicTarget() string {
	if a.checked || a.follows {
		return a.name
	}
	return a.wan.target
}

func (a *answer) isEmpty() bool { return len(a.v4)+len(a.v6)+len(a.host) == 0 }

// isOfSite reports whether the addresses are those of a site.
func (a *answer) isOfSite() bool { return a.wan != (wan{}) }

// wan selects the addresses of a site. The zero value selects none.
type wan struct {
	target string // the target's name in the configuration
	v4, v6 bool
}

var (
	errNoAddress = errors.New("must be an IPv4 address, an IPv6 address or a host name")
	errOneHost   = errors.New("must be either addresses or exactly one host name, because a CNAME has one value")
)

// parseAnswer parses addresses or one host name. On error, bad is the index of the invalid value.
func parseAnswer(values []string) (a *answer, bad int, err error) {
	a = &answer{}
	for i, v := range values {
		typ, text, err := parseValue(v)
		switch {
		case err != nil:
			return nil, i, err
		case typ == endpoint.RecordTypeA:
			a.v4 = append(a.v4, text)
		case typ == endpoint.RecordTypeAAAA:
			a.v6 = append(a.v6, text)
		default:
			a.host = append(a.host, text)
		}
	}

	a.v4, a.v6, a.host = sortedSet(a.v4), sortedSet(a.v6), sortedSet(a.host)
	a.private = slices.ContainsFunc(slices.Concat(a.v4, a.v6), isPrivate)
	hasHostBesideAddress := len(a.host) == 1 && len(a.v4)+len(a.v6) > 0
	if len(a.host) > 1 || hasHostBesideAddress {
		return nil, len(values) - 1, errOneHost
	}
	a.name = strings.Join(slices.Concat(a.v4, a.v6, a.host), ",")
	return a, 0, nil
}

// parseValue parses an address or a host name. It returns the value in canonical form, and the type of its record. A host name must have a
// dot, because "hub" can only be the name of a target.
func parseValue(s string) (typ, text string, err error) {
	s = strings.TrimSpace(s)
	if a, err := netip.ParseAddr(s); err == nil {
		a = a.Unmap()
		switch {
		case a.Zone() != "":
			return "", "", errNoAddress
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
	return strings.Contains(name, ".") && isHost(name) && consistsOf(name, hostBytes+".*")
}

// hostBytes are the characters that labels of host names can have.
const hostBytes = "abcdefghijklmnopqrstuvwxyz0123456789-_"

// isHost reports whether a canonical name can be a host name. DNS allows more names, so values that are no host names can look like one:
// "10.0.0.1:443" has a colon, and "10.0.0.1/32" and "10.0.0.300" end in a label that host names cannot end in (RFC 1123 §2.1).
func isHost(name string) bool {
	last := lastLabel(name)
	return !consistsOf(last, digits) && consistsOf(last, hostBytes) && !strings.Contains(name, ":") && !isMistypedAddress(name)
}

// isMistypedAddress reports whether a name only has numbers before its last label, like "203.0.113.1o".
func isMistypedAddress(name string) bool {
	last := lastLabel(name)
	return strings.Count(name, ".") == 3 && consistsOf(last, hostBytes) && consistsOf(strings.TrimSuffix(name, last), digits+".")
}

const digits = "0123456789"

// consistsOf reports whether s has no other characters than the allowed ones.
func consistsOf(s, allowed string) bool { return strings.Trim(s, allowed) == "" }

func lastLabel(name string) string {
	if dot := strings.LastIndexByte(name, '.'); dot >= 0 {
		return name[dot+1:]
	}
	return name
}

// canHaveAddress reports whether a canonical name can be the name of an A, AAAA or CNAME record that clients look up.
func canHaveAddress(name string) bool {
	return consistsOf(strings.TrimPrefix(name, "*"), hostBytes+".")
}

// looksLikeHost reports whether DNS allows s as a name with a dot. Earlier releases accepted this as the only value of a target.
func looksLikeHost(s string) bool {
	name, err := backend.Name(strings.TrimSpace(s))
	if err != nil || !strings.Contains(name, ".") {
		return false
	}
	return !consistsOf(lastLabel(name), digits) && !isMistypedAddress(name)
}

// targetError returns an error about a value that is neither an address nor a host name, with a correction if possible.
func targetError(s string) error {
	if p, err := netip.ParsePrefix(s); err == nil && !p.IsSingleIP() && p == p.Masked() {
		return fmt.Errorf("%w, not a range of addresses", errNoAddress)
	}
	inner := hostPart(s)
	if inner == s {
		return errNoAddress
	}
	if _, text, err := parseValue(inner); err == nil {
		return fmt.Errorf("must be %s alone: a record holds an address or a host name, without scheme, port, path or length", text)
	}
	return errNoAddress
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

// isPrivate reports whether a target is a private address.
func isPrivate(target string) bool { return privateip.IsText(target) }

// sortedSet returns the values sorted and without duplicates, in place.
func sortedSet(values []string) []string {
	slices.Sort(values)
	return slices.Compact(values)
}

// equal reports whether both have the same values.
func (a *answer) equal(b *answer) bool {
	if a == b {
		return true
	}
	if a == nil || b == nil || a.follows || b.follows || a.nat != b.nat {
		return false
	}
	return a.wan == b.wan && slices.Equal(a.v4, b.v4) && slices.Equal(a.v6, b.v6) && slices.Equal(a.host, b.host)
}

// values returns the values for one record type.
func (a *answer) values(typ string) []string {
	switch typ {
	case endpoint.RecordTypeA:
		return a.v4
	case endpoint.RecordTypeAAAA:
		return a.v6
	}
	return a.host
}
