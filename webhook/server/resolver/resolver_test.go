package resolver_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/policy/combine"
	"github.com/spokedns/spokedns/webhook/server/resolver"
)

// nameServer returns the address of a server that answers each question with a code and these records.
func nameServer(t *testing.T, code int, records ...string) string {
	t.Helper()
	socket, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &dns.Server{PacketConn: socket, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, question *dns.Msg) {
		response := new(dns.Msg).SetRcode(question, code)
		for _, text := range records {
			if record, _ := dns.NewRR(text); slices.Contains([]uint16{dns.TypeCNAME, question.Question[0].Qtype}, record.Header().Rrtype) {
				response.Answer = append(response.Answer, record)
			}
		}
		_ = w.WriteMsg(response) // the client reports a missing response
	})}
	go func() { _ = server.ActivateAndServe() }() // it ends with the socket
	t.Cleanup(func() { _ = socket.Close() })
	return socket.LocalAddr().String()
}

func TestAsk(t *testing.T) {
	working := nameServer(t, dns.RcodeSuccess, "LB.example.net. 300 CNAME Edge.example.net.", "edge.example.net. 20 A 203.0.113.1",
		"edge.example.net. 60 AAAA 2001:db8::1", "other.example.net. 1 A 203.0.113.66", "edge.example.net. 300 CNAME lb.example.net.")
	failing, blocking := nameServer(t, dns.RcodeServerFailure), nameServer(t, dns.RcodeSuccess, "lb.example.net. 2 A 0.0.0.0")
	for want, servers := range map[string][]string{
		"{[203.0.113.1 2001:db8::1] [edge.example.net] 20s}": {failing, working},
		failing + " answers with SERVFAIL":                   {failing},
		blocking + " has no address for it":                  {blocking},
	} {
		if answer, err := resolver.Ask(t.Context(), servers, "lb.example.net"); !strings.Contains(fmt.Sprint(answer, err), want) {
			t.Errorf("got %v, %v, want %s", answer, err, want)
		}
	}
}

// follow returns Hosts whose lookups get these answers in turn, and then fail. An answer has a character for each address.
func follow(t *testing.T, answers string) (hosts *resolver.Hosts, addresses func() string) {
	var lookups atomic.Int32
	hosts = resolver.New(func() {})
	hosts.Lookup = func(context.Context, []string, string) (resolver.Answer, error) {
		if i, all := int(lookups.Add(1))-1, strings.Fields(answers); i < len(all) {
			return resolver.Answer{Addresses: strings.Split(all[i], ""), TTL: time.Minute}, nil
		}
		return resolver.Answer{}, errors.New("timeout")
	}
	hosts.Use(t.Context(), map[string][]string{"lb": nil})
	return hosts, func() string {
		host := combine.Host{Target: "lb", Name: "lb.example.net"}
		hosts.Results().Of(host)
		synctest.Wait()
		return strings.Join(hosts.Results().Of(host).Addresses, "")
	}
}

func TestChangesAreFollowedAndRotationsAreNot(t *testing.T) {
	for answers, want := range map[string]string{
		"ab ba ab":                            "ab ab ab",
		"a b a a":                             "a b a a",
		"ab bc ca ab bc ca bd ab":             "ab bc ac ac ac ac bd bd",
		"a b a b b b b b b b b b b b b b b b": "a b a a a a a a a a a a a a a a b b",
	} {
		synctest.Test(t, func(t *testing.T) {
			_, addresses := follow(t, answers)
			var got []string
			for range strings.FieldsSeq(answers) {
				got = append(got, addresses())
				time.Sleep(time.Minute)
			}
			if strings.Join(got, " ") != want {
				t.Errorf("%s: got %s, want %s", answers, got, want)
			}
		})
	}
}

func TestAFailedLookupKeepsTheAddressesAcrossARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hosts, addresses := follow(t, "ab")
		addresses()
		time.Sleep(time.Minute)
		restarted, afterRestart := follow(t, "")
		restarted.Resume(hosts.Stored())
		if addresses() != "ab" || afterRestart() != "ab" || !strings.Contains(fmt.Sprint(restarted.Problems()), "cannot be looked up: timeout") {
			t.Errorf("got %s, then %s, and %v", addresses(), afterRestart(), restarted.Problems())
		}
		time.Sleep(3 * time.Hour)
		hosts.Use(t.Context(), nil)
		if problems := restarted.Problems(); len(problems) > 0 || len(hosts.Stored()) > 0 {
			t.Errorf("a host that no name needs has %v and %v", problems, hosts.Stored())
		}
	})
}
