package gandi_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/backendtest"
	"github.com/spokedns/spokedns/webhook/backend/gandi"
	"github.com/spokedns/spokedns/webhook/backend/gandi/ganditest"
)

// unlimitedRate is a rate limit that does not delay tests.
const unlimitedRate = 60_000_000

func TestConformance(t *testing.T) {
	t.Parallel()
	backendtest.Run(t, harness("zone.example", "other.example", ganditest.Options{Domains: []string{"zone.example", "other.example"}}))
}

// The zones are subdomains, pages have 20 records, and names without records are 404.
func TestConformanceBelowADomain(t *testing.T) {
	t.Parallel()
	backendtest.Run(t, harness("home.zone.example", "a.b.other.example", ganditest.Options{
		Domains: []string{"zone.example", "other.example"}, PerPage: 20, MaxPerPage: 20, MissingName: true,
	}))
}

func harness(zone, other string, o ganditest.Options) backendtest.Harness {
	return backendtest.Harness{
		Unknown: "unknown.example",
		Small: func(t *testing.T) backendtest.Subject {
			small := o
			small.MaxRecords = 41
			return harness(zone, other, small).Fresh(t)
		},
		Many: func(t *testing.T, zones []string) backend.Backend {
			return openBackend(t, startWithoutQuota(t, ganditest.Options{Domains: zones}), gandi.Config{})
		},
		Fresh: func(t *testing.T) backendtest.Subject {
			// The suite makes thousands of requests in seconds, so the fake has no quota.
			s := startWithoutQuota(t, o)
			return backendtest.Subject{
				Backend: openBackend(t, s, gandi.Config{}),
				Zone:    zone,
				Other:   other,
				Verify:  func(t *testing.T, zone string, want []backend.RRset) { verify(t, s, domainOf(zone), want) },
				Put: func(_ *testing.T, zone string, r backend.RRset) {
					s.Put(domainOf(zone), asOthersWrite(domainOf(zone), r))
				},
				Remove: func(_ *testing.T, zone string, k backend.Key) {
					s.Remove(domainOf(zone), label(domainOf(zone), k.Name), k.Type)
				},
				Reopen: func(t *testing.T) backend.Backend { return openBackend(t, s, gandi.Config{}) },
			}
		},
	}
}

// domainOf returns the last two labels of a zone.
func domainOf(zone string) string {
	labels := strings.Split(zone, ".")
	return strings.Join(labels[len(labels)-2:], ".")
}

func startFake(t *testing.T, o ganditest.Options) *ganditest.Server {
	t.Helper()
	return startWithoutQuota(t, o.WithQuota())
}

// startWithoutQuota returns a fake that only has the limits in the options.
func startWithoutQuota(t *testing.T, o ganditest.Options) *ganditest.Server {
	t.Helper()
	s, err := ganditest.New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// openBackend returns a backend for the fake, by default with all permissions.
func openBackend(t *testing.T, s *ganditest.Server, c gandi.Config) *gandi.Backend {
	t.Helper()
	if c.Endpoint == "" {
		c.Endpoint = s.URL()
	}
	if c.RequestsPerMinute == 0 {
		c.RequestsPerMinute = unlimitedRate
	}
	if c.APIKey == "" && c.PersonalAccessToken == "" && c.PersonalAccessTokenFile == "" && c.APIKeyFile == "" {
		c.PersonalAccessToken = ganditest.Token
	}
	b, err := gandi.New(c, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	return b
}

func label(domain, name string) string {
	if name == domain {
		return "@"
	}
	return strings.TrimSuffix(name, "."+domain)
}

// asOthersWrite returns an RRset as other clients can write it: with relative names, and with TXT values in short strings with escape
// sequences.
func asOthersWrite(domain string, r backend.RRset) ganditest.Record {
	out := ganditest.Record{Name: label(domain, r.Name), Type: r.Type, TTL: int(r.TTL / time.Second)}
	for _, v := range r.Values {
		switch r.Type {
		case "CNAME", "MX", "NS", "PTR", "SRV", "NAPTR":
			fields := strings.Split(v, " ")
			host := fields[len(fields)-1]
			switch {
			case host == ".": // the root stays as it is
			case strings.HasSuffix(host, "."+domain):
				v = strings.TrimSuffix(v, host) + label(domain, host)
			default:
				v += "."
			}
		case "TXT":
			v = inShortEscapedStrings(v)
		}
		out.Values = append(out.Values, v)
	}
	return out
}

// inShortEscapedStrings quotes a TXT value in strings of at most 100 bytes. It escapes all bytes except lower-case letters. Non-ASCII
// bytes also stay as they are if the value fits into one string, where no character can be cut in two.
func inShortEscapedStrings(v string) string {
	if v == "" {
		return `""`
	}
	var b strings.Builder
	for part := range slices.Chunk([]byte(v), 100) {
		b.WriteString(` "`)
		for _, c := range part {
			isLowerCase := 'a' <= c && c <= 'z'
			isUnsplitNonASCII := c >= 0x80 && len(part) == len(v)
			if isLowerCase || isUnsplitNonASCII {
				b.WriteByte(c)
			} else {
				fmt.Fprintf(&b, `\%03d`, c)
			}
		}
		b.WriteString(`"`)
	}
	return strings.TrimPrefix(b.String(), " ")
}

// verify compares the records of the fake, as a name server returns them (RFC 1034 §4.3.2).
func verify(t *testing.T, s *ganditest.Server, domain string, want []backend.RRset) {
	t.Helper()
	zone := map[string]map[string][]string{} // name → type → canonical values
	exists := map[string]bool{}
	for _, r := range s.Records(domain) {
		name := r.Name + "." + domain
		if r.Name == "@" {
			name = domain
		}
		if zone[name] == nil {
			zone[name] = map[string][]string{}
		}
		zone[name][r.Type] = canonical(t, domain, r)
		for n := name; n != domain; { // its ancestors exist, too
			exists[n] = true
			_, n, _ = strings.Cut(n, ".")
		}
	}

	for _, w := range want {
		got := zone[answeringName(w.Name, domain, exists)][w.Type]
		if diff := cmp.Diff(slices.Sorted(slices.Values(w.Values)), got); diff != "" {
			t.Errorf("%s is not answered as wanted (-want +got):\n%.2000s", w.Key, diff)
		}
	}
}

// answeringName returns the name whose records answer a query. For a name that does not exist, that is the wildcard of its closest existing
// ancestor, if there is one. Otherwise it is the queried name itself.
func answeringName(queried, domain string, exists map[string]bool) string {
	ancestor := queried
	for !exists[ancestor] && ancestor != domain && strings.Contains(ancestor, ".") {
		_, ancestor, _ = strings.Cut(ancestor, ".")
		if wildcard := "*." + ancestor; exists[wildcard] {
			return wildcard
		}
	}
	return queried
}

// canonical parses the values of a record independently of the backend.
func canonical(t *testing.T, domain string, r ganditest.Record) []string {
	t.Helper()
	set := backend.RRset{Key: backend.Key{Name: "x.example", Type: r.Type}}
	for _, v := range r.Values {
		rr, err := dns.NewRR("$ORIGIN " + domain + ".\nx 300 IN " + r.Type + " " + v)
		if err != nil {
			t.Fatalf("%s %s is %q: %v", r.Name, r.Type, v, err)
		}
		if r.Type == "TXT" {
			set.Values = append(set.Values, textOnTheWire(t, rr, "x."+domain))
			continue
		}
		_, data, _ := strings.Cut(rr.String(), "\t"+r.Type+"\t")
		set.Values = append(set.Values, data)
	}
	set, err := backend.Canonical(set)
	if err != nil {
		t.Fatal(err)
	}
	return slices.Sorted(slices.Values(set.Values))
}

// textOnTheWire returns the joined strings of the TXT record at name, as a client receives them: without quotes and escape sequences.
func textOnTheWire(t *testing.T, record dns.RR, name string) string {
	t.Helper()
	wire := make([]byte, dns.MaxMsgSize)
	const compress = false
	size, err := dns.PackRR(record, wire, 0, nil, compress)
	if err != nil {
		t.Fatal(err)
	}
	nameLength := len(name) + 2 // with the first length byte and the root
	const fixedFields = 10      // type, class, TTL and length
	data := wire[nameLength+fixedFields : size]
	text := ""
	for len(data) > 0 {
		end := 1 + int(data[0]) // each string begins with its length
		text += string(data[1:end])
		data = data[end:]
	}
	return text
}

// noTTL is the TTL of an RRset that specifies none.
const noTTL = 0

func rr(name, typ string, ttl time.Duration, values ...string) backend.RRset {
	return backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: ttl, Values: values}
}

func list(t *testing.T, b backend.Backend, zone string) []backend.RRset {
	t.Helper()
	sets, err := b.List(t.Context(), zone)
	if err != nil {
		t.Fatal(err)
	}
	return sets
}

func names(sets []backend.RRset) []string {
	all := map[string]bool{}
	for _, s := range sets {
		all[s.Key.String()] = true
	}
	return slices.Sorted(maps.Keys(all))
}
