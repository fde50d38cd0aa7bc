package central_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/e2e/stack"
)

// zoneSize is the size of a record in each cluster's zone. All other keys together are smaller.
const zoneSize = 50_000

func TestNoQueryReadsTheZonesOfSeveralClusters(t *testing.T) {
	t.Parallel()
	c := newStore(t)
	c.landscape.Zones = []string{base, "10.in-addr.arpa"}
	c.landscape.SharedZones = []string{"all." + base}
	c.landscape.Clusters = []central.Cluster{
		{Name: "a", Zones: []string{"a.west.eu." + base, "1.0.10.in-addr.arpa"}},
		{Name: "b", Zones: []string{"b.west.eu." + base, "2.0.10.in-addr.arpa"}},
		{Name: "c", Zones: []string{"c.us." + base}},
	}
	c.apply()
	c.server.ACMEDomain = "eu." + base
	c.uncached = true
	c.startCoreDNS()

	zones := []string{"joined." + base, "all." + base}
	for _, cluster := range c.landscape.Clusters {
		zones = append(zones, cluster.Zones...)
	}
	for _, zone := range zones {
		c.publishAsRoot(zone, rrset("large."+zone, "TXT", strings.Repeat("x", zoneSize)))
	}

	var names []string
	for _, name := range []string{base, "eu." + base, "west.eu." + base, "us." + base, "10.in-addr.arpa", "0.10.in-addr.arpa"} {
		names = append(names, spellingsAndChildren(name)...)
	}
	names = append(names, zones...)
	for i, target := range []string{base, "eu." + base, "any." + base, "large.any." + base, "0.10.in-addr.arpa"} {
		for zone, dir := range map[string]string{"c.us." + base: "us/c", "all." + base: "all"} {
			alias, key := fmt.Sprintf("alias%d.%s", i, zone), fmt.Sprintf("/skydns/example/lab/%s/alias%d", dir, i)
			c.put(key+"/1", fmt.Sprintf(`{"host":%q,"group":"alias"}`, target))
			c.put(key+"/_wildcard/1", fmt.Sprintf(`{"host":%q,"group":"wildcard"}`, target))
			names = append(names, alias, "x."+alias)
		}
	}

	types := []uint16{ // CoreDNS treats all other types like HTTPS
		dns.TypeA, dns.TypeAAAA, dns.TypeTXT, dns.TypeCNAME, dns.TypePTR, dns.TypeMX, dns.TypeSRV, dns.TypeSOA, dns.TypeNS,
		dns.TypeDS, dns.TypeANY, dns.TypeAXFR, dns.TypeIXFR, dns.TypeCAA, dns.TypeHTTPS,
	}
	sent := c.sentBytes()
	if c.query("large.joined."+base, "TXT"); sent() < zoneSize {
		t.Fatal("etcd's metric does not count what CoreDNS reads")
	}
	for _, name := range names {
		for _, class := range []uint16{dns.ClassINET, dns.ClassCHAOS, dns.ClassANY} {
			c.expectSmallReads(sent, name, class, types)
		}
	}
}

// spellingsAndChildren returns other names with the name's key in etcd, and the names below it that CoreDNS treats specially.
func spellingsAndChildren(name string) []string {
	labels := strings.SplitN(name+".", ".", 3)
	names := []string{name, strings.ToUpper(name), "/" + name, strings.TrimSuffix(labels[1]+"/"+labels[0]+"."+labels[2], ".")}
	for prefix := range strings.FieldsSeq(`* any ANY large.* large.any *.* / /.// \.\./ x\.any dns ns.dns apex.dns _wildcard
		_acme-challenge _acme-challenge.west _copy records._copy missing $ $.dns $.apex.dns`) {
		names = append(names, prefix+"."+name)
	}
	return names
}

// expectSmallReads checks that no query for the name reads two zones. It measures many queries together, because that is faster.
func (c *centralDNS) expectSmallReads(sent func() int, name string, class uint16, types []uint16) {
	c.Helper()
	for _, typ := range types {
		query := &dns.Msg{Question: []dns.Question{{Name: dns.Fqdn(name), Qtype: typ, Qclass: class}}}
		in, _, err := (&dns.Client{Timeout: waitTimeout}).ExchangeContext(c.Context(), query, c.addr)
		c.must(err)
		if !slices.Equal(in.Question, query.Question) {
			c.Errorf("the response to %v has the question %v", query.Question, in.Question)
		}
	}
	switch read := sent(); {
	case read < 2*zoneSize:
	case len(types) == 1:
		c.Errorf("%s %s %s reads %d bytes", name, dns.Class(class), dns.Type(types[0]), read)
	default:
		for typ := range slices.Chunk(types, 1) {
			c.expectSmallReads(sent, name, class, typ)
		}
	}
}

// sentBytes returns a function that reports how many bytes etcd has sent to its clients since the last call.
func (c *centralDNS) sentBytes() func() int {
	pair, err := tls.LoadX509KeyPair(c.etcd.CertFile, c.etcd.KeyFile)
	c.must(err)
	ca, err := os.ReadFile(c.etcd.CAFile)
	c.must(err)
	config := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{pair}}
	config.RootCAs.AppendCertsFromPEM(ca)
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableCompression: true}}
	c.Cleanup(client.CloseIdleConnections)

	metric := regexp.MustCompile(`\netcd_network_client_grpc_sent_bytes_total (\S+)`)
	var total float64
	sent := func() int {
		page, err := stack.Get(c.Context(), client, c.etcd.Endpoint+"/metrics")
		c.must(err)
		before := total
		total, err = strconv.ParseFloat(metric.FindStringSubmatch(page)[1], 64)
		c.must(err)
		return int(total - before)
	}
	sent()
	return sent
}
