package controller

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/internal/checkpoint"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// errUnsigned is the problem of a primary without keys.
var errUnsigned = errors.New("it does not sign the zone: its log says why; a zone in its own configuration needs a DNSSEC policy there")

// signing is what the controller knows about the DNSSEC keys of a zone. A DS record is first listed in the zone's status. After a wait
// it becomes announced, which means that the parent zone is assumed to have it.
//
// A move replaces the primaries of a zone. It lasts while a deselected primary, which is called leaving, still serves the zone.
type signing struct {
	checkpoint.Signing
	listed map[string]time.Time // for each DS record that is not in Announced: since when the status lists it
}

// mayHaveDS reports whether the zone is signed with keys that its parent may know.
func (s signing) mayHaveDS() bool { return nameserver.Signs(s.Policy) && len(s.Announced) > 0 }

// holdPolicy continues with the last policy if dnssecPolicy was removed from a signed zone, and returns the problem for its status.
// Resolvers reject an unsigned zone while its parent has DS records.
func (r *reconciliation) holdPolicy() []readiness {
	last := r.state.signing
	if r.zone.Spec.DNSSECPolicy != "" || !last.mayHaveDS() {
		return nil
	}
	r.zone.Spec.DNSSECPolicy = last.Policy // the object is a copy, and its spec is never written
	return []readiness{{reason: ReasonHeld, message: fmt.Sprintf("spec.dnssecPolicy was removed, but the zone is still signed with %q; "+
		`to stop signing, remove the DS records from the parent zone, wait for their TTL, and set spec.dnssecPolicy to "none"`, last.Policy)}}
}

// notePolicy stores a policy that all primaries have accepted.
func (z *zoneState) notePolicy(policy string, primaries []*primary) {
	mayLackPolicy := func(p *primary) bool { return !p.updated || p.warning != nil }
	if len(primaries) > 0 && !z.hasLeavingPrimary() && !slices.ContainsFunc(primaries, mayLackPolicy) {
		z.signing.Policy = policy
	}
}

// updateDSRecords reads the keys of the primaries, updates r.state.signing, and returns the DS records that the parent zone needs. They
// cover all primaries, because each primary signs with its own keys.
func (r *reconciliation) updateDSRecords(ctx context.Context, primaries []*primary) []string {
	if !nameserver.Signs(r.zone.Spec.DNSSECPolicy) {
		r.forgetUnusedKeys()
		return r.state.signing.Announced
	}

	forEach(primaries, func(p *primary) { p.readKeys(ctx) })
	needed := r.state.neededDSRecords(primaries)
	r.reportNewKeys(needed)

	// A DS record counts as announced after the status has listed it for one TTL. Time since the start of a move does not count.
	listedBy := r.startOfMove().Add(-time.Duration(r.zone.Spec.TTL) * time.Second)
	r.state.signing = r.state.signing.announce(r.state.announceable(needed, primaries), r.now, listedBy, r.state.hasLeavingPrimary())
	return needed
}

// forgetUnusedKeys forgets the keys of a zone whose policy disables signing, as soon as no server signs it any more.
func (r *reconciliation) forgetUnusedKeys() {
	policy := r.zone.Spec.DNSSECPolicy
	mayStillBeSigned := r.state.signing.Policy != policy || r.state.hasLeavingPrimary()
	if mayStillBeSigned {
		return
	}
	if announced := r.state.signing.Announced; len(announced) > 0 {
		r.Events.zone(r.zone, EventUnsigned, "the zone is no longer signed; resolvers reject it while the parent zone has these DS records: %q",
			announced)
	}
	r.state.signing = signing{Signing: checkpoint.Signing{Policy: policy, Signer: r.state.signing.Signer}}
}

// neededDSRecords returns the sorted DS records of the primaries. The earlier DS records are kept while the keys of any primary are
// unknown or wrong. That includes leaving primaries, whose keys are not read.
func (z *zoneState) neededDSRecords(primaries []*primary) []string {
	var needed []string
	for _, p := range primaries {
		needed = append(needed, p.ds...)
	}
	hasUnknownKeys := func(p *primary) bool { return len(p.ds) == 0 || p.hasWrongKeys }
	if len(primaries) == 0 || slices.ContainsFunc(primaries, hasUnknownKeys) || z.hasLeavingPrimary() {
		needed = slices.Concat(needed, z.signing.Announced, z.status.DSRecords)
	}
	slices.Sort(needed)
	return slices.Compact(needed)
}

// announceable returns the needed DS records without those that may replace lost keys, which only a confirmation announces.
func (z *zoneState) announceable(needed []string, primaries []*primary) []string {
	return slices.DeleteFunc(slices.Clone(needed), func(ds string) bool {
		usesIt := func(p *primary) bool { return !p.hasWrongKeys && slices.Contains(p.ds, ds) }
		return !slices.Contains(z.signing.Announced, ds) && !slices.ContainsFunc(primaries, usesIt)
	})
}

// reportNewKeys creates an Event if the status gets DS records that the parent zone lacks, while the parent zone has others.
func (r *reconciliation) reportNewKeys(needed []string) {
	isInStatus := func(ds string) bool { return slices.Contains(r.state.status.DSRecords, ds) }
	added := slices.DeleteFunc(slices.Clone(needed), isInStatus)
	if announced := r.state.signing.Announced; len(announced) > 0 && !subset(added, announced) {
		r.Events.zone(r.zone, EventNewKeys, "a primary has new keys; resolvers reject its signatures until the parent zone has these DS "+
			"records: %q", added)
	}
}

// startOfMove returns when the first of the leaving primaries was deselected, or the current time if there is none.
func (r *reconciliation) startOfMove() time.Time {
	start := r.now
	for _, s := range r.state.servers {
		if s.role == v1alpha1.Primary && s.state == v1alpha1.Leaving && s.since.Before(start) {
			start = s.since
		}
	}
	return start
}

// readKeys stores the DS records of the primary's keys, or that it has none.
func (p *primary) readKeys(ctx context.Context) {
	if p.err != nil {
		return
	}
	ds, err := p.keys(ctx)
	switch {
	case err != nil:
		p.err = err
	case len(ds) == 0:
		p.keysErr = errUnsigned
		p.writtenSettings = nil // the next reconciliation writes the policy again
	default:
		p.ds = ds
		p.keysErr = cmp.Or(p.keysErr, p.checkSignatures(ctx))
	}
}

// checkSignatures returns an error if the server's signatures are about to expire. Other queries report a server that does not respond.
func (s *zoneServer) checkSignatures(ctx context.Context) error {
	server, isSupported := s.conn.Nameserver.(interface {
		Signatures(ctx context.Context, zone string) ([]nameserver.Signature, error)
	})
	if !isSupported {
		return nil
	}
	ctx, cancel := s.withCallTimeout(ctx)
	defer cancel()
	signatures, err := server.Signatures(ctx, s.zone.Spec.ZoneName)
	if err != nil {
		s.Log.Debug("signatures cannot be read", "error", err)
	}
	for _, signature := range signatures {
		if signature.IsOverdue(s.now) {
			return fmt.Errorf("its signatures are only valid until %s, and resolvers reject the zone afterwards: the primary must renew them, "+
				"and its log says why it does not", signature.Expiration.UTC().Format(deadlineLayout))
		}
	}
	return nil
}

// announce returns the state after the status lists the DS records in all. A DS record is announced (assumed to be in the parent zone) once
// the status has listed it since listedBy or earlier. There is no such wait if all announced keys are gone and no move is in progress.
func (s signing) announce(all []string, now, listedBy time.Time, isMoving bool) signing {
	next := signing{Signing: s.Signing, listed: map[string]time.Time{}}
	next.Announced = nil
	needsNoWait := !isMoving && !shareKey(all, s.Announced)
	for _, ds := range all {
		since, isListed := s.listed[ds]
		hasWaited := isListed && !since.After(listedBy)
		switch {
		case slices.Contains(s.Announced, ds), hasWaited, needsNoWait:
			next.Announced = append(next.Announced, ds)
		case isMoving:
			// The wait is reset while a move to other primaries is blocked. Otherwise the move would resume without user action.
		case isListed:
			next.listed[ds] = since
		default:
			next.listed[ds] = now
		}
	}
	return next
}

// trusts reports whether the parent zone is assumed to have the DS records for all keys of a primary, or needs no DS records.
func (r *reconciliation) trusts(p *primary) bool {
	announced := r.state.signing.Announced
	if len(announced) == 0 || !nameserver.Signs(r.zone.Spec.DNSSECPolicy) {
		return true
	}
	return len(p.ds) > 0 && subset(p.ds, announced)
}

func subset(part, all []string) bool {
	for _, ds := range part {
		if !slices.Contains(all, ds) {
			return false
		}
	}
	return true
}

func shareKey(a, b []string) bool {
	return slices.ContainsFunc(a, func(ds string) bool { return slices.Contains(b, ds) })
}

// keys returns the DS records of the keys in the server's copy of the zone.
func (s *zoneServer) keys(ctx context.Context) ([]string, error) {
	callTimeout := s.Call
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return s.conn.DNS.DS(ctx, s.zone.Spec.ZoneName)
}

// checkKeys returns an error if resolvers that trust the DS records would reject the answers of a secondary.
func (s *zoneServer) checkKeys(ctx context.Context, settings *desiredZoneSettings) error {
	want := settings.keys
	if !s.controlled() { // its own configuration says which primaries it follows
		want = settings.anyKeys
	}
	if len(want) == 0 {
		return nil
	}
	has, err := s.keys(ctx)
	if err != nil || shareKey(has, want) {
		return err
	}
	return fmt.Errorf("resolvers reject its answers, because its keys %q are not those of its primary: it must not sign the zone itself", has)
}
