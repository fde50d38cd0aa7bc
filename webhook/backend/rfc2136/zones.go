package rfc2136

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/internal/setting"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136/internal/record"
)

// Zones manages whole zones on one server, primary or secondary. It reads and writes the SOA record, the apex NS records and all
// types that servers do not create themselves.
//
// Zone names are canonical. Values have the form of backend.Canonical, or the form of Presentation for types that Canonical does not
// support. Zones is safe for concurrent use. Each zone is transferred or changed by one caller at a time.
type Zones struct {
	server *server
	limits backend.Limits
	scope  *scope

	mu          sync.Mutex
	sessions    map[string]*session
	lastQueried string // the zone of the last SOA query; initially the root
}

// NewZones returns zones with connections of their own. See Pool.NewZones.
func NewZones(c Config) (*Zones, error) { return new(Pool).NewZones(c) }

// NewZones returns the zones of the configured server, which use the pool's connections; there must be exactly one server. It reads the
// configured files and reports mistakes as *setting.Error values. It does not connect.
func (p *Pool) NewZones(c Config) (*Zones, error) {
	servers, err := p.open(c)
	if err != nil {
		return nil, err
	}
	if len(servers) > 1 {
		return nil, &setting.Error{Field: "servers", Value: fmt.Sprintf("%q", c.Servers), Want: "must be exactly one server as host:port"}
	}
	sc := zoneScope()
	return &Zones{server: servers[0], limits: zoneLimits(c, sc), scope: sc, sessions: map[string]*session{}, lastQueried: "."}, nil
}

// zoneLimits returns the limits for managing whole zones.
func zoneLimits(c Config, sc *scope) backend.Limits {
	l := c.Limits()
	l.Types = nil
	l.ApexTypes = nil
	l.Missing = map[string]string{}
	l.Attrs = []string{AttrData}
	for t := range dns.TypeToString {
		if madeByServer(t) {
			l.Missing[record.TypeName(t)] = "servers create it themselves, or it cannot be in a zone"
		}
	}
	for _, t := range sc.types {
		name := record.TypeName(t)
		l.Types = append(l.Types, name)
		if name != "CNAME" {
			l.ApexTypes = append(l.ApexTypes, name)
		}
	}
	return l
}

// Transfer returns the whole zone with its SOA and apex NS records, but without records that servers create: signatures, NSEC chains,
// keys and records derived from them. Later calls only transfer changes. If nothing has changed, they return the same slice. Callers
// must not modify it.
func (z *Zones) Transfer(ctx context.Context, zone string) ([]backend.RRset, SOA, error) {
	var sets []backend.RRset
	var soa SOA
	err := z.withSession(ctx, zone, func(s *session) error {
		err := s.refresh(ctx)
		if err == nil {
			sets = s.copy.sets
			soa = s.copy.version
		}
		return err
	})
	if err != nil {
		return nil, SOA{}, z.failed(opList, zone, err)
	}
	return sets, soa, nil
}

// Apply makes the changes like backend.Backend. The SOA and the apex NS records can also be changed, but not deleted. A change of the SOA
// is made independently of the other changes, and the serial in Old is ignored. The written serial is higher than the existing serial, and
// at least the serial in New.
func (z *Zones) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	soaChanges, rest, errs := z.splitSOA(zone, changes)
	units, refused := permittedUnits(z.limits, zone, rest)
	errs = append(errs, refused...)
	if len(units)+len(soaChanges) == 0 {
		return errors.Join(errs...)
	}

	started := false
	err := z.withSession(ctx, zone, func(s *session) error {
		started = true
		return s.applyWithSOA(ctx, units, soaChanges)
	})
	if !started { // ctx has ended before the session could be locked
		permitted := changesOf(units)
		for _, change := range soaChanges {
			permitted = append(permitted, change.requested)
		}
		err = backend.Unfinished(ctx, opUpdate, zone, permitted, 0)
	}
	return errors.Join(append(errs, err)...)
}

// applyWithSOA writes the units and then the changes of the SOA, even if units have failed.
func (s *session) applyWithSOA(ctx context.Context, units []*unit, soaChanges []soaChange) error {
	errs := []error{s.apply(ctx, units)}
	for _, change := range soaChanges {
		if err := s.applySOA(ctx, change); err != nil {
			kind := kindOf(err)
			if errors.Is(err, backend.ErrConflict) {
				kind = backend.Conflict
			}
			errs = append(errs, change.failure(kind, s.zone, s.server.explain(err)))
		}
	}
	return errors.Join(errs...)
}

// splitSOA separates the changes of the SOA from the others.
func (z *Zones) splitSOA(zone string, changes []backend.Change) (soaChanges []soaChange, rest []backend.Change, errs []error) {
	for _, c := range changes {
		if c.Key().Type != "SOA" {
			rest = append(rest, c)
			continue
		}
		change, err := readSOAChange(zone, c)
		if err != nil {
			errs = append(errs, change.failure(backend.Rejected, zone, err))
			continue
		}
		change.ttl = uint32(z.limits.Clamp(c.New.TTL).Seconds())
		soaChanges = append(soaChanges, change)
	}
	return soaChanges, rest, errs
}

// withSession locks the zone's session and calls use.
func (z *Zones) withSession(ctx context.Context, zone string, use func(*session) error) error {
	s, err := z.lockSession(ctx, zone)
	if err != nil {
		return err
	}
	defer s.release()
	return use(s)
}

// lockSession returns the zone's session, which the caller must release. If Forget removes the session during the wait, it takes a new one.
func (z *Zones) lockSession(ctx context.Context, zone string) (*session, error) {
	for {
		s := z.sessionOf(zone)
		if err := s.acquire(ctx); err != nil {
			return nil, err
		}
		if s == z.sessionOf(zone) {
			return s, nil
		}
		s.release()
	}
}

// sessionOf returns the zone's session, and creates it if there is none.
func (z *Zones) sessionOf(zone string) *session {
	z.mu.Lock()
	defer z.mu.Unlock()
	if z.sessions[zone] == nil {
		z.sessions[zone] = newSession(z.server, zone, z.scope)
	}
	return z.sessions[zone]
}

// Connections returns how many connections were used for queries so far. The server has not restarted as long as queries succeed and
// the number stays the same.
func (z *Zones) Connections() uint64 { return z.server.querier.opened.Load() }

// Invalidate makes the next Transfer read the whole zone. It is needed if the zone may have changed without a new serial.
func (z *Zones) Invalidate(zone string) {
	_ = z.withSession(context.Background(), zone, func(s *session) error { // only a context that ends causes an error
		s.nextFullTransfer = time.Time{}
		return nil
	})
}

// Forget releases the copy of a zone that is no longer managed.
func (z *Zones) Forget(zone string) {
	_ = z.withSession(context.Background(), zone, func(*session) error { // only a context that ends causes an error
		z.mu.Lock()
		defer z.mu.Unlock()
		delete(z.sessions, zone)
		return nil
	})
}

// Close closes the connections that nobody else uses. Zones can still be used afterwards and connects again.
func (z *Zones) Close() error {
	z.mu.Lock()
	sessions := slices.Collect(maps.Values(z.sessions))
	z.mu.Unlock()
	for _, s := range sessions {
		s.wait()
	}
	z.server.route.leave(z.server)
	return nil
}
