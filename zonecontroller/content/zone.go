package content

import (
	"cmp"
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
	var faults faultList
	zone, err := backend.Name(z.Spec.ZoneName)
	if err == nil {
		err = checkSpelling(z.Spec.ZoneName, zone)
	}
	if err != nil {
		faults.add("spec.zoneName", "%v, for example example.org", err)
		return nil, faults
	}

	ttl, err := parseTTL(z.Spec.TTL)
	if err != nil {
		faults.add("spec.ttl", "%v", err)
	}
	soaTTL := optionalTTL(z.Spec.SOA.TTL, ttl, "spec.soa.ttl", &faults)
	soa := backend.RRset{Key: backend.Key{Name: zone, Type: "SOA"}, TTL: soaTTL, Values: []string{soaValue(&z.Spec.SOA, &faults)}}
	ns, glue := nameServerSets(z.Spec.NameServers, zone, ttl, &faults)
	if len(z.Spec.NameServers) == 0 {
		primary, _ := hostname(z.Spec.SOA.PrimaryNS) // soaValue has reported an error
		ns.Values = []string{primary}
	}

	// The selectors in recordsFrom and the update keys result in no RRsets, but must be valid, too.
	if _, err := Members(z); err != nil {
		faults.add("", "%v", err) // the error names the field
	}
	_, keyFaults := UpdateKeys(z)
	faults = append(faults, keyFaults...)
	if len(faults) > 0 {
		return nil, faults
	}
	sets := append([]backend.RRset{soa}, glue...)
	return append(sets, ns), nil
}

// faultList collects the invalid fields of an object.
type faultList []Fault

func (l *faultList) add(field, format string, args ...any) {
	*l = append(*l, *fault(v1alpha1.ReasonInvalid, field, format, args...))
}

// nameServerSets returns the NS records of a zone, and their glue.
func nameServerSets(
	servers []v1alpha1.NameServer, zone string, ttl time.Duration, faults *faultList,
) (ns backend.RRset, glue []backend.RRset) {
	ns = backend.RRset{Key: backend.Key{Name: zone, Type: "NS"}, TTL: ttl}
	for i, server := range servers {
		field := fmt.Sprintf("spec.nameServers[%d]", i)
		host, err := hostname(server.Hostname)
		if err != nil {
			faults.add(field+".hostname", "%v", err)
			continue
		}
		if slices.Contains(ns.Values, host) {
			faults.add(field+".hostname", "%q is given twice: must be specified once, with all its addresses", server.Hostname)
			continue
		}
		ns.Values = append(ns.Values, host)

		addresses := glueOf(&server, field, faults)
		switch inside := backend.InZone(host, zone); {
		case inside && len(addresses) == 0:
			faults.add(
				field,
				"%q is in the zone: its addresses must be in ipv4Addresses or ipv6Addresses, otherwise resolvers cannot find it",
				server.Hostname,
			)
		case !inside && len(addresses) > 0:
			faults.add(field, "%q is outside the zone %s: must have no addresses, which belong into the zone of the name", server.Hostname, zone)
		}
		glueTTL := optionalTTL(server.TTL, ttl, field+".ttl", faults)
		for _, set := range addresses {
			set.Name, set.TTL = host, glueTTL
			glue = append(glue, set)
		}
	}
	slices.Sort(ns.Values)
	return ns, glue
}

// optionalTTL returns the TTL in a field, or fallback if the field is not set.
func optionalTTL(seconds *int64, fallback time.Duration, field string, faults *faultList) time.Duration {
	if seconds == nil {
		return fallback
	}
	ttl, err := parseTTL(*seconds)
	if err != nil {
		faults.add(field, "%v", err)
	}
	return ttl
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
func glueOf(server *v1alpha1.NameServer, field string, faults *faultList) []backend.RRset {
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
			faults.add(field+"."+family.field, "%v", err)
			continue
		}
		sets = append(sets, set)
	}
	return sets
}

// soaValue returns the SOA as text, with serial 0 if none is specified.
func soaValue(s *v1alpha1.SOA, faults *faultList) string {
	mname, err := hostname(s.PrimaryNS)
	if err != nil {
		faults.add("spec.soa.primaryNS", "%v", err)
	}
	rname, err := mailbox(s.AdminEmail)
	if err != nil {
		faults.add("spec.soa.adminEmail", "%v", err)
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
			faults.add("spec.soa."+n.field, "%d: must be a number from 0 to %d", n.value, n.maxValue)
		}
	}
	return rfc2136.SOA{
		MName: mname, RName: rname, Serial: uint32(serial),
		Refresh: uint32(cmp.Or(s.Refresh, v1alpha1.DefaultRefresh)), Retry: uint32(cmp.Or(s.Retry, v1alpha1.DefaultRetry)),
		Expire: uint32(cmp.Or(s.Expire, v1alpha1.DefaultExpire)), Minimum: uint32(s.NegativeTTL),
	}.Value()
}

// mailbox converts an e-mail address to a name (RFC 1035 §8): hostmaster.example.org, with escaped dots in the local part.
// Values without an @ already have this format.
func mailbox(email string) (string, error) {
	local, domain, ok := splitMailbox(strings.ToLower(email))
	host, err := backend.Name(domain)
	const maxLabelLength = 63
	isValidLocal := local != "" && len(local) <= maxLabelLength && strings.Trim(local, localPartCharacters) == ""
	isValidHost := err == nil && !strings.Contains(host, "*")
	if !ok || !isValidLocal || !isValidHost {
		return "", fmt.Errorf("%q is not an e-mail address: must be one like hostmaster@example.org", email)
	}
	return strings.ReplaceAll(local, ".", `\046`) + "." + host, nil // rfc2136.SOA escapes dots in this way
}

// splitMailbox splits both first.last@example.org and first\.last.example.org into first.last and example.org.
func splitMailbox(email string) (local, domain string, ok bool) {
	if strings.Contains(email, "@") {
		return strings.Cut(email, "@")
	}
	if i := firstDot(email); i > 0 {
		return unescapedDots(email[:i]), email[i+1:], true
	}
	return "", "", false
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
