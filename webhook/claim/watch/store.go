package watch

import (
	"maps"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/spokedns/spokedns/webhook/claim"
)

// object is the part of an API object that is needed to derive claims (the requested host names) for this object and for other objects.
type object interface {
	// claim derives the claim of the object, using other objects in the store. It returns nil if the object has none.
	claim(s *store) *claim.Claim
}

// standalone is an object whose claim does not depend on other objects. Only the index contains it.
type standalone struct{ base *claim.Claim }

func (f standalone) claim(*store) *claim.Claim { return f.base }

// store contains the objects of all resources, and keeps the index of their claims up to date.
type store struct {
	index *claim.Index
	byID  map[string]*resource

	events atomic.Uint64 // see Watcher.Events

	mu               sync.Mutex
	objects          map[string]map[key]object         // by resource id; without standalone objects
	state            map[string]Status                 // by resource id
	activeLookups    map[lookup]int                    // the number of unfinished lookups of each object
	confirmedMissing map[lookup]bool                   // objects that do not exist, such as Gateways to which Routes refer
	interrupted      map[string]error                  // why the watch of a resource has ended, by its id, until it is open again
	filtered         func(*claim.Claim, string) string // Keep.Filtered
	lastDefaultClass string                            // the default IngressClass, also after it was deleted
	startupEnded     sync.Once
}

// lookup identifies an object to request from the API server.
type lookup struct {
	id string // the id of the object's resource
	key
}

func newStore(all []*resource) *store {
	s := &store{
		index:            claim.NewIndex(),
		byID:             map[string]*resource{},
		objects:          map[string]map[key]object{},
		state:            map[string]Status{},
		activeLookups:    map[lookup]int{},
		confirmedMissing: map[lookup]bool{},
		interrupted:      map[string]error{},
	}
	for _, r := range all {
		s.byID[r.id()] = r
		s.objects[r.id()] = map[key]object{}
	}
	return s
}

// replace replaces all objects of a resource.
func (s *store) replace(r *resource, objects map[key]object) {
	s.mu.Lock()
	defer s.mu.Unlock()
	affectsOthers := false
	for k := range s.objects[r.id()] {
		if _, exists := objects[k]; !exists {
			if s.remove(r, k) {
				affectsOthers = true
			}
		}
	}
	if r.kind != "" {
		for _, ref := range s.index.Kind(r.kind) {
			k := key{ref.Namespace, ref.Name}
			if _, exists := objects[k]; !exists {
				if s.remove(r, k) {
					affectsOthers = true
				}
			}
		}
	}

	for k, o := range objects {
		if s.set(r, k, o) {
			affectsOthers = true
		}
	}
	maps.DeleteFunc(s.activeLookups, func(l lookup, _ int) bool { return l.id == r.id() })
	if affectsOthers {
		s.deriveAffected(r)
	}
}

func (s *store) put(r *resource, k key, o object) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.activeLookups, lookup{r.id(), k})
	if s.set(r, k, o) {
		s.deriveAffected(r)
	}
}

func (s *store) delete(r *resource, k key) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.activeLookups, lookup{r.id(), k})
	if s.remove(r, k) {
		s.deriveAffected(r)
	}
}

// beginLookup must be called before an object is requested from the API server, and finishLookup afterwards. If the watch reports the
// object in between, the watch event counts as newer, and the response is ignored.
func (s *store) beginLookup(r *resource, k key) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.activeLookups[lookup{r.id(), k}]++
}

// finishLookup adds the object that a lookup has returned, or nothing if it is nil.
func (s *store) finishLookup(r *resource, k key, o object) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := lookup{r.id(), k}
	unfinished, isStillWanted := s.activeLookups[l]
	if unfinished > 1 {
		s.activeLookups[l]--
	} else {
		delete(s.activeLookups, l)
	}
	if isStillWanted && o != nil && s.set(r, k, o) {
		s.deriveAffected(r)
	}
}

// confirmMissing records that an object does not exist according to the API server.
func (s *store) confirmMissing(r *resource, k key) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(r.affects) > 0 && s.objects[r.id()][k] == nil {
		s.confirmedMissing[lookup{r.id(), k}] = true
		s.deriveAffected(r)
	}
}

// set adds or replaces an object. It reports whether the claims of other objects may have to change.
func (s *store) set(r *resource, k key, o object) bool {
	delete(s.confirmedMissing, lookup{r.id(), k})
	before, stored := s.objects[r.id()][k]
	if _, isStandalone := o.(standalone); !isStandalone {
		s.objects[r.id()][k] = o
	} else if stored {
		delete(s.objects[r.id()], k)
	}
	if r.id() == ingressClasses {
		s.noteDefaultClass(k.name)
	}

	var oldClaim *claim.Claim
	if r.kind != "" {
		oldClaim = s.index.Get(r.ref(k))
	}
	newClaim := s.derive(r, o)
	if len(r.affects) == 0 {
		return false
	}
	if oldClaim != nil && newClaim != nil {
		return !slices.Equal(oldClaim.Targets, newClaim.Targets) || !reflect.DeepEqual(before, s.objects[r.id()][k])
	}
	return !stored || !reflect.DeepEqual(before, o)
}

// remove deletes an object. It reports whether the claims of other objects may have to change.
func (s *store) remove(r *resource, k key) bool {
	delete(s.objects[r.id()], k)
	if r.kind != "" {
		s.index.Delete(r.ref(k))
	}
	return len(r.affects) > 0
}

// derive updates the claim of an object in the index.
func (s *store) derive(r *resource, o object) *claim.Claim {
	c := o.claim(s)
	if c == nil || r.kind == "" {
		return nil
	}
	if old := s.index.Get(c.Ref); old != c && !reflect.DeepEqual(old, c) {
		deselected := func(host string) bool { return s.filtered(old, host) == "" && s.filtered(c, host) != "" }
		if old != nil && s.filtered != nil && slices.ContainsFunc(old.Hosts, deselected) {
			s.index.Deselect(c.Ref)
		}
		s.index.Put(c)
	}
	return c
}

func (s *store) deriveAffected(r *resource) {
	for _, id := range r.affects {
		for _, o := range s.objects[id] {
			s.derive(s.byID[id], o)
		}
	}
}
