package controller

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// fakeServer is a DNS server in memory.
type fakeServer struct {
	name          string
	role          v1alpha1.Role
	transfers     sync.Mutex // one at a time
	mu            sync.Mutex
	up            bool
	control       bool // zones can be created on it
	channel       error
	denied        bool
	loading       bool                       // it answers for no zone until the next command
	ds            []string                   // of its zones; nil: the same as on all other servers
	skew          time.Duration              // of its clock; measurements vary by a second
	refuses       func(backend.Change) error // returns an error for changes that it rejects
	zones         map[string]*fakeZone
	follows       []*fakeServer // primaries of a catalog zone
	catalog       string
	entries       map[backend.Key]backend.RRset // of the last transferred catalog zone
	catalogSerial uint32
	dropped       int           // zones that it deleted because they left the catalog zone
	stuck         bool          // transfers to it fail
	missedNotify  bool          // ignores changes until the next Refresh
	slow          time.Duration // from one transfer to the next
	fetched       time.Time     // when the last one was
	refreshed     int           // calls of Refresh that reached it
	requests      int
	given         map[string]nameserver.ZoneConfig // the last settings of each zone
	ensured       map[string]int                   // calls of Ensure, by zone
	forgotten     []string                         // arguments of Forget
	fails         map[string]error                 // errors of Ensure, by zone
	controls      string                           // the control.conf that it has loaded
	mounted       string                           // the control.conf that it would load now
}

// errIgnored makes a fakeServer report success for a change that it does not apply.
var errIgnored = errors.New("ignored")

type fakeZone struct {
	sets  map[backend.Key]backend.RRset // without the SOA
	soa   backend.RRset
	made  bool
	of    []*fakeServer // a secondary's primaries
	empty bool
	// sealed means that the zone answers queries, but refuses transfers and updates until it is promoted to a primary zone.
	sealed bool
}

func (z *fakeZone) serial() uint32 {
	soa, err := rfc2136.ParseSOA(z.soa.Values[0])
	if err != nil {
		panic(err)
	}
	return soa.Serial
}

func (z *fakeZone) setSerial(serial uint32) {
	f := strings.Fields(z.soa.Values[0])
	f[2] = fmt.Sprint(serial)
	z.soa.Values = []string{strings.Join(f, " ")}
}

// put creates a zone without the controller.
func (s *fakeServer) put(zone string, serial uint32, sets ...backend.RRset) {
	s.mu.Lock()
	defer s.mu.Unlock()
	z := &fakeZone{sets: map[backend.Key]backend.RRset{}}
	z.soa = backend.RRset{Key: backend.Key{Name: zone, Type: "SOA"}, TTL: 5 * time.Minute, Values: []string{"a. b. 1 1 1 1 1"}}
	z.setSerial(serial)
	for _, set := range sets {
		z.sets[set.Key] = set
	}
	s.zones[zone] = z
}

// write replaces an RRset without the controller, as nsupdate does. Without values, it deletes the RRset.
func (s *fakeServer) write(zone, name, typ string, values ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	z := s.zones[zone]
	set := rrset(name, typ, values...)
	if len(values) == 0 {
		delete(z.sets, set.Key)
	} else {
		z.sets[set.Key] = set
	}
	z.setSerial(z.serial() + 1)
}

func rrset(name, typ string, values ...string) backend.RRset {
	return backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: 5 * time.Minute, Values: values}
}

// records returns the records of a zone except NS and SOA, such as "www A=192.0.2.1", or "-" if the server does not have the zone.
func (s *fakeServer) records(zone string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	z := s.zones[zone]
	if z == nil || z.empty {
		return "-"
	}
	var texts []string
	for key, set := range z.sets {
		if key.Type != "NS" {
			name := strings.TrimSuffix(key.Name, "."+zone)
			texts = append(texts, name+" "+key.Type+"="+strings.Join(set.Values, ","))
		}
	}
	slices.Sort(texts)
	return strings.Join(texts, "; ")
}

func (s *fakeServer) set(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

// fakeConn is a process's connection to a fakeServer.
type fakeConn struct {
	p *process
	s *fakeServer
	c nameserver.Config
}

func (h *fakeConn) reach() error {
	if h.p.dead() {
		return errKilled
	}
	h.s.mu.Lock()
	defer h.s.mu.Unlock()
	h.s.requests++
	switch {
	case !h.s.up:
		return &backend.Error{
			Kind: backend.Temporary,
			Op:   "fake: ask",
			Err:  fmt.Errorf("read tcp 192.0.2.99:%d->192.0.2.1:53: connection reset by peer", 30000+h.s.requests),
		}
	case h.s.denied:
		return &backend.Error{Kind: backend.Denied, Op: "fake: ask", Err: errors.New("BADKEY")}
	}
	return nil
}

func (p *process) dead() bool {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	return p.killed
}

// sync simulates a zone transfer to a secondary.
func (s *fakeServer) sync(zone string) {
	s.transfers.Lock()
	defer s.transfers.Unlock()
	s.mu.Lock()
	z := s.zones[zone]
	follows := s.follows
	catalog := s.catalog
	missedNotify := s.missedNotify
	entries := s.entries
	catalogSerial := s.catalogSerial
	s.mu.Unlock()

	if catalog != "" && !missedNotify {
		for _, p := range follows {
			p.mu.Lock()
			c := p.zones[catalog]
			hasCatalog := c != nil && !c.empty
			if hasCatalog && (entries == nil || rfc2136.Newer(c.serial(), catalogSerial)) {
				entries, catalogSerial = maps.Clone(c.sets), c.serial()
			}
			p.mu.Unlock()
		}

		_, listed := entries[nameserver.CatalogMember(catalog, zone).Key]
		s.mu.Lock()
		s.entries, s.catalogSerial = entries, catalogSerial
		switch {
		case listed && z == nil:
			z = &fakeZone{empty: true, of: follows, made: true}
			s.zones[zone] = z
		case !listed && z != nil:
			delete(s.zones, zone)
			s.dropped++
			z = nil
		}
		s.mu.Unlock()
	}
	if z != nil {
		s.fetchFromPrimaries(zone, z)
	}
}

// fetchFromPrimaries copies newer versions of a zone into z, unless transfers are delayed. The caller holds s.transfers.
func (s *fakeServer) fetchFromPrimaries(zone string, z *fakeZone) {
	s.mu.Lock()
	waits := !z.empty && (s.stuck || s.missedNotify || time.Since(s.fetched) < s.slow)
	s.mu.Unlock()
	if waits {
		return
	}

	for _, p := range z.of {
		p.mu.Lock()
		src := p.zones[zone]
		serves := p.up && src != nil && !src.empty
		hasNewer := serves && (z.empty || rfc2136.Newer(src.serial(), z.serial()))
		if !hasNewer {
			p.mu.Unlock()
			continue
		}
		sets, soa := maps.Clone(src.sets), src.soa
		p.mu.Unlock()
		s.mu.Lock()
		z.sets = sets
		z.soa = soa
		z.empty = false
		s.fetched = time.Now()
		s.mu.Unlock()
	}
}

func (h *fakeConn) find(zone string) (*fakeZone, error) {
	if err := h.reach(); err != nil {
		return nil, err
	}
	if h.s.role == v1alpha1.Secondary {
		h.s.sync(zone)
	}
	h.s.mu.Lock()
	defer h.s.mu.Unlock()
	z := h.s.zones[zone]
	if h.s.loading {
		return nil, &rfc2136.NotServed{Zone: zone, Rcode: "SERVFAIL"}
	}
	if z == nil || z.empty {
		return nil, &rfc2136.NotServed{Zone: zone, Rcode: "REFUSED"}
	}
	return z, nil
}

// SOA implements DNS.
func (h *fakeConn) SOA(_ context.Context, zone string) (rfc2136.SOA, error) {
	z, err := h.find(zone)
	if err != nil {
		return rfc2136.SOA{}, err
	}
	h.s.mu.Lock()
	defer h.s.mu.Unlock()
	return rfc2136.SOA{Serial: z.serial()}, nil
}

// unsealed returns a zone if it allows transfers and updates.
func (h *fakeConn) unsealed(zone string) (*fakeZone, error) {
	z, err := h.find(zone)
	if err != nil {
		return nil, err
	}
	h.s.mu.Lock()
	defer h.s.mu.Unlock()
	if z.sealed {
		return nil, &backend.Error{Kind: backend.Denied, Op: "fake: ask", Zone: zone, Err: errors.New("REFUSED")}
	}
	return z, nil
}

// Transfer implements DNS.
func (h *fakeConn) Transfer(_ context.Context, zone string) ([]backend.RRset, rfc2136.SOA, error) {
	z, err := h.unsealed(zone)
	if err != nil {
		return nil, rfc2136.SOA{}, err
	}
	h.s.mu.Lock()
	defer h.s.mu.Unlock()
	return append(slices.Collect(maps.Values(z.sets)), z.soa), rfc2136.SOA{Serial: z.serial()}, nil
}

// Apply implements DNS.
func (h *fakeConn) Apply(_ context.Context, zone string, changes []backend.Change) error {
	z, err := h.unsealed(zone)
	if err != nil {
		return err
	}
	var failed []error
	err = h.p.step("apply "+h.s.name, func() error {
		h.s.mu.Lock()
		defer h.s.mu.Unlock()
		before := z.serial()
		for _, c := range changes {
			if c.Key().Type == "SOA" {
				z.soa = *c.New
				continue
			}
			if h.s.refuses != nil {
				err := h.s.refuses(c)
				if errors.Is(err, errIgnored) {
					continue
				}
				if err != nil {
					kind := backend.Rejected
					var reported *backend.Error
					if errors.As(err, &reported) {
						kind = reported.Kind
					}
					failed = append(failed, &backend.Error{Kind: kind, Op: "fake: update", Zone: zone, Key: c.Key(), Err: err})
					continue
				}
			}
			live, found := z.sets[c.Key()]
			isLive := func(set *backend.RRset) bool { return set != nil && live.Same(set) }
			if found && !isLive(c.Old) && !isLive(c.New) {
				failed = append(failed, &backend.Error{Kind: backend.Conflict, Op: "fake: update", Zone: zone, Key: c.Key(), Err: backend.ErrConflict})
				continue
			}
			if c.New == nil {
				delete(z.sets, c.Key())
			} else {
				z.sets[c.Key()] = *c.New
			}
		}
		if z.serial() == before {
			z.setSerial(before + 1)
		}
		return nil
	})
	return errors.Join(append(failed, err)...)
}

// Answers implements DNS.
func (h *fakeConn) Answers(_ context.Context, zone string, want []backend.RRset) []error {
	errs := make([]error, len(want))
	z, err := h.find(zone)
	for i := range want {
		errs[i] = err
		if err != nil {
			continue
		}
		h.s.mu.Lock()
		if has, found := z.sets[want[i].Key]; !found || !has.Same(&want[i]) {
			errs[i] = fmt.Errorf("it answers %v", has.Values)
		}
		h.s.mu.Unlock()
	}
	return errs
}

// DS implements DNS.
func (h *fakeConn) DS(context.Context, string) ([]string, error) {
	err := h.reach()
	h.s.mu.Lock()
	defer h.s.mu.Unlock()
	if h.s.ds != nil {
		return h.s.ds, err
	}
	return []string{"1 13 2 AB"}, err
}

// Forget implements DNS.
func (h *fakeConn) Forget(zone string) {
	h.s.mu.Lock()
	defer h.s.mu.Unlock()
	h.s.forgotten = append(h.s.forgotten, zone)
}

// Close implements DNS.
func (h *fakeConn) Close() error { return nil }

// Probe implements Nameserver.
func (h *fakeConn) Probe(context.Context) (nameserver.Health, error) {
	if err := h.reach(); err != nil {
		return nameserver.Health{}, err
	}
	h.s.mu.Lock()
	defer h.s.mu.Unlock()
	if c := h.c.Control.RNDC; c != nil && !acceptsKey(h.s.controls, c.Key) {
		return nameserver.Health{Control: &nameserver.Denied{}}, nil
	}
	health := nameserver.Health{Version: "fake 1", Controlled: h.s.control && h.s.channel == nil, Control: h.s.channel}
	if h.s.skew != 0 {
		health.Skew = h.s.skew + time.Duration(h.s.requests%2)*time.Second
		if h.s.channel != nil {
			health.Control = &nameserver.ClockSkew{Server: h.s.name, Skew: health.Skew}
		}
	}
	return health, nil
}

// Ensure implements Nameserver.
func (h *fakeConn) Ensure(ctx context.Context, c nameserver.ZoneConfig, fill nameserver.Content) (bool, error) {
	if err := h.reach(); err != nil {
		return false, &nameserver.Unreachable{Server: h.s.name, Err: err}
	}
	h.s.mu.Lock()
	z := h.s.zones[c.Zone]
	control := h.s.control
	channel := h.s.channel
	h.s.given[c.Zone], h.s.loading = c, false
	h.s.ensured[c.Zone]++
	if channel == nil {
		channel = h.s.fails[c.Zone]
	}
	h.s.mu.Unlock()

	has := z != nil && !z.empty
	switch {
	case !control && has:
		return false, nil
	case !control:
		return false, &nameserver.Unsupported{Server: h.s.name, Zone: c.Zone, Reason: "it does not have it", Remedy: "make it"}
	case channel != nil:
		return false, channel
	}
	if h.s.role == v1alpha1.Secondary {
		if z != nil {
			return false, nil
		}
		return true, h.addSecondaryZone(c.Zone)
	}

	promote := func() error {
		return h.p.step("promote "+h.s.name, func() error {
			h.s.set(func() { h.s.zones[c.Zone].sealed = false })
			return nil
		})
	}
	if has {
		if !z.sealed {
			return false, nil
		}
		return true, promote()
	}

	sets, err := fill(ctx)
	if err != nil {
		return false, err
	}
	if i := slices.IndexFunc(sets, func(r backend.RRset) bool { return len(r.Values) > 100 }); i >= 0 {
		return false, fmt.Errorf("%s: too many records", sets[i].Key)
	}
	err = h.p.step("add "+h.s.name, func() error {
		h.s.mu.Lock()
		defer h.s.mu.Unlock()
		h.s.zones[c.Zone] = &fakeZone{made: true, empty: true}
		return nil
	})
	if err != nil {
		return true, err
	}

	err = h.p.step("fill "+h.s.name, func() error {
		h.s.mu.Lock()
		defer h.s.mu.Unlock()
		z := &fakeZone{made: true, sealed: true, sets: map[backend.Key]backend.RRset{}}
		for _, set := range sets {
			if set.Type == "SOA" {
				z.soa = set
			} else {
				z.sets[set.Key] = set
			}
		}
		h.s.zones[c.Zone] = z
		return nil
	})
	if err != nil {
		return true, err
	}
	return true, promote()
}

// addSecondaryZone adds an empty zone that follows all primaries.
func (h *fakeConn) addSecondaryZone(zone string) error {
	return h.p.step("add "+h.s.name, func() error {
		var of []*fakeServer
		h.p.w.mu.Lock()
		for _, s := range h.p.w.servers {
			if s.role == v1alpha1.Primary {
				of = append(of, s)
			}
		}
		h.p.w.mu.Unlock()
		h.s.mu.Lock()
		defer h.s.mu.Unlock()
		h.s.zones[zone] = &fakeZone{made: true, empty: true, of: of}
		return nil
	})
}

// Refresh implements Nameserver.
func (h *fakeConn) Refresh(context.Context, string) error {
	if err := h.reach(); err != nil {
		return &nameserver.Unreachable{Server: h.s.name, Err: err}
	}
	notified := []*fakeServer{h.s}
	if h.s.role == v1alpha1.Primary {
		notified = slices.Collect(maps.Values(h.p.w.servers))
	}
	for _, s := range notified {
		s.mu.Lock()
		s.refreshed++
		s.missedNotify = false
		s.mu.Unlock()
	}
	return nil
}

// Remove implements Nameserver.
func (h *fakeConn) Remove(_ context.Context, zone string) error {
	if err := h.reach(); err != nil {
		return &nameserver.Unreachable{Server: h.s.name, Err: err}
	}
	if h.s.catalog != "" {
		h.s.sync(zone)
		h.s.mu.Lock()
		defer h.s.mu.Unlock()
		if h.s.zones[zone] != nil {
			return errors.New("it is still there")
		}
		return nil
	}
	if !h.s.control {
		return nil
	}
	h.s.mu.Lock()
	channel := h.s.channel
	h.s.mu.Unlock()
	if channel != nil {
		return channel
	}
	return h.p.step("remove "+h.s.name, func() error {
		h.s.mu.Lock()
		defer h.s.mu.Unlock()
		if z := h.s.zones[zone]; z != nil && z.made {
			delete(h.s.zones, zone)
		}
		return nil
	})
}
