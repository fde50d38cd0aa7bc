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

	"github.com/spokedns/spokedns/webhook/policy/tree"
	"github.com/spokedns/spokedns/webhook/server/resolver"
)

// nameServer returns the address of a server that answers each question with a code and these records.
func nameServer(t *testing.T, code int, records ...string) string {
	return nameServerWith(t, func(dns.Question) int { return code }, records...)
}

func nameServerWith(t *testing.T, codeFor func(dns.Question) int, records ...string) string {
	t.Helper()
	socket, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &dns.Server{PacketConn: socket, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, question *dns.Msg) {
		response := new(dns.Msg).SetRcode(question, codeFor(question.Question[0]))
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
		"{[203.0.113.1 2001:db8::1] [edge.example.net] 20s [<nil> <nil>]}": {failing, working},
		failing + " answers with SERVFAIL":                                 {failing},
		blocking + " has no address for it":                                {blocking},
	} {
		if answer, err := resolver.Ask(t.Context(), servers, "lb.example.net"); !strings.Contains(fmt.Sprint(answer, err), want) {
			t.Errorf("got %v, %v, want %s", answer, err, want)
		}
	}
}

func TestEachFamilyHasItsOwnAnswer(t *testing.T) {
	records := []string{"lb.example.net. 20 A 203.0.113.1", "lb.example.net. 20 AAAA 2001:db8::1"}
	failing := func(typ uint16, code int) string {
		return nameServerWith(t, func(q dns.Question) int { return map[uint16]int{typ: code}[q.Qtype] }, records...)
	}
	for _, c := range []struct {
		servers        []string
		want, failures string
	}{
		{[]string{failing(dns.TypeAAAA, dns.RcodeNameError)}, "[203.0.113.1]", "[<nil> <nil>]"},
		{[]string{failing(dns.TypeAAAA, dns.RcodeRefused)}, "[203.0.113.1]", "REFUSED]"},
		{[]string{failing(dns.TypeA, dns.RcodeServerFailure)}, "[2001:db8::1]", "SERVFAIL <nil>]"},
		{[]string{failing(dns.TypeAAAA, dns.RcodeServerFailure), failing(dns.TypeA, dns.RcodeRefused)}, "[203.0.113.1 2001:db8::1]", "<nil>]"},
	} {
		answer, err := resolver.Ask(t.Context(), c.servers, "lb.example.net")
		if err != nil || fmt.Sprint(answer.Addresses) != c.want || !strings.HasSuffix(fmt.Sprint(answer.Failures), c.failures) ||
			answer.TTL != 20*time.Second {
			t.Errorf("got %v, %v, want %s and %s", answer, err, c.want, c.failures)
		}
	}
}

func TestAddressesOfDNS64AreOmitted(t *testing.T) {
	for _, c := range []struct {
		address, ofIPv4Only string
		isReal              bool
	}{
		{"64:ff9b::cb00:7101", "", false},
		{"2001:db8:64::cb00:7101", "2001:db8:64::c000:aa", false},
		{"2001:db8:64:cb00:71:100::", "2001:db8:64:c000:0:aa00::", false}, // a /48
		{"2001:db8:1::cb00:7101", "2001:db8:64::c000:aa", true},
		{"2001:db8:1::cb00:7101", "", true},
		{"2001:db8:64::cb00:7101", "NXDOMAIN", false},
		{"2001:db8:64::1", "NXDOMAIN", true},
	} {
		records := []string{"lb.example.net. 20 A 203.0.113.1", "lb.example.net. 20 AAAA " + c.address}
		codes := map[string]int{}
		if c.ofIPv4Only == "NXDOMAIN" {
			codes["ipv4only.arpa."] = dns.RcodeNameError
		} else if c.ofIPv4Only != "" {
			records = append(records, "ipv4only.arpa. 20 AAAA "+c.ofIPv4Only)
		}
		server := nameServerWith(t, func(q dns.Question) int { return codes[q.Name] }, records...)
		answer, err := resolver.Ask(t.Context(), []string{server}, "lb.example.net")
		if err != nil || slices.Contains(answer.Addresses, c.address) != c.isReal || answer.Addresses[0] != "203.0.113.1" {
			t.Errorf("%+v: got %v, %v", c, answer, err)
		}
	}
}

// follow returns Hosts whose lookups get these answers in turn, and then fail. An answer has a letter for each address: a to f for IPv4,
// and A to F for IPv6. With ?, there is no answer for IPv6.
func follow(t *testing.T, answers string) (hosts *resolver.Hosts, addresses func() string) {
	var toAddress, toLetter []string
	for i, letter := range "abcdefABCDEF" {
		address := fmt.Sprintf([]string{"203.0.113.%d ", "2001:db8::%d "}[i/6], i+10)
		toAddress, toLetter = append(toAddress, string(letter), address), append(toLetter, address, string(letter))
	}
	var lookups atomic.Int32
	hosts = resolver.New(func() {})
	hosts.Lookup = func(context.Context, []string, string) (resolver.Answer, error) {
		if i, all := int(lookups.Add(1))-1, strings.Fields(answers); i < len(all) {
			letters, isPartial := strings.CutSuffix(all[i], "?")
			return resolver.Answer{
				Addresses: strings.Fields(strings.NewReplacer(toAddress...).Replace(letters)), TTL: time.Minute,
				Failures: [2]error{tree.IPv6: map[bool]error{true: errors.New("timeout")}[isPartial]},
			}, nil
		}
		return resolver.Answer{}, errors.New("timeout")
	}
	hosts.Use(t.Context(), tree.Targets{"lb": {Resolve: &tree.Resolve{}}})
	return hosts, func() string {
		host := tree.Host{Target: "lb", Name: "lb.example.net"}
		hosts.Results().Of(host)
		synctest.Wait()
		return strings.NewReplacer(toLetter...).Replace(strings.Join(hosts.Results().Of(host).Addresses, " ") + " ")
	}
}

func TestChangesAreFollowedAndRotationsAreNot(t *testing.T) {
	for answers, want := range map[string]string{
		"ab ba ab":                "ab ab ab",
		"a b a a":                 "a b a a",
		"ab bc ca ab bc ca bd ab": "ab bc ac ac ac ac bd bd",
		"a b a b b b b b":         "a b a a a a b b",
		"aA bA aA bA aB b":        "aA bA aA aA aB a",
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

func TestAFamilyWithoutAnAnswerIsAskedForAgainSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hosts, addresses := follow(t, "a? aA")
		first, origins := addresses(), hosts.Origins()
		if time.Sleep(10 * time.Second); first != "a" || origins[0].Problem != "" || addresses() != "aA" {
			t.Errorf("got %s with %v, and then %s", first, origins, addresses())
		}
	})
}

func TestAFamilyWithoutAnAnswerKeepsItsAddresses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hosts, addresses := follow(t, "aA b?")
		addresses()
		time.Sleep(time.Minute)
		if got, origins := addresses(), hosts.Origins(); got != "bA" || origins[0].Problem == "" || !origins[0].IsMinor {
			t.Errorf("got %s and %v", got, origins)
		}
	})
}

func TestAFailedLookupKeepsTheAddressesAcrossARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hosts, addresses := follow(t, "ab")
		addresses()
		time.Sleep(time.Minute)
		restarted, afterRestart := follow(t, "")
		restarted.Resume(hosts.Stored())
		if addresses() != "ab" || afterRestart() != "ab" || !strings.Contains(fmt.Sprint(restarted.Origins()), "cannot be looked up: timeout") {
			t.Errorf("got %s, then %s, and %v", addresses(), afterRestart(), restarted.Origins())
		}
		time.Sleep(3 * time.Hour)
		hosts.Use(t.Context(), nil)
		if problems := restarted.Origins(); len(problems) > 0 || len(hosts.Stored()) > 0 {
			t.Errorf("a host that no name needs has %v and %v", problems, hosts.Stored())
		}
	})
}
