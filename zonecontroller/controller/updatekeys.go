package controller

import (
	"context"
	"fmt"

	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// writeSettings configures the zone on the server, and reports the TSIG keys that have no access afterwards.
func (s *zoneServer) writeSettings(ctx context.Context, want *desiredZoneSettings, first nameserver.Content) (changed bool, err error) {
	server, canReport := s.conn.Nameserver.(interface {
		EnsureAndReport(context.Context, nameserver.ZoneConfig, nameserver.Content) (bool, nameserver.KeyReport, error)
	})
	if !canReport {
		return s.conn.Ensure(ctx, want.ZoneConfig, first)
	}
	changed, keys, err := server.EnsureAndReport(ctx, want.ZoneConfig, first)
	if err == nil {
		s.unknownKeys = keys.Unknown
	}
	if len(keys.Removed) > 0 {
		s.Events.zone(s.zone, EventKeysRemoved,
			"%s: the TSIG keys %q can no longer update or transfer the zone; if a program needs one, list it in spec.updateKeys",
			s.name, keys.Removed)
		s.Log.Warn("keys removed from a zone, because spec.updateKeys lacks them", "zone", want.Zone, "server", s.name, "keys", keys.Removed)
	}
	return changed, err
}

// keyProblems reports the keys of updateKeys that the primary does not have.
func (p *primary) keyProblems() []readiness {
	if len(p.unknownKeys) == 0 {
		return nil
	}
	return []readiness{{reason: ReasonUnknownKey, message: fmt.Sprintf(
		"spec.updateKeys: %q must be keys in the configuration of %s: add them there, or correct their names", p.unknownKeys, p.name)}}
}
