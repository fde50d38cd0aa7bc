package deletion

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
	"github.com/spokedns/spokedns/webhook/ownership"
)

// Blocked are the deletions in a zone that are blocked, for the objects of one namespace. They stay blocked after a
// restart: while objects are restored one by one, the remaining deletions would otherwise become few enough to be made.
type Blocked struct {
	View, Zone, Owner, Namespace string
	Share                        float64 // the rails.maxDeleteShare that blocked the deletions
	Since                        time.Time
	Records                      Hashes
}

// maxBlockedShare is the highest valid Share, because 1 and more block nothing. Stored data may contain other values.
const maxBlockedShare = 0.999

type blockedKey struct{ view, zone, owner, namespace string }

func (b *Blocked) key() blockedKey { return blockedKey{b.View, b.Zone, b.Owner, b.Namespace} }

// Blocked returns the deletions that are blocked now, to be stored for the next start.
func (t *Tracker) Blocked() []Blocked {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := slices.SortedFunc(maps.Values(t.blocked), func(a, b Blocked) int {
		return cmp.Or(cmp.Compare(a.View, b.View), cmp.Compare(a.Zone, b.Zone), cmp.Compare(a.Owner, b.Owner),
			cmp.Compare(a.Namespace, b.Namespace))
	})
	sets := make([]*Hashes, len(all))
	for i := range sets {
		sets[i] = &all[i].Records
	}
	shrink(sets)
	return all
}

// Restore continues to block what was blocked before a restart, or by the previous leader.
func (t *Tracker) Restore(all []Blocked, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.blocked = map[blockedKey]Blocked{}
	// A restored block must begin before this process first reads its zone, which can be right now. Otherwise restoreBlock ignores it.
	latestSince := now.Add(-time.Second)
	for _, b := range all {
		if b.Since.After(latestSince) { // the clock of the previous leader may be ahead
			b.Since = latestSince
		}
		b.Share = min(b.Share, maxBlockedShare)
		t.blocked[b.key()] = b
		t.sawDeletion = true // a block proves that external-dns has requested deletions before
	}
}

// storedShare returns the Share of the stored block that has a candidate, or 0. The block must have begun before a time, unless that is
// zero. If a view was renamed, the blocks under its former name are used.
func (r *review) storedShare(candidate *Candidate, before time.Time) (share float64) {
	for _, block := range r.blocked {
		if !before.IsZero() && !block.Since.Before(before) {
			continue
		}
		isAboutRecord := block.Zone == candidate.viewZone.Zone && block.Owner == candidate.owner &&
			block.Namespace == ownership.Namespace(candidate.object) &&
			block.Records.has(candidate.Key) && block.Records.has(candidate.keyWithExclusion())
		if !isAboutRecord {
			continue
		}
		mayBeItsView := block.View == candidate.View || r.mayBeRenamed(block.View)
		if mayBeItsView {
			share = max(share, block.Share)
		}
	}
	return share
}

// keyWithExclusion returns the second key that Blocked.Records has for a record that must go. It is the same as long as the reason is.
func (d *Candidate) keyWithExclusion() Key {
	k := d.Key
	k.Type += d.finding.Exclusion()
	return k
}

// mayBeRenamed reports whether the configuration no longer has a view with this name.
func (r *review) mayBeRenamed(view string) bool { return r.Views.ByName[view] == nil }

// isNewlyReadable reports whether the webhook has read a zone for less than otherInstanceGrace. Until then, deletions blocked before its
// restart stay blocked, because another external-dns may not have synchronized yet.
func (r *review) isNewlyReadable(zone zoneKey) bool {
	since, read := r.readSince[zone]
	return !read || r.Now.Sub(since) < otherInstanceGrace
}

// updateBlocked stores which deletions are blocked now. Blocks are kept in zones that are unreadable, or have only just become readable.
func (r *review) updateBlocked(candidates []*Candidate) {
	readSince := r.currentReadSince()
	next := map[blockedKey]Blocked{}
	maps.Copy(next, r.blocked)
	if r.complete { // only a review of all unrequested records shows that a block has ended
		r.undecided = r.undecidedRecords(candidates)
		r.removeSuperseded(next, readSince)
		r.removeRequested(next)
	}

	current, records := map[blockedKey]Blocked{}, map[blockedKey][]Key{}
	for _, candidate := range candidates {
		share := max(candidate.blockedShare, candidate.restoredShare) // blocked by this process, or before the restart
		if isBlocked := share != 0; !isBlocked {
			continue
		}
		blocked := Blocked{
			View: candidate.View, Zone: candidate.viewZone.Zone, Owner: candidate.owner, Namespace: ownership.Namespace(candidate.object),
			Share: share, Since: r.Now,
		}
		current[blocked.key()] = blocked
		records[blocked.key()] = append(records[blocked.key()], candidate.Key, candidate.keyWithExclusion())
	}
	for key, blocked := range current {
		if before, known := r.blocked[key]; known {
			blocked.Since = before.Since
		}
		if kept, isKept := next[key]; !isKept || len(kept.Records) > 0 { // otherwise it still stands for the whole namespace
			blocked.Records = kept.Records.with(records[key])
		}
		next[key] = blocked
	}

	r.blocked = next
	if r.complete {
		r.readSince = readSince
	}
}

// undecidedRecords returns the records that are held for lack of information, if anything is blocked. Such a hold does not show that a
// mistake was corrected, so it ends no block.
func (r *review) undecidedRecords(candidates []*Candidate) recordsByView {
	if len(r.blocked) == 0 {
		return nil
	}
	undecided := recordsByView{}
	for key := range r.states.keys() {
		if r.Undecided[Key{View: key.View, Name: key.Name}] {
			undecided.add(key)
		}
	}
	for _, c := range candidates {
		if c.finding.Cause == retention.Held && !c.finding.IsPaused {
			undecided.add(c.Key)
		}
	}
	return undecided
}

// currentReadSince returns, for each zone that is readable now, since when it has been read without interruption.
func (r *review) currentReadSince() map[zoneKey]time.Time {
	readSince := map[zoneKey]time.Time{}
	for i := range r.Snapshot.Contents {
		content := &r.Snapshot.Contents[i]
		zone := zoneKey{content.View.Name, content.Zone}
		since := r.readSince[zone]
		if since.IsZero() {
			since = r.Now
		}
		readSince[zone] = since
	}
	return readSince
}

// removeSuperseded removes the blocks that this review replaces: those of zones that have been readable for some time. For the block of
// a renamed view, the zone can be in any view.
func (r *review) removeSuperseded(blocks map[blockedKey]Blocked, readSince map[zoneKey]time.Time) {
	reviewedInAnyView := map[string]bool{} // by the name of the zone
	for key := range readSince {
		if !r.isNewlyReadable(key) {
			reviewedInAnyView[key.zone] = true
		}
	}
	maps.DeleteFunc(blocks, func(_ blockedKey, block Blocked) bool {
		if hasUndecided := block.Records.without(r.undecided[block.View]).len() < block.Records.len(); hasUndecided {
			return false
		}
		zone := zoneKey{block.View, block.Zone}
		isReadable := !readSince[zone].IsZero()
		if isReadable && !r.isNewlyReadable(zone) {
			return true
		}
		return r.mayBeRenamed(block.View) && reviewedInAnyView[block.Zone]
	})
}

// removeRequested removes the records from the blocks that are requested again, so that a later deletion is judged anew.
func (r *review) removeRequested(blocks map[blockedKey]Blocked) {
	if len(blocks) == 0 {
		return
	}
	requested := recordsByView{}
	for key := range r.states.keys() {
		if r.requests(key) && !r.undecided.has(key) {
			requested.add(key)
		}
	}
	for key, block := range blocks {
		remaining := block.Records.without(requested[block.View])
		if isEmptied := len(remaining) == 0 && len(block.Records) > 0; isEmptied { // an empty set would stand for all records
			delete(blocks, key)
			continue
		}
		block.Records = remaining
		blocks[key] = block
	}
}
