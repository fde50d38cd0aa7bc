package controller

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// errUnsigned is the problem of a primary without keys.
var errUnsigned = errors.New("it does not sign the zone: its log says why; a zone in its own configuration needs a DNSSEC policy there")

// readKeys returns the DS records that the parent zone needs: those of all primaries, because each signs with its own keys.
func (r *reconciliation) readKeys(ctx context.Context, primaries []*primary) []string {
	if !nameserver.Signs(r.zone.Spec.DNSSECPolicy) {
		r.state.announced = nil
		return nil
	}
	forEach(primaries, func(p *primary) {
		if p.err != nil {
			return
		}
		if p.ds, p.err = p.keys(ctx); p.err == nil && len(p.ds) == 0 {
			p.unsigned, p.settings = errUnsigned, nil
		}
	})
	var all []string
	complete := len(primaries) > 0 && !r.state.hasLeavingPrimary()
	for _, p := range primaries {
		all, complete = append(all, p.ds...), complete && len(p.ds) > 0
		if len(p.ds) > 0 && !r.state.trusts(p) {
			r.Events.zone(r.zone, EventNewKeys, "%s signs with new keys: resolvers reject its answers until the parent zone has the DS records %q",
				p.name, p.ds)
		}
	}
	if !complete {
		all = append(all, r.state.announced...)
	}
	slices.Sort(all)
	if all = slices.Compact(all); !r.state.hasLeavingPrimary() {
		r.state.announced = all
	}
	return all
}

// trusts reports whether resolvers that trust the announced DS records accept the answers of a primary.
func (z *zoneState) trusts(p *primary) bool {
	return len(z.announced) == 0 || shareKey(z.announced, p.ds)
}

func shareKey(a, b []string) bool {
	return slices.ContainsFunc(a, func(ds string) bool { return slices.Contains(b, ds) })
}

// keys returns the DS records of the keys in the server's copy of the zone.
func (s *zoneServer) keys(ctx context.Context) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.Call)
	defer cancel()
	return s.conn.DNS.DS(ctx, s.zone.Spec.ZoneName)
}

// checkKeys returns an error if resolvers that trust the DS records would reject the answers of a secondary.
func (s *zoneServer) checkKeys(ctx context.Context, want []string) error {
	if len(want) == 0 {
		return nil
	}
	has, err := s.keys(ctx)
	if err != nil || shareKey(has, want) {
		return err
	}
	return fmt.Errorf("resolvers reject its answers, because its keys %q are not in status.dsRecords: it must not sign the zone itself", has)
}
