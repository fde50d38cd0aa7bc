package content

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// admission accepts entries (parsed DNSRecords) one by one. Each entry must be compatible with the entries accepted before it.
type admission struct {
	zone string
	ttl  time.Duration        // the default for DNSRecords
	own  map[backend.Key]bool // SOA, NS and glue
	sets map[backend.Key]*rrset
	// nameServers are the values of the zone's own NS records.
	nameServers []string
	// parts contains the accepted entries.
	parts map[types.NamespacedName]backend.RRset
	// repeats contains the entries that only request accepted values of another namespace.
	repeats map[types.NamespacedName]backend.Key
	holders *holders

	atOrBelow map[string][]*entry // entries at or below each name, except for the apex
	first     map[string]*entry   // the first entry at a name, which determines whether the name has a CNAME or other records
	pointedTo map[string]*entry   // the first MX, NS or SRV record with this target
	delegated map[string][]string // names with NS records, and their name servers
}

// rrset is an RRset under construction.
type rrset struct {
	ttl     time.Duration
	size    int // bytes of the values
	values  []string
	objects []types.NamespacedName // the DNSRecords that contribute values
}

// newAdmission returns an admission with the DNSZone's own RRsets (see Zone), and with capacity for the given number of entries.
func newAdmission(own []backend.RRset, entries int) *admission {
	a := &admission{
		own: map[backend.Key]bool{}, sets: make(map[backend.Key]*rrset, entries),
		atOrBelow: make(map[string][]*entry, entries), first: make(map[string]*entry, entries),
		parts:     make(map[types.NamespacedName]backend.RRset, entries),
		pointedTo: map[string]*entry{}, delegated: map[string][]string{}, repeats: map[types.NamespacedName]backend.Key{},
	}
	for _, set := range own {
		a.own[set.Key] = true
		if set.Type == "NS" { // the NS records at the apex have the zone's name and default TTL
			a.zone, a.ttl, a.nameServers = set.Name, set.TTL, set.Values
		}
	}
	return a
}

// admit accepts an entry, or returns why it is invalid.
func (a *admission) admit(e *entry) *Fault {
	for _, check := range []func(*entry) *Fault{
		a.checkOwn, a.checkTolerated, a.checkCNAME, a.checkTargets, a.checkBelowDelegation, a.checkDS, a.checkNewDelegation, a.checkSize,
		a.checkHolder, // last, so that the grant in its message is enough
	} {
		if f := check(e); f != nil {
			return f
		}
	}
	a.add(e)
	a.holders.claim(e)
	return nil
}

// add adds a valid entry to its RRset, and to the indexes with which later entries are checked.
func (a *admission) add(e *entry) {
	a.parts[e.id] = backend.RRset{Key: e.key, TTL: e.ttl, Values: e.values}
	set := a.sets[e.key]
	if set == nil {
		set = &rrset{ttl: e.ttl}
		a.sets[e.key] = set
	}
	set.ttl = min(set.ttl, e.ttl)
	set.objects = append(set.objects, e.id)
	for _, v := range e.values {
		if !slices.Contains(set.values, v) {
			set.values = append(set.values, v)
			set.size += len(v)
		}
	}

	if a.first[e.key.Name] == nil {
		a.first[e.key.Name] = e
	}
	for name := range nameAndParents(e.key.Name, a.zone) {
		a.atOrBelow[name] = append(a.atOrBelow[name], e)
	}
	for _, target := range e.targets {
		if a.pointedTo[target] == nil {
			a.pointedTo[target] = e
		}
	}
	if e.key.Type == "NS" {
		a.delegated[e.key.Name] = append(a.delegated[e.key.Name], e.targets...)
	}
}

// checkOwn rejects records that the DNSZone specifies itself.
func (a *admission) checkOwn(e *entry) *Fault {
	switch {
	case e.key.Name == a.zone && e.key.Type == "NS":
		return fault(
			v1alpha1.ReasonZonesOwn, "spec.name",
			"specify the NS records of the zone %s itself in spec.nameServers of the DNSZone", a.zone,
		)
	case e.key.Name == a.zone && e.key.Type == "CNAME":
		return fault(
			v1alpha1.ReasonZonesOwn, "spec.name",
			"the name of the zone %s has SOA and NS records and cannot have a CNAME (RFC 1034 §3.6.2): use A and AAAA",
			a.zone,
		)
	case a.own[e.key]:
		return fault(
			v1alpha1.ReasonZonesOwn, "spec.name",
			"%s is the address of a name server of the zone: specify it in spec.nameServers of the DNSZone", e.key,
		)
	case e.key.Type == "CNAME" && slices.Contains(a.nameServers, e.key.Name):
		return fault(
			v1alpha1.ReasonZonesOwn, "spec.name",
			"%s is a name server of the zone, and must have addresses: choose another name for the CNAME", e.key.Name,
		)
	}
	return nil
}

// checkTolerated rejects a tolerated entry once an allowed object has the same RRset. An entry is tolerated if it is still published,
// although its namespace may no longer use the name.
func (a *admission) checkTolerated(e *entry) *Fault {
	if e.precedence != tolerated || a.sets[e.key] == nil {
		return nil
	}
	// Allowed entries are admitted before tolerated ones, so the first entry shows who has the name.
	if first := a.first[e.key.Name]; first.precedence != tolerated {
		return fault(v1alpha1.ReasonNameNotAllowed, "spec.name", "spec.recordNames of the DNSZone give %s to %s", e.key.Name, first.id)
	}
	return nil
}

// checkHolder rejects records that affect a host of another namespace.
func (a *admission) checkHolder(e *entry) *Fault {
	if e.contested == nil {
		return cmp.Or(a.holders.check(e), a.holders.checkGlue(e, a.delegated))
	}
	if a.holders.isEvicted(e) {
		return e.contested
	}
	for _, typ := range competingTypes(e.key.Type) {
		if set := a.sets[backend.Key{Name: e.key.Name, Type: typ}]; set != nil && set.objects[0].Namespace != e.id.Namespace {
			return e.contested
		}
	}
	return nil
}

// isRepeat reports whether a rejected entry at a host of another namespace has only values that are answered anyway.
func (a *admission) isRepeat(e *entry, foreign []Foreign) bool {
	if a.holders.check(e) == nil {
		return false
	}
	answered := foreignValues(foreign, e.key)
	if set := a.sets[e.key]; set != nil {
		answered = set.values
	}
	return !slices.ContainsFunc(e.values, func(v string) bool { return !slices.Contains(answered, v) })
}

// checkCNAME rejects a CNAME and other records with the same name.
func (a *admission) checkCNAME(e *entry) *Fault {
	first := a.first[e.key.Name]
	if first == nil {
		return nil
	}
	const rule = "a CNAME cannot have other records at its name (RFC 1034 §3.6.2)"
	firstIsCNAME, newIsCNAME := first.key.Type == "CNAME", e.key.Type == "CNAME"
	switch {
	case firstIsCNAME && newIsCNAME:
		if slices.Equal(first.values, e.values) {
			return nil
		}
		return fault(
			v1alpha1.ReasonNameTaken, "spec.values",
			"%s: %q of %s is older than %q of %s: there must be only one, because a CNAME has one value", e.key,
			first.values[0], first.id, e.values[0], e.id,
		)
	case firstIsCNAME || newIsCNAME:
		return fault(v1alpha1.ReasonNameTaken, "spec.name",
			"%s of %s has the same name as the older %s of %s, but %s: choose another name, or delete one of the two",
			e.key, e.id, first.key, first.id, rule)
	}
	return nil
}

// checkTargets rejects MX, NS and SRV records that point to a CNAME.
func (a *admission) checkTargets(e *entry) *Fault {
	for _, target := range e.targets {
		if first := a.first[target]; first != nil && first.key.Type == "CNAME" {
			return fault(v1alpha1.ReasonTargetIsAlias, "spec.values",
				"%q is a CNAME by %s, and %s may not point to one (RFC 2181 §10.3): use its target, %q",
				target, first.id, e.key.Type, first.values[0])
		}
	}
	if by := a.pointedTo[e.key.Name]; by != nil && e.key.Type == "CNAME" {
		return fault(v1alpha1.ReasonTargetIsAlias, "spec.name",
			"the older %s of %s points to %s, and may not point to a CNAME (RFC 2181 §10.3): use A or AAAA here",
			by.key, by.id, e.key.Name)
	}
	return nil
}

// checkBelowDelegation rejects records below a delegation, because no server would answer them. Published addresses are exempt: they may
// be the glue of edited NS records, which are admitted after them.
func (a *admission) checkBelowDelegation(e *entry) *Fault {
	if e.precedence == published && isAddressType(e.key.Type) {
		return nil
	}
	for cut := range nameAndParents(e.key.Name, a.zone) {
		servers := a.delegated[cut]
		isDelegation := cut == e.key.Name && (e.key.Type == "NS" || e.key.Type == "DS")
		if servers == nil || isDelegation || isGlue(e, servers) {
			continue
		}
		return fault(v1alpha1.ReasonDelegated, "spec.name",
			"%s is delegated by the NS records of %s, so this zone can only have the addresses of its name servers (RFC 1034 "+
				"§4.2.1): put the record into the zone %s, or all servers of the delegation into its oldest DNSRecord",
			cut, a.sets[backend.Key{Name: cut, Type: "NS"}].objects[0], cut)
	}
	return nil
}

// checkDS rejects DS records without NS records.
func (a *admission) checkDS(e *entry) *Fault {
	if e.key.Type != "DS" || a.delegated[e.key.Name] != nil {
		return nil
	}
	return fault(
		v1alpha1.ReasonNotDelegated, "spec.name",
		"%s has no NS records, which DS records require (RFC 4035 §2.4): create a DNSRecord with them", e.key.Name,
	)
}

// checkNewDelegation rejects NS records that would delegate names of older records.
func (a *admission) checkNewDelegation(e *entry) *Fault {
	if e.key.Type != "NS" {
		return nil
	}
	servers := slices.Concat(a.delegated[e.key.Name], e.targets)
	for _, other := range a.atOrBelow[e.key.Name] {
		if other.key != e.key && !isGlue(other, servers) {
			return fault(v1alpha1.ReasonDelegated, "spec.name",
				"NS records at %s would delegate the older %s of %s (RFC 1034 §4.2.1): put that record into the zone %s, or delete it",
				e.key.Name, other.key, other.id, e.key.Name)
		}
	}
	return nil
}

func isGlue(e *entry, servers []string) bool {
	return isAddressType(e.key.Type) && slices.Contains(servers, e.key.Name)
}

// checkSize rejects RRsets that do not fit into a message.
func (a *admission) checkSize(e *entry) *Fault {
	const overhead = 12 // bytes of a record besides its values: pointer to the name, type, class, TTL, length
	size := 0
	if set := a.sets[e.key]; set != nil {
		size = set.size + overhead*len(set.values)
	}
	for _, v := range e.values {
		size += overhead + len(v)
	}
	if size > maxSize {
		return fault(
			v1alpha1.ReasonTooLarge, "spec.values",
			"%s would have %d bytes of values with those of other DNSRecords: must be at most %d, the maximum of a DNS message",
			e.key, size, maxSize,
		)
	}
	return nil
}

// wanted returns all accepted records.
func (a *admission) wanted() Wanted {
	w := Wanted{
		Sets: make([]backend.RRset, 0, len(a.sets)), Of: make(map[backend.Key][]types.NamespacedName, len(a.sets)),
		Delegated: map[backend.Key]bool{}, Parts: a.parts, Repeats: a.repeats,
	}
	for key, set := range a.sets {
		slices.Sort(set.values)
		w.Sets = append(w.Sets, backend.RRset{Key: key, TTL: set.ttl, Values: set.values})
		w.Of[key] = set.objects
		if a.isDelegated(key) {
			w.Delegated[key] = true
		}
	}
	for key := range a.own {
		if a.isDelegated(key) {
			w.Delegated[key] = true
		}
	}
	if a.holders != nil {
		w.Tenures = a.holders.tenures
	}
	slices.SortFunc(w.Sets, func(a, b backend.RRset) int { return CompareKeys(a.Key, b.Key) })
	return w
}

// isDelegated reports whether an RRset is at or below a delegation. DS records do not count, because the parent zone answers them
// authoritatively.
func (a *admission) isDelegated(key backend.Key) bool {
	for cut := range nameAndParents(key.Name, a.zone) {
		if a.delegated[cut] != nil && key.Type != "DS" {
			return true
		}
	}
	return false
}

// CompareKeys orders RRsets by name, then by type.
func CompareKeys(a, b backend.Key) int {
	return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.Type, b.Type), strings.Compare(a.SetID, b.SetID))
}
