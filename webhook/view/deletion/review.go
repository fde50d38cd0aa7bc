package deletion

import (
	"time"

	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// review is one run that decides whether some records, the candidates, may be deleted. Its creator holds Tracker.mu.
//
// Two things can keep a candidate. It waits for a delay, which depends on the cause: why the record is no longer requested. And it is
// blocked if its deletion looks like a mistake.
type review struct {
	*Tracker
	Input
	complete bool // the candidates are all records that are not requested, and not only the records that an Apply deletes
}

func (r *review) verdict(candidate *Candidate) Verdict {
	v := candidate.verdict(candidate.Key, r.Now)
	v.mayBeIgnored = !r.sawDeletion
	return v
}

// decide sets the delay and the effect of the limit for each candidate, and stores them.
func (r *review) decide(candidates []*Candidate) (refusals []Refusal) {
	byZone := map[zones.ViewZone][]*Candidate{}
	formerViews := r.formerViews()
	for _, candidate := range candidates {
		r.resumeProgress(candidate)
		r.setDelay(candidate)
		r.resumeBlock(candidate, formerViews)
		byZone[candidate.viewZone] = append(byZone[candidate.viewZone], candidate)
	}
	for zone, inZone := range byZone {
		r.blockSuspicious(inZone, zone)
		if refusal, found := r.refusalIn(zone, inZone); found {
			refusals = append(refusals, refusal)
		}
	}
	r.storeResults(candidates, refusals)
	return refusals
}

// blockSuspicious blocks the deletions in a zone that look like a mistake: those that follow from a suspicious edit of the configuration,
// and those that exceed the limit. A local view blocks nothing, and a limit of 1 only what the user has not excluded.
func (r *review) blockSuspicious(candidates []*Candidate, zone zones.ViewZone) {
	r.markReverted(candidates, zone)
	for _, d := range candidates {
		if r.Confirmed.coverDeletion(r.verdict(d)) {
			d.markIntended()
			// The longer delays only give users the time to correct a filter, or to restore. That of a deleted object still applies, because
			// the object may have returned since the confirmation, and external-dns may not have read it yet.
			hasLongerDelay := d.isFilteredOut() || d.finding.AwaitsRestore()
			if usualEnd := d.since.Add(r.DeleteAfter); hasLongerDelay && d.deleteAt.After(usualEnd) {
				d.deleteAt = usualEnd
			}
		}
	}
	content := r.Snapshot.ContentOf(zone)
	if content == nil || zone.View.Local || r.EmptiesZones() {
		return
	}
	for _, d := range candidates {
		if d.isLimited() && d.finding.Suspicion != "" && (r.Limit.Share < 1 || d.finding.Ground == retention.Presumed) {
			d.blockBy(min(r.Limit.Share, maxBlockedShare), r.Now, time.Time{}) // an edit does not make further objects disappear
		}
	}
	if r.Limit.Share < 1 {
		r.applyLimit(candidates, content)
	}
}

// storeResults updates the Tracker. A complete review replaces the earlier results, and any other review adds to them.
func (r *review) storeResults(candidates []*Candidate, refusals []Refusal) {
	if r.complete {
		clear(r.pending)
		clear(r.limitMessages)
		r.nextDue = time.Time{}
	}
	for _, candidate := range candidates {
		r.store(candidate)
	}
	for _, refusal := range refusals {
		r.limitMessages[zoneKey{refusal.View, refusal.Zone}] = refusal.Message
	}
	r.updateBlocks(candidates)
}

// store remembers a candidate for the next review, and when that review is due.
func (r *review) store(candidate *Candidate) {
	r.pending[candidate.Key] = candidate.pendingDeletion
	if ground := candidate.finding.Ground; r.complete && ground != retention.Undecided {
		state := r.states.add(candidate.Key)
		state.ground, state.changed = ground, candidate.groundSince
	}
	if v := r.verdict(candidate); v.Action == Wait && (r.nextDue.IsZero() || v.Until.Before(r.nextDue)) {
		r.nextDue = v.Until
	}
}

// resumeProgress continues the delay that a candidate had in the last review. It begins again if the cause has changed, or if the record
// was waiting for a zone that had just joined its view.
func (r *review) resumeProgress(candidate *Candidate) {
	before, wasPending := r.pending[candidate.Key]
	hasSameCause := before.finding.Cause == candidate.finding.Cause && !candidate.isNewlyExcluded(&before)
	candidate.progress = progress{since: r.Now}
	if at := r.GoneAt[candidate.Name]; at.After(before.since) {
		candidate.since = at
	}
	if waitedForNewZone := before.newZone != ""; wasPending && hasSameCause && !waitedForNewZone {
		candidate.progress = before.progress
	}
	if !r.complete { // the review is for an Apply, so external-dns is trying to delete the record now
		candidate.attempted = true
	}
	candidate.groundSince = candidate.groundSinceBy(r.states.get(candidate.Key), r.Now)
}

// setDelay sets when a candidate may be deleted, unless it is kept for as long as its cause lasts.
func (r *review) setDelay(candidate *Candidate) {
	wait, expires := r.delay(candidate.finding.Cause)
	if !expires {
		return
	}
	if awaitsReading := candidate.finding.Cause == retention.ObjectIncomplete; candidate.viewZone.View.Local && !awaitsReading {
		wait = 0 // a new replica lacks the record anyway
	}
	candidate.deleteAt = candidate.since.Add(wait)

	// The names of a zone that has just joined its view can be missing from a request, so their delay begins after settlingTime.
	const settlingTime = zones.Settled
	membership := r.Zoning.Of[candidate.viewZone]
	hasJustJoined := r.Now.Sub(membership.Since) < settlingTime
	isExcludedOrReplaced := candidate.finding.MustGo() // then it is certain that the record is not merely missing
	if hasJustJoined && !isExcludedOrReplaced {
		candidate.progress = progress{since: membership.Since}
		candidate.newZone = membership.Recently(candidate.viewZone) // the message that explains the longer delay
		candidate.deleteAt = membership.Since.Add(settlingTime + wait)
	}
	candidate.deleteAt = later(candidate.deleteAt, candidate.finding.AwaitedUntil)
	if candidate.finding.IsObjectDeleted && r.young.has(candidate.Key, candidate.since) {
		candidate.crowdedUntil = candidate.since.Add(r.KeepAddresses)
	}
}
