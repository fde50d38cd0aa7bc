package content

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// Zone returns the RRsets of a DNSZone itself: its SOA, with serial 0 if any serial is allowed (see SOA), its NS records,
// and their glue. After an error, there are no RRsets.
func Zone(z *v1alpha1.DNSZone) ([]backend.RRset, []Fault) {
	var faults []Fault
	addFault := func(field, format string, args ...any) {
		faults = append(faults, *fault(v1alpha1.ReasonInvalid, field, format, args...))
	}
	zone, err := backend.Name(z.Spec.ZoneName)
	if err == nil {
		err = checkSpelling(z.Spec.ZoneName, zone)
	}
	if err != nil {
		addFault("spec.zoneName", "%v, for example example.org", err)
		return nil, faults
	}

	ttlOf := func(field string, seconds *int64, fallback time.Duration) time.Duration {
		if seconds == nil {
			return fallback
		}
		ttl, err := parseTTL(*seconds)
		if err != nil {
			addFault(field, "%v", err)
		}
		return ttl
	}
	ttl := ttlOf("spec.ttl", &z.Spec.TTL, 0)
	soaTTL := ttlOf("spec.soa.ttl", z.Spec.SOA.TTL, ttl)
	soa := backend.RRset{Key: backend.Key{Name: zone, Type: "SOA"}, TTL: soaTTL, Values: []string{soaValue(&z.Spec.SOA, addFault)}}
	ns := backend.RRset{Key: backend.Key{Name: zone, Type: "NS"}, TTL: ttl}
	sets := []backend.RRset{soa}

	for i, server := range z.Spec.NameServers {
		field := fmt.Sprintf("spec.nameServers[%d]", i)
		host, err := hostname(server.Hostname)
		if err != nil {
			addFault(field+".hostname", "%v", err)
			continue
		}
		if slices.Contains(ns.Values, host) {
			addFault(field+".hostname", "%q is given twice: must be specified once, with all its addresses", server.Hostname)
			continue
		}
		ns.Values = append(ns.Values, host)

		glue := glueOf(&server, field, addFault)
		switch inside := backend.InZone(host, zone); {
		case inside && len(glue) == 0:
			addFault(
				field,
				"%q is in the zone: its addresses must be in ipv4Addresses or ipv6Addresses, otherwise resolvers cannot find it",
				server.Hostname,
			)
		case !inside && len(glue) > 0:
			addFault(field, "%q is outside the zone %s: must have no addresses, which belong into the zone of the name", server.Hostname, zone)
		}
		glueTTL := ttlOf(field+".ttl", server.TTL, ttl)
		for _, set := range glue {
			set.Name, set.TTL = host, glueTTL
			sets = append(sets, set)
		}
	}

	if len(z.Spec.NameServers) == 0 {
		addFault("spec.nameServers", "must have at least one name server")
	}
	if _, err := Members(z); err != nil {
		addFault("", "%v", err)
	}
	_, keyFaults := UpdateKeys(z)
	faults = append(faults, keyFaults...)
	if len(faults) > 0 {
		return nil, faults
	}
	slices.Sort(ns.Values)
	return append(sets, ns), nil
}

func parseTTL(seconds int64) (time.Duration, error) {
	if seconds < 1 || seconds > int64(backend.MaxTTL/time.Second) {
		return 0, fmt.Errorf("%d: must be a TTL from 1 to 2147483647 seconds (RFC 2181 §8)", seconds)
	}
	return time.Duration(seconds) * time.Second, nil
}

// hostname parses a name for NS records.
func hostname(s string) (string, error) {
	if isAddress(s) {
		return "", fmt.Errorf("%q is an address: must be the name of the server, for example ns1.example.org", s)
	}
	n, err := backend.Name(s)
	switch {
	case err != nil:
		return "", fmt.Errorf("%w; must be the name of the server, for example ns1.example.org", err)
	case !strings.Contains(s, "."):
		return "", fmt.Errorf("%q: must be the complete name of the server, for example ns1.example.org", s)
	}
	return n, checkSpelling(s, n)
}

// glueOf returns the addresses of a name server. The caller must replace the placeholder name, and set the TTL.
func glueOf(server *v1alpha1.NameServer, field string, addFault func(field, format string, args ...any)) []backend.RRset {
	var sets []backend.RRset
	for _, family := range []struct {
		typ, field string
		addresses  []string
	}{{"A", "ipv4Addresses", server.IPv4Addresses}, {"AAAA", "ipv6Addresses", server.IPv6Addresses}} {
		if len(family.addresses) == 0 {
			continue
		}
		set, err := backend.Canonical(backend.RRset{Key: backend.Key{Name: "x", Type: family.typ}, Values: family.addresses})
		if err != nil {
			addFault(field+"."+family.field, "%v", err)
			continue
		}
		sets = append(sets, set)
	}
	return sets
}

// soaValue returns the SOA as text, with serial 0 if none is specified.
func soaValue(s *v1alpha1.SOA, addFault func(field, format string, args ...any)) string {
	mname, err := hostname(s.PrimaryNS)
	if err != nil {
		addFault("spec.soa.primaryNS", "%v", err)
	}
	rname, err := mailbox(s.AdminEmail)
	if err != nil {
		addFault("spec.soa.adminEmail", "%v", err)
	}

	serial := int64(0)
	if s.Serial != nil {
		serial = *s.Serial
	}
	for _, n := range []struct {
		field    string
		value    int64
		maxValue int64
	}{
		{"serial", serial, math.MaxUint32}, {"refresh", s.Refresh, math.MaxInt32}, {"retry", s.Retry, math.MaxInt32},
		{"expire", s.Expire, math.MaxInt32}, {"negativeTTL", s.NegativeTTL, math.MaxInt32},
	} {
		if n.value < 0 || n.value > n.maxValue {
			addFault("spec.soa."+n.field, "%d: must be a number from 0 to %d", n.value, n.maxValue)
		}
	}
	return rfc2136.SOA{
		MName: mname, RName: rname, Serial: uint32(serial),
		Refresh: uint32(s.Refresh), Retry: uint32(s.Retry), Expire: uint32(s.Expire), Minimum: uint32(s.NegativeTTL),
	}.Value()
}

// mailbox converts an e-mail address to a name (RFC 1035 §8): hostmaster.example.org, with escaped dots in the local part.
// Values without an @ already have this format.
func mailbox(email string) (string, error) {
	local, domain, ok := strings.Cut(strings.ToLower(email), "@")
	if !ok {
		if i := firstDot(local); i > 0 {
			local, domain = unescapedDots(local[:i]), local[i+1:]
			ok = true
		}
	}
	host, err := backend.Name(domain)
	const maxLabelLength = 63
	isValidLocal := local != "" && len(local) <= maxLabelLength && strings.Trim(local, localPartCharacters) == ""
	isValidHost := err == nil && !strings.Contains(host, "*")
	if !ok || !isValidLocal || !isValidHost {
		return "", fmt.Errorf("%q is not an e-mail address: must be one like hostmaster@example.org", email)
	}
	return strings.ReplaceAll(local, ".", `\046`) + "." + host, nil // rfc2136.SOA escapes dots in this way
}

func unescapedDots(label string) string {
	return strings.NewReplacer(`\.`, ".", `\046`, ".").Replace(label)
}

// Email converts a mailbox of an SOA value to an e-mail address, or returns it unchanged if that is impossible. A DNSZone
// accepts both formats.
func Email(rname string) string {
	rname = strings.TrimSuffix(rname, ".")
	if i := firstDot(rname); i > 0 {
		email := unescapedDots(rname[:i]) + "@" + rname[i+1:]
		if back, err := mailbox(email); err == nil && back == rname {
			return email
		}
	}
	return rname
}

// localPartCharacters contains the characters before the @ that need no escape in a zone file, except for the dot.
const localPartCharacters = "abcdefghijklmnopqrstuvwxyz0123456789.-_+="

// firstDot returns the end of the first label.
func firstDot(name string) int {
	for i := 1; i < len(name); i++ {
		if name[i] == '.' && name[i-1] != '\\' {
			return i
		}
	}
	return -1
}
