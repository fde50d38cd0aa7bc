package clusters

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/stored"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// ErrYielded is the reason why a copy does not change a name.
var ErrYielded = errors.New("this cluster's change was undone")

// Yields has the names that this cluster leaves to the original. A cluster is a copy while another one has the current heartbeat of its
// owner ID. It makes each change once, because the other cluster may be dead, and yields the name if that change is undone.
//
// Yields survives a reload. The zero value has no names.
type Yields struct {
	mu      sync.Mutex
	changes map[changedRecord]change // the last change of each record that this cluster has made as a copy
	yielded YieldedNames             // it is replaced, and never modified
	stored  *StoredYields            // nil until it is needed
}

// Name is a host name in a view.
type Name struct {
	View string `json:"view"`
	Host string `json:"host"`
}

// Yield is a name that this cluster does not change.
type Yield struct {
	Name
	Owner string    `json:"owner"` // the ID that both clusters use
	Since time.Time `json:"since"`
}

// YieldedNames has the Yield of each name.
type YieldedNames map[Name]Yield

// Check returns an ErrYielded if a name is yielded.
func (all YieldedNames) Check(view, host string) error {
	y, isYielded := all[Name{view, host}]
	if !isYielded {
		return nil
	}
	return fmt.Errorf("%w, so it leaves the name to the other cluster with the owner ID %q. Give this cluster its own ID. "+
		"If the other one has stopped, run `spokedns confirm`, or wait until its heartbeat is an hour old", ErrYielded, y.Owner)
}

// changedRecord identifies an RRset in a view.
type changedRecord struct {
	Name
	Type  string `json:"type"`
	SetID string `json:"setID,omitempty"`
}

func recordOf(x *write.Entry) changedRecord {
	return changedRecord{Name{x.View.Name, x.Key.Name}, x.Key.Type, x.Key.SetID}
}

// change is the state of a record before and after this cluster has written it.
type change struct {
	changedRecord
	Owner  string      `json:"owner"`
	Before recordState `json:"before,omitzero"`
	After  recordState `json:"after"`
}

// recordState has fingerprints of an RRset. The zero value means that it does not exist.
type recordState struct {
	Values   string `json:"values"`
	Settings string `json:"settings"`
}

func stateOf(r *backend.RRset) recordState {
	if r == nil {
		return recordState{}
	}
	return recordState{stored.Fingerprint(slices.Sorted(slices.Values(r.Values))), stored.Fingerprint(r.TTL, fmt.Sprint(r.Attrs))}
}

// fate is what has become of a change.
type fate int8

const (
	inEffect fate = iota
	undone
	overwritten // with something new, as a user does
)

// fateIn returns the fate of a change whose record now has a state. The settings that were written are not compared, because a service
// adds its defaults to them.
func (c change) fateIn(now recordState) fate {
	switch {
	case now == c.Before:
		return undone
	case now.Values == c.After.Values:
		return inEffect
	}
	return overwritten
}

// role is what this cluster is for the names of one owner ID in one zone.
type role int8

const (
	unknownRole role = iota
	original
	copied
)

// rolesIn returns a function that returns the role for a name. Only one goroutine may use it.
func (h *Heartbeats) rolesIn(ctx context.Context, snapshot *zones.Snapshot) func(n Name, owner string) role {
	type place struct {
		zones.ViewZone
		owner string
	}
	known := map[place]role{}
	return func(n Name, owner string) role {
		v := h.Zones.Views.ByName[n.View]
		if h.Cluster == nil || v == nil || v.Local {
			return original
		}
		zone, _ := snapshot.Zoning.ZoneOf(v, n.Host)
		at := place{v.In(zone), owner}
		if _, isKnown := known[at]; !isKnown {
			known[at] = h.roleIn(ctx, at.ViewZone, owner, snapshot)
		}
		return known[at]
	}
}

func (h *Heartbeats) roleIn(ctx context.Context, at zones.ViewZone, owner string, snapshot *zones.Snapshot) role {
	if at.Zone == "" || !snapshot.StateOfID(owner).MayBeOurs() {
		return original
	}
	content := snapshot.ContentOf(at)
	if content == nil || content.Failed {
		return unknownRole
	}
	running := runningClusters(owner, *content)
	if running == nil { // the original has no heartbeat where it has no names, but still deletes what its rules exclude there
		running = runningClusters(owner, snapshot.Contents...)
	}
	if running == nil {
		return original
	}
	switch own, err := h.Cluster(ctx); {
	case err != nil:
		return unknownRole
	case slices.ContainsFunc(running, func(cluster string) bool { return cluster != own }):
		return copied
	}
	return original
}

// runningClusters returns the identities of the clusters that have a current heartbeat for an owner ID in some zones.
func runningClusters(owner string, contents ...zones.Content) (clusters []string) {
	for _, content := range contents {
		if content.Shared == nil { // the zone has never been listed
			continue
		}
		if heartbeat, _ := content.Shared.InstallationOf(owner); heartbeat.PresenceAt(time.Now()) == share.Running {
			clusters = append(clusters, heartbeat.Cluster)
		}
	}
	return clusters
}

// NoteChanges remembers the changes that this cluster has made as a copy. snapshot has the records from before them.
func (h *Heartbeats) NoteChanges(ctx context.Context, entries []*write.Entry, out *write.Outcome, snapshot *zones.Snapshot) {
	roleFor, made := h.rolesIn(ctx, snapshot), map[changedRecord]change{}
	for _, x := range entries {
		// A deletion has its own protection: a record that appears again stays.
		if x.IsOwnership || x.New == nil || out.Failed(x) {
			continue
		}
		record, owner := recordOf(x), cmp.Or(x.Owner, h.Owner)
		if roleFor(record.Name, owner) != copied {
			continue
		}
		c := change{record, owner, stateOf(snapshot.RRset(x.View, x.Key)), stateOf(x.New)}
		if stateOf(x.Old) != c.After && c.Before != c.After { // external-dns also requests updates that change nothing
			made[record] = c
		}
	}

	y := h.Yields
	y.mu.Lock()
	defer y.mu.Unlock()
	for _, x := range entries {
		// Even a change that has failed may have been made, and would then look like the work of the other cluster.
		if x.View != nil && x.Refused == nil {
			delete(y.changes, recordOf(x))
		}
	}
	if y.changes == nil {
		y.changes = map[changedRecord]change{}
	}
	maps.Copy(y.changes, made)
	y.stored = nil
}

// Yielded yields the names whose changes are undone in a listing, takes back those that need not be yielded any more, and returns all.
func (h *Heartbeats) Yielded(ctx context.Context, snapshot *zones.Snapshot) YieldedNames {
	y := h.Yields
	if y.isEmpty() {
		return nil
	}
	roleFor := h.rolesIn(ctx, snapshot)

	y.mu.Lock()
	defer y.mu.Unlock()
	next := YieldedNames{}
	for name, yield := range y.yielded {
		if roleFor(name, yield.Owner) != original {
			next[name] = yield
		}
	}
	isChanged, isContested := map[Name]bool{}, map[Name]bool{}
	for record, c := range y.changes {
		name := record.Name
		switch roleFor(name, c.Owner) {
		case original:
			delete(y.changes, record)
		case copied:
			key := backend.Key{Name: name.Host, Type: record.Type, SetID: record.SetID}
			fate := c.fateIn(stateOf(snapshot.RRset(h.Zones.Views.ByName[name.View], key)))
			if _, isYielded := next[name]; fate == undone && !isYielded {
				next[name] = Yield{name, c.Owner, time.Now().UTC()}
			}
			isChanged[name], isContested[name] = true, isContested[name] || fate != inEffect
		case unknownRole:
		}
	}
	// The listing that seemed to undo a change may have been older than that change.
	maps.DeleteFunc(next, func(name Name, _ Yield) bool { return isChanged[name] && !isContested[name] })
	y.yielded, y.stored = next, nil
	return next
}

func (y *Yields) isEmpty() bool {
	y.mu.Lock()
	defer y.mu.Unlock()
	return len(y.changes)+len(y.yielded) == 0
}

// Last returns the last result of Heartbeats.Yielded, without the names that were confirmed since.
func (y *Yields) Last() YieldedNames {
	y.mu.Lock()
	defer y.mu.Unlock()
	return y.yielded
}

// Confirm lets this cluster change some names once more, and reports whether there are any.
func (y *Yields) Confirm(isConfirmed func(Yield) bool) (hasAny bool) {
	y.mu.Lock()
	defer y.mu.Unlock()
	before, next := y.yielded, maps.Clone(y.yielded)
	maps.DeleteFunc(next, func(_ Name, yield Yield) bool { return isConfirmed(yield) })
	maps.DeleteFunc(y.changes, func(record changedRecord, _ change) bool { return before[record.Name] != next[record.Name] })
	y.yielded, y.stored = next, nil
	return len(next) < len(before)
}

// StoredYields is the part of Yields that survives a restart.
type StoredYields struct {
	Names   []Yield  `json:"names,omitempty"`
	Changes []change `json:"changes,omitempty"`
}

// maxStored limits each list of StoredYields, so that it fits into a Lease. A forgotten name is changed once more.
const maxStored = 100

// Stored returns the state for the next start.
func (y *Yields) Stored() StoredYields {
	y.mu.Lock()
	defer y.mu.Unlock()
	if y.stored == nil {
		names := slices.SortedFunc(maps.Values(y.yielded), func(a, b Yield) int { return a.compare(b.Name) })
		changes := slices.SortedFunc(maps.Values(y.changes), func(a, b change) int {
			return cmp.Or(a.compare(b.Name), cmp.Compare(a.Type, b.Type), cmp.Compare(a.SetID, b.SetID))
		})
		y.stored = &StoredYields{names[:min(len(names), maxStored)], changes[:min(len(changes), maxStored)]}
	}
	return *y.stored
}

func (n Name) compare(other Name) int {
	return cmp.Or(cmp.Compare(n.Host, other.Host), cmp.Compare(n.View, other.View))
}

// Restore continues with the result of Stored. It forgets this replica's own changes, because another leader may have made later ones.
func (y *Yields) Restore(state StoredYields) {
	y.mu.Lock()
	defer y.mu.Unlock()
	y.changes, y.yielded, y.stored = map[changedRecord]change{}, YieldedNames{}, nil
	for _, yield := range state.Names {
		y.yielded[yield.Name] = yield
	}
	for _, c := range state.Changes {
		y.changes[c.changedRecord] = c
	}
}
