// Package seed provides DNS servers with the initial content of new zones, by signed zone transfers (RFC 5936, RFC
// 8945). It serves only the zones that are currently offered, to clients with the offer's key, and rejects all other
// queries.
package seed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/internal/dnsport"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/zonecontroller/keyfile"
)

const (
	// ioTimeout is the maximum time to wait for a message of a client, or to send one.
	ioTimeout = 30 * time.Second
	// maxConnections is the maximum number of simultaneous TCP connections.
	maxConnections = 256
	// retryDelay is the delay after a connection could not be accepted.
	retryDelay = 50 * time.Millisecond
)

// Config specifies where the server listens.
type Config struct {
	Listen string // host:port for UDP and TCP; port 0: any
	// Advertise is the address (host:port) at which DNS servers reach this server. The default is the listening address.
	Advertise string
	Log       *slog.Logger
}

// Server serves the offered zones.
type Server struct {
	tcp       net.Listener
	udp       net.PacketConn
	advertise string
	log       *slog.Logger

	mu     sync.Mutex
	offers []*Offer // the newest one last
}

// New opens the port. Call Serve to respond.
func New(ctx context.Context, cfg Config) (*Server, error) {
	tcp, udp, err := dnsport.Listen(ctx, cfg.Listen)
	if err != nil {
		return nil, fmt.Errorf("seed: %w", err)
	}
	advertise := cmp.Or(cfg.Advertise, tcp.Addr().String())
	return &Server{tcp: tcp, udp: udp, advertise: advertise, log: cfg.Log}, nil
}

// Address returns the address (host:port) at which DNS servers reach this server.
func (s *Server) Address() string { return s.advertise }

// Serve responds to clients until ctx ends, and returns after the last response.
func (s *Server) Serve(ctx context.Context) error {
	var all errgroup.Group
	all.SetLimit(maxConnections + 1) // one for UDP
	defer func() { _ = all.Wait() }()
	ctx, cancel := context.WithCancel(ctx)
	context.AfterFunc(ctx, func() {
		_ = s.tcp.Close()
		_ = s.udp.Close()
	})
	defer cancel() // ends all other goroutines

	all.Go(func() error {
		s.serveUDP(ctx)
		return nil
	})
	for {
		conn, err := s.tcp.Accept()
		if ctx.Err() != nil {
			return nil
		}
		if errors.Is(err, net.ErrClosed) {
			return fmt.Errorf("seed: %w", err)
		}
		if err != nil { // the client has closed the connection, or there are too many open files
			s.log.Warn("seed: a connection cannot be taken", "err", err)
			_ = sleep.For(ctx, retryDelay)
			continue
		}
		started := all.TryGo(func() error {
			s.serveConn(ctx, conn)
			return nil
		})
		if !started {
			_ = conn.Close()
		}
	}
}

// Offer is a zone that is served until it is released.
type Offer struct {
	server  *Server
	zone    string // canonical
	key     keyfile.Key
	records []dns.RR // the SOA record first
	fetched chan struct{}
	once    sync.Once
}

// Offer serves a zone to clients with the key, until the caller releases the offer. content must have one SOA record.
// If a zone is offered several times with one key, the newest offer is served.
func (s *Server) Offer(zone string, content []backend.RRset, key keyfile.Key) (*Offer, error) {
	name, err := backend.Name(zone)
	if err != nil {
		return nil, err
	}
	if key == (keyfile.Key{}) {
		return nil, fmt.Errorf("zone %s: transfers must be signed, and the server has no TSIG key", zone)
	}
	records, err := Records(name, content)
	if err != nil {
		return nil, fmt.Errorf("zone %s: %w", zone, err)
	}
	o := &Offer{server: s, zone: name, key: key, records: records, fetched: make(chan struct{})}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.offers = append(s.offers, o)
	return o, nil
}

// Fetched returns a channel that is closed when a client has received the whole zone, from any offer with this zone and key. If several DNS
// servers share the key, the caller must query them to find out which server has the zone.
func (o *Offer) Fetched() <-chan struct{} { return o.fetched }

// Release ends the offer. It can be called several times.
func (o *Offer) Release() {
	o.server.mu.Lock()
	defer o.server.mu.Unlock()
	o.server.offers = slices.DeleteFunc(o.server.offers, func(other *Offer) bool { return other == o })
}

// markFetched closes the channels of all offers of the zone with this key.
func (s *Server) markFetched(o *Offer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, other := range append(slices.Clone(s.offers), o) { // o may have been released during the transfer
		if other.zone == o.zone && other.key == o.key {
			other.once.Do(func() { close(other.fetched) })
		}
	}
}

// find returns the newest offer of the zone whose key has signed the message.
func (s *Server) find(zone string, raw []byte, t *dns.TSIG) (*Offer, error) {
	s.mu.Lock()
	offers := slices.Clone(s.offers)
	s.mu.Unlock()
	err := errors.New("the zone is not offered")
	for _, o := range slices.Backward(offers) {
		if o.zone != zone {
			continue
		}
		if dns.CanonicalName(t.Hdr.Name) != dns.Fqdn(o.key.Name) || dns.CanonicalName(t.Algorithm) != dns.Fqdn(o.key.Algorithm) {
			err = fmt.Errorf("the key is %s (%s)", t.Hdr.Name, t.Algorithm)
			continue
		}
		// TsigVerify modifies the message, which the next offer needs unchanged.
		if err = dns.TsigVerify(slices.Clone(raw), o.key.Secret, "", false); err == nil {
			return o, nil
		}
	}
	return nil, err
}
