package controller

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// Programs such as a DHCP server write to only one primary. If two primaries differ in such a foreign RRset, it may have been changed on
// either. So the controller remembers the foreign RRsets that it has seen on both, and calls them shared. The primary that still has the
// shared version, or still lacks the RRset, then gets the update from the other one.

// sharedSets are the RRsets of other programs that two primaries had with the same values. It is immutable.
type sharedSets struct {
	sets map[backend.Key]*backend.RRset
	// unexplained are the versions of both primaries where they differ, and it is unknown which is newer. It is nil before a comparison.
	unexplained map[backend.Key][2]*backend.RRset
	// deleted are the shared versions that the first primary has lost during its epoch, and that the second one still has.
	deleted map[backend.Key]*backend.RRset
	epochs  [2]epoch // the epochs of both primaries at that time
}

// epoch changes whenever a primary may have lost RRsets, or may be another machine. A missing RRset then proves no deletion.
type epoch struct {
	conn        *connection
	recoveredAt time.Time
	resetAt     time.Time // when the zone was last created or found damaged on the primary
	restores    int
}

func (s *zoneServer) epoch() epoch { return epoch{s.conn, s.conn.recoveredAt(), s.resetAt, s.restores} }

// epochWhenRead differs from epoch if the server has restarted during this reconciliation.
func (s *zoneServer) epochWhenRead() epoch {
	return epoch{s.conn, s.recoveredAt, s.resetAt, s.restores}
}

// hasRunWithoutRestart reports whether the server has run since the start of the epoch in which it was read.
func (s *zoneServer) hasRunWithoutRestart(ctx context.Context) bool {
	_, err := s.soa(ctx) // only the connection for queries shows a restart, and the transfer may have come before the next poll
	return err == nil && !s.conn.mayHaveRestarted() && s.epoch() == s.epochWhenRead()
}

// sharedWith returns what s and another primary both had in their current epochs.
func (s *zoneServer) sharedWith(p *primary) sharedSets {
	if known := s.shared[p.name]; known.epochs == [2]epoch{s.epoch(), p.epoch()} {
		return known
	}
	return sharedSets{}
}

// updateShared stores what s shares with another primary, given the current foreign RRsets of both.
func (s *zoneServer) updateShared(p *primary, here, there map[backend.Key]*backend.RRset) {
	next := s.sharedWith(p).next(here, there)
	if before := s.shared[p.name]; before.epochs[0] == s.epoch() { // an outage of p does not put a deletion on s in doubt
		next.deleted = before.deletedOn(here, there)
	}
	next.epochs = [2]epoch{s.epochWhenRead(), p.epochWhenRead()}
	all := map[types.NamespacedName]sharedSets{} // the stored state of the last reconciliation keeps the former map
	maps.Copy(all, s.shared)
	all[p.name] = next
	s.shared = all
}

// noteShared updates the shared RRsets of all primaries that were read.
func (f *foreignRecords) noteShared(plan *plan, primaries []*primary, leaving []*leavingServer) {
	for _, p := range primaries {
		p.noteLoad(p.live, plan)
		wasJustCreated := p.filled
		if mayHaveLostRRsets := p.lost || wasJustCreated || !p.serves(); mayHaveLostRRsets {
			p.resetAt = f.now // begins a new epoch
		}
	}
	f.noteSharedOfPrimaries(plan, primaries)
	for _, l := range leaving {
		if l.beforeFill != nil { // what the server had before this reconciliation created the zone on other primaries
			l.noteLoad(l.beforeFill, plan)
			f.noteSharedOfServer(&l.zoneServer, foreignSets(l.beforeFill, plan.ours), foreignOfEach(primaries, plan))
		}
	}
}

// noteSharedOfPrimaries updates what the selected primaries share, including the updates that they have accepted from us.
func (f *foreignRecords) noteSharedOfPrimaries(plan *plan, primaries []*primary) {
	if len(primaries) < 2 {
		return
	}
	foreign := foreignOfEach(primaries, plan)
	for p, sets := range foreign {
		f.noteSharedOfServer(&p.zoneServer, sets, foreign)
	}
}

// noteSharedOfServer updates what s shares with each other primary. foreign are the foreign RRsets of s.
func (f *foreignRecords) noteSharedOfServer(s *zoneServer, foreign map[backend.Key]*backend.RRset, primaries foreignByPrimary) {
	s.shared = maps.Clone(s.shared) // the stored state of the last reconciliation has the same map
	isFormerServer := func(name types.NamespacedName, _ sharedSets) bool { return f.state.servers[name] == nil }
	maps.DeleteFunc(s.shared, isFormerServer)
	for p, ofPrimary := range primaries {
		if p.name != s.name {
			s.updateShared(p, foreign, ofPrimary)
		}
	}
}

// foreignByPrimary has the foreign RRsets of each primary that was read.
type foreignByPrimary map[*primary]map[backend.Key]*backend.RRset

func foreignOfEach(primaries []*primary, plan *plan) foreignByPrimary {
	all := foreignByPrimary{}
	for _, p := range primaries {
		if p.live != nil {
			all[p] = p.foreign(plan)
		}
	}
	return all
}

// foreign returns the foreign RRsets of a primary, with those changes of toRestore that it has accepted.
func (p *primary) foreign(plan *plan) map[backend.Key]*backend.RRset {
	sets := foreignSets(p.live, plan.ours)
	for _, c := range p.toRestore {
		switch {
		case !p.restored || p.failed[c.Key()] != nil:
		case c.New == nil:
			delete(sets, c.Key())
		default:
			sets[c.Key()] = c.New
		}
	}
	return sets
}

// planUpdates adds to toRestore of each primary the updates that other programs have made on another one.
func (f *foreignRecords) planUpdates(ctx context.Context, plan *plan, primaries []*primary) {
	complete := slices.DeleteFunc(completePrimaries(primaries), func(p *primary) bool { return p.err != nil })
	if len(complete) < 2 {
		return
	}
	foreign := foreignOfEach(complete, plan)
	hasOriginal := func(key backend.Key) bool { return f.state.owners.hasOriginal(key, foreign) }
	for _, source := range complete {
		for _, p := range complete {
			if p == source {
				continue
			}
			shared := source.sharedWith(p)
			updates := shared.updates(foreign[source], foreign[p])
			if source.cause == causeUpdates {
				updates = append(updates, shared.obsoleteCopies(hasOriginal)...)
			}
			updates = withoutRepeats(p.toRestore, updates)
			if len(updates) > 0 && source.hasRunWithoutRestart(ctx) { // otherwise it may have been restored from a backup
				p.toRestore = append(p.toRestore, source.verbatimChanges(ctx, updates)...)
			}
		}
	}
}

// withoutRepeats returns the first of the changes for each RRset that has no planned change.
func withoutRepeats(planned, changes []backend.Change) (rest []backend.Change) {
	hasChange := map[backend.Key]bool{}
	for _, c := range planned {
		hasChange[c.Key()] = true
	}
	for _, c := range changes {
		if !hasChange[c.Key()] {
			hasChange[c.Key()] = true
			rest = append(rest, c)
		}
	}
	return rest
}

// verbatimChanges returns changes whose new RRsets are exactly those of the primary. After an error, the next reconciliation tries again.
func (p *primary) verbatimChanges(ctx context.Context, changes []backend.Change) []backend.Change {
	ctx, cancel := p.withCallTimeout(ctx)
	defer cancel()
	exact := p.verbatim(ctx, p.live)
	if exact.err != nil {
		return nil
	}
	sets := allSets(exact.live)
	for i, c := range changes {
		if c.New != nil {
			changes[i].New = cmp.Or(sets[c.Key()], c.New)
		}
	}
	return content.Units(changes)
}

// next returns what two servers share, given their current foreign RRsets. A shared version is remembered as long as one of them has it.
func (before sharedSets) next(a, b map[backend.Key]*backend.RRset) sharedSets {
	next := sharedSets{sets: map[backend.Key]*backend.RRset{}, unexplained: map[backend.Key][2]*backend.RRset{}}
	for _, server := range []map[backend.Key]*backend.RRset{a, b} {
		for key := range server {
			switch shared, isKnown := before.sharedVersion(key, a, b); {
			case !isKnown:
				next.unexplained[key] = [2]*backend.RRset{a[key], b[key]}
			case shared != nil:
				next.sets[key] = shared
			}
		}
	}
	return next
}

// sharedVersion returns the version of an RRset that both servers have, or that only one of them has replaced. That can be nil.
func (before sharedSets) sharedVersion(key backend.Key, a, b map[backend.Key]*backend.RRset) (_ *backend.RRset, isKnown bool) {
	seen, hasDiffered := before.unexplained[key]
	hasChangedOnA, hasChangedOnB := !isSameVersion(seen[0], a[key]), !isSameVersion(seen[1], b[key])
	switch {
	case sameValues(a[key], b[key]):
		return a[key], true
	case before.isUnchanged(key, a) || before.isUnchanged(key, b):
		return before.sets[key], true
	case !hasDiffered || hasChangedOnA == hasChangedOnB:
		return nil, false
	// A further update shows which version is newer. A deletion does not, because users delete the version that they do not want.
	case hasChangedOnA:
		return b[key], a[key] != nil
	}
	return a[key], b[key] != nil
}

func isSameVersion(a, b *backend.RRset) bool { return (a == nil && b == nil) || sameValues(a, b) }

// isUnchanged reports whether a server has the shared version of an RRset, or lacks one that both servers have lacked.
func (before sharedSets) isUnchanged(key backend.Key, server map[backend.Key]*backend.RRset) bool {
	_, isUnexplained := before.unexplained[key]
	return before.unexplained != nil && !isUnexplained && isSameVersion(before.sets[key], server[key])
}

// updates returns the changes that repeat on target what has only changed on source. An RRset is only deleted if a new one displaces
// it: source may have been restored from a backup with a higher serial, and target may then have the only original.
func (before sharedSets) updates(source, target map[backend.Key]*backend.RRset) (changes []backend.Change) {
	newTypes := map[string][]string{} // by name
	for _, key := range differences([]map[backend.Key]*backend.RRset{source, target}) {
		if before.isUnchanged(key, target) && !sameValues(source[key], target[key]) {
			changes = append(changes, backend.Change{Old: target[key], New: source[key]})
			if target[key] == nil {
				newTypes[key.Name] = append(newTypes[key.Name], key.Type)
			}
		}
	}
	return slices.DeleteFunc(changes, func(c backend.Change) bool {
		displacesIt := func(newType string) bool { return content.Displaces(newType, c.Key().Type) }
		return c.New == nil && !slices.ContainsFunc(newTypes[c.Key().Name], displacesIt)
	})
}

// deletedOn returns the RRsets that source has shared with target, and that only target still has.
func (before sharedSets) deletedOn(source, target map[backend.Key]*backend.RRset) map[backend.Key]*backend.RRset {
	deleted := map[backend.Key]*backend.RRset{}
	for key, set := range target {
		if source[key] == nil && sameValues(set, cmp.Or(before.sets[key], before.deleted[key])) {
			deleted[key] = set
		}
	}
	return deleted
}

// obsoleteCopies returns the deletions of the copies on the second primary whose original was deleted on the first one.
func (before sharedSets) obsoleteCopies(hasOriginal func(backend.Key) bool) (changes []backend.Change) {
	for _, key := range slices.SortedFunc(maps.Keys(before.deleted), content.CompareKeys) {
		if !hasOriginal(key) {
			changes = append(changes, backend.Change{Old: before.deleted[key]})
		}
	}
	return changes
}
