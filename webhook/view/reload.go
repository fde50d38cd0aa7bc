package view

import (
	"errors"
	"hash/maphash"
	"slices"
	"sync/atomic"

	"github.com/spokedns/spokedns/webhook/view/clusters"
	"github.com/spokedns/spokedns/webhook/view/deletion"
	"github.com/spokedns/spokedns/webhook/view/history"
	"github.com/spokedns/spokedns/webhook/view/immediate"
	"github.com/spokedns/spokedns/webhook/view/share"
)

// lasting is the state that survives a reload: a Provider shares it with its successors. Each part has its own lock. The locks are taken in
// this order: externalDNS, deletions, crdMemory.
type lasting struct {
	seed        maphash.Seed // for all maps in which the type Knowledge looks up a name with one hash
	deletions   *deletion.Tracker
	externalDNS externalDNSProcess
	crdMemory   crdMemory
	updater     immediate.Updater
	history     *history.History
	monitors    *share.HeartbeatMonitors

	ruleEdits          ruleEdits
	confirmed          confirmations
	tenures            tenures
	restore            restore
	proxied            proxiedNames
	takenOver          usedTakeovers
	obstacles          obstacles
	heartbeatMemory    *clusters.HeartbeatMemory
	yields             clusters.Yields
	hasSeenOtherOwners atomic.Bool
}

func newLasting() *lasting {
	return &lasting{
		deletions: deletion.NewTracker(), history: history.New(), monitors: share.NewHeartbeatMonitors(),
		seed: maphash.MakeSeed(), heartbeatMemory: clusters.NewHeartbeatMemory(),
		crdMemory: crdMemory{seed: maphash.MakeSeed(), refusedCreates: map[deletion.Key]uint64{}},
	}
}

// errViewsChanged is returned for changes that external-dns has planned for the views before a reload.
var errViewsChanged = errors.New("the views have changed during this synchronization; external-dns makes the changes in its next one")

// succeed takes over the state that survives a reload. The state of a view's records is only kept if its DNS service is the same.
func (p *Provider) succeed(old *Provider) {
	p.connect(old.lasting)
	p.externalDNS.isUnpaired.Store(false)
	views, formerViews := &p.zones.Views, old.zones.Views.Names
	hasNewService := func(view string) bool {
		return views.ByName[view] != nil && p.config.Places[view] != old.config.Places[view]
	}
	p.decisionLog.inherit(&old.decisionLog)
	old.results.passTo(p.results)
	p.zones.Succeed(old.zones, hasNewService)

	// With a single view, set identifiers do not contain the view's name.
	single := len(views.Names) == 1 || len(formerViews) == 1
	setIDsChanged := single && !slices.Equal(views.Names, formerViews)
	if old.synchronization.HaveViewsChanged() || slices.ContainsFunc(formerViews, hasNewService) || setIDsChanged {
		p.synchronization.NoteNewViews()
	}

	for _, view := range formerViews {
		if hasNewService(view) || views.ByName[view] == nil {
			p.deletions.Forget(view)
		}
	}
}
