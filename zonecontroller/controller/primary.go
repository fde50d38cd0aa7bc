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
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// primary is a primary of the zone, with its content and the changes to it.
type primary struct {
	zoneServer
	live         []backend.RRset // nil: the zone does not exist there, or could not be read (see err)
	rolledBack   bool            // it has an older version of the zone than before
	filled       bool            // its content was created in this reconciliation
	changes      []backend.Change
	updated      bool                  // all changes were applied, except for the RRsets in failed
	toRestore    []backend.Change      // lost RRsets of other programs, and their updates on other primaries
	restored     bool                  // toRestore was applied, except for the RRsets in failed
	restoreFirst bool                  // write toRestore before raising the serial, because secondaries may have more lost RRsets
	toVerify     map[backend.Key]bool  // RRsets that are changed in this reconciliation, or whose records are not ready
	failed       map[backend.Key]error // rejected RRsets
	keysErr      error                 // resolvers cannot validate its answers, although the zone is signed
	wrongAnswers map[backend.Key]error // RRsets with other answers than specified

	filledWith map[backend.Key]*backend.RRset // the RRsets of other programs with which it was filled

	inherited    []backend.RRset // the zone at its former address
	awaitsFormer bool            // its former address cannot be read, and may have the only copy of some RRsets
}

// readPrimaries reads the zone from all primaries. If a server has the zone but refuses its transfer, an earlier process
// may have been interrupted, or another program has changed the settings. Then the settings are written first.
func (r *reconciliation) readPrimaries(ctx context.Context, primaries []*primary, secondaries []*zoneServer, want *desiredZoneSettings) {
	forEach(primaries, func(p *primary) {
		if p.err != nil {
			return
		}
		p.read(ctx)
		if !isRejectedByServer(p.err) {
			return
		}
		if err := p.ensure(ctx, want, noContent); err == nil { // otherwise p.err keeps the refusal
			p.err = nil
			p.read(ctx)
		}
	})
	compareCopies(ctx, primaries, secondaries)
	for _, p := range primaries {
		r.state.noteSerial(p.serial)
		r.noteLoss(p)
	}
	if !slices.ContainsFunc(primaries, func(p *primary) bool { return p.lost }) {
		r.state.waitingSince = time.Time{} // ends the wait for lost RRsets
	}
}

// read transfers the zone, or finds out that it does not exist.
func (p *primary) read(ctx context.Context) {
	live, soa, err := p.readChecked(ctx)
	switch {
	case classify(err) == notServed:
		p.answer = notServed
	case err != nil:
		p.noteError(err)
	default:
		p.live = live
		p.answer = served
		p.unread = false // live includes all that other programs have written so far
		p.rolledBack = p.hasServed() && rfc2136.Newer(p.serial, soa.Serial)
		if p.rolledBack {
			p.writtenSettings = nil // the settings on the server may be old, too, so forget that they were written
		} else {
			p.serial = soa.Serial
		}
	}
}

// noteLoss reports at once that a server has lost the zone. The state remains until the zone is restored.
func (r *reconciliation) noteLoss(p *primary) {
	var message string
	switch {
	case p.lost && p.hasWrongKeys: // its state already says so
		return
	case p.rolledBack:
		message = fmt.Sprintf("the server has lost changes up to serial %d; missing records are restored, and existing ones are kept", p.serial)
	case p.lacksZone() && p.hasServed():
		message = "the server has lost the zone; it is created again"
	default:
		return
	}
	if !p.lost {
		p.lost = true
		r.Events.zone(r.zone, EventLost, "%s: %s", p.name, message)
	}
	p.set(v1alpha1.Failed, message, r.now)
	r.state.status.Servers = r.state.serverStatuses()
	r.zoneStatuses.write(zoneKind, r.zone, r.state.status.DeepCopy())
}

// maxValuesToFill is the limit for the size of an RRset in the initial content. Larger ones are added later. BIND 9.20
// accepts only 100 records in an RRset by default, and would reject the whole zone.
const maxValuesToFill = 100

// lacksZone reports whether the server has responded, and does not have the zone.
func (p *primary) lacksZone() bool { return p.err == nil && p.live == nil }

// fill creates the zone on primaries that do not have it, and reports whether any of them has it now.
// from is a copy of the zone that provides the foreign RRsets: those of other programs.
func (r *reconciliation) fill(
	ctx context.Context, plan *plan, want *desiredZoneSettings, from peerCopy, primaries []*primary, secondaries []*zoneServer,
) (filled bool) {
	empty := slices.DeleteFunc(slices.Clone(primaries), func(p *primary) bool { return !p.lacksZone() })
	if len(empty) == 0 {
		return false
	}
	// A server identifies the initial content only by name and key, and two DNSZones with one name have different content.
	unlock := r.filling.Lock(r.state.name)
	defer unlock()

	foreign := foreignSets(from.live, plan.ours)
	initial, contentErr := r.contentToFill(ctx, plan, from, foreign, secondaries)
	forEach(empty, func(p *primary) {
		if contentErr != nil {
			p.err = contentErr
			return
		}
		p.createAndRead(ctx, want, r.state, initial)
		if p.err != nil {
			return
		}
		p.filled, p.filledWith = true, foreign
		p.toRestore = restoration(foreignSets(p.live, plan.ours), foreign) // such as RRsets that were too large for the initial content
		foundNoCopy := from.live == nil
		p.incomplete = foundNoCopy && r.state.wasServed()
	})

	for _, p := range empty {
		r.state.noteSerial(p.serial)
		filled = filled || p.filled
	}
	return filled
}

// contentToFill returns the callback that provides the initial content. Our RRsets are added to the ledger only when it is called.
func (r *reconciliation) contentToFill(
	ctx context.Context, plan *plan, from peerCopy, foreign map[backend.Key]*backend.RRset, secondaries []*zoneServer,
) (nameserver.Content, error) {
	if from.err != nil {
		return nil, from.err
	}
	minSerial := r.lowestFirstSerial(ctx, secondaries)
	sets, err := r.initialContent(plan, foreign, minSerial)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) ([]backend.RRset, error) {
		return sets, r.addToLedger(ctx, plan, sets, from.splitMarks...)
	}, nil
}

// createAndRead creates the zone on the primary, and transfers it back. It stores a failure in p.err.
func (p *primary) createAndRead(ctx context.Context, want *desiredZoneSettings, zone *zoneState, initial nameserver.Content) {
	p.err = p.create(ctx, want, zone, initial)
	if p.err != nil {
		return
	}
	p.read(ctx)
	if p.lacksZone() {
		p.err = errors.New("the server accepted the zone and does not answer for it yet")
	}
}

// lowestFirstSerial returns the lowest serial with which the zone may be created, or 0 for a new zone.
func (r *reconciliation) lowestFirstSerial(ctx context.Context, secondaries []*zoneServer) uint32 {
	if !r.state.wasServed() {
		return 0
	}
	forEach(secondaries, func(s *zoneServer) { s.readSerial(ctx) })
	for _, s := range secondaries {
		r.state.noteSerial(s.serial)
	}
	return nextSerial(r.state.serial) // the new serial must be higher than all earlier ones
}

// create creates the zone on a primary. If that fails for a zone that was served with another DNSSEC policy, it retries with the former
// policy, so that a misspelled policy does not keep a lost zone from being restored.
func (p *primary) create(ctx context.Context, want *desiredZoneSettings, zone *zoneState, initial nameserver.Content) error {
	err := p.ensure(ctx, want, initial)
	if !errors.As(err, new(*nameserver.Unsupported)) {
		return err
	}
	former := *want
	former.DNSSECPolicy = zone.signing.Policy
	// A zone with announced DS records was signed, so an empty policy cannot be the one that it had.
	isFormerPolicyUnknown := former.DNSSECPolicy == "" && len(zone.signing.Announced) > 0
	hadOtherPolicy := zone.wasServed() && former.DNSSECPolicy != want.DNSSECPolicy && !isFormerPolicyUnknown
	if hadOtherPolicy {
		return p.ensure(ctx, &former, initial)
	}
	return err
}

// initialContent returns the initial content of a zone: our RRsets, those of other programs, and an SOA whose serial is at least minSerial.
// If the zone has published records, only their published versions are included. Newer versions follow as updates, because one record that
// the server rejects would fail the whole zone.
func (r *reconciliation) initialContent(p *plan, foreign map[backend.Key]*backend.RRset, minSerial uint32) ([]backend.RRset, error) {
	sets := p.sets
	if len(r.state.owners.versions) > 0 {
		var noCurrentRecords []v1alpha1.DNSRecord
		var noChildZones content.Below
		published := r.state.owners.history(r.kept)
		sets = newDesired(r.zone, noCurrentRecords, published, noChildZones).sets
	}
	sets = slices.DeleteFunc(slices.Clone(sets), func(s backend.RRset) bool { return p.withheld[s.Key] != nil || foreign[s.Key] != nil })
	for _, set := range foreign {
		sets = append(sets, *set)
	}
	sets = slices.DeleteFunc(sets, func(s backend.RRset) bool { return len(s.Values) > maxValuesToFill })
	if !content.KeepsNameServers(r.zone, p.foreignApex) {
		sets = append(sets, content.PrimaryAddress(r.zone, sets, p.ours, p.sets)...)
	}
	soa := content.StatedSOA(r.zone, p.soa, p.foreignApex)
	const noSOAFromServer = ""
	value, err := content.SOA(soa.Values[0], noSOAFromServer, minSerial)
	soa.Values = []string{value}
	if err == nil && r.isKeyTrial {
		soa, err = r.state.withTrialSerial(soa)
	}
	return append(sets, soa), err
}

// readSerial reads the current serial of a secondary. A primary that has lost the zone may have sent it a serial that no
// other server has. With new content but the same serial, the secondary would not transfer the zone.
func (s *zoneServer) readSerial(ctx context.Context) {
	if s.err != nil {
		return
	}
	if soa, err := s.soa(ctx); err == nil {
		s.serial = soa.Serial
	}
}

// setStates updates the states of the primaries, and reports whether a lost zone was restored on a primary. The zone is then reconciled
// again, to compare that primary with the other primaries.
func (r *reconciliation) setStates(primaries []*primary) (healed bool) {
	for _, p := range primaries {
		r.state.noteSerial(p.serial)
		if isFrozen(p.err) && !p.lost { // a frozen zone accepts no updates, but is still answered
			p.set(v1alpha1.Serving, p.err.Error(), p.now)
			continue
		}
		if p.err != nil {
			p.setFailed(p.err)
			continue
		}
		if p.keysErr != nil && len(r.state.signing.Announced) > 0 { // the parent zone has DS records, so resolvers reject it
			p.setFailed(p.keysErr)
			continue
		}
		p.warning = cmp.Or(p.warning, p.keysErr)
		healed = healed || p.lost
		p.setServing(p.filled)
	}
	return healed
}
