package main

import (
	"context"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/miekg/dns"
	"sigs.k8s.io/external-dns/endpoint"
)

// rawDNS is the shortest client for DNS UPDATE: one connection and full messages without prerequisites.
type rawDNS struct{ net.Conn }

func dialRaw(ctx context.Context, addr string) (*rawDNS, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	return &rawDNS{conn}, err
}

// create adds the endpoints.
func (r *rawDNS) create(zone string, eps []*endpoint.Endpoint) error {
	rrs, err := resourceRecords(eps)
	if err != nil {
		return err
	}
	return r.send(zone, rrs)
}

// update replaces the RRsets of the endpoints.
func (r *rawDNS) update(zone string, eps []*endpoint.Endpoint) error {
	rrs, err := resourceRecords(eps)
	if err != nil {
		return err
	}
	both := make([]dns.RR, 0, 2*len(rrs))
	for _, rr := range rrs {
		remove := &dns.ANY{Hdr: dns.RR_Header{Name: rr.Header().Name, Rrtype: rr.Header().Rrtype, Class: dns.ClassANY}}
		both = append(both, remove, rr)
	}
	return r.send(zone, both)
}

func resourceRecords(eps []*endpoint.Endpoint) ([]dns.RR, error) {
	out := make([]dns.RR, len(eps))
	for i, e := range eps {
		rr, err := dns.NewRR(fmt.Sprintf("%s. %d %s %s", e.DNSName, e.RecordTTL, e.RecordType, e.Targets[0]))
		if err != nil {
			return nil, err
		}
		out[i] = rr
	}
	return out, nil
}

// send sends the records in messages of at most 65,000 bytes, one after the other.
func (r *rawDNS) send(zone string, rrs []dns.RR) error {
	const maxSize, overhead = 65_000, 200
	for len(rrs) > 0 {
		m := new(dns.Msg).SetUpdate(zone + ".")
		size := overhead
		for len(rrs) > 0 && size+dns.Len(rrs[0]) <= maxSize {
			size += dns.Len(rrs[0])
			m.Ns = append(m.Ns, rrs[0])
			rrs = rrs[1:]
		}
		sign(m)
		// A dns.Conn includes the previous signature in the next one, but servers sign each response on its own.
		exchange := dns.Conn{Conn: r.Conn, TsigSecret: tsigSecrets()}
		if err := exchange.WriteMsg(m); err != nil {
			return err
		}
		response, err := exchange.ReadMsg()
		if err != nil {
			return err
		}
		if response.Rcode != dns.RcodeSuccess {
			return fmt.Errorf("the server responds to the update with %s", dns.RcodeToString[response.Rcode])
		}
	}
	return nil
}

func sign(m *dns.Msg) {
	const allowedClockSkew = 300 // seconds
	m.SetTsig(tsigName+".", dns.HmacSHA256, allowedClockSkew, time.Now().Unix())
}

func tsigSecrets() map[string]string { return map[string]string{tsigName + ".": tsigSecret} }

// transferZone transfers a zone, merges its records into endpoints through one map, and returns their number.
func transferZone(addr, zone string) (int, error) {
	m := new(dns.Msg).SetAxfr(zone + ".")
	sign(m)
	t := dns.Transfer{TsigSecret: tsigSecrets()}
	envelopes, err := t.In(m, addr)
	if err != nil {
		return 0, err
	}
	merged := map[string]*endpoint.Endpoint{}
	for e := range envelopes {
		if e.Error != nil {
			return 0, e.Error
		}
		for _, rr := range e.RR {
			merge(merged, rr)
		}
	}
	return len(merged), nil
}

func merge(merged map[string]*endpoint.Endpoint, rr dns.RR) {
	var value string
	switch rr := rr.(type) {
	case *dns.A:
		value = rr.A.String()
	case *dns.TXT:
		value = strings.Join(rr.Txt, "")
	default:
		return
	}
	h := rr.Header()
	key := h.Name + dns.TypeToString[h.Rrtype]
	if e, ok := merged[key]; ok {
		e.Targets = append(e.Targets, value)
		return
	}
	merged[key] = &endpoint.Endpoint{
		DNSName: strings.TrimSuffix(h.Name, "."), RecordType: dns.TypeToString[h.Rrtype],
		RecordTTL: endpoint.TTL(h.Ttl), Targets: endpoint.Targets{value},
	}
}

// requireCount requires that the zone has this number of RRsets besides those of the zone itself.
func requireCount(addr, zone string, want int) error {
	got, err := transferZone(addr, zone)
	got-- // the address of the name server
	if err == nil && got != want {
		err = fmt.Errorf("%s has %d RRsets, must have %d", zone, got, want)
	}
	return err
}
