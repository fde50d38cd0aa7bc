package controller

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/internal/checkpoint"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// zoneState is what this process knows about a DNSZone besides the object. One reconciliation runs at a time, and changes a copy of the
// state. Other goroutines read the state that the last reconciliation has stored.
type zoneState struct {
	uid     types.UID
	key     types.NamespacedName
	name    string // the zone's name in DNS
	busy    bool   // it is being reconciled
	refused bool   // it is not accepted, and is reconciled again after an event
	status  v1alpha1.DNSZoneStatus
	servers map[types.NamespacedName]*serverState

	serial             uint32                            // the highest serial of all servers; 0 if unknown
	overtakes          int                               // how often the primaries' serials were raised above that of a secondary
	reported           map[types.UID]v1alpha1.RecordZone // results that are not part of the records' statuses yet
	hasSelectedResults bool                              // reported has results for DNSRecords without spec.zone
	waitingSince       time.Time                         // since when a primary waits for lost RRsets of other programs
	catalogs           map[string]bool                   // catalog zones that contain it
	tries              int                               // consecutive reconciliations with problems
	pauseUntil         time.Time                         // the earliest start of the next reconciliation

	generation int64     // of the DNSZone
	editedAt   time.Time // when this process first saw that generation

	owners         *ownership // nil until openCheckpoint has succeeded
	searchedFormer bool       // continueFormer has succeeded
	signing        signing

	records, ready, published int // counts for metrics: all DNSRecords, ready DNSRecords, published RRsets
}

// serverState is the state of a zone on one server.
type serverState struct {
	name    types.NamespacedName
	role    v1alpha1.Role
	state   v1alpha1.ZoneState
	answer  answer
	serial  uint32 // the last known serial; 0 if unknown
	message string
	since   time.Time
	// behindSince is since when a secondary lacks the zone's latest serial. It is zero if the secondary is up to date or making progress.
	behindSince time.Time
	refreshAt   time.Time // when to trigger the secondary's next refresh
	// writtenSettings were last written to the server by this process.
	writtenSettings *nameserver.ZoneConfig
	settingsAt      time.Time // when the settings were written
	unknownKeys     []string  // the keys of updateKeys that the server did not have then
	// incomplete: the zone was created while no server with the RRsets of other programs could be read.
	incomplete bool
	// lost: the server has served the zone, and does not any more.
	lost bool
	// unread: our update has raised the serial by more than one, so another program may have written at the same time.
	unread bool
	// comparedAt is when the copy of a secondary was last compared with the primary, and diverged whether it was different.
	comparedAt time.Time
	diverged   bool
	// needsAllPrimaries: the secondary has stayed behind while it followed one primary, which it may be unable to reach.
	needsAllPrimaries bool
	// handedOver are the RRsets of other programs that were already copied from this deselected primary to the selected primaries.
	handedOver map[backend.Key]*backend.RRset
	ds         []string  // the last known keys of a primary, as DS records
	keptAt     time.Time // when a leaving server last had to keep the zone
	// failedChanges counts the changes that the server did not accept in the last reconciliation.
	failedChanges map[changeResult]int

	shared  map[types.NamespacedName]sharedSets // the foreign RRsets that a primary shares with each other primary
	resetAt time.Time                           // when the zone was last created or found damaged on a primary

	checked       checkedVersion // the last version of a primary that was checked for a load of its file
	hasLoaded     bool           // a load was found, and its result has not been compared with shared yet
	restores      int            // how many loads have lost or changed foreign RRsets
	evidenceAfter time.Time      // when a control channel that has not responded is asked for loads again

	hasWrongKeys bool      // the primary should sign with an announced key, and has none of them
	triedIn      serverRun // when the zone was last created and removed again because of that

	ownsApex bool // the controller has created the SOA and the NS records on this primary

	location     checkpoint.Location
	formerReadAt time.Time // when the zone was last requested from the server's former address
	formerErr    error     // why that failed
}

// answer is how a server responds to queries for a zone.
type answer string

const (
	served      answer = "served"
	notServed   answer = "notServed"
	denied      answer = "denied"
	unreachable answer = "unreachable"
)

// newZoneState returns the state of a zone according to its status.
func newZoneState(zone *v1alpha1.DNSZone) *zoneState {
	z := &zoneState{
		uid: zone.UID, key: keyOf(zone), name: zone.Spec.ZoneName, status: *zone.Status.DeepCopy(),
		servers: map[types.NamespacedName]*serverState{}, serial: uint32(zone.Status.Serial),
		catalogs: map[string]bool{},
	}
	z.addServers(zone.Status.Servers)
	return z
}

// addServers adds the servers of a status.
func (z *zoneState) addServers(servers []v1alpha1.ZoneServer) {
	for _, status := range servers {
		s := &serverState{
			name: serverName(&status), role: status.Role, state: status.State, serial: uint32(status.Serial),
			message: status.Message, since: status.Since.Time,
		}
		if s.state == v1alpha1.Behind {
			s.behindSince = s.since
		}
		z.servers[s.name] = s
	}
}

// serverStatuses returns the servers for the status.
func (z *zoneState) serverStatuses() []v1alpha1.ZoneServer {
	var list []v1alpha1.ZoneServer
	for _, s := range z.sortedServers() {
		list = append(list, v1alpha1.ZoneServer{
			Name: s.name.String(), Role: s.role, State: s.state, Serial: int64(s.serial),
			Message: clip(s.message), Since: metav1.NewTime(s.since),
		})
	}
	return list
}

func (z *zoneState) sortedServers() []*serverState {
	return slices.SortedFunc(maps.Values(z.servers), func(a, b *serverState) int { return strings.Compare(a.name.String(), b.name.String()) })
}

// countServers returns how many servers serve the zone as specified, and how many should.
func (z *zoneState) countServers() (serving, wanted int) {
	for _, s := range z.servers {
		if s.state == v1alpha1.Serving {
			serving++
		}
		if s.state != v1alpha1.Leaving {
			wanted++
		}
	}
	return serving, wanted
}

// hasLeavingPrimary reports whether a primary that is no longer selected may still have the zone.
func (z *zoneState) hasLeavingPrimary() bool {
	isLeavingPrimary := func(s *serverState) bool { return s.role == v1alpha1.Primary && s.state == v1alpha1.Leaving }
	return slices.ContainsFunc(z.sortedServers(), isLeavingPrimary)
}

// serves reports whether the server answers for the zone, possibly with old content.
func (s *serverState) serves() bool { return s.state == v1alpha1.Serving || s.state == v1alpha1.Behind }

// hasServed reports whether the server has ever responded with a serial of the zone.
func (s *serverState) hasServed() bool { return s.serial != 0 }

// wasServed reports whether any server has ever responded with a serial of the zone.
func (z *zoneState) wasServed() bool { return z.serial != 0 }

func (s *serverState) set(state v1alpha1.ZoneState, message string, now time.Time) {
	if s.state != state {
		s.state = state
		s.since = now
	}
	s.message = message
}

// startLeaving starts the removal of the zone from the server.
func (s *serverState) startLeaving(now time.Time) {
	if s.state != v1alpha1.Leaving {
		s.set(v1alpha1.Leaving, "", now)
		s.handedOver = nil
	}
}

// memory contains the states of all zones.
type memory struct {
	mu      sync.Mutex
	zones   map[types.NamespacedName]*zoneState
	missing map[types.NamespacedName]time.Time // since when records refer to zones that do not exist
}

// begin returns a copy of a zone's state for its reconciliation.
func (m *memory) begin(zone *v1alpha1.DNSZone) *zoneState {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.missing, keyOf(zone))
	last := m.zones[keyOf(zone)]
	if last != nil {
		last.busy = true
	}
	if last == nil || last.uid != zone.UID {
		return newZoneState(zone)
	}
	next := *last
	next.busy, next.refused = false, false
	next.servers = make(map[types.NamespacedName]*serverState, len(last.servers))
	for name, s := range last.servers {
		next.servers[name] = new(*s)
		next.servers[name].failedChanges = nil // the changes may no longer be needed
	}
	return &next
}

// end stores the state after a reconciliation.
func (m *memory) end(z *zoneState) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.zones[z.key] = z
}

// forget deletes the state of a zone.
func (m *memory) forget(key types.NamespacedName) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.zones, key)
	delete(m.missing, key)
}

// missingGrace is how long DNSRecords may exist without their zone before they are reported as invalid. The delay can save thousands of
// status writes.
const missingGrace = time.Second

// waitForZone returns how long to wait for a missing zone before its records are reported as invalid.
func (m *memory) waitForZone(key types.NamespacedName, now time.Time) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	since, missed := m.missing[key]
	if !missed {
		m.missing[key] = now
		since = now
	}
	return missingGrace - now.Sub(since)
}

const maxPause = 150 * time.Millisecond

// pause delays a zone's reconciliation if the previous reconciliation had many changes. So records that are created in bulk are handled in
// batches, with one write of the ledger per batch. Single changes are not delayed.
func (m *memory) pause(ctx context.Context, zone types.NamespacedName) {
	m.mu.Lock()
	z := m.zones[zone]
	m.mu.Unlock()
	if z == nil {
		return
	}
	if rest := time.Until(z.pauseUntil); rest > 0 {
		_ = sleep.For(ctx, rest) // a cancellation only ends the pause early
	}
}

// zonesOn returns the zones on a server after their last reconciliation, sorted by name.
func (m *memory) zonesOn(server types.NamespacedName) []*zoneState {
	m.mu.Lock()
	defer m.mu.Unlock()
	var list []*zoneState
	for _, z := range m.zones {
		if z.servers[server] != nil {
			list = append(list, z)
		}
	}
	slices.SortFunc(list, func(a, b *zoneState) int { return strings.Compare(a.key.String(), b.key.String()) })
	return list
}

// has reports whether a zone exists on a server, or will. The stored state is newer than the object.
func (m *memory) has(zone *v1alpha1.DNSZone, server types.NamespacedName) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if z := m.zones[keyOf(zone)]; z != nil {
		return z.servers[server] != nil
	}
	return isOn(zone, server)
}

// update calls change under the lock, unless z is outdated or the zone is being reconciled.
func (m *memory) update(z *zoneState, change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !z.busy && m.zones[z.key] == z {
		change()
	}
}
