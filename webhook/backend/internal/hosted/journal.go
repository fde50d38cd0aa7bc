package hosted

import (
	"cmp"
	"maps"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/internal/batchwrite"
)

// moment is a value of a logical clock, because two events can have the same time.
type moment int64

// fact is what a read or write has shown about some keys of a name.
type fact[R any] struct {
	at      moment // the start of a read, or the end of a write: a read never replaces a write that it may have missed
	covers  func(backend.Key) bool
	records []batchwrite.Record[R] // those of the covered keys that exist
}

// journal is a listing with the results of later reads and writes. The zero value is empty. It is not safe for concurrent use.
type journal[R any] struct {
	content   *batchwrite.Content[R] // nil before the first listing
	listedAt  moment                 // the start of that listing
	facts     map[string][]fact[R]   // by name, oldest first; a listing in progress may lack them
	unapplied []string               // names with facts that content lacks
	doubts    map[backend.Key]moment // keys that a failed write may have changed, with the moment of the failure
}

// current returns the listing with all facts, or nil.
func (j *journal[R]) current() *batchwrite.Content[R] {
	if j.content == nil || len(j.unapplied) == 0 {
		return j.content
	}
	names := make(map[string][]batchwrite.Record[R], len(j.unapplied))
	for _, name := range j.unapplied {
		records := slices.Clone(j.content.Names[name])
		for _, f := range j.facts[name] {
			records = slices.DeleteFunc(records, func(r batchwrite.Record[R]) bool { return f.covers(r.Key) })
			records = append(records, f.records...)
		}
		names[name] = records
	}
	j.content = j.content.With(names)
	j.unapplied = nil
	return j.content
}

// learn adds a fact about a name.
func (j *journal[R]) learn(name string, f fact[R]) {
	if f.at < j.listedAt {
		return
	}
	if j.facts == nil {
		j.facts = map[string][]fact[R]{}
	}
	i, _ := slices.BinarySearchFunc(j.facts[name], f.at, func(f fact[R], at moment) int { return cmp.Compare(f.at, at) })
	j.facts[name] = slices.Insert(j.facts[name], i, f)
	j.unapplied = append(j.unapplied, name)
}

// doubt notes that a key may have changed.
func (j *journal[R]) doubt(key backend.Key, at moment) {
	if j.doubts == nil {
		j.doubts = map[backend.Key]moment{}
	}
	j.doubts[key] = at
}

// doubted returns the keys that may have changed since they were last read or written.
func (j *journal[R]) doubted() []backend.Key {
	maps.DeleteFunc(j.doubts, func(key backend.Key, at moment) bool {
		resolvesDoubt := func(f fact[R]) bool { return f.at > at && f.covers(key) }
		return at < j.listedAt || slices.ContainsFunc(j.facts[key.Name], resolvesDoubt)
	})
	return slices.Collect(maps.Keys(j.doubts))
}

// replace stores a newer listing, and keeps the facts that it may lack.
func (j *journal[R]) replace(listed *batchwrite.Content[R], began moment) {
	last := j.current()
	for name, facts := range j.facts {
		j.facts[name] = slices.DeleteFunc(facts, func(f fact[R]) bool { return f.at < began })
	}
	maps.DeleteFunc(j.facts, func(_ string, facts []fact[R]) bool { return len(facts) == 0 })
	j.content = listed
	j.listedAt = began
	j.unapplied = slices.Collect(maps.Keys(j.facts))
	withFacts := j.current()
	j.content = withFacts.WithSetsOf(last)
}
