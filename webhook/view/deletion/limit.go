package deletion

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy/retention"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Limit is how many records can be deleted at once.
type Limit struct {
	Share  float64 // the largest fraction of the existing records
	Always int     // this many deletions are always allowed
}

// isLimited reports whether a deletion counts towards the limit, and can be blocked by it.
func (d *pendingDeletion) isLimited() bool {
	delayEnds := !d.deleteAt.IsZero() // otherwise the record is kept anyway
	zoneHasJustJoined := d.newZone != ""
	return delayEnds && !d.isReplaced && !d.isIntended && !zoneHasJustJoined
}

// limitGroup identifies the deletions of a zone that count towards the limit together.
type limitGroup struct {
	owner      string
	incomplete bool // the cause is ObjectIncomplete, which is often temporary, so these records must not block other deletions
}

// applyLimit blocks deletions in a zone if they are more than rails.maxDeleteShare of the records with the same owner ID: external-dns also
// requests deletions if it has lost its permissions or its cluster. If the objects of a single namespace are gone, only that namespace is
// blocked. A blocked deletion stays blocked, because the number of deletions falls while objects are restored one by one.
func (r *review) applyLimit(candidates []*Candidate, content *zones.Content) {
	content = r.withoutHeldByEdit(content)
	candidates = r.withLosses(candidates, content.ViewZone)

	// What is blocked does not count against later changes. But objects disappear or fail one after the other, so all that have
	// done so until shortly after a block are also judged together. An exclusion is never part of such an event, so that a name can always
	// be made internal.
	isNew := func(d *Candidate) bool { return d.blockedShare == 0 }
	endOfEvent := lastBlockAmong(candidates).Add(eventDuration)
	isOfLastEvent := func(d *Candidate) bool { return !d.finding.MustGo() && d.since.Before(endOfEvent) }
	for _, counts := range []func(*Candidate) bool{isNew, isOfLastEvent} {
		groups, settled := r.groupLimited(candidates, counts)
		for group, members := range groups {
			r.limitDeletionsOf(group, members, settled[group.owner], content)
		}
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

// withoutHeldByEdit returns a zone without the names that a suspicious edit holds. If they counted as staying, their confirmation would
// make the waiting deletions exceed the limit, and a second confirmation would be needed.
func (r *review) withoutHeldByEdit(content *zones.Content) *zones.Content {
	if len(r.HeldByEdit) == 0 {
		return content
	}
	isHeld := func(set backend.RRset) bool {
		return r.HeldByEdit[Key{View: content.View.Name, Name: set.Name}] && r.requests(GroupOf(content.View, set.Key))
	}
	return &zones.Content{ViewZone: content.ViewZone, RRsets: slices.DeleteFunc(slices.Clone(content.RRsets), isHeld)}
}

// lastBlockAmong returns when the limit last blocked a record that is not excluded, or the zero time.
func lastBlockAmong(candidates []*Candidate) (last time.Time) {
	for _, d := range candidates {
		last = later(last, d.limitedAt)
	}
	return last
}

// groupLimited returns the candidates that count towards the limit now, and by owner those that are settled: they are blocked and do not
// count, or their deletion is intended. A record that was just filtered out does not count yet, because another external-dns that shares
// the webhook may still request it. Neither does one that awaits a restore, because a block would outlast the restore.
func (r *review) groupLimited(
	candidates []*Candidate, counts func(*Candidate) bool,
) (groups map[limitGroup][]*Candidate, settled map[string][]*Candidate) {
	groups, settled = map[limitGroup][]*Candidate{}, map[string][]*Candidate{}
	for _, d := range candidates {
		switch {
		case d.isIntended, d.blockedShare > 0 && !counts(d):
			settled[d.owner] = append(settled[d.owner], d)
		case d.isLimited() && counts(d) && !r.verdict(d).wasJustFilteredOut() && !d.finding.AwaitsRestore():
			group := limitGroup{owner: d.owner, incomplete: d.finding.Cause == retention.ObjectIncomplete}
			groups[group] = append(groups[group], d)
		}
	}
	return groups, settled
}

// isFilteredOut reports whether the object of the record exists, but external-dns does not report it.
func (d *pendingDeletion) isFilteredOut() bool { return d.finding.Cause == retention.NotSelected }

// limitDeletionsOf blocks the deletions of one group that exceed the limit. It counts as if the settled records did not exist.
//
// The limit is stricter for records that are filtered out. Limit.Always does not apply to them, and they are all blocked as soon as any
// namespace is.
func (r *review) limitDeletionsOf(group limitGroup, members, settled []*Candidate, content *zones.Content) {
	deletions, filteredOut := countRRsets(members)
	if sumOf(deletions) <= r.Limit.Always && filteredOut == 0 {
		return
	}

	isRequested := func(set *backend.RRset) bool { return r.requests(GroupOf(content.View, set.Key)) }
	recordsByNamespace, total := r.Snapshot.OwnedBy(content, group.owner, isRequested)
	if recordsByNamespace == nil { // without ownership records, total only counts the requested records
		total += sumOf(deletions)
	} else {
		uncounted, _ := countRRsets(settled)
		for _, d := range members {
			if isDeleted := d.rrsets == nil; isDeleted { // the zone no longer has it
				uncounted[ownership.Namespace(d.object)] -= len(d.types)
			}
		}
		for namespace, n := range uncounted {
			recordsByNamespace[namespace] -= n
			total -= n
		}
	}
	blockedNamespaces := r.Limit.blocked(deletions, recordsByNamespace, total)

	tooManyFilteredOut := float64(filteredOut) > r.Limit.Share*float64(total)
	blocksFilteredOut := len(blockedNamespaces) > 0 || tooManyFilteredOut

	spared := r.Limit.sparedAmong(members)
	for _, d := range members {
		limitedAt := r.Now
		if d.finding.MustGo() {
			// A few exclusions count against other deletions, but are not blocked with them, so that a name can always be made internal.
			if spared[d.exclusion()] {
				continue
			}
			limitedAt = time.Time{}
		}
		if group.incomplete && r.verdict(d).IsDelayed() {
			continue // the delay still keeps the record, and its object may become complete again
		}
		isBlockedAsFilteredOut := blocksFilteredOut && d.isFilteredOut()
		if isBlockedAsFilteredOut || slices.Contains(blockedNamespaces, ownership.Namespace(d.object)) {
			d.blockBy(r.Limit.Share, r.Now, limitedAt)
		}
	}
}

// exclusion is what the records have in common that the same mistake, or the same user, has excluded.
type exclusion retention.Ground

// byAnnotation is the exclusion of the objects whose own annotation names other views.
const byAnnotation exclusion = 0

func (d *pendingDeletion) exclusion() exclusion {
	if d.finding.Drops.IsByAnnotation() {
		return byAnnotation
	}
	return exclusion(d.finding.Ground)
}

// sparedAmong returns the exclusions that are never blocked: the smallest ones, up to Always records together.
func (l Limit) sparedAmong(members []*Candidate) map[exclusion]bool {
	sizes := map[exclusion]int{}
	for _, d := range members {
		if d.finding.MustGo() {
			sizes[d.exclusion()] += len(d.types)
		}
	}
	bySize := func(a, b exclusion) int { return cmp.Or(sizes[a]-sizes[b], cmp.Compare(a, b)) }
	spared, total := map[exclusion]bool{}, 0
	for _, e := range slices.SortedFunc(maps.Keys(sizes), bySize) {
		total += sizes[e]
		spared[e] = total <= l.Always
	}
	return spared
}

// countRRsets returns how many RRsets the candidates have in each namespace, and how many of all these are filtered out.
func countRRsets(candidates []*Candidate) (byNamespace map[string]int, filteredOut int) {
	byNamespace = map[string]int{}
	for _, d := range candidates {
		byNamespace[ownership.Namespace(d.object)] += len(d.types)
		if d.isFilteredOut() {
			filteredOut += len(d.types)
		}
	}
	return byNamespace, filteredOut
}

// blocked returns the namespaces whose deletions are blocked, those with most deletions first. deletions and records are counts by
// namespace. total also counts the records of unknown namespaces.
//
// If the zone exceeds the limit, all namespaces are blocked, unless the excess is confined to some of them, and the others together stay
// within Share. Always does not apply to these others, because a source that has lost its permissions deletes a few records of every
// namespace.
func (l Limit) blocked(deletions, records map[string]int, total int) (blocked []string) {
	exceeds := func(deleted, existing int) bool {
		return deleted > l.Always && float64(deleted) > l.Share*float64(existing)
	}
	if !exceeds(sumOf(deletions), total) {
		return nil
	}

	all := slices.SortedFunc(maps.Keys(deletions), func(a, b string) int {
		return cmp.Or(cmp.Compare(deletions[b], deletions[a]), strings.Compare(a, b))
	})
	otherDeletions, otherRecords := sumOf(deletions), sumOf(records) // of the namespaces that are not blocked
	for _, namespace := range all {
		if exceeds(deletions[namespace], records[namespace]) {
			blocked = append(blocked, namespace)
			otherDeletions -= deletions[namespace]
			otherRecords -= records[namespace]
		}
	}
	othersExceedShare := float64(otherDeletions) > l.Share*float64(otherRecords)
	if len(blocked) == 0 || othersExceedShare {
		return all
	}
	return blocked
}

func sumOf(counts map[string]int) (sum int) {
	for _, n := range counts {
		sum += n
	}
	return sum
}
