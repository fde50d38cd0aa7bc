package view

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/tenancy"
	"github.com/spokedns/spokedns/webhook/policy"
)

// tenures has the policy.Owners of the last synchronization. The zero value has none.
type tenures struct {
	mu     sync.Mutex
	owners policy.Owners
	stored *Tenures // what is stored of owners; nil until it is needed
}

// Tenures is what must be stored about who has which name, so that a restart, a new leader or another replica decides in the same way.
type Tenures struct {
	// Owners has the namespaces of the titles that are only contested.
	Owners map[tenancy.Title]string `json:"holders,omitempty"`
	// Handovers has the titles whose owners have left.
	Handovers map[tenancy.Title]tenancy.Tenure `json:"handovers,omitempty"`
}

// maxTenuresSize limits each field of Tenures, in bytes, because both must fit into a Lease beside the other state.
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
func (t *tenures) toStore() Tenures {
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

	t.stored = &Tenures{Owners: map[tenancy.Title]string{}, Handovers: map[tenancy.Title]tenancy.Tenure{}}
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

// restore continues with stored tenures. They replace this replica's own ones.
func (t *tenures) restore(stored Tenures) {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := map[tenancy.Title]tenancy.Tenure{}
	maps.Copy(all, t.owners.Tenures)
	for title, owner := range stored.Owners {
		// A standby replica can see a deletion before the leader has stored it.
		if own := all[title]; own.Owner != owner || own.Left.IsZero() {
			all[title] = tenancy.Tenure{Owner: owner}
		}
	}
	maps.Copy(all, stored.Handovers)
	t.owners.Tenures, t.stored = all, nil
}

// Tenures returns what must be stored about who has which name.
func (p *Provider) Tenures() Tenures { return p.tenures.toStore() }

// RestoreTenures continues with the decisions of the leader, or those from before a restart.
func (p *Provider) RestoreTenures(stored Tenures) { p.tenures.restore(stored) }
