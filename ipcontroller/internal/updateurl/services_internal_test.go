package updateurl

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/spokedns/spokedns/ipcontroller/wanip"
)

//go:generate go test . -run TestGuideIsCurrent -update

var update = flag.Bool("update", false, "write the table of services in the manual")

func allServices() []service {
	dyndns2, messages, unknown := otherServices()
	return append(namedServices(), dyndns2, messages, unknown)
}

// example returns the guide's URL of a service.
func example(name string) string {
	for _, s := range allServices() {
		if s.name == name {
			return s.example
		}
	}
	return name
}

func TestGuideIsCurrent(t *testing.T) {
	const path, begin, end = "../../../docs/wan-ip.md", "<!-- generated: services -->", "<!-- end of services -->"
	table := "| Service | `url` | Refresh | Notes |\n|---|---|---|---|\n"
	for _, s := range allServices() {
		url, refresh := "`"+s.example+"`", fmt.Sprintf("%g days", s.refresh.Hours()/24)
		if s.example == "" {
			url = "as the service describes it"
		}
		if s.refresh == 0 {
			refresh = "never"
		}
		if s.minRefresh > 0 {
			refresh += fmt.Sprintf(", at least %g", s.minRefresh.Hours()/24)
		}
		table += fmt.Sprintf("| %s | %s | %s | %s |\n", s.name, url, refresh, s.note)
	}
	old, err := os.ReadFile(path)
	before, rest, _ := strings.Cut(string(old), begin)
	_, after, found := strings.Cut(rest, end)
	if !found {
		t.Fatalf("%s must have the lines %q and %q: %v", path, begin, end, err)
	}
	switch page := before + begin + "\n\n" + table + "\n" + end + after; {
	case *update:
		if err := os.WriteFile(path, []byte(page), 0o644); err != nil {
			t.Fatal(err)
		}
	case page != string(old):
		t.Errorf("%s is outdated: run make generate", path)
	}
}

func TestServicesAreRecognized(t *testing.T) {
	cases := map[string]string{
		"https://WWW.DuckDNS.org.:443/update": "DuckDNS", "https://home.duckdns.org/hook": "all others",
		"https://chat.example/send?text={ipv4}": "ntfy and other messages", "https://ntfy.sh/a/trigger": "ntfy and other messages",
	}
	for _, s := range namedServices() {
		cases[s.example] = s.name
	}
	for url, want := range cases {
		if got := mustTemplate(t, secretWith("url", url), "").service.name; got != want {
			t.Errorf("%s: %s, want %s", url, got, want)
		}
	}
}

func TestEachServiceGetsTheFamiliesInItsOwnWay(t *testing.T) {
	v4, v6 := wanip.Reading{Kind: wanip.Known, Addr: first4}, wanip.Reading{Kind: wanip.Known, Addr: first6}
	for url, want := range map[string][3]string{ // the ends of the queries with both families, with IPv4, and with IPv6
		"deSEC":                                {"myipv4=A&myipv6=AAAA", "myipv4=A&myipv6=preserve", "myipv6=AAAA&myipv4=preserve"},
		"https://update.dedyn.io/?myip={ipv4}": {"myip=A&myipv6=preserve", "myip=A&myipv6=preserve", ""},
		"https://update.dedyn.io/?ip={ipv4}&ipv6=": {"ip=A&ipv6=", "ip=A&ipv6=", ""},
		"https://update.dedyn.io/?myip={ipv6}":     {"myipv6=AAAA&myipv4=preserve", "", "myipv6=AAAA&myipv4=preserve"},
		"DuckDNS":                                  {"ip=A&ipv6=AAAA", "ip=A", "ipv6=AAAA&ip=AAAA"},
		"Dynu":                                     {"myip=A&myipv6=AAAA", "myip=A&myipv6=no", "myipv6=AAAA&myip=no"},
		"https://api.dynu.com/nic/update?myip={ipv4},{ipv6}": {"myip=A&myipv6=AAAA", "myip=A&myipv6=no", "myipv6=AAAA&myip=no"},
		"dynv6": {"ipv4=A&ipv6=AAAA", "ipv4=A", "ipv6=AAAA"},
		"https://dynv6.com/api/update?ipv4={ipv4}&ipv6={ipv6}/56": {"ipv4=A&ipv6=AAAA/56", "ipv4=A", "ipv6=AAAA/56"},
		"Hurricane Electric": {"myip=A myip=AAAA", "myip=A", "myip=AAAA"},
		"No-IP":              {"myip=A,AAAA", "myip=A", "myip=AAAA"},
		"Namecheap":          {"ip=A&password=p%23%26", "ip=A&password=p%23%26", ""},
	} {
		parsed := mustTemplate(t, secretWith("url", example(url), "password", "p#&"), "")
		short := strings.NewReplacer(
			first4.String(), "A", first6.String(), "AAAA",
			"hostname=NAME&", "", "domains=NAME&", "", "zone=NAME&", "", "token=TOKEN&", "", "host=HOST&domain=DOMAIN&", "",
		)
		for i, site := range [][2]wanip.Reading{{v4, v6}, {v4, {}}, {{}, v6}} {
			a, _ := parsed.addresses(site[0], site[1])
			var queries []string
			for _, p := range parsed.parts(nil, a) {
				if filled, _ := p.template.fill(p.addresses); p.isDue(time.Now()) {
					_, query, _ := strings.Cut(filled, "?")
					queries = append(queries, short.Replace(query))
				}
			}
			if got := strings.Join(queries, " "); got != want[i] {
				t.Errorf("%s with %s: %q, want %q", url, site, got, want[i])
			}
		}
	}
}

func TestAnswersOfServices(t *testing.T) {
	const xml = `<?xml version="1.0" encoding="utf-16"?>` + "\n<interface-response>"
	for _, c := range []struct {
		service, body string
		status        int
		want          State
	}{
		{"Namecheap", xml + "<IP>5.9.10.11</IP><ErrCount>0</ErrCount>", 0, Accepted},
		{"Namecheap", xml + "<IP>5.9.10.99</IP><ErrCount>0</ErrCount>", 0, Failed},
		{"Namecheap", xml + "<ErrCount>1</ErrCount><errors><Err1>Passwords do not match</Err1>", 0, Refused},
		{"Namecheap", xml + "<ErrCount>1</ErrCount><errors><Err1>Busy</Err1>", 0, Failed},
		{"FreeDNS", "Updated 1 host(s) a.mooo.com to 5.9.10.11 in 0.2 seconds", 0, Accepted},
		{"FreeDNS", "ERROR: Address 5.9.10.11 has not changed.", 0, Accepted},
		{"FreeDNS", "No IP change detected for a.mooo.com with IP 5.9.10.11, skipping update", 0, Accepted},
		{"FreeDNS", "ERROR: Unable to locate this record", 0, Refused},
		{"FreeDNS", "ERROR: Try later", 0, Failed},
		{"dynv6", "addresses unchanged", 0, Accepted},
		{"dynv6", "invalid authentication token", 401, Refused},
		{"dynv6", "Unauthorized", 401, Failed},
		{"deSEC", "badauth", 401, Refused},
		{"DuckDNS", "", 0, Failed},
		{"Hurricane Electric", "interval 5.9.10.11", 0, Failed},
		{"No-IP", "good 5.9.10.11,2620:fe::10", 0, Accepted},
		{"No-IP", "good 5.9.10.99", 0, Failed},
		{"others with dyndns2", "success", 0, Failed},
		{"https://a.example/nic/update?hostname=a,b", "good\nwhat", 0, Failed},
		{"https://chat.example/?text=a", `{"message": "error: {\"ok\": false}"}`, 0, Accepted},
		{"https://chat.example/?text=a", "Congratulations", 0, Accepted},
		{"https://chat.example/?text=a", `{"ok": false, "error": "channel_not_found"}`, 0, Failed},
	} {
		r := response{status: cmp.Or(c.status, 200), body: c.body, ipv4: first4}
		if got := mustTemplate(t, secretWith("url", example(c.service)), "").outcome(r, time.Now()); got.state != c.want {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}

func TestRefresh(t *testing.T) {
	for _, c := range []struct {
		url    string
		target Target
		want   time.Duration
	}{
		{"deSEC", Target{}, usualRefresh},
		{"deSEC", Target{Refresh: time.Hour}, time.Hour},
		{"deSEC", Target{Refresh: Never}, 0},
		{"dy.fi", Target{Refresh: day}, 5 * day},
		{"https://a.example/", Target{}, usualRefresh},
		{"https://a.example/?message={ipv4}", Target{}, 0},
		{"https://a.example/", Target{Post: "Now at {ipv4}"}, 0},
		{"https://a.example/", Target{Post: "ip={ipv4}", Refresh: day}, day},
	} {
		if got, err := newTemplate(secretWith("url", example(c.url)), c.target); err != nil || got.refresh != c.want {
			t.Errorf("%+v: %s, %v", c, got.refresh, err)
		}
	}
}
