package content

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// holder is the namespace that a host belongs to, see hostOf.
type holder struct {
	host, namespace string
	origin          origin
	object          types.NamespacedName // the DNSRecord or DNSZone
	foreign         backend.Key          // for byProgram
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
}

// newHolders returns the hosts that are taken before any new record is admitted. own are the RRsets of the DNSZone itself. It returns nil
// if all entries are from the zone's namespace.
func (h History) newHolders(z *v1alpha1.DNSZone, own []backend.RRset, entries []*entry, recs []v1alpha1.DNSRecord) *holders {
	if !slices.ContainsFunc(entries, func(e *entry) bool { return e.id.Namespace != z.Namespace }) {
		return nil
	}
	all := &holders{zone: z, byHost: make(map[string]*holder, len(entries)), below: map[string][]*holder{}}
	for _, name := range ownNames(z, own) {
		all.take(holder{host: all.hostOf(backend.Key{Name: name}), namespace: z.Namespace, origin: byZone, object: idOf(z)})
	}

	// A grant must not turn a guest into the holder, so guests come after all others that are in DNS.
	incumbents, guests := incumbentsAmong(all, entries, recs)
	all.claim(incumbents...)
	for _, name := range slices.Sorted(maps.Keys(h.Children)) {
		child := h.Children[name]
		all.take(holder{host: name, namespace: child.Namespace, origin: byChild, object: idOf(child)})
	}
	for _, foreign := range foreignHolders(z, h.Foreign) {
		all.take(foreign)
	}
	all.claim(guests...)

	// An entry that has repeated the holder's values has no published version. It succeeds that holder, so that the answer stays.
	answered := slices.DeleteFunc(slices.Clone(entries), func(e *entry) bool { return !e.answered })
	slices.SortFunc(answered, compareEntries)
	all.claim(answered...)
	return all
}

// ownNames returns the apex, and the name servers inside the zone.
func ownNames(z *v1alpha1.DNSZone, own []backend.RRset) []string {
	servers := slices.Clone(nameServersByName(own)[z.Spec.ZoneName])
	return append(slices.DeleteFunc(servers, func(name string) bool { return !isBelow(name, z.Spec.ZoneName) }), z.Spec.ZoneName)
}

// incumbentsAmong returns the entries that stay at the host of their published version. guests are those that have a grant for it.
// Several incumbents of one host are only from different namespaces after a grant was removed. Then the oldest gets the host.
func incumbentsAmong(all *holders, entries []*entry, recs []v1alpha1.DNSRecord) (incumbents, guests []*entry) {
	created := make(map[types.NamespacedName]time.Time, len(recs)) // the entry of a published version has no age
	for i := range recs {
		created[idOf(&recs[i])] = recs[i].CreationTimestamp.Time
	}
	for _, e := range entries {
		switch {
		case e.lastKey.Name == "" || all.hostOf(e.lastKey) != all.hostOf(e.key):
		case isShared(all.zone, e.id.Namespace, e.lastKey):
			guests = append(guests, e)
		default:
			incumbents = append(incumbents, e)
		}
	}
	isAtHost := func(e *entry) bool { return e.lastKey.Name == all.hostOf(e.lastKey) }
	firstHolder := func(a, b *entry) int {
		return cmp.Or(
			trueFirst(isAtHost(a), isAtHost(b)), created[a.id].Compare(created[b.id]),
			trueFirst(a.id.Namespace == all.zone.Namespace, b.id.Namespace == all.zone.Namespace),
			strings.Compare(a.id.Namespace, b.id.Namespace), strings.Compare(a.id.Name, b.id.Name),
		)
	}
	slices.SortFunc(incumbents, firstHolder)
	slices.SortFunc(guests, firstHolder)
	return incumbents, guests
}

func (all *holders) hostOf(key backend.Key) string { return hostOf(key, all.zone.Spec.ZoneName) }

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
	return "DNSRecord " + h.object.String()
}
