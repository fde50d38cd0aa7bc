package view

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/internal/base/parallel"
	"github.com/spokedns/spokedns/webhook/internal/publishing/share"
	"github.com/spokedns/spokedns/webhook/internal/publishing/write"
	"github.com/spokedns/spokedns/webhook/internal/publishing/zones"
)

// heartbeats is the state of this installation's own heartbeats: a TXT record in each zone, which shows that this cluster runs and uses
// its owner ID. In the keys of the maps, the name is that of a zone.
type heartbeats struct {
	announcers map[hostKey]*share.Announcer // each decides when the heartbeat of its zone is due
	listAfter  time.Time                    // the earliest time at which a failed listing is repeated

	mu       sync.Mutex
	problems map[hostKey]string // why the heartbeat of a zone is not written
}

// hasHeartbeats reports whether the last listing of a zone has a heartbeat with this owner ID.
func (p *Provider) hasHeartbeats() bool {
	snapshot := p.zones.Last()
	if p.config.Cluster == nil || snapshot == nil {
		return false
	}
	return slices.ContainsFunc(snapshot.Contents, func(l zones.Content) bool {
		_, found := l.Shared.OwnInstallation()
		return found
	})
}

// managesHeartbeats reports whether there are heartbeats to write or to remove.
func (p *Provider) managesHeartbeats() bool {
	if p.config.Cluster == nil || p.config.DryRun {
		return false
	}
	return p.config.Heartbeat || p.hasHeartbeats()
}

// updateHeartbeats writes the heartbeats that are due, or removes them if they are turned off.
func (p *Provider) updateHeartbeats(ctx context.Context) error {
	snapshot := p.zones.Last()
	if !p.managesHeartbeats() {
		p.heartbeats.forgetProblems(func(hostKey) bool { return true })
		return nil
	}
	if p.Ready() != nil || time.Now().Before(p.heartbeats.listAfter) {
		return nil
	}
	isOld := snapshot == nil || time.Since(snapshot.ListedAt) > share.ReadInterval
	if !isOld && len(p.reviewHeartbeats(ctx, snapshot)) == 0 {
		return nil
	}

	// The last listing only shows whether there may be work. What is written follows from a new one.
	snapshot, err := p.zones.ListBeforeWrite(ctx)
	if err != nil {
		p.heartbeats.listAfter = time.Now().Add(time.Minute)
	}
	if snapshot != nil { // despite an error, some zones may have been listed
		viewOf := func(u *sharedUpdate) *zones.View { return u.View }
		zones.InParallel(p.reviewHeartbeats(ctx, snapshot), viewOf, func(u *sharedUpdate) { p.writeHeartbeat(ctx, u, snapshot) })
	}
	return err
}

// reviewHeartbeats reports the zones in which this cluster cannot have a heartbeat, and returns the changes that are due.
func (p *Provider) reviewHeartbeats(ctx context.Context, snapshot *zones.Snapshot) (updates []*sharedUpdate) {
	clusterID, clusterErr := p.config.Cluster(ctx)
	own := share.Installation{Owner: p.config.Registry.Owner(), Cluster: clusterID, Version: p.config.Version, LastSeen: time.Now()}
	isDrained := p.config.rails().EmptiesZones() && p.recordsDrained() == nil // the cluster is being removed, and has no records left
	wantsHeartbeat := p.config.Heartbeat && !isDrained
	isUnlisted := func(zone hostKey) bool { return listingOf(snapshot, p.views.ByName[zone.view].In(zone.name)) == nil }
	p.heartbeats.forgetProblems(isUnlisted)

	for i := range snapshot.Contents {
		content := &snapshot.Contents[i]
		if content.Failed {
			continue
		}
		if clusterErr != nil {
			p.noteHeartbeat(ctx, content.ViewZone, reasonHeartbeatFailed, "the heartbeat is not updated: "+clusterErr.Error())
			continue
		}
		changes := p.heartbeats.announcer(content.ViewZone).Due(content.Shared, snapshot.ListedAt, own, wantsHeartbeat)
		existing, _ := content.Shared.OwnInstallation()
		ownerIDProblem := p.whyOwnerIDIsInUse(ctx, content)
		switch {
		case len(changes) > 0:
			updates = append(updates, &sharedUpdate{ViewZone: content.ViewZone, changes: changes})
		case ownerIDProblem != noHeartbeatProblem:
			p.noteHeartbeat(ctx, content.ViewZone, reasonOwnerIDInUse, ownerIDProblem)
		case time.Since(existing.LastSeen) < share.ShortestInterval: // a recent heartbeat of this cluster ends any earlier problem
			p.heartbeats.forgetProblem(content.ViewZone)
		}
	}
	return updates
}

func (p *Provider) writeHeartbeat(ctx context.Context, u *sharedUpdate, snapshot *zones.Snapshot) {
	p.heartbeats.announcer(u.ViewZone).Attempted(time.Now())
	err := parallel.Caught(func() (err error) {
		u.result, err = p.writer.WriteShared(ctx, u.ViewZone, u.changes, snapshot)
		if u.result == write.SharedOvertaken {
			return errors.New("another program has written this record")
		}
		return err
	})()
	problem := noHeartbeatProblem
	if err != nil {
		problem = fmt.Sprintf("the heartbeat %s cannot be written, so other clusters cannot tell that this one runs: %v", u.changes[0].Key(), err)
	}
	p.noteHeartbeat(ctx, u.ViewZone, reasonHeartbeatFailed, problem)
}

// whyOwnerIDIsInUse returns a message if a zone's records with our owner ID may be those of another cluster, or "". content may be nil.
func (p *Provider) whyOwnerIDIsInUse(ctx context.Context, content *zones.Content) string {
	if p.config.Cluster == nil || content == nil || content.Shared == nil {
		return ""
	}
	existing, found := content.Shared.OwnInstallation()
	if !found {
		return ""
	}
	clusterID, err := p.config.Cluster(ctx)
	switch {
	case err != nil && p.config.Heartbeat:
		return "nothing is deleted, because the heartbeat of this owner ID may be that of another cluster: " + err.Error()
	case err != nil: // with heartbeats turned off, an unknown identity of this cluster does not stop deletions
		return ""
	case clusterID == existing.Cluster:
		return ""
	}
	return fmt.Sprintf("nothing is deleted, because another cluster has a heartbeat with the same owner ID %q. "+
		"Give this cluster its own ID, without --migrate-from-txt-owner. "+
		"If this cluster replaces that one, deletions begin after an hour without a new heartbeat, or when you delete %s",
		existing.Owner, existing.Record().Key)
}

// The reasons of Events about heartbeats.
const (
	reasonHeartbeatFailed = "HeartbeatFailed"
	reasonOwnerIDInUse    = "OwnerIDInUse"
)

const noHeartbeatProblem = ""

// noteHeartbeat stores or clears the problem with the heartbeat of a zone, and warns when a problem begins.
func (p *Provider) noteHeartbeat(ctx context.Context, at zones.ViewZone, reason, problem string) {
	key := hostKey{at.View.Name, at.Zone}
	message := fmt.Sprintf("view %s, zone %s: %s", at.View.Name, at.Zone, problem)
	p.heartbeats.mu.Lock()
	_, hadProblem := p.heartbeats.problems[key]
	p.heartbeats.problems[key] = message
	if problem == noHeartbeatProblem {
		delete(p.heartbeats.problems, key)
	}
	p.heartbeats.mu.Unlock()

	if hadProblem || problem == noHeartbeatProblem {
		return
	}
	p.log.WarnContext(ctx, problem, "view", at.View.Name, "zone", at.Zone)
	if p.config.Warn != nil {
		p.config.Warn(ctx, reason, message)
	}
}

func (h *heartbeats) announcer(at zones.ViewZone) *share.Announcer {
	h.mu.Lock()
	defer h.mu.Unlock()
	key := hostKey{at.View.Name, at.Zone}
	if h.announcers[key] == nil {
		h.announcers[key] = &share.Announcer{}
	}
	return h.announcers[key]
}

// forgetProblem discards the problem of one zone.
func (h *heartbeats) forgetProblem(at zones.ViewZone) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.problems, hostKey{at.View.Name, at.Zone})
}

// forgetProblems discards the problems of some zones.
func (h *heartbeats) forgetProblems(selects func(zone hostKey) bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.DeleteFunc(h.problems, func(zone hostKey, _ string) bool { return selects(zone) })
}

func (h *heartbeats) notes() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Sorted(maps.Values(h.problems))
}
