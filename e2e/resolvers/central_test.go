package resolvers_test

import (
	"log/slog"
	"net/netip"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/etcd"
)

// centralDNS is an etcd and its CoreDNS. A test of the charts shows that the chart central-dns has the same Corefile.
type centralDNS struct {
	*network
	backend   *etcd.Backend
	published map[string][]backend.RRset
}

const staticZone = `$TTL 60
@       SOA   ns.dns.example.org. hostmaster 1 3600 600 86400 60
@       NS    ns.dns.example.org.
cloud   CNAME lb.example.net.
several A     10.3.0.1
several A     10.3.0.2
`

func newCentralDNS(n *network, upstreams ...string) *centralDNS {
	n.Helper()
	store, err := n.Etcd(n.Context(), stack.EtcdConfig{NoSync: true})
	n.must(err)
	client, err := store.Client()
	n.must(err)
	n.Cleanup(func() { _ = client.Close() })
	landscape := central.Landscape{
		Path: "/skydns", Zones: []string{"example.org", "example.com"}, NameServers: []netip.Addr{netip.MustParseAddr(nameServer)},
	}
	_, err = central.Seed(n.Context(), client, landscape)
	n.must(err)
	corefile, err := central.Corefile(landscape, central.Server{
		Port: 1053, Wildcards: true, ResolvConf: "/etc/resolv.conf", Upstreams: upstreams,
		Etcd:      central.Etcd{Endpoints: []string{store.Endpoint}},
		ZoneFiles: []central.ZoneFile{{Zone: "static.example.org", File: n.file(staticZone)}},
	})
	n.must(err)
	_, err = n.RunCoreDNS(n.Context(), "", "coredns", corefile, responds(nameServer, "example.org"))
	n.must(err)
	config := etcd.Config{Endpoints: []string{store.Endpoint}, Prefix: landscape.Path, WildcardLabel: central.WildcardLabel}
	b, err := etcd.New(config, slog.New(slog.DiscardHandler))
	n.must(err)
	n.Cleanup(func() { _ = b.Close() })
	return &centralDNS{network: n, backend: b, published: map[string][]backend.RRset{}}
}

func (c *centralDNS) publish(targets names) {
	c.Helper()
	for name, values := range targets {
		host := qualified(name)
		var changes []backend.Change
		for _, set := range c.published[host] {
			changes = append(changes, backend.Change{Old: &set})
		}
		c.published[host] = c.rrsets(host, values)
		for _, set := range c.published[host] {
			changes = append(changes, backend.Change{New: &set})
		}
		c.must(c.backend.Apply(c.Context(), "example"+path.Ext(host), changes))
	}
}

func (c *centralDNS) rrsets(host, values string) (sets []backend.RRset) {
	c.Helper()
	byType := map[string][]string{}
	for value := range strings.FieldsSeq(values) {
		typ := endpoint.SuitableType(value)
		byType[typ] = append(byType[typ], value)
	}
	for typ, values := range byType {
		set, err := backend.Canonical(backend.RRset{Key: backend.Key{Name: host, Type: typ}, TTL: time.Minute, Values: values})
		c.must(err)
		sets = append(sets, set)
	}
	return sets
}

func TestCentralDNS(t *testing.T) {
	c := newCentralDNS(newNetwork(t))
	c.expect(names{"cloud.static": "198.51.100.7"})
	c.expectRotation("several.static", 2)
	c.checkAllKinds(c)
}

// The Corefile rewrites the names or types of these queries, which a resolver must not notice.
func TestCentralDNSHasNoDataForRewrittenQueries(t *testing.T) {
	c := newCentralDNS(newNetwork(t))
	c.publish(names{"v4": "10.1.0.1", "here": "there.example.com", "there.example.com.": "here.example.org"})
	for resolver, addr := range c.resolvers {
		for typ, name := range map[uint16]string{dns.TypeTXT: "example.org", dns.TypeMX: "example.org", dns.TypeDS: "v4.example.org"} {
			if response := c.query("udp", addr+":53", name, typ); response.Rcode != dns.RcodeSuccess || len(response.Answer) > 0 {
				t.Errorf("%s must respond with NODATA:\n%v", resolver, response)
			}
		}
	}
	c.query("udp", nameServer+":53", "here.example.org", dns.TypeDS) // the cycle must end for this type, too
	c.awaitSilence()
	c.expect(names{"v4": "10.1.0.1"})
}

func TestCentralDNSWithUpstreams(t *testing.T) {
	n := newNetwork(t)
	c := newCentralDNS(n, append(n.failingServers("example.net"), podResolver)...)
	targets, want := kindsOfNames()
	c.publish(targets)
	c.expect(want)
}
