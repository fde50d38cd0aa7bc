package view

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/policy"
	"github.com/spokedns/spokedns/webhook/view/reread"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// obstacles are what has kept the last Adjust from publishing names as requested, as far as it may only exist in a cache. They survive a
// reload, like the caches.
type obstacles struct {
	mu      sync.Mutex
	records map[string]*reread.Schedule[backend.Key] // by view, because chain lists all its zones for each read
	outside reread.Schedule[string]                  // the host names for which a view may find a zone
	paused  map[hostKey]bool
	resumed []hostKey // the names whose pause has ended since the last read; users may have changed their records
}

// requestedName is a name in a view, and the object for which it is requested or was published.
type requestedName struct {
	hostKey
	object string // the resource label
}

// adjustObstacles is what an Adjust has found.
type adjustObstacles struct {
	snapshot   *zones.Snapshot
	outside    []policy.Outside
	obstructed []requestedName
	decisions  []policy.Decision
	occupied   map[zones.ViewRecord]bool // the records of other clusters that keep requested ones from being published

	besideOtherCluster map[zones.ViewZone]bool // see retained
}

// set replaces the obstacles.
func (o *obstacles) set(found *adjustObstacles, views *zones.Views, registry ownership.Registry) {
	cached, outside := zones.Refresh{}, map[string]bool{}
	for record := range found.occupied {
		cached.Add(found.snapshot.Zoning, record.View, record.Key)
	}
	for at := range found.besideOtherCluster {
		if heartbeat, exists := found.snapshot.ContentOf(at).Shared.OwnInstallation(); exists {
			cached.Add(found.snapshot.Zoning, at.View, heartbeat.Record().Key)
		}
	}
	for _, o := range found.outside {
		if slices.ContainsFunc(views.All, func(v *zones.View) bool { return v.Names.Match(o.Host) }) {
			outside[o.Host] = true
		}
	}
	for _, name := range found.obstructed {
		cached.AddExisting(found.snapshot, registry, views.ByName[name.view], name.name)
	}
	paused := map[hostKey]bool{}
	for i := range found.decisions {
		if d := &found.decisions[i]; d.Detail != nil && d.Detail.Paused {
			paused[hostKey{d.View, d.Host}] = true
		}
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	byView := map[string]map[backend.Key]bool{}
	for at, keys := range cached {
		maps.Copy(keys, byView[at.View.Name])
		byView[at.View.Name] = keys
	}
	records := map[string]*reread.Schedule[backend.Key]{}
	for view, keys := range byView {
		if records[view] = o.records[view]; records[view] == nil {
			records[view] = &reread.Schedule[backend.Key]{}
		}
		records[view].Set(keys)
	}
	maps.DeleteFunc(o.paused, func(name hostKey, _ bool) bool { return paused[name] })
	o.resumed = slices.AppendSeq(o.resumed, maps.Keys(o.paused))
	o.records, o.paused = records, paused
	o.outside.Set(outside)
}

// takeDue returns the records that must be read now, and whether the zones must be found again.
func (o *obstacles) takeDue(snapshot *zones.Snapshot, views *zones.Views, registry ownership.Registry) (_ zones.Refresh, findsZones bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	due, now := zones.Refresh{}, time.Now()
	for view, schedule := range o.records {
		for _, key := range schedule.TakeDue(now) {
			if v := views.ByName[view]; v != nil {
				due.Add(snapshot.Zoning, v, key)
			}
		}
	}
	for _, name := range o.resumed {
		if v := views.ByName[name.view]; v != nil {
			due.AddName(snapshot, registry, v, name.name)
		}
	}
	o.resumed = nil
	return due, len(o.outside.TakeDue(now)) > 0
}

// hasResumed reports whether the pause of a host has ended, and its records have not been read since.
func (o *obstacles) hasResumed(host string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.ContainsFunc(o.resumed, func(name hostKey) bool { return name.name == host })
}
