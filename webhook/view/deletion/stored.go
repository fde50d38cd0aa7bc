package deletion

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// Blocked is a block in the form that is stored for the next start: the deletions in a zone, for the objects of one namespace.
type Blocked struct {
	View      string    `json:"view"`
	Zone      string    `json:"zone"`
	Owner     string    `json:"owner,omitempty"`
	Namespace string    `json:"namespace,omitempty"`
	Share     float64   `json:"share"`              // the rails.maxDeleteShare that blocked the deletions
	Since     time.Time `json:"since"`              // when the first of them was blocked
	Records   Hashes    `json:"records,omitempty"`  // empty stands for all of the namespace
	Grounds   string    `json:"grounds,omitempty"`  // a retention.Ground for each of Records
	LimitedAt time.Time `json:"limitedAt,omitzero"` // when the limit last blocked a record whose object is missing
}

// anyGround stands for the ground of a record whose block was stored without Grounds. That is any ground but another exclusion.
const anyGround retention.Ground = '?'

// maxBlockedShare is the highest valid Share, because 1 and more block nothing. Stored data may contain other values.
const maxBlockedShare = 0.999

// Blocked returns the deletions that are blocked now, to be stored for the next start.
func (t *Tracker) Blocked() (all []Blocked) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	keys := slices.SortedFunc(maps.Keys(t.blocks), func(a, b blockKey) int {
		return cmp.Or(cmp.Compare(a.view, b.view), cmp.Compare(a.zone, b.zone), cmp.Compare(a.owner, b.owner),
			cmp.Compare(a.namespace, b.namespace))
	})
	all, sets := make([]Blocked, len(keys)), make([]*Hashes, len(keys))
	for i, key := range keys {
		b := t.blocks[key]
		records := newHashes(slices.Collect(maps.Keys(b.grounds)))
		all[i] = Blocked{key.view, key.zone, key.owner, key.namespace, b.blockedShare, b.blockedAt, records, "", b.limitedAt}
		sets[i] = &all[i].Records
	}
	shrink(sets)
	for i, key := range keys {
		grounds := make([]retention.Ground, all[i].Records.len())
		for j := range grounds {
			grounds[j] = t.blocks[key].grounds[all[i].Records.at(j)]
		}
		all[i].Grounds = string(grounds)
	}
	return all
}

// Restore continues to block what was blocked before a restart, or by the previous leader.
func (t *Tracker) Restore(all []Blocked, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	clear(t.blocks)
	// The clock of the previous leader may be ahead.
	notAfterNow := func(at time.Time) time.Time { return slices.MinFunc([]time.Time{at, now}, time.Time.Compare) }
	for _, stored := range all {
		b := &block{blocking: blocking{min(stored.Share, maxBlockedShare), notAfterNow(stored.Since), notAfterNow(stored.LimitedAt)}}
		b.restoredSince = b.blockedAt
		if count := stored.Records.len(); count > 0 {
			b.grounds = make(map[uint32]retention.Ground, count)
			if len(stored.Grounds) != count {
				stored.Grounds = strings.Repeat(string(anyGround), count)
			}
			for i := range count {
				b.grounds[stored.Records.at(i)] = retention.Ground(stored.Grounds[i])
			}
		}
		t.blocks[blockKey{stored.View, stored.Zone, stored.Owner, stored.Namespace}] = b
		t.sawDeletion = true // a block proves that external-dns has requested deletions before
	}
}

// keyWithExclusion returns the second key that a block without Grounds has for a record that must go. It shows the ground,
// so its texts must never change. Users do not see them.
func (d *Candidate) keyWithExclusion() Key {
	k := d.Key
	switch d.finding.Ground {
	case retention.Dropped:
		k.Type += "it is not to be published in this view any more"
	case retention.NoAddress:
		k.Type += "no address is left that the view may publish"
		if d.Record.Addresses != "" {
			k.Type += " with addresses: " + d.Record.Addresses
		}
	case retention.Forbidden:
		k.Type += "addresses of view " + d.View + " does not allow " + strings.Join(d.Record.Forbidden, ", ")
	case retention.Reverted:
		k.Type += "the change of the configuration that allowed it was reverted"
	case retention.Revoked:
		k.Type += "the client that requested the record deletes it"
	case retention.Superseded:
		k.Type += "the name now needs another type of record, or another set identifier"
	}
	return k
}
