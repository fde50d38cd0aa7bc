package delegation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
)

const (
	parallelServers = 3   // how many servers of a zone get a query at the same time
	maxLookups      = 100 // how many names of servers are resolved for one zone
)

var (
	// ErrRedirected means that queries do not reach the servers to which they are sent.
	ErrRedirected = errors.New("port 53 is redirected: a resolver responds in place of the root servers")

	errAlias     = errors.New("its name is a CNAME (RFC 2181 §10.3)")
	errNoGlue    = errors.New("the parent has no glue record for it")
	errNoAddress = errors.New("its name has no address on the Internet")
)

// Internet resolves names from the root, like a resolver outside the site. It is not safe for concurrent use.
type Internet struct {
	roots   []Server
	servers map[string]Server // by name
}

// Internet returns an error if the root servers cannot be queried. Only their addresses come from the resolver.
func (r *Resolver) Internet(ctx context.Context) (*Internet, error) {
	response, err := r.query(ctx, ".", dns.TypeNS)
	if err != nil {
		return nil, fmt.Errorf("resolver %s does not name the root servers: %w", r.recursive.Name, err)
	}
	in := &Internet{servers: map[string]Server{}}
	roots := recordsOf[*dns.NS](response.Answer)
	for _, ns := range roots[:min(len(roots), parallelServers)] {
		in.roots = append(in.roots, r.Server(ctx, ns.Ns, addressesIn(response.Extra)))
	}

	// A real root server answers with authority, and offers no recursion.
	response, err = anyOf(in.roots).query(ctx, question(".", dns.TypeSOA), checkAuthority)
	offersRecursion := err == nil && response.RecursionAvailable
	respondsWithoutAuthority := isResponse(err)
	if respondsWithoutAuthority || offersRecursion {
		return nil, ErrRedirected
	}
	if err != nil {
		return nil, fmt.Errorf("the root servers: %w", err)
	}
	return in, nil
}

// reachesFamilyOf reports whether this computer reaches the Internet with the IP version of an address.
func (in *Internet) reachesFamilyOf(ctx context.Context, address netip.Addr) bool {
	roots := anyOf(in.roots)
	isOfOtherFamily := func(a netip.AddrPort) bool { return a.Addr().Is4() != address.Is4() }
	roots.addresses = slices.DeleteFunc(roots.addresses, isOfOtherFamily)
	_, err := roots.answer(ctx, ".", dns.TypeSOA)
	return err == nil
}

// cut is a zone with its name servers.
type cut struct {
	zone    string // with a trailing dot
	servers []Server
}

func (c cut) String() string { return cmp.Or(canonical(c.zone), ".") }

// referral returns the zone and the servers in the NS records of a response from zone c. Like resolvers, it ignores glue for names
// outside of c.
func (c cut) referral(response *dns.Msg) (child cut) {
	records := response.Answer
	if len(records) == 0 {
		records = response.Ns // a server that only delegates the zone has them in the authority section
	}
	for _, ns := range recordsOf[*dns.NS](records) {
		child.zone = dns.CanonicalName(ns.Hdr.Name)
		s := Server{Name: canonical(ns.Ns)}
		if dns.IsSubDomain(c.zone, ns.Ns) {
			s = ServerIn(ns.Ns, addressesIn(response.Extra))
		}
		s.hasGlue = len(s.addresses) > 0
		// If example.org is delegated to ns.example.org, only glue can give the address of that server.
		needsGlue := !response.Authoritative && dns.IsSubDomain(child.zone, ns.Ns)
		if needsGlue && !s.hasGlue {
			s.problem = errNoGlue
		}
		child.servers = append(child.servers, s)
	}
	return child
}

// ask queries the servers of a zone, until one of them answers, or refers to a zone that is closer to the name.
func (in *Internet) ask(ctx context.Context, at cut, name string, typ uint16) (response *dns.Msg, err error) {
	check := func(response *dns.Msg) error {
		child := at.referral(response).zone
		isCloser := len(child) > len(at.zone) && dns.IsSubDomain(child, dns.Fqdn(name))
		if isCloser {
			return checkCode(response)
		}
		return checkAuthority(response)
	}
	for servers := range slices.Chunk(at.servers, parallelServers) {
		response, err = anyOf(in.withAddresses(ctx, servers)).query(ctx, question(name, typ), check)
		if err == nil {
			return response, nil
		}
	}
	return nil, fmt.Errorf("the servers of zone %s: %w", at, err)
}

// follow follows referrals from the root, and returns the last zone and its response. A query for NS records ends at the parent.
func (in *Internet) follow(ctx context.Context, name string, typ uint16) (cut, *dns.Msg, error) {
	at := cut{".", in.roots}
	for {
		response, err := in.ask(ctx, at, name, typ)
		if err != nil || response.Authoritative {
			return at, response, err
		}
		child := at.referral(response)
		if typ == dns.TypeNS && child.zone == dns.Fqdn(name) {
			return at, response, nil
		}
		at = child
	}
}

// withAddresses looks up the addresses of the servers without glue.
func (in *Internet) withAddresses(ctx context.Context, servers []Server) (all []Server) {
	for _, s := range servers {
		if len(s.addresses) == 0 && s.problem == nil {
			s = in.Server(ctx, s.Name, nil)
		}
		all = append(all, s)
	}
	return all
}

// Server returns a name server. Its addresses come from the records in known, or otherwise from the zone of its name.
func (in *Internet) Server(ctx context.Context, name string, known []backend.RRset) Server {
	s := ServerIn(name, known)
	if len(s.addresses) > 0 {
		return s
	}
	if earlier, found := in.servers[s.Name]; found {
		return earlier
	}
	// The lookup can need this very server, if delegations form a cycle. It then finds this entry, which also stays beyond maxLookups.
	in.servers[s.Name] = Server{Name: s.Name, problem: errors.New("its address depends on too many other name servers")}
	if len(in.servers) <= maxLookups {
		in.servers[s.Name] = in.lookUp(ctx, s.Name)
	}
	return in.servers[s.Name]
}

// lookUp resolves the A and AAAA records of a name server, starting at the root.
func (in *Internet) lookUp(ctx context.Context, name string) Server {
	at, response, err := in.follow(ctx, name, dns.TypeA)
	if err != nil {
		return Server{Name: name, problem: err}
	}
	records := response.Answer
	if recordsOf[*dns.CNAME](records) != nil {
		alias := Server{Name: name, problem: errAlias}
		for _, set := range addressesIn(records) { // they show which server is meant
			alias.add(set)
		}
		return alias
	}
	response, err = in.ask(ctx, at, name, dns.TypeAAAA)
	if err == nil {
		records = append(records, response.Answer...)
	}
	s := ServerIn(name, addressesIn(records))
	if len(s.addresses) == 0 {
		s.problem = cmp.Or(err, errNoAddress)
	}
	return s
}
