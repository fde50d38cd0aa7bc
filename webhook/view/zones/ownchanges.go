package zones

import (
	"context"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Listing a zone again takes a time that grows with its size. So a change of a few names is added to the last listing instead.

const (
	// MaxOwnChanges is how many changes are added to a listing. With more, listing the zones is no slower.
	MaxOwnChanges = 2048
	// maxListingAge is how long a listing counts as recent. While external-dns runs, the zones are listed more often.
	maxListingAge = 30 * time.Second
)

// Change is a change that has been made to a zone.
type Change struct {
	ViewZone
	Key backend.Key
	New *backend.RRset // nil if it was deleted

	writes uint64 // Lister.writes after it
}

// ownChanges are the changes since the last listing.
type ownChanges struct {
	mu        sync.Mutex
	known     []Change // the oldest first
	unknownAt uint64   // Lister.writes after the last write whose result only a listing shows
}

// Writing marks all snapshots as outdated, now and again when done is called after the last write. done gets all changes that were made,
// or none if they are not exactly known.
func (z *Lister) Writing() (done func(made ...Change)) {
	z.writes.Add(1)
	z.running.Add(1)
	return func(made ...Change) {
		z.own.mu.Lock()
		defer z.own.mu.Unlock()
		writes := z.writes.Add(1)
		z.running.Add(-1)
		z.own.forgetListed(z.last.Load())
		if len(made) == 0 || len(z.own.known)+len(made) > MaxOwnChanges {
			z.own.unknownAt = writes
			return
		}
		for _, c := range made {
			c.writes = writes
			z.own.known = append(z.own.known, c)
		}
	}
}

func (o *ownChanges) forgetListed(last *Snapshot) {
	o.known = slices.DeleteFunc(o.known, func(c Change) bool { return last == nil || c.writes <= last.writes })
}

// Recent is like Current, but it only lists the zones if LastKnown lacks changes of the webhook, or is old.
func (z *Lister) Recent(ctx context.Context) (*Snapshot, error) {
	if s, isComplete := z.LastKnown(); isComplete && time.Since(s.ListedAt) < maxListingAge {
		return s, nil
	}
	return z.List(ctx, keepZones)
}

// LastKnown returns the last snapshot with the changes that the webhook has made since, or nil before the first one. These changes are only
// found by their names, and by Listed.
func (z *Lister) LastKnown() (_ *Snapshot, isComplete bool) {
	z.own.mu.Lock()
	defer z.own.mu.Unlock()
	last := z.last.Load()
	z.own.forgetListed(last)
	isComplete = last != nil && z.own.unknownAt <= last.writes
	if len(z.own.known) == 0 {
		return last, isComplete
	}
	s := *last
	s.Records = last.withChanges(z.own.known)
	if isComplete {
		s.WrittenUpTo = time.Now()
	}
	return &s, isComplete
}

// listedRRset is an RRset with its zone.
type listedRRset struct {
	content *Content
	set     *backend.RRset
}

// withChanges returns the records after some changes. They share the indexes of the listing.
func (s *Snapshot) withChanges(changes []Change) *Records {
	r := s.Records
	next := &Records{
		contents: r.contents, views: r.views, registry: r.registry, identity: r.identity,
		withOtherPrefix: r.withOtherPrefix, owners: r.owners, types: r.types, otherOwners: r.otherOwners, ownedNames: r.ownedNames,
		unchanged: r, changed: make(map[ViewRecord][]listedRRset, len(changes)),
	}
	for _, c := range changes {
		var sets []listedRRset
		for content, set := range next.RRsets(c.View, c.Key.Name) {
			if set.Key != c.Key {
				sets = append(sets, listedRRset{content, set})
			}
		}
		if content := s.ContentOf(c.ViewZone); c.New != nil && content != nil {
			sets = append(sets, listedRRset{content, c.New})
		}
		next.changed[c.View.Record(backend.Key{Name: c.Key.Name})] = sets
	}
	return next
}

// Listed yields the records of all zones, with the changes that LastKnown has added.
func (r *Records) Listed() iter.Seq2[*Content, *backend.RRset] {
	return func(yield func(*Content, *backend.RRset) bool) {
		for content, set := range r.each() {
			if _, hasChanged := r.changed[content.View.Record(backend.Key{Name: set.Name})]; !hasChanged && !yield(content, set) {
				return
			}
		}
		for _, sets := range r.changed {
			for _, listed := range sets {
				if !yield(listed.content, listed.set) {
					return
				}
			}
		}
	}
}
