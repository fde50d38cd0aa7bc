package controller

import (
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// When a zone moves from one primary to another, the RRsets of other programs (foreign RRsets) move with it. If only one of the two
// primaries has such an RRset, a program has either added it there, or deleted it on the other one. To distinguish these cases, the
// controller remembers the foreign RRsets that it has seen on both, and calls them shared.

// sharedSets are the RRsets of other programs that two primaries had with the same values. It is immutable.
type sharedSets struct {
	sets   map[backend.Key]*backend.RRset
	epochs [2]epoch // the epochs of both primaries at that time
}

// epoch changes whenever a primary may have lost RRsets, or may be another machine. A missing RRset then proves no deletion.
type epoch struct {
	conn        *connection
	recoveredAt time.Time
	resetAt     time.Time // when the zone was last created or found damaged on the primary
}

func (s *zoneServer) epoch() epoch { return epoch{s.conn, s.conn.recoveredAt(), s.resetAt} }

// sharedWith returns the RRsets that s and another primary both had in their current epochs.
func (s *zoneServer) sharedWith(p *primary) map[backend.Key]*backend.RRset {
	if known := s.shared[p.name]; known.epochs == [2]epoch{s.epoch(), p.epoch()} {
		return known.sets
	}
	return nil
}

// updateShared stores what s shares with another primary, given the current foreign RRsets of both.
func (s *zoneServer) updateShared(p *primary, here, there map[backend.Key]*backend.RRset) {
	next := map[types.NamespacedName]sharedSets{}
	maps.Copy(next, s.shared)
	sets := nextShared(s.sharedWith(p), here, there)
	next[p.name] = sharedSets{sets: sets, epochs: [2]epoch{s.epoch(), p.epoch()}}
	s.shared = next
}

// noteShared updates the shared RRsets of all primaries that were read.
func (r *reconciliation) noteShared(plan *plan, primaries []*primary, leaving []*leavingServer) {
	for _, p := range primaries {
		wasJustCreated := p.filled
		if mayHaveLostRRsets := p.lost || wasJustCreated || !p.serves(); mayHaveLostRRsets {
			p.resetAt = r.now // begins a new epoch
		}
	}
	for _, p := range primaries {
		r.noteSharedOfServer(&p.zoneServer, p.live, plan, primaries)
	}
	for _, l := range leaving {
		// beforeFill is what the server had before this reconciliation created the zone on other primaries.
		r.noteSharedOfServer(&l.zoneServer, l.beforeFill, plan, primaries)
	}
}

// noteSharedOfServer updates what s shares with each other primary. live is the zone's content on s, or nil if it was not read.
func (r *reconciliation) noteSharedOfServer(s *zoneServer, live []backend.RRset, plan *plan, primaries []*primary) {
	s.shared = maps.Clone(s.shared) // the stored state of the last reconciliation has the same map
	isFormerServer := func(name types.NamespacedName, _ sharedSets) bool { return r.state.servers[name] == nil }
	maps.DeleteFunc(s.shared, isFormerServer)
	for _, p := range primaries {
		bothWereRead := live != nil && p.live != nil
		if p.name != s.name && bothWereRead {
			s.updateShared(p, foreignSets(live, plan.ours), foreignSets(p.live, plan.ours))
		}
	}
}

// nextShared returns the RRsets that two servers have, and the formerly shared ones that one has deleted and the other has not changed.
// If the latter were forgotten, they would look like additions on the server that still has them.
func nextShared(before, a, b map[backend.Key]*backend.RRset) map[backend.Key]*backend.RRset {
	next := map[backend.Key]*backend.RRset{}
	for key, set := range a {
		if sameValues(set, b[key]) {
			next[key] = set
		}
	}
	for _, set := range slices.Concat(deletedOn(a, b, before), deletedOn(b, a, before)) {
		next[set.Key] = set
	}
	return next
}

// deletedOn returns the shared RRsets that one server no longer has, and that are unchanged on the other one.
func deletedOn(one, other, shared map[backend.Key]*backend.RRset) (sets []*backend.RRset) {
	for key, set := range shared {
		if one[key] == nil && sameValues(set, other[key]) {
			sets = append(sets, other[key])
		}
	}
	slices.SortFunc(sets, func(a, b *backend.RRset) int { return content.CompareKeys(a.Key, b.Key) })
	return sets
}
