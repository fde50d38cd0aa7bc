// Package delegation finds the name servers to which a zone is delegated, and queries them.
//
// It follows the delegations from the root, because a resolver in a cluster may have an internal view of the zone or of its parent.
package delegation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
)

const queryTimeout = 3 * time.Second

// ErrNotServed means that a server responds, but has no authority for a name.
var ErrNotServed = errors.New("it does not serve the zone")

// Resolver finds name servers.
type Resolver struct{ recursive Server }

// NewResolver returns a Resolver that asks an address, with or without a port. "" is the resolver of this machine.
func NewResolver(address string) (*Resolver, error) {
	if system, err := dns.ClientConfigFromFile("/etc/resolv.conf"); address == "" && err == nil && len(system.Servers) > 0 {
		address = system.Servers[0]
	}
	if _, err := netip.ParseAddrPort(address); err != nil {
		if _, err := netip.ParseAddr(cmp.Or(address, "::1")); err != nil {
			return nil, fmt.Errorf("--resolver=%s: must be an IP address, with or without a port", address)
		}
		address = net.JoinHostPort(cmp.Or(address, "127.0.0.1"), "53")
	}
	return &Resolver{Server{Name: address, addresses: []string{address}}}, nil
}

// Server is a name server.
type Server struct {
	Name      string
	Invalid   string   // why resolvers do not use it, or ""
	addresses []string // with ports
}

// Is reports whether two servers have a name or an address in common.
func (s Server) Is(other Server) bool {
	return s.Name == other.Name || slices.ContainsFunc(s.addresses, func(a string) bool { return slices.Contains(other.addresses, a) })
}

// Names returns the sorted names of servers.
func Names(servers []Server) (names []string) {
	for _, s := range servers {
		names = append(names, s.Name)
	}
	return slices.Sorted(slices.Values(names))
}

// Server returns the name server with this name. Its addresses come from the records in known, or otherwise from the resolver.
func (r *Resolver) Server(ctx context.Context, name string, known []backend.RRset) Server {
	s := Server{Name: strings.TrimSuffix(dns.CanonicalName(name), ".")}
	known = slices.DeleteFunc(slices.Clone(known), func(r backend.RRset) bool {
		return r.Name != s.Name || r.Type != "A" && r.Type != "AAAA" || r.Alias()
	})
	if len(known) == 0 {
		for _, typ := range []uint16{dns.TypeA, dns.TypeAAAA} {
			if response, err := r.recursive.query(ctx, name, typ, true); err == nil {
				if known = append(known, addressesIn(response.Answer)...); recordsOf[*dns.CNAME](response.Answer) != nil {
					s.Invalid = "its name is a CNAME (RFC 2181 §10.3)"
				}
			}
		}
	}
	for _, set := range known {
		for _, address := range set.Values {
			s.addresses = append(s.addresses, net.JoinHostPort(address, "53"))
		}
	}
	return s
}

func addressesIn(records []dns.RR) (all []backend.RRset) {
	for _, rr := range records {
		if h := rr.Header(); h.Rrtype == dns.TypeA || h.Rrtype == dns.TypeAAAA {
			key := backend.Key{Name: strings.TrimSuffix(dns.CanonicalName(h.Name), "."), Type: dns.TypeToString[h.Rrtype]}
			all = append(all, backend.RRset{Key: key, Values: []string{dns.Field(rr, 1)}})
		}
	}
	return all
}

// Delegation is what the parent zone has about a zone.
type Delegation struct {
	Parent        string // "." for the root
	ParentServers []Server
	Servers       []Server // empty if the zone is not delegated
	DS            []*dns.DS
	Hidden        bool // the parent's server has the zone, too, so Servers are from the zone's own NS records
}

// Find returns the delegation of a zone. An error means that the delegation could not be determined.
func (r *Resolver) Find(ctx context.Context, zone string) (*Delegation, error) {
	response, err := r.recursive.query(ctx, ".", dns.TypeNS, true)
	if err != nil {
		return nil, fmt.Errorf("resolver %s does not name the root servers: %w", r.recursive.Name, err)
	}
	d, zone := &Delegation{}, dns.Fqdn(zone)
	for cut, servers := r.referral(ctx, response); ; {
		d.Parent, d.ParentServers = cmp.Or(strings.TrimSuffix(cut, "."), "."), servers
		parent, above := anyOf(servers), cut
		if response, err = parent.query(ctx, zone, dns.TypeNS, false); err != nil {
			return nil, fmt.Errorf("the servers of zone %s: %w", d.Parent, err)
		}
		switch cut, servers = r.referral(ctx, response); {
		case response.RecursionAvailable && !response.Authoritative && above == ".":
			return nil, errors.New("a resolver responds in place of the root servers")
		case cut == zone:
			d.Hidden = response.Authoritative
			if response, err = parent.query(ctx, zone, dns.TypeDS, false); err != nil {
				return nil, fmt.Errorf("the DS records in zone %s: %w", d.Parent, err)
			}
			if response.Rcode != dns.RcodeNameError { // a server with both zones answers this query from the parent
				d.Servers, d.DS = servers, recordsOf[*dns.DS](response.Answer)
			}
			return d, nil
		case response.Authoritative:
			return d, nil
		case len(cut) <= len(above) || !dns.IsSubDomain(cut, zone):
			return nil, fmt.Errorf("a server of zone %s: %w", d.Parent, ErrNotServed)
		}
	}
}

// referral returns the NS records in a response: their name, and the servers.
func (r *Resolver) referral(ctx context.Context, response *dns.Msg) (zone string, servers []Server) {
	records := response.Answer
	if len(records) == 0 {
		records = response.Ns
	}
	for _, ns := range recordsOf[*dns.NS](records) {
		s := r.Server(ctx, ns.Ns, addressesIn(response.Extra))
		if zone = dns.CanonicalName(ns.Hdr.Name); s.addresses == nil && dns.IsSubDomain(zone, ns.Ns) {
			s.Invalid = "the parent has no glue record for it"
		}
		servers = append(servers, s)
	}
	return zone, servers
}

// anyOf returns a Server with the addresses of a few servers.
func anyOf(servers []Server) (all Server) {
	for _, s := range servers[:min(len(servers), 3)] {
		all.addresses = append(all.addresses, s.addresses...)
	}
	return all
}

func recordsOf[T dns.RR](records []dns.RR) (all []T) {
	for _, rr := range records {
		if typed, ok := rr.(T); ok {
			all = append(all, typed)
		}
	}
	return all
}

// query sends a query to all addresses of the server, and returns the first response that is no error.
func (s Server) query(ctx context.Context, name string, typ uint16, recursion bool) (*dns.Msg, error) {
	type reply struct {
		*dns.Msg
		err error
	}
	replies := make(chan reply, len(s.addresses))
	for _, address := range s.addresses {
		go func() {
			q := new(dns.Msg).SetQuestion(dns.Fqdn(name), typ).SetEdns0(1232, false)
			q.RecursionDesired = recursion
			m, _, err := (&dns.Client{Timeout: queryTimeout}).ExchangeContext(ctx, q, address)
			if err == nil && m.Truncated {
				m, _, err = (&dns.Client{Net: "tcp", Timeout: queryTimeout}).ExchangeContext(ctx, q, address)
			}
			if err == nil && m.Rcode != dns.RcodeSuccess && m.Rcode != dns.RcodeNameError {
				err = fmt.Errorf("%w (%s from %s)", ErrNotServed, dns.RcodeToString[m.Rcode], address)
			}
			replies <- reply{m, err}
		}()
	}
	err := errors.New("no address was found")
	for range s.addresses {
		if r := <-replies; r.err == nil {
			return r.Msg, nil
		} else if !errors.Is(err, ErrNotServed) {
			err = r.err
		}
	}
	return nil, err
}

// answer returns the records with which the server answers from its own zones.
func (s Server) answer(ctx context.Context, name string, typ uint16) ([]dns.RR, error) {
	switch response, err := s.query(ctx, name, typ, false); {
	case err != nil:
		return nil, err
	case !response.Authoritative && response.RecursionAvailable:
		return nil, errors.New("a resolver responds in its place")
	case !response.Authoritative:
		return nil, ErrNotServed
	default:
		return response.Answer, nil
	}
}

// Texts returns the values of a TXT record.
func (s Server) Texts(ctx context.Context, name string) (values []string, _ error) {
	records, err := s.answer(ctx, name, dns.TypeTXT)
	for _, r := range recordsOf[*dns.TXT](records) {
		values = append(values, strings.Join(r.Txt, ""))
	}
	return values, err
}

// HasKeyFor reports whether a key of the zone matches one of the DS records.
func (s Server) HasKeyFor(ctx context.Context, zone string, all []*dns.DS) (bool, error) {
	records, err := s.answer(ctx, zone, dns.TypeDNSKEY)
	return slices.ContainsFunc(recordsOf[*dns.DNSKEY](records), func(key *dns.DNSKEY) bool {
		return slices.ContainsFunc(all, func(ds *dns.DS) bool {
			own := key.ToDS(ds.DigestType)
			return own != nil && own.KeyTag == ds.KeyTag && own.Algorithm == ds.Algorithm && strings.EqualFold(own.Digest, ds.Digest)
		})
	}), err
}
