// Package limit decides which deletions in a zone are so many that they look like a mistake: external-dns also requests deletions if it
// has lost its permissions or its cluster. It is pure. docs/design/records.md has the reasons.
package limit

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Gap is how long further losses are assumed to have the same reason as a deletion or a block.
const Gap = time.Minute

// Kind is why a record is to be deleted.
type Kind int8

// The kinds.
const (
	Gone       Kind = iota // no object requests it
	ShortLived             // it is young, and its object has been deleted
	Filtered               // its object exists, but external-dns does not report it
	Incomplete             // its object lacks an address. That is often temporary, so such records block no others
	Excluded               // the rules forbid it
)

// Deletion is a record that is not requested.
type Deletion struct {
	Key              backend.Key
	Owner, Namespace string
	RRsets           int
	Kind             Kind
	Exclusion        byte      // what the Excluded records have in common that the same mistake, or the same user, has excluded
	Since            time.Time // when it got its Kind

	IsYoung    bool // this cluster has created it within the last week
	IsRenamed  bool // its object has other hosts now. If it is young, as in a preview for each commit, it is only a loss for Gap
	IsLimited  bool // it is going to be deleted, unless it is blocked
	IsEarly    bool // it may still turn out to be requested, so it does not count yet
	IsDelayed  bool // its delay has not ended
	IsIntended bool // it counts as if it did not exist
	IsBlocked  bool
	LimitedAt  time.Time // see State.Blocked

	isLost bool // the zone no longer has it
}

// IsLoss reports whether a record still counts after its deletion, because a mistake can arrive object by object.
func (d *Deletion) IsLoss() bool { return d.IsLimited && d.Kind != Incomplete && d.Kind != ShortLived }

// Input describes a zone at one moment.
type Input struct {
	Limit
	Now         time.Time
	DeleteAfter time.Duration
	Unrequested []Deletion
	Deleted     []Deletion // since the last step
	IsRequested func(backend.Key) bool
	// Count returns how many RRsets an owner has in the zone, or how many of them are not young. Without ownership records, byNamespace is
	// nil, and total only counts the requested ones.
	Count func(owner string, onlyLasting bool) (byNamespace map[string]int, total int)
}

// State is what the limit knows about a zone. The zero value knows nothing.
type State struct {
	// Blocked has the deletions that the last step has blocked, and the caller keeps blocked. The time is that of the step if further
	// objects may follow, and otherwise zero.
	Blocked map[backend.Key]time.Time

	losses   map[backend.Key]Deletion // they count until the zone has lost nothing for Gap
	lastLoss time.Time
}

// Next returns the state after an input. No argument is changed.
func (s State) Next(in Input) State {
	s = s.withLosses(in)
	byOwner, lastBlock := map[string][]Deletion{}, time.Time{}
	for _, d := range slices.AppendSeq(slices.Clip(in.Unrequested), maps.Values(s.losses)) {
		byOwner[d.Owner] = append(byOwner[d.Owner], d)
		if d.LimitedAt.After(lastBlock) && d.Kind != ShortLived {
			lastBlock = d.LimitedAt
		}
	}

	// What is blocked does not count against later changes. But objects disappear or fail one after the other, so all that have done so
	// until shortly after a block are also judged together. An exclusion is never part of such an event, so that a name can always be made
	// internal.
	isNew := func(d *Deletion) bool { return !d.IsBlocked }
	isOfLastEvent := func(d *Deletion) bool { return d.Kind != Excluded && d.Since.Before(lastBlock.Add(Gap)) }
	s.Blocked = map[backend.Key]time.Time{}
	for owner, all := range byOwner {
		z := zone{Input: in, owner: owner, all: all, blocked: s.Blocked}
		isAmongMany := z.limitShortLived()
		for _, counts := range []func(*Deletion) bool{isNew, isOfLastEvent} {
			for _, onlyLasting := range []bool{false, true} {
				z.limit(z.group(counts, false, onlyLasting), isAmongMany)
				z.limit(z.group(counts, true, onlyLasting), false)
			}
		}
	}
	return s
}

func (s State) withLosses(in Input) State {
	losses := map[backend.Key]Deletion{}
	if in.Now.Sub(s.lastLoss) < Gap {
		for _, d := range slices.AppendSeq(slices.Clip(in.Deleted), maps.Values(s.losses)) {
			hasExpired := d.IsYoung && d.IsRenamed && in.Now.Sub(d.Since) >= Gap
			if d.isLost = true; d.IsLoss() && !hasExpired && !in.IsRequested(d.Key) {
				losses[d.Key] = d
			}
		}
	}
	for _, d := range in.Unrequested {
		delete(losses, d.Key)
		if d.IsLoss() && d.Since.After(s.lastLoss) {
			s.lastLoss = d.Since
		}
	}
	s.losses = losses
	return s
}

// zone has the deletions of one owner ID in one step.
type zone struct {
	Input
	owner   string
	all     []Deletion
	blocked map[backend.Key]time.Time
}

// group are the deletions that count together.
type group struct {
	members     []*Deletion
	absent      []*Deletion // they count as if the zone did not have them
	onlyLasting bool        // so do all young records
}

func (z *zone) group(counts func(*Deletion) bool, isIncomplete, onlyLasting bool) group {
	g := group{onlyLasting: onlyLasting}
	for i := range z.all {
		switch d := &z.all[i]; {
		case onlyLasting && d.IsYoung:
		case d.IsIntended, d.Kind == ShortLived, d.IsBlocked && !counts(d):
			g.absent = append(g.absent, d)
		case d.IsLimited && !d.IsEarly && counts(d) && (d.Kind == Incomplete) == isIncomplete:
			g.members = append(g.members, d)
		}
	}
	return g
}

// limitShortLived blocks the short-lived records that wait for DeleteAfter, if they exceed the limit together with the other deletions of
// that moment. It reports whether they do.
func (z *zone) limitShortLived() (areTooMany bool) {
	var g group
	for i := range z.all {
		d := &z.all[i]
		switch waited := z.Now.Sub(d.Since); {
		case d.IsIntended, d.Kind == ShortLived && waited > z.DeleteAfter, d.IsBlocked && waited > max(Gap, z.DeleteAfter):
			g.absent = append(g.absent, d)
		case d.IsLimited && !d.IsEarly && d.Kind != Incomplete:
			g.members = append(g.members, d)
		}
	}
	isShortLived := func(d *Deletion) bool { return d.Kind == ShortLived }
	if !slices.ContainsFunc(g.members, isShortLived) {
		return false
	}
	namespaces, _ := z.judge(g, z.Limit)
	for _, d := range g.members {
		if isShortLived(d) && namespaces[d.Namespace] {
			z.block(d, time.Time{})
		}
	}
	return len(namespaces) > 0
}

// limit blocks the members of a group that exceed the limit. Beside too many short-lived records, only their share counts.
func (z *zone) limit(g group, isAmongMany bool) {
	l := z.Limit
	if isAmongMany {
		l.Always = 0
	}
	namespaces, blocksFiltered := z.judge(g, l)
	spared := z.sparedAmong(g.members)
	for _, d := range g.members {
		switch {
		case !namespaces[d.Namespace] && (d.Kind != Filtered || !blocksFiltered):
		case d.Kind == Incomplete && d.IsDelayed: // its object may become complete again
		case d.Kind != Excluded:
			z.block(d, z.Now)
		case !spared[d.Exclusion]: // a few exclusions count, but are not blocked, so that a name can always be made internal
			z.block(d, time.Time{})
		}
	}
}

func (z *zone) block(d *Deletion, limitedAt time.Time) {
	if !d.IsBlocked && !d.isLost {
		z.blocked[d.Key] = limitedAt
	}
	d.IsBlocked = true
}

// judge returns the namespaces whose deletions in a group exceed a limit. It is stricter for records that are filtered out: Always does
// not apply to them, and they are all blocked as soon as any namespace is.
func (z *zone) judge(g group, l Limit) (namespaces map[string]bool, blocksFiltered bool) {
	deletions, filtered := map[string]int{}, 0
	for _, d := range g.members {
		deletions[d.Namespace] += d.RRsets
		if d.Kind == Filtered {
			filtered += d.RRsets
		}
	}
	if sumOf(deletions) <= l.Always && filtered == 0 {
		return nil, false
	}

	records, total := z.Count(z.owner, g.onlyLasting)
	if records == nil {
		total += sumOf(deletions)
	} else {
		records = maps.Clone(records)
		for _, d := range g.absent {
			if !d.isLost {
				records[d.Namespace], total = records[d.Namespace]-d.RRsets, total-d.RRsets
			}
		}
		for _, d := range g.members {
			if d.isLost {
				records[d.Namespace], total = records[d.Namespace]+d.RRsets, total+d.RRsets
			}
		}
	}
	namespaces = map[string]bool{}
	for _, namespace := range l.blocked(deletions, records, total) {
		namespaces[namespace] = true
	}
	return namespaces, len(namespaces) > 0 || float64(filtered) > l.Share*float64(total)
}

// sparedAmong returns the exclusions that are never blocked: the smallest ones, up to Always records together.
func (z *zone) sparedAmong(members []*Deletion) map[byte]bool {
	sizes := map[byte]int{}
	for _, d := range members {
		if d.Kind == Excluded {
			sizes[d.Exclusion] += d.RRsets
		}
	}
	bySize := func(a, b byte) int { return cmp.Or(sizes[a]-sizes[b], cmp.Compare(a, b)) }
	spared, total := map[byte]bool{}, 0
	for _, e := range slices.SortedFunc(maps.Keys(sizes), bySize) {
		total += sizes[e]
		spared[e] = total <= z.Always
	}
	return spared
}
