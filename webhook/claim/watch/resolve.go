package watch

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/claim"
)

const (
	maxLookups   = 16              // the number of simultaneous lookups
	notFoundTTL  = 2 * time.Second // how long "not found" responses and the results of API discovery are cached
	parentLevels = 2               // a Route's ListenerSet, then that set's Gateway
	pruneAbove   = 1000            // the size of notFoundCache above which expired entries are removed
)

// Resolve requests from the API server what external-dns may have seen before the watch: objects that have no claim yet, and unknown
// Gateways of Routes. It returns no error for objects that do not exist, are not watched, or may not be read.
func (w *Watcher) Resolve(ctx context.Context, refs []claim.Ref) error {
	unknown := w.unknownObjects(refs)
	lacksFeed := func(l lookup) bool { return w.feed(l.id) == nil }
	if slices.ContainsFunc(unknown, lacksFeed) {
		w.rediscover(ctx) // a CRD may have been created since the last discovery
	}
	if err := w.fetchAll(ctx, unknown); err != nil {
		return err
	}
	for range parentLevels {
		unknownParents := w.store.notStored(w.store.parents(refs))
		if err := w.fetchAll(ctx, unknownParents); err != nil {
			return err
		}
	}
	return nil
}

// Refresh requests known objects, and the Gateways of Routes, from the API server again, because they may have changed since the last event
// of the watch. Like Resolve, it returns no error for objects that do not exist.
func (w *Watcher) Refresh(ctx context.Context, refs []claim.Ref) error {
	wanted := w.lookupsOf(refs)
	read := map[lookup]bool{}
	for range 1 + parentLevels { // the objects themselves, then their parents
		wanted = slices.DeleteFunc(wanted, func(l lookup) bool { return read[l] })
		for _, l := range wanted {
			read[l] = true
			w.missing.forget(l)
		}
		if err := w.fetchAll(ctx, wanted); err != nil {
			return err
		}
		wanted = w.store.parents(refs)
	}
	return nil
}

// lookupsOf returns lookups for the refs whose kind is watched.
func (w *Watcher) lookupsOf(refs []claim.Ref) []lookup {
	var all []lookup
	for _, ref := range refs {
		hasKind := func(r *resource) bool { return r.hasClaims() && r.kind == ref.Kind }
		if i := slices.IndexFunc(w.watched, hasKind); i >= 0 {
			all = append(all, lookup{w.watched[i].id(), key{ref.Namespace, ref.Name}})
		}
	}
	return all
}

// unknownObjects returns lookups for the refs that have no claim.
func (w *Watcher) unknownObjects(refs []claim.Ref) []lookup {
	hasClaim := func(ref claim.Ref) bool { return w.store.index.Get(ref) != nil }
	return w.lookupsOf(slices.DeleteFunc(slices.Clone(refs), hasClaim))
}

// parents returns lookups for the Gateways and ListenerSets to which the Routes among refs refer.
func (s *store) parents(refs []claim.Ref) (all []lookup) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, ref := range refs {
		id := ref.Kind + "s." + gatewayGroup // such as httproutes.gateway.networking.k8s.io
		r, ok := s.objects[id][key{ref.Namespace, ref.Name}].(*route)
		if !ok {
			continue
		}
		for _, p := range r.parents {
			all = append(all, lookup{p.resource, p.key})
			if set, ok := s.objects[p.resource][p.key].(*listenerSet); ok {
				all = append(all, lookup{gateways, set.gateway})
			}
		}
	}
	return all
}

// notStored returns the lookups whose object is not in the store.
func (s *store) notStored(all []lookup) []lookup {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(all, func(l lookup) bool { return s.objects[l.id][l.key] != nil })
}

// fetchAll fetches objects in parallel. It skips duplicates, unwatched resources, and objects that were not found a moment ago.
func (w *Watcher) fetchAll(ctx context.Context, wanted []lookup) error {
	errs := make([]error, len(wanted))
	seen := map[lookup]bool{}
	var group errgroup.Group
	group.SetLimit(maxLookups)
	for i, l := range wanted {
		f := w.feed(l.id)
		if f == nil || f.isDispensable.Load() || seen[l] || w.missing.has(l, time.Now()) {
			continue
		}
		seen[l] = true
		group.Go(func() error {
			if err := w.fetch(ctx, f, l); err != nil {
				errs[i] = fmt.Errorf("look up %s %s: %w", l.id, l.key, err)
			}
			return nil
		})
	}
	_ = group.Wait() // the errors are in errs
	return errors.Join(errs...)
}

// fetch requests one object and adds it to the store.
func (w *Watcher) fetch(ctx context.Context, f *feed, l lookup) error {
	w.store.beginLookup(f.resource, l.key)
	found, err := f.readOne(ctx, l.key)
	defer w.store.finishLookup(f.resource, l.key, found)
	switch {
	case listwatch.Refused(err, http.StatusNotFound):
		w.missing.add(l, time.Now())
		w.store.confirmMissing(f.resource, l.key)
		return nil
	case listwatch.Refused(err, http.StatusForbidden):
		return nil // the feed of the resource reports the missing permission
	}
	return err
}

// Object identifies the object of an Event.
type Object struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Namespace  string `json:"namespace"`
	Name       string `json:"name"`
	UID        string `json:"uid,omitempty"`
}

// Object returns the identity of a claiming object. It only asks the API server about the first one of a kind, and about unknown ones.
func (w *Watcher) Object(ctx context.Context, ref claim.Ref) (Object, error) {
	i := slices.IndexFunc(w.watched, func(r *resource) bool { return r.kind == ref.Kind })
	if i < 0 {
		return Object{}, fmt.Errorf("%s: objects of this kind are not watched", ref)
	}
	f := w.feed(w.watched[i].id())
	if f == nil {
		return Object{}, fmt.Errorf("%s: the API server does not serve its kind", ref)
	}
	if kind, c := f.kindName.Load(), w.store.index.Get(ref); kind != nil && c != nil && c.UID != "" {
		return Object{APIVersion: path.Join(f.group, f.version), Kind: *kind, Namespace: ref.Namespace, Name: ref.Name, UID: c.UID}, nil
	}
	var found struct {
		Object
		Metadata struct {
			UID string `json:"uid"`
		} `json:"metadata"`
	}
	if err := w.api.Get(ctx, f.objectPath(f.version, key{ref.Namespace, ref.Name}), &found); err != nil {
		return Object{}, fmt.Errorf("%s: %w", ref, err)
	}
	f.kindName.Store(&found.Kind)
	return Object{APIVersion: found.APIVersion, Kind: found.Kind, Namespace: ref.Namespace, Name: ref.Name, UID: found.Metadata.UID}, nil
}

// feed returns the feed of a resource, or nil if there is none.
func (w *Watcher) feed(id string) *feed {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.feeds[id]
}

// rediscover looks for new CRDs, and waits a moment until their objects are listed: a decision needs all objects with a host name.
func (w *Watcher) rediscover(ctx context.Context) {
	w.mu.Lock()
	fresh := time.Since(w.discovered) < notFoundTTL
	if !fresh {
		w.discovered = time.Now()
	}
	w.mu.Unlock()
	if fresh {
		return
	}
	w.discover(ctx)
	w.AwaitLists(ctx, notFoundTTL)
}

// notFoundCache contains the objects that did not exist a moment ago.
type notFoundCache struct {
	mu    sync.Mutex
	until map[lookup]time.Time
}

func newNotFoundCache() *notFoundCache { return &notFoundCache{until: map[lookup]time.Time{}} }

func (c *notFoundCache) has(l lookup, now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return now.Before(c.until[l])
}

func (c *notFoundCache) forget(l lookup) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.until, l)
}

func (c *notFoundCache) add(l lookup, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.until) > pruneAbove {
		maps.DeleteFunc(c.until, func(_ lookup, until time.Time) bool { return now.After(until) })
	}
	c.until[l] = now.Add(notFoundTTL)
}
