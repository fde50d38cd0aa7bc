package deletion

import (
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/limit"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// zoneLimit is the state of the limit in a zone, and the records that were deleted since its last step.
type zoneLimit struct {
	limit.State
	deleted []limit.Deletion
}

// applyLimit blocks the candidates of a zone that package limit finds too many.
func (r *review) applyLimit(candidates []*Candidate, content *zones.Content) {
	view, zone := content.View.Name, zoneKey{content.View.Name, content.Zone}
	in := limit.Input{
		Limit: r.Limit, Now: r.Now, DeleteAfter: r.DeleteAfter, Deleted: r.limits[zone].deleted, Count: r.counter(content),
		IsRequested: func(k backend.Key) bool { return r.requests(Key{view, k.Name, k.Type, k.SetID}) },
	}
	for _, d := range candidates {
		d.counted = r.describe(d)
		in.Unrequested = append(in.Unrequested, d.counted)
	}
	next := r.limits[zone].Next(in)
	r.limits[zone] = zoneLimit{State: next}
	for _, d := range candidates {
		if limitedAt, isBlocked := next.Blocked[d.counted.Key]; isBlocked {
			d.blockBy(r.Limit.Share, r.Now, limitedAt)
		}
	}
}

// describe returns a candidate as the limit sees it. A record that was just filtered out does not count yet, because another external-dns
// that shares the webhook may still request it. Neither does one that awaits a restore, because a block would outlast the restore.
func (r *review) describe(d *Candidate) limit.Deletion {
	v := r.verdict(d)
	out := limit.Deletion{
		Key: backend.Key{Name: d.Name, Type: d.Type, SetID: d.SetID}, Owner: d.owner, Namespace: ownership.Namespace(d.object),
		RRsets: len(d.types), Since: d.since, IsYoung: r.young.has(d.Key, d.since), IsLimited: d.isLimited(), IsDelayed: v.IsDelayed(),
		IsEarly: v.wasJustFilteredOut() || d.finding.AwaitsRestore(), IsIntended: d.isIntended,
		IsBlocked: d.blockedShare > 0, LimitedAt: d.limitedAt, IsRenamed: d.finding.IsRenamed,
	}
	switch f := &d.finding; {
	case f.MustGo() && f.Drops.IsByAnnotation(): // these form their own exclusion, so that a user's change passes beside a mistake
		out.Kind = limit.Excluded
	case f.MustGo():
		out.Kind, out.Exclusion = limit.Excluded, byte(f.Ground)
	case f.Cause == retention.ObjectIncomplete:
		out.Kind = limit.Incomplete
	case d.isFilteredOut():
		out.Kind = limit.Filtered
	case !d.crowdedUntil.IsZero():
		out.Kind = limit.ShortLived
	}
	return out
}

// counter returns limit.Input.Count for a zone. It omits the names that a suspicious edit holds. If they counted as staying, their
// confirmation would make the waiting deletions exceed the limit, and a second confirmation would be needed.
func (r *review) counter(content *zones.Content) func(string, bool) (map[string]int, int) {
	isRequested := func(set *backend.RRset) bool { return r.requests(GroupOf(content.View, set.Key)) }
	return func(owner string, onlyLasting bool) (map[string]int, int) {
		return r.Snapshot.OwnedBy(content, owner, isRequested, func(set *backend.RRset) bool {
			key := GroupOf(content.View, set.Key)
			isHeld := r.HeldByEdit[Key{View: key.View, Name: key.Name}] && isRequested(set)
			return !isHeld && (!onlyLasting || !r.young.has(key, r.Now))
		})
	}
}

// noteLoss stores the deletion of a record for the next step of the limit. The caller must hold mu.
func (t *Tracker) noteLoss(at zones.ViewZone, key Key) {
	if d, zone := t.pending[key].counted, (zoneKey{at.View.Name, at.Zone}); d.IsLoss() {
		t.limits[zone] = zoneLimit{t.limits[zone].State, append(t.limits[zone].deleted, d)}
	}
}

// DecidedUpTo returns a time, at most in.Now: for each record that was last requested before it, the last review shows whether its deletion
// is blocked. It is zero while a zone that has been read is unavailable.
func (t *Tracker) DecidedUpTo(in Input) time.Time {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for at, membership := range in.Snapshot.Zoning.Of {
		if membership.Waits != "" && t.readZones[zoneKey{at.View.Name, at.Zone}] {
			return time.Time{}
		}
	}
	upTo := in.Now.UnixNano()
	for key, d := range t.pending {
		if v := d.verdict(key, in.Now); v.Action == Wait && (v.wasJustFilteredOut() || d.newZone != "") { // the limit applies later
			upTo = min(upTo, t.states.get(key).began)
		}
	}
	return time.Unix(0, upTo)
}
