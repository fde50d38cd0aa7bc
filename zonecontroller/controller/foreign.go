package controller

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/internal/archive"
	"github.com/spokedns/spokedns/zonecontroller/internal/checkpoint"
)

// Foreign RRsets are RRsets that other programs have created. They only exist on the zone's servers, so if a server loses them, they are
// restored from another server.

// foreignRecords preserves the foreign RRsets during one reconciliation: when a zone is created, lost, moved, split or deleted.
type foreignRecords struct {
	task
	state        *zoneState
	servers      []v1alpha1.DNSServer // all DNSServers
	above, below []v1alpha1.DNSZone   // as in reconciliation
	archive      *archive.Archive
	checkpoints  *checkpoint.Store
}

// foreignSets returns the RRsets of a server that are neither specified nor published by us, without the SOA.
func foreignSets(live []backend.RRset, ours func(backend.Key) bool) map[backend.Key]*backend.RRset {
	out := map[backend.Key]*backend.RRset{}
	for i := range live {
		if set := &live[i]; set.Type != "SOA" && !ours(set.Key) {
			out[set.Key] = set
		}
	}
	return out
}

// allSets returns the RRsets of a server without the SOA.
func allSets(live []backend.RRset) map[backend.Key]*backend.RRset {
	return foreignSets(live, func(backend.Key) bool { return false })
}

// differences returns the sorted keys of RRsets that differ between servers.
func differences(servers []map[backend.Key]*backend.RRset) []backend.Key {
	differ := map[backend.Key]bool{}
	for i := 1; i < len(servers); i++ {
		a, b := servers[0], servers[i]
		for key, set := range a {
			if o := b[key]; o == nil || !sameSet(set, o) {
				differ[key] = true
			}
		}
		for key := range b {
			if a[key] == nil {
				differ[key] = true
			}
		}
	}
	return slices.SortedFunc(maps.Keys(differ), content.CompareKeys)
}

// restoration returns the changes that restore lost foreign RRsets from another server. Existing ones are kept even if
// they differ, because it is unknown which version is newer.
func restoration(has, peer map[backend.Key]*backend.RRset) []backend.Change {
	var changes []backend.Change
	for _, key := range slices.SortedFunc(maps.Keys(peer), content.CompareKeys) {
		if has[key] == nil {
			changes = append(changes, backend.Change{New: peer[key]})
		}
	}
	return content.Units(changes)
}

func sameSet(a, b *backend.RRset) bool { return a.TTL == b.TTL && a.Same(b) }

// completePrimaries returns the primaries that have all foreign RRsets.
func completePrimaries(primaries []*primary) []*primary {
	return slices.DeleteFunc(slices.Clone(primaries), func(p *primary) bool {
		isUnreadOrEmpty := p.live == nil
		wasJustCreated := p.filled
		return isUnreadOrEmpty || p.rolledBack || wasJustCreated || p.incomplete
	})
}

// waitForForeign is how long a primary that has lost foreign RRsets waits for a secondary that may have them.
const waitForForeign = 5 * time.Minute

// startWaiting starts the wait for foreign RRsets, unless it has already started, and returns when it ends.
func (z *zoneState) startWaiting(now time.Time) (end time.Time) {
	if z.waitingSince.IsZero() {
		z.waitingSince = now
	}
	return z.waitingSince.Add(waitForForeign)
}

// peerCopy is the content of a server that has the foreign RRsets.
type peerCopy struct {
	live []backend.RRset // nil if no server has the foreign RRsets
	err  error           // a secondary that may have them cannot be reached

	archived   []archive.Copy     // copies in the archive that live includes
	versions   checkpoint.Records // what the DNSRecords of a parent zone have published at the zone's names
	splitMarks []backend.Key      // not empty if the zone hides any RRset of a parent zone
}

// merge adds RRsets to a list, except those that it already has, or that a CNAME excludes.
func merge(sets, more []backend.RRset) []backend.RRset {
	if len(more) == 0 {
		return sets
	}
	all := slices.Clone(sets)
	typesAt := map[string][]string{}
	for _, set := range sets {
		typesAt[set.Name] = append(typesAt[set.Name], set.Type)
	}
	for _, set := range more {
		excludes := func(other string) bool { return content.Displaces(other, set.Type) }
		if !slices.ContainsFunc(typesAt[set.Name], excludes) {
			all = append(all, set)
			typesAt[set.Name] = append(typesAt[set.Name], set.Type)
		}
	}
	return all
}

// copyForEmpty returns the zone content from which empty primaries get the foreign RRsets. It reads nothing if no primary is empty.
// The sources are, in the order of precedence: former addresses of the primaries, other servers, the archive, and the parent zone.
func (f *foreignRecords) copyForEmpty(
	ctx context.Context, primaries []*primary, secondaries []*zoneServer, leaving []*leavingServer,
) peerCopy {
	if !slices.ContainsFunc(primaries, (*primary).lacksZone) {
		return peerCopy{}
	}
	others := slices.Clone(secondaries)
	for _, l := range leaving {
		others = append(others, &l.zoneServer)
		if l.role == v1alpha1.Primary {
			// noteShared later compares this content with that of the new primaries. If it cannot be read, handOver reports that.
			l.beforeFill, _, _ = l.readChecked(ctx)
		}
	}
	from := f.findCopy(ctx, primaries, others)
	for _, p := range primaries {
		from.live = merge(p.inherited, from.live) // inherited is the zone at the primary's former address
	}
	if len(completePrimaries(primaries)) > 0 {
		return from
	}

	isNewZone := !f.state.wasServed() && from.live == nil && from.err == nil
	if isNewZone {
		return f.withArchiveAndParent(ctx, from, primaries)
	}
	return f.withArchive(ctx, from, primaries)
}

// withArchiveAndParent adds the archived RRsets, and those that the parent zone has at the zone's names. Both can exist: while a deleted
// child zone was in the archive, its names may have got further records in the parent zone.
func (f *foreignRecords) withArchiveAndParent(ctx context.Context, from peerCopy, primaries []*primary) peerCopy {
	ofParent := f.copyFromParent(ctx, primaries)
	if ofParent.err != nil {
		return ofParent
	}
	from = f.withArchive(ctx, from, primaries)
	if from.err == nil {
		from.live, from.versions, from.splitMarks = merge(from.live, ofParent.live), ofParent.versions, ofParent.splitMarks
	}
	return from
}

// findCopy returns the content of another primary, or else the latest copy on one of the other servers. A secondary keeps lost
// RRsets until its next transfer. If a server that may have a copy is unavailable, the result has an error until waitForForeign is over.
func (f *foreignRecords) findCopy(ctx context.Context, primaries []*primary, others []*zoneServer) peerCopy {
	if peers := completePrimaries(primaries); len(peers) > 0 {
		return peers[0].verbatim(ctx, peers[0].live)
	}

	var unavailable error
	for _, s := range bestCopyFirst(others) {
		if !s.hasServed() {
			continue
		}
		live, soa, err := s.readZone(ctx)
		isRolledBack := rfc2136.Newer(s.serial, soa.Serial) // the server had a later serial before
		if err == nil && !isRolledBack {
			f.state.noteSerial(soa.Serial)
			return s.verbatim(ctx, live)
		}
		isTemporary := classify(err) == unreachable || errors.As(err, new(*transferError))
		// Do not wait for a deselected primary: handOver copies its RRsets when it is reachable again.
		if unavailable == nil && s.state != v1alpha1.Leaving && isTemporary {
			unavailable = fmt.Errorf("%s: %w", s.name, err)
		}
	}

	if unavailable == nil {
		return peerCopy{}
	}
	if end := f.state.startWaiting(f.now); f.now.Before(end) {
		until := end.UTC().Format(time.TimeOnly + " MST")
		return peerCopy{err: fmt.Errorf("records of other programs may be lost; waiting for them until %s: %w", until, unavailable)}
	}
	return peerCopy{}
}

// bestCopyFirst sorts servers by their serial, the latest first. With equal serials, a server whose copy differs from the primary comes
// first, because the others have lost the same RRsets as the primary.
func bestCopyFirst(servers []*zoneServer) []*zoneServer {
	if i := slices.IndexFunc(servers, func(s *zoneServer) bool { return s.diverged }); i >= 0 {
		servers = slices.Concat(servers[i:], servers[:i])
	}
	return slices.SortedStableFunc(slices.Values(servers), latestSerialFirst)
}

func latestSerialFirst(a, b *zoneServer) int {
	switch {
	case a.serial == b.serial:
		return 0
	case rfc2136.Newer(a.serial, b.serial):
		return -1
	}
	return 1
}

// verbatim returns the server's RRsets in the form in which another server gets exactly the same records.
func (s *zoneServer) verbatim(ctx context.Context, live []backend.RRset) (exact peerCopy) {
	exact.live = live
	server, isSupported := s.conn.DNS.(interface {
		Verbatim(ctx context.Context, zone string, sets []backend.RRset) ([]backend.RRset, error)
	})
	if isSupported {
		exact.live, exact.err = server.Verbatim(ctx, s.zone.Spec.ZoneName, live)
	}
	return exact
}

// readZone transfers the zone from the server.
func (s *zoneServer) readZone(ctx context.Context) ([]backend.RRset, rfc2136.SOA, error) {
	if s.err != nil {
		return nil, rfc2136.SOA{}, s.err
	}
	callTimeout := s.Call
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return transfer(ctx, s.conn.DNS, s.zone.Spec.ZoneName)
}

// planRestoration finds the foreign RRsets that each primary has lost, and stores the changes in its toRestore.
func (f *foreignRecords) planRestoration(ctx context.Context, plan *plan, primaries []*primary, secondaries []*zoneServer) {
	hasCompletePrimary := len(completePrimaries(primaries)) > 0
	hasUnreadPrimary := slices.ContainsFunc(primaries, func(p *primary) bool { return p.live == nil })
	for _, p := range primaries {
		if p.err != nil {
			continue
		}
		canBeCompleted := p.incomplete && hasCompletePrimary
		switch {
		case p.inherited != nil && !p.filled: // it already had a zone, and gets the missing RRsets from its former address
			p.toRestore = p.additionsFrom(merge(p.live, p.inherited), plan)
		case p.rolledBack || canBeCompleted:
			from := f.findCopy(ctx, primaries, secondaries)
			f.planRestorationFrom(from, p, plan, hasUnreadPrimary)
		case p.incomplete:
			// The secondaries have already transferred its incomplete content. Only a primary that was not read can have more.
			p.incomplete = hasUnreadPrimary
		}
	}
}

func (f *foreignRecords) planRestorationFrom(from peerCopy, p *primary, plan *plan, hasUnreadPrimary bool) {
	if from.err != nil {
		p.err = from.err
		return
	}
	p.toRestore = f.state.owners.withoutReturns(p.additionsFrom(from.live, plan), p)
	p.incomplete = from.live == nil && hasUnreadPrimary // no copy was found, but the unread primary may have one
	if p.rolledBack && len(p.toRestore) > 0 {
		// A higher serial would replace the copies on the secondaries. So for a limited time, the restoration must succeed first.
		end := f.state.startWaiting(f.now)
		p.restoreFirst = f.now.Before(end)
	}
}

// additionsFrom returns the changes that add those foreign RRsets of source that the primary lacks.
func (p *primary) additionsFrom(source []backend.RRset, plan *plan) []backend.Change {
	return restoration(foreignSets(p.live, plan.ours), foreignSets(source, plan.ours))
}

// isRestored reports whether the primary has accepted all foreign RRsets that it lacked.
func (p *primary) isRestored() bool {
	return p.err == nil && !slices.ContainsFunc(p.toRestore, func(c backend.Change) bool { return p.failed[c.Key()] != nil })
}
