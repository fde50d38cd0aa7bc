package deletion

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/view/zones"
)

// eventDuration is how long further losses are assumed to have the same reason as a deletion or a block.
const eventDuration = time.Minute

// losses are the deleted records of a zone that still count towards the limit, because a mistake can arrive object by object. They count
// until the zone has lost nothing for eventDuration.
//
// In a busy zone, that may never happen. So each new record makes up for one loss that is older than eventDuration.
type losses struct {
	deleted map[Key]*Candidate
	lastAt  time.Time // when a record that counts was last found to be unrequested
	gains   int       // the new records that have not made up for a loss yet
}

// lossesIn returns the losses of a zone, and creates them if necessary. The caller must hold mu.
func (t *Tracker) lossesIn(zone zones.ViewZone) *losses {
	key := zoneKey{zone.View.Name, zone.Zone}
	if t.losses[key] == nil {
		t.losses[key] = &losses{deleted: map[Key]*Candidate{}}
	}
	return t.losses[key]
}

// forgetLosses removes the losses that no longer count. The caller must hold mu.
func (t *Tracker) forgetLosses(now time.Time) {
	maps.DeleteFunc(t.losses, func(_ zoneKey, l *losses) bool { return now.Sub(l.lastAt) >= eventDuration })
	for _, l := range t.losses {
		maps.DeleteFunc(l.deleted, func(key Key, _ *Candidate) bool { return t.requests(key) })
		if l.gains == 0 {
			continue
		}
		byAge := func(a, b *Candidate) int { return cmp.Or(a.since.Compare(b.since), cmp.Compare(a.Name, b.Name)) }
		for _, d := range slices.SortedFunc(maps.Values(l.deleted), byAge) {
			if l.gains > 0 && now.Sub(d.since) >= eventDuration {
				l.gains -= len(d.types)
				delete(l.deleted, d.Key)
			}
		}
	}
}

// noteLoss stores the deletion of a record. The caller must hold mu.
func (t *Tracker) noteLoss(zone zones.ViewZone, key Key) {
	if d := t.pending[key]; d.isLoss {
		t.lossesIn(zone).deleted[key] = &Candidate{Key: key, viewZone: zone, pendingDeletion: d}
	}
}

// noteGain stores the creation of a record. The caller must hold mu.
func (t *Tracker) noteGain(zone zones.ViewZone) {
	if l := t.losses[zoneKey{zone.View.Name, zone.Zone}]; l != nil {
		l.gains++
	}
}

// withLosses returns the candidates of a zone together with its losses, which they prolong.
func (r *review) withLosses(candidates []*Candidate, zone zones.ViewZone) []*Candidate {
	l := r.lossesIn(zone)
	for _, d := range candidates {
		delete(l.deleted, d.Key)
		if d.isLoss {
			l.lastAt = later(l.lastAt, d.since)
		}
	}
	candidates = slices.Clip(candidates)
	for _, d := range l.deleted {
		candidates = append(candidates, new(*d)) // a block must not change the original
	}
	return candidates
}
