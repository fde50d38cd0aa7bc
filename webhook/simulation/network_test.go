package simulation

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spokedns/spokedns/internal/ownership"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/memory"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/webhook/backend/zonefile"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
	"github.com/spokedns/spokedns/webhook/server/resolver"
)

// network simulates everything that the webhook reaches besides the API server: the DNS servers, the addresses that it checks, and the
// host names that it looks up.
type network struct {
	servers [servers]*dnsServer
	faults  atomic.Pointer[map[fault]bool]
	timeout time.Duration                           // of the requests to a server that is down
	changed func(server int, before, after records) // is called after each change by the webhook; it may be nil
	wrap    func(*dnsServer) backend.Backend        // returns the backend for a server; nil: the server itself

	lookUp func(host string) (resolver.Answer, error) // nil: constantAnswer
}

// refusedWeight is a value of the annotation webhook-weight with which the DNS services refuse a record.
const refusedWeight = "1000"

func (o object) isRefusedByService() bool {
	return slices.Contains(slices.Collect(maps.Values(o.Annotations)), refusedWeight)
}

func newNetwork(in installation) *network {
	n := &network{timeout: in.ServerTimeout}
	n.faults.Store(new(map[fault]bool{}))
	limits := memory.Everything()
	limits.SetIDs = in.SetIDs
	limits.Attrs = []string{backend.AnyAttr}
	limits.Refuse = func(_ string, r backend.RRset) error {
		if r.Attrs["webhook/weight"] == refusedWeight {
			return errors.New("the weight must be from 0 to 255")
		}
		return nil
	}

	for i := range n.servers {
		c := memory.Config{Zones: zonesOn(i), Limits: limits}
		if in.LocalView && i == permanentServer {
			c.Limits = zonefile.Config{}.Limits()
		}
		zones := must(memory.New(c))
		n.servers[i] = &dnsServer{Backend: zones, number: i, network: n, mu: &sync.Mutex{}}
	}
	return n
}

// withSameZones returns a network with the same zones, and with faults of its own.
func (n *network) withSameZones(changed func(server int, before, after records)) *network {
	other := &network{changed: changed}
	other.faults.Store(new(map[fault]bool{}))
	for i, s := range n.servers {
		other.servers[i] = &dnsServer{Backend: s.Backend, number: i, network: other, mu: s.mu}
	}
	return other
}

func (n *network) has(kind faultKind, subject string) bool {
	return (*n.faults.Load())[fault{kind, subject}]
}

// serverOf returns the DNS server of a view. At an unknown address, there is one without our zones.
func (n *network) serverOf(v config.View) *dnsServer {
	if backendkind.IsLocal(v) {
		return n.servers[permanentServer]
	}
	for _, s := range n.servers {
		if slices.Contains(v.Backend.Settings.(*rfc2136.Config).Servers, serverAddress(s.number)) {
			return s
		}
	}
	zones := must(memory.New(memory.Config{Zones: []string{"example.net"}, Limits: memory.Everything()}))
	return &dnsServer{Backend: zones, network: n, mu: &sync.Mutex{}}
}

func (n *network) forWebhook() server.Network {
	return server.Network{
		Backend: func(v config.View) backend.Backend {
			s := n.serverOf(v)
			if n.wrap != nil {
				return n.wrap(s)
			}
			return s
		},
		Dial: func(_ context.Context, _, address string) (net.Conn, error) {
			if host, port, _ := net.SplitHostPort(address); n.has(addressDown, host) || port == strconv.Itoa(mistypedPort) {
				return nil, errors.New("connection refused")
			}
			return connection{}, nil
		},
		Lookup: func(_ context.Context, _ []string, host string) (resolver.Answer, error) {
			if n.lookUp != nil {
				return n.lookUp(host)
			}
			return constantAnswer(host), nil
		},
		IdleWaitPerRecord: time.Minute,
	}
}

// connection is a fake connection for TCP health checks, which only close it.
type connection struct{ net.Conn }

func (connection) Close() error { return nil }

// dnsServer is a DNS server that can be down, or reject the updates of a name.
type dnsServer struct {
	*memory.Backend
	number  int
	network *network
	mu      *sync.Mutex // makes a change and its check atomic
}

// Probe implements backend.Prober.
func (s *dnsServer) Probe(ctx context.Context, zone string) error {
	if !s.network.has(serverDown, strconv.Itoa(s.number)) {
		return nil
	}
	if s.network.timeout > 0 && sleep.For(ctx, s.network.timeout) != nil {
		return &backend.Error{Kind: backend.Temporary, Op: "simulation", Zone: zone, Err: context.Cause(ctx)}
	}
	down := &backend.Unreachable{Server: serverAddress(s.number), Err: errors.New("no response")}
	return &backend.Error{Kind: backend.Temporary, Op: "simulation", Zone: zone, Err: down}
}

// List implements backend.Backend.
func (s *dnsServer) List(ctx context.Context, zone string) ([]backend.RRset, error) {
	if err := s.Probe(ctx, zone); err != nil {
		return nil, err
	}
	return s.Backend.List(ctx, zone)
}

// Apply implements backend.Backend.
func (s *dnsServer) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	if err := s.Probe(ctx, zone); err != nil {
		return err
	}
	var errs []error
	accepted := make([]backend.Change, 0, len(changes))
	for _, c := range changes {
		if s.network.has(updatesRejected, c.Unit) || s.network.has(updatesRejected, "zone "+zone) {
			errs = append(errs, &backend.Error{Kind: backend.Rejected, Op: "simulation", Zone: zone, Key: c.Key(), Err: errors.New("refused")})
		} else {
			accepted = append(accepted, c)
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.records()
	noteWrites(s.number, accepted)
	errs = append(errs, s.Backend.Apply(ctx, zone, accepted))
	if s.network.changed != nil {
		s.network.changed(s.number, before, s.records())
	}
	return errors.Join(errs...)
}

// add adds the record of another program, if the server has a zone for it, and the name has no record that conflicts with it.
func (s *dnsServer) add(r foreignRecord) (added bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	zone := zoneOf(s.number, r.Host)
	conflicts := func(other backend.RRset) bool {
		return other.Name == r.Host && (other.Type == r.Type || other.Type == "CNAME")
	}
	if zone == "" || slices.ContainsFunc(s.records(), conflicts) {
		return false
	}
	s.Put(zone, backend.RRset{Key: backend.Key{Name: r.Host, Type: r.Type}, TTL: time.Minute, Values: []string{r.Value}})
	return true
}

// backup has the records of a server, by zone.
type backup map[string]records

func (s *dnsServer) backup() backup {
	all := backup{}
	for _, zone := range zonesOn(s.number) {
		all[zone] = slices.Clone(must(s.Backend.List(context.Background(), zone)))
	}
	return all
}

// restore replaces all records.
func (s *dnsServer) restore(from backup) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for zone, existing := range s.backup() {
		for _, r := range existing {
			s.Remove(zone, r.Key)
		}
		for _, r := range from[zone] {
			s.Put(zone, r)
		}
	}
}

// zoneOf returns the zone of a server for a host, or "".
func zoneOf(server int, host string) (longest string) {
	for _, zone := range zonesOn(server) {
		if backend.InZone(host, zone) {
			longest = zone // zonesOn lists the parent before the child
		}
	}
	return longest
}

func (s *dnsServer) records() (all records) {
	for _, zone := range zonesOn(s.number) {
		all = append(all, must(s.Backend.List(context.Background(), zone))...)
	}
	return all
}

// records are the RRsets of all zones of a server.
type records []backend.RRset

// at returns the records that clients get for a host, without ownership records and those of other programs.
func (all records) at(host string) records {
	return slices.DeleteFunc(slices.Clone(all), func(r backend.RRset) bool {
		return r.Name != host || ownership.Noted(r.Type, r.Values) || isForeign(r.Values[0])
	})
}

// isForeign reports whether a value is one of those that other programs write in histories.
func isForeign(value string) bool {
	return value == "2001:db8:f::1" || value == "198.18.0.1" || value == "site-verification=1"
}

func (all records) hasAddress() bool {
	return slices.ContainsFunc(all, func(r backend.RRset) bool { return r.Type != "TXT" })
}

// values returns the values of all records, sorted.
func (all records) values() (values []string) {
	for _, r := range all {
		values = append(values, r.Values...)
	}
	slices.Sort(values)
	return slices.Compact(values)
}

// String returns the same text for the same records in any order.
func (all records) String() string {
	var lines []string
	for _, r := range all {
		words := slices.Concat([]string{r.Type}, strings.Fields(r.SetID), []string{r.TTL.String()}, r.Values)
		for _, name := range slices.Sorted(maps.Keys(r.Attrs)) {
			words = append(words, name+"="+r.Attrs[name])
		}
		lines = append(lines, strings.Join(words, " "))
	}
	slices.Sort(lines)
	return "[" + strings.Join(lines, ", ") + "]"
}
