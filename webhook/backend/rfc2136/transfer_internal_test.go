package rfc2136

import (
	"net"
	"sync/atomic"
	"testing"

	"github.com/miekg/dns"
)

// sessionAt returns a session for example.org.
func sessionAt(t *testing.T, addr string) *session {
	t.Helper()
	b, err := New(Config{Servers: []string{addr}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	return b.primaries("example.org").sessions[0]
}

// An equal serial on the same connection is only valid for a limited time, because a zone can be frozen, replaced and thawed.
func TestFullTransfersAreRepeatedPeriodically(t *testing.T) {
	var text atomic.Value
	text.Store("one")
	soa, err := dns.NewRR("example.org. 60 SOA ns.example.org. hostmaster.example.org. 7 60 60 60 60")
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	served := &dns.Server{Listener: listener, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
		m := new(dns.Msg).SetReply(q)
		m.Answer = []dns.RR{soa}
		if q.Question[0].Qtype == dns.TypeAXFR {
			held := &dns.TXT{
				Hdr: dns.RR_Header{Name: "www.example.org.", Rrtype: dns.TypeTXT, Class: dns.ClassINET, Ttl: 60},
				Txt: []string{text.Load().(string)},
			}
			m.Answer = append(m.Answer, held, soa)
		}
		if err := w.WriteMsg(m); err != nil {
			t.Error(err)
		}
	})}
	go func() { _ = served.ActivateAndServe() }()
	t.Cleanup(func() { _ = served.Shutdown() })

	s := sessionAt(t, listener.Addr().String())
	list := func() string {
		t.Helper()
		if err := s.refresh(t.Context()); err != nil {
			t.Fatal(err)
		}
		return s.copy.sets[0].Values[0]
	}
	if got := list(); got != "one" {
		t.Fatalf("the zone has %q", got)
	}

	text.Store("two")
	if got := list(); got != "one" {
		t.Errorf("the zone is transferred again at once: %q", got)
	}
	s.nextFullTransfer = s.nextFullTransfer.Add(-fullTransferInterval)
	if got := list(); got != "two" {
		t.Errorf("%s later the copy still has %q", fullTransferInterval, got)
	}
}
