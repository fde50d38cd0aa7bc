package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/miekg/dns"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/ipcontroller/page"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// recordFlags configures for which names, and at which name servers, the controller checks that DNS has the site's addresses.
type recordFlags struct {
	Names       []string `placeholder:"NAME" help:"Names that should resolve to the site's addresses, such as home.example.org. The page and /raw show whether they do."`
	NameServers []string `name:"name-servers" placeholder:"ADDRESS[:PORT]" help:"Name servers on which every name is checked. Default: the pod's resolvers."`
}

// Validate is called by kong after parsing.
func (f recordFlags) Validate() error {
	_, err := f.queries()
	return err
}

// queries returns one page.Record without an answer for each name at each name server.
func (f recordFlags) queries() (out []page.Record, err error) {
	var errs []error
	servers := slices.Clone(f.NameServers)
	for i, s := range servers {
		if a, err := netip.ParseAddr(s); err == nil {
			servers[i] = netip.AddrPortFrom(a, 53).String()
		} else if _, err := netip.ParseAddrPort(s); err != nil {
			errs = append(errs, fmt.Errorf("--name-servers: %q: must be an address, such as 192.0.2.53 or 192.0.2.53:5353", s))
		}
	}

	if len(f.Names) > 0 && len(servers) == 0 {
		own, err := dns.ClientConfigFromFile("/etc/resolv.conf")
		if err != nil {
			return nil, fmt.Errorf("--name-servers: must be set, because the pod's own name servers are unknown: %w", err)
		}
		for _, s := range own.Servers {
			servers = append(servers, net.JoinHostPort(s, own.Port))
		}
	}

	for _, name := range f.Names {
		name = strings.ToLower(strings.TrimSuffix(name, "."))
		if len(validation.IsDNS1123Subdomain(name)) > 0 {
			errs = append(errs, fmt.Errorf("--names: %q: must be a host name, such as home.example.org", name))
		}
		for _, s := range servers {
			out = append(out, page.Record{Name: name, Server: s})
		}
	}
	return out, errors.Join(errs...)
}

// records queries DNS for the names that should have the site's addresses, and stores the answers. Every replica does this on its own.
type records struct {
	queries []page.Record
	latest  atomic.Pointer[[]page.Record]
}

// known returns the latest answers. Until the first answers arrive, it returns records with only Name and Server set.
func (r *records) known() []page.Record {
	if latest := r.latest.Load(); latest != nil {
		return *latest
	}
	return r.queries
}

// follow repeats the queries until ctx ends.
func (r *records) follow(ctx context.Context, site func(time.Time) wanip.Snapshot) {
	for len(r.queries) > 0 && ctx.Err() == nil {
		answers := slices.Clone(r.queries)
		var all sync.WaitGroup
		for i := range answers {
			all.Go(func() {
				responses := map[wanip.Family]lookup{}
				for _, family := range wanip.Families() {
					responses[family] = lookUp(ctx, answers[i].Server, answers[i].Name, family)
				}
				answers[i] = compare(answers[i], responses, site(time.Now()))
				answers[i].At = time.Now()
			})
		}
		all.Wait()
		r.latest.Store(&answers)
		_ = sleep.For(ctx, pollInterval)
	}
}

// lookup is the response of a name server to a query for A or AAAA records.
type lookup struct {
	addrs []netip.Addr
	ttl   time.Duration
	err   error // set if there is no usable response
}

// compare sets the mark of a record: page.Good if the name has at least one of the site's addresses and no other address, and
// page.Other if not. The mark is empty if a query failed or an address of the site is unknown, unless the answer for the other
// family is certainly wrong.
func compare(r page.Record, responses map[wanip.Family]lookup, site wanip.Snapshot) page.Record {
	var wrong, right, unknown bool
	for _, family := range wanip.Families() {
		response := responses[family]
		expected := site.Of(family)
		r.Addrs = append(r.Addrs, response.addrs...)
		hasLowestTTL := r.TTL == 0 || response.ttl < r.TTL
		if len(response.addrs) > 0 && hasLowestTTL {
			r.TTL = response.ttl
		}
		switch {
		case expected.Kind == wanip.Absent:
			continue
		case response.err != nil:
			unknown = true
			r.Why = response.err.Error()
		case expected.Kind == wanip.Unknown:
			unknown = true
			r.Why = expected.Why
		case slices.ContainsFunc(response.addrs, func(a netip.Addr) bool { return a != expected.Addr }):
			wrong = true
		case len(response.addrs) > 0:
			right = true
		}
	}

	switch {
	case wrong:
		r.Mark = page.Other
		r.Why = ""
	case unknown:
		r.Mark = ""
	case right:
		r.Mark = page.Good
		r.Why = ""
	default: // the name has no address of a family that the site has
		r.Mark = page.Other
		r.Why = ""
	}
	return r
}

// queryTimeout is how long a name server may take to respond.
const queryTimeout = 3 * time.Second

// lookUp queries a name server for the addresses of a name. It retries over TCP if the response is truncated.
func lookUp(ctx context.Context, server, name string, family wanip.Family) (r lookup) {
	recordType := dns.TypeA
	if family == wanip.IPv6 {
		recordType = dns.TypeAAAA
	}
	query := new(dns.Msg).SetQuestion(dns.Fqdn(name), recordType)
	client := dns.Client{Timeout: queryTimeout}
	response, _, err := client.ExchangeContext(ctx, query, server)
	if err == nil && response.Truncated {
		client.Net = "tcp"
		response, _, err = client.ExchangeContext(ctx, query, server)
	}
	if err != nil {
		return lookup{err: err}
	}

	for _, rr := range response.Answer {
		var ip net.IP
		switch rr := rr.(type) {
		case *dns.A:
			ip = rr.A.To4()
		case *dns.AAAA:
			ip = rr.AAAA
		default:
			continue
		}
		addr, ok := netip.AddrFromSlice(ip)
		if !ok {
			return lookup{err: errors.New("the name server sent a record without an address")}
		}
		r.addrs = append(r.addrs, addr)
		r.ttl = time.Duration(rr.Header().Ttl) * time.Second
	}

	isNegativeAnswer := response.Authoritative && len(response.Answer) == 0
	switch {
	case response.Rcode != dns.RcodeSuccess && response.Rcode != dns.RcodeNameError:
		r.err = fmt.Errorf("the name server responds with %s", dns.RcodeToString[response.Rcode])
	case len(r.addrs) == 0 && !response.RecursionAvailable && !isNegativeAnswer:
		r.err = errors.New("the name server refers to another one")
	}
	return r
}
