// Package nameserver creates, configures and deletes zones on a DNS server, and restores lost ones.
//
// Its steps depend only on the state of the server. So every call can be interrupted at any point, and repeated by another process.
// Zones that it has not created are never changed or deleted.
package nameserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/keyfile"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/knot"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/rndc"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/seed"
)

const defaultTimeout = 20 * time.Second

// Config specifies a server, and how to access it.
type Config struct {
	Name            string // name of the server in messages
	Role            v1alpha1.Role
	Address         string      // host:port for DNS
	TransferAddress string      // host:port for other servers; the default is Address
	TSIG            keyfile.Key // signs updates and transfers; optional
	Control         Control
	Timeout         time.Duration // timeout of each step, such as a command or a transfer; the default is 20 s
	Seed            *seed.Server  // provides the initial content of zones; only needed for primaries with a Control
	Pool            *rfc2136.Pool // has the connections of all Servers; without it, the Server has its own
	Log             *slog.Logger  // gets warnings about zone content that the server cannot read; optional
}

// Control specifies how zones are created on the server. At most one field is set. Without any, they are created outside
// this program.
type Control struct {
	RNDC    *RNDC
	Knot    *Knot
	Catalog string // the catalog zone that a secondary follows (RFC 9432)
}

// RNDC is BIND's control channel.
type RNDC struct {
	Address string // host:port
	Key     keyfile.Key
	View    string // view for new zones; may be empty if the server has only one view
}

// Knot is Knot's control socket.
type Knot struct {
	Socket  string // path
	Program string // the control tool; the default is knotc
}

// Endpoint is a server from which zones are transferred.
type Endpoint struct {
	Addr string      // host:port
	Key  keyfile.Key // TSIG key that signs the transfer; optional
}

// ZoneConfig specifies a zone on a server.
type ZoneConfig struct {
	Zone          string
	Primaries     []Endpoint // from which a secondary transfers the zone
	AllowTransfer []string   // addresses, networks and host names that may transfer it without the TSIG key
	AlsoNotify    []string   // addresses and host names that are notified of changes, with or without a port
	DNSSECPolicy  string     // in the server's configuration; empty: not signed
	// UpdateKeys are the keys of other programs on a primary. All their names must be full and canonical.
	UpdateKeys []v1alpha1.UpdateKey
}

// Content returns the whole content of a zone, including its SOA and NS.
type Content func(ctx context.Context) ([]backend.RRset, error)

// State is the state of a zone on a server.
type State struct {
	Is  Is
	SOA rfc2136.SOA // when Serving
}

// Is specifies whether a server has a zone.
type Is int

const (
	// Absent: the zone does not exist.
	Absent Is = iota
	// Empty: the zone exists, but has no content.
	Empty
	// Serving: the server answers authoritatively.
	Serving
)

// Health is the state of a server.
type Health struct {
	Version    string        // as reported by the server, or empty
	Skew       time.Duration // how far its clock is ahead of ours, to a second; 0 without TSIG
	Controlled bool          // zones can be created on it
	Control    error         // why the control channel cannot be used: *Denied, *ClockSkew, *Unreachable, …
}

// controller creates zones on one type of server.
type controller interface {
	ensure(ctx context.Context, z ZoneConfig, content Content, keys *KeyReport) (changed bool, err error)
	// thawCommand returns the command that ends the freeze of a zone, or "" if the zone is not frozen.
	thawCommand(ctx context.Context, zone string) (string, error)
	loadEvidence(ctx context.Context, zone string) (LoadEvidence, error)
	refresh(ctx context.Context, zone string) error
	retransfer(ctx context.Context, zone string) error
	remove(ctx context.Context, zone string) error
	// status returns the server's version.
	status(ctx context.Context) (string, error)
}

// Server is a DNS server. It is safe for concurrent use with one call per zone at a time.
type Server struct {
	cfg     Config
	dns     *rfc2136.Zones
	control controller
	probe   func(ctx context.Context) (rfc2136.Identity, error)
	lookup  func(ctx context.Context, host string) ([]netip.Addr, error)

	identities *identities
}

// New returns a Server, which does not connect yet. An error in the configuration is a *setting.Error.
func New(cfg Config) (*Server, error) {
	cfg.Timeout = cmp.Or(cfg.Timeout, defaultTimeout)
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	dns, err := cmp.Or(cfg.Pool, new(rfc2136.Pool)).NewZones(rfc2136.Config{
		Servers: []string{cfg.Address},
		TSIG:    rfc2136.TSIG{Name: cfg.TSIG.Name, Algorithm: cfg.TSIG.Algorithm, Secret: cfg.TSIG.Secret},
		Timeout: min(cfg.Timeout, 5*time.Second),
	})
	if err != nil {
		return nil, err
	}
	s := &Server{cfg: cfg, dns: dns, probe: dns.Probe, lookup: lookup, identities: &identities{known: map[Querier]identity{}}}
	switch c := cfg.Control; {
	case c.RNDC != nil:
		client, err := rndc.New(rndc.Config{Addr: c.RNDC.Address, Key: c.RNDC.Key, Timeout: cfg.Timeout})
		if err != nil {
			return nil, &setting.Error{Field: "control.rndc.key", Value: c.RNDC.Key.Name, Want: err.Error()}
		}
		s.control = &bind{s, client, c.RNDC.View}
	case c.Knot != nil:
		s.control = &knotd{s, knot.New(c.Knot.Program, c.Knot.Socket)}
	default:
		s.control = &unmanaged{s}
	}
	return s, nil
}

func lookup(ctx context.Context, host string) ([]netip.Addr, error) {
	return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
}

// DNS returns the client for the server's records.
func (s *Server) DNS() *rfc2136.Zones { return s.dns }

// State returns the state of a zone. An error means that the server was not reached, or rejected the query.
func (s *Server) State(ctx context.Context, zone string) (State, error) {
	soa, err := s.dns.SOA(ctx, zone)
	var notServed *rfc2136.NotServed
	switch {
	case err == nil && isBuiltInEmpty(zone, soa):
		return State{Is: Absent}, nil
	case err == nil:
		return State{Serving, soa}, nil
	case errors.As(err, &notServed):
		if notServed.Rcode == "SERVFAIL" {
			return State{Is: Empty}, nil
		}
		return State{Is: Absent}, nil
	}
	return State{}, err
}

// isBuiltInEmpty reports whether a zone is one of BIND's built-in empty zones (RFC 6303), which prevent queries for
// private addresses on the Internet.
func isBuiltInEmpty(zone string, soa rfc2136.SOA) bool { return soa.Serial == 0 && soa.MName == zone }

// Ensure creates or updates a zone, and returns when the server serves it. content is only called for new or lost zones of
// a primary. Errors are *Unsupported, *Denied, *ClockSkew, *Unreachable, *Unfetched, or those of the server. If the server refuses
// the DNSSEC policy for an existing zone, the zone keeps its policy, and gets the other settings.
func (s *Server) Ensure(ctx context.Context, z ZoneConfig, content Content) (changed bool, err error) {
	changed, _, err = s.EnsureAndReport(ctx, z, content)
	return changed, err
}

// EnsureAndReport is like Ensure, and also returns the keys that have no access to the zone. The report is valid even after an error.
func (s *Server) EnsureAndReport(ctx context.Context, z ZoneConfig, content Content) (changed bool, keys KeyReport, err error) {
	if z.Zone, err = backend.Name(z.Zone); err != nil {
		return false, keys, err
	}
	if z.DNSSECPolicy == "none" { // BIND would drop the signatures at once, and resolvers reject the zone
		z.DNSSECPolicy = ""
	}
	changed, err = s.control.ensure(ctx, z, content, &keys)
	if refused, ok := errors.AsType[*policyRefused](err); ok {
		z.DNSSECPolicy = refused.inForce
		var retryErr error
		changed, retryErr = s.control.ensure(ctx, z, content, &keys)
		err = cmp.Or(retryErr, err)
	}
	return changed, keys, s.explain(ctx, err)
}

// Refresh tells a secondary to check its primaries for a new serial, or a primary to notify its secondaries again. It has
// no effect on servers without a Control.
func (s *Server) Refresh(ctx context.Context, zone string) error {
	return s.runForZone(ctx, zone, s.control.refresh)
}

// Retransfer tells a secondary to replace its copy of a zone, whatever its serial. It has no effect on servers without a Control.
func (s *Server) Retransfer(ctx context.Context, zone string) error {
	return s.runForZone(ctx, zone, s.control.retransfer)
}

// Remove deletes a zone and its files from the server. A zone that does not exist, or that this package has not created,
// is kept unchanged without an error. It is an error if the control channel belongs to another server than the DNS address.
func (s *Server) Remove(ctx context.Context, zone string) error {
	return s.runForZone(ctx, zone, s.control.remove)
}

// runForZone calls a command with the canonical name of a zone, and converts its error.
func (s *Server) runForZone(ctx context.Context, zone string, command func(context.Context, string) error) error {
	zone, err := backend.Name(zone)
	if err != nil {
		return err
	}
	return s.explain(ctx, command(ctx, zone))
}

// Probe returns the state of the server. An error means that it does not respond to DNS queries.
func (s *Server) Probe(ctx context.Context) (Health, error) {
	id, err := s.probe(ctx)
	if err != nil {
		return Health{}, err
	}
	h := Health{Version: id.Version, Skew: id.Skew}
	if _, isUnmanaged := s.control.(*unmanaged); isUnmanaged {
		return h, nil
	}
	version, err := s.control.status(ctx)
	if err != nil {
		h.Control = s.explain(ctx, err)
		return h, nil
	}
	h.Version = version
	h.Controlled = true
	return h, nil
}

// offer provides the content of a zone for transfer, until the caller releases it.
func (s *Server) offer(ctx context.Context, zone string, content Content) (*seed.Offer, error) {
	sets, err := content(ctx)
	if err != nil {
		return nil, fmt.Errorf("content of %s: %w", zone, err)
	}
	return s.cfg.Seed.Offer(zone, sets, s.cfg.TSIG)
}

// seedAddr returns the address from which the server transfers the initial content.
func (s *Server) seedAddr(ctx context.Context) (netip.AddrPort, error) {
	addrs, err := s.addrsOf(ctx, s.cfg.Seed.Address())
	if err == nil && len(addrs) == 0 {
		err = errors.New("the name has no address")
	}
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("the address for first transfers, %s: %w", s.cfg.Seed.Address(), err)
	}
	return addrs[0], nil
}

// Close ends the connections.
func (s *Server) Close() error { return s.dns.Close() }
