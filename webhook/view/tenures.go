package view

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/stored"
)

// tenures has the policy.Owners of the last synchronization. The zero value has none.
type tenures struct {
	mu     sync.Mutex
	owners policy.Owners
	stored *storedTenures // what is stored of owners; nil until it is needed
}

// storedTenures is who has which name, so that a restart, a new leader or another replica decides in the same way.
type storedTenures struct {
	// Owners has the namespaces of the titles that are only contested.
	Owners map[tenancy.Title]string
	// Handovers has the titles whose owners have left.
	Handovers map[tenancy.Title]tenancy.Tenure
}

// maxTenuresSize limits each field of storedTenures, in bytes, because both must fit into a Lease beside the other state.
const maxTenuresSize = 32 << 10

func (t *tenures) get() policy.Owners {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.owners
}

func (t *tenures) set(owners policy.Owners) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.owners, t.stored = owners, nil
}

// isDue reports whether a name may pass to another namespace since the last synchronization.
func (t *tenures) isDue(now time.Time) bool {
	due := t.get().Due
	return !due.IsZero() && !now.Before(due)
}

// toStore returns as many tenures as fit: first those that a namespace has now, and then those that were given up last.
func (t *tenures) toStore() storedTenures {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stored != nil {
		return *t.stored
	}
	all := t.owners.Tenures
	freeSince := func(title tenancy.Title) time.Time {
		if former := all[title].Former; all[title].Owner == "" && len(former) > 0 {
			return former[len(former)-1].At
		}
		return time.Unix(1<<40, 0)
	}
	titles := slices.SortedFunc(maps.Keys(all), func(a, b tenancy.Title) int {
		return cmp.Or(freeSince(b).Compare(freeSince(a)), cmp.Compare(a, b))
	})

	t.stored = &storedTenures{Owners: map[tenancy.Title]string{}, Handovers: map[tenancy.Title]tenancy.Tenure{}}
	ownersSize, handoversSize := 0, 0
	for _, title := range titles {
		switch tenure := all[title]; {
		case !tenure.HasHistory() && ownersSize < maxTenuresSize:
			t.stored.Owners[title] = tenure.Owner
			ownersSize += len(title) + len(tenure.Owner)
		case tenure.HasHistory() && handoversSize < maxTenuresSize:
			t.stored.Handovers[title] = tenure
			handoversSize += len(title) + tenure.Size()
		}
	}
	return *t.stored
}

func (t *tenures) storedState() []stored.Part {
	holders := func() map[tenancy.Title]string { return t.toStore().Owners }
	handovers := func() map[tenancy.Title]tenancy.Tenure { return t.toStore().Handovers }
	return []stored.Part{
		stored.Of("holders", holders, t.restoreHolders, stored.Standby, stored.Plan),
		stored.Of("handovers", handovers, t.restoreHandovers, stored.Standby, stored.Plan),
	}
}

// restoreHolders continues with stored owners. They replace this replica's own ones.
func (t *tenures) restoreHolders(owners map[tenancy.Title]string) {
	own, changed := t.get().Tenures, map[tenancy.Title]tenancy.Tenure{}
	for title, owner := range owners {
		// A standby replica can see a deletion before the leader has stored it.
		if own[title].Owner != owner || own[title].Left.IsZero() {
			changed[title] = tenancy.Tenure{Owner: owner}
		}
	}
	t.restoreHandovers(changed)
}

// restoreHandovers continues with stored tenures. They replace this replica's own ones.
func (t *tenures) restoreHandovers(handovers map[tenancy.Title]tenancy.Tenure) {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := map[tenancy.Title]tenancy.Tenure{}
	maps.Copy(all, t.owners.Tenures)
	maps.Copy(all, handovers)
	t.owners.Tenures, t.stored = all, nil
}
