package backends_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	clientv3 "go.etcd.io/etcd/client/v3"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/pkg/apis/externaldns"
	"sigs.k8s.io/external-dns/plan"
	"sigs.k8s.io/external-dns/provider"
	"sigs.k8s.io/external-dns/provider/coredns"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
)

// external-dns's coredns provider writes keys with random IDs and without a group. It quotes TXT values, and stores a TXT value and a host
// of the same name in one key. The backend reads all of these, and converts them when the records are changed or requested again.
func TestEtcdAdoptsUpstreamsRecords(t *testing.T) {
	lab := newEtcdLab(t)
	zone := lab.zone()
	b := lab.open(t)
	upstream := upstreamProvider(t, lab, zone)
	www, text, alias, shared := "www."+zone, "a-www."+zone, "alias."+zone, "shared."+zone
	const owner = "heritage=external-dns,external-dns/owner=old"
	publish(t, upstream, &plan.Changes{Create: []*endpoint.Endpoint{
		endpoint.NewEndpointWithTTL(www, "A", 120, "192.0.2.1", "192.0.2.2"),
		endpoint.NewEndpoint(text, "TXT", `"`+owner+`"`),
		endpoint.NewEndpointWithTTL(alias, "CNAME", 60, "lb.example.net"),
		endpoint.NewEndpointWithTTL(shared, "A", 60, "192.0.2.3"),
		endpoint.NewEndpoint(shared, "TXT", `"`+owner+`"`),
		endpoint.NewEndpointWithTTL("below.www."+zone, "A", 60, "192.0.2.4"),
	}})
	wwwA := recordSet(www, "A", 120, "192.0.2.1", "192.0.2.2")
	textTXT := recordSet(text, "TXT", 300, owner)
	aliasCNAME := recordSet(alias, "CNAME", 60, "lb.example.net")
	sharedA := recordSet(shared, "A", 60, "192.0.2.3")
	sharedTXT := recordSet(shared, "TXT", 0, owner) // listed without a TTL while it shares its key with the address
	below := recordSet("below.www."+zone, "A", 60, "192.0.2.4")
	requireZone(t, b, zone, wwwA, textTXT, aliasCNAME, sharedA, sharedTXT, below)

	// Change one of two values and one RRset of a shared key, delete one RRset, and request the rest unchanged.
	wwwNew := recordSet(www, "A", 120, "192.0.2.2", "192.0.2.9")
	sharedNew := recordSet(shared, "A", 60, "192.0.2.5")
	err := b.Apply(t.Context(), zone, []backend.Change{
		{Old: &wwwA, New: &wwwNew, Unit: www},
		{Old: &textTXT, New: &textTXT, Unit: www},
		{Old: &sharedA, New: &sharedNew},
		{Old: &aliasCNAME},
		{Old: &below, New: &below},
	})
	if err != nil {
		t.Fatal(err)
	}
	sharedTXT.TTL = time.Minute // it has a key of its own now, and is answered
	want := []backend.RRset{wwwNew, textTXT, sharedNew, sharedTXT, below}
	requireZone(t, b, zone, want...)
	lab.verify(t, zone, append(want, noRecords(alias, "CNAME")))
	for key, value := range lab.keys(t, zone) {
		hasOurFormat := strings.Contains(key, "/$") && strings.Contains(value, `"group":`)
		if !hasOurFormat {
			t.Errorf("a key in upstream's format still exists: %s = %s", key, value)
		}
	}

	// Migrating back must work: upstream's provider finds the same names and values.
	expectUpstreamFinds(t, upstream, want)
}

func expectUpstreamFinds(t *testing.T, upstream provider.Provider, want []backend.RRset) {
	t.Helper()
	records, err := upstream.Records(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]bool{}
	for _, ep := range records {
		for _, target := range ep.Targets {
			found[ep.DNSName+" "+target] = true
		}
	}
	for _, set := range want {
		for _, v := range set.Values {
			if !found[set.Name+" "+v] {
				t.Errorf("upstream's provider does not find %s %s", set.Key, v)
			}
		}
	}
}

// CoreDNS ignores a CNAME that shares its key with a TXT value, and a leased record expires. The backend lists both without a TTL, so that
// external-dns requests them again. They are then rewritten and resolve permanently.
func TestEtcdRewritesHiddenAndLeasedRecords(t *testing.T) {
	lab := newEtcdLab(t)
	zone := lab.zone()
	client := lab.client(t)
	lease, err := client.Grant(t.Context(), 3600)
	if err != nil {
		t.Fatal(err)
	}
	lab.put(t, lab.dir(zone)+"/alias/0badcafe", `{"host":"lb.example.net","text":"\"owner\"","ttl":60,"targetstrip":1}`)
	if _, err := client.Put(
		t.Context(), lab.dir(zone)+"/leased/0badcafe", `{"host":"192.0.2.1","ttl":7200,"targetstrip":1}`, clientv3.WithLease(lease.ID),
	); err != nil {
		t.Fatal(err)
	}

	b := lab.open(t)
	alias := recordSet("alias."+zone, "CNAME", 0, "lb.example.net")
	text := recordSet("alias."+zone, "TXT", 60, "owner")
	leased := recordSet("leased."+zone, "A", 0, "192.0.2.1")
	requireZone(t, b, zone, alias, text, leased)
	if found := digAll(t, lab.coredns.Addr, alias.Name, "A"); len(found) > 0 {
		t.Errorf("CoreDNS answers the alias before it is rewritten: %v", found)
	}

	aliasNew := recordSet(alias.Name, "CNAME", 60, alias.Values...)
	leasedNew := recordSet(leased.Name, "A", 7200, leased.Values...)
	if err := b.Apply(t.Context(), zone, []backend.Change{{Old: &alias, New: &aliasNew}, {Old: &leased, New: &leasedNew}}); err != nil {
		t.Fatal(err)
	}
	if _, err := client.Revoke(t.Context(), lease.ID); err != nil {
		t.Fatal(err)
	}
	requireZone(t, b, zone, aliasNew, text, leasedNew)
	lab.verify(t, zone, []backend.RRset{aliasNew, leasedNew})
}

// Malformed keys are reported, and do not block other records.
func TestEtcdLeavesMalformedKeysAlone(t *testing.T) {
	lab := newEtcdLab(t)
	zone := lab.zone()
	b := lab.open(t)
	bad := map[string]string{
		lab.dir(zone) + "/broken/x":   `{"host":`,
		lab.dir(zone) + "/port/x":     `{"host":"192.0.2.1","port":"443"}`,
		lab.dir(zone) + "/Upper/x":    `{"host":"192.0.2.1"}`,
		lab.dir(zone) + "/host/x":     `{"host":"no name at all"}`,
		lab.dir(zone) + "/empty//x":   `{"host":"192.0.2.1"}`,
		lab.dir(zone) + "/list/$a-x":  `[]`,
		lab.dir(zone) + "/strip/x":    `{"host":"192.0.2.1","targetstrip":99}`,
		lab.dir(zone) + "/text/$txt-": "\xff\xfe",
	}
	for key, value := range bad {
		lab.put(t, key, value)
	}
	lab.put(t, lab.dir(zone)+"/fine", `{"host":"192.0.2.7","ttl":60}`)
	fine := recordSet("fine."+zone, "A", 60, "192.0.2.7")
	requireZone(t, b, zone, fine)

	ours := recordSet("ours."+zone, "A", 60, "192.0.2.8")
	beside := recordSet("port."+zone, "A", 60, "192.0.2.9")
	if err := b.Apply(t.Context(), zone, []backend.Change{{New: &ours}, {New: &beside}}); err != nil {
		t.Fatal(err)
	}
	requireZone(t, b, zone, fine, ours, beside)
	lab.verify(t, zone, []backend.RRset{fine, ours})

	reported := strings.Join(b.Malformed(zone), "\n")
	keys := lab.keys(t, zone)
	for key, value := range bad {
		if keys[key] != value {
			t.Errorf("%s is now %q, it was %q", key, keys[key], value)
		}
		if !strings.Contains(reported, key) {
			t.Errorf("%s is not reported in:\n%s", key, reported)
		}
	}

	// A repaired key is listed.
	lab.put(t, lab.dir(zone)+"/broken/x", `{"host":"192.0.2.6"}`)
	requireZone(t, b, zone, fine, ours, beside, recordSet("x.broken."+zone, "A", 300, "192.0.2.6"))
}

// The keys follow the examples in CoreDNS's documentation. A key has the labels of its name in reverse order, and targetstrip is the
// number of its last segments that are not part of the name.
func TestEtcdReadsKeysMadeByHand(t *testing.T) {
	lab := newEtcdLab(t)
	zone := lab.zone()
	for key, value := range map[string]string{
		"/x1":           `{"host":"192.0.2.1","ttl":60}`,
		"/x2":           `{"host":"2001:db8::1","ttl":60}`,
		"/alias":        `{"host":"lb.example.net."}`,
		"/mail/m1":      `{"host":"mx1.` + zone + `","mail":true,"priority":5}`,
		"/_sip/s1":      `{"host":"sip.example.net","port":5060}`,
		"/note":         `{"text":"made by hand"}`,
		"/dns/apex/a1":  `{"host":"192.0.2.9"}`,
		"/dns/ns/ns1":   `{"host":"192.0.2.53"}`,
		"/grouped/a/g1": `{"host":"192.0.2.11","group":"blue","targetstrip":2}`,
	} {
		lab.put(t, lab.dir(zone)+key, value)
	}

	b := lab.open(t)
	byHand := recordSet("note."+zone, "TXT", 300, "made by hand")
	requireZone(t, b, zone,
		recordSet("x1."+zone, "A", 60, "192.0.2.1"),
		recordSet("x2."+zone, "AAAA", 60, "2001:db8::1"),
		recordSet("alias."+zone, "CNAME", 300, "lb.example.net"),
		recordSet("m1.mail."+zone, "MX", 300, "5 mx1."+zone),
		recordSet("s1._sip."+zone, "SRV", 300, "10 100 5060 sip.example.net"),
		byHand,
		recordSet(zone, "A", 300, "192.0.2.9"),
		recordSet("ns1.ns.dns."+zone, "A", 300, "192.0.2.53"),
		recordSet("grouped."+zone, "A", 300, "192.0.2.11"),
	)

	apex := recordSet(zone, "A", 300, "192.0.2.9")
	changed := recordSet(zone, "A", 60, "192.0.2.10")
	if err := b.Apply(t.Context(), zone, []backend.Change{{Old: &apex, New: &changed}, {Old: &byHand}}); err != nil {
		t.Fatal(err)
	}
	lab.verify(t, zone, []backend.RRset{changed, noRecords("note."+zone, "TXT")})
}

func upstreamProvider(t *testing.T, lab etcdLab, zone string) provider.Provider {
	t.Helper()
	t.Setenv("ETCD_URLS", lab.etcd.Endpoint)
	p, err := coredns.New(t.Context(), &externaldns.Config{CoreDNSPrefix: "/skydns/"}, endpoint.NewDomainFilter([]string{zone}))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func publish(t *testing.T, p provider.Provider, c *plan.Changes) {
	t.Helper()
	if err := p.ApplyChanges(t.Context(), c); err != nil {
		t.Fatal(err)
	}
}

func recordSet(name, typ string, ttl int, values ...string) backend.RRset {
	return backend.RRset{Key: backend.Key{Name: name, Type: typ}, TTL: time.Duration(ttl) * time.Second, Values: values}
}

// noRecords is the expectation that a name has no records of this type.
func noRecords(name, typ string) backend.RRset {
	return backend.RRset{Key: backend.Key{Name: name, Type: typ}}
}

func requireZone(t *testing.T, b backend.Backend, zone string, want ...backend.RRset) {
	t.Helper()
	got, err := b.List(t.Context(), zone)
	if err != nil {
		t.Fatal(err)
	}
	byKey := func(a, b backend.RRset) int { return strings.Compare(a.Key.String(), b.Key.String()) }
	if diff := cmp.Diff(slices.SortedFunc(slices.Values(want), byKey), slices.SortedFunc(slices.Values(got), byKey)); diff != "" {
		t.Fatalf("unexpected records in the zone (-want +got):\n%s", diff)
	}
}

// dir is the key of a zone of the lab.
func (l etcdLab) dir(zone string) string {
	labels := strings.Split(zone, ".")
	slices.Reverse(labels)
	return "/skydns/" + strings.Join(labels, "/")
}

func (l etcdLab) client(t *testing.T) *clientv3.Client {
	t.Helper()
	c, err := l.etcd.Client()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func (l etcdLab) put(t *testing.T, key, value string) {
	t.Helper()
	if _, err := l.client(t).Put(t.Context(), key, value); err != nil {
		t.Fatal(err)
	}
}

func (l etcdLab) keys(t *testing.T, zone string) map[string]string {
	t.Helper()
	resp, err := l.client(t).Get(t.Context(), l.dir(zone)+"/", clientv3.WithPrefix())
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]string{}
	for _, kv := range resp.Kvs {
		out[string(kv.Key)] = string(kv.Value)
	}
	return out
}

func eventually(t *testing.T, check func(context.Context) error) {
	t.Helper()
	if err := stack.Eventually(t.Context(), stack.Patience, check); err != nil {
		t.Fatal(err)
	}
}
