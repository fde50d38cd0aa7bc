package answer_test

import (
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/dryrun/answer"
)

func set(name, typ string, values ...string) backend.RRset {
	return backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: time.Minute, Values: values}
}

func TestAnswers(t *testing.T) {
	const maxString = 255 // longer TXT values are split
	const udpSize, dnssecOK = 4096, false
	long := strings.Repeat("x", 300)
	s, err := answer.Listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s.Replace([]string{"example.org", "sub.example.org"}, []backend.RRset{
		set("www.example.org", "A", "203.0.113.10", "203.0.113.11"),
		set("alias.example.org", "CNAME", "www.example.org"),
		set("away.example.org", "CNAME", "lb.example.net"),
		set("*.apps.example.org", "A", "203.0.113.12"),
		set("deep.below.example.org", "A", "203.0.113.13"),
		set("text.example.org", "TXT", long),
		set("loop.example.org", "CNAME", "loop.example.org"),
		set("sub.example.org", "MX", "10 mx.example.org"),
	})
	go func() {
		if err := s.Serve(); err != nil {
			t.Error(err)
		}
	}()

	for question, want := range map[string]string{
		"www.example.org A":          "NOERROR 203.0.113.10 203.0.113.11",
		"WWW.example.org A":          "NOERROR 203.0.113.10 203.0.113.11",
		"www.example.org AAAA":       "NOERROR",
		"nobody.example.org A":       "NXDOMAIN",
		"alias.example.org A":        "NOERROR www.example.org. 203.0.113.10 203.0.113.11",
		"alias.example.org CNAME":    "NOERROR www.example.org.",
		"away.example.org A":         "NOERROR lb.example.net.",
		"shop.apps.example.org A":    "NOERROR 203.0.113.12",
		"a.b.apps.example.org A":     "NOERROR 203.0.113.12",
		"below.example.org A":        "NOERROR",
		"other.below.example.org A":  "NXDOMAIN",
		"sub.example.org MX":         "NOERROR 10 mx.example.org.",
		"www.example.net A":          "REFUSED",
		"text.example.org TXT":       `NOERROR "` + long[:maxString] + `" "` + long[maxString:] + `"`,
		"nobody.sub.example.org TXT": "NXDOMAIN",
	} {
		name, typ, _ := strings.Cut(question, " ")
		for _, network := range []string{"udp", "tcp"} {
			c := dns.Client{Net: network}
			q := new(dns.Msg).SetQuestion(dns.Fqdn(name), dns.StringToType[typ]).SetEdns0(udpSize, dnssecOK)
			r, _, err := c.ExchangeContext(t.Context(), q, s.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			got := dns.RcodeToString[r.Rcode]
			for _, rr := range r.Answer {
				got += " " + strings.TrimPrefix(rr.String(), rr.Header().String())
			}
			if got != want {
				t.Errorf("%s over %s: %s, want %s", question, network, got, want)
			}
		}
	}
}
