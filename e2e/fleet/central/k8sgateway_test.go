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

func (r row) differs() bool { return r.ours != "" }

// rows uses names relative to the cluster's zone. "@" is the apex, and {} in an answer is the zone's name. The pseudo-type TTL
// asks for the TTL of the name's A record.
func rows() []row {
	return []row{
		{what: "Ingress, IPv4", query: "web A", plugin: "web.{} A 192.0.2.10"},
		{what: "Ingress, IPv6", query: "web AAAA", plugin: "web.{} AAAA 2001:db8::10"},
		{what: "second host of an Ingress", query: "second A", plugin: "second.{} A 192.0.2.11"},
		{what: "name in upper case", query: "WEB A", plugin: "web.{} A 192.0.2.10"},
		{what: "IPv6 where there is IPv4 only", query: "v4 AAAA", plugin: "NODATA"},
		{what: "IPv4 where there is IPv6 only", query: "v6 A", plugin: "NODATA"},
		{what: "HTTPS where there is an address", query: "v4 HTTPS", plugin: "NODATA"},
		{what: "CNAME where there is an address", query: "v4 CNAME", plugin: "NODATA"},
		{
			what:   "TXT where there is an address",
			query:  "v4 TXT",
			plugin: "NXDOMAIN",
			ours:   "NODATA",
			why:    "the name exists; NXDOMAIN would deny its address, too (RFC 2308 §2.1)",
		},
		{what: "unknown name", query: "nobody A", plugin: "NXDOMAIN"},
		{what: "unknown name, IPv6", query: "nobody AAAA", plugin: "NXDOMAIN"},
		{
			what:   "unknown name, HTTPS",
			query:  "nobody HTTPS",
			plugin: "NODATA",
			ours:   "NXDOMAIN",
			why:    "the name does not exist for any type (RFC 2308 §2.1)",
		},
		{what: "filtered Ingress class", query: "private A", plugin: "NXDOMAIN"},
		{
			what:   "Ingress without class",
			query:  "classless A",
			plugin: "no answer",
			ours:   "NXDOMAIN",
			why:    "with a class filter the plugin panics; external-dns ignores the Ingress",
		},
		{what: "object with the ignore label", query: "ignored A", plugin: "NXDOMAIN"},
		{
			what:   "Ingress at a cloud's host name",
			query:  "cloud A",
			plugin: "cloud.{} A 198.51.100.7",
			ours:   "cloud.{} CNAME lb-1.cloud.example.net | lb-1.cloud.example.net A 198.51.100.7",
			why:    "CoreDNS looks up the alias; the address is the same",
		},

		{what: "Service by name and namespace", query: "db.shop A", plugin: "db.shop.{} A 192.0.2.30"},
		{what: "Service by name and namespace, IPv6", query: "db.shop AAAA", plugin: "db.shop.{} AAAA 2001:db8::30"},
		{what: "Service with external IPs", query: "external.shop A", plugin: "external.shop.{} A 192.0.2.31"},
		{what: "Service by host name annotation", query: "queue A", plugin: "queue.{} A 192.0.2.33"},
		{what: "Service by wildcard annotation", query: "x.queue A", plugin: "x.queue.{} A 192.0.2.33"},
		{what: "Service with a host name annotation, by name and namespace", query: "named.shop A", plugin: "NXDOMAIN"},
		{what: "Service by coredns.io/hostname", query: "old A", plugin: "old.{} A 192.0.2.34"},
		{what: "Service resolved to its endpoints", query: "echo.shop A", plugin: "echo.shop.{} A 10.0.0.5"},
		{
			what:   "headless Service resolved to its endpoints",
			query:  "peers.shop A",
			plugin: "peers.shop.{} A 10.0.0.8 | peers.shop.{} A 10.0.0.9",
		},
		{what: "load balancer resolved to its endpoints", query: "direct.shop A", plugin: "direct.shop.{} A 10.0.0.10"},
		{what: "Service without a request for its endpoints", query: "quiet.shop A", plugin: "NXDOMAIN"},

		{what: "HTTPRoute", query: "http A", plugin: "http.{} A 192.0.2.20"},
		{what: "GRPCRoute", query: "grpc A", plugin: "grpc.{} A 192.0.2.20"},
		{what: "TLSRoute", query: "tls A", plugin: "tls.{} A 192.0.2.20"},
		{what: "filtered Gateway class", query: "route A", plugin: "NXDOMAIN"},

		{what: "wildcard", query: "x.apps A", plugin: "x.apps.{} A 192.0.2.15"},
		{what: "IPv6 of an IPv4 wildcard", query: "x.apps AAAA", plugin: "NODATA"},
		{what: "host beside a wildcard", query: "own.apps A", plugin: "own.apps.{} A 192.0.2.20"},
		{what: "two labels below a wildcard", query: "y.x.apps A", plugin: "NXDOMAIN"},
		{what: "the wildcard itself", query: "*.apps A", plugin: "*.apps.{} A 192.0.2.15"},
		{
			what:   "name above a wildcard",
			query:  "apps A",
			plugin: "NXDOMAIN",
			ours:   "NODATA",
			why:    "there are names below it, so it exists (RFC 8020)",
		},

		{
			what:   "DNSEndpoint",
			query:  "one A",
			plugin: "one.{} A 192.0.2.41 | one.{} A 192.0.2.42",
			ours:   "one.{} A 192.0.2.41",
			why:    "the plugin answers with all addresses in the object, also those of other names",
		},
		{what: "DNSEndpoint, text", query: "note TXT", plugin: `note.{} TXT "v=spf1 -all"`},
		{what: "host in an Ingress and a DNSEndpoint", query: "contested A", plugin: "contested.{} A 192.0.2.18"},

		{what: "Node", query: "n1 A", plugin: "n1.{} A 192.0.2.51"},
		{
			what:   "Node with two addresses",
			query:  "n2 A",
			plugin: "n2.{} A 192.0.2.52",
			ours:   "n2.{} A 198.51.100.52",
			why:    "external-dns prefers the external address; the plugin uses the type in its configuration",
		},

		{
			what:   "zone, SOA",
			query:  "@ SOA",
			plugin: "{} SOA dns1.kube-system.{}",
			ours:   "{} SOA ns.dns.{}",
			why:    "CoreDNS's etcd plugin sets this name; it resolves to the central DNS",
		},
		{
			what:   "zone, NS",
			query:  "@ NS",
			plugin: "{} NS dns1.kube-system.{}",
			ours:   "{} NS ns1.ns.dns.{} | {} NS ns2.ns.dns.{}",
			why:    "these are the addresses of the central DNS",
		},
		{
			what:   "address of the name server",
			query:  "ns1.ns.dns A",
			plugin: "NXDOMAIN",
			ours:   "ns1.ns.dns.{} A 192.0.2.53",
			why:    "in the plugin it is dns1.kube-system",
		},
		{
			what:   "address of the SOA's name server",
			query:  "ns.dns A",
			plugin: "NXDOMAIN",
			ours:   "ns.dns.{} A 192.0.2.53",
			why:    "in the plugin it is dns1.kube-system",
		},
		{what: "Ingress at the zone's own name", query: "@ A", plugin: "{} A 192.0.2.16"},
		{what: "zone, IPv6", query: "@ AAAA", plugin: "NODATA"},

		{
			what:   "TTL by annotation",
			query:  "v4 TTL",
			plugin: "1m0s",
			ours:   "1s",
			why: "the cache lowers it to maxTTL, so that a change shows at once; " +
				"with a higher maxTTL the annotation counts, while the plugin has one TTL for all",
		},
		{what: "TTL by default", query: "web TTL", plugin: "1m0s", ours: "1s", why: "the view has 1m0s, the cache lowers it to maxTTL"},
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
		lacksReason := r.differs() && r.why == ""
		lacksDifference := r.why != "" && !r.differs()
		if lacksReason || lacksDifference {
			t.Errorf("%s: a difference needs a reason, and a reason a difference", r.what)
		}

		name, typ, _ := strings.Cut(r.query, " ")
		got := k.lookup(name, typ)
		want, verdict := r.plugin, "as the plugin"
		if r.differs() {
			differ++
			want = r.ours
			verdict = "the plugin: " + r.plugin + "; " + r.why
		}
		t.Logf("%-40s %-16s %s  (%s)", r.what, r.query, strings.ReplaceAll(got, k.zone, "{}"), strings.ReplaceAll(verdict, k.zone, "{}"))
		want = strings.ReplaceAll(want, "{}", k.zone)
		if got != want {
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
		records := k.query(full, "A").Answer
		if len(records) == 0 {
			return "no answer"
		}
		return (time.Duration(records[0].Header().Ttl) * time.Second).String()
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
	stack.ServeDNS(t, addr, handler)
	return addr
}
