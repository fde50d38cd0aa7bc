package controller

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// keepError is the reason why a deselected server keeps the zone, without a time limit.
type keepError struct{ error }

// errSameServer means that a selected DNSServer is the same server, for example after the object was renamed.
var errSameServer = errors.New("it is selected under another name")

// errNothingToKeep means that a leaving server does not have the zone, or cannot be read and has never served it.
var errNothingToKeep = errors.New("it has nothing to keep")

// handOver copies the RRsets that only leaving (deselected) primaries have to the selected primaries. It returns the servers from which the
// zone can be removed. The other leaving servers keep the zone until a selected primary serves all records, with keys whose DS records can
// be in the parent zone.
func (r *reconciliation) handOver(
	ctx context.Context, plan *plan, want *desiredZoneSettings, primaries []*primary, secondaries []*zoneServer, leaving []*leavingServer,
) (released []*leavingServer, problems []readiness) {
	selected := allServers(primaries, secondaries)
	serving := slices.DeleteFunc(slices.Clone(primaries), func(p *primary) bool { return p.err != nil })
	whyNotReplaced := r.checkReplacement(primaries, serving)
	needsReplacement := len(primaries) == 0 || r.state.hasLeavingPrimary()
	if needsReplacement && whyNotReplaced != nil {
		want.keepPrimaries = true // the secondaries continue to transfer the zone from their current primaries
	}

	var abandoned []*leavingServer
	whySecondariesStay := whyNotReplaced
	primariesFirst := func(a, b *leavingServer) int { return cmp.Compare(a.role, b.role) }
	for _, l := range slices.SortedStableFunc(slices.Values(leaving), primariesFirst) {
		isObjectDeleted := l.object.DeletionTimestamp != nil
		deletedWithoutPrimary := isObjectDeleted && len(primaries) == 0
		mistake := r.whyServerIsHeld(l.object) // such as a misspelled label; "" if there is none
		var err error                          // why the zone must not be removed from l now
		switch {
		case slices.ContainsFunc(selected, func(s *zoneServer) bool { return isSameServer(l.object, s.object) }):
			err = errSameServer
		case mistake != "" && l.hasServed():
			err = keepError{errors.New("it keeps the zone unchanged: " + mistake)}
			if whyNotReplaced == nil { // the mistake is the only reason to keep the zone
				problems = []readiness{{reason: ReasonHeld, message: "a server was deselected, probably by mistake"}}
			}
		case deletedWithoutPrimary && l.hasServed(): // the DNSZone still requests the zone, and there is nothing to wait for
			abandoned = append(abandoned, l)
			continue
		case deletedWithoutPrimary:
		case l.role == v1alpha1.Primary:
			err = l.handOverPrimary(ctx, plan, serving, whyNotReplaced)
			if whySecondariesStay == nil && errors.As(err, new(keepError)) {
				whySecondariesStay = keepError{fmt.Errorf("it keeps the zone as long as %s does", l.name)}
			}
		case !isObjectDeleted || !slices.ContainsFunc(selected, (*zoneServer).isWorking):
			// A secondary whose DNSServer is deleted only waits if it may be the last server with the zone.
			err = l.checkSecondaryReplaced(ctx, secondaries, whySecondariesStay)
		}
		if err == nil { // despite its other address, l can be one of the selected servers
			err = l.checkDistinct(ctx, selected)
		}
		if isReleased := r.noteHandOver(l, err); isReleased {
			released = append(released, l)
		}
	}
	r.abandon(ctx, abandoned)
	for _, p := range serving {
		r.state.noteSerial(p.serial)
	}
	return released, problems
}

func (s *zoneServer) isWorking() bool { return s.err == nil && s.serves() }

// abandon forgets deleted DNSServers, and leaves the zone on their servers. It saves the RRsets of other programs if it can, because the
// next primary may be another machine.
func (r *reconciliation) abandon(ctx context.Context, servers []*leavingServer) {
	if len(servers) == 0 {
		return
	}
	if r.zone.Spec.DeletionPolicy != v1alpha1.Retain {
		r.foreign.archiveLastCopies(ctx, servers)
	}
	for _, l := range servers {
		r.Events.zone(r.zone, EventOrphaned, "DNSServer %s was deleted; its server keeps the zone, because no primary is selected", l.name)
		delete(r.state.servers, l.name)
	}
}

func allServers(primaries []*primary, secondaries []*zoneServer) []*zoneServer {
	all := slices.Clone(secondaries)
	for _, p := range primaries {
		all = append(all, &p.zoneServer)
	}
	return all
}

// noteHandOver stores the result of a server's handover, and reports whether the removal of the zone from it continues.
func (r *reconciliation) noteHandOver(l *leavingServer, err error) (isReleased bool) {
	switch {
	case errors.Is(err, errSameServer): // the zone stays there, and only the old name is forgotten
		delete(r.state.servers, l.name)
		return false
	case errors.As(err, new(keepError)) && l.object.DeletionTimestamp == nil:
		l.keptAt = r.now
		l.set(v1alpha1.Leaving, err.Error(), r.now)
		return false
	}
	// Any other error is passed on to the removal. So is the keepError of a deleted DNSServer.
	l.err = cmp.Or(err, l.err)
	return true
}

// checkSecondaryReplaced returns why a leaving secondary must keep the zone, or nil.
func (l *leavingServer) checkSecondaryReplaced(ctx context.Context, secondaries []*zoneServer, whyNotReplaced error) error {
	isNew := func(s *zoneServer) bool { return !s.hasServed() }
	if whyNotReplaced == nil && slices.ContainsFunc(secondaries, isNew) {
		whyNotReplaced = keepError{errors.New("it keeps the zone until the new secondaries have it")}
	}
	if whyNotReplaced == nil {
		return nil
	}
	if _, err := l.read(ctx); errors.Is(err, errNothingToKeep) {
		return nil
	}
	return whyNotReplaced
}

// ownKeysAfter is how long a promoted secondary may still answer with the keys of its former primary.
const ownKeysAfter = 5 * time.Second

// checkReplacement returns why no selected primary can replace a leaving server, or nil.
func (r *reconciliation) checkReplacement(primaries, serving []*primary) error {
	hasTrustedKeys := func(p *primary) bool {
		mayHaveFormerKeys := len(p.ds) > 0 && r.now.Sub(p.since) < ownKeysAfter
		parentAcceptsKeys := r.trusts(p) // the parent zone is assumed to have their DS records, or needs none
		return parentAcceptsKeys && !mayHaveFormerKeys
	}
	switch {
	case len(primaries) == 0:
		return keepError{errors.New("it keeps the zone unchanged until a primary is selected, or the DNSZone is deleted")}
	case len(serving) == 0:
		return keepError{errors.New("it keeps the zone unchanged until a selected primary serves it")}
	case r.state.hasLeavingPrimary() && !slices.ContainsFunc(serving, hasTrustedKeys):
		return keepError{errors.New("it keeps the zone unchanged, because the selected primaries sign with other keys: select the old " +
			"primary again, too; add status.dsRecords to the parent zone; wait for their TTL, and at least spec.ttl; and then deselect it")}
	}
	return nil
}

// read returns the content of a leaving server and stores its serial. The error is errNothingToKeep, or that of the transfer.
func (l *leavingServer) read(ctx context.Context) ([]backend.RRset, error) {
	live, soa, err := l.readChecked(ctx)
	mayHaveLostRecords := err != nil || rfc2136.Newer(l.serial, soa.Serial)
	if mayHaveLostRecords {
		l.resetAt = l.now // otherwise, lost RRsets would count as deleted, and be deleted on the selected primaries, too
	}
	if err == nil {
		l.serial = soa.Serial
		return live, nil
	}
	var gone *rfc2136.NotServed
	lacksZone := errors.As(err, &gone) && gone.Rcode != "SERVFAIL" // SERVFAIL: the server has a file that it has not loaded
	if !l.hasServed() || lacksZone {
		return nil, errNothingToKeep
	}
	return nil, err
}

// handOverPrimary copies the foreign RRsets, those of other programs, from a leaving primary to the serving primaries. It returns why the
// leaving primary must keep the zone, or nil. whyNotReplaced is the result of checkReplacement.
func (l *leavingServer) handOverPrimary(ctx context.Context, plan *plan, serving []*primary, whyNotReplaced error) error {
	// The RRsets with which the zone was just created on a selected primary count as handed over.
	if i := slices.IndexFunc(serving, func(p *primary) bool { return p.filled }); i >= 0 && l.handedOver == nil {
		l.handedOver = foreignSets(serving[i].live, plan.ours)
	}
	live, err := l.read(ctx)
	switch {
	case errors.Is(err, errNothingToKeep):
		return nil
	case err != nil:
		return cmp.Or(whyNotReplaced, err)
	case live == nil || len(serving) == 0:
		return whyNotReplaced
	}

	l.noteLoad(live, plan)
	lacking, hasNewWrites, err := l.copyTo(ctx, plan, serving, live)
	if err != nil {
		return err
	}
	switch {
	case len(lacking) > 0:
		slices.SortFunc(lacking, content.CompareKeys)
		return keepError{fmt.Errorf("it keeps the zone unchanged, because a selected primary refuses these records or has other values: %s; "+
			"make them the same, or delete them on this server", listKeys(slices.Compact(lacking)))}
	case hasNewWrites && whyNotReplaced == nil: // an update between the last transfer and the deletion would be lost
		return keepError{errors.New("it keeps the zone while other programs write to it: let them write to the selected primaries")}
	}
	return whyNotReplaced
}

// copyTo copies the foreign RRsets in live to the serving primaries. It returns the RRsets that any of them still lacks, and whether any
// changes were sent.
func (l *leavingServer) copyTo(
	ctx context.Context, plan *plan, serving []*primary, live []backend.RRset,
) (lacking []backend.Key, sentChanges bool, err error) {
	callTimeout := l.Call
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	exact := l.verbatim(ctx, live) // the form in which another server gets exactly the same records
	if exact.err != nil {
		return nil, false, exact.err
	}

	foreign := foreignSets(exact.live, plan.ours)
	for _, p := range serving {
		differing, sent, err := p.takeOver(ctx, plan, l, foreign)
		if err != nil {
			return nil, false, err
		}
		lacking = append(lacking, differing...)
		lacking = append(lacking, p.refusedToCreate(plan, live)...)
		sentChanges = sentChanges || sent
	}

	for _, key := range lacking {
		delete(foreign, key)
	}
	l.handedOver = foreign
	return lacking, sentChanges, nil
}

// refusedToCreate returns the desired RRsets among sets that the primary does not have, because it has rejected them.
func (p *primary) refusedToCreate(plan *plan, sets []backend.RRset) (keys []backend.Key) {
	for i := range sets {
		if key := sets[i].Key; p.failed[key] != nil && plan.has(key) && !p.has(key) {
			keys = append(keys, key)
		}
	}
	return keys
}

func sameValues(a, b *backend.RRset) bool {
	return a != nil && b != nil && slices.Equal(a.Values, b.Values)
}

// has reports whether the primary had an RRset when it was read.
func (p *primary) has(key backend.Key) bool {
	return slices.ContainsFunc(p.live, func(s backend.RRset) bool { return s.Key == key })
}

// takeOver repeats on p the changes that other programs have made on a leaving primary. onLeaving are the foreign RRsets of that primary.
// It returns the RRsets that still differ, and whether it has sent any changes.
func (p *primary) takeOver(
	ctx context.Context, plan *plan, from *leavingServer, onLeaving map[backend.Key]*backend.RRset,
) (lacking []backend.Key, sentChanges bool, err error) {
	zone := p.zone.Spec.ZoneName
	live, soa, err := transfer(ctx, p.conn.DNS, zone)
	// p was read before and after the leaving primary. If both are one server, then p.serial <= from.serial <= soa.Serial.
	mayBeSameServer := !rfc2136.Newer(p.serial, from.serial) && !rfc2136.Newer(from.serial, soa.Serial)
	if err == nil && mayBeSameServer {
		err = p.distinguish(ctx, from, live, soa.Serial)
	}
	if err != nil {
		return nil, false, fmt.Errorf("%s: %w", p.name, err)
	}

	onSelected := foreignSets(live, plan.ours)
	from.updateShared(p, onLeaving, onSelected)
	changes, lacking := handOverChanges(onLeaving, onSelected, from.handedOver, from.sharedWith(p))
	changes = from.withMarkedDeletions(changes, p, onLeaving, onSelected)
	if len(changes) == 0 {
		return lacking, false, nil
	}

	for _, e := range backend.Errors(p.conn.DNS.Apply(ctx, zone, changes)) {
		wholeUpdateFailed := e.Key == (backend.Key{})
		if wholeUpdateFailed || e.Kind == backend.Temporary {
			return nil, false, fmt.Errorf("%s: %w", p.name, e)
		}
		lacking = append(lacking, e.Key)
	}

	// Bring onSelected up to date with the accepted changes, to remember what both primaries have now.
	for _, c := range changes {
		switch {
		case slices.Contains(lacking, c.Key()): // rejected
		case c.New == nil:
			delete(onSelected, c.Key())
			p.Log.Info("record deleted, because another program has deleted it on the former primary",
				"server", p.name, "former", from.name, "record", c.Key().String(), "values", c.Old.Values)
		default:
			onSelected[c.Key()] = c.New
		}
	}
	from.updateShared(p, onLeaving, onSelected)
	return lacking, true, nil
}

// handOverChanges returns the changes for the foreign RRsets of a selected primary, and the RRsets that conflict with those of a leaving
// primary. Values are only replaced if both primaries had them, or if they were handed over before. Only shared ones are deleted.
func handOverChanges(leaving, selected, handedOver map[backend.Key]*backend.RRset, shared sharedSets) ([]backend.Change, []backend.Key) {
	var changes []backend.Change
	var conflicts []backend.Key
	for _, key := range differences([]map[backend.Key]*backend.RRset{leaving, selected}) {
		set, old := leaving[key], selected[key]
		switch {
		case sameValues(set, old): // only the TTL differs
		case shared.isUnchanged(key, leaving), sameValues(handedOver[key], set): // later edits on the new primary are intended
		case shared.isUnchanged(key, selected), old == nil, set != nil && sameValues(handedOver[key], old):
			changes = append(changes, backend.Change{Old: old, New: set})
		case set != nil:
			conflicts = append(conflicts, key)
		}
	}
	return content.Units(changes), conflicts
}

// distinguish returns errSameServer if p and a leaving primary with the same serial are one server. Comparing addresses is not enough,
// because a server can have several addresses. So distinguish raises the serial on p, by more than other programs do in a moment, and then
// queries the serial of the leaving primary.
func (p *primary) distinguish(ctx context.Context, other *leavingServer, live []backend.RRset, serial uint32) error {
	const step = 16
	raised := nextSerial(serial + step)
	changes, err := serialChange(live, raised)
	if err == nil {
		err = p.conn.DNS.Apply(ctx, p.zone.Spec.ZoneName, changes)
	}
	if err != nil {
		return err
	}
	p.serial = raised
	soa, err := other.conn.DNS.SOA(ctx, p.zone.Spec.ZoneName)
	if err == nil && !rfc2136.Newer(raised, soa.Serial) {
		return errSameServer
	}
	return err
}
