package controller

import (
	"cmp"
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
)

// keepError is the reason why a deselected server keeps the zone, without a time limit.
type keepError struct{ error }

// errSameServer means that a selected DNSServer is the same server, for example after the object was renamed.
var errSameServer = errors.New("it is selected under another name")

// handOver copies the RRsets that only leaving (deselected) primaries have to the selected primaries. It returns the servers from which the
// zone can be removed. The other leaving servers keep the zone until a selected primary serves all records, with keys whose DS records can
// be in the parent zone.
func (r *reconciliation) handOver(
	ctx context.Context, plan *plan, want *settings, primaries []*primary, secondaries []*zoneServer, leaving []*leavingServer,
) (released []*leavingServer, problems []readiness) {
	selected := slices.Clone(secondaries)
	for _, p := range primaries {
		selected = append(selected, &p.zoneServer)
	}
	serving := slices.DeleteFunc(slices.Clone(primaries), func(p *primary) bool { return p.err != nil })
	keepReason := r.checkReplacement(primaries, serving)
	if keepReason != nil {
		needsReplacement := len(primaries) == 0 || r.state.hasLeavingPrimary()
		want.frozen = want.frozen || needsReplacement
	}

	for _, l := range leaving {
		deleted := l.object.DeletionTimestamp != nil
		deletedWithoutPrimary := deleted && len(primaries) == 0
		mistake := r.whyServerIsHeld(l.object)
		var err error
		switch {
		case slices.ContainsFunc(selected, func(s *zoneServer) bool { return isSameServer(l.object, s.object) }):
			err = errSameServer
		case mistake != "" && l.serial != 0:
			err = keepError{errors.New("it keeps the zone unchanged: " + mistake)}
			if keepReason == nil {
				problems = []readiness{{reason: ReasonHeld, message: "a server was deselected, probably by mistake"}}
			}
		case deletedWithoutPrimary && r.zone.Spec.DeletionPolicy == v1alpha1.Retain:
			delete(r.state.servers, l.name)
			continue
		case deletedWithoutPrimary: // there is nothing to wait for
		case l.role == v1alpha1.Primary:
			err = l.handOver(ctx, plan, serving, keepReason)
		case !deleted:
			err = l.checkSecondaryReplaced(ctx, secondaries, keepReason)
		}
		if err == nil {
			err = l.checkDistinct(ctx, selected)
		}
		if r.noteHandOver(l, err) {
			released = append(released, l)
		}
	}
	for _, p := range serving {
		r.state.noteSerial(p.serial)
	}
	return released, problems
}

// noteHandOver stores the result of a server's handover, and reports whether the removal of the zone from it continues.
func (r *reconciliation) noteHandOver(l *leavingServer, err error) (isReleased bool) {
	switch {
	case errors.Is(err, errSameServer):
		delete(r.state.servers, l.name)
		return false
	case errors.As(err, new(keepError)) && l.object.DeletionTimestamp == nil:
		l.keptAt = r.now
		l.set(v1alpha1.Leaving, err.Error(), r.now)
		return false
	}
	l.err = cmp.Or(err, l.err)
	return true
}

// checkSecondaryReplaced returns why a leaving secondary must keep the zone, or nil.
func (l *leavingServer) checkSecondaryReplaced(ctx context.Context, secondaries []*zoneServer, keepReason error) (err error) {
	switch {
	case keepReason != nil:
		_, err = l.read(ctx, keepReason)
	case slices.ContainsFunc(secondaries, func(s *zoneServer) bool { return s.serial == 0 }):
		_, err = l.read(ctx, keepError{errors.New("it keeps the zone until the new secondaries have it")})
	}
	return err
}

// ownKeysAfter is how long a promoted secondary may still answer with the keys of its former primary.
const ownKeysAfter = 5 * time.Second

// checkReplacement returns why no selected primary can replace a leaving server, or nil.
func (r *reconciliation) checkReplacement(primaries, serving []*primary) error {
	trusted := func(p *primary) bool {
		mayHaveFormerKeys := len(p.ds) > 0 && r.now.Sub(p.since) < ownKeysAfter
		return r.trusts(p) && !mayHaveFormerKeys
	}
	switch {
	case len(primaries) == 0:
		return keepError{errors.New("it keeps the zone unchanged until a primary is selected, or the DNSZone is deleted")}
	case len(serving) == 0:
		return keepError{errors.New("it keeps the zone unchanged until a selected primary serves it")}
	case r.state.hasLeavingPrimary() && !slices.ContainsFunc(serving, trusted):
		return keepError{errors.New("it keeps the zone unchanged, because the selected primaries sign with other keys: select the old " +
			"primary again, too; add status.dsRecords to the parent zone; wait for their TTL, and at least spec.ttl; and then deselect it")}
	}
	return nil
}

// read returns the content of a leaving server, with keepReason as the error. Both results are nil if the server has nothing to keep.
func (l *leavingServer) read(ctx context.Context, keepReason error) ([]backend.RRset, error) {
	live, soa, err := l.readZone(ctx)
	if err != nil || rfc2136.Newer(l.serial, soa.Serial) {
		l.resetAt = l.now
	}
	var gone *rfc2136.NotServed
	lacksZone := errors.As(err, &gone) && gone.Rcode != "SERVFAIL" // SERVFAIL: the server has a file that it has not loaded
	switch {
	case err == nil:
		l.serial = soa.Serial
	case l.serial == 0 || lacksZone:
		return nil, nil
	case keepReason == nil:
		return nil, err
	}
	return live, keepReason
}

// handOver copies the RRsets of other programs from a leaving primary to the serving primaries. It returns nil if the serving primaries
// have all records, and can replace the leaving primary.
func (l *leavingServer) handOver(ctx context.Context, plan *plan, serving []*primary, keepReason error) error {
	if i := slices.IndexFunc(serving, func(p *primary) bool { return p.filled }); i >= 0 && l.handedOver == nil {
		l.handedOver = foreignSets(serving[i].live, plan.ours)
	}
	live, keepReason := l.read(ctx, keepReason)
	if live == nil || len(serving) == 0 {
		return keepReason
	}
	ctx, cancel := context.WithTimeout(ctx, l.Call)
	defer cancel()
	exact := l.verbatim(ctx, live)
	if exact.err != nil {
		return exact.err
	}

	foreign := foreignSets(exact.live, plan.ours)
	var lacking []backend.Key
	hasNewWrites := false
	for _, p := range serving {
		keys, copied, err := p.takeOver(ctx, plan, l, foreign)
		if err != nil {
			return err
		}
		lacking = append(lacking, keys...)
		hasNewWrites = hasNewWrites || copied
		for i := range live {
			if key := live[i].Key; p.failed[key] != nil && plan.has(key) && !p.has(key) {
				lacking = append(lacking, key)
			}
		}
	}

	for _, key := range lacking {
		delete(foreign, key)
	}
	l.handedOver = foreign
	switch {
	case len(lacking) > 0:
		slices.SortFunc(lacking, content.CompareKeys)
		return keepError{fmt.Errorf("it keeps the zone unchanged, because a selected primary refuses these records or has other values: %s; "+
			"make them the same, or delete them on this server", listKeys(slices.Compact(lacking)))}
	case hasNewWrites && keepReason == nil: // an update between the last transfer and the deletion would be lost
		return keepError{errors.New("it keeps the zone while other programs write to it: let them write to the selected primaries")}
	}
	return keepReason
}

func sameValues(a, b *backend.RRset) bool {
	return a != nil && b != nil && slices.Equal(a.Values, b.Values)
}

// has reports whether the primary had an RRset when it was read.
func (p *primary) has(key backend.Key) bool {
	return slices.ContainsFunc(p.live, func(s backend.RRset) bool { return s.Key == key })
}

// takeOver makes on p what other programs have changed on a leaving primary, whose foreign RRsets are sets. It returns the RRsets that
// still differ, and whether it has sent any changes.
func (p *primary) takeOver(
	ctx context.Context, plan *plan, from *leavingServer, sets map[backend.Key]*backend.RRset,
) (lacking []backend.Key, copied bool, err error) {
	zone := p.zone.Spec.ZoneName
	live, soa, err := transfer(ctx, p.conn.DNS, zone)
	// If both are one server, the serial of from lies between the two that were read from p.
	mayBeSameServer := !rfc2136.Newer(p.serial, from.serial) && !rfc2136.Newer(from.serial, soa.Serial)
	if err == nil && mayBeSameServer {
		err = p.distinguish(ctx, from, live, soa.Serial)
	}
	if err != nil {
		return nil, false, fmt.Errorf("%s: %w", p.name, err)
	}

	has := foreignSets(live, plan.ours)
	from.updateShared(p, sets, has)
	changes, lacking := handOverChanges(sets, has, from.handedOver, from.sharedWith(p))
	if len(changes) == 0 {
		return lacking, false, nil
	}

	for _, e := range backend.Errors(p.conn.DNS.Apply(ctx, zone, changes)) {
		if e.Key == (backend.Key{}) || e.Kind == backend.Temporary {
			return nil, false, fmt.Errorf("%s: %w", p.name, e)
		}
		lacking = append(lacking, e.Key)
	}
	for _, c := range changes {
		switch {
		case slices.Contains(lacking, c.Key()): // rejected
		case c.New == nil:
			delete(has, c.Key())
			p.Log.Info("record deleted, because another program has deleted it on the former primary",
				"server", p.name, "former", from.name, "record", c.Key().String(), "values", c.Old.Values)
		default:
			has[c.Key()] = c.New
		}
	}
	from.updateShared(p, sets, has)
	return lacking, true, nil
}

// handOverChanges returns the changes for the foreign RRsets of a selected primary, and the RRsets that conflict with those of a leaving
// primary. Values are only replaced if they were handed over before, and only deleted if both primaries had them.
func handOverChanges(leaving, selected, handedOver, shared map[backend.Key]*backend.RRset) ([]backend.Change, []backend.Key) {
	// An unchanged RRset is copied only once, because later edits or deletions on the new primary are intended.
	pending := maps.Clone(leaving)
	maps.DeleteFunc(pending, func(key backend.Key, set *backend.RRset) bool { return sameValues(handedOver[key], set) })
	for _, set := range deletedOn(selected, leaving, shared) {
		delete(pending, set.Key)
	}

	changes := restoration(selected, pending)
	var conflicts []backend.Key
	for key, set := range pending {
		switch old := selected[key]; {
		case old == nil || sameValues(old, set): // created above, or equal
		case sameValues(handedOver[key], old):
			changes = append(changes, backend.Change{Old: old, New: set})
		default:
			conflicts = append(conflicts, key)
		}
	}
	for _, set := range deletedOn(leaving, selected, shared) {
		changes = append(changes, backend.Change{Old: set})
	}
	return content.Units(changes), conflicts
}

// distinguish returns errSameServer if p and a leaving primary with the same serial are one server. Comparing addresses is not enough,
// because a server can have several addresses. So distinguish raises the serial on p, by more than other programs do in a moment, and then
// queries the serial of the leaving primary.
func (p *primary) distinguish(ctx context.Context, other *leavingServer, live []backend.RRset, serial uint32) error {
	const step = 16
	raised := nextSerial(serial + step)
	changes, err := soaChange(live, nil, raised)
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
