package controller

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

const (
	// refreshAfter is how long a secondary may lack the latest serial before the controller triggers a refresh. By default, BIND notifies
	// secondaries up to five seconds after a change. A secondary that missed the notification would wait for the SOA's refresh or retry time.
	refreshAfter = 10 * time.Second
	// maxRefreshInterval is the maximum backoff between refreshes.
	maxRefreshInterval = time.Minute
	// behindAfter is how long a secondary may lack the latest serial before its status is Behind.
	behindAfter = 2 * refreshAfter
)

// follow configures the zone on a secondary, and lets it transfer the latest serial. It skips a healthy secondary with
// current settings, which the periodic poll monitors. With a signed zone it never does, because catchUp must compare the DNSSEC keys.
func (s *zoneServer) follow(ctx context.Context, want *desiredZoneSettings, latestSerial uint32, primaries []*primary) {
	if s.err != nil {
		s.setFailed(s.err)
		return
	}
	somePrimaryHasZone := slices.ContainsFunc(primaries, func(p *primary) bool { return p.live != nil })
	needsFirstTransfer := !s.hasServed() && s.controlled()
	if needsFirstTransfer && len(primaries) > 0 && !somePrimaryHasZone { // ensure would wait for the transfer until the timeout
		s.set(v1alpha1.Pending, "waiting until a primary has the zone", s.now)
		return
	}
	settingsAreDue := !s.hasSettings(want) || !s.settingsAreFresh(want, s.now)
	hasWarning := s.message != ""
	isHealthy := s.state == v1alpha1.Serving && !s.diverged && !hasWarning // diverged: its copy differs from that of the primary
	isSigned := len(want.keys) > 0
	if isHealthy && !settingsAreDue && !isSigned {
		return
	}
	if s.controlled() {
		s.warning = cmp.Or(s.ensure(ctx, want, noContent), s.warning)
	} else { // there is nothing to write, so the settings count as applied
		s.writtenSettings = &want.ZoneConfig
		s.settingsAt = s.now
	}
	s.catchUp(ctx, want, latestSerial, primaries, settingsAreDue)
}

// catchUp queries a secondary, triggers a transfer if it needs one, and sets its state.
func (s *zoneServer) catchUp(
	ctx context.Context, want *desiredZoneSettings, latestSerial uint32, primaries []*primary, settingsAreDue bool,
) {
	ctx, cancel := context.WithTimeout(ctx, s.Call)
	defer cancel()
	soa, err := s.conn.DNS.SOA(ctx, s.zone.Spec.ZoneName)
	s.answer = classify(err)
	switch {
	case err == nil:
		s.noteAnswer(soa.Serial, latestSerial, s.now)
		if s.isBehind() && settingsAreDue {
			s.refresh(ctx, primaries)
		}
		keysErr := s.checkKeys(ctx, want)
		// With the latest serial, no regular transfer would replace the wrong keys.
		keepsWrongKeys := keysErr != nil && !s.isBehind()
		if s.diverged || keepsWrongKeys {
			s.retransfer(ctx, want, primaries)
		}
		var expiring error
		if len(want.keys) > 0 {
			expiring = s.checkSignatures(ctx)
		}
		switch {
		case keysErr != nil:
			s.setWrongKeys(keysErr)
		case expiring != nil:
			s.setFailed(expiring)
		default:
			s.setFollowing(latestSerial, want)
		}
	case s.answer != notServed: // the query has failed for another reason than a missing zone
		s.noteError(err)
		s.setFailed(err)
	case s.warning != nil: // it lacks the zone, which could not be configured
		s.set(v1alpha1.Failed, s.warning.Error(), s.now)
	default:
		s.set(v1alpha1.Provisioned, fmt.Sprintf("waiting for a transfer from a primary (%v)", err), s.now)
	}
}

// controlled reports whether we manage the zone's settings on the secondary.
func (s *zoneServer) controlled() bool {
	control := s.object.Spec.Control
	return control != nil && control.Catalog == nil
}

// isBehind reports whether a secondary lacks the latest serial, and makes no progress.
func (s *serverState) isBehind() bool { return !s.behindSince.IsZero() }

// noteAnswer stores the serial of a secondary, and since when the secondary has been behind the latest serial without progress.
func (s *serverState) noteAnswer(serial, latestSerial uint32, now time.Time) {
	hasLatest := !rfc2136.Newer(latestSerial, serial)
	madeProgress := s.isBehind() && serial != s.serial
	s.serial = serial
	switch {
	case hasLatest || madeProgress:
		s.behindSince = time.Time{}
	case !s.isBehind():
		s.behindSince = now
		s.refreshAt = now.Add(refreshAfter)
	}
}

// refreshDue reports whether a secondary must be told to transfer the latest serial.
func (s *serverState) refreshDue(now time.Time) bool {
	return s.isBehind() && !now.Before(s.refreshAt)
}

// refresh makes a secondary transfer the latest serial, and schedules the retry. If the secondary has no control channel, the primaries
// send a NOTIFY instead.
func (s *zoneServer) refresh(ctx context.Context, primaries []*primary) {
	backoff := max(s.now.Sub(s.behindSince), time.Second) // as long as it has been behind, so the interval doubles
	s.refreshAt = s.now.Add(min(backoff, maxRefreshInterval))
	if s.controlled() {
		s.conn.refreshZone(ctx, s.Log, s.zone.Spec.ZoneName)
		return
	}
	for _, p := range primaries {
		p.conn.refreshZone(ctx, s.Log, s.zone.Spec.ZoneName)
	}
}

// retransfer tells a secondary to replace its copy, unless it may have RRsets that a primary still lacks. That is possible while it
// keeps its former primaries, or while a primary has failed.
func (s *zoneServer) retransfer(ctx context.Context, want *desiredZoneSettings, primaries []*primary) {
	server, isSupported := s.conn.Nameserver.(interface {
		Retransfer(ctx context.Context, zone string) error
	})
	hasFailed := func(p *primary) bool { return p.err != nil }
	if isSupported && !want.keepPrimaries && !slices.ContainsFunc(primaries, hasFailed) {
		s.warning = cmp.Or(server.Retransfer(ctx, s.zone.Spec.ZoneName), s.warning)
	}
}

// setWrongKeys sets the state of a secondary whose answers resolvers reject. It gets some time for a transfer before it counts as failed.
func (s *zoneServer) setWrongKeys(err error) {
	isTransferOverdue := s.state == v1alpha1.Provisioned && s.now.Sub(s.since) >= refreshAfter
	if s.state == v1alpha1.Failed || isTransferOverdue {
		s.setFailed(err)
		return
	}
	s.set(v1alpha1.Provisioned, "waiting for a transfer with the keys of a primary", s.now)
}

// setFollowing sets the state of a secondary that answers for the zone. It is serving after it had the latest serial once.
// A short delay after each change does not affect the state.
func (s *zoneServer) setFollowing(latestSerial uint32, want *desiredZoneSettings) {
	late := s.now.Sub(s.behindSince) >= behindAfter
	isBrieflyBehind := s.state == v1alpha1.Serving && !late
	switch {
	case !s.isBehind() || isBrieflyBehind:
		const zoneWasJustCreated = false
		s.setServing(zoneWasJustCreated)
	case late && want.keepPrimaries:
		s.set(v1alpha1.Behind, "it keeps its former primaries until the selected ones can replace them", s.behindSince)
	case late:
		message := fmt.Sprintf("it has stayed at serial %d since %s, and the zone has %d: it must reach a primary over TCP "+
			"and know the TSIG key; its log says why transfers fail",
			s.serial, s.behindSince.UTC().Format(time.RFC3339), latestSerial)
		if s.state != v1alpha1.Behind {
			s.Events.zone(s.zone, EventBehind, "%s: %s", s.name, message)
		}
		s.set(v1alpha1.Behind, message, s.behindSince)
	default:
		s.set(s.state, fmt.Sprintf("it has serial %d, and was notified to fetch %d", s.serial, latestSerial), s.now)
	}
}
