package view

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/gauge"
	"github.com/spokedns/spokedns/internal/shell"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Owner is an owner ID that has names or a heartbeat in a zone of a view.
type Owner struct {
	View     string     `json:"view"`
	Zone     string     `json:"zone"`
	ID       string     `json:"id"`
	Own      bool       `json:"own,omitempty"` // it is the owner ID of this installation
	Names    int        `json:"names"`
	State    OwnerState `json:"state"`
	Cluster  string     `json:"cluster,omitempty"` // an opaque identity of its cluster
	Version  string     `json:"version,omitempty"` // of its webhook
	LastSeen time.Time  `json:"lastSeen,omitzero"` // the time of its last heartbeat
}

// OwnerState is what the heartbeat of an owner shows.
type OwnerState string

// The states of an owner.
const (
	OwnerUnknown OwnerState = "unknown" // it writes no heartbeat
	OwnerRunning OwnerState = "running" // its heartbeat is less than an hour old
	OwnerLate    OwnerState = "late"    // its heartbeat is less than a day old
	OwnerSilent  OwnerState = "silent"  // its heartbeat is older
)

// OwnersOf returns the owners of a zone, sorted. It omits removed clusters that have left nothing but their heartbeat.
func OwnersOf(content *zones.Content, snapshot *zones.Snapshot) (all []Owner) {
	states := map[share.Presence]OwnerState{
		share.Unknown: OwnerUnknown, share.Running: OwnerRunning, share.Late: OwnerLate, share.Gone: OwnerSilent,
	}
	names := snapshot.NamesByOwner(content)
	installations := content.Shared.Installations()
	ids := slices.Collect(maps.Keys(names))
	ids = slices.AppendSeq(ids, maps.Keys(installations))
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		last := installations[id]
		owner := Owner{
			View: content.View.Name, Zone: content.Zone, ID: id, Own: snapshot.StateOfID(id).MayBeOurs(), Names: names[id],
			State: states[last.PresenceAt(snapshot.ListedAt)], Cluster: last.Cluster, Version: last.Version, LastSeen: last.LastSeen,
		}
		if owner.Names > 0 || owner.State != OwnerSilent {
			all = append(all, owner)
		}
	}
	return all
}

// silentOwners returns the other owners that still have names, but have written no heartbeat for a day. snapshot may be nil.
func silentOwners(snapshot *zones.Snapshot) (silent []Owner) {
	if snapshot == nil {
		return nil
	}
	isGone := func(i share.Installation) bool { return i.PresenceAt(snapshot.ListedAt) == share.Gone }
	for i := range snapshot.Contents {
		content := &snapshot.Contents[i]
		installations := slices.Collect(maps.Values(content.Shared.Installations()))
		if slices.ContainsFunc(installations, isGone) { // counting names takes time
			silent = append(silent, OwnersOf(content, snapshot)...)
		}
	}
	return slices.DeleteFunc(silent, func(o Owner) bool { return o.Own || o.State != OwnerSilent })
}

// silentOwnerProblems returns a problem for each zone of each silent owner. Those of one owner have the same message.
func silentOwnerProblems(snapshot *zones.Snapshot) (all []problem.Problem) {
	for _, o := range silentOwners(snapshot) {
		all = append(all, problem.Problem{
			Kind: problem.OwnerSilent, View: o.View, Zone: o.Zone,
			Message: fmt.Sprintf("owner %q still has names, but has been silent for a day. Others can get its addresses", o.ID),
			Fix:     "if its cluster was removed, use `spokedns takeover --from-owner=" + shell.Quote(o.ID) + " --delete-unrequested`",
		})
	}
	return all
}

// countSilentOwners updates the metric of silent owners.
func (m *Metrics) countSilentOwners(snapshot *zones.Snapshot) {
	silent := gauge.NewUpdate(m.silentOwners)
	for _, o := range silentOwners(snapshot) {
		silent.Set(float64(o.Names), o.View, o.Zone, o.ID)
	}
	silent.DeleteOthers()
}
