package zonefile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// Options has what the objects need besides the content of the zone.
type Options struct {
	Namespace string            // namespace of the objects
	Selector  map[string]string // labels of the DNSServers that serve the zone
}

// Left is an RRset without an object. It is kept unchanged in DNS.
type Left struct {
	Key backend.Key
	Why string
}

// Objects returns the objects for the RRsets of a zone: a DNSZone with the SOA record, NS records and glue, and one DNSRecord for each
// other RRset, or several if the RRset has too many values. RRsets that objects cannot reproduce exactly, or that external-dns owns, are
// returned as Left. It is an error if the SOA record, NS records and glue do not form a valid DNSZone.
func Objects(zone string, sets []backend.RRset, o Options) (*v1alpha1.DNSZone, []v1alpha1.DNSRecord, []Left, error) {
	rest := make(map[backend.Key]backend.RRset, len(sets))
	for _, set := range sets {
		rest[set.Key] = set
	}
	z, err := dnsZone(zone, rest, o)
	if err != nil {
		return nil, nil, nil, err
	}

	checkOwner := content.ExternalDNS(sets)
	records := make(map[backend.Key][]v1alpha1.DNSRecord, len(rest))
	var left []Left
	for key, set := range rest {
		switch err := checkOwner(key); {
		case err != nil:
			left = append(left, Left{key, err.Error()})
		case !slices.Contains(content.Types(), key.Type):
			left = append(left, Left{key, "there are no DNSRecords of the type"})
		default:
			records[key] = dnsRecords(z, &set)
		}
	}
	for key, why := range checkRecords(z, records, rest) {
		left = append(left, Left{key, why})
		delete(records, key)
	}

	slices.SortFunc(left, func(a, b Left) int { return compareKeys(a.Key, b.Key) })
	var allRecords []v1alpha1.DNSRecord
	for _, key := range slices.SortedFunc(maps.Keys(records), compareKeys) {
		allRecords = append(allRecords, records[key]...)
	}
	return z, allRecords, left, nil
}

// checkRecords returns the RRsets whose records are invalid, or would publish something else, and why.
func checkRecords(
	z *v1alpha1.DNSZone, records map[backend.Key][]v1alpha1.DNSRecord, sets map[backend.Key]backend.RRset,
) map[backend.Key]string {
	problems := map[backend.Key]string{}
	published, faults := content.Records(z, slices.Concat(slices.Collect(maps.Values(records))...))
	publishedSets := make(map[backend.Key]backend.RRset, len(published.Sets))
	for _, set := range published.Sets {
		publishedSets[set.Key] = set
	}

	for key, rs := range records {
		set, want := publishedSets[key], sets[key]
		for i := range rs {
			r := &rs[i]
			fault, isInvalid := faults[types.NamespacedName{Namespace: r.Namespace, Name: r.Name}]
			switch refusal := checkValues(&r.Spec); {
			case isInvalid:
				problems[key] = fault.Error()
			case refusal != "":
				problems[key] = refusal
			case !set.Same(&want) || set.TTL != want.TTL:
				problems[key] = fmt.Sprintf("the DNSRecords would publish %q with a TTL of %s", set.Values, set.TTL)
			}
		}
	}
	return problems
}

// dnsZone returns the DNSZone, and removes its SOA record, NS records and glue from sets.
func dnsZone(zone string, sets map[backend.Key]backend.RRset, o Options) (*v1alpha1.DNSZone, error) {
	soaSet := sets[backend.Key{Name: zone, Type: "SOA"}]
	ns := sets[backend.Key{Name: zone, Type: "NS"}]
	if len(soaSet.Values) != 1 || len(ns.Values) == 0 {
		return nil, fmt.Errorf(
			"the zone %s has %d SOA and %d NS records of its own: must have one SOA record and at least one NS record", zone,
			len(soaSet.Values), len(ns.Values),
		)
	}
	soa, err := parseSOA(soaSet.Values[0])
	if err != nil {
		return nil, err
	}

	const noType, firstPart = "", 1 // so the name gets no suffix
	z := &v1alpha1.DNSZone{
		TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion().String(), Kind: "DNSZone"},
		ObjectMeta: metav1.ObjectMeta{Namespace: o.Namespace, Name: objectName(zone, noType, firstPart)},
		Spec: v1alpha1.DNSZoneSpec{
			ZoneName: zone, SOA: soa, TTL: seconds(ns.TTL), ServerSelector: metav1.LabelSelector{MatchLabels: o.Selector},
		},
	}
	z.Spec.SOA.TTL = optionalTTL(soaSet.TTL, ns.TTL)
	delete(sets, soaSet.Key)
	delete(sets, ns.Key)
	for _, host := range ns.Values {
		server := v1alpha1.NameServer{Hostname: fullName(host)}
		if backend.InZone(host, zone) {
			takeGlue(&server, host, ns.TTL, sets)
		}
		z.Spec.NameServers = append(z.Spec.NameServers, server)
	}

	_, faults := content.Zone(z)
	errs := checkLengths(z)
	for _, f := range faults {
		errs = append(errs, fmt.Errorf("the zone %s cannot be a DNSZone: %w", zone, f))
	}
	return z, errors.Join(errs...)
}

// takeGlue moves the addresses of a name server from sets into the DNSZone. If A and AAAA have different TTLs, the AAAA
// records remain.
func takeGlue(server *v1alpha1.NameServer, host string, ttl time.Duration, sets map[backend.Key]backend.RRset) {
	a := sets[backend.Key{Name: host, Type: "A"}]
	aaaa := sets[backend.Key{Name: host, Type: "AAAA"}]
	if len(a.Values) > 0 {
		server.IPv4Addresses = a.Values
		server.TTL = optionalTTL(a.TTL, ttl)
		delete(sets, a.Key)
	}
	canShareTTL := len(a.Values) == 0 || a.TTL == aaaa.TTL
	if len(aaaa.Values) > 0 && canShareTTL {
		server.IPv6Addresses = aaaa.Values
		server.TTL = optionalTTL(aaaa.TTL, ttl)
		delete(sets, aaaa.Key)
	}
}

func parseSOA(value string) (v1alpha1.SOA, error) {
	soa, err := rfc2136.ParseSOA(value)
	s := v1alpha1.SOA{
		PrimaryNS: fullName(soa.MName), AdminEmail: content.Email(soa.RName), Refresh: int64(soa.Refresh), Retry: int64(soa.Retry),
		Expire: int64(soa.Expire), NegativeTTL: int64(soa.Minimum),
	}
	if serial := int64(soa.Serial); serial != 0 {
		s.Serial = &serial
	}
	return s, err
}

func dnsRecords(z *v1alpha1.DNSZone, set *backend.RRset) []v1alpha1.DNSRecord {
	name := "@"
	if set.Name != z.Spec.ZoneName {
		name = strings.TrimSuffix(set.Name, "."+z.Spec.ZoneName)
		if backend.InZone(name, z.Spec.ZoneName) {
			// For www.example.org.example.org, the relative name www.example.org would be rejected, because it looks like a forgotten dot.
			name = set.Name + "."
		}
	}
	var recs []v1alpha1.DNSRecord
	for part := range slices.Chunk(set.Values, v1alpha1.MaxValues) {
		r := v1alpha1.DNSRecord{
			TypeMeta:   metav1.TypeMeta{APIVersion: z.APIVersion, Kind: "DNSRecord"},
			ObjectMeta: metav1.ObjectMeta{Namespace: z.Namespace, Name: objectName(set.Name, set.Type, len(recs)+1)},
			Spec: v1alpha1.DNSRecordSpec{
				Zone: v1alpha1.ZoneReference{Name: z.Name}, Name: name, Type: set.Type,
				TTL: optionalTTL(set.TTL, time.Duration(z.Spec.TTL)*time.Second),
			},
		}
		for _, v := range part {
			r.Spec.Values = append(r.Spec.Values, valueOf(set.Type, v))
		}
		recs = append(recs, r)
	}
	return recs
}

// valueOf returns a value in the format of a DNSRecord.
func valueOf(typ, value string) string {
	if typ != "TXT" {
		return zoneFileValue(typ, value)
	}
	if strings.ContainsFunc(value, notInYAML) {
		return backend.ASCIIStrings(value)
	}
	if text := backend.QuoteText(value); text != `"`+value+`"` || value == "" {
		return text // it needs escapes, or could be confused with quoted text
	}
	return value
}

// notInYAML reports whether YAML does not support a character, or changes it: U+0085 becomes a space.
func notInYAML(r rune) bool {
	isHighControl := r >= 0x7f && unicode.IsControl(r)
	return isHighControl || r == 0xfffe || r == 0xffff
}

func compareKeys(a, b backend.Key) int {
	return cmp.Or(compareNames(a.Name, b.Name), strings.Compare(a.Type, b.Type))
}

// fullName returns the name with a trailing dot if it has no other dot, so that it is not considered relative.
func fullName(name string) string {
	if strings.Contains(name, ".") {
		return name
	}
	return name + "."
}

func seconds(d time.Duration) int64 { return int64(d / time.Second) }

// optionalTTL returns a TTL in seconds, or nil if it is the default.
func optionalTTL(ttl, defaultTTL time.Duration) *int64 {
	if ttl == defaultTTL {
		return nil
	}
	return new(seconds(ttl))
}
