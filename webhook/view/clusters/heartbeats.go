package clusters

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/spokedns/spokedns/internal/dnsname"
	"github.com/spokedns/spokedns/webhook/view/parallel"
	"github.com/spokedns/spokedns/webhook/view/problem"
	"github.com/spokedns/spokedns/webhook/view/share"
	"github.com/spokedns/spokedns/webhook/view/write"
	"github.com/spokedns/spokedns/webhook/view/zones"
)

// Heartbeats writes this installation's own heartbeats: a TXT record in each zone in which it has names, which shows that this cluster
// runs and uses its owner ID.
type Heartbeats struct {
	Zones  *zones.Lister
	Writer Writer
	Memory *HeartbeatMemory
	Yields *Yields

	Enabled bool // otherwise, existing heartbeats are removed
	Owner   string
	Version string
	// Cluster returns an opaque identity of this cluster. If it is nil, the heartbeat of this owner ID is neither written nor checked.
	Cluster func(ctx context.Context) (string, error)
	// IsRemoved reports whether the cluster is being removed, and has no records left.
	IsRemoved func() bool

	DryRun bool
	Log    *slog.Logger
}

// Exist reports whether the last listing of a zone has a heartbeat of this cluster. While its identity is unknown, every heartbeat with its
// owner ID counts.
func (h *Heartbeats) Exist() bool { return h.existFor(h.Memory.clusterID()) }

func (h *Heartbeats) existFor(cluster string) bool {
	snapshot := h.Zones.Last()
	if h.Cluster == nil || snapshot == nil {
		return false
	}
	return slices.ContainsFunc(snapshot.Contents, func(l zones.Content) bool { return l.Shared.HasHeartbeatOf(cluster) })
}

// MayShareOwnerID reports whether a zone may have the heartbeat of another cluster with this owner ID.
func (h *Heartbeats) MayShareOwnerID() bool { return h.Zones.Last() == nil || h.Memory.hasProblems() }

// haveWork reports whether there are heartbeats to write or to remove.
func (h *Heartbeats) haveWork() bool {
	if h.Cluster == nil || h.DryRun {
		return false
	}
	const anyCluster = ""
	return h.Enabled || h.existFor(anyCluster)
}

// Update writes the heartbeats that are due, or removes them if they are turned off. Calls must not overlap.
func (h *Heartbeats) Update(ctx context.Context) error {
	snapshot := h.Zones.Last()
	if !h.haveWork() {
		h.Memory.forgetProblems(func(zoneKey) bool { return true })
		return nil
	}
	knowsZones := h.Zones.Ready() == nil // otherwise the listing reports why not
	if !knowsZones || h.Zones.IsWriting() || time.Now().Before(h.Memory.listAfter) {
		return nil
	}
	isOld := snapshot == nil || time.Since(snapshot.ListedAt) > share.ReadInterval
	if !isOld && len(h.review(ctx, snapshot)) == 0 {
		return nil
	}

	// The last listing only shows whether there may be work. What is written follows from a new one.
	snapshot, err := h.Zones.ListBeforeWrite(ctx)
	if err != nil {
		h.Memory.listAfter = time.Now().Add(time.Minute)
	}
	if snapshot != nil { // despite an error, some zones may have been listed
		viewOf := func(u *sharedUpdate) *zones.View { return u.View }
		zones.InParallel(mostUrgent(h.review(ctx, snapshot)), viewOf, func(u *sharedUpdate) { h.write(ctx, u, snapshot) })
	}
	return err
}

// mostUrgent returns the updates that are made in one call: a few for each view, the oldest heartbeats first. Otherwise the changes of
// names would wait behind the heartbeats of all zones.
func mostUrgent(due []*sharedUpdate) (urgent []*sharedUpdate) {
	const callsPerRound = 100 // at one call in five seconds, all heartbeats are written long before they expire
	slices.SortStableFunc(due, func(a, b *sharedUpdate) int { return a.lastSeen.Compare(b.lastSeen) })
	counts := map[*zones.View]int{}
	for _, u := range due {
		if counts[u.View]++; counts[u.View] <= 1+len(due)/callsPerRound {
			urgent = append(urgent, u)
		}
	}
	return urgent
}

// mayCreate reports whether all zones show that no other cluster runs with this owner ID. Otherwise the names with that ID may be those of
// the other cluster, which then needs the place for its own heartbeat.
func (h *Heartbeats) mayCreate(clusterID string, snapshot *zones.Snapshot) bool {
	for _, membership := range snapshot.Zoning.Of {
		if membership.IsPending() {
			return false
		}
	}
	return !slices.ContainsFunc(snapshot.Contents, func(content zones.Content) bool {
		if content.Shared == nil { // the zone has never been listed
			return false
		}
		existing, found := content.Shared.OwnInstallation()
		return found && existing.Cluster != clusterID && existing.PresenceAt(time.Now()) == share.Running
	})
}

// domainFor returns where a zone gets this cluster's heartbeat, or "" if it has no names there, or may not write one.
func (h *Heartbeats) domainFor(content *zones.Content, snapshot *zones.Snapshot, mayCreate bool) string {
	if _, exists := content.Shared.OwnInstallation(); exists {
		for range snapshot.OwnNames(content) {
			return content.Zone // the heartbeat stays where it is
		}
		return ""
	}
	for _, domain := range heartbeatDomains(content.ViewZone, slices.Collect(snapshot.OwnNames(content))) {
		if mayCreate && !h.Memory.isDenied(content.View, domain) {
			return domain
		}
	}
	return ""
}

// review reports the zones in which this cluster cannot have a heartbeat, and returns the changes that are due.
func (h *Heartbeats) review(ctx context.Context, snapshot *zones.Snapshot) (updates []*sharedUpdate) {
	clusterID, clusterErr := h.Cluster(ctx)
	h.Memory.noteClusterID(clusterID)
	own := share.Installation{Owner: h.Owner, Cluster: clusterID, Version: h.Version, LastSeen: time.Now()}
	wantsHeartbeat := h.Enabled && !h.IsRemoved()
	isUnlisted := func(zone zoneKey) bool {
		return snapshot.ContentOf(h.Zones.Views.ByName[zone.view].In(zone.name)) == nil
	}
	h.Memory.forgetProblems(isUnlisted)
	mayCreate := h.mayCreate(clusterID, snapshot)

	for i := range snapshot.Contents {
		content := &snapshot.Contents[i]
		if content.Failed {
			continue
		}
		if clusterErr != nil && content.View.HasHeartbeats() {
			h.note(ctx, content.ViewZone, problem.HeartbeatFailed, "the heartbeat is not updated: "+clusterErr.Error())
			continue
		}
		domain := ""
		if wantsHeartbeat && content.View.HasHeartbeats() {
			domain = h.domainFor(content, snapshot, mayCreate)
		}
		changes := h.Memory.announcer(content.ViewZone).Due(content.Shared, snapshot.ListedAt, own, domain)
		existing, _ := content.Shared.OwnInstallation()
		ownerIDProblem := h.WhyOwnerIDIsInUse(ctx, content, h.Owner)
		switch {
		case len(changes) > 0:
			updates = append(updates, &sharedUpdate{ViewZone: content.ViewZone, changes: changes, lastSeen: existing.LastSeen})
		case ownerIDProblem != noHeartbeatProblem:
			h.note(ctx, content.ViewZone, problem.OwnerIDInUse, ownerIDProblem)
		case domain == "", time.Since(existing.LastSeen) < share.ShortestInterval: // a recent heartbeat of this cluster ends any earlier problem
			h.Memory.forgetProblem(content.ViewZone)
		}
		if ofCopy := h.Memory.announcer(content.ViewZone).CopyDue(content.Shared, own, wantsHeartbeat); len(changes) == 0 && ofCopy != nil {
			updates = append(updates, &sharedUpdate{ViewZone: content.ViewZone, changes: ofCopy, isOfCopy: true})
		}
	}
	return updates
}

func (h *Heartbeats) write(ctx context.Context, u *sharedUpdate, snapshot *zones.Snapshot) {
	err := parallel.Caught(func() (err error) {
		u.result, err = h.Writer.WriteShared(ctx, u.ViewZone, u.changes, snapshot)
		if u.result == write.SharedOvertaken {
			return errors.New("another program has written this record")
		}
		return err
	})()
	if u.isOfCopy { // the zone already has a problem that says more
		if err != nil {
			h.Memory.announcer(u.ViewZone).CopyFailed(time.Now())
		}
		return
	}
	if key := u.changes[0].Key(); u.changes[0].Old == nil && u.result == write.SharedDenied {
		// Narrow permissions are no fault. doctor says what is unprotected, if no other domain is allowed either.
		h.Memory.noteDenied(u.View, dnsname.Parent(dnsname.Parent(key.Name)))
		h.Log.InfoContext(ctx, "the heartbeat may not be written here", "view", u.View.Name, "record", key.String(), "reason", err)
		return
	}
	h.Memory.announcer(u.ViewZone).Attempted(time.Now())
	why := noHeartbeatProblem
	if err != nil {
		why = fmt.Sprintf("the heartbeat %s cannot be written, so other clusters cannot tell that this one runs: %v", u.changes[0].Key(), err)
	}
	h.note(ctx, u.ViewZone, problem.HeartbeatFailed, why)
}

const onlyOwnAreDeleted = "nothing is deleted except what this cluster has created itself, because "

// WhyOwnerIDIsInUse returns a message if a zone's records with an owner ID may be those of another cluster, or "". content may be nil.
//
// owner is the ID with which external-dns writes, or "" for the configured one. The two differ after the ID has been corrected, until
// external-dns is restarted.
func (h *Heartbeats) WhyOwnerIDIsInUse(ctx context.Context, content *zones.Content, owner string) string {
	if h.Cluster == nil || content == nil || content.Shared == nil {
		return ""
	}
	existing, found := content.Shared.InstallationOf(cmp.Or(owner, h.Owner))
	hasExpired := existing.Owner != h.Owner && existing.PresenceAt(time.Now()) != share.Running // that of our ID is replaced instead
	if !found || hasExpired {
		return ""
	}
	clusterID, err := h.Cluster(ctx)
	switch {
	case err != nil && h.Enabled:
		return onlyOwnAreDeleted + "the heartbeat of this owner ID may be that of another cluster: " + err.Error()
	case err != nil: // with heartbeats turned off, an unknown identity of this cluster does not stop deletions
		return ""
	case clusterID == existing.Cluster:
		return ""
	}
	return fmt.Sprintf(onlyOwnAreDeleted+"another cluster has a heartbeat with the same owner ID %q (%s). "+
		"Give this cluster its own ID, without --migrate-from-txt-owner. "+
		"If this cluster replaces that one, run `spokedns confirm`, or wait for an hour without a new heartbeat",
		existing.Owner, existing.Record().Name)
}

// WhyCopyMayRun returns a message if another cluster has a copy of this owner ID, and a current heartbeat in any zone. Otherwise it returns
// "".
func (h *Heartbeats) WhyCopyMayRun(ctx context.Context, snapshot *zones.Snapshot) string {
	for _, content := range snapshot.Contents {
		if h.Cluster == nil || content.Shared == nil {
			continue
		}
		if _, hasAny := content.Shared.RunningCopy(h.Owner, "", time.Now()); !hasAny {
			continue
		}
		clusterID, _ := h.Cluster(ctx) // without an identity, every copy is another cluster
		if other, found := content.Shared.RunningCopy(h.Owner, clusterID, time.Now()); found {
			return fmt.Sprintf("it may belong to another cluster that runs with the same owner ID %q (%s). Give that cluster its own ID, "+
				"or run `spokedns confirm`", h.Owner, other.Record().Name)
		}
	}
	return ""
}

const noHeartbeatProblem = ""

// note stores or clears the problem with the heartbeat of a zone, and warns when a problem begins.
func (h *Heartbeats) note(ctx context.Context, at zones.ViewZone, kind problem.Kind, why string) {
	if why == noHeartbeatProblem {
		h.Memory.forgetProblem(at)
		return
	}
	message := fmt.Sprintf("view %s, zone %s: %s", at.View.Name, at.Zone, why)
	if !h.Memory.noteProblem(at, at.Problem(kind, message)) {
		return
	}
	h.Log.WarnContext(ctx, why, "view", at.View.Name, "zone", at.Zone)
}
