package deletion

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// maxDeletedRecords is the maximum size of Tracker.deletedFor.
const maxDeletedRecords = 100_000

// origin is how an existing record was created. If another external-dns has the same owner ID, ownership records cannot distinguish their
// records, and each instance would delete the other's records. So external-dns may only delete a record that existed when the webhook first
// read the zone, or that it has requested since.
type origin uint8

const (
	originOther     origin = iota // created by another program, after the webhook first read the zone
	originInitial                 // created before the webhook first read the zone
	originRequested               // external-dns requested it
	originManual                  // a user created it in place of a record that external-dns had requested
	originConfirmed               // another cluster may have created it, and a user has confirmed its deletion
)

// NoteExisting stores the records of zones that the webhook reads for the first time.
func (t *Tracker) NoteExisting(s *zones.Snapshot) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := range s.Contents {
		content := &s.Contents[i]
		zone := zoneKey{content.View.Name, content.Zone}
		if t.readZones[zone] {
			continue
		}
		t.readZones[zone] = true
		for j := range content.RRsets {
			r := &content.RRsets[j]
			if isOwnershipRecord(r) {
				continue
			}
			state := t.states.add(GroupOf(content.View, r.Key))
			state.hasExisted = true
			if state.origin(r.Type) == originOther { // the zero value: nothing is known about the record yet
				state.setOrigin(r.Type, originInitial)
			}
		}
	}
}

func isOwnershipRecord(set *backend.RRset) bool { return zones.OwnerIDIn(set) != "" }

// NoteChanges stores the changes that were made. If a deleted record is created again, another program did that, unless external-dns
// requests it.
func (t *Tracker) NoteChanges(made iter.Seq[Change], now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	var inherited []Key          // a record that replaces one that this cluster has not created is only an update
	hadExisted := map[Key]bool{} // the deleted records, unless another one replaces them
	for change := range made {
		key := GroupOf(change.View, change.Key)
		state := t.states.add(key)
		if change.New == nil {
			if change.Old != nil && !state.isOnlyOurs(change.Old) {
				inherited = append(inherited, key)
			}
			hadExisted[key] = true
			t.noteDeletion(change)
			continue
		}
		if change.Old == nil && !state.hasExisted && !hadExisted[key] { // a record that returns after the loss of its zone stays lasting
			t.young.add(key, now)
		}
		state.hasExisted = true
		delete(hadExisted, key)
		state.setOrigin(change.Key.Type, originRequested)
		state.noteWrite(change)
	}
	for key := range hadExisted {
		if !t.requests(key) {
			t.states.get(key).hasExisted = false
			t.young.remove(key)
		}
	}
	for _, key := range inherited {
		t.states.get(key).created = 0
	}
}

// noteDeletion forgets the origin of a deleted RRset, and stores what is needed to recognize it if it returns. The caller must hold mu.
func (t *Tracker) noteDeletion(change Change) {
	key := GroupOf(change.View, change.Key)
	state := t.states.add(key)
	t.noteLoss(change.ViewZone, key)
	switch state.origin(change.Key.Type) {
	case originOther, originConfirmed: // the other program may create it again: see noteIfReturned
		t.removedAt[key] = t.pending[key].offeredAt // when external-dns was first allowed to delete it
	case originRequested: // a backup may restore it: see originOf
		if len(t.deletedFor) == maxDeletedRecords {
			clear(t.deletedFor)
		}
		t.deletedFor[KeyOf(change.View, change.Key)] = change.Object
	}

	state.setOrigin(change.Key.Type, originOther)
	state.created &^= typeBit(change.Key.Type)
	hasNoKnownOrigin := state.origins == [maxTypesInGroup]origin{}
	if hasNoKnownOrigin && !t.isInLastAdjust(state) {
		t.states.remove(key)
	}
}

// isInLastAdjust reports whether the last Adjust has requested any RRset of a state. The caller must hold mu.
func (t *Tracker) isInLastAdjust(state *recordState) bool { return state.adjust == t.adjusts }

// noteRequested stores which records external-dns requests in an Adjust. The caller must hold mu.
func (r *review) noteRequested(requested []Key, began time.Time) {
	r.adjusts++ // the number of this Adjust
	r.lastBegan = began
	for _, key := range requested {
		state := r.states.add(key.group())
		if !r.isInLastAdjust(state) { // its types are still those of an earlier Adjust
			state.types = 0
		}
		state.types |= typeBit(key.Type)
		state.setOrigin(key.Type, originRequested)
		state.adjust = r.adjusts
		state.began = began.UnixNano()

		// A hold is no request. In particular, the confirmation of an edit applies to the deletion that follows its hold.
		name := Key{View: key.View, Name: key.Name}
		if staysHeldByEdit := r.HeldByEdit[name] && state.ground == retention.Undecided; !staysHeldByEdit && !r.Undecided[name] {
			state.changed, state.ground, state.wanted = r.Now.UnixNano(), retention.Undecided, r.adjusts
		}
	}
}

// requests reports whether external-dns requested a record in its last Adjust. The caller must hold mu.
func (t *Tracker) requests(key Key) bool { return t.isInLastAdjust(t.states.get(key)) }

// requestsRRset is like requests, but does not treat A, AAAA and CNAME as one record. The caller must hold mu.
func (t *Tracker) requestsRRset(key Key) bool {
	state := t.states.get(key.group())
	return t.isInLastAdjust(state) && state.types&typeBit(key.Type) != 0
}

// originOf returns the origin of a record whose ownership record names object. If external-dns had deleted the record for the same object,
// the record counts as restored from a backup, and not as created by another program.
func (t *Tracker) originOf(v *zones.View, k backend.Key, object string) origin {
	if deletedFor, deleted := t.deletedFor[KeyOf(v, k)]; deleted && object != "" && deletedFor == object {
		return originRequested
	}
	return t.states.get(GroupOf(v, k)).origin(k.Type)
}

// returnTime is the time in which another external-dns has certainly created a deleted record again.
const returnTime = 15 * time.Minute

// noteIfReturned reports whether an existing record of unknown origin was deleted within returnTime, and if so, begins that time again.
// Such a record does not come from a backup, but from a program that still wants it.
func (r *review) noteIfReturned(key Key) (hasReturned bool) {
	_, removed := r.removedAt[key]
	if removed {
		r.removedAt[key] = r.Now
	}
	return removed
}

// NoteReplaced stores that a user has manually replaced a record of external-dns with the record k.
func (t *Tracker) NoteReplaced(k Key) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.states.add(k.group()).setOrigin(k.Type, originManual)
}

// IsRequested reports whether external-dns requested a record, or one that can replace it, in its last Adjust.
func (t *Tracker) IsRequested(k Key) bool {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.requests(k.group())
}

// IsUnrequested reports whether the last Adjust began no earlier than since, and external-dns did not request an RRset in it.
func (t *Tracker) IsUnrequested(k Key, since time.Time) bool {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return !t.lastBegan.IsZero() && !t.lastBegan.Before(since) && !t.requestsRRset(k)
}

// SetFindingBesideOtherCluster is SetFinding if another cluster may use the owner ID of a candidate, for this reason. That does not matter
// for a record that only this cluster has written, or whose deletion a user has confirmed. decide returns the finding about c.Record.
func (t *Tracker) SetFindingBesideOtherCluster(c *Candidate, why string, confirmed Confirmations, decide func() retention.Finding) {
	c.SetFinding(decide())
	t.mu.Lock()
	state := t.states.add(c.Key)
	since := time.Unix(0, c.groundSinceBy(state, time.Now()))
	isConfirmed := confirmed.Cover(c.View, c.Name, groundText(c.finding.Ground, retention.OtherCluster), since)
	for _, set := range c.rrsets {
		switch {
		case state.isOnlyOurs(set):
		case !isConfirmed:
			c.Record.OtherCluster = why
		case c.Record.Author == retention.ThisCluster:
			state.setOrigin(set.Type, originConfirmed)
			delete(t.deletedFor, KeyOf(c.viewZone.View, set.Key))
		}
	}
	t.mu.Unlock()
	c.SetFinding(decide())
}

// WasDesired reports whether external-dns has requested a record, and has not deleted it since.
func (t *Tracker) WasDesired(k Key) bool { return t.hasOrigin(k, originRequested) }

// IsForeign reports whether a record that exists now was created by another program, for example after external-dns had deleted its own.
func (t *Tracker) IsForeign(k Key) bool { return t.hasOrigin(k, originOther) }

func (t *Tracker) hasOrigin(k Key, o origin) bool {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.states.get(k.group()).origin(k.Type) == o
}

// CheckOrigin returns an error for the deletion of a record that external-dns has not created, but that has its owner ID. isReplaced
// reports whether the name gets another record instead, such as an A record for a CNAME.
func (t *Tracker) CheckOrigin(c Change, registry ownership.Registry, isReplaced func() bool) error {
	if c.New != nil || c.Owner == "" || c.TakenOver {
		return nil
	}
	t.mu.RLock()
	defer t.mu.RUnlock()
	candidate := t.newCandidate(GroupOf(c.View, c.Key), c.ViewZone, c.Owner, c.Object)
	if !t.describeOrigin(candidate, c.Key, registry) {
		return nil
	}
	record := &candidate.Record
	isManual := record.Author == retention.User
	if isManual && isReplaced() {
		record.Replacement = retention.ReplacementRequested
	}

	// An Apply does not say which objects external-dns selects, so the finding of the last Adjust applies, which has considered them.
	finding := retention.Decide(record, nil)
	if last := t.pending[candidate.Key]; slices.Contains(last.types, c.Key.Type) && !isManual {
		finding = last.finding
	}
	if finding.MustGo() {
		return nil
	}
	return errors.New(record.Foreign)
}

// describeOrigin adds to a candidate why one of its RRsets may be that of a user or another program, and reports whether there is a reason.
// The caller must hold mu.
func (t *Tracker) describeOrigin(c *Candidate, key backend.Key, registry ownership.Registry) (isForeign bool) {
	recordOrigin := t.originOf(c.viewZone.View, key, c.object)
	err := recordOrigin.deletionError(c.owner, c.object, registry.Elsewhere(c.object))
	if err == nil {
		return false
	}
	c.Record.Author, c.Record.Foreign = retention.BackupOrOther, err.Error()
	if recordOrigin == originManual {
		c.Record.Author = retention.User
	}
	return true
}

// deletionError returns why a record with that origin must not be deleted, or nil. elsewhere reports whether its object is outside the
// namespace that external-dns reads.
func (o origin) deletionError(owner, object string, elsewhere bool) error {
	remedy := "restart this webhook"
	switch {
	case o == originRequested, o == originConfirmed:
		return nil
	case o == originInitial && !elsewhere:
		return nil
	case o == originManual:
		return errors.New("the record was replaced manually with one that external-dns had not published, " +
			"and no object requests the name any more, so it is kept unchanged")
	case elsewhere:
		remedy = "start this webhook with --external-dns-namespace= (empty) until the record is deleted"
	}
	return fmt.Errorf("not deleted: another external-dns instance with the same owner ID %q created the record for %s. "+
		"Give each instance its own --txt-owner-id. If there is only one instance, %s",
		owner, cmp.Or(object, "an object that its ownership record does not name"), remedy)
}
