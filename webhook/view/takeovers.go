package view

import (
	"context"
	"slices"
	"sync"

	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/policy/exclusive"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/takeover"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// usedTakeovers remembers in which views the entries of names.takeOver have been used. A person can then make a record by hand again,
// although the entry is still in Git.
type usedTakeovers struct {
	mu      sync.Mutex
	byEntry map[string][]string // the names of the views, by the result of entryHash; the map is replaced, and never modified
}

func entryHash(t policy.Takeover) string { return nameHash(t.Host + " " + t.Namespace) }

func (u *usedTakeovers) get() map[string][]string {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.byEntry
}

func (u *usedTakeovers) set(byEntry map[string][]string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.byEntry = byEntry
}

// noteUsedTakeovers ends the entries that have nothing left to take, if their names were taken over, or have an address with an owner. It
// forgets the entries that were removed.
func (a *adjusting) noteUsedTakeovers(ctx context.Context) {
	last, next := a.takenOver.get(), map[string][]string{}
	for _, t := range a.rules.Takeovers() {
		used := slices.Clip(last[entryHash(t)])
		for _, v := range a.views.All {
			for _, set := range a.snapshot.RRsets(v, t.Host) {
				owner := a.snapshot.OwnerOf(v, set.Key)
				wasTaken := owner.Labels()[ownership.TakenOver] != ""
				isOver := wasTaken || owner.State != zones.NoOwner && zones.IsAddressOrCNAME(set.Type)
				if !isOver || a.takingOver[hostKey{v.Name, t.Host}] || slices.Contains(used, v.Name) {
					continue
				}
				if used = append(used, v.Name); wasTaken {
					a.log.InfoContext(ctx, "a name in names.takeOver has been taken over", "view", v.Name, "host", t.Host, "object", owner.Object())
				}
			}
		}
		if len(used) > 0 {
			next[entryHash(t)] = used
		}
	}
	a.takenOver.set(next)
}

// takeOver returns the existing records that names.takeOver lets external-dns own, in the form of a request.
//
// external-dns is made to create them again, see besideSuffix, and an Apply only keeps the ownership records of that. So these have the
// form that this external-dns reads, and pass all checks of a change. The next synchronization publishes the requested values.
func (a *adjusting) takeOver(requested []*endpoint.Endpoint, decisions []policy.Decision, kept keptNames) []*endpoint.Endpoint {
	entries, isOpen := a.rules.Takeovers(), map[hostKey]bool{}
	for i := range decisions {
		if d := &decisions[i]; a.rules.AllowsTakeover(d) && !slices.Contains(a.takenOver.get()[entryHash(entries[d.Host])], d.View) {
			isOpen[hostKey{d.View, d.Host}] = true
		}
	}
	var allowed, existing []*endpoint.Endpoint
	for name := range isOpen {
		existing = append(existing, a.snapshot.Published(name.view, name.name)...)
	}
	for i := 0; i < len(requested) && len(existing) > 0; i++ {
		e := requested[i]
		v, setID, _ := a.views.ViewOf(e.SetIdentifier)
		key := backend.Key{Name: e.DNSName, Type: e.RecordType, SetID: setID}
		if isOpen[hostKey{v.Name, e.DNSName}] && !kept.has(v, e) && a.canTakeOver(v, key) {
			allowed = append(allowed, e)
		}
	}

	never := func(*endpoint.Endpoint) bool { return false }
	hasObject := func(host string) bool { return entries[host].Namespace != "" }
	taken := takeover.Records(allowed, existing, takeover.Facts{IsOurs: never, HasOwner: never, HasObject: hasObject})
	for _, e := range taken {
		v, _, _ := a.views.ViewOf(e.SetIdentifier)
		a.takingOver[hostKey{v.Name, e.DNSName}] = true
		e.SetIdentifier += besideSuffix
	}
	return taken
}

// canTakeOver reports whether external-dns can own and publish a record, nobody owns what it would replace, and its name has no other
// owner.
func (a *adjusting) canTakeOver(v *zones.View, k backend.Key) bool {
	if !a.registry.UsesTXTRecords() || !a.comparer.lacksOwner(v, k) || a.comparer.needsPrefix(v, k.Name) {
		return false
	}
	var related []backend.Key
	for _, typ := range exclusive.AddressTypes() { // an ownership record also counts if its record was replaced or deleted
		related = append(related, backend.Key{Name: k.Name, Type: typ, SetID: k.SetID})
	}
	for content, set := range a.snapshot.RRsets(v, k.Name) {
		mustBeAlone := k.Type == endpoint.RecordTypeCNAME && (k.Name != content.Zone || !v.Backend.Limits().Flattens())
		if mustBeAlone && !zones.IsAddressOrCNAME(set.Type) {
			return false // the address could not be replaced, but would be deleted with the object
		}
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
