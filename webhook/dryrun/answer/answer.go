// Package answer provides a small authoritative DNS server for zones in memory, so that users can query planned records.
package answer

import (
	"context"
	"math"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/internal/dnsname"
	"github.com/spokedns/spokedns/internal/dnsport"
	"github.com/spokedns/spokedns/webhook/backend"
)

// dnssecOK is the DO bit of EDNS. The zones are not signed.
const dnssecOK = false

// Server answers queries for a set of zones.
type Server struct {
	current atomic.Pointer[content]
	ctx     context.Context //nolint:containedctx // it ends the server
	udp     net.PacketConn
	tcp     net.Listener
}

// content is an immutable snapshot of the zones.
type content struct {
	zones []string
	names map[string]map[string]backend.RRset // by name and type; a name without records has an entry when there are names below it
}

// Listen listens on an address with UDP and TCP. The server has no zones yet, and ends with ctx.
func Listen(ctx context.Context, address string) (*Server, error) {
	s := &Server{ctx: ctx}
	s.Replace(nil, nil)
	var err error
	if s.tcp, s.udp, err = dnsport.Listen(ctx, address); err != nil {
		return nil, err
	}
	return s, nil
}

// Addr returns the address on which the server listens.
func (s *Server) Addr() netip.AddrPort { return s.tcp.Addr().(*net.TCPAddr).AddrPort() }

// Replace replaces all zones and records.
func (s *Server) Replace(zones []string, records []backend.RRset) {
	c := &content{zones: zones, names: map[string]map[string]backend.RRset{}}
	for _, r := range records {
		for name := r.Name; c.zone(name) != ""; name = dnsname.Parent(name) {
			if c.names[name] == nil {
				c.names[name] = map[string]backend.RRset{}
			}
		}
		c.names[r.Name][r.Type] = r
	}
	s.current.Store(c)
}

// Serve answers until the context ends.
func (s *Server) Serve() error {
	udp := &dns.Server{PacketConn: s.udp, Handler: s}
	tcp := &dns.Server{Listener: s.tcp, Handler: s}
	ended := make(chan error, 2)
	go func() { ended <- udp.ActivateAndServe() }()
	go func() { ended <- tcp.ActivateAndServe() }()
	select {
	case err := <-ended:
		return err
	case <-s.ctx.Done():
	}
	// This stops both servers.
	_ = s.udp.Close()
	_ = s.tcp.Close()
	_, _ = <-ended, <-ended // waits for both; their errors result from closing
	return nil
}

// Query returns the answer section of a server's response.
func Query(ctx context.Context, at netip.AddrPort, name, typ string) ([]dns.RR, error) {
	q := new(dns.Msg).SetQuestion(dns.Fqdn(name), dns.StringToType[typ]).SetEdns0(math.MaxUint16, dnssecOK)
	r, _, err := (&dns.Client{}).ExchangeContext(ctx, q, at.String())
	if err != nil {
		return nil, err
	}
	return r.Answer, nil
}

// Ask returns the values with which a server answers a query, or the target of a CNAME that it cannot resolve.
func Ask(ctx context.Context, at netip.AddrPort, name, typ string) (values []string, err error) {
	records, err := Query(ctx, at, name, typ)
	if err != nil {
		return nil, err
	}
	alias := ""
	for _, rr := range records {
		value := strings.TrimPrefix(rr.String(), rr.Header().String())
		if rr.Header().Rrtype == dns.StringToType[typ] {
			values = append(values, value)
		} else {
			alias = strings.TrimSuffix(value, ".")
		}
	}
	if len(values) == 0 && alias != "" {
		return []string{alias}, nil
	}
	slices.Sort(values)
	return values, nil
}

// zone returns the longest zone that contains the name, or "".
func (c *content) zone(name string) (zone string) {
	for _, z := range c.zones {
		if len(z) > len(zone) && backend.InZone(name, z) {
			zone = z
		}
	}
	return zone
}

// ServeDNS implements dns.Handler.
func (s *Server) ServeDNS(w dns.ResponseWriter, q *dns.Msg) {
	m := new(dns.Msg).SetReply(q)
	m.Authoritative = true
	name, err := backend.Name(strings.TrimSuffix(q.Question[0].Name, "."))
	current := s.current.Load()
	zone := current.zone(name)
	if err != nil || zone == "" {
		m.Rcode = dns.RcodeRefused
		m.Authoritative = false
	} else {
		current.follow(m, name, q.Question[0])
		if len(m.Answer) == 0 {
			m.Ns = append(m.Ns, soa(zone))
		}
	}

	size := dns.MinMsgSize
	if opt := q.IsEdns0(); opt != nil {
		size = int(opt.UDPSize())
		m.SetEdns0(dns.DefaultMsgSize, dnssecOK)
	}
	if _, overUDP := w.RemoteAddr().(*net.UDPAddr); overUDP {
		m.Truncate(size)
	}
	_ = w.WriteMsg(m) // an error means that the client has disconnected
}

const maxCNAMEs = 8

// follow answers a question, and follows CNAMEs within the zones.
func (c *content) follow(m *dns.Msg, name string, q dns.Question) {
	owner := q.Name
	for range maxCNAMEs {
		records := c.lookup(name)
		if records == nil {
			if len(m.Answer) == 0 {
				m.Rcode = dns.RcodeNameError
			}
			return
		}
		alias, ok := records["CNAME"]
		if !ok || q.Qtype == dns.TypeCNAME || q.Qtype == dns.TypeANY {
			for typ, r := range records {
				if q.Qtype == dns.TypeANY || typ == dns.TypeToString[q.Qtype] {
					m.Answer = append(m.Answer, rrs(owner, r)...)
				}
			}
			return
		}
		m.Answer = append(m.Answer, rrs(owner, alias)...)
		name = alias.Values[0]
		owner = dns.Fqdn(name)
		if c.zone(name) == "" {
			return
		}
	}
}

// lookup returns the records of a name or of the wildcard that covers it, or nil if the name does not exist.
func (c *content) lookup(name string) map[string]backend.RRset {
	if records, ok := c.names[name]; ok {
		return records
	}
	for parent := dnsname.Parent(name); parent != ""; parent = dnsname.Parent(parent) {
		if records, ok := c.names["*."+parent]; ok {
			return records
		}
		if _, ok := c.names[parent]; ok {
			return nil // the closest existing ancestor has no wildcard
		}
	}
	return nil
}

func soa(zone string) dns.RR {
	return &dns.SOA{
		Hdr: dns.RR_Header{Name: dns.Fqdn(zone), Rrtype: dns.TypeSOA, Class: dns.ClassINET, Ttl: 0},
		Ns:  dns.Fqdn(zone), Mbox: "hostmaster." + dns.Fqdn(zone), Serial: 1, Refresh: 3600, Retry: 600, Expire: 86400, Minttl: 0,
	}
}

// rrs returns the records of an RRset with the given owner name.
func rrs(owner string, r backend.RRset) (all []dns.RR) {
	for _, value := range r.Values {
		if r.Type == "TXT" {
			value = backend.Strings(value)
		}
		rr, err := dns.NewRR(". IN " + r.Type + " " + value) // the header is replaced below
		if err != nil || rr == nil {
			continue // a value that only its service understands, such as an alias of Route 53
		}
		*rr.Header() = dns.RR_Header{Name: owner, Rrtype: dns.StringToType[r.Type], Class: dns.ClassINET, Ttl: uint32(r.TTL / time.Second)}
		all = append(all, rr)
	}
	return all
}
