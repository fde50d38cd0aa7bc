package central_test

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/spokedns/spokedns/e2e/stack"
)

// row is a query and the answer of the CoreDNS plugin k8s_gateway for the same objects. If our answer differs, ours and why are set.
type row struct{ what, query, plugin, ours, why string }

// rows uses names relative to the cluster's zone. "@" is the apex, and {} in an answer is the zone's name.
func rows() []row {
	return []row{
		{"Ingress, IPv4", "web A", "web.{} A 192.0.2.10", "", ""},
		{"Ingress, IPv6", "web AAAA", "web.{} AAAA 2001:db8::10", "", ""},
		{"second host of an Ingress", "second A", "second.{} A 192.0.2.11", "", ""},
		{"name in upper case", "WEB A", "web.{} A 192.0.2.10", "", ""},
		{"IPv6 where there is IPv4 only", "v4 AAAA", "NODATA", "", ""},
		{"IPv4 where there is IPv6 only", "v6 A", "NODATA", "", ""},
		{"HTTPS where there is an address", "v4 HTTPS", "NODATA", "", ""},
		{"CNAME where there is an address", "v4 CNAME", "NODATA", "", ""},
		{
			"TXT where there is an address", "v4 TXT", "NXDOMAIN", "NODATA", "the name exists; NXDOMAIN would deny its address, too (RFC 2308 §2.1)",
		},
		{"unknown name", "nobody A", "NXDOMAIN", "", ""},
		{"unknown name, IPv6", "nobody AAAA", "NXDOMAIN", "", ""},
		{"unknown name, HTTPS", "nobody HTTPS", "NODATA", "NXDOMAIN", "the name does not exist for any type (RFC 2308 §2.1)"},
		{"filtered Ingress class", "private A", "NXDOMAIN", "", ""},
		{
			"Ingress without class", "classless A", "no answer", "NXDOMAIN",
			"with a class filter the plugin panics; external-dns ignores the Ingress",
		},
		{"object with the ignore label", "ignored A", "NXDOMAIN", "", ""},
		{
			"Ingress at a cloud's host name", "cloud A", "cloud.{} A 198.51.100.7",
			"cloud.{} CNAME lb-1.cloud.example.net | lb-1.cloud.example.net A 198.51.100.7", "CoreDNS looks up the alias; the address is the same",
		},

		{"Service by name and namespace", "db.shop A", "db.shop.{} A 192.0.2.30", "", ""},
		{"Service by name and namespace, IPv6", "db.shop AAAA", "db.shop.{} AAAA 2001:db8::30", "", ""},
		{"Service with external IPs", "external.shop A", "external.shop.{} A 192.0.2.31", "", ""},
		{"Service by host name annotation", "queue A", "queue.{} A 192.0.2.33", "", ""},
		{"Service by wildcard annotation", "x.queue A", "x.queue.{} A 192.0.2.33", "", ""},
		{"Service with a host name annotation, by name and namespace", "named.shop A", "NXDOMAIN", "", ""},
		{"Service by coredns.io/hostname", "old A", "old.{} A 192.0.2.34", "", ""},
		{"Service resolved to its endpoints", "echo.shop A", "echo.shop.{} A 10.0.0.5", "", ""},
		{"headless Service resolved to its endpoints", "peers.shop A", "peers.shop.{} A 10.0.0.8 | peers.shop.{} A 10.0.0.9", "", ""},
		{"load balancer resolved to its endpoints", "direct.shop A", "direct.shop.{} A 10.0.0.10", "", ""},
		{"Service without a request for its endpoints", "quiet.shop A", "NXDOMAIN", "", ""},

		{"HTTPRoute", "http A", "http.{} A 192.0.2.20", "", ""},
		{"GRPCRoute", "grpc A", "grpc.{} A 192.0.2.20", "", ""},
		{"TLSRoute", "tls A", "tls.{} A 192.0.2.20", "", ""},
		{"filtered Gateway class", "route A", "NXDOMAIN", "", ""},

		{"wildcard", "x.apps A", "x.apps.{} A 192.0.2.15", "", ""},
		{"IPv6 of an IPv4 wildcard", "x.apps AAAA", "NODATA", "", ""},
		{"host beside a wildcard", "own.apps A", "own.apps.{} A 192.0.2.20", "", ""},
		{"two labels below a wildcard", "y.x.apps A", "NXDOMAIN", "", ""},
		{"the wildcard itself", "*.apps A", "*.apps.{} A 192.0.2.15", "", ""},
		{"name above a wildcard", "apps A", "NXDOMAIN", "NODATA", "there are names below it, so it exists (RFC 8020)"},

		{
			"DNSEndpoint", "one A", "one.{} A 192.0.2.41 | one.{} A 192.0.2.42", "one.{} A 192.0.2.41",
			"the plugin answers with all addresses in the object, also those of other names",
		},
		{"DNSEndpoint, text", "note TXT", `note.{} TXT "v=spf1 -all"`, "", ""},
		{"host in an Ingress and a DNSEndpoint", "contested A", "contested.{} A 192.0.2.18", "", ""},

		{"Node", "n1 A", "n1.{} A 192.0.2.51", "", ""},
		{
			"Node with two addresses", "n2 A", "n2.{} A 192.0.2.52", "n2.{} A 198.51.100.52",
			"external-dns prefers the external address; the plugin uses the type in its configuration",
		},

		{
			"zone, SOA", "@ SOA", "{} SOA dns1.kube-system.{}", "{} SOA ns.dns.{}",
			"CoreDNS's etcd plugin sets this name; it resolves to the central DNS",
		},
		{
			"zone, NS", "@ NS", "{} NS dns1.kube-system.{}", "{} NS ns1.ns.dns.{} | {} NS ns2.ns.dns.{}",
			"these are the addresses of the central DNS",
		},
		{"address of the name server", "ns1.ns.dns A", "NXDOMAIN", "ns1.ns.dns.{} A 192.0.2.53", "in the plugin it is dns1.kube-system"},
		{"address of the SOA's name server", "ns.dns A", "NXDOMAIN", "ns.dns.{} A 192.0.2.53", "in the plugin it is dns1.kube-system"},
		{"Ingress at the zone's own name", "@ A", "{} A 192.0.2.16", "", ""},
		{"zone, IPv6", "@ AAAA", "NODATA", "", ""},

		{
			"TTL by annotation", "v4 TTL", "1m0s", "1s",
			"the cache lowers it to maxTTL, so that a change shows at once; " +
				"with a higher maxTTL the annotation counts, while the plugin has one TTL for all",
		},
		{"TTL by default", "web TTL", "1m0s", "1s", "the view has 1m0s, the cache lowers it to maxTTL"},
	}
}

// Every difference from the plugin must have a documented reason.
func TestAnswersMatchK8sGateway(t *testing.T) {
	t.Parallel()
	c := newStore(t)
	c.server.Upstreams = []string{cloudDNS(t)}
	c.startCoreDNS()
	k := c.newCluster("c1")
	c.must(k.api.ApplyYAML(t.Context(), manifest(k.zone)))
	start := time.Now()
	k.publish()
	t.Logf("everything is published %s after external-dns started", time.Since(start).Round(time.Millisecond))
	differ := 0
	for _, r := range rows() {
		want := r.ours
		if want == "" {
			want = r.plugin
		}
		if (r.ours == "") != (r.why == "") {
			t.Errorf("%s: a difference needs a reason, and a reason a difference", r.what)
		}
		name, typ, _ := strings.Cut(r.query, " ")
		got := k.lookup(name, typ)
		verdict := "as the plugin"
		if r.ours != "" {
			differ++
			verdict = "the plugin: " + r.plugin + "; " + r.why
		}
		t.Logf("%-40s %-16s %s  (%s)", r.what, r.query, strings.ReplaceAll(got, k.zone, "{}"), strings.ReplaceAll(verdict, k.zone, "{}"))
		if want = strings.ReplaceAll(want, "{}", k.zone); got != want {
			t.Errorf("%s: %s is answered\n\t%s, want\n\t%s", r.what, r.query, got, want)
		}
	}
	t.Logf("%d rows, %d differ from the plugin", len(rows()), differ)

	// The published keys must have no lint findings.
	k.lintClean()
}

// lookup queries a name in the cluster's zone, and returns the answer in the format of rows.
func (k *cluster) lookup(name, typ string) string {
	k.Helper()
	full := name + "." + k.zone
	if name == "@" {
		full = k.zone
	}
	if typ == "TTL" {
		ttl := k.query(full, "A").Answer
		if len(ttl) == 0 {
			return "no answer"
		}
		return (time.Duration(ttl[0].Header().Ttl) * time.Second).String()
	}
	in := k.query(full, typ)
	if !in.Authoritative && in.Rcode != dns.RcodeServerFailure {
		k.Errorf("the answer to %s %s is not authoritative", full, typ)
	}
	for _, rr := range in.Answer {
		if soa, ok := rr.(*dns.SOA); ok {
			return fmt.Sprintf("%s SOA %s", strings.TrimSuffix(soa.Hdr.Name, "."), strings.TrimSuffix(soa.Ns, "."))
		}
	}
	return answer(in)
}

// cloudDNS is a DNS server that knows the cloud's load balancer.
func cloudDNS(t *testing.T) string {
	t.Helper()
	port, err := stack.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	addr := fmt.Sprintf("127.0.0.1:%d", port)
	handler := dns.HandlerFunc(func(w dns.ResponseWriter, r *dns.Msg) {
		m := new(dns.Msg).SetReply(r)
		if r.Question[0].Name == "lb-1.cloud.example.net." && r.Question[0].Qtype == dns.TypeA {
			m.Answer = []dns.RR{
				&dns.A{Hdr: dns.RR_Header{Name: r.Question[0].Name, Rrtype: dns.TypeA, Class: dns.ClassINET, Ttl: 60}, A: net.IPv4(198, 51, 100, 7)},
			}
		}
		_ = w.WriteMsg(m)
	})
	for _, network := range []string{"udp", "tcp"} {
		s := &dns.Server{Addr: addr, Net: network, Handler: handler}
		started := make(chan struct{})
		s.NotifyStartedFunc = func() { close(started) }
		go func() { _ = s.ListenAndServe() }()
		<-started
		t.Cleanup(func() { _ = s.Shutdown() })
	}
	return addr
}
