package watch

import (
	"context"
	"errors"
	"reflect"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/webhook/claim"
)

var errOutdated = errors.New("the watch has not delivered the last change")

// AreCurrent reports whether some claims have the latest version of the other objects on which they and their rules depend: Gateways, the
// default IngressClass, and namespaces. Each resource has its own watch, so these can lag. It is false for a Route with a ListenerSet, and
// if the answer needs many requests.
func (w *Watcher) AreCurrent(ctx context.Context, claims []*claim.Claim) bool {
	needed, refs := map[lookup]bool{}, make([]claim.Ref, len(claims))
	for i, c := range claims {
		refs[i] = c.Ref
		if w.FollowsNamespaces() {
			needed[lookup{namespaces, key{name: c.Namespace}}] = true
		}
	}
	for _, parent := range w.store.parents(refs) {
		if needed[parent] = true; parent.id != gateways {
			return false
		}
	}
	if len(needed) > maxLookups {
		return false
	}

	var requests errgroup.Group
	for l := range needed {
		requests.Go(func() error { return w.compare(ctx, l) })
	}
	if slices.ContainsFunc(claims, func(c *claim.Claim) bool { return c.HasDefaultClass }) {
		requests.Go(func() error { return w.compareDefaultClass(ctx) })
	}
	hasChanged := func(c *claim.Claim) bool { return w.store.index.Get(c.Ref) != c }
	return requests.Wait() == nil && !slices.ContainsFunc(claims, hasChanged)
}

// compare returns an error unless the store has an object as the API server has it now.
func (w *Watcher) compare(ctx context.Context, l lookup) error {
	f := w.feed(l.id)
	if f == nil {
		return errOutdated
	}
	current, err := f.readOne(ctx, l.key)
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	if err == nil && !reflect.DeepEqual(current, w.store.objects[l.id][l.key]) {
		return errOutdated
	}
	return err
}

// compareDefaultClass is like compare, for the default IngressClass.
func (w *Watcher) compareDefaultClass(ctx context.Context) error {
	f := w.feed(ingressClasses)
	if f == nil {
		return errOutdated
	}
	current, err := f.readAll(ctx)
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	if err == nil && defaultClass(current.objects) != defaultClass(w.store.objects[ingressClasses]) {
		return errOutdated
	}
	return err
}
