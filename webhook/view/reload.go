package view

import (
	"errors"
	"maps"
	"slices"
	"time"
)

// errViewsChanged is returned for changes that external-dns has planned for the views before a reload.
var errViewsChanged = errors.New("the views have changed during this synchronization; external-dns makes the changes in its next one")

// succeed takes over what survives a reload. What is known about the records of a view only does if it still has the same DNS service.
func (p *Provider) succeed(old *Provider) {
	old.replaced.Store(true)
	p.owned, p.history, p.watches = old.owned, old.history, old.watches
	moved := func(view string) bool {
		return p.views.ByName[view] != nil && p.config.Places[view] != old.config.Places[view]
	}
	p.zones.Succeed(old.zones, moved)
	// With a single view, set identifiers do not contain its name.
	single := len(p.views.Names) == 1 || len(old.views.Names) == 1
	p.viewsChanged.Store(old.viewsChanged.Load() || slices.ContainsFunc(old.views.Names, moved) ||
		single && !slices.Equal(p.views.Names, old.views.Names))
	for _, view := range old.views.Names {
		if moved(view) || p.views.ByName[view] == nil {
			p.owned.forget(view)
		}
	}
}

// forget discards what is known about the records of a view, as a restart does.
func (o *owned) forget(view string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	maps.DeleteFunc(o.states, func(k recordKey, _ map[string]*recordState) bool { return k.view == view })
	maps.DeleteFunc(o.pending, func(k recordKey, _ pendingDeletion) bool { return k.view == view })
	maps.DeleteFunc(o.readZones, func(k zoneKey, _ bool) bool { return k.view == view })
	maps.DeleteFunc(o.readSince, func(k zoneKey, _ time.Time) bool { return k.view == view })
}
