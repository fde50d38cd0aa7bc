package content

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// Wanted contains the records that DNSRecords specify for a zone.
type Wanted struct {
	// Sets are the RRsets, sorted by name and type, without the SOA, NS records and glue that Zone returns.
	Sets []backend.RRset
	// Of contains the DNSRecords of each RRset, in the order of their precedence.
	Of map[backend.Key][]types.NamespacedName
	// Delegated are the RRsets, including those of Zone, that are only part of referrals: NS records below the apex, and
	// addresses at and below those names. Servers do not answer them with the AA bit.
	Delegated map[backend.Key]bool
	// Parts contains what each DNSRecord contributes to its RRset.
	Parts map[types.NamespacedName]backend.RRset
	// Repeats contains the DNSRecords that only request what the holder of their name publishes. They have no part, so that they never
	// count as published, and cannot keep the holder from changing its values.
	Repeats map[types.NamespacedName]backend.Key
	// Tenures are those for the next History.
	Tenures Tenures
}

// Records returns the RRsets of a zone's valid DNSRecords, and the errors of the invalid DNSRecords. It assumes that nothing is published
// yet. DNSRecords that belong to other zones or are being deleted are ignored.
func Records(z *v1alpha1.DNSZone, recs []v1alpha1.DNSRecord) (Wanted, map[types.NamespacedName]Fault) {
	return History{}.Records(z, recs)
}

// compareEntries defines the order in which entries are accepted: by precedence, then the oldest first, then entries that servers already
// answer. Many records with the same age were probably created from one file. Among them, delegations come before the records below them,
// and CNAMEs before the MX and SRV records that point to them, so that the result does not depend on the names of the objects.
func compareEntries(a, b *entry) int {
	byAge := cmp.Or(a.created.Compare(b.created), trueFirst(a.answered, b.answered))
	// Published entries are not ordered by age, because a restore from a backup changes the creation times. It is enough to check a,
	// because byAge only matters if b has the same precedence.
	if a.precedence == published && a.contested == nil {
		byAge = 0
	}
	return cmp.Or(
		// DS records come last: they need NS records, which may be younger, and they never conflict with other records.
		trueFirst(a.key.Type != "DS", b.key.Type != "DS"),
		trueFirst(a.contested == nil, b.contested == nil),
		int(a.precedence-b.precedence),
		byAge,
		a.rank()-b.rank(),
		len(a.key.Name)-len(b.key.Name), // parents before the names below them
		strings.Compare(a.id.Namespace, b.id.Namespace), strings.Compare(a.id.Name, b.id.Name),
	)
}

// trueFirst orders true before false.
func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// rank is the position of an entry among those of the same age.
func (e *entry) rank() int {
	const (
		delegations = iota
		otherRecords
		services
	)
	switch e.key.Type {
	case "NS":
		return delegations
	case "MX", "SRV":
		return services
	}
	return otherRecords
}

// Answered reports whether servers answer the current version of a DNSRecord.
func Answered(r *v1alpha1.DNSRecord) bool {
	return r.Status.ObservedGeneration == r.Generation && meta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.Ready)
}

// answeredIn is like Answered, but for one zone. A DNSRecord without spec.zone has a status for each of its zones.
func answeredIn(z *v1alpha1.DNSZone, r *v1alpha1.DNSRecord) bool {
	if ZoneOf(r).Name != "" {
		return Answered(r)
	}
	status := In(idOf(z), r)
	return status.Ready && status.ObservedGeneration == r.Generation
}

// entry is a DNSRecord that is valid by itself.
type entry struct {
	id      types.NamespacedName
	created time.Time
	key     backend.Key
	ttl     time.Duration
	values  []string
	targets []string // names that values of MX, NS and SRV point to
	// answered is true if the servers answer the current version of the object.
	answered   bool
	precedence precedence
	lastKey    backend.Key // of the object's published version; zero if it has none
	// isLeftover is true for the published version of an absent object whose namespace the zone does not allow.
	isLeftover bool
	// isUnfit is true if the entry would be rejected even with its host, so that it must not take the host from another namespace.
	isUnfit bool
	// contested says why a published entry may no longer use its host. It stays unless it changes an answer of another namespace.
	contested *Fault
}

// read validates a DNSRecord by itself.
func (a *admission) read(z *v1alpha1.DNSZone, r *v1alpha1.DNSRecord) (*entry, *Fault) {
	if !Allows(z.Namespace, z.Spec.RecordNamespaces, r.Namespace) {
		return nil, fault(v1alpha1.ReasonNamespaceNotAllowed, "spec.zone",
			"DNSZone %s does not allow DNSRecords of the namespace %q: add it to its spec.recordNamespaces", idOf(z), r.Namespace)
	}
	name, f := a.readName(z, r)
	if f != nil {
		return nil, f
	}

	typ := strings.ToUpper(r.Spec.Type)
	e := &entry{id: idOf(r), created: r.CreationTimestamp.Time, key: backend.Key{Name: name, Type: typ}, ttl: a.ttl}
	e.answered = answeredIn(z, r)
	if r.Spec.TTL != nil {
		ttl, err := parseTTL(*r.Spec.TTL)
		if err != nil {
			return nil, invalidField("spec.ttl", err)
		}
		e.ttl = ttl
	}

	if e.values, f = readValues(typ, r.Spec.Values); f != nil {
		return nil, f
	}
	e.targets = targetsOf(typ, e.values)
	slices.Sort(e.values)
	e.values = slices.Compact(e.values)

	switch {
	case typ == "CNAME" && len(e.values) > 1:
		return nil, invalidField("spec.values",
			fmt.Errorf("%d names: must be one, because a CNAME has one value (RFC 1034 §3.6.2)", len(e.values)))
	case typ == "DS" && name == a.zone:
		return nil, invalidField("spec.name",
			fmt.Errorf("%q: the DS records of the zone %s itself must be in its parent zone", r.Spec.Name, a.zone))
	case (typ == "NS" || typ == "DS") && name[0] == '*':
		return nil, invalidField("spec.name", fmt.Errorf("%q: must not be a wildcard, which cannot be delegated (RFC 4592 §4.2)", r.Spec.Name))
	}
	return e, nil
}

// readName returns the full name of a DNSRecord, if it is valid and allowed.
func (a *admission) readName(z *v1alpha1.DNSZone, r *v1alpha1.DNSRecord) (string, *Fault) {
	name, err := fqdn(a.zone, r.Spec.Name)
	if errors.As(err, new(*outsideError)) {
		return "", fault(v1alpha1.ReasonOutsideZone, "spec.name", "%v", err)
	}
	if err != nil {
		return "", invalidField("spec.name", err)
	}
	if backend.Reserved(name) {
		return "", fault(v1alpha1.ReasonInvalid, "spec.name",
			"%q: is reserved for the records in which clusters store what they share; choose another name", r.Spec.Name)
	}
	if want, ok := allowsName(z, r.Namespace, name); !ok {
		return "", fault(v1alpha1.ReasonNameNotAllowed, "spec.name",
			"%q is not allowed for DNSRecords of the namespace %q by spec.recordNames of DNSZone %s: %s",
			r.Spec.Name, r.Namespace, idOf(z), want)
	}
	return name, nil
}

// readValues returns the canonical form of each value of a DNSRecord.
func readValues(typ string, texts []string) ([]string, *Fault) {
	if len(texts) == 0 {
		return nil, invalidField("spec.values", errors.New("must have at least one value"))
	}
	var values []string
	for i, text := range texts {
		value, _, err := Value(typ, text)
		if err != nil {
			return nil, invalidField(fmt.Sprintf("spec.values[%d]", i), err)
		}
		values = append(values, value)
	}
	return values, nil
}

func invalidField(field string, err error) *Fault {
	return fault(v1alpha1.ReasonInvalid, field, "%v", err)
}

// allowsName reports whether DNSRecords of a namespace may use a name in a zone, and otherwise what would be valid.
func allowsName(z *v1alpha1.DNSZone, namespace, name string) (want string, ok bool) {
	want, ok = allowedByRules(z.Spec.RecordNames, namespace, relative(name, z.Spec.ZoneName))
	return want, ok || namespace == z.Namespace
}

// Allows reports whether the namespace other may use an object. own is the object's namespace, and listed are the namespaces it allows.
func Allows(own string, listed []string, other string) bool {
	return own == other || slices.Contains(listed, other) || slices.Contains(listed, "*")
}
