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
		r.setDelay(d)
		byZone[d.viewZone] = append(byZone[d.viewZone], d)
	}
	for zone, inZone := range byZone {
		r.markReverted(inZone, zone)
		r.applyLimit(inZone, zone)
		if refusal, found := r.refusalIn(zone, inZone); found {
			refusals = append(refusals, refusal)
		}
	}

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
	return refusals
}

// store remembers a candidate for the next review, and when that review is due.
func (r *review) store(d *Candidate) {
	r.pending[d.Key] = d.pendingDeletion
	isEarliest := r.nextDue.IsZero() || d.deleteAt.Before(r.nextDue)
	if r.verdict(d).Action == Wait && isEarliest {
		r.nextDue = d.deleteAt
	}
}

func (r *review) setDelay(d *Candidate) {
	before, known := r.pending[d.Key]
	d.progress = progress{since: r.Now}
	hasNoObject := !before.finding.HasObject() && !d.finding.HasObject()
	switch {
	case known && before.finding.Cause == d.finding.Cause && before.newZone == "":
		d.progress = before.progress
	case known && hasNoObject: // the objects may be restored one by one, after their CRD
		d.blockedShare = before.blockedShare
	}
	if !r.complete { // the candidates are the deletions of an Apply
		d.attempted = true
	}
	d.restoredShare = before.restoredShare
	if !known && r.isNewlyReadable(zoneKey{d.View, d.viewZone.Zone}) {
		d.restoredShare = r.shareBeforeRestart(d)
	}

	wait, expires := r.delay(d.finding.Cause)
	if expires {
		d.deleteAt = d.since.Add(wait)
	}
	// The names of a zone that has just joined can be missing from a request. That is no reason to doubt an exclusion or a replacement.
	zone := r.Zoning.Of[d.viewZone]
	if expires && r.Now.Sub(zone.Since) < zones.Settled && !d.finding.MustGo() {
		d.progress = progress{since: zone.Since}
		d.newZone = zone.Recently(d.viewZone)
		d.deleteAt = zone.Since.Add(zones.Settled + wait)
	}

	if d.blockedShare == 0 && d.isLimited() {
		d.blockedShare = d.restoredShare
	}
}
