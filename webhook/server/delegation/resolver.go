package delegation

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
)

const port = 53

// Resolver is the resolver of a site. It may have internal views.
type Resolver struct{ recursive Server }

// NewResolver returns a Resolver that asks an address, with or without a port. "" is the resolver of this machine.
func NewResolver(address string) (*Resolver, error) {
	system, err := dns.ClientConfigFromFile("/etc/resolv.conf")
	if address == "" && err == nil && len(system.Servers) > 0 {
		address = system.Servers[0]
	}
	parsed, err := netip.ParseAddrPort(address)
	if err != nil {
		ip, err := netip.ParseAddr(cmp.Or(address, "127.0.0.1"))
		if err != nil {
			return nil, fmt.Errorf("--resolver=%s: must be an IP address, with or without a port", address)
		}
		parsed = netip.AddrPortFrom(ip, port)
	}
	return &Resolver{Server{Name: parsed.String(), addresses: []netip.AddrPort{parsed}}}, nil
}

func (r *Resolver) query(ctx context.Context, name string, typ uint16) (*dns.Msg, error) {
	q := question(name, typ)
	q.RecursionDesired = true
	return r.recursive.query(ctx, q, checkCode)
}

// Server returns a name server as internal clients find it. Its addresses come from the records in known, or otherwise from the resolver.
func (r *Resolver) Server(ctx context.Context, name string, known []backend.RRset) Server {
	s := ServerIn(name, known)
	if len(s.addresses) > 0 || backend.InZone(s.Name, "invalid") { // RFC 6761 §6.4
		return s
	}
	for _, typ := range []uint16{dns.TypeA, dns.TypeAAAA} {
		if response, err := r.query(ctx, name, typ); err == nil {
			for _, set := range addressesIn(response.Answer) {
				s.add(set)
			}
		}
	}
	return s
}

// ServerIn returns a name server with the addresses that the records have for it.
func ServerIn(name string, records []backend.RRset) Server {
	s := Server{Name: canonical(name)}
	for _, set := range records {
		if set.Name == s.Name && (set.Type == "A" || set.Type == "AAAA") {
			s.add(set)
		}
	}
	return s
}

// add adds the addresses of a record set. The target of an alias is ignored.
func (s *Server) add(set backend.RRset) {
	for _, value := range set.Values {
		if ip, err := netip.ParseAddr(value); err == nil {
			s.addresses = append(s.addresses, netip.AddrPortFrom(ip, port))
		}
	}
	slices.SortFunc(s.addresses, netip.AddrPort.Compare)
	s.addresses = slices.Compact(s.addresses)
}

func canonical(name string) string { return strings.TrimSuffix(dns.CanonicalName(name), ".") }

// firstField returns the first field of a record's data, such as an address, or the target of a CNAME.
func firstField(rr dns.RR) string { return dns.Field(rr, 1) }

func addressesIn(records []dns.RR) (all []backend.RRset) {
	for _, rr := range records {
		if h := rr.Header(); h.Rrtype == dns.TypeA || h.Rrtype == dns.TypeAAAA {
			key := backend.Key{Name: canonical(h.Name), Type: dns.TypeToString[h.Rrtype]}
			all = append(all, backend.RRset{Key: key, Values: []string{firstField(rr)}})
		}
	}
	return all
}
