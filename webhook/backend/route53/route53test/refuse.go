package route53test

import (
	"fmt"
	"math"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// serviceError is a message of the service, which differs from the style of errors in Go.
type serviceError string

// Error implements error.
func (e serviceError) Error() string { return string(e) }

func errf(format string, args ...any) error { return serviceError(fmt.Sprintf(format, args...)) }

// Messages about malformed fields contain "FATAL problem".
func fatal(field, value, why string) error {
	return errf("FATAL problem: %s (%s) encountered with '%s'", field, why, value)
}

// refuse returns why the service does not store a record set, with the service's message, or nil. The comments at the checks name their
// source in AWS's documentation: a type and a field in the API Reference, or a section of the Developer Guide.
func (s *Server) refuse(z *zone, r RecordSet) error {
	const wildcardPrefix = `\052.` // "*." with an octal escape
	switch {
	case !slices.Contains(recordTypes(), r.Type): // ResourceRecordSet, Type
		return fatal("UnsupportedType", r.Type, "Type is not supported")
	case !inZone(r.Name, z.name): // Developer Guide, Basic concepts: a zone holds its names
		return errf("RRSet with DNS name %s is not permitted in zone %s", r.Name, z.name)
	case strings.HasPrefix(r.Name, wildcardPrefix) && r.Type == "NS": // ResourceRecordSet, Name
		return fatal("InvalidName", r.Name, "the * wildcard cannot be used for NS")
	case r.Name == z.name && r.Type == "CNAME": // Developer Guide, Supported DNS Record Types, CNAME
		return errf("RRSet of type CNAME with DNS name %s is not permitted at apex in zone %s", r.Name, z.name)
	case r.TrafficPolicyInstanceID != "": // ResourceRecordSet, TrafficPolicyInstanceId
		return errf("record sets of traffic policy instances are changed with the instance")
	}
	if r.AliasTarget != nil {
		return s.refuseAlias(z, r)
	}
	if r.TTL == nil || *r.TTL < 0 || *r.TTL > math.MaxInt32 { // ResourceRecordSet, TTL: 0 to 2147483647
		return fatal("InvalidTTL", r.Name, "TTL is 0 to 2147483647")
	}
	return refuseValues(r)
}

// refuseValues checks the values of a record set that is not an alias.
func refuseValues(r RecordSet) error {
	switch {
	case len(r.Values) == 0:
		return errf("Invalid request: Expected exactly one of [AliasTarget, all of [TTL, and ResourceRecords], or TrafficPolicyInstanceId], "+
			"but found none in Change with [Action=CREATE, Name=%s, Type=%s, SetIdentifier=%s]", r.Name, r.Type, r.SetIdentifier)
	case len(r.Values) > 400: // Developer Guide, Quotas: records in a record set
		return fatal("TooManyValues", r.Name, "400 at most")
	case (r.Type == "CNAME" || r.Type == "SOA") && len(r.Values) > 1: // ResourceRecord, Value
		return fatal("TooManyValues", r.Name, "one at most")
	}
	for i, v := range r.Values {
		if slices.Contains(r.Values[:i], v) {
			return errf("Duplicate Resource Record: '%s'", v)
		}
		if len([]rune(v)) > 4000 { // ResourceRecord, Value: not to exceed 4,000 characters
			return fatal("ValueTooLong", v[:40], "4000 characters at most") // quotes only the beginning
		}
		if why := refuseValue(r.Type, v); why != "" {
			return fatal("InvalidResourceRecord", v, why)
		}
	}
	return nil
}

func recordTypes() []string {
	return []string{"A", "AAAA", "CAA", "CNAME", "DS", "HTTPS", "MX", "NAPTR", "NS", "PTR", "SOA", "SPF", "SRV", "SSHFP", "SVCB", "TLSA",
		"TXT"}
}

// refuseValue returns why a value is invalid, or "" (Developer Guide, Supported DNS Record Types).
func refuseValue(typ, v string) string {
	fields := strings.Fields(v)
	switch typ {
	case "A", "AAAA":
		a, err := netip.ParseAddr(v)
		wantIPv4 := typ == "A"
		isValid := err == nil && a.Is4() == wantIPv4 && a.Zone() == ""
		if !isValid {
			return "Value is not a valid IP address"
		}
	case "CNAME", "NS", "PTR":
		if len(fields) != 1 || !isHost(fields[0]) {
			return "Value is not a valid domain name"
		}
	case "MX":
		if len(fields) != 2 || !isNumber(fields[0]) || !isHost(fields[1]) {
			return "MX record doesn't have 2 fields"
		}
	case "SRV":
		hasThreeNumbers := len(fields) == 4 && isNumber(fields[0]) && isNumber(fields[1]) && isNumber(fields[2])
		if !hasThreeNumbers || !isHost(fields[3]) {
			return "SRV record doesn't have 4 fields"
		}
	case "NAPTR":
		// A string consists of printable ASCII other than " and \, of the escapes \" and \\, and of octal escapes.
		const quoted = `"([ !#-[\]-~]|\\["\\]|\\[0-3][0-7]{2})*"`
		if !regexp.MustCompile(`^\d{1,5} \d{1,5}( ` + quoted + `){3} \S+$`).MatchString(v) { // two numbers, three strings, and a name
			return "NAPTR record doesn't have 6 fields"
		}
	case "TXT", "SPF":
		return refuseText(v)
	}
	return ""
}

func isNumber(s string) bool {
	n, err := strconv.Atoi(s)
	return err == nil && n >= 0 && n <= math.MaxUint16
}

func isHost(s string) bool {
	if s == "." {
		return true
	}
	_, err := canonicalName(s)
	return err == nil
}

// refuseText checks a TXT value: strings of at most 255 bytes in quotes with spaces between them. A quotation mark is \", other bytes than
// printable ASCII are \ and three octal digits (Developer Guide, TXT record type).
func refuseText(v string) string {
	if v == "" {
		return "Value should be enclosed in quotation marks"
	}
	for rest := v; rest != ""; {
		after, why := skipString(rest)
		if why != "" {
			return why
		}
		if after != "" && after[0] != ' ' {
			return "strings are separated by a space"
		}
		rest = strings.TrimLeft(after, " ")
	}
	return ""
}

// skipString returns what follows the quoted string at the beginning of v, or why that string is invalid.
func skipString(v string) (rest, why string) {
	if v[0] != '"' {
		return "", "Value should be enclosed in quotation marks"
	}
	length := 0
	for i := 1; i < len(v); i++ {
		switch c := v[i]; {
		case c == '"':
			return v[i+1:], ""
		case c == '\\':
			sequence := v[i+1:]
			if _, ok := octal(sequence); ok {
				i += 3 // the octal digits
			} else if strings.HasPrefix(sequence, `"`) || strings.HasPrefix(sequence, `\`) {
				i++
			} else {
				return "", "Value contains an invalid escape sequence"
			}
		case c < ' ' || c > '~':
			return "", "Value contains characters that have to be escape codes"
		}
		length++
		if length > 255 {
			return "", "CharacterString is too long (max 255)"
		}
	}
	return "", "Unbalanced quotation marks"
}
