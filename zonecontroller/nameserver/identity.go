package nameserver

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/keyfile/clause"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/rndc"
)

// Querier queries one DNS address. It is implemented by *rfc2136.Zones, and must be comparable.
type Querier = interface {
	SOA(ctx context.Context, zone string) (rfc2136.SOA, error)
}

// marker is a control channel that can create a marker zone: a zone without content, which exists only to identify the server.
type marker interface {
	addMarker(ctx context.Context, zone string) error
	removeMarker(ctx context.Context, zone string) error
}

// identityLifetime is how long a result of Controls is reused, so that the removal of many zones needs few tests.
const identityLifetime = 10 * time.Second

// identities contains the recent results of Controls.
type identities struct {
	mu    sync.Mutex
	known map[Querier]identity
}

type identity struct {
	isSame   bool
	testedAt time.Time
}

// Controls reports whether the control channel belongs to the server at a DNS address. Neither addresses nor serials show that, so it
// creates an empty zone below "invalid" for a moment, and queries it. After an error, the result is unknown.
func (s *Server) Controls(ctx context.Context, address Querier) (bool, error) {
	control, canMark := s.control.(marker)
	if !canMark {
		return false, errors.ErrUnsupported
	}
	s.identities.mu.Lock()
	defer s.identities.mu.Unlock()
	maps.DeleteFunc(s.identities.known, func(_ Querier, id identity) bool { return time.Since(id.testedAt) > identityLifetime })
	if id, isKnown := s.identities.known[address]; isKnown {
		return id.isSame, nil
	}
	isSame, err := s.showsMarker(ctx, control, address)
	if err == nil {
		s.identities.known[address] = identity{isSame, time.Now()}
	}
	return isSame, err
}

// showsMarker reports whether a new marker zone appears at an address. The marker has no content, so a query for it always fails. The kind
// of error shows whether the server has the zone, see isEmptyZone.
func (s *Server) showsMarker(ctx context.Context, control marker, address Querier) (bool, error) {
	sum := sha256.Sum256([]byte(s.cfg.Name))
	zone := fmt.Sprintf("spokedns-%x.invalid", sum[:8])
	if err := control.removeMarker(ctx, zone); err != nil { // an interrupted process may have left it
		return false, err
	}
	// The test proves nothing if the address cannot be queried, or already responds as if it had the marker.
	_, errBefore := address.SOA(ctx, zone)
	if isEmptyZone(errBefore) || s.dnsError(errBefore) != nil {
		return false, fmt.Errorf("identify the server: %w", errBefore)
	}

	if err := control.addMarker(ctx, zone); err != nil {
		return false, err
	}
	_, errWithMarker := address.SOA(ctx, zone)
	if err := control.removeMarker(ctx, zone); err != nil {
		return false, err
	}
	if isEmptyZone(errWithMarker) {
		return true, nil
	}
	return false, s.dnsError(errWithMarker) // nil if the server has responded that it lacks the zone
}

// isEmptyZone reports whether an error is the response for a zone without content. That is SERVFAIL, except that Knot rejects our key
// instead, because the marker zone has no ACL for it.
func isEmptyZone(err error) bool {
	if response, ok := errors.AsType[*rfc2136.NotServed](err); ok {
		return response.Rcode == "SERVFAIL"
	}
	return err != nil && backend.KindOf(err) == backend.Denied
}

// checkIdentity returns an error unless the control channel and the DNS address belong to one server.
func (s *Server) checkIdentity(ctx context.Context, zone string) error {
	isSame, err := s.Controls(ctx, s.dns)
	if err != nil || isSame {
		return err
	}
	return fmt.Errorf("%s: zone %s is kept unchanged, because spec.control belongs to another server than spec.address %s: correct either",
		s.cfg.Name, zone, s.cfg.Address)
}

// checkRoleChange returns an error unless an existing zone may get the server's role. A primary must not become its own secondary.
func (s *Server) checkRoleChange(ctx context.Context, z ZoneConfig) error {
	if err := s.checkIdentity(ctx, z.Zone); err != nil {
		return err
	}
	if s.cfg.Role == v1alpha1.Primary {
		return nil
	}
	for _, primary := range z.Primaries {
		if s.isAt(ctx, primary) {
			return fmt.Errorf("%s: zone %s is kept unchanged, because spec.address %s is the same server as its primary %s: "+
				"correct the DNSServer, or deselect the primary", s.cfg.Name, z.Zone, s.cfg.Address, primary.Addr)
		}
	}
	return nil
}

// isAt reports whether an endpoint is known to be this server. Errors count as false, because the endpoint is meant for transfers between
// servers, and the controller may be unable to reach it.
func (s *Server) isAt(ctx context.Context, e Endpoint) bool {
	other, err := New(Config{Address: e.Addr, TSIG: e.Key, Timeout: 2 * time.Second})
	if err != nil {
		return false
	}
	isSame, err := s.Controls(ctx, other.dns)
	_ = other.Close()
	return err == nil && isSame
}

// addMarker adds a secondary zone, because that needs no file. Its primary is the server itself, so it never gets content.
func (b *bind) addMarker(ctx context.Context, zone string) error {
	addrs, err := b.server.addrsOf(ctx, b.server.cfg.Address)
	if err != nil {
		return err
	}
	if len(addrs) == 0 {
		return fmt.Errorf("%s has no address", b.server.cfg.Address)
	}
	primaries := clause.Of("primaries").With(peer{addr: addrs[0]}.statement())
	return b.rndc.AddZone(ctx, b.zone(zone), []clause.Statement{clause.Of("type", "secondary"), primaries})
}

func (b *bind) removeMarker(ctx context.Context, zone string) error {
	return ignore(b.rndc.DelZone(ctx, b.zone(zone), keepFiles), rndc.NotFound)
}

func (k *knotd) addMarker(ctx context.Context, zone string) error {
	return k.tool.Change(ctx, [][]string{{"conf-set", "zone[" + zone + "]"}})
}

func (k *knotd) removeMarker(ctx context.Context, zone string) error {
	zones, err := k.tool.Identifiers(ctx, "zone", zone)
	if err != nil || len(zones) == 0 {
		return err
	}
	return k.tool.Change(ctx, [][]string{{"conf-unset", "zone[" + zone + "]"}})
}
