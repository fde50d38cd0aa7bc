package controller

import (
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// If only one of two primaries has an RRset, another program has either added it there, or deleted it on the other one. A move must
// distinguish these, so the controller remembers the RRsets that it has seen on both.

// sharedSets are the RRsets of other programs that two primaries had with the same values. It is immutable.
type sharedSets struct {
	sets   map[backend.Key]*backend.RRset
	epochs [2]epoch // the epochs of both primaries at that time
}

// epoch changes whenever a primary may have lost RRsets, or may be another machine. A missing RRset then proves no deletion.
type epoch struct {
	conn                 *connection
	recoveredAt, resetAt time.Time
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
		if p.lost || p.filled || !p.serves() {
			p.resetAt = r.now
		}
	}
	note := func(s *zoneServer, live []backend.RRset) {
		s.shared = maps.Clone(s.shared) // the stored state of the last reconciliation has the same map
		maps.DeleteFunc(s.shared, func(name types.NamespacedName, _ sharedSets) bool { return r.state.servers[name] == nil })
		for _, p := range primaries {
			if p.name != s.name && live != nil && p.live != nil {
				s.updateShared(p, foreignSets(live, plan.ours), foreignSets(p.live, plan.ours))
			}
		}
	}
	for _, p := range primaries {
		note(&p.zoneServer, p.live)
	}
	for _, l := range leaving {
		note(&l.zoneServer, l.beforeFill)
	}
}

// nextShared returns the RRsets that two servers have, and the formerly shared ones that one has deleted and the other has not changed.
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
