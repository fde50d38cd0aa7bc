package delegation

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"
)

const queryTimeout = 2 * time.Second

var (
	// ErrNotServed means that a server responds, but has no authority for a name.
	ErrNotServed = errors.New("it does not serve the zone")

	errZoneFailed = fmt.Errorf("%w (SERVFAIL)", ErrNotServed)
	errResolver   = errors.New("a resolver responds in its place")
)

// Server is a name server.
type Server struct {
	Name      string
	addresses []netip.AddrPort
	hasGlue   bool  // the addresses are from the parent zone
	problem   error // why resolvers get no address for it
}

// Is reports whether two servers have a name or an address in common.
func (s Server) Is(other Server) bool {
	return s.Name == other.Name || slices.ContainsFunc(s.addresses, other.has)
}

func (s Server) has(address netip.AddrPort) bool {
	return slices.Contains(s.addresses, address)
}

// Names returns the sorted names of servers.
func Names(servers []Server) (names []string) {
	for _, s := range servers {
		names = append(names, s.Name)
	}
	return slices.Sorted(slices.Values(names))
}

// Each returns a Server for each address, because addresses can have different copies of a zone.
func (s Server) Each() (all []Server) {
	for _, address := range s.addresses {
		all = append(all, Server{Name: s.Name, addresses: []netip.AddrPort{address}})
	}
	return all
}

// String returns the name, and the address if there is only one.
func (s Server) String() string {
	if len(s.addresses) != 1 {
		return s.Name
	}
	return fmt.Sprintf("%s (%s)", s.Name, s.addresses[0].Addr())
}

// anyOf returns a Server with the addresses of all servers.
func anyOf(servers []Server) (all Server) {
	for _, s := range servers {
		all.addresses = append(all.addresses, s.addresses...)
	}
	return all
}

func question(name string, typ uint16) *dns.Msg {
	const (
		maxUDPSize = 1232 // avoids fragmentation
		withDNSSEC = false
	)
	q := new(dns.Msg).SetQuestion(dns.Fqdn(name), typ).SetEdns0(maxUDPSize, withDNSSEC)
	q.RecursionDesired = false
	return q
}

// query sends a query to all addresses of the server, and returns the first response that passes the check.
func (s Server) query(ctx context.Context, q *dns.Msg, check func(*dns.Msg) error) (*dns.Msg, error) {
	type reply struct {
		*dns.Msg
		err error
	}
	replies := make(chan reply, len(s.addresses))
	for _, address := range s.addresses {
		go func() {
			response, err := exchange(ctx, q.Copy(), address)
			if err == nil {
				err = check(response)
			}
			replies <- reply{response, err}
		}()
	}

	err := errors.New("no address was found")
	for range s.addresses {
		r := <-replies
		if r.err == nil {
			return r.Msg, nil
		}
		if !isResponse(err) { // an error about a response says more than a timeout, so it is kept
			err = r.err
		}
	}
	return nil, err
}

// isResponse reports whether an error is about the content of a response.
func isResponse(err error) bool {
	return errors.Is(err, ErrNotServed) || errors.Is(err, errResolver)
}

func exchange(ctx context.Context, q *dns.Msg, address netip.AddrPort) (*dns.Msg, error) {
	client := &dns.Client{Timeout: queryTimeout}
	response, _, err := client.ExchangeContext(ctx, q, address.String())
	if errors.Is(err, os.ErrDeadlineExceeded) { // a packet may have been lost
		response, _, err = client.ExchangeContext(ctx, q, address.String())
	}
	if err == nil && response.Truncated {
		client.Net = "tcp"
		response, _, err = client.ExchangeContext(ctx, q, address.String())
	}
	return response, err
}

// checkCode accepts a response that says whether the name exists.
func checkCode(response *dns.Msg) error {
	switch {
	case response.Rcode == dns.RcodeSuccess, response.Rcode == dns.RcodeNameError:
		return nil
	case response.Rcode == dns.RcodeServerFailure && !response.RecursionAvailable:
		return errZoneFailed
	}
	return fmt.Errorf("%w (%s)", ErrNotServed, dns.RcodeToString[response.Rcode])
}

// checkAuthority accepts a response from the server's own zones.
func checkAuthority(response *dns.Msg) error {
	if err := checkCode(response); err != nil || response.Authoritative {
		return err
	}
	if response.RecursionAvailable {
		return errResolver
	}
	return ErrNotServed
}

// answer returns the records with which the server answers from its own zones.
func (s Server) answer(ctx context.Context, name string, typ uint16) ([]dns.RR, error) {
	response, err := s.query(ctx, question(name, typ), checkAuthority)
	if err != nil {
		return nil, err
	}
	return response.Answer, nil
}

// Texts returns the values of a TXT record.
func (s Server) Texts(ctx context.Context, name string) (values []string, _ error) {
	records, err := s.answer(ctx, name, dns.TypeTXT)
	for _, r := range recordsOf[*dns.TXT](records) {
		values = append(values, strings.Join(r.Txt, ""))
	}
	return values, err
}

// hasKeyFor reports whether a key of the zone matches one of the DS records.
func (s Server) hasKeyFor(ctx context.Context, zone string, all []*dns.DS) (bool, error) {
	records, err := s.answer(ctx, zone, dns.TypeDNSKEY)
	for _, key := range recordsOf[*dns.DNSKEY](records) {
		for _, ds := range all {
			if matchesDS(key, ds) {
				return true, err
			}
		}
	}
	return false, err
}

func matchesDS(key *dns.DNSKEY, ds *dns.DS) bool {
	own := key.ToDS(ds.DigestType)
	return own != nil && own.KeyTag == ds.KeyTag && own.Algorithm == ds.Algorithm && strings.EqualFold(own.Digest, ds.Digest)
}

func recordsOf[T dns.RR](records []dns.RR) (all []T) {
	for _, rr := range records {
		if typed, ok := rr.(T); ok {
			all = append(all, typed)
		}
	}
	return all
}
