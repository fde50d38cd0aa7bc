package deletion

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/internal/decision/retention"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
	"github.com/spokedns/spokedns/webhook/ownership"
)

// Limit is how many records can be deleted at once.
type Limit struct {
	Share  float64 // the largest fraction of the existing records
	Always int     // this many deletions are always allowed
}

// isLimited reports whether a deletion counts towards the limit, and can be blocked by it.
func (d *pendingDeletion) isLimited() bool {
	return !d.deleteAt.IsZero() && !d.isReplaced && !d.isReverted && d.newZone == ""
}

// limitGroup identifies the deletions of a zone that count towards the limit together.
type limitGroup struct {
	owner      string
	incomplete bool // the cause is ObjectIncomplete, which is often temporary, so these records must not block other deletions
}

// applyLimit blocks deletions in a zone if they are more than rails.maxDeleteShare of the records with the same owner ID: external-dns also
// requests deletions if it has lost its permissions or its cluster. If the objects of a single namespace are gone, only that namespace is
// blocked. A blocked deletion stays blocked, because the number of deletions falls while objects are restored one by one.
func (r *review) applyLimit(candidates []*Candidate, zone zones.ViewZone) {
	limit := r.Limit
	groups := map[limitGroup][]*Candidate{}
	for _, d := range candidates {
		if max(d.blockedShare, d.restoredShare) < limit.Share {
			d.blockedShare, d.restoredShare = 0, 0 // the limit was raised to allow the deletion
		}
		otherMayRequest := d.finding.Cause == retention.NotSelected && r.verdict(d).IsDelayed() && r.verdict(d).IsRecent()
		if !otherMayRequest && d.isLimited() {
			key := limitGroup{owner: d.owner, incomplete: d.finding.Cause == retention.ObjectIncomplete}
			groups[key] = append(groups[key], d)
		}
	}

	content := r.Snapshot.At(zone, 0)
	if limit.Share >= 1 || content == nil {
		return
	}
	for key, grouped := range groups {
		r.limitDeletionsOf(key, grouped, content)
	}
}

// limitDeletionsOf blocks the deletions of one group that exceed the limit.
func (r *review) limitDeletionsOf(key limitGroup, grouped []*Candidate, content *zones.Content) {
	limit := r.Limit
	deletions := map[string]int{}
	filtered := 0
	for _, d := range grouped {
		deletions[ownership.Namespace(d.object)] += len(d.rrsets)
		if d.finding.Cause == retention.NotSelected {
			filtered += len(d.rrsets)
		}
	}
	if sumOf(deletions) <= limit.Always && filtered == 0 {
		return
	}

	existing, total := r.Snapshot.OwnedBy(content, key.owner, func(set *backend.RRset) bool {
		return r.requests(GroupOf(content.View, set.Key))
	})
	if existing == nil { // without ownership records, total only counts the requested records
		total += sumOf(deletions)
	}
	blocked := limit.blocked(deletions, existing, total)
	blockFiltered := len(blocked) > 0 || r.DanglingFilter != "" || float64(filtered) > limit.Share*float64(total)

	for _, d := range grouped {
		if key.incomplete && r.verdict(d).IsDelayed() {
			continue
		}
		isBlockedAsFiltered := d.finding.Cause == retention.NotSelected && blockFiltered
		if isBlockedAsFiltered || slices.Contains(blocked, ownership.Namespace(d.object)) {
			d.blockedShare = limit.Share
		}
	}
}

// blocked returns the namespaces whose deletions are blocked, those with most deletions first. deletions and records are counts by
// namespace. total also counts the records of unknown namespaces.
//
// If one namespace is blocked, the other namespaces can be blocked with any number of deletions, because a source that has lost its
// permissions deletes a few records of every namespace.
func (l Limit) blocked(deletions, records map[string]int, total int) (blocked []string) {
	exceeds := func(deleted, existing int) bool {
		return deleted > l.Always && float64(deleted) > l.Share*float64(existing)
	}
	otherDeletions, otherRecords := sumOf(deletions), sumOf(records)
	if !exceeds(otherDeletions, total) {
		return nil
	}

	all := slices.SortedFunc(maps.Keys(deletions), func(a, b string) int {
		return cmp.Or(cmp.Compare(deletions[b], deletions[a]), strings.Compare(a, b))
	})
	for _, namespace := range all {
		if exceeds(deletions[namespace], records[namespace]) {
			blocked = append(blocked, namespace)
			otherDeletions -= deletions[namespace]
			otherRecords -= records[namespace]
		}
	}
	isConfined := len(blocked) > 0 && len(blocked) < len(all)
	othersExceedShare := float64(otherDeletions) > l.Share*float64(otherRecords)
	if !isConfined || othersExceedShare {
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
