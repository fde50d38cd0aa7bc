package claim

import (
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// Index finds claims by host and by object. It is safe for concurrent use. Readers use snapshots, which are cheap and never change.
type Index struct {
	mu            sync.Mutex
	byRef         *table[Ref, *Claim]
	byHost        *table[string, []*Claim] // by exact name; the claims are sorted by Ref
	wildcards     *table[string, []*Claim] // by parent domain: the claims of "*.example.org" are at "example.org"
	wildcardCount int                      // the number of wildcards in all claims
	pending       *table[Ref, *Claim]
	watched       map[string]watchState // by kind; replaced for each change, because snapshots share the map
	cached        *snapshot             // the cached snapshot; nil after a write

	changes changes
	former  former
}

// watchState is the result of Facts.Watched for a kind.
type watchState struct {
	complete  bool
	reason    string
	lastKnown Facts // see LastKnown
}

// NewIndex returns an empty index, in which no kind is watched.
func NewIndex() *Index {
	return &Index{
		byRef:     newTable[Ref, *Claim](),
		byHost:    newTable[string, []*Claim](),
		wildcards: newTable[string, []*Claim](),
		pending:   newTable[Ref, *Claim](),
		former:    former{table: newTable[uint64, int64]()},
	}
}

// Put adds a claim, or replaces the claim of the same object. The caller must not modify the claim afterwards.
func (x *Index) Put(c *Claim) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.cached = nil
	old := x.byRef.get(c.Ref)
	if old != nil {
		x.unlink(old)
		x.former.record(old, c, time.Now())
	}
	x.changes.record(old, c)
	x.byRef.set(c.Ref, c)
	x.link(c)
}

// link adds a claim to the tables by host, and to the pending claims if it lacks an address.
func (x *Index) link(c *Claim) {
	if c.Pending || len(c.WithoutAddress) > 0 {
		x.pending.set(c.Ref, c)
	}
	for hostTable, key := range x.slots(c) {
		if hostTable == x.wildcards {
			x.wildcardCount++
		}
		hostTable.set(key, withClaim(hostTable.get(key), c))
	}
}

// unlink reverts link.
func (x *Index) unlink(c *Claim) {
	if c.Pending || len(c.WithoutAddress) > 0 {
		x.pending.remove(c.Ref)
	}
	for hostTable, key := range x.slots(c) {
		if hostTable == x.wildcards {
			x.wildcardCount--
		}
		if rest := withoutClaim(hostTable.get(key), c.Ref); len(rest) > 0 {
			hostTable.set(key, rest)
		} else {
			hostTable.remove(key)
		}
	}
}

// slots yields the table and the key for each host that a claim requests, including those that no Gateway serves.
func (x *Index) slots(c *Claim) iter.Seq2[*table[string, []*Claim], string] {
	return func(yield func(*table[string, []*Claim], string) bool) {
		for _, hosts := range [2][]string{c.Hosts, c.Unserved} {
			for _, host := range hosts {
				hostTable, key := x.byHost, host
				if parent, ok := strings.CutPrefix(host, "*."); ok {
					hostTable, key = x.wildcards, parent
				}
				if key == "" {
					continue // in Unserved, it stands for a Route without host names
				}
				if !yield(hostTable, key) {
					return
				}
			}
		}
	}
}

// Delete removes the claim of an object, if it has one.
func (x *Index) Delete(r Ref) {
	x.mu.Lock()
	defer x.mu.Unlock()
	old := x.byRef.get(r)
	if old == nil {
		return
	}
	x.cached = nil
	x.unlink(old)
	x.byRef.remove(r)
	x.former.record(old, nil, time.Now())
	x.changes.record(old, nil)
}

// Changes returns the latest changes.
func (x *Index) Changes() Changes {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.changes.latest()
}

// Stir wakes all callers that wait for changes.
func (x *Index) Stir() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.changes.stir()
}

// Get returns the claim of an object, or nil.
func (x *Index) Get(r Ref) *Claim {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.byRef.get(r)
}

// Kind returns the objects of a kind that have a claim, in no particular order.
func (x *Index) Kind(kind string) []Ref {
	x.mu.Lock()
	defer x.mu.Unlock()
	var refs []Ref
	for _, c := range x.byRef.all {
		if c.Kind == kind {
			refs = append(refs, c.Ref)
		}
	}
	return refs
}

// Watch sets whether all claims of a kind are known, and the reason if they are not. See Facts.Watched.
func (x *Index) Watch(kind string, complete bool, reason string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.cached = nil
	watched := make(map[string]watchState, len(x.watched)+1)
	maps.Copy(watched, x.watched)
	state := watchState{complete: complete, reason: reason}
	isUnreadable := !complete && reason != ""
	if isUnreadable {
		state.lastKnown = x.lastKnown(kind)
	}
	watched[kind] = state
	x.watched = watched
	x.changes.stir()
}

// lastKnown returns the claims of the last moment at which a kind was readable, or nil if it had no objects then. It must be called before
// the kind's new state is stored.
func (x *Index) lastKnown(kind string) Facts {
	if previous := x.watched[kind]; !previous.complete {
		return previous.lastKnown // it was not readable before, either
	}
	for _, c := range x.byRef.all {
		if c.Kind == kind {
			return x.copyClaims()
		}
	}
	return nil
}

func (x *Index) copyClaims() *snapshot {
	return &snapshot{
		refs:         x.byRef.copy(),
		hosts:        x.byHost.copy(),
		wildcards:    x.wildcards.copy(),
		hasWildcards: x.wildcardCount > 0,
		pending:      x.pending.copy(),
	}
}

// Snapshot returns the current claims.
func (x *Index) Snapshot() Facts {
	x.mu.Lock()
	defer x.mu.Unlock()
	hasExpired := x.former.expire(time.Now())
	if hasExpired || x.cached == nil {
		x.cached = x.copyClaims()
		x.cached.watched = x.watched
		hasFormerEntries := !x.former.nextExpiry.IsZero()
		if hasFormerEntries {
			x.cached.former = x.former.copy()
		}
	}
	return x.cached
}

// withClaim returns a new slice that also contains c, sorted by Ref. Snapshots may still use the old slice.
func withClaim(claims []*Claim, c *Claim) []*Claim {
	i, found := slices.BinarySearchFunc(claims, c.Ref, byRef)
	if found {
		claims = slices.Clone(claims)
		claims[i] = c
		return claims
	}
	grown := make([]*Claim, 0, len(claims)+1)
	grown = append(grown, claims[:i]...)
	grown = append(grown, c)
	return append(grown, claims[i:]...)
}

func withoutClaim(claims []*Claim, r Ref) []*Claim {
	i, found := slices.BinarySearchFunc(claims, r, byRef)
	if !found {
		return claims
	}
	return append(slices.Clone(claims[:i]), claims[i+1:]...)
}

func byRef(c *Claim, r Ref) int { return c.Compare(r) }

// LastKnown returns the claims as they were when a kind became unreadable. It returns nil if the kind is readable in the Snapshot, or no
// object of it was known.
func LastKnown(f Facts, kind string) Facts {
	if s, ok := f.(*snapshot); ok {
		return s.watched[kind].lastKnown
	}
	return nil
}

// Pending yields the claims of a Snapshot that are Pending or have hosts WithoutAddress, in no particular order.
func Pending(f Facts) iter.Seq[*Claim] {
	return claims(f, func(s *snapshot) *table[Ref, *Claim] { return s.pending })
}

// All yields the claims of a Snapshot, in no particular order.
func All(f Facts) iter.Seq[*Claim] {
	return claims(f, func(s *snapshot) *table[Ref, *Claim] { return s.refs })
}

func claims(f Facts, tableOf func(*snapshot) *table[Ref, *Claim]) iter.Seq[*Claim] {
	return func(yield func(*Claim) bool) {
		s, ok := f.(*snapshot)
		if !ok {
			return
		}
		for _, c := range tableOf(s).all {
			if !yield(c) {
				return
			}
		}
	}
}

// Hosts yields every host name that the claims of a Snapshot request, each one once and in no particular order.
func Hosts(f Facts) iter.Seq[string] {
	return func(yield func(string) bool) {
		s, ok := f.(*snapshot)
		if !ok {
			return
		}
		for host := range s.hosts.all {
			if !yield(host) {
				return
			}
		}
		for parent := range s.wildcards.all {
			if !yield("*." + parent) {
				return
			}
		}
	}
}

// ChangedHosts yields the host names whose claims differ between two Snapshots of one index. Without an earlier one, it yields all Hosts.
func ChangedHosts(earlier, later Facts) iter.Seq[string] {
	before, hasEarlier := earlier.(*snapshot)
	now, hasLater := later.(*snapshot)
	if !hasEarlier || !hasLater {
		return Hosts(later)
	}
	return func(yield func(string) bool) {
		for host := range now.hosts.changedSince(before.hosts, slices.Equal) {
			if !yield(host) {
				return
			}
		}
		for parent := range now.wildcards.changedSince(before.wildcards, slices.Equal) {
			if !yield("*." + parent) {
				return
			}
		}
	}
}

// snapshot implements Facts.
type snapshot struct {
	refs         *table[Ref, *Claim]
	hosts        *table[string, []*Claim]
	wildcards    *table[string, []*Claim]
	hasWildcards bool
	watched      map[string]watchState
	pending      *table[Ref, *Claim]
	former       *table[uint64, int64] // nil: no claim has changed recently
}

func (s *snapshot) ByRef(r Ref) *Claim { return s.refs.get(r) }

func (s *snapshot) Watched(kind string) (bool, string) {
	w := s.watched[kind]
	return w.complete, w.reason
}

// ByHost also finds wildcards of all parents: *.example.org answers queries for a.b.example.org (RFC 4592 §2.2).
func (s *snapshot) ByHost(host string) []*Claim {
	claims := s.hosts.get(host)
	if !s.hasWildcards {
		return claims
	}
	name, isWildcard := strings.CutPrefix(host, "*.")
	if isWildcard {
		claims = s.wildcards.get(name)
	}
	return s.withWildcardsAbove(name, claims)
}

// withWildcardsAbove returns the sorted claims together with those of the wildcards in all parent domains of a name.
func (s *snapshot) withWildcardsAbove(name string, claims []*Claim) []*Claim {
	isShared := true // the slice belongs to a table, and is only copied if there is a wildcard
	_, parent, hasParent := strings.Cut(name, ".")
	for hasParent {
		for _, c := range s.wildcards.get(parent) {
			if isShared {
				claims = slices.Clone(claims)
				isShared = false
			}
			if i, found := slices.BinarySearchFunc(claims, c.Ref, byRef); !found {
				claims = slices.Insert(claims, i, c)
			}
		}
		_, parent, hasParent = strings.Cut(parent, ".")
	}
	return claims
}
