package deletion

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/policy/retention"
)

// block is the blocked deletions in a zone for the objects of one namespace. While objects are restored one by one, the remaining deletions
// would otherwise become few enough to be made. The blocks are the only memory of that, so a restart makes no difference.
type block struct {
	blocking
	grounds map[uint32]retention.Ground // by the hashOf each record; nil stands for all records of the namespace

	// restoredSince is blockedAt of a block from an earlier process, and otherwise zero. Only such a block shows when a ground has begun. A
	// new one can follow long after that, and after a confirmation that has not been read yet.
	restoredSince time.Time
}

type blockKey struct{ view, zone, owner, namespace string }

func (d *Candidate) blockKey(view string) blockKey {
	return blockKey{view, d.viewZone.Zone, d.owner, ownership.Namespace(d.object)}
}

// blocking is why and when deletions were blocked.
type blocking struct {
	blockedShare float64   // the rails.maxDeleteShare that blocks them
	blockedAt    time.Time // when the first of them was blocked
	limitedAt    time.Time // when the limit last blocked one whose object is missing; further objects may follow
}

func (b *blocking) add(other blocking) {
	if b.blockedShare == 0 || other.blockedAt.Before(b.blockedAt) {
		b.blockedAt = other.blockedAt
	}
	b.blockedShare, b.limitedAt = max(b.blockedShare, other.blockedShare), later(b.limitedAt, other.limitedAt)
}

// blockBy blocks a deletion that is not blocked yet.
func (b *blocking) blockBy(share float64, now, limitedAt time.Time) {
	if b.blockedShare == 0 {
		*b = blocking{share, now, limitedAt}
	}
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// has reports whether the block has a record with its current ground.
func (b *block) has(d *Candidate) bool {
	ground, isListed := b.grounds[hashOf(d.Key)]
	if isListed && ground == anyGround {
		_, isListed = b.grounds[hashOf(d.keyWithExclusion())]
		return isListed
	}
	return b.grounds == nil || isListed && ground == d.finding.Ground
}

// resumeBlock continues the block of a candidate. A block lasts while its ground is the same, with one exception: users can always make
// an object internal.
func (r *review) resumeBlock(d *Candidate, formerViews []string) {
	isMadeInternal := d.finding.Drops.AddsTo(r.pending[d.Key].finding.Drops)
	hasNoGround := d.finding.Ground == retention.Undecided || d.finding.Ground == retention.Kept
	if isMadeInternal || hasNoGround || d.viewZone.View.Local { // an earlier release may have stored a block for a local view
		return
	}
	for _, view := range append(formerViews, d.View) {
		if b := r.blocks[d.blockKey(view)]; b != nil && b.blockedShare >= r.Limit.Share && b.has(d) {
			d.blocking.add(b.blocking)
			if isFirstSeen := d.groundSince == 0; isFirstSeen && !b.restoredSince.IsZero() {
				d.groundSince = b.restoredSince.UnixNano()
			}
		}
	}
}

// formerViews returns the views of blocks that the configuration no longer has. Any view may be one of them, with a new name.
func (r *review) formerViews() (views []string) {
	for key := range r.blocks {
		if r.mayBeRenamed(key.view) && !slices.Contains(views, key.view) {
			views = append(views, key.view)
		}
	}
	return views
}

// mayBeRenamed reports whether the configuration no longer has a view with this name.
func (r *review) mayBeRenamed(view string) bool { return r.Views.ByName[view] == nil }

// updateBlocks stores which deletions are blocked now.
func (r *review) updateBlocks(candidates []*Candidate) {
	if r.complete { // only a review of all unrequested records shows that a block has ended
		r.readSince = r.currentReadSince()
		r.endBlocks(candidates)
	}
	for _, d := range candidates {
		if d.blockedShare == 0 {
			continue
		}
		b := r.blocks[d.blockKey(d.View)]
		if b == nil {
			b = &block{grounds: map[uint32]retention.Ground{}}
			r.blocks[d.blockKey(d.View)] = b
		}
		b.add(d.blocking)
		if b.grounds != nil {
			b.grounds[hashOf(d.Key)] = d.finding.Ground
		}
	}
}

// endBlocks removes the records from the blocks about which this review has decided. A hold does not show that a mistake was corrected, so
// it ends no block.
func (r *review) endBlocks(candidates []*Candidate) {
	if len(r.blocks) == 0 {
		return
	}
	type recordInView struct {
		view string
		hash uint32
	}
	found, mayBeHidden := map[recordInView]retention.Finding{}, map[uint32]bool{}
	for key := range r.states.keys() {
		if r.Undecided[Key{View: key.View, Name: key.Name}] {
			mayBeHidden[hashOf(key)] = true
		} else if r.requests(key) {
			found[recordInView{key.View, hashOf(key)}] = retention.Finding{Ground: retention.Kept}
		}
	}
	for _, d := range candidates {
		found[recordInView{d.View, hashOf(d.Key)}] = d.finding
		if d.finding.Hides(retention.Filtered) {
			mayBeHidden[hashOf(d.Key)] = true
		}
	}

	maps.DeleteFunc(r.blocks, func(key blockKey, b *block) bool {
		maps.DeleteFunc(b.grounds, func(hash uint32, ground retention.Ground) bool {
			return !found[recordInView{key.view, hash}].Hides(ground)
		})
		isEmptied := b.grounds != nil && len(b.grounds) == 0
		hasHidden := slices.ContainsFunc(slices.Collect(maps.Keys(b.grounds)), func(hash uint32) bool { return mayBeHidden[hash] })
		return isEmptied || !hasHidden && r.isReviewed(key)
	})
}

// isReviewed reports whether the zone of a block has been readable for otherInstanceGrace, so that every external-dns has synchronized.
func (r *review) isReviewed(key blockKey) bool {
	for zone, since := range r.readSince {
		if zone.zone == key.zone && (zone.view == key.view || r.mayBeRenamed(key.view)) && r.Now.Sub(since) >= otherInstanceGrace {
			return true
		}
	}
	return false
}

// currentReadSince returns, for each zone that is readable now, since when it has been read without interruption.
func (r *review) currentReadSince() map[zoneKey]time.Time {
	readSince := map[zoneKey]time.Time{}
	for i := range r.Snapshot.Contents {
		content := &r.Snapshot.Contents[i]
		zone := zoneKey{content.View.Name, content.Zone}
		readSince[zone] = cmp.Or(r.readSince[zone], r.Now)
	}
	return readSince
}
