package rfc2136_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
)

func TestAskReturnsCurrentAnswersOverOneConnection(t *testing.T) {
	f := startFake(t, func(q *dns.Msg) []*dns.Msg {
		m := new(dns.Msg)
		switch asked := q.Question[0]; {
		case asked.Name == "gone.example.org.":
			m = new(dns.Msg).SetRcode(q, dns.RcodeNameError)
		case asked.Qtype == dns.TypeA:
			m = message(t, q, "www.example.org. 60 A 203.0.113.11", "www.example.org. 60 A 203.0.113.10")
		default:
			m.SetReply(q)
		}
		m.Authoritative = true
		return []*dns.Msg{m}
	})
	b := f.open()
	var others sync.WaitGroup
	for range 20 {
		others.Go(func() { b.Ask(t.Context(), zone, "www.example.org", []string{"A"}) })
	}
	got := b.Ask(t.Context(), zone, "www.example.org", []string{"A", "AAAA"})
	others.Wait()
	want := []backend.Answer{{Server: f.addr, RRsets: []backend.RRset{{
		Key: backend.Key{Name: "www.example.org", Type: "A"}, TTL: time.Minute, Values: []string{"203.0.113.10", "203.0.113.11"},
	}}}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if got := b.Ask(t.Context(), zone, "gone.example.org", []string{"A"}); got[0].Err == nil || got[0].Err.Error() != "answers NXDOMAIN" {
		t.Errorf("%+v, want NXDOMAIN", got)
	}
	if n := f.maxConnected.Load(); n != 1 {
		t.Errorf("%d connections at once, want one shared connection", n)
	}

	ended, end := context.WithCancel(t.Context())
	end()
	if got := b.Ask(ended, zone, "www.example.org", []string{"A"}); got[0].Err == nil {
		t.Errorf("%+v, want an error because the context has ended", got)
	}
}
