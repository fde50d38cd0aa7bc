package clouddns_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	mdns "github.com/miekg/dns"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/backendtest"
	"github.com/spokedns/spokedns/webhook/backend/clouddns"
	"github.com/spokedns/spokedns/webhook/backend/clouddns/clouddnstest"
)

const (
	project = "platform"
	zone    = "zone.example"
)

// startFake returns a fake with a zone, and the settings of a backend with a key file for it.
func startFake(t *testing.T) (*clouddnstest.Server, clouddns.Config) {
	t.Helper()
	s, err := clouddnstest.New()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	s.AddZone(clouddnstest.Zone{Project: project, Name: "main", DNSName: zone})
	return s, clouddns.Config{Projects: []string{project}, Endpoint: s.URL(), CredentialsFile: file(t, s.KeyFile(project))}
}

// file writes a file into a temporary directory.
func file(t *testing.T, content []byte) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "credentials.json")
	if err := os.WriteFile(name, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func openBackend(t *testing.T, c clouddns.Config) *clouddns.Backend {
	t.Helper()
	b, err := clouddns.New(c, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	return b
}

func TestConformance(t *testing.T) {
	t.Parallel()
	backendtest.Run(t, harness(func(*clouddnstest.Limits) {}))
}

// Here, error messages also name record sets by their index in the change, as Cloud DNS did in the past.
func TestConformanceWithTinyPages(t *testing.T) {
	t.Parallel()
	backendtest.Run(t, harness(func(l *clouddnstest.Limits) {
		l.Page = 7
		l.ZonesPage = 1
		l.IndexedMessage = true
	}))
}

func harness(limit func(*clouddnstest.Limits)) backendtest.Harness {
	return backendtest.Harness{
		Unknown: "unknown.example",
		Small: func(t *testing.T) backendtest.Subject {
			return harness(func(l *clouddnstest.Limits) { limit(l); l.SetsPerZone = 41 }).Fresh(t)
		},
		Many: func(t *testing.T, zones []string) backend.Backend {
			s, c := startFake(t)
			for _, name := range zones {
				s.AddZone(clouddnstest.Zone{Project: project, Name: strings.ReplaceAll(name, ".", "-"), DNSName: name})
			}
			return openBackend(t, c)
		},
		Fresh: func(t *testing.T) backendtest.Subject {
			s, c := startFake(t)
			s.AddZone(clouddnstest.Zone{Project: project, Name: "other", DNSName: "other.example", Visibility: "private"})
			s.Limit(limit)
			managed := map[string]string{zone: "main", "other.example": "other"}
			return backendtest.Subject{
				Backend: openBackend(t, c), Zone: zone, Other: "other.example",
				Put:    func(_ *testing.T, zone string, r backend.RRset) { s.Put(project, managed[zone], record(r)) },
				Remove: func(_ *testing.T, zone string, k backend.Key) { s.Remove(project, managed[zone], k.Name+".", k.Type) },
				Reopen: func(t *testing.T) backend.Backend { return openBackend(t, c) },
				Verify: func(t *testing.T, zone string, want []backend.RRset) {
					verify(t, s.Records(project, managed[zone]), want)
				},
			}
		},
	}
}

// record returns an RRset as other clients write it. TXT values have only the necessary escape sequences.
func record(r backend.RRset) clouddnstest.Record {
	out := clouddnstest.Record{Name: r.Name + ".", Type: r.Type, TTL: int64(r.TTL / time.Second)}
	for _, v := range r.Values {
		switch r.Type {
		case "TXT":
			v = quoteText(v)
		case "CNAME", "MX", "NAPTR", "NS", "PTR", "SRV":
			v = strings.TrimSuffix(v, ".") + "."
		}
		out.Rrdatas = append(out.Rrdatas, v)
	}
	return out
}

// quoteText returns a TXT value in quotes, with only the necessary escape sequences.
func quoteText(v string) string {
	if v == "" {
		return `""`
	}
	const maxStringLength = 255
	var parts []string
	for v != "" {
		n := min(len(v), maxStringLength)
		var b strings.Builder
		for _, c := range []byte(v[:n]) {
			switch {
			case c == '"' || c == '\\':
				b.WriteString(`\` + string(c))
			case c < ' ' || c == 0x7f: // control characters
				fmt.Fprintf(&b, `\%03d`, c)
			default:
				b.WriteByte(c)
			}
		}
		parts = append(parts, `"`+b.String()+`"`)
		v = v[n:]
	}
	return strings.Join(parts, " ")
}

// verify compares the records of the fake, as DNS returns them. Wildcards are not resolved.
func verify(t *testing.T, held []clouddnstest.Record, want []backend.RRset) {
	t.Helper()
	for _, w := range want {
		i := slices.IndexFunc(held, func(r clouddnstest.Record) bool { return r.Name == w.Name+"." && r.Type == w.Type })
		if i < 0 {
			isGone := len(w.Values) == 0
			isWildcardAnswer := w.TTL == 0 // the suite gives no TTL to answers that follow from a wildcard
			if !isGone && !isWildcardAnswer {
				t.Errorf("the service does not hold %s", w.Key)
			}
			continue
		}
		hasWrongValues := !slices.Equal(wire(t, held[i]), wire(t, record(w)))
		hasWrongTTL := len(w.Values) > 0 && held[i].TTL != int64(w.TTL.Seconds())
		if hasWrongValues || hasWrongTTL {
			t.Errorf("the service holds %s %d %.300q, want %s %.300q", w.Key, held[i].TTL, held[i].Rrdatas, w.TTL, w.Values)
		}
	}
}

// wire returns the sorted values of records as in DNS messages, with the joined strings of each TXT value.
func wire(t *testing.T, r clouddnstest.Record) []string {
	t.Helper()
	var out []string
	for _, v := range r.Rrdatas {
		rr, err := mdns.NewRR(fmt.Sprintf("x. 1 IN %s %s", r.Type, v))
		if err != nil {
			t.Fatal(err)
		}
		packed := make([]byte, mdns.MaxMsgSize)
		const compress = false
		n, err := mdns.PackRR(rr, packed, 0, nil, compress)
		if err != nil {
			t.Fatal(err)
		}
		const headerLength = 3 + 10 // the name x., type, class, TTL and length
		data := string(packed[headerLength:n])
		if r.Type == "TXT" {
			data = joinCharacterStrings(data)
		}
		out = append(out, data)
	}
	slices.Sort(out)
	return out
}

// joinCharacterStrings joins the strings of a TXT record in wire format, each of which begins with a byte for its length.
func joinCharacterStrings(data string) string {
	var text strings.Builder
	for data != "" {
		length := int(data[0])
		text.WriteString(data[1 : 1+length])
		data = data[1+length:]
	}
	return text.String()
}

// set returns an RRset of the zone.
func set(label, typ string, values ...string) backend.RRset {
	name := zone
	if label != "@" {
		name = label + "." + zone
	}
	slices.Sort(values)
	return backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: 5 * time.Minute, Values: values}
}

func create(sets ...backend.RRset) []backend.Change {
	var changes []backend.Change
	for _, s := range sets {
		changes = append(changes, backend.Change{New: &s})
	}
	return changes
}

// createHosts returns changes that create n names, each with an address and an ownership record.
func createHosts(n int, value string) []backend.Change {
	var changes []backend.Change
	for i := range n {
		label := fmt.Sprintf("host%05d", i)
		a := set(label, "A", value)
		txt := set("a-"+label, "TXT",
			`"heritage=external-dns,external-dns/owner=hub,external-dns/resource=ingress/shop/`+label+`"`)
		changes = append(changes, backend.Change{New: &a, Unit: a.Name}, backend.Change{New: &txt, Unit: a.Name})
	}
	return changes
}

// put stores the new records of the changes directly in the fake, as another client would.
func put(s *clouddnstest.Server, changes []backend.Change) {
	for _, c := range changes {
		raw := record(*c.New)
		s.Put(project, "main", raw)
	}
}

func mustList(t *testing.T, b backend.Backend) []backend.RRset {
	t.Helper()
	sets, err := b.List(t.Context(), zone)
	if err != nil {
		t.Fatal(err)
	}
	return sets
}

// find returns an RRset of the zone, or nil.
func find(s *clouddnstest.Server, label, typ string) *clouddnstest.Record {
	for _, r := range s.Records(project, "main") {
		if r.Name == label+"."+zone+"." && r.Type == typ {
			return &r
		}
	}
	return nil
}
