package backends_test

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/sampletest"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/backendtest"
	"github.com/spokedns/spokedns/webhook/backend/etcd"
)

// etcdLab is one etcd with a CoreDNS in front of it that answers for every zone below lab.test. Each
// test takes zones of its own.
type etcdLab struct {
	etcd    *stack.Etcd
	coredns *stack.CoreDNS
	zones   *atomic.Int32 // how many zones the tests have taken
}

func newEtcdLab(t *testing.T) etcdLab {
	t.Helper()
	s := stack.ForTest(t)
	e, err := s.Etcd(t.Context(), stack.EtcdConfig{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	var zones []string
	for i := range conformanceZones {
		zones = append(zones, fmt.Sprintf("z%d.lab.test", i))
	}
	c, err := s.CoreDNS(t.Context(), stack.CoreDNSConfig{Zones: append(zones, "in-addr.arpa"), Etcd: e})
	if err != nil {
		t.Fatal(err)
	}
	return etcdLab{etcd: e, coredns: c, zones: new(atomic.Int32)}
}

// zone returns the next unused zone. The first is z0.
func (l etcdLab) zone() string { return fmt.Sprintf("z%d.lab.test", l.zones.Add(1)-1) }

func (l etcdLab) open(t *testing.T) *etcd.Backend {
	return openEtcd(t, etcd.Config{Endpoints: []string{l.etcd.Endpoint}})
}

func openEtcd(t *testing.T, cfg etcd.Config) *etcd.Backend {
	t.Helper()
	b, err := etcd.New(cfg, slog.New(slog.NewTextHandler(t.Output(), nil)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = b.Close() })
	return b
}

func TestEtcdConformance(t *testing.T) {
	lab := newEtcdLab(t)
	backendtest.Run(t, backendtest.Harness{
		Fresh: func(t *testing.T) backendtest.Subject {
			return backendtest.Subject{
				Backend: lab.open(t), Zone: lab.zone(), Other: lab.zone(), Verify: lab.verify,
				Reopen: func(t *testing.T) backend.Backend { return lab.open(t) },
			}
		},
		Many:  func(t *testing.T, _ []string) backend.Backend { return lab.open(t) }, // etcd has every zone
		Zones: sampletest.Size(1000),
	})
}

// verify queries CoreDNS, which has two quirks. It returns a CNAME only for an address query, and only if the target has an address or is
// outside the zone. It also returns an SRV weight of 0 as 1.
func (l etcdLab) verify(t *testing.T, zone string, want []backend.RRset) {
	t.Helper()
	for _, set := range want {
		values := set.Values
		switch set.Type {
		case "CNAME":
			l.verifyAlias(t, zone, set)
			continue
		case "SRV":
			values = withWeightsOfAtLeastOne(values)
		}
		got, err := stack.Query(t.Context(), l.coredns.Addr, set.Name, set.Type)
		if err != nil {
			t.Error(err)
		} else if !slices.Equal(got, values) {
			t.Errorf("CoreDNS answers %s with %.300q, want %.300q", set.Key, got, values)
		}
	}
}

// withWeightsOfAtLeastOne returns SRV values ("priority weight port target") as CoreDNS answers them, sorted.
func withWeightsOfAtLeastOne(values []string) []string {
	const weight = 1 // index of the field
	var answered []string
	for _, v := range values {
		fields := strings.Fields(v)
		if fields[weight] == "0" {
			fields[weight] = "1"
		}
		answered = append(answered, strings.Join(fields, " "))
	}
	slices.Sort(answered)
	return answered
}

func (l etcdLab) verifyAlias(t *testing.T, zone string, set backend.RRset) {
	t.Helper()
	var followed []string
	for _, typ := range []string{"A", "AAAA"} {
		for _, rr := range digAll(t, l.coredns.Addr, set.Name, typ) {
			if alias, ok := rr.(*dns.CNAME); ok && alias.Hdr.Name == dns.Fqdn(set.Name) {
				followed = append(followed, strings.TrimSuffix(alias.Target, "."))
			}
		}
	}
	slices.Sort(followed)
	followed = slices.Compact(followed)
	pointsIntoZone := len(set.Values) == 1 && backend.InZone(set.Values[0], zone)
	if pointsIntoZone && len(followed) == 0 {
		// CoreDNS may omit the CNAME only if its target has no address.
		for _, typ := range []string{"A", "AAAA"} {
			if found := digAll(t, l.coredns.Addr, set.Values[0], typ); len(found) > 0 {
				t.Errorf("CoreDNS does not follow %s to %s, which has %v", set.Key, set.Values[0], found)
			}
		}
		return
	}
	if !slices.Equal(followed, set.Values) {
		t.Errorf("CoreDNS follows %s to %q, want %q", set.Key, followed, set.Values)
	}
}

// digAll returns the whole answer section.
func digAll(t *testing.T, addr, name, typ string) []dns.RR {
	t.Helper()
	m := new(dns.Msg).SetQuestion(dns.Fqdn(name), dns.StringToType[typ])
	in, _, err := (&dns.Client{Net: "tcp"}).ExchangeContext(t.Context(), m, addr)
	if err != nil {
		t.Fatal(err)
	}
	return in.Answer
}

// A name must not be answered with the records below it, whether the name itself has addresses, only a TXT record, or no records.
func TestEtcdAnswersExcludeRecordsOfSubdomains(t *testing.T) {
	lab := newEtcdLab(t)
	zone := lab.zone()
	b := lab.open(t)
	existing := []backend.RRset{
		recordSet("foo."+zone, "A", 60, "192.0.2.1"),
		recordSet("1bar.foo."+zone, "A", 60, "192.0.2.2"),
		recordSet("note."+zone, "TXT", 60, "x"),
		recordSet("host.note."+zone, "AAAA", 60, "2001:db8::1"),
		recordSet("leaf.two.one."+zone, "A", 60, "192.0.2.3"),
		recordSet("mail."+zone, "A", 60, "192.0.2.4"),
		recordSet("shop."+zone, "MX", 60, "10 mail."+zone),
		recordSet("_sip.shop."+zone, "SRV", 60, "0 500 5061 mail."+zone, "0 7 5060 mail."+zone),
		recordSet("x."+zone, "TXT", 60, "below the zone"),
	}
	var changes []backend.Change
	for _, set := range existing {
		changes = append(changes, backend.Change{New: &set})
	}
	if err := b.Apply(t.Context(), zone, changes); err != nil {
		t.Fatal(err)
	}

	unanswered := []backend.RRset{
		noRecords("note."+zone, "AAAA"),
		noRecords("two.one."+zone, "A"),
		noRecords("one."+zone, "A"),
		noRecords("shop."+zone, "A"),
		noRecords("shop."+zone, "SRV"),
		noRecords("foo."+zone, "SRV"),
		noRecords("foo."+zone, "TXT"),
		noRecords(zone, "A"),
		noRecords(zone, "TXT"),
		noRecords(zone, "MX"),
	}
	lab.verify(t, zone, append(existing, unanswered...))

	// Deleting all records must leave no keys behind.
	changes = nil
	for _, set := range existing {
		changes = append(changes, backend.Change{Old: &set})
	}
	if err := b.Apply(t.Context(), zone, changes); err != nil {
		t.Fatal(err)
	}
	if left := lab.keys(t, zone); len(left) > 0 {
		t.Errorf("an empty zone still has keys: %v", left)
	}
}

// PTR records must be stored at exact keys, and the longest TXT values must still fit into a response.
func TestEtcdAnswersReverseNamesAndLongTexts(t *testing.T) {
	lab := newEtcdLab(t)
	reverse := "2.0.192.in-addr.arpa"
	zone := lab.zone()
	b := lab.open(t)
	host := recordSet("1."+reverse, "PTR", 60, "www.example.net")
	other := recordSet("1."+reverse, "PTR", 60, "ftp.example.net")
	owner := recordSet("ptr-1."+reverse, "TXT", 60, "heritage=external-dns")
	long := recordSet("long."+zone, "TXT", 60, strings.Repeat(`back\slash `, 5_400)) // 59,400 bytes
	for _, c := range []struct {
		zone string
		backend.Change
	}{
		{reverse, backend.Change{New: &host}},
		{reverse, backend.Change{New: &owner}},
		{reverse, backend.Change{Old: &host, New: &other}},
		{zone, backend.Change{New: &long}},
	} {
		if err := b.Apply(t.Context(), c.zone, []backend.Change{c.Change}); err != nil {
			t.Fatal(err)
		}
	}
	requireZone(t, b, reverse, other, owner)
	requireZone(t, b, zone, long)
	lab.verify(t, reverse, []backend.RRset{other, owner})
	lab.verify(t, zone, []backend.RRset{long})

	if err := b.Apply(t.Context(), reverse, []backend.Change{{Old: &other}}); err != nil {
		t.Fatal(err)
	}
	lab.verify(t, reverse, []backend.RRset{noRecords("1."+reverse, "PTR"), owner})

	// Upstream's provider puts a PTR record where CoreDNS does not find it. Requesting it again unchanged moves it to the right key.
	lab.put(t, lab.dir(reverse)+"/7/0badcafe", `{"host":"old.example.net","ttl":60,"targetstrip":1}`)
	lost := recordSet("7."+reverse, "PTR", 60, "old.example.net")
	requireZone(t, b, reverse, owner, lost)
	if err := b.Apply(t.Context(), reverse, []backend.Change{{Old: &lost, New: &lost}}); err != nil {
		t.Fatal(err)
	}
	requireZone(t, b, reverse, owner, lost)
	lab.verify(t, reverse, []backend.RRset{lost})
}
