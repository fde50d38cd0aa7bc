package rfc2136

import (
	"errors"
	"fmt"
	"math"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/miekg/dns"
)

func TestAZoneMayUseAThirdOfTheMemory(t *testing.T) {
	const mib, gib = 1 << 20, 1 << 30
	const noLimit, maximum = 0, 2 * gib
	for granted, want := range map[uint64]int{noLimit: maximum, 512 * mib: 512 * mib / 3, 1024 * gib: maximum, math.MaxInt64: maximum} {
		if got := zoneMemoryLimit(granted); got != want {
			t.Errorf("of %d bytes one zone may take %d, want %d", granted, got, want)
		}
	}
}

// An endless transfer is stopped, and the copy of the zone is kept.
func TestAnEndlessTransferIsStopped(t *testing.T) {
	record := func(text string) dns.RR {
		rr, err := dns.NewRR(text)
		if err != nil {
			t.Fatal(err)
		}
		return rr
	}
	soa := func(serial int) dns.RR {
		return record(fmt.Sprintf("example.org. 60 SOA ns.example.org. hostmaster.example.org. %d 60 60 60 60", serial))
	}

	const incremental, full = true, false
	for name, c := range map[string]struct {
		differences bool
		record      func(i int) dns.RR
	}{
		"of names":           {full, func(i int) dns.RR { return record(fmt.Sprintf("h%d.example.org. 60 A 192.0.2.1", i)) }},
		"of one name":        {full, func(i int) dns.RR { return record(fmt.Sprintf("h.example.org. 60 TXT t%d", i)) }},
		"of skipped records": {full, func(i int) dns.RR { return record("h.example.org. 60 HINFO a b") }},
		"of differences":     {incremental, func(i int) dns.RR { return record(fmt.Sprintf("h%d.example.org. 60 A 192.0.2.1", i)) }},
	} {
		t.Run(name, func(t *testing.T) {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = l.Close() })
			endless := &endlessServer{soa: soa, record: c.record, incremental: c.differences}
			go func() {
				for {
					conn, err := l.Accept()
					if err != nil {
						return
					}
					go endless.serve(conn)
				}
			}()

			s := sessionAt(t, l.Addr().String())
			s.server.memoryLimit = 1 << 20
			if err := s.refresh(t.Context()); err != nil {
				t.Fatal(err)
			}

			before := s.copy
			var limitErr *tooLarge
			err = s.refresh(t.Context())
			reportsLimit := errors.As(err, &limitErr) && strings.HasPrefix(err.Error(), s.server.addr+" has sent ")
			if !reportsLimit || s.copy != before {
				t.Errorf("%v; want the transfer ended and the copy kept", err)
			}
		})
	}
}

// endlessServer is a DNS server whose first transfer is a small zone. Later transfers never end.
type endlessServer struct {
	soa         func(serial int) dns.RR
	record      func(i int) dns.RR
	incremental bool         // an IXFR query gets an endless difference instead of an endless zone
	transfers   atomic.Int64 // so far, on all connections
}

// serve responds on one connection until the client closes it.
func (s *endlessServer) serve(conn net.Conn) {
	defer conn.Close()
	c := &dns.Conn{Conn: conn}
	for {
		q, err := c.ReadMsg()
		if err != nil {
			return
		}
		m := new(dns.Msg).SetReply(q)
		switch {
		case q.Question[0].Qtype == dns.TypeSOA:
			m.Answer = []dns.RR{s.soa(1 + int(s.transfers.Load()))} // a new serial makes the client transfer again
		case s.transfers.Load() == 0:
			s.transfers.Add(1)
			m.Answer = []dns.RR{s.soa(1), s.record(0), s.soa(1)}
		default:
			s.transfers.Add(1)
			s.sendEndlessly(c, q)
			return
		}
		_ = c.WriteMsg(m) // after an error, the next read fails, too
	}
}

// sendEndlessly responds to a transfer query with records until the client closes the connection.
func (s *endlessServer) sendEndlessly(c *dns.Conn, q *dns.Msg) {
	m := new(dns.Msg).SetReply(q)
	m.Answer = []dns.RR{s.soa(2)}
	if s.incremental && q.Question[0].Qtype == dns.TypeIXFR {
		m.Answer = append(m.Answer, s.soa(1), s.soa(2)) // from serial 1 to 2, nothing is deleted, and all further records are added
	}
	const recordsPerMessage = 500
	for first := 1; ; first += recordsPerMessage {
		for i := range recordsPerMessage {
			m.Answer = append(m.Answer, s.record(first+i))
		}
		if err := c.WriteMsg(m); err != nil {
			return
		}
		m.Answer = nil
	}
}
