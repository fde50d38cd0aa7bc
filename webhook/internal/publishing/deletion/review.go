package deletion

import (
	"time"

	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
)

// review is one run that decides whether some records, the candidates, may be deleted. Its creator holds Tracker.mu.
type review struct {
	*Tracker
	Input
	complete bool // the candidates are all records that are not requested, and not only the records that an Apply deletes
}

func (r *review) verdict(d *Candidate) Verdict { return d.verdict(d.Key, r.Now) }

// decide sets the delay and the effect of the limit for each candidate, and stores them.
func (r *review) decide(candidates []*Candidate) (refusals []Refusal) {
	byZone := map[zones.ViewZone][]*Candidate{}
	for _, d := range candidates {
		r.resumeProgress(d)
		r.setDelay(d)
		r.restoreBlock(d)
		byZone[d.viewZone] = append(byZone[d.viewZone], d)
	}
	for zone, inZone := range byZone {
		r.markReverted(inZone, zone)
		r.applyLimit(inZone, zone)
		if refusal, found := r.refusalIn(zone, inZone); found {
			refusals = append(refusals, refusal)
		}
	}
	r.storeResults(candidates, refusals)
	return refusals
}

// storeResults updates the Tracker. A complete review replaces the earlier results, and any other review adds to them.
func (r *review) storeResults(candidates []*Candidate, refusals []Refusal) {
	if r.complete {
		clear(r.pending)
		clear(r.limitMessages)
		r.nextDue = time.Time{}
	}
	for _, d := range candidates {
		r.store(d)
	}
	for _, refusal := range refusals {
		r.limitMessages[zoneKey{refusal.View, refusal.Zone}] = refusal.Message
	}
	r.updateBlocked(candidates)
}

// store remembers a candidate for the next review, and when that review is due.
func (r *review) store(d *Candidate) {
	r.pending[d.Key] = d.pendingDeletion
	isEarliest := r.nextDue.IsZero() || d.deleteAt.Before(r.nextDue)
	if r.verdict(d).Action == Wait && isEarliest {
		r.nextDue = d.deleteAt
	}
}

// resumeProgress continues the delay and the block that a candidate had in the last review. They begin again if the cause has changed, or
// if the record was waiting for a zone that had just joined its view.
func (r *review) resumeProgress(d *Candidate) {
	before, wasPending := r.pending[d.Key]
	hasSameCause := before.finding.Cause == d.finding.Cause
	waitedForNewZone := before.newZone != ""
	stillHasNoObject := !before.finding.HasObject() && !d.finding.HasObject()
	switch {
	case wasPending && hasSameCause && !waitedForNewZone:
		d.progress = before.progress
	case wasPending && stillHasNoObject:
		// A restored CRD changes the cause, but must not lift the block: its objects may follow one by one.
		d.progress = progress{since: r.Now, blockedShare: before.blockedShare}
	default:
		d.progress = progress{since: r.Now}
	}
	if !r.complete { // the candidates are the deletions of an Apply
		d.attempted = true
	}
}

// setDelay sets when a candidate may be deleted, unless it is kept for as long as its cause lasts.
func (r *review) setDelay(d *Candidate) {
	wait, expires := r.delay(d.finding.Cause)
	if !expires {
		return
	}
	d.deleteAt = d.since.Add(wait)

	// The names of a zone that has just joined its view can be missing from a request, so their delay begins when the zone has settled.
	membership := r.Zoning.Of[d.viewZone]
	hasJustJoined := r.Now.Sub(membership.Since) < zones.Settled
	isExcludedOrReplaced := d.finding.MustGo() // then it is certain that the record is not merely missing
	if hasJustJoined && !isExcludedOrReplaced {
		d.progress = progress{since: membership.Since}
		d.newZone = membership.Recently(d.viewZone)
		d.deleteAt = membership.Since.Add(zones.Settled + wait)
	}
}

// restoreBlock blocks a deletion that was blocked before the webhook's restart. A block is stored as the rails.maxDeleteShare that has
// caused it, so a share of 0 means no block.
func (r *review) restoreBlock(d *Candidate) {
	before, wasPending := r.pending[d.Key]
	d.restoredShare = before.restoredShare
	if !wasPending && r.isNewlyReadable(zoneKey{d.View, d.viewZone.Zone}) {
		d.restoredShare = r.shareBeforeRestart(d)
	}
	if d.blockedShare == 0 && d.isLimited() {
		d.blockedShare = d.restoredShare
	}
}
