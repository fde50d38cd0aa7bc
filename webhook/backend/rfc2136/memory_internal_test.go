package rfc2136

import (
	"errors"
	"fmt"
	"math"
	"net"
	"strings"
	"testing"
	"time"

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
			go func() {
				transfers := 0
				for {
					conn, err := l.Accept()
					if err != nil {
						return
					}
					transfers = answerEndlessly(conn, transfers, soa, c.differences, c.record)
				}
			}()

			s := newSession(
				&server{addr: l.Addr().String(), timeout: 5 * time.Second, newKey: TSIG{}.currentKey(nil), memoryLimit: 1 << 20},
				"example.org", recordScope(),
			)
			t.Cleanup(s.close)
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

// answerEndlessly serves one connection. The first transfer ends, the others do not.
func answerEndlessly(conn net.Conn, transfers int, soa func(int) dns.RR, differences bool, next func(int) dns.RR) int {
	defer conn.Close()
	c := &dns.Conn{Conn: conn}
	for {
		q, err := c.ReadMsg()
		if err != nil {
			return transfers
		}
		m := new(dns.Msg).SetReply(q)
		m.Answer = []dns.RR{soa(1 + transfers)}
		if q.Question[0].Qtype == dns.TypeSOA {
			_ = c.WriteMsg(m)
			continue
		}
		transfers++
		if transfers == 1 {
			m.Answer = []dns.RR{soa(1), next(0), soa(1)}
			_ = c.WriteMsg(m)
			continue
		}
		m.Answer = []dns.RR{soa(2)}
		if differences && q.Question[0].Qtype == dns.TypeIXFR {
			m.Answer = append(m.Answer, soa(1), soa(2))
		}
		i := 1
		for {
			const recordsPerMessage = 500
			for range recordsPerMessage {
				m.Answer = append(m.Answer, next(i))
				i++
			}
			if err := c.WriteMsg(m); err != nil {
				return transfers
			}
			m.Answer = nil
		}
	}
}
