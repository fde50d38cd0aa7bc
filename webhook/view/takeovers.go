package view

import (
	"context"
	"maps"
	"slices"
	"sync"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/exclusive"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/apex"
	"github.com/spokedns/spokedns/webhook/view/takeover"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// usedTakeovers remembers for which records the entries of names.takeOver have been used. A person can then make a record by hand again,
// although the entry is still in Git.
type usedTakeovers struct {
	mu      sync.Mutex
	byEntry map[string][]string // the results of groupHash by those of entryHash; the map is replaced, and never modified
}

func entryHash(t policy.Takeover) string { return nameHash(t.Host + " " + t.Namespace) }

func groupHash(v *zones.View, recordType string) string {
	return nameHash(v.Name + " " + retention.TypeGroup(recordType))
}

// update adds the records that are ours in a listing, however they have become that, and forgets the entries that were removed.
func (u *usedTakeovers) update(ctx context.Context, a *adjustSettings, snapshot *zones.Snapshot) {
	u.mu.Lock()
	defer u.mu.Unlock()
	next := map[string][]string{}
	for _, t := range a.rules.Takeovers() {
		used := slices.Clone(u.byEntry[entryHash(t)])
		for _, v := range a.views.All {
			for _, set := range snapshot.RRsets(v, t.Host) {
				owner := snapshot.OwnerOf(v, set.Key)
				if owner.State != zones.Ours || slices.Contains(used, groupHash(v, set.Type)) {
					continue
				}
				used = append(used, groupHash(v, set.Type))
				if owner.Labels()[ownership.TakenOver] != "" {
					a.log.InfoContext(ctx, "a name in names.takeOver has been taken over", "view", v.Name, "host", t.Host, "object", owner.Object())
				}
			}
		}
		if len(used) > 0 {
			next[entryHash(t)] = used
		}
	}
	u.byEntry = next
}

func (u *usedTakeovers) has(t policy.Takeover, v *zones.View, recordType string) bool {
	return slices.Contains(u.get()[entryHash(t)], groupHash(v, recordType))
}

func (u *usedTakeovers) get() map[string][]string {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.byEntry
}

func (u *usedTakeovers) restore(byEntry map[string][]string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.byEntry = byEntry
}

// takeOver returns the existing records that names.takeOver lets external-dns own, in the form of a request.
//
// external-dns is made to create them again, see besideSuffix, and an Apply only keeps the ownership records of that. So these have the
// form that this external-dns reads, and pass all checks of a change. The next synchronization publishes the requested values.
func (a *adjusting) takeOver(requested []*endpoint.Endpoint, kept keptNames) []*endpoint.Endpoint {
	var allowed []*endpoint.Endpoint
	existing, objects := map[hostKey][]*endpoint.Endpoint{}, map[string]bool{}
	for _, e := range requested {
		t, isListed := a.rules.Takeovers()[e.DNSName]
		if !isListed || !t.IsFor(e.Labels[endpoint.ResourceLabelKey]) {
			continue
		}
		v, setID, _ := a.views.ViewOf(e.SetIdentifier)
		key := backend.Key{Name: e.DNSName, Type: e.RecordType, SetID: setID}
		if !kept.has(v, e) && !a.takenOver.has(t, v, e.RecordType) && a.canTakeOver(v, key) {
			allowed, objects[e.DNSName] = append(allowed, e), t.Namespace != ""
			existing[hostKey{v.Name, e.DNSName}] = a.snapshot.Published(v.Name, e.DNSName)
		}
	}

	never := func(*endpoint.Endpoint) bool { return false }
	taken := takeover.Records(allowed, slices.Concat(slices.Collect(maps.Values(existing))...), takeover.Facts{
		IsOurs: never, HasOwner: never, HasObject: func(host string) bool { return objects[host] },
	})
	for _, e := range taken {
		v, _, _ := a.views.ViewOf(e.SetIdentifier)
		a.takingOver[hostKey{v.Name, e.DNSName}] = true
		e.SetIdentifier += besideSuffix
	}
	return taken
}

// canTakeOver reports whether external-dns can own a record, nobody owns what it would replace, and its name has no other owner.
func (a *adjusting) canTakeOver(v *zones.View, k backend.Key) bool {
	needsPrefix := slices.Contains(v.Zones, k.Name) && apex.CannotOwn(a.registry, k.Name, v.Zones)
	if !a.registry.UsesTXTRecords() || !a.manages(k.Name, k.Type) || needsPrefix {
		return false
	}
	var related []backend.Key
	for _, typ := range exclusive.AddressTypes() { // an ownership record also counts if its record was replaced or deleted
		related = append(related, backend.Key{Name: k.Name, Type: typ, SetID: k.SetID})
	}
	for _, set := range a.snapshot.RRsets(v, k.Name) {
		related = append(related, set.Key)
	}
	return !slices.ContainsFunc(related, func(other backend.Key) bool {
		state := a.snapshot.OwnerOf(v, other).State
		isReplaced := other.SetID == k.SetID && retention.TypeGroup(other.Type) == retention.TypeGroup(k.Type)
		return state != zones.NoOwner && (isReplaced || state != zones.Ours)
	})
}

// isOnlyTakenOver reports whether a creation comes from takeOver.
func isOnlyTakenOver(e *endpoint.Endpoint) bool {
	return e.Labels[ownership.TakenOver] != "" && e.Labels[endpoint.OwnedRecordLabelKey] == ""
}
