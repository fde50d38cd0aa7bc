package clouddnstest

import (
	"math"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend/apicall/apicalltest"
)

// supportedTypes returns the types of https://cloud.google.com/dns/docs/records-overview.
func supportedTypes() []string {
	return []string{
		"A", "AAAA", "ALIAS", "CAA", "CNAME", "DNSKEY", "DS", "HTTPS", "IPSECKEY", "MX", "NAPTR", "NS", "PTR", "SOA", "SPF", "SRV", "SSHFP",
		"SVCB", "TLSA", "TXT",
	}
}

// invalidField returns the field of an addition that the service rejects, with its value, or "". Values are as in zone files (RFC 1035 §5,
// ResourceRecordSet.rrdatas), with absolute names.
func invalidField(z *zone, r Record) (field, value string) {
	isInZone := r.Name == z.DNSName || strings.HasSuffix(r.Name, "."+z.DNSName)
	isSingleValued := r.Type == "CNAME" || r.Type == "ALIAS"
	switch {
	case !isName(r.Name) || !isInZone:
		return ".name", r.Name
	case !slices.Contains(supportedTypes(), r.Type):
		return ".type", r.Type
	case r.TTL < 0 || r.TTL > math.MaxInt32: // int32, and RFC 2181 §8
		return ".ttl", strconv.FormatInt(r.TTL, 10)
	case len(r.Rrdatas) == 0 && r.RoutingPolicy == nil:
		return ".rrdatas", ""
	case isSingleValued && len(r.Rrdatas) > 1: // RFC 2181 §10.1
		return ".rrdata[1]", r.Rrdatas[1]
	case !z.allowsType(r.Name, r.Type):
		return ".type", r.Type
	}
	for i, v := range r.Rrdatas {
		isDuplicate := slices.Contains(r.Rrdatas[:i], v)
		if !isValidValue(r.Type, v) || isDuplicate {
			return ".rrdata[" + strconv.Itoa(i) + "]", v
		}
	}
	return "", ""
}

// allowsType reports whether a name of the zone can have records of a supported type.
func (z *zone) allowsType(name, typ string) bool {
	isApex := name == z.DNSName
	isPublic := z.Visibility == "public"
	switch typ {
	case "CNAME": // at the apex, it would be beside the SOA
		return !isApex
	case "NS": // see the notes on NS in the overview of record types
		isPrivateDelegation := !isPublic && !isApex
		return !isPrivateDelegation && !strings.HasPrefix(name, "*.")
	case "ALIAS": // "only at the zone apex", "only for public zones"
		return isPublic && isApex
	}
	return true
}

func isValidValue(typ, v string) bool {
	fields := strings.Fields(v)
	switch typ {
	case "A":
		a, err := netip.ParseAddr(v)
		return err == nil && a.Is4()
	case "AAAA":
		a, err := netip.ParseAddr(v)
		return err == nil && a.Is6() && a.Zone() == ""
	case "CNAME", "NS", "PTR", "ALIAS":
		return isName(v)
	case "MX": // preference and host
		return len(fields) == 2 && isNumber(fields[0]) && isHost(fields[1])
	case "SRV": // priority, weight, port and host
		return len(fields) == 4 && isNumber(fields[0]) && isNumber(fields[1]) && isNumber(fields[2]) && isHost(fields[3])
	case "NAPTR": // two numbers, three strings in quotes, and an absolute name
		return regexp.MustCompile(`^\d+ \d+ ("([^"\\]|\\.)*" ){3}\S*\.$`).MatchString(v)
	case "TXT":
		return isText(v)
	}
	return v != ""
}

// isName reports whether a name is valid: absolute, at most 254 bytes with its dot, with labels of 1 to 63 bytes (RFC 1035 §2.3.4).
func isName(s string) bool {
	labels, dot := strings.CutSuffix(s, ".")
	if !dot || labels == "" || len(s) > 254 {
		return false
	}
	for label := range strings.SplitSeq(labels, ".") {
		if label == "" || len(label) > 63 || strings.ContainsAny(label, " \"'\\;()@$,<>&\t\n") {
			return false
		}
	}
	return true
}

func isHost(s string) bool { return s == "." || isName(s) }

func isNumber(s string) bool {
	_, err := strconv.ParseUint(s, 10, 16)
	return err == nil
}

// isText reports whether a TXT value is valid: strings of at most 255 bytes in quotes, in printable ASCII with the escape sequences of RFC
// 1035 §5.1.
func isText(s string) bool {
	texts, ok := apicalltest.Texts(s)
	isTooLong := func(t string) bool { return len(t) > 255 }
	isUnprintable := func(c rune) bool { return c < ' ' || c > '~' }
	return ok && len(texts) > 0 && !slices.ContainsFunc(texts, isTooLong) && !strings.ContainsFunc(s, isUnprintable)
}
