package journey_test

import (
	"fmt"
	"net/netip"
	"strings"
	"sync"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
)

// upstream is the name server at which a webhook looks up host names. All its records have a TTL of one second.
type upstream struct {
	site *site
	addr string

	mu      sync.Mutex
	answers map[string][][]string // by host; its lookups get these answers in turn
	lookups map[string]int        // the number of A queries, by host
	fails   bool
}

func (s *site) startUpstream() *upstream {
	s.Helper()
	port, err := stack.FreePort()
	s.must(err)
	u := &upstream{site: s, addr: fmt.Sprintf("127.0.0.1:%d", port), answers: map[string][][]string{}, lookups: map[string]int{}}
	stack.ServeDNS(s.T, u.addr, u)
	return u
}

// set replaces the answer for a host. Host names among the values form a chain of aliases, which ends at the addresses.
func (u *upstream) set(host string, values ...string) { u.rotate(host, values) }

// rotate gives a host several answers, which take turns.
func (u *upstream) rotate(host string, answers ...[]string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.answers[host] = answers
}

// setFailing decides whether all queries get SERVFAIL.
func (u *upstream) setFailing(fails bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.fails = fails
}

// awaitLookups waits until a host has been looked up this many more times.
func (u *upstream) awaitLookups(host string, more int) {
	u.site.Helper()
	count := func() int {
		u.mu.Lock()
		defer u.mu.Unlock()
		return u.lookups[host]
	}
	before := count()
	u.site.eventually(func() error {
		if got := count() - before; got < more {
			return fmt.Errorf("%s was looked up %d times, want %d", host, got, more)
		}
		return nil
	})
}

// ServeDNS implements dns.Handler.
func (u *upstream) ServeDNS(w dns.ResponseWriter, query *dns.Msg) {
	u.mu.Lock()
	defer u.mu.Unlock()
	question := query.Question[0]
	host := strings.TrimSuffix(question.Name, ".")
	if question.Qtype == dns.TypeA {
		u.lookups[host]++
	}
	reply := new(dns.Msg).SetReply(query)
	reply.RecursionAvailable = true
	switch answers := u.answers[host]; {
	case u.fails:
		reply.Rcode = dns.RcodeServerFailure
	case answers == nil:
		reply.Rcode = dns.RcodeNameError
	default:
		reply.Answer = recordsFor(question, answers[u.lookups[host]%len(answers)])
	}
	_ = w.WriteMsg(reply) // the webhook may have stopped
}

// recordsFor returns the aliases among the values, and the addresses of the requested type.
func recordsFor(question dns.Question, values []string) (all []dns.RR) {
	owner := question.Name
	for _, value := range values {
		header := dns.RR_Header{Name: owner, Rrtype: question.Qtype, Class: dns.ClassINET, Ttl: 1}
		switch addr, err := netip.ParseAddr(value); {
		case err != nil:
			header.Rrtype, owner = dns.TypeCNAME, dns.Fqdn(value)
			all = append(all, &dns.CNAME{Hdr: header, Target: owner})
		case addr.Is4() && question.Qtype == dns.TypeA:
			all = append(all, &dns.A{Hdr: header, A: addr.AsSlice()})
		case addr.Is6() && question.Qtype == dns.TypeAAAA:
			all = append(all, &dns.AAAA{Hdr: header, AAAA: addr.AsSlice()})
		}
	}
	return all
}
