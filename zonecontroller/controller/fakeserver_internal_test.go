package controller

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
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
	name       string
	role       v1alpha1.Role
	transfers  sync.Mutex // one at a time
	mu         sync.Mutex
	up         bool
	hasControl bool                       // zones can be created on it
	controlErr error                      // the error of its control channel
	denied     bool                       // it rejects the TSIG key
	loading    bool                       // it answers for no zone until the next command
	ds         []string                   // the DS records of its zones; nil: the same as on all other servers
	skew       time.Duration              // the offset of its clock; measurements vary by a second
	refuses    func(backend.Change) error // returns an error for changes that it rejects
	zones      map[string]*fakeZone

	signatures []nameserver.Signature // those of all its zones

	restarts uint64 // each one closes the connection for queries
	redials  uint64 // the restarts that a query has noticed
	loads    int    // how often it has loaded a file while it was running

	// The state of a secondary.
	catalogPrimaries []*fakeServer                 // primaries of a catalog zone
	catalog          string                        // name of the catalog zone, which lists the zones to serve; "" if there is none
	entries          map[backend.Key]backend.RRset // the RRsets of the last transferred catalog zone
	catalogSerial    uint32
	dropped          int           // zones that it deleted because they left the catalog zone
	stuck            bool          // transfers to it fail
	missedNotify     bool          // ignores changes until the next Refresh
	slow             time.Duration // the minimum time between two transfers
	fetched          time.Time     // the time of the last transfer

	// The calls that it has received.
	refreshed int // calls of Refresh that reached it
	requests  int
	given     map[string]nameserver.ZoneConfig // the last settings of each zone
	ensured   map[string]int                   // calls of Ensure, by zone
	forgotten []string                         // arguments of Forget

	fails    map[string]error // errors of Ensure, by zone
	controls string           // the control.conf that it has loaded
	mounted  string           // the control.conf that it would load now
}

// errIgnored makes a fakeServer report success for a change that it does not apply.
var errIgnored = errors.New("ignored")

type fakeZone struct {
	sets                map[backend.Key]backend.RRset // without the SOA
	soa                 backend.RRset
	createdByController bool
	primaries           []*fakeServer // a secondary's primaries
	empty               bool          // the zone is configured, but has no content
	// sealed means that the zone answers queries, but refuses transfers and updates until it is promoted to a primary zone.
	sealed bool
}

// setSOA stores a SOA record from the controller, which must be valid.
func (z *fakeZone) setSOA(soa backend.RRset) {
	if _, err := rfc2136.ParseSOA(soa.Values[0]); err != nil {
		panic(err)
	}
	z.soa = soa
}

// serialField is the position of the serial in the value of a SOA record.
const serialField = 2

// serial parses only that field, because tests poll it for simulated hours.
func (z *fakeZone) serial() uint32 {
	serial, err := strconv.ParseUint(strings.Fields(z.soa.Values[0])[serialField], 10, 32)
	if err != nil {
		panic(err)
	}
	return uint32(serial)
}

func (z *fakeZone) setSerial(serial uint32) {
	fields := strings.Fields(z.soa.Values[0])
	fields[serialField] = fmt.Sprint(serial)
	z.soa.Values = []string{strings.Join(fields, " ")}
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

func (s *fakeServer) deleteRRset(zone, name, typ string) { s.write(zone, name, typ) }

// copyOf returns a copy of a zone, which a test can read while the controller runs.
func (s *fakeServer) copyOf(zone string) *fakeZone {
	s.mu.Lock()
	defer s.mu.Unlock()
	z := *s.zones[zone]
	z.sets = maps.Clone(z.sets)
	return &z
}

// timesEnsured returns how often the settings of a zone were written.
func (s *fakeServer) timesEnsured(zone string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ensured[zone]
}

func (s *fakeServer) goDown() { s.withLock(func() { s.up = false }) }

func (s *fakeServer) comeUp() { s.withLock(func() { s.up = true }) }

func (s *fakeServer) loseZones() { s.withLock(func() { clear(s.zones) }) }

func rrset(name, typ string, values ...string) backend.RRset {
	return backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: 5 * time.Minute, Values: values}
}

// Special results of records.
const (
	zoneAbsent = "-" // the server does not have the zone
	zoneEmpty  = ""  // the zone has only NS and SOA records
)

// records returns the records of a zone except NS and SOA, such as "www A=192.0.2.1", or zoneAbsent.
func (s *fakeServer) records(zone string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	z := s.zones[zone]
	if z == nil || z.empty {
		return zoneAbsent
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

func (s *fakeServer) withLock(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

// fakeConn is a process's connection to a fakeServer.
type fakeConn struct {
	process *process
	server  *fakeServer
	config  nameserver.Config
}

// reach counts a request, and returns an error if the process was killed, or the server is down or rejects the key.
func (conn *fakeConn) reach() error {
	if conn.process.dead() {
		return errKilled
	}
	conn.server.mu.Lock()
	defer conn.server.mu.Unlock()
	conn.server.requests++
	switch {
	case !conn.server.up:
		localPort := 30000 + conn.server.requests // differs for each request, as in real errors
		return &backend.Error{
			Kind: backend.Temporary,
			Op:   "fake: ask",
			Err:  fmt.Errorf("read tcp 192.0.2.99:%d->192.0.2.1:53: connection reset by peer", localPort),
		}
	case conn.server.denied:
		return &backend.Error{Kind: backend.Denied, Op: "fake: ask", Err: errors.New("BADKEY")}
	}
	return nil
}

func (p *process) dead() bool {
	p.fixture.mu.Lock()
	defer p.fixture.mu.Unlock()
	return p.killed
}

// sync simulates a zone transfer to a secondary. One with a catalog zone first adds or deletes the zone, as the newest catalog says.
func (s *fakeServer) sync(zone string) {
	s.transfers.Lock()
	defer s.transfers.Unlock()
	s.mu.Lock()
	z := s.zones[zone]
	catalogPrimaries := s.catalogPrimaries
	catalog := s.catalog
	missedNotify := s.missedNotify
	entries := s.entries
	catalogSerial := s.catalogSerial
	s.mu.Unlock()

	if catalog != "" && !missedNotify {
		for _, p := range catalogPrimaries {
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
			z = &fakeZone{empty: true, primaries: catalogPrimaries, createdByController: true}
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

	for _, p := range z.primaries {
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

// find returns a zone that the server answers for. A secondary transfers it first, because the fake does nothing in the background.
func (conn *fakeConn) find(zone string) (*fakeZone, error) {
	if err := conn.reach(); err != nil {
		return nil, err
	}
	if conn.server.role == v1alpha1.Secondary {
		conn.server.sync(zone)
	}
	conn.server.mu.Lock()
	defer conn.server.mu.Unlock()
	z := conn.server.zones[zone]
	if conn.server.loading {
		return nil, &rfc2136.NotServed{Zone: zone, Rcode: "SERVFAIL"}
	}
	if z == nil || z.empty {
		return nil, &rfc2136.NotServed{Zone: zone, Rcode: "REFUSED"}
	}
	return z, nil
}

// SOA implements DNS.
func (conn *fakeConn) SOA(_ context.Context, zone string) (rfc2136.SOA, error) {
	z, err := conn.find(zone)
	conn.server.mu.Lock()
	defer conn.server.mu.Unlock()
	if err == nil || classify(err) == notServed {
		conn.server.redials = conn.server.restarts
	}
	if err != nil {
		return rfc2136.SOA{}, err
	}
	return rfc2136.SOA{Serial: z.serial()}, nil
}

// Connections returns how many connections were opened for queries.
func (conn *fakeConn) Connections() uint64 {
	conn.server.mu.Lock()
	defer conn.server.mu.Unlock()
	return 1 + conn.server.redials
}

// unsealed returns a zone if it allows transfers and updates.
func (conn *fakeConn) unsealed(zone string) (*fakeZone, error) {
	z, err := conn.find(zone)
	if err != nil {
		return nil, err
	}
	conn.server.mu.Lock()
	defer conn.server.mu.Unlock()
	if z.sealed {
		return nil, &backend.Error{Kind: backend.Denied, Op: "fake: ask", Zone: zone, Err: errors.New("REFUSED")}
	}
	return z, nil
}

// Transfer implements DNS.
func (conn *fakeConn) Transfer(_ context.Context, zone string) ([]backend.RRset, rfc2136.SOA, error) {
	z, err := conn.unsealed(zone)
	if err != nil {
		return nil, rfc2136.SOA{}, err
	}
	conn.server.mu.Lock()
	defer conn.server.mu.Unlock()
	return append(slices.Collect(maps.Values(z.sets)), z.soa), rfc2136.SOA{Serial: z.serial()}, nil
}

// Apply implements DNS.
func (conn *fakeConn) Apply(_ context.Context, zone string, changes []backend.Change) error {
	z, err := conn.unsealed(zone)
	if err != nil {
		return err
	}
	var failed []error
	err = conn.process.step("apply "+conn.server.name, func() error {
		conn.server.mu.Lock()
		defer conn.server.mu.Unlock()
		before := z.serial()
		for _, c := range changes {
			if err := conn.server.applyChange(zone, z, c); err != nil {
				failed = append(failed, err)
			}
		}
		if z.serial() == before {
			z.setSerial(before + 1)
		}
		return nil
	})
	return errors.Join(append(failed, err)...)
}

// applyChange makes one change, unless the server refuses it or has unexpected values. The caller holds s.mu.
func (s *fakeServer) applyChange(zone string, z *fakeZone, c backend.Change) error {
	if c.Key().Type == "SOA" {
		z.setSOA(*c.New)
		return nil
	}
	if s.refuses != nil {
		err := s.refuses(c)
		if errors.Is(err, errIgnored) {
			return nil
		}
		if err != nil {
			kind := backend.Rejected
			if reported, ok := errors.AsType[*backend.Error](err); ok {
				kind = reported.Kind
			}
			return &backend.Error{Kind: kind, Op: "fake: update", Zone: zone, Key: c.Key(), Err: err}
		}
	}

	live, found := z.sets[c.Key()]
	isLive := func(set *backend.RRset) bool { return set != nil && live.Same(set) }
	if found && !isLive(c.Old) && !isLive(c.New) {
		return &backend.Error{Kind: backend.Conflict, Op: "fake: update", Zone: zone, Key: c.Key(), Err: backend.ErrConflict}
	}
	if c.New == nil {
		delete(z.sets, c.Key())
	} else {
		z.sets[c.Key()] = *c.New
	}
	return nil
}

// Answers implements DNS.
func (conn *fakeConn) Answers(_ context.Context, zone string, want []backend.RRset) []error {
	errs := make([]error, len(want))
	z, err := conn.find(zone)
	for i := range want {
		errs[i] = err
		if err != nil {
			continue
		}
		conn.server.mu.Lock()
		if has, found := z.sets[want[i].Key]; !found || !has.Same(&want[i]) {
			errs[i] = fmt.Errorf("it answers %v", has.Values)
		}
		conn.server.mu.Unlock()
	}
	return errs
}

// DS implements DNS.
func (conn *fakeConn) DS(context.Context, string) ([]string, error) {
	err := conn.reach()
	conn.server.mu.Lock()
	defer conn.server.mu.Unlock()
	if conn.server.ds != nil {
		return conn.server.ds, err
	}
	return []string{"1 13 2 AB"}, err
}

// Forget implements DNS.
func (conn *fakeConn) Forget(zone string) {
	conn.server.mu.Lock()
	defer conn.server.mu.Unlock()
	conn.server.forgotten = append(conn.server.forgotten, zone)
}

// Close implements DNS.
func (conn *fakeConn) Close() error { return nil }

// Probe implements Nameserver.
func (conn *fakeConn) Probe(context.Context) (nameserver.Health, error) {
	if err := conn.reach(); err != nil {
		return nameserver.Health{}, err
	}
	conn.server.mu.Lock()
	defer conn.server.mu.Unlock()
	if c := conn.config.Control.RNDC; c != nil && !acceptsKey(conn.server.controls, c.Key) {
		return nameserver.Health{Control: &nameserver.Denied{}}, nil
	}
	isControlled := conn.server.hasControl && conn.server.controlErr == nil
	health := nameserver.Health{Version: "fake 1", Controlled: isControlled, Control: conn.server.controlErr}
	if conn.server.skew != 0 {
		health.Skew = conn.server.skew + time.Duration(conn.server.requests%2)*time.Second
		if conn.server.controlErr != nil {
			health.Control = &nameserver.ClockSkew{Server: conn.server.name, Skew: health.Skew}
		}
	}
	return health, nil
}

// Ensure implements Nameserver.
func (conn *fakeConn) Ensure(ctx context.Context, c nameserver.ZoneConfig, fill nameserver.Content) (bool, error) {
	if err := conn.reach(); err != nil {
		return false, &nameserver.Unreachable{Server: conn.server.name, Err: err}
	}
	conn.server.mu.Lock()
	z := conn.server.zones[c.Zone]
	hasControl := conn.server.hasControl
	controlErr := conn.server.controlErr
	conn.server.given[c.Zone] = c
	conn.server.loading = false
	conn.server.ensured[c.Zone]++
	if controlErr == nil {
		controlErr = conn.server.fails[c.Zone]
	}
	conn.server.mu.Unlock()

	hasContent := z != nil && !z.empty
	switch {
	case !hasControl && hasContent:
		return false, nil
	case !hasControl:
		return false, &nameserver.Unsupported{Server: conn.server.name, Zone: c.Zone, Reason: "it does not have it", Remedy: "make it"}
	case controlErr != nil:
		return false, controlErr
	}
	if conn.server.role == v1alpha1.Secondary {
		if z != nil {
			return false, nil
		}
		return true, conn.addSecondaryZone(c.Zone)
	}

	if !hasContent {
		return conn.addPrimaryZone(ctx, c, fill)
	}
	if z.sealed { // an earlier process was killed before the last step
		return true, conn.promote(c.Zone)
	}
	return false, nil
}

// promote lets a filled zone accept transfers and updates.
func (conn *fakeConn) promote(zone string) error {
	return conn.process.step("promote "+conn.server.name, func() error {
		conn.server.withLock(func() { conn.server.zones[zone].sealed = false })
		return nil
	})
}

// addPrimaryZone creates a zone in three steps, between which the process can be killed: add, fill and promote.
func (conn *fakeConn) addPrimaryZone(ctx context.Context, c nameserver.ZoneConfig, fill nameserver.Content) (changed bool, err error) {
	sets, err := fill(ctx)
	if err != nil {
		return false, err
	}
	const maxRecordsPerType = 100 // BIND's default
	if i := slices.IndexFunc(sets, func(r backend.RRset) bool { return len(r.Values) > maxRecordsPerType }); i >= 0 {
		return false, fmt.Errorf("%s: too many records", sets[i].Key)
	}
	err = conn.process.step("add "+conn.server.name, func() error {
		conn.server.mu.Lock()
		defer conn.server.mu.Unlock()
		conn.server.zones[c.Zone] = &fakeZone{createdByController: true, empty: true}
		return nil
	})
	if err != nil {
		return true, err
	}

	err = conn.process.step("fill "+conn.server.name, func() error {
		conn.server.mu.Lock()
		defer conn.server.mu.Unlock()
		z := &fakeZone{createdByController: true, sealed: true, sets: map[backend.Key]backend.RRset{}}
		for _, set := range sets {
			if set.Type == "SOA" {
				z.setSOA(set)
			} else {
				z.sets[set.Key] = set
			}
		}
		conn.server.zones[c.Zone] = z
		return nil
	})
	if err != nil {
		return true, err
	}
	return true, conn.promote(c.Zone)
}

// addSecondaryZone adds an empty zone that follows all primaries.
func (conn *fakeConn) addSecondaryZone(zone string) error {
	return conn.process.step("add "+conn.server.name, func() error {
		var primaries []*fakeServer
		conn.process.fixture.mu.Lock()
		for _, s := range conn.process.fixture.servers {
			if s.role == v1alpha1.Primary {
				primaries = append(primaries, s)
			}
		}
		conn.process.fixture.mu.Unlock()
		conn.server.mu.Lock()
		defer conn.server.mu.Unlock()
		conn.server.zones[zone] = &fakeZone{createdByController: true, empty: true, primaries: primaries}
		return nil
	})
}

// Refresh implements Nameserver.
func (conn *fakeConn) Refresh(context.Context, string) error {
	if err := conn.reach(); err != nil {
		return &nameserver.Unreachable{Server: conn.server.name, Err: err}
	}
	notified := []*fakeServer{conn.server}
	if conn.server.role == v1alpha1.Primary { // it sends a NOTIFY to all servers
		notified = slices.Collect(maps.Values(conn.process.fixture.servers))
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
func (conn *fakeConn) Remove(_ context.Context, zone string) error {
	if err := conn.reach(); err != nil {
		return &nameserver.Unreachable{Server: conn.server.name, Err: err}
	}
	if conn.server.catalog != "" {
		conn.server.sync(zone)
		conn.server.mu.Lock()
		defer conn.server.mu.Unlock()
		if conn.server.zones[zone] != nil {
			return errors.New("it is still there")
		}
		return nil
	}
	if !conn.server.hasControl {
		return nil
	}
	conn.server.mu.Lock()
	controlErr := conn.server.controlErr
	conn.server.mu.Unlock()
	if controlErr != nil {
		return controlErr
	}
	return conn.process.step("remove "+conn.server.name, func() error {
		conn.server.mu.Lock()
		defer conn.server.mu.Unlock()
		if z := conn.server.zones[zone]; z != nil && z.createdByController {
			delete(conn.server.zones, zone)
		}
		return nil
	})
}
