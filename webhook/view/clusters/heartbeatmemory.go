package clusters

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// HeartbeatMemory is the state of Heartbeats, which survives a reload.
type HeartbeatMemory struct {
	listAfter time.Time // the earliest time at which a failed listing is repeated; only Heartbeats.Update uses it

	mu         sync.Mutex
	identity   string                       // of this cluster; "" while it is unknown
	announcers map[zoneKey]*share.Announcer // each decides when the heartbeat of its zone is due
	problems   map[zoneKey]problem.Problem  // why the heartbeat of a zone is not written
	deniedAt   map[zoneKey]time.Time        // by domain: when the DNS service has denied a new heartbeat
}

// NewHeartbeatMemory returns the state before the first heartbeat.
func NewHeartbeatMemory() *HeartbeatMemory {
	return &HeartbeatMemory{
		announcers: map[zoneKey]*share.Announcer{}, problems: map[zoneKey]problem.Problem{}, deniedAt: map[zoneKey]time.Time{},
	}
}

// zoneKey identifies a zone of a view across reloads.
type zoneKey struct{ view, name string }

func keyOf(at zones.ViewZone) zoneKey { return zoneKey{at.View.Name, at.Zone} }

func (m *HeartbeatMemory) announcer(at zones.ViewZone) *share.Announcer {
	m.mu.Lock()
	defer m.mu.Unlock()
	key := keyOf(at)
	if m.announcers[key] == nil {
		m.announcers[key] = &share.Announcer{}
	}
	return m.announcers[key]
}

func (m *HeartbeatMemory) noteClusterID(id string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.identity = id
}

func (m *HeartbeatMemory) clusterID() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.identity
}

// noteProblem stores the problem of a zone, and reports whether the zone had none before.
func (m *HeartbeatMemory) noteProblem(at zones.ViewZone, p problem.Problem) (isFirst bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, hadProblem := m.problems[keyOf(at)]
	m.problems[keyOf(at)] = p
	return !hadProblem
}

// forgetProblem discards the problem of one zone.
func (m *HeartbeatMemory) forgetProblem(at zones.ViewZone) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.problems, keyOf(at))
}

// forgetProblems discards the problems of some zones.
func (m *HeartbeatMemory) forgetProblems(selects func(zone zoneKey) bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.problems, func(zone zoneKey, _ problem.Problem) bool { return selects(zone) })
}

// Problems returns why heartbeats are not written.
func (m *HeartbeatMemory) Problems() []problem.Problem {
	m.mu.Lock()
	defer m.mu.Unlock()
	return problem.Sorted(slices.Collect(maps.Values(m.problems)))
}

func (m *HeartbeatMemory) hasProblems() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.problems) > 0
}

// deniedRetry is the time after which a denied heartbeat is tried again.
const deniedRetry = 15 * time.Minute

func (m *HeartbeatMemory) noteDenied(v *zones.View, domain string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.deniedAt[zoneKey{v.Name, domain}] = time.Now()
}

func (m *HeartbeatMemory) isDenied(v *zones.View, domain string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return time.Since(m.deniedAt[zoneKey{v.Name, domain}]) < deniedRetry
}
