package deletion

import (
	"fmt"
	"time"

	"github.com/spokedns/spokedns/webhook/internal/zones"
	"github.com/spokedns/spokedns/webhook/policy"
)

// review is one run that decides whether some records, the candidates, may be deleted. Its creator holds Tracker.mu.
type review struct {
	*Tracker
	Input
	complete bool // the candidates are all records that are not requested, and not only the records that an Apply deletes
}

func (r *review) verdict(d *candidate) Verdict { return d.verdict(d.Key, r.Now) }

// decide sets the cause, the delay and the effect of the limit for each candidate, and stores them.
func (r *review) decide(candidates []*candidate) (refusals []Refusal) {
	byZone, objects := map[zones.ViewZone][]*candidate{}, r.Policy.InParts(r.Facts)
	for _, d := range candidates {
		r.setCauseAndDelay(d, objects)
		byZone[d.viewZone] = append(byZone[d.viewZone], d)
	}
	for zone, some := range byZone {
		r.applyLimit(some, zone)
		if refusal, found := r.refusalIn(zone, some); found {
			refusals = append(refusals, refusal)
		}
	}
	if r.complete {
		clear(r.pending)
		clear(r.limitMessages)
		r.nextDue = time.Time{}
	}
	for _, d := range candidates {
		r.pending[d.Key] = d.pendingDeletion
		if r.verdict(d).Action == Wait && (r.nextDue.IsZero() || d.deleteAt.Before(r.nextDue)) {
			r.nextDue = d.deleteAt
		}
	}
	for _, refusal := range refusals {
		r.limitMessages[zoneKey{refusal.View, refusal.Zone}] = refusal.Message
	}
	r.updateBlocked(candidates)
	return refusals
}

func (r *review) setCauseAndDelay(d *candidate, objects policy.Parts) {
	for _, set := range d.rrsets {
		d.types = append(d.types, set.Type)
	}
	d.since, d.requestedAt = r.Now, time.Unix(0, r.states.get(d.Key).began)
	d.cause, d.reason, d.requestedBy = d.findCause(r.Facts.Claims, r.Policy, objects)
	if d.cause == FilteredOut && r.Facts.Interrupted != "" { // the object may have lost its address since
		d.cause, d.reason = ObjectUnreadable, fmt.Sprintf("cannot check whether %s still requests it: %s", d.requestedBy, r.Facts.Interrupted)
	}
	before, known := r.pending[d.Key]
	if known && before.cause == d.cause {
		d.since, d.blockedShare, d.announced = before.since, before.blockedShare, before.announced
	}
	d.restoredShare = before.restoredShare
	if !known && r.recentlyRead(zoneKey{d.View, d.viewZone.Zone}) {
		d.restoredShare = r.shareBeforeRestart(d)
	}
	if zone := r.Zoning.Of[d.viewZone]; r.Now.Sub(zone.Since) < zones.Settled {
		d.cause, d.since, d.blockedShare, d.reason = ZoneJustAdded, zone.Since, 0, zone.Recently(d.viewZone)
	}
	if d.blockedShare == 0 && d.cause.isLimited() {
		d.blockedShare = d.restoredShare
	}
	if wait, expires := r.delay(d.cause); expires {
		d.deleteAt = d.since.Add(wait)
	}
}
