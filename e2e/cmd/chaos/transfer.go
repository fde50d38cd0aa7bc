package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
)

// allowedClockSkew is the tolerance of TSIG signatures, in seconds.
const allowedClockSkew = 300

// transfer reads a whole zone from a server.
func transfer(b *stack.BIND, zone string) (content, error) {
	m := new(dns.Msg).SetAxfr(dns.Fqdn(zone))
	m.SetTsig(dns.Fqdn(b.Key.Name), dns.Fqdn(b.Key.Algorithm), allowedClockSkew, time.Now().Unix())
	t := dns.Transfer{
		DialTimeout: 2 * time.Second, ReadTimeout: 10 * time.Second,
		TsigSecret: map[string]string{dns.Fqdn(b.Key.Name): b.Key.Secret},
	}
	answers, err := t.In(m, b.Addr)
	if err != nil {
		return nil, err
	}

	values := map[string][]string{}
	ttl := map[string]uint32{}
	for a := range answers {
		err = errors.Join(err, a.Error)
		for _, rr := range a.RR {
			h := rr.Header()
			key := h.Name + " " + dns.TypeToString[h.Rrtype]
			ttl[key] = h.Ttl
			values[key] = append(values[key], recordValue(rr))
		}
	}
	if err != nil {
		return nil, fmt.Errorf("transfer %s: %w", zone, err)
	}

	all := make(content, len(values))
	for key, v := range values {
		slices.Sort(v)
		all[key] = fmt.Sprint(ttl[key], " ", strings.Join(slices.Compact(v), " | ")) // the SOA comes twice
	}
	return all, nil
}

// recordValue returns a record's data as text. It omits the serial of an SOA record.
func recordValue(rr dns.RR) string {
	if soa, ok := rr.(*dns.SOA); ok {
		return fmt.Sprintf("%s %s %d %d %d %d", soa.Ns, soa.Mbox, soa.Refresh, soa.Retry, soa.Expire, soa.Minttl)
	}
	return strings.TrimPrefix(rr.String(), rr.Header().String())
}

// serialOf returns a zone's serial, or an error if the server is not authoritative for it.
func serialOf(ctx context.Context, addr, zone string) (uint32, error) {
	m := new(dns.Msg).SetQuestion(dns.Fqdn(zone), dns.TypeSOA)
	m.RecursionDesired = false
	client := &dns.Client{Net: "tcp", Timeout: 2 * time.Second}
	in, _, err := client.ExchangeContext(ctx, m, addr)
	if err != nil {
		return 0, err
	}
	for _, rr := range in.Answer {
		if soa, ok := rr.(*dns.SOA); ok && in.Authoritative {
			return soa.Serial, nil
		}
	}
	return 0, fmt.Errorf("%s does not serve %s: %s", addr, zone, dns.RcodeToString[in.Rcode])
}
