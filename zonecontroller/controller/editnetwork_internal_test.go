package controller

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// network has servers that are found by their addresses, so that an edit can point a DNSServer to another one.
type network struct {
	servers   []*fakeServer
	byAddress map[string]*fakeServer

	mu       sync.Mutex
	expected []string        // answers before the edit
	lost     map[string]bool // expected answers that were missing at any time
}

// newNetwork returns the servers of testdata/edits.yaml, and a spare one.
func newNetwork(w *fixture) *network {
	n := &network{byAddress: map[string]*fakeServer{}, lost: map[string]bool{}}
	for i, name := range []string{"first", "second", "follower", "inner", "spare"} {
		s := &fakeServer{
			name: name, role: v1alpha1.Primary, up: true, hasControl: true,
			zones: map[string]*fakeZone{}, given: map[string]nameserver.ZoneConfig{}, ensured: map[string]int{},
		}
		for _, address := range []string{fmt.Sprintf("192.0.2.%d:53", i+1), fmt.Sprintf("192.0.2.%d:953", i+1), name + ":53", "/run/" + name} {
			n.byAddress[address] = s
		}
		n.servers = append(n.servers, s)
		w.servers[name] = s
	}
	second, follower := w.servers["second"], w.servers["follower"]
	second.role, follower.role = v1alpha1.Secondary, v1alpha1.Secondary
	follower.catalog = "catalog.example"
	follower.catalogPrimaries = []*fakeServer{w.servers["first"]}
	w.network = n
	return n
}

// at returns the server at an address, or one that is down.
func (n *network) at(address string) *fakeServer {
	if s := n.byAddress[address]; s != nil {
		return s
	}
	return &fakeServer{name: address}
}

// answers returns what all servers answer, as "server zone record".
func (n *network) answers() (all []string) {
	for _, s := range n.servers {
		for _, zone := range []string{example, "team.example"} {
			if s.role == v1alpha1.Secondary {
				s.sync(zone)
			}
			records := s.records(zone)
			if records == zoneAbsent {
				continue
			}
			if child := s.records(splitZone); zone == example && s.role == v1alpha1.Primary && child != zoneAbsent {
				records = withChild(records, child)
			}
			s.withLock(func() {
				if s.role == v1alpha1.Primary && s.given[zone].DNSSECPolicy == "default" {
					records += "; signatures" // a pseudo record, so that the end of signing counts as a lost answer
				}
			})
			for record := range strings.SplitSeq(records, "; ") {
				all = append(all, s.name+" "+zone+" "+record)
			}
		}
	}
	return all
}

// withChild returns the records that a server answers for example.org while it also has splitZone.
func withChild(parent, child string) string {
	isHidden := func(record string) bool { return strings.HasPrefix(record, "app ") }
	records := slices.DeleteFunc(strings.Split(parent, "; "), isHidden)
	if child != "" {
		records = append(records, strings.ReplaceAll(child, splitZone, "app"))
	}
	return strings.Join(records, "; ")
}

// observe notes the expected answers that are missing. It is called after every change of a server.
func (n *network) observe() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, answer := range lacking(n.expected, n.answers()) {
		n.lost[answer] = true
	}
}

// lacking returns the items of want that got does not have.
func lacking(want, got []string) []string {
	return slices.DeleteFunc(slices.Clone(want), func(item string) bool { return slices.Contains(got, item) })
}

// networkConn sends queries to one server, and commands possibly to another. Like package nameserver, which is tested on real servers,
// it does not discard a zone through the control channel of another server.
type networkConn struct {
	*fakeConn
	network *network
	control *fakeConn // nil without a control channel
}

func (n *network) dial(p *process, c nameserver.Config) Server {
	conn := &networkConn{fakeConn: &fakeConn{p, n.at(c.Address), c}, network: n}
	switch {
	case c.Control.RNDC != nil:
		conn.control = &fakeConn{p, n.at(c.Control.RNDC.Address), c}
	case c.Control.Knot != nil:
		conn.control = &fakeConn{p, n.at(c.Control.Knot.Socket), c}
	}
	return Server{Nameserver: conn, DNS: conn}
}

var errOtherServer = errors.New("the control channel belongs to another server")

func (c *networkConn) Controls(_ context.Context, other interface {
	SOA(ctx context.Context, zone string) (rfc2136.SOA, error)
},
) (bool, error) {
	if c.control == nil {
		return false, errors.ErrUnsupported
	}
	queried := other.(*networkConn)
	return c.control.server == queried.server, errors.Join(c.control.reach(), queried.reach())
}

func (c *networkConn) Apply(ctx context.Context, zone string, changes []backend.Change) error {
	defer c.network.observe()
	if c.server.role == v1alpha1.Secondary {
		return &backend.Error{Kind: backend.Denied, Op: "fake: update", Err: errors.New("REFUSED")}
	}
	return c.fakeConn.Apply(ctx, zone, changes)
}

func (c *networkConn) Ensure(ctx context.Context, z nameserver.ZoneConfig, fill nameserver.Content) (bool, error) {
	defer c.network.observe()
	switch {
	case c.control == nil: // the zone cannot be created, so it must exist
		_, err := c.SOA(ctx, z.Zone)
		return false, err
	case c.control.server.role != c.config.Role: // the channel leads to a server with another role than the DNSServer's
		return false, errOtherServer
	case !slices.Contains([]string{"", "none", "default"}, z.DNSSECPolicy):
		return false, &nameserver.Unsupported{Reason: "dnssecPolicy is not applied", Remedy: "it must be default"}
	case c.config.Role == v1alpha1.Primary:
		return c.control.Ensure(ctx, z, fill)
	case len(z.Primaries) == 0:
		return false, &nameserver.Unsupported{Reason: "no primary is selected"}
	}
	return c.ensureSecondary(ctx, z, fill)
}

// ensureSecondary configures the zone on a secondary, and lets it transfer from the servers at the addresses of its primaries.
func (c *networkConn) ensureSecondary(ctx context.Context, z nameserver.ZoneConfig, fill nameserver.Content) (bool, error) {
	s := c.control.server
	s.transfers.Lock()
	defer s.transfers.Unlock()
	changed, err := c.control.Ensure(ctx, z, fill)
	if err != nil {
		return changed, err
	}
	var primaries []*fakeServer
	for _, p := range z.Primaries {
		primaries = append(primaries, c.network.at(p.Addr))
	}
	s.withLock(func() { s.zones[z.Zone].primaries = primaries })
	return changed, nil
}

func (c *networkConn) Remove(ctx context.Context, zone string) error {
	defer c.network.observe()
	switch {
	case c.control == nil && c.config.Control.Catalog == "":
		return nil
	case c.control != nil && c.control.server != c.server:
		return errOtherServer
	}
	return c.fakeConn.Remove(ctx, zone)
}

func (c *networkConn) Probe(context.Context) (nameserver.Health, error) {
	return nameserver.Health{Controlled: c.control != nil}, c.reach()
}
