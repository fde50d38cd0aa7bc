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
	var servers []string
	for _, server := range f.NameServers {
		server = withDefaultPort(server)
		if _, err := netip.ParseAddrPort(server); err != nil {
			errs = append(errs, fmt.Errorf("--name-servers: %q: must be an address, such as 192.0.2.53 or 192.0.2.53:5353", server))
		}
		servers = append(servers, server)
	}

	if len(f.Names) > 0 && len(servers) == 0 {
		servers, err = podResolvers()
		if err != nil {
			return nil, fmt.Errorf("--name-servers: must be set, because the pod's own name servers are unknown: %w", err)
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

// withDefaultPort adds port 53 to an IP address. It returns any other text unchanged.
func withDefaultPort(server string) string {
	if addr, err := netip.ParseAddr(server); err == nil {
		return netip.AddrPortFrom(addr, 53).String()
	}
	return server
}

// podResolvers returns the name servers in /etc/resolv.conf, with their port.
func podResolvers() (servers []string, err error) {
	config, err := dns.ClientConfigFromFile("/etc/resolv.conf")
	if err != nil {
		return nil, err
	}
	for _, host := range config.Servers {
		servers = append(servers, net.JoinHostPort(host, config.Port))
	}
	return servers, nil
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
			all.Go(func() { answers[i] = checkRecord(ctx, answers[i], site) })
		}
		all.Wait()
		r.latest.Store(&answers)
		_ = sleep.For(ctx, pollInterval)
	}
}

// checkRecord queries the record's server for its name, and returns the record with the result.
func checkRecord(ctx context.Context, record page.Record, site func(time.Time) wanip.Snapshot) page.Record {
	responses := map[wanip.Family]lookup{}
	for _, family := range wanip.Families() {
		responses[family] = lookUp(ctx, record.Server, record.Name, family)
	}
	record = compare(record, responses, site(time.Now()))
	record.At = time.Now()
	return record
}

// lookup is the response of a name server to a query for A or AAAA records.
type lookup struct {
	addrs []netip.Addr
	ttl   time.Duration
	err   error // set if there is no usable response
}

// compare returns the record with the addresses of the responses, their lowest TTL, and a mark that shows whether they are the site's.
func compare(r page.Record, responses map[wanip.Family]lookup, site wanip.Snapshot) page.Record {
	for _, family := range wanip.Families() {
		response := responses[family]
		if len(response.addrs) == 0 {
			continue
		}
		r.Addrs = append(r.Addrs, response.addrs...)
		if r.TTL == 0 || response.ttl < r.TTL {
			r.TTL = response.ttl
		}
	}
	r.Mark, r.Why = markOfResponses(responses, site)
	return r
}

// unknownMark is the mark of something for which there is no result.
const unknownMark page.Mark = ""

// markOfResponses returns page.Good if a name has at least one of the site's addresses and no other address, and page.Other if not.
// If information is missing for that decision, it returns unknownMark and the reason.
func markOfResponses(responses map[wanip.Family]lookup, site wanip.Snapshot) (mark page.Mark, whyUnknown string) {
	var isUnknown, hasSiteAddress bool
	for _, family := range wanip.Families() {
		response := responses[family]
		expected := site.Of(family)
		isWrong := func(a netip.Addr) bool { return a != expected.Addr }
		switch {
		case expected.Kind == wanip.Absent: // the family is not managed
			continue
		case response.err != nil:
			isUnknown = true
			whyUnknown = response.err.Error()
		case expected.Kind == wanip.Unknown:
			isUnknown = true
			whyUnknown = expected.Why
		case slices.ContainsFunc(response.addrs, isWrong):
			return page.Other, "" // even if the other family is unknown
		case len(response.addrs) > 0:
			hasSiteAddress = true
		}
	}

	if isUnknown {
		return unknownMark, whyUnknown
	}
	if hasSiteAddress {
		return page.Good, ""
	}
	return page.Other, ""
}

// queryTimeout is how long a name server may take to respond.
const queryTimeout = 3 * time.Second

// lookUp queries a name server for the addresses of a name. It retries over TCP if the response is truncated.
func lookUp(ctx context.Context, server, name string, family wanip.Family) lookup {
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
	return lookupOf(response)
}

// lookupOf returns the addresses in a response, or why the response is unusable.
func lookupOf(response *dns.Msg) (r lookup) {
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

	// A server without recursion does not follow a delegation, or an alias into another zone. The name may have addresses there.
	isNegativeAnswer := response.Authoritative && len(response.Answer) == 0
	isReferral := len(r.addrs) == 0 && !response.RecursionAvailable && !isNegativeAnswer
	switch {
	case response.Rcode != dns.RcodeSuccess && response.Rcode != dns.RcodeNameError:
		r.err = fmt.Errorf("the name server responds with %s", dns.RcodeToString[response.Rcode])
	case isReferral:
		r.err = errors.New("the name server refers to another one")
	}
	return r
}
