package controller

import (
	"context"
	"fmt"
	"slices"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/content"
)

// publish writes the changes to one primary, raises its serial to at least highestSerial, and verifies the answers.
//
// The errors are stored in p. p.failed has those of single RRsets. p.err is about the whole primary, and makes apply skip later writes.
func (p *primary) publish(ctx context.Context, plan *plan, want *desiredZoneSettings, highestSerial uint32) {
	if p.err != nil {
		return
	}
	p.warning = p.ensure(ctx, want, noContent) // updates the zone's settings; the records are written even if that fails
	ctx, cancel := context.WithTimeout(ctx, p.Call)
	defer cancel()

	floor := highestSerial
	if p.rolledBack { // the primary has an older version of the zone than before
		floor = nextSerial(floor) // secondaries may have the highest serial with other content
	}
	soaChanges, err := soaChange(p.live, new(plan.soaFor(p)), floor)
	if err != nil {
		p.failed[plan.soa.Key] = err
	}

	// RRsets of other programs that the primary has lost are restored before the serial is raised, because secondaries only have them until
	// they transfer a higher serial.
	p.restored = p.apply(ctx, plan, p.toRestore)
	secondariesMayHaveOnlyCopy := p.restoreFirst
	if p.err != nil && secondariesMayHaveOnlyCopy {
		return
	}
	p.err = nil // otherwise, a failed restoration must not block our own records

	p.apply(ctx, plan, soaChanges)
	if err := p.failed[plan.soa.Key]; err != nil && p.rolledBack {
		p.err = err // with its old serial, secondaries would ignore all further changes
	}
	p.updated = p.apply(ctx, plan, p.changes)

	p.logDeletions()
	if all := slices.Concat(p.toRestore, soaChanges, p.changes); len(all) > 0 {
		p.failedChanges = p.Metrics.changed(all, p.failed, p.err)
		p.readSerialAfterUpdate(ctx)
	}
	p.verify(ctx, plan)
}

// readSerialAfterUpdate stores the primary's new serial. An error or a lower serial is left for the next poll to find.
func (p *primary) readSerialAfterUpdate(ctx context.Context) {
	soa, err := p.conn.DNS.SOA(ctx, p.zone.Spec.ZoneName)
	if err != nil || rfc2136.Newer(p.serial, soa.Serial) {
		return
	}
	// If the serial has risen by more than one, another program may have written, too. The zone then has content that we have not read.
	p.unread = rfc2136.Newer(soa.Serial, nextSerial(p.serial))
	p.serial = soa.Serial
}

// logDeletions logs the RRsets that were deleted, because no object is left whose status could show that.
func (p *primary) logDeletions() {
	for _, c := range p.toRestore {
		if c.New == nil && p.restored && p.failed[c.Key()] == nil {
			p.Log.Info("record deleted, because another program has deleted it on another primary",
				"server", p.name, "record", c.Key().String(), "values", c.Old.Values)
		}
	}
	var keys []backend.Key
	for _, c := range p.changes {
		if c.New == nil && p.updated && p.failed[c.Key()] == nil {
			keys = append(keys, c.Key())
		}
	}
	if len(keys) > 0 {
		p.Log.Info("records deleted, because no DNSRecord in the zone requests them", "server", p.name, "records", listKeys(keys))
	}
}

// soaChange returns the necessary change of a server's SOA: other fields, or a higher serial. A primary must not have a
// lower serial than other primaries or secondaries, because those would miss its changes. If want is nil, only the serial
// is considered.
func soaChange(live []backend.RRset, want *backend.RRset, floor uint32) ([]backend.Change, error) {
	i := slices.IndexFunc(live, func(s backend.RRset) bool { return s.Type == "SOA" && len(s.Values) == 1 })
	if i < 0 {
		return nil, nil
	}
	next := live[i]
	if want != nil {
		next = *want
	}
	value, err := content.SOA(next.Values[0], live[i].Values[0], floor)
	if err != nil {
		return nil, err
	}
	if value == live[i].Values[0] && next.TTL == live[i].TTL {
		return nil, nil
	}
	next.Values = []string{value}
	return []backend.Change{{Old: &live[i], New: &next}}, nil
}

// serialChange returns the change that raises a server's serial to floor, if it is lower.
func serialChange(live []backend.RRset, floor uint32) ([]backend.Change, error) {
	return soaChange(live, nil, floor)
}

// apply writes changes to one primary, unless the primary has already failed. A rejected change only affects its own RRset, and is stored
// in p.failed. apply returns false if the update was not sent, or has failed as a whole.
func (p *primary) apply(ctx context.Context, plan *plan, changes []backend.Change) bool {
	if p.err != nil {
		return false
	}
	if len(changes) == 0 {
		return true
	}
	for _, c := range changes {
		if c.New != nil && plan.has(c.New.Key) {
			p.toVerify[c.New.Key] = true
		}
	}
	err := p.conn.DNS.Apply(ctx, p.zone.Spec.ZoneName, changes)
	if frozen := p.frozenError(ctx, err); frozen != nil {
		p.err = frozen
		return false
	}
	for _, e := range backend.Errors(err) {
		if e.Key == (backend.Key{}) { // the whole update has failed
			p.err = e
			return false
		}
		p.failed[e.Key] = e
		if e.Kind == backend.Temporary {
			p.err = e
		}
	}
	return true
}

// verify queries the changed RRsets. Delegations and their glue are read by a transfer instead, because a query for them only gets a
// referral.
func (p *primary) verify(ctx context.Context, plan *plan) {
	var queries, referred []backend.RRset
	for key := range p.toVerify {
		set := plan.sets[plan.index[key]]
		switch {
		case plan.withheld[key] != nil || p.failed[key] != nil || plan.hidden[key] != nil: // no answer is expected
		case plan.referrals[key]:
			referred = append(referred, set)
		default:
			queries = append(queries, set)
		}
	}

	if len(queries) > 0 {
		for i, err := range p.conn.DNS.Answers(ctx, p.zone.Spec.ZoneName, queries) {
			if err != nil {
				p.wrongAnswers[queries[i].Key] = err
			}
		}
	}
	if len(referred) > 0 {
		p.verifyByTransfer(ctx, referred)
	}
}

func (p *primary) verifyByTransfer(ctx context.Context, referred []backend.RRset) {
	live, _, err := p.conn.DNS.Transfer(ctx, p.zone.Spec.ZoneName)
	liveByKey := allSets(live)
	for i := range referred {
		key := referred[i].Key
		set := liveByKey[key]
		if err != nil {
			p.wrongAnswers[key] = err
		} else if set == nil || !sameSet(set, &referred[i]) {
			p.wrongAnswers[key] = fmt.Errorf("%s: the server's records differ from the DNSRecord. Check whether another program changes them", key)
		}
	}
}

// pruneLedger removes RRsets from the ledger (the list of our published RRsets) if no server has them, or other programs manage them.
// Of the marks for copies on primaries, it keeps those in existingMarks.
func (r *reconciliation) pruneLedger(ctx context.Context, plan *plan, primaries []*primary, existingMarks map[backend.Key]bool) {
	mayHaveStaleSets := func(p *primary) bool { return p.err != nil || len(p.failed) > 0 }
	if len(primaries) == 0 || slices.ContainsFunc(primaries, mayHaveStaleSets) || r.state.hasLeavingPrimary() {
		return
	}
	isNeeded := func(key backend.Key) bool { return plan.has(key) || existingMarks[key] || isSplitMark(key) }
	stale := slices.DeleteFunc(r.state.owners.keys(), isNeeded)
	stale = append(stale, plan.takenOver...)
	if len(stale) == 0 {
		return
	}
	if err := r.state.owners.strike(ctx, stale); err != nil {
		r.Log.Warn("the ledger still has records that are no longer published", "zone", r.state.key, "error", err)
	}
}
