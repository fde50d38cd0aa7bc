package main

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/miekg/dns"
	"pgregory.net/rapid"

	"github.com/spokedns/spokedns/internal/dnsport"
	"github.com/spokedns/spokedns/ipcontroller/page"
	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

// nameServer starts a DNS server on loopback, over UDP and TCP.
func nameServer(t *testing.T, answer func(m *dns.Msg, q dns.Question, tcp bool)) string {
	t.Helper()
	listener, packets, err := dnsport.Listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	for _, s := range []*dns.Server{{Listener: listener}, {PacketConn: packets}} {
		s.Handler = dns.HandlerFunc(func(w dns.ResponseWriter, r *dns.Msg) {
			m := new(dns.Msg).SetReply(r)
			m.Authoritative = true
			overTCP := s.Listener != nil
			answer(m, r.Question[0], overTCP)
			_ = w.WriteMsg(m)
		})
		started := make(chan struct{})
		s.NotifyStartedFunc = func() { close(started) }
		go func() { _ = s.ActivateAndServe() }()
		<-started
		t.Cleanup(func() { _ = s.Shutdown() })
	}
	return listener.Addr().String()
}

func add(m *dns.Msg, records ...string) {
	for _, text := range records {
		rr, err := dns.NewRR(text)
		if err != nil {
			panic(err)
		}
		m.Answer = append(m.Answer, rr)
	}
}

func TestLookUp(t *testing.T) {
	server := nameServer(t, func(m *dns.Msg, q dns.Question, tcp bool) {
		name, _, _ := strings.Cut(q.Name, ".")
		switch name {
		case "home":
			if q.Qtype == dns.TypeA {
				add(m, q.Name+" 60 IN A "+siteIP)
			}
		case "alias":
			add(m, q.Name+" 60 IN CNAME home.example.org.", "home.example.org. 20 IN A "+siteIP)
		case "elsewhere":
			add(m, q.Name+" 60 IN CNAME home.example.net.")
		case "long":
			m.Truncated = !tcp
			if tcp {
				add(m, q.Name+" 60 IN A "+siteIP)
			}
		case "child":
			m.Authoritative = false
		case "empty":
			m.Answer = []dns.RR{&dns.A{Hdr: dns.RR_Header{Name: q.Name, Rrtype: dns.TypeA, Class: dns.ClassINET}}}
		case "broken":
			m.Rcode = dns.RcodeServerFailure
		default:
			m.Rcode = dns.RcodeNameError
		}
	})

	for name, want := range map[string]string{
		"home":      siteIP + " 1m0s",
		"alias":     siteIP + " 20s",
		"long":      siteIP + " 1m0s",
		"nobody":    "",
		"elsewhere": "the name server refers to another one",
		"child":     "the name server refers to another one",
		"broken":    "the name server responds with SERVFAIL",
		"empty":     "the name server sent a record without an address",
	} {
		r := lookUp(t.Context(), server, name+".example.org", wanip.IPv4)
		got := ""
		if r.err != nil {
			got = r.err.Error()
		} else if len(r.addrs) > 0 {
			got = fmt.Sprint(r.addrs[0], " ", r.ttl)
		}
		if got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
	if r := lookUp(t.Context(), server, "home.example.org", wanip.IPv6); r.err != nil || len(r.addrs) > 0 {
		t.Errorf("IPv6: %+v", r)
	}
}

func TestCompare(t *testing.T) {
	site := wanip.Snapshot{IPv4: wanip.Reading{Kind: wanip.Known, Addr: netip.MustParseAddr(siteIP)}, IPv6: wanip.Reading{Kind: wanip.Absent}}
	both := site
	both.IPv6 = wanip.Reading{Kind: wanip.Known, Addr: netip.MustParseAddr("2001:7fd::1")}
	addrs := func(texts ...string) (r lookup) {
		for _, text := range texts {
			r.addrs = append(r.addrs, netip.MustParseAddr(text))
		}
		return r
	}
	failed := lookup{err: errors.New("no answer")}

	for name, c := range map[string]struct {
		site       wanip.Snapshot
		ipv4, ipv6 lookup
		want       page.Mark
		why        string
	}{
		"the site's address":             {site: site, ipv4: addrs(siteIP), ipv6: lookup{}, want: page.Good},
		"another address":                {site: site, ipv4: addrs(otherIP), ipv6: lookup{}, want: page.Other},
		"an additional address":          {site: site, ipv4: addrs(siteIP, otherIP), ipv6: lookup{}, want: page.Other},
		"no address":                     {site: site, ipv4: lookup{}, ipv6: lookup{}, want: page.Other},
		"no answer":                      {site: site, ipv4: failed, ipv6: lookup{}, want: unknownMark, why: "no answer"},
		"a family that is not managed":   {site: site, ipv4: addrs(siteIP), ipv6: failed, want: page.Good},
		"both families":                  {site: both, ipv4: addrs(siteIP), ipv6: addrs("2001:7fd::1"), want: page.Good},
		"only IPv4":                      {site: both, ipv4: addrs(siteIP), ipv6: lookup{}, want: page.Good},
		"wrong IPv6 address":             {site: both, ipv4: addrs(siteIP), ipv6: addrs("2001:7fd::2"), want: page.Other},
		"no answer for IPv6":             {site: both, ipv4: addrs(siteIP), ipv6: failed, want: unknownMark, why: "no answer"},
		"wrong IPv4, no answer for IPv6": {site: both, ipv4: addrs(otherIP), ipv6: failed, want: page.Other},
		"before the site is known":       {site: wanip.Snapshot{}, ipv4: addrs(siteIP), ipv6: lookup{}, want: unknownMark},
	} {
		r := compare(page.Record{}, map[wanip.Family]lookup{wanip.IPv4: c.ipv4, wanip.IPv6: c.ipv6}, c.site)
		if r.Mark != c.want || r.Why != c.why {
			t.Errorf("%s: %q %q, want %q %q", name, r.Mark, r.Why, c.want, c.why)
		}
	}
}

// A record has page.Other only if a response shows a wrong address, and page.Good only if all information is available.
func TestUnknownIsNotWrong(t *testing.T) {
	addr := rapid.SampledFrom([]netip.Addr{netip.MustParseAddr(siteIP), netip.MustParseAddr(otherIP)})
	kind := rapid.SampledFrom([]wanip.Kind{wanip.Unknown, wanip.Absent, wanip.Known})
	rapid.Check(t, func(t *rapid.T) {
		readings := [2]wanip.Reading{}
		responses := map[wanip.Family]lookup{}
		for i, family := range wanip.Families() {
			readings[i] = wanip.Reading{Kind: kind.Draw(t, "kind"), Addr: addr.Draw(t, "site")}
			r := lookup{addrs: rapid.SliceOfN(addr, 0, 2).Draw(t, "answer")}
			if rapid.Bool().Draw(t, "fails") {
				r = lookup{err: errors.New("no answer")}
			}
			responses[family] = r
		}
		site := wanip.Snapshot{IPv4: readings[0], IPv6: readings[1]}
		got := compare(page.Record{}, responses, site)

		switch {
		case hasWrongAddress(responses, site):
			if got.Mark == page.Good {
				t.Errorf("%+v of %+v: %q despite a wrong address", responses, readings, got.Mark)
			}
		case lacksInformation(responses, site):
			if got.Mark == page.Good || got.Mark == page.Other {
				t.Errorf("%+v of %+v: %q despite missing information", responses, readings, got.Mark)
			}
		}
	})
}

// hasWrongAddress reports whether a response differs from a known address of the site.
func hasWrongAddress(responses map[wanip.Family]lookup, site wanip.Snapshot) bool {
	for family, response := range responses {
		reading := site.Of(family)
		for _, addr := range response.addrs {
			if reading.Kind == wanip.Known && addr != reading.Addr {
				return true
			}
		}
	}
	return false
}

// lacksInformation reports whether the response or the site's address is missing for a managed family.
func lacksInformation(responses map[wanip.Family]lookup, site wanip.Snapshot) bool {
	for family, response := range responses {
		kind := site.Of(family).Kind
		if kind == wanip.Absent {
			continue
		}
		if response.err != nil || kind == wanip.Unknown {
			return true
		}
	}
	return false
}

// /raw, with the keys of ESDDNS, and the web page show the addresses of the configured names in DNS, and later changes.
func TestRecordsAreShown(t *testing.T) {
	t.Parallel()
	var address atomic.Value
	address.Store(otherIP)
	server := nameServer(t, func(m *dns.Msg, q dns.Question, _ bool) {
		if q.Qtype == dns.TypeA {
			add(m, q.Name+" 300 IN A "+address.Load().(string))
		}
	})
	s := newSite(t)
	s.args = append(s.args, "--names=Home.example.org.", "--name-servers="+server)
	a := s.start("a")
	s.waitFor("published", s.published(siteIP))
	url := s.listen(a)
	state := func() any {
		return valueAt(parsed(t, url+"/raw"), "record_state")
	}

	s.waitFor("not in sync", func() bool { return valueAt(state(), "in_sync") == false })
	want := map[string]any{
		"in_sync":     false,
		"record_data": map[string]any{"rrset_name": "home.example.org", "rrset_type": "A", "rrset_ttl": 300.0, "rrset_values": []any{otherIP}},
		"names":       []any{map[string]any{"name": "home.example.org", "name_server": server, "in_sync": false, "addresses": []any{otherIP}}},
	}
	if diff := cmp.Diff(want, state()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if body := a.body("/"); !strings.Contains(body, "home.example.org") || !strings.Contains(body, "not in sync") {
		t.Error("the page does not show that the record is out of sync")
	}

	address.Store(siteIP)
	s.waitFor("in sync", func() bool { return valueAt(state(), "in_sync") == true })
}

func TestWrongRecordSettings(t *testing.T) {
	for name, c := range map[string]struct {
		flags recordFlags
		want  string
	}{
		"no name": {
			recordFlags{Names: []string{"*.example.org"}, NameServers: []string{"127.0.0.1"}},
			`--names: "*.example.org": must be a host name`,
		},
		"no address": {recordFlags{NameServers: []string{"ns.example.org"}}, `--name-servers: "ns.example.org": must be an address`},
	} {
		if err := c.flags.Validate(); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}

	all, err := recordFlags{Names: []string{"a.example.org", "b.example.org"}, NameServers: []string{"127.0.0.1", "[::1]:5353"}}.queries()
	if err != nil || len(all) != 4 {
		t.Fatalf("%+v, %v; want each name at each server", all, err)
	}
	first, last := all[0], all[3]
	if first.Server != "127.0.0.1:53" {
		t.Errorf("the first query is %+v, want the default port", first)
	}
	if last.Server != "[::1]:5353" || last.Name != "b.example.org" {
		t.Errorf("the last query is %+v", last)
	}
}
