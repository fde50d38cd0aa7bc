package content

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// holder is the namespace that a host belongs to, see hostIn.
type holder struct {
	host, namespace string
	origin          origin
	object          types.NamespacedName // the DNSRecord or DNSZone
	foreign         backend.Key          // for byProgram
	isAway          bool                 // the DNSRecord is deleted, and its answer stays for HandoverDelay
}

// origin is what gives a host to a namespace.
type origin int

const (
	byRecord  origin = iota // a DNSRecord
	byZone                  // the DNSZone, which has the apex and the names of the name servers
	byChild                 // the DNSZone of a child zone
	byProgram               // an RRset of another program
)

// holders decides which namespace each host of a zone belongs to. A nil *holders allows everything.
type holders struct {
	zone   *v1alpha1.DNSZone
	byHost map[string]*holder
	below  map[string][]*holder // for each name, one holder of each namespace and origin that has a host below it

	tenures  Tenures
	kept     []*entry   // the versions of deleted DNSRecords that stay
	unproven [][]*entry // the entries of each holder that has published none of them
}

// newHolders returns the hosts that are taken before any new record is admitted. own are the RRsets of the DNSZone itself. It returns nil
// if the zone is only for its own namespace.
func (h History) newHolders(z *v1alpha1.DNSZone, own []backend.RRset, entries []*entry, recs []v1alpha1.DNSRecord) *holders {
	if len(z.Spec.RecordNamespaces) == 0 && !slices.ContainsFunc(entries, func(e *entry) bool { return e.id.Namespace != z.Namespace }) {
		return nil
	}
	all := &holders{zone: z, byHost: make(map[string]*holder, len(entries)), below: map[string][]*holder{}, tenures: Tenures{}}
	for _, name := range ownNames(z, own) {
		all.take(holder{host: all.hostOf(backend.Key{Name: name}), namespace: z.Namespace, origin: byZone, object: idOf(z)})
	}

	// Child zones and other programs only yield to records that are already in DNS.
	contests := h.contests(all, entries, recs)
	var fixed []holder
	for _, name := range slices.Sorted(maps.Keys(h.Children)) {
		fixed = append(fixed, holder{host: name, namespace: h.Children[name].Namespace, origin: byChild, object: idOf(h.Children[name])})
	}
	for _, other := range append(fixed, foreignHolders(z, h.Foreign)...) {
		if c := contests[other.host]; c != nil && c.incumbent() != nil {
			all.claim(c.incumbent())
		}
		all.take(other)
	}
	for _, host := range slices.Sorted(maps.Keys(contests)) {
		if all.byHost[host] == nil {
			all.settle(contests[host], contests[host].decide(h.Tenures[tenancy.Title(host)], h.Now))
		}
	}

	// After the loss of a checkpoint, only the statuses show which entries are in DNS.
	answered := slices.DeleteFunc(slices.Clone(entries), func(e *entry) bool { return !e.answered || e.isUnfit })
	slices.SortFunc(answered, compareEntries)
	all.claim(answered...)
	return all
}

// ownNames returns the apex, and the name servers inside the zone.
func ownNames(z *v1alpha1.DNSZone, own []backend.RRset) []string {
	servers := slices.Clone(nameServersByName(own)[z.Spec.ZoneName])
	return append(slices.DeleteFunc(servers, func(name string) bool { return !isBelow(name, z.Spec.ZoneName) }), z.Spec.ZoneName)
}

// contests returns the hosts that have a published version or a tenure.
func (h History) contests(all *holders, entries []*entry, recs []v1alpha1.DNSRecord) map[string]*contest {
	contests := make(map[string]*contest, len(h.Published))
	at := func(host string) *contest {
		if contests[host] == nil {
			contests[host] = &contest{zone: all.zone, host: host}
		}
		return contests[host]
	}
	for title := range h.Tenures {
		at(title.Name())
	}
	requested := make(map[types.NamespacedName]string, len(entries))
	for _, e := range entries {
		requested[e.id] = all.hostOf(e.key)
	}
	created := make(map[types.NamespacedName]time.Time, len(recs)) // the entry of a published version has no age
	for i := range recs {
		created[idOf(&recs[i])] = recs[i].CreationTimestamp.Time
	}
	add := func(id types.NamespacedName, set backend.RRset, isDeleted bool) {
		if e := h.entryOf(all.zone, id, set); e != nil && all.concerns(e) {
			e.created = created[id]
			c := at(all.hostOf(set.Key))
			v := version{entry: e, isGuest: isShared(all.zone, id.Namespace, set.Key), hasLeft: requested[id] != c.host, isDeleted: isDeleted}
			c.versions = append(c.versions, v)
		}
	}
	for id, set := range h.Deleted {
		add(id, set, true)
	}
	for id, set := range h.Published {
		if _, isDeleted := h.Deleted[id]; !isDeleted {
			add(id, set, false)
		}
	}
	for _, e := range entries {
		if c := contests[requested[e.id]]; c != nil && all.concerns(e) && !e.isUnfit {
			c.requests = append(c.requests, e)
		}
	}
	for _, c := range contests {
		slices.SortFunc(c.versions, c.compareVersions)
	}
	return contests
}

// settle applies the verdict about a host.
func (all *holders) settle(c *contest, v verdict) {
	if c.mustRemember(v.Tenure) {
		all.tenures[tenancy.Title(c.host)] = v.Tenure
	}
	if v.Owner == "" {
		return
	}
	all.take(holder{host: c.host, namespace: v.Owner, object: v.object, isAway: !v.Left.IsZero()})
	all.kept = append(all.kept, v.kept...)
	requests := slices.DeleteFunc(slices.Clone(c.requests), func(e *entry) bool { return e.id.Namespace != v.Owner })
	if len(requests) > 0 && !slices.ContainsFunc(requests, func(e *entry) bool { return e.precedence != fresh }) {
		all.unproven = append(all.unproven, requests)
	}
}

// dismissUnfit marks the entries of the holders that could publish none of them, and reports whether there are any.
func (all *holders) dismissUnfit(accepted map[types.NamespacedName]backend.RRset) (found bool) {
	if all == nil {
		return false
	}
	for _, requests := range all.unproven {
		if slices.ContainsFunc(requests, func(e *entry) bool { return accepted[e.id].Key == e.key }) {
			continue
		}
		for _, e := range requests {
			e.isUnfit, found = true, true
		}
	}
	return found
}

// isEvicted reports whether the namespace of an entry has had its host until the owner returned.
func (all *holders) isEvicted(e *entry) bool {
	return all.tenures[tenancy.Title(all.hostOf(e.key))].Evicted == e.id.Namespace
}

func (all *holders) hostOf(key backend.Key) string { return hostIn(all.zone.Spec.ZoneName, key) }

// claim gives the hosts of entries to their namespaces, if they are free.
func (all *holders) claim(entries ...*entry) {
	for _, e := range entries {
		if all.concerns(e) {
			all.take(holder{host: all.hostOf(e.key), namespace: e.id.Namespace, object: e.id})
		}
	}
}

// concerns reports whether an entry can hold a host, or be refused one. That excludes what only stays until it is replaced.
func (all *holders) concerns(e *entry) bool {
	return all != nil && e.precedence != tolerated && !e.isLeftover
}

// take gives a host to a holder, if it is free.
func (all *holders) take(h holder) {
	if all.byHost[h.host] != nil {
		return
	}
	all.byHost[h.host] = &h
	isAlike := func(other *holder) bool { return other.namespace == h.namespace && other.origin == h.origin }
	for name := range nameAndParents(h.host, all.zone.Spec.ZoneName) {
		if name != h.host && !slices.ContainsFunc(all.below[name], isAlike) {
			all.below[name] = append(all.below[name], &h)
		}
	}
}

// check returns why an entry may not use its host, or nil.
func (all *holders) check(e *entry) *Fault {
	if !all.concerns(e) {
		return nil
	}
	return all.refusal(e, all.byHost[all.hostOf(e.key)])
}

// checkGlue rejects new NS records above a host of another namespace, and new addresses below its NS records. The rules of DNS allow both
// if the NS records point to that host. delegated has the accepted delegations.
func (all *holders) checkGlue(e *entry, delegated map[string][]string) *Fault {
	if !all.concerns(e) || e.lastKey == e.key {
		return nil
	}
	var affected []*holder
	if e.key.Type == "NS" && delegated[e.key.Name] == nil {
		affected = slices.Clone(all.below[e.key.Name])
	}
	for cut := range nameAndParents(e.key.Name, all.zone.Spec.ZoneName) {
		if delegated[cut] != nil {
			affected = append(affected, all.byHost[all.hostOf(backend.Key{Name: cut})])
		}
	}
	for _, h := range affected {
		if f := all.refusal(e, h); f != nil {
			return f
		}
	}
	return nil
}

// refusal returns why an entry may not affect the host of a holder, or nil. h may be nil.
func (all *holders) refusal(e *entry, h *holder) *Fault {
	z, namespace := all.zone, e.id.Namespace
	switch {
	case h == nil || h.namespace == namespace || isShared(z, namespace, e.key):
		return nil
	case h.origin == byZone && isSpelledOut(z, namespace, e.key.Name):
		return nil
	case h.origin == byProgram && namespace == z.Namespace: // Changes protects these RRsets themselves
		return nil
	case h.origin == byChild && namespace == z.Namespace: // a delegation is the parent's decision
		return nil
	}
	subject := h.host
	if e.key.Name != h.host {
		subject = fmt.Sprintf("%s affects %s, which", e.key, h.host)
	}
	return fault(v1alpha1.ReasonNameTaken, "spec.name", "%s belongs to the namespace %q (%s): %s",
		subject, h.namespace, h.evidence(), grantAdvice(z, namespace, e.key))
}

// evidence names the object or the RRset because of which the namespace has the host.
func (h *holder) evidence() string {
	switch h.origin {
	case byZone, byChild:
		return "DNSZone " + h.object.String()
	case byProgram:
		return fmt.Sprintf("%s, which another program has created", h.foreign)
	}
	if h.isAway {
		return fmt.Sprintf("DNSRecord %s, whose answer stays for %s after its deletion", h.object, HandoverDelay)
	}
	return "DNSRecord " + h.object.String()
}
