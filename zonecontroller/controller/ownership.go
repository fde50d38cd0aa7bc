package controller

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/internal/checkpoint"
	"github.com/spokedns/spokedns/zonecontroller/internal/limit"
	"github.com/spokedns/spokedns/zonecontroller/internal/recall"
)

// awaitRecords is how long the records of missing DNSRecords are kept after the last of the others has arrived.
const awaitRecords = time.Hour

// ownership says who owns each RRset of a zone, and since when its DNSRecord is missing. It belongs to the zone on its servers, and not to
// a DNSZone: one that is restored, created again or given another name continues it. Only the zone's reconciliation uses it.
type ownership struct {
	ledger     Ledger                 // which RRsets are ours; it is written before they are published
	checkpoint *checkpoint.Checkpoint // stores the other fields, after the RRsets are published
	versions   checkpoint.Records     // the last published version of each DNSRecord
	tenures    content.Tenures        // who has the hosts that have changed hands, and who may return

	missing      map[types.NamespacedName]bool // the DNSRecords of the former DNSZone that have not arrived at this one
	missingSince time.Time

	limit limit.State // the recent losses, and the RRsets whose deletion is blocked

	deletions        recall.State // the DNSRecords that were deleted recently
	hasSeenDeletions bool         // this process has compared the versions with the DNSRecords

	unsavedMarks map[backend.Key]bool // marks of copies that the ledger has not accepted yet

	formerVersions []string // digests of RRsets that we have deleted or replaced, the oldest first
}

// newOwnership returns the ownership in a checkpoint, for the DNSZone with a UID. records are the DNSRecords of that DNSZone.
func newOwnership(ledger Ledger, c *checkpoint.Checkpoint, zone types.UID, records []v1alpha1.DNSRecord, now time.Time) *ownership {
	o := &ownership{
		ledger: ledger, checkpoint: c, versions: c.Records(), missing: map[types.NamespacedName]bool{}, missingSince: now,
		unsavedMarks: map[backend.Key]bool{}, formerVersions: c.Zone().FormerVersions, limit: limit.State{Block: c.Zone().Block},
		tenures: c.Zone().Tenures, deletions: c.Zone().Deletions,
	}
	saved := c.Zone()
	if saved.UID == zone {
		return o
	}
	present := presentAmong(records)
	for id := range o.versions {
		if !present[id] {
			o.missing[id] = true
		}
	}
	if saved.Missing.For == zone {
		o.missingSince = saved.Missing.Since
		for i := range records { // some may have arrived while no controller was running
			if _, isPublished := o.versions[keyOf(&records[i])]; isPublished && records[i].CreationTimestamp.After(o.missingSince) {
				o.missingSince = records[i].CreationTimestamp.Time
			}
		}
	}
	return o
}

// saved returns what was last saved about the whole zone.
func (o *ownership) saved() checkpoint.Zone { return o.checkpoint.Zone() }

// isEmpty reports whether no server has served the zone under this ownership.
func (o *ownership) isEmpty() bool {
	return len(o.versions) == 0 && !slices.ContainsFunc(o.saved().Servers, func(s checkpoint.Server) bool { return s.Serial != 0 })
}

// isRenamedTo reports whether a DNSZone has got the zone by a renaming. A DNSRecord that does not exist is then deleted, and not late.
func (o *ownership) isRenamedTo(zone types.UID) bool {
	return slices.Contains(o.saved().RenamedTo, zone)
}

func (o *ownership) has(key backend.Key) bool { return o.ledger.Has(o.saved().Ledger, key) }

func (o *ownership) keys() []backend.Key { return o.ledger.Keys(o.saved().Ledger) }

func (o *ownership) add(ctx context.Context, keys []backend.Key) error {
	return o.ledger.Add(ctx, o.saved().Ledger, keys)
}

func (o *ownership) strike(ctx context.Context, keys []backend.Key) error {
	return o.ledger.Strike(ctx, o.saved().Ledger, keys)
}

// noteArrivals ends the wait for the DNSRecords that are present or replaced, and for all others once its time is over.
func (o *ownership) noteArrivals(present map[types.NamespacedName]bool, now time.Time) {
	for id := range o.missing {
		if present[id] {
			o.missingSince = now
		}
		if _, isPublished := o.versions[id]; present[id] || !isPublished {
			delete(o.missing, id)
		}
	}
	if !now.Before(o.deadline()) {
		clear(o.missing)
	}
}

// deadline returns when the records of missing DNSRecords are deleted, or zero if none is missing.
func (o *ownership) deadline() time.Time {
	if len(o.missing) == 0 {
		return time.Time{}
	}
	return o.missingSince.Add(awaitRecords)
}

// problems reports the missing DNSRecords.
func (o *ownership) problems() []readiness {
	if len(o.missing) == 0 {
		return nil
	}
	byName := func(a, b types.NamespacedName) int { return strings.Compare(a.String(), b.String()) }
	return []readiness{{reason: ReasonRestoring, message: fmt.Sprintf(
		"DNSRecords of the zone's former DNSZone are missing (%d), such as %s; their records are kept at least until %s",
		len(o.missing), slices.MinFunc(slices.Collect(maps.Keys(o.missing)), byName), o.deadline().UTC().Format(time.TimeOnly+" MST"),
	)}}
}

// notePublished stores the versions that the primaries have accepted.
func (o *ownership) notePublished(p *plan, primaries []*primary) {
	if !slices.ContainsFunc(primaries, func(s *primary) bool { return s.updated }) {
		return
	}
	for id := range o.versions {
		if _, wanted := p.parts[id]; !wanted {
			delete(o.versions, id)
			delete(o.missing, id)
		}
	}
	arrived := checkpoint.Records{}
	for id, part := range p.parts {
		if p.withheld[part.Key] == nil && !slices.ContainsFunc(primaries, func(s *primary) bool { return s.failed[part.Key] != nil }) {
			if o.versions[id].Key != part.Key {
				arrived[id] = part
			}
			o.versions[id] = part
		}
	}
	o.deletions = o.deletions.Without(arrived)
}

// history returns the published versions, for the decision which DNSRecords the zone gets.
func (o *ownership) history(kept keptRecords) content.History {
	return content.History{Published: o.versions, Held: kept.held, Absent: kept.absent, Refused: map[types.NamespacedName]content.Fault{}}
}

// save stores the ownership together with the other facts about the zone in next, whose UID is that of the current DNSZone.
func (o *ownership) save(ctx context.Context, next checkpoint.Zone) error {
	next.Ledger, next.FormerVersions, next.Block = o.saved().Ledger, o.formerVersions, o.limit.Block
	next.Tenures, next.Deletions = checkpoint.Fitting(o.tenures), checkpoint.FittingDeletions(o.deletions)
	if len(o.missing) > 0 { // the former UID makes the next process wait, too
		next.Missing = checkpoint.Missing{For: next.UID, Since: o.missingSince.UTC().Truncate(time.Second)}
		next.UID, next.RenamedTo = o.saved().UID, o.saved().RenamedTo
	}
	if len(servedPrimaries(next.Servers)) == 0 { // a server can keep the zone after its DNSServer was deleted
		next.LastPrimaries = servedPrimaries(o.saved().Places())
	}
	return o.checkpoint.Save(ctx, next, o.versions)
}

// merge adds the ownerships that former DNSZones have left on some servers, and starts the wait for their DNSRecords. The caller must
// then read the checkpoint like a restored one.
func (o *ownership) merge(
	ctx context.Context, former []*checkpoint.Checkpoint, servers []checkpoint.Server, wait checkpoint.Missing,
) error {
	versions := checkpoint.Records{}
	for _, c := range former {
		if err := o.ledger.Load(ctx, c.Zone().Ledger); err != nil {
			return err
		}
		if err := o.add(ctx, o.ledger.Keys(c.Zone().Ledger)); err != nil {
			return err
		}
		maps.Copy(versions, c.Records())
	}
	maps.Copy(versions, o.versions)

	next, first := o.saved(), former[0].Zone()
	next.UID, next.RenamedTo, next.Missing = first.UID, first.RenamedTo, wait
	if o.isEmpty() {
		next.Signing, next.ServerReferences, next.RecordReferences = first.Signing, first.ServerReferences, first.RecordReferences
		next.FormerVersions, next.Block, next.Tenures = first.FormerVersions, first.Block, first.Tenures
	}
	// The servers are saved after all versions, because the next process does not repeat the merge once it finds them.
	if err := o.checkpoint.Save(ctx, next, versions); err != nil {
		return err
	}
	next.Servers = slices.Concat(next.Servers, servers)
	return o.checkpoint.Save(ctx, next, versions)
}

// limitFormer limits the ownership of a former DNSZone to the servers that this one has not got. Without a primary, it is deleted.
func (o *ownership) limitFormer(ctx context.Context, former *checkpoint.Checkpoint, remaining []checkpoint.Server) error {
	rest := former.Zone()
	rest.Servers, rest.LastPrimaries = remaining, nil
	switch {
	case rest.Ledger == o.saved().Ledger: // an interrupted process has left the checkpoint under two names
		return former.Drop(ctx)
	case len(servedPrimaries(remaining)) > 0:
		return former.Save(ctx, rest, former.Records())
	}
	return (&ownership{ledger: o.ledger, checkpoint: former}).drop(ctx)
}

// leave keeps the whole ownership for the next DNSZone.
func (o *ownership) leave(ctx context.Context, renamedTo []types.UID) error {
	if !o.checkpoint.Exists() {
		return nil
	}
	left := o.saved()
	left.RenamedTo = renamedTo
	return o.checkpoint.Save(ctx, left, o.versions)
}

// leaveOn stores a separate ownership of some RRsets on one server, for the DNSZone that gets the zone there.
func (o *ownership) leaveOn(ctx context.Context, server checkpoint.Server, next *successor, keys []backend.Key) error {
	if !o.checkpoint.Exists() {
		return nil
	}
	left := o.saved()
	sum := sha256.Sum256([]byte(string(left.Ledger) + server.Name))
	left.Ledger = types.UID(fmt.Sprintf("%x", sum[:16]))
	left.Servers, left.LastPrimaries, left.RenamedTo = []checkpoint.Server{server}, nil, []types.UID{next.zone.UID}
	if err := o.ledger.Add(ctx, left.Ledger, keys); err != nil {
		return err
	}
	return o.checkpoint.SaveDetached(ctx, left, next.versions)
}

// drop deletes all that is stored, after the zone has left its servers.
func (o *ownership) drop(ctx context.Context) error {
	if err := o.ledger.Drop(ctx, o.saved().Ledger); err != nil {
		return fmt.Errorf("drop the ledger: %w", err)
	}
	return o.checkpoint.Drop(ctx)
}
