package content

import (
	"encoding/hex"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
)

// maxSize is the limit for the values of an RRset, in bytes of text. With names and headers, the RRset must fit into a DNS
// message of 64 KiB (RFC 1035 §4.2.2).
const maxSize = 48 << 10

// heritage is the prefix of external-dns's ownership records.
const heritage = "heritage=external-dns,"

// Types returns the supported types of DNSRecords.
func Types() []string {
	return []string{"A", "AAAA", "CNAME", "TXT", "MX", "NS", "DS", "SRV", "NAPTR", "CAA", "PTR", "SVCB", "HTTPS", "TLSA", "SSHFP"}
}

// Value returns the canonical form of a value in a DNSRecord, as defined by backend.Canonical or rfc2136.Presentation.
// target is the name in a value of type CNAME, MX, NAPTR, NS, PTR or SRV, and otherwise "".
func Value(typ, value string) (canonical, target string, err error) {
	if typ == "PTR" && strings.Contains(value, `\`) {
		canonical, err = serviceInstance(value)
		return canonical, canonical, err
	}
	switch typ {
	case "TXT":
		text := backend.Text(value)
		if strings.HasPrefix(text, heritage) {
			return "", "", fmt.Errorf("%q is how external-dns marks its own records: must not be used in a DNSRecord", value)
		}
		return text, "", nil
	case "A", "AAAA":
		canonical, err = canonicalValue(typ, value)
		return canonical, "", err
	case "CNAME", "NS", "PTR", "MX", "SRV", "NAPTR":
		return targetValue(typ, value)
	}
	if !slices.Contains(Types(), typ) {
		return "", "", fmt.Errorf("%q is not a supported record type: must be one of %s", typ, strings.Join(Types(), ", "))
	}
	canonical, err = rfc2136.Presentation(typ, value)
	if err == nil && typ == "DS" {
		err = checkDigest(value, canonical)
	}
	return canonical, "", err
}

// serviceInstance parses a PTR value whose first label is free text with escapes, as in DNS-SD (RFC 6763 §4.1.1).
func serviceInstance(value string) (string, error) {
	instance, service, _ := strings.Cut(value, ".")
	service, err := hostname(service)
	if err == nil && hasOnlyDecimalEscapes(instance) {
		// Converting a record validates its value and makes it canonical. The name "x" is arbitrary.
		header := dns.RR_Header{Name: "x.", Rrtype: dns.TypePTR, Class: dns.ClassINET}
		sets, err := rfc2136.Sets("x", []dns.RR{&dns.PTR{Hdr: header, Ptr: instance + "." + service + "."}})
		i := slices.IndexFunc(sets, func(set backend.RRset) bool { return set.Type == "PTR" })
		if err == nil && i >= 0 {
			return sets[i].Values[0], nil
		}
	}
	return "", fmt.Errorf(`%q: must be a complete name with escapes only in its first label, as in front\032desk._ipp._tcp.example.org`, value)
}

// hasOnlyDecimalEscapes reports whether each backslash is followed by the three digits of a byte.
func hasOnlyDecimalEscapes(label string) bool {
	afterBackslashes := strings.Split(label, `\`)[1:]
	for _, rest := range afterBackslashes {
		if len(rest) < 3 {
			return false
		}
		if _, err := strconv.ParseUint(rest[:3], 10, 8); err != nil {
			return false
		}
	}
	return true
}

// checkDigest rejects a DS value whose digest has the wrong length for its type. A server would reject the whole update.
func checkDigest(value, canonical string) error {
	fields := strings.Fields(canonical)
	digestType, digest := fields[2], fields[3]
	sizes := map[string]int{"1": 20, "2": 32, "3": 32, "4": 48, "5": 32, "6": 32} // bytes by digest type, as IANA lists them
	size, known := sizes[digestType]
	if got := hex.DecodedLen(len(digest)); known && got != size {
		return fmt.Errorf("%q: the digest has %d bytes: must be %d, as digests of type %s have", value, got, size, digestType)
	}
	return nil
}

// canonicalValue applies backend.Canonical to one value. The name of the RRset is arbitrary.
func canonicalValue(typ, value string) (string, error) {
	r, err := backend.Canonical(backend.RRset{Key: backend.Key{Name: "x", Type: typ}, Values: []string{value}})
	if err != nil {
		return "", err
	}
	return r.Values[0], nil
}

// targetValue parses a value that ends with a name.
func targetValue(typ, value string) (canonical, target string, err error) {
	fields := strings.Fields(value)
	if len(fields) > 0 {
		last := fields[len(fields)-1]
		if isAddress(last) {
			return "", "", fmt.Errorf(
				"%q: an %s record points to a name, never to an address: must be the name of an A or AAAA record, as in %q",
				value, typ, example(typ),
			)
		}
		if !strings.Contains(last, ".") {
			return "", "", fmt.Errorf("%q: names in values must be complete: add the domain to %q, as in %q", value, last, example(typ))
		}
	}
	if canonical, err = canonicalValue(typ, value); err != nil {
		return "", "", fmt.Errorf("%w, as in %q", err, example(typ))
	}
	target = targetOf(canonical)
	if target != "." {
		err = checkSpelling(value, target)
	}
	return canonical, target, err
}

// targetOf returns the name at the end of a canonical value.
func targetOf(value string) string { return value[strings.LastIndexByte(value, ' ')+1:] }

// targetsOf returns the names in canonical values that must not be CNAMEs.
func targetsOf(typ string, values []string) (targets []string) {
	if typ == "MX" || typ == "NS" || typ == "SRV" {
		for _, value := range values {
			targets = append(targets, targetOf(value))
		}
	}
	return targets
}

// isAddress reports whether a text is an address. It also recognizes addresses with a length or port, and invalid ones
// such as 203.0.113.300. All of them are valid names in DNS, but no host name ends in digits (RFC 1123 §2.1).
func isAddress(s string) bool {
	s = strings.TrimSuffix(s, ".")
	address, _, _ := strings.Cut(s, "/")
	_, err := netip.ParseAddr(address)
	dot := strings.LastIndexByte(s, '.')
	endsInDigits := dot >= 0 && dot+1 < len(s) && strings.Trim(s[dot+1:], "0123456789/:") == ""
	return err == nil || endsInDigits
}

func example(typ string) string {
	switch typ {
	case "MX":
		return "10 mail.example.org."
	case "SRV":
		return "0 5 5060 sip.example.org."
	case "NAPTR":
		return `100 10 "s" "SIP+D2U" "" _sip._udp.example.org.`
	}
	return "host.example.org."
}
