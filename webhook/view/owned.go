package view

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/zones"
	"github.com/spokedns/spokedns/webhook/ownership"
)

// owned determines which records external-dns owns. If another external-dns has the same owner ID, the ownership records cannot distinguish
// their records, and each would delete those of the other, because it has no objects for them. So history decides: external-dns owns a
// record that existed when the webhook first read the zone, or that external-dns has requested since.
//
// A Provider passes it on to its successor, so a new configuration loses no history, and does not restart the delays of deletions.
type owned struct {
	seed maphash.Seed

	mu           sync.RWMutex
	states       recordStates
	adjusts      uint32           // how many times external-dns has called Adjust, from 1
	readZones    map[zoneKey]bool // that the webhook has read since its start
	domainFilter []string         // the zones in the response to external-dns's start; empty: all zones, or it has not started yet
	pendingDeletions
	blindState
	migration
	deletedFor map[recordKey]string // for which object external-dns had requested a record that it deleted: a backup may restore the record
}

// maxDeletedRecords is the maximum size of owned.deletedFor.
const maxDeletedRecords = 100_000

// origin is how an existing record was created.
type origin uint8

const (
	originOther     origin = iota // by another program, after the webhook first read the zone
	originInitial                 // before the webhook first read the zone
	originRequested               // external-dns requested it
	originManual                  // it manually replaced a record that external-dns had requested
)

func newOwned() *owned {
	return &owned{
		seed: maphash.MakeSeed(), states: recordStates{}, adjusts: 1, readZones: map[zoneKey]bool{}, deletedFor: map[recordKey]string{},
		pendingDeletions: pendingDeletions{pending: map[recordKey]pendingDeletion{}},
		blindState:       blindState{map[rrsetContent]bool{}, map[recordKey]uint64{}},
	}
}

// noteExisting stores the records of zones that the webhook reads for the first time.
func (o *owned) noteExisting(s *zones.Snapshot) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for i := range s.Contents {
		content := &s.Contents[i]
		zone := zoneKey{content.View.Name, content.Zone}
		if o.readZones[zone] {
			continue
		}
		o.readZones[zone] = true
		for j := range content.RRsets {
			r := &content.RRsets[j]
			if zones.OwnerOf(r) != "" {
				continue
			}
			if created := o.states.add(keyInGroup(content.View, r.Key)).origin(r.Type); *created == originOther {
				*created = originInitial
			}
		}
	}
}

// noteChanges stores the changes that were made. If a deleted record is created again, another program did that, unless external-dns
// requests it.
func (o *owned) noteChanges(entries []*entry, out *outcome) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, x := range entries {
		if out.failed(x) || x.registry {
			continue
		}
		key := keyInGroup(x.view, x.key)
		state := o.states.add(key)
		created := state.origin(x.key.Type)
		if x.new != nil {
			*created = originRequested
			continue
		}
		if *created == originRequested {
			if len(o.deletedFor) == maxDeletedRecords {
				clear(o.deletedFor)
			}
			o.deletedFor[keyOf(x.view, x.key)] = x.object
		}
		if *created = originOther; state.origins == [3]origin{} && state.adjust != o.adjusts {
			o.states.remove(key)
		}
	}
}

// noteRequested stores which records external-dns requests in an Adjust. The caller must hold mu.
func (o *owned) noteRequested(requested []recordKey, began time.Time) {
	o.adjusts++
	for _, key := range requested {
		state := o.states.add(recordKey{key.view, key.name, typeGroup(key.typ), key.setID})
		*state.origin(key.typ), state.adjust, state.began = originRequested, o.adjusts, began.UnixNano()
	}
}

// requests reports whether external-dns requested a record in its last Adjust. The caller must hold mu.
func (o *owned) requests(key recordKey) bool { return o.states.get(key).adjust == o.adjusts }

// originOf returns the origin of a record whose ownership record names an object. A record is restored, and not created by another program,
// if external-dns had deleted it for the same object.
func (o *owned) originOf(v *zones.View, k backend.Key, object string) origin {
	if deletedFor, deleted := o.deletedFor[keyOf(v, k)]; deleted && object != "" && deletedFor == object {
		return originRequested
	}
	return *o.states.get(keyInGroup(v, k)).origin(k.Type)
}

// isForeign reports whether a record that exists now was created by another program, for example after external-dns had deleted its own.
func (o *owned) isForeign(v *zones.View, k backend.Key) bool {
	o.mu.RLock()
	defer o.mu.RUnlock()
	return *o.states.get(keyInGroup(v, k)).origin(k.Type) == originOther
}

// isOwned reports whether external-dns's registry treats a record as its own. owner is the owner ID in the ownership record.
func (o *owned) isOwned(registry ownership.Registry, v *zones.View, r *backend.RRset, owner string) bool {
	switch {
	case registry.Blind():
		return owner == registry.Owner() || o.written[contentOf(v, r)]
	case owner != "":
		return !registry.Doubts(owner)
	}
	return registry.Owns(r.Name, r.Type, func(string) []string { return nil })
}

// checkOrigin returns a function that returns an error for the deletion of a record that another external-dns created. Records without an
// ownership record are not checked.
func (p *Provider) checkOrigin(j *job) check {
	replaced := unitsWith(j.entries, func(x *entry) bool { return x.new != nil }) // for example with an A record instead of a CNAME
	return func(x *entry) error {
		if x.new != nil || x.registry || x.owner == "" || x.takenOver {
			return nil
		}
		p.owned.mu.RLock()
		created := p.owned.originOf(x.view, x.key, x.object)
		p.owned.mu.RUnlock()
		if created == originManual && replaced()[x.unitKey()] {
			return nil
		}
		return created.deletionError(x.owner, x.object, p.config.Registry.Elsewhere(x.object))
	}
}

// deletionError returns why a record with that origin must not be deleted, or nil. elsewhere reports whether its object is outside the
// namespace that external-dns reads.
func (o origin) deletionError(owner, object string, elsewhere bool) error {
	remedy := "restart this webhook"
	switch {
	case o == originRequested || o == originInitial && !elsewhere:
		return nil
	case o == originManual:
		return errReplacedManually
	case elsewhere:
		remedy = "start this webhook with --external-dns-namespace= (empty) until the record is deleted"
	}
	return fmt.Errorf("not deleted: another external-dns instance with the same owner ID %q created the record for %s. "+
		"Give each instance its own --txt-owner-id. If there is only one instance, %s",
		owner, cmp.Or(object, "an object that its ownership record does not name"), remedy)
}
