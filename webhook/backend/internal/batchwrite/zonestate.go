package batchwrite

import (
	"maps"
	"reflect"
	"slices"
	"sync"

	"golang.org/x/sync/semaphore"

	"github.com/spokedns/spokedns/webhook/backend"
)

// Record is a record set as a service stores it. If Set and Foreign are both nil, the record set exists but has no values.
type Record[R any] struct {
	backend.Key
	Set     *backend.RRset // nil if it is not an RRset that backends manage
	Foreign error          // why the record set must not be changed, or nil
	Raw     R
}

// rrset returns Set, or nil if r is nil.
func (r *Record[R]) rrset() *backend.RRset {
	if r == nil {
		return nil
	}
	return r.Set
}

// isEmpty reports whether the record set has no values.
func (r *Record[R]) isEmpty() bool { return r.Set == nil && r.Foreign == nil }

// Content is a listing of a zone. It is immutable.
type Content[R any] struct {
	Sets  []backend.RRset        // what List returns
	Names map[string][]Record[R] // all records, by canonical name
	Count int                    // number of records in Names
}

// NewContent returns an empty Content with room for n records.
func NewContent[R any](n int) *Content[R] {
	return &Content[R]{Sets: make([]backend.RRset, 0, n), Names: make(map[string][]Record[R], n)}
}

// Add adds a record while the zone is being listed.
func (c *Content[R]) Add(r Record[R]) {
	c.Names[r.Name] = append(c.Names[r.Name], r)
	c.Count++
	if r.Set != nil {
		c.Sets = append(c.Sets, *r.Set)
	}
}

// Or returns last if it has the same records as c, otherwise c. Callers of List compare the slices to see whether the zone has changed.
func (c *Content[R]) Or(last *Content[R]) *Content[R] {
	if last != nil && maps.EqualFunc(c.Names, last.Names, func(a, b []Record[R]) bool { return reflect.DeepEqual(a, b) }) {
		return last
	}
	return c
}

// ZoneStates contains the state of each zone of a backend, from one Apply to the next. The zero value is ready to use.
type ZoneStates[R any] struct {
	mu    sync.Mutex
	zones map[string]*ZoneState[R]
}

// Of returns the state of a zone.
func (s *ZoneStates[R]) Of(zone string) *ZoneState[R] {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.zones == nil {
		s.zones = map[string]*ZoneState[R]{}
	}
	if s.zones[zone] == nil {
		s.zones[zone] = &ZoneState[R]{lock: semaphore.NewWeighted(1)}
	}
	return s.zones[zone]
}

// ZoneState is what is known about the records of a zone, from listings, reads and writes. Only one Apply uses it at a time.
type ZoneState[R any] struct {
	lock *semaphore.Weighted

	mu              sync.Mutex
	base            *Content[R]             // the listing with which the last Apply began
	listed          *Content[R]             // the newest listing: base, or one that was read later
	fresh           bool                    // listed was read during this Apply
	names           map[string]nameState[R] // names that were read or written after listed
	revision        int                     // number of reads and writes so far
	revisionAtStart int                     // value of revision when this Apply began
}

// nameState contains the records of a name. They are never changed in place.
type nameState[R any] struct {
	records []Record[R]
	learned int // value of ZoneState.revision when the records were read or written
}

// startApply begins an Apply with a listing. A new listing replaces all that is known. With the same listing as last time, the results of
// the reads and writes since then are kept, because they are newer.
//
// A new listing must not lack an earlier write.
func (s *ZoneState[R]) startApply(listed *Content[R]) {
	s.revisionAtStart = s.revision
	isFirstApply := s.names == nil
	if s.base != listed || isFirstApply {
		s.base = listed
		s.listed = listed
		s.names = map[string]nameState[R]{}
	}
	s.fresh = false
}

// at returns the records of a name, and whether they were read or written during this Apply.
func (s *ZoneState[R]) at(name string) (records []Record[R], fresh bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.atLocked(name)
}

func (s *ZoneState[R]) atLocked(name string) (records []Record[R], fresh bool) {
	if state, ok := s.names[name]; ok {
		return state.records, state.learned > s.revisionAtStart
	}
	return s.listed.Names[name], s.fresh
}

// replaceListing stores a new listing. It keeps the names that were read or written after the listing was requested.
func (s *ZoneState[R]) replaceListing(all *Content[R], revisionAtRequest int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.listed = all
	s.fresh = true
	maps.DeleteFunc(s.names, func(_ string, state nameState[R]) bool { return state.learned <= revisionAtRequest })
}

// learn stores the records that were just read at a name.
func (s *ZoneState[R]) learn(name string, records []Record[R]) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.learnLocked(name, records)
}

func (s *ZoneState[R]) learnLocked(name string, records []Record[R]) {
	s.revision++
	s.names[name] = nameState[R]{records, s.revision}
}

// size returns the number of records in the listing, and the number of reads and writes so far.
func (s *ZoneState[R]) size() (records, revision int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.listed != nil {
		records = s.listed.Count
	}
	return records, s.revision
}

// wrote stores the result of edits.
func (s *ZoneState[R]) wrote(edits []Edit[R]) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range edits {
		name := e.Key().Name
		records, _ := s.atLocked(name)
		s.learnLocked(name, applyEdit(records, e))
	}
}

// applyEdit returns the records of a name after an edit, in a new slice.
func applyEdit[R any](records []Record[R], e Edit[R]) []Record[R] {
	out := slices.DeleteFunc(slices.Clone(records), func(r Record[R]) bool { return r.Key == e.Key() })
	if e.After != nil {
		out = append(out, *e.After)
	}
	return out
}
