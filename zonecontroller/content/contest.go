package content

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// contest is one host with its DNSRecords. It describes them to package tenancy.
type contest struct {
	zone     *v1alpha1.DNSZone
	host     string
	requests []*entry  // those that are allowed to use the host if it is free
	versions []version // in the order of compareVersions
}

// version is what a DNSRecord has published at a host.
type version struct {
	*entry
	isGuest   bool // sharedNames allow it
	hasLeft   bool // its object no longer requests the host
	isDeleted bool // its object has left the zone, so that the version can stay for it
}

// verdict is the result of a contest.
type verdict struct {
	Tenure
	object types.NamespacedName // by which the owner has the host
	kept   []*entry             // the versions of deleted objects that stay
}

// compareVersions orders the versions at a host so that the first one shows the owner, if none is remembered. A grant must not turn a
// guest into the owner. The others are only from different namespaces after a grant was removed, and then the oldest gets the host.
func (c *contest) compareVersions(a, b version) int {
	return cmp.Or(
		trueFirst(!a.isGuest, !b.isGuest), trueFirst(!a.hasLeft, !b.hasLeft), trueFirst(a.key.Name == c.host, b.key.Name == c.host),
		a.created.Compare(b.created), trueFirst(a.id.Namespace == c.zone.Namespace, b.id.Namespace == c.zone.Namespace),
		strings.Compare(a.id.Namespace, b.id.Namespace), strings.Compare(a.id.Name, b.id.Name),
	)
}

// incumbent returns the first version that is still requested and needs no grant, or nil.
func (c *contest) incumbent() *entry {
	if len(c.versions) == 0 || c.versions[0].isGuest || c.versions[0].hasLeft {
		return nil
	}
	return c.versions[0].entry
}

// publishedOwner returns the owner according to the published records, or "". A past ACME challenge gives no right to a host.
func (c *contest) publishedOwner(last tenancy.Tenure) string {
	for _, v := range c.versions {
		if !v.hasLeft || !isChallenge(v.key) && !hasDeparted(last, v.id.Namespace) {
			return v.id.Namespace
		}
	}
	return ""
}

func hasDeparted(t tenancy.Tenure, namespace string) bool {
	return slices.ContainsFunc(t.Former, func(d tenancy.Departure) bool { return d.Namespace == namespace })
}

// decide returns who has the host. If nobody has had it, the verdict is empty, and the first valid request gets it.
func (c *contest) decide(last Tenure, now time.Time) verdict {
	last.Owner = cmp.Or(last.Owner, c.publishedOwner(last.Tenure))
	if last.Owner == "" && !last.HasHistory() {
		return verdict{}
	}
	owner, requests := last.Owner, c.admissible(last.Tenure)
	rivals := c.rivalsAmong(requests, owner)
	deleted := c.versionsOf(owner, func(v version) bool { return v.isDeleted })

	// The DNSRecords of a move are deleted one by one, so the first ones wait for the others.
	moving := slices.DeleteFunc(slices.Clone(deleted), func(e *entry) bool { return !c.isMoving(e, rivals) })
	partlyLeft := now
	if !last.PartlyLeft.IsZero() && last.PartlyLeft.Before(now) {
		partlyLeft = last.PartlyLeft
	}
	awaitsRest := len(moving) > 0 && now.Sub(partlyLeft) < HandoverDelay

	in := tenancy.Contest{Tenure: last.Tenure, Claimants: c.claimants(requests, owner, rivals), Now: now}
	if len(rivals) > 0 && len(deleted) > 0 {
		in.Delay = HandoverDelay
	}
	in.HasAddress = slices.ContainsFunc(deleted, c.isAddress)
	out := in.Decide()

	v := verdict{Tenure: Tenure{Tenure: out.Tenure}}
	switch {
	case out.Holder >= 0:
		v.object = requests[out.Holder].id
		if present := c.versionsOf(v.Owner, func(v version) bool { return !v.hasLeft }); len(present) > 0 {
			v.object = present[0].id
		}
		if v.Owner == owner && awaitsRest {
			v.kept, v.PartlyLeft = moving, partlyLeft
		}
	case v.Owner != "":
		v.object, v.kept = deleted[0].id, deleted
	}
	if !slices.ContainsFunc(c.versions, func(other version) bool { return other.id.Namespace == v.Evicted }) {
		v.Evicted = ""
	}
	if len(v.Former) == 0 {
		v.Former = nil // as it is after a restart, so that the checkpoint is not written again
	}
	return v
}

// admissible returns the requests that can get the host. A guest keeps it from namespaces that have never published there.
func (c *contest) admissible(t tenancy.Tenure) []*entry {
	if !slices.ContainsFunc(c.versions, func(v version) bool { return v.isGuest && !v.hasLeft && v.id.Namespace != t.Owner }) {
		return c.requests
	}
	return slices.DeleteFunc(slices.Clone(c.requests), func(e *entry) bool {
		namespace := e.id.Namespace
		hasPublished := slices.ContainsFunc(c.versions, func(v version) bool { return v.id.Namespace == namespace })
		return !hasPublished && namespace != t.Owner && !hasDeparted(t, namespace)
	})
}

// rivalsAmong returns the requests that have to wait for the owner, by namespace.
func (c *contest) rivalsAmong(requests []*entry, owner string) map[string][]*entry {
	rivals := map[string][]*entry{}
	for _, e := range requests {
		if namespace := e.id.Namespace; namespace != owner && !isShared(c.zone, namespace, e.key) {
			rivals[namespace] = append(rivals[namespace], e)
		}
	}
	return rivals
}

func (c *contest) versionsOf(namespace string, condition func(version) bool) (entries []*entry) {
	for _, v := range c.versions {
		if v.id.Namespace == namespace && condition(v) {
			entries = append(entries, v.entry)
		}
	}
	return entries
}

func (c *contest) isAddress(e *entry) bool { return leadsToHost(c.host, e.key) }

// isMoving reports whether a rival replaces a deleted version and all addresses that its namespace still requests, and that namespace
// does not replace the version itself.
func (c *contest) isMoving(deleted *entry, rivals map[string][]*entry) bool {
	displaces := func(old *entry) func(*entry) bool {
		return func(e *entry) bool { return e.key.Name == old.key.Name && Displaces(e.key.Type, old.key.Type) }
	}
	rest := slices.DeleteFunc(slices.Clone(c.requests), func(e *entry) bool { return e.id.Namespace != deleted.id.Namespace })
	if slices.ContainsFunc(rest, displaces(deleted)) {
		return false
	}
	needed := append(slices.DeleteFunc(rest, func(e *entry) bool { return !c.isAddress(e) }), deleted)
	for _, requests := range rivals {
		if !slices.ContainsFunc(needed, func(old *entry) bool { return !slices.ContainsFunc(requests, displaces(old)) }) {
			return true
		}
	}
	return false
}

// claimants returns a claimant for each request.
func (c *contest) claimants(requests []*entry, owner string, rivals map[string][]*entry) []tenancy.Claimant {
	matches, repeats := map[string]tenancy.Match{}, map[string]bool{}
	for namespace, entries := range rivals {
		matches[namespace] = c.match(entries, c.versionsOf(owner, func(version) bool { return true }))
		uncopied, requested := recordsOf(c.versionsOf(owner, func(v version) bool { return !v.hasLeft })), recordsOf(entries)
		maps.DeleteFunc(uncopied, func(r record, _ bool) bool { return requested[r] })
		repeats[namespace] = len(uncopied) == 0
	}
	all := make([]tenancy.Claimant, len(requests))
	for i, e := range requests {
		all[i] = tenancy.Claimant{
			Namespace: e.id.Namespace, Name: e.id.Name, Created: e.created, Match: matches[e.id.Namespace], IsBeside: !c.isAddress(e),
			LacksAnswer: isChallenge(e.key), Repeats: repeats[e.id.Namespace],
		}
	}
	return all
}

// match compares the requests of a namespace with the owner's versions. A further address is another answer, and another TTL is not.
func (c *contest) match(requests, versions []*entry) tenancy.Match {
	requested, answered := recordsOf(requests), recordsOf(versions)
	if maps.Equal(requested, answered) {
		return tenancy.Identical
	}
	isBeside := func(r record, _ bool) bool { return !leadsToHost(c.host, r.key) }
	maps.DeleteFunc(requested, isBeside)
	maps.DeleteFunc(answered, isBeside)
	if len(answered) > 0 && maps.Equal(requested, answered) {
		return tenancy.Includes
	}
	return tenancy.Differs
}

// record is one value of an RRset.
type record struct {
	key   backend.Key
	value string
}

func recordsOf(entries []*entry) map[record]bool {
	all := map[record]bool{}
	for _, e := range entries {
		for _, value := range e.values {
			all[record{e.key, value}] = true
		}
	}
	return all
}

// mustRemember reports whether the published records would not show a tenure.
func (c *contest) mustRemember(t Tenure) bool {
	isOfRival := func(v version) bool { return !v.isGuest && !v.hasLeft && v.id.Namespace != t.Owner }
	return t.HasHistory() || !t.PartlyLeft.IsZero() || slices.ContainsFunc(c.versions, isOfRival)
}
