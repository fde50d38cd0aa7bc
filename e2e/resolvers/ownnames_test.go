package resolvers_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/e2e/stack"
)

const (
	twoZones    = "zones: [example.org, example.com]\nttl: 2s\n"
	withForward = "backend: {coredns: {forward: [" + publicServer + "]}}\n"
)

func TestOwnNames(t *testing.T) {
	p := newPod(newNetwork(t), "own-names", twoZones, "")
	p.setOwnLoadBalancer(`{"ip": "` + nameServer + `"}`)
	p.publish(names{"example.org.": "10.1.0.30"})
	p.expect(names{"example.org.": "10.1.0.30", "blog": ""})
	p.checkAllKinds(p)
	p.expectQuiet()
}

// The server's own name is an alias here, as on EKS.
func TestOwnNamesWithForward(t *testing.T) {
	p := newPod(newNetwork(t), "own-names", twoZones+withForward, "")
	p.setOwnLoadBalancer(`{"hostname": "dns-lb.example.net"}`)
	p.publish(names{"to-public": "blog.example.org"})
	p.expect(names{"example.org.": "203.0.113.80", "www": "203.0.113.80", "blog": "203.0.113.81", "to-public": "203.0.113.81"})
	for _, resolver := range p.resolvers {
		p.must(stack.EventuallyAnswers(t.Context(), resolver+":53", "example.org", "MX", "10 mail.example.net"))
	}
	p.checkAllKinds(p)
}

func TestOwnNamesDoNotHideForwardedMailRecords(t *testing.T) {
	const records = `
---
apiVersion: externaldns.k8s.io/v1alpha1
kind: DNSEndpoint
metadata: {name: own, namespace: default}
spec:
  endpoints:
    - {dnsName: alias.example.org, recordType: CNAME, targets: [lb.example.net]}
    - {dnsName: mail.example.org, recordType: MX, targets: [10 internal.example.org]}
`
	const sources = "externalDNS: {sources: [ingress, crd], managedRecordTypes: [A, CNAME, MX]}"
	p := newPod(newNetwork(t), "own-names", twoZones+withForward+sources, records)
	p.publish(names{"example.org.": "10.1.0.30", "www": "10.1.0.31", "private": "10.1.0.32", "v4": "10.1.0.34", "*.apps": "10.1.0.33"})
	for _, c := range []struct{ name, typ, want string }{
		{"example.org", "MX", "NOERROR MX"},
		{"example.org", "TXT", "NOERROR TXT"},
		{"example.org", "CAA", "NOERROR CAA"},
		{"v4.example.org", "AAAA", "NOERROR"},
		{"example.org", "HTTPS", "NOERROR"},
		{"_sip._tcp.apps.example.org", "SRV", "NOERROR SRV"},
		{"s1._domainkey.apps.example.org", "TXT", "NOERROR CNAME TXT"},
		{"mail.example.org", "MX", "NOERROR MX"}, // the zone's own, and not the two public ones
		{"mail.example.org", "TXT", "NOERROR"},
		{"alias.example.org", "MX", "NOERROR CNAME"}, // the zone's own
		{"www.example.org", "MX", "NOERROR"},         // an alias in the public zone
		{"private.example.org", "MX", "NOERROR"},     // missing in the public zone
		{"blog.example.org", "MX", "NOERROR"},
		{"missing.example.org", "MX", "NXDOMAIN"},
		{"example.net", "MX", "REFUSED"},
	} {
		for _, protocol := range []string{"udp", "tcp"} {
			query := new(dns.Msg).SetQuestion(c.name+".", dns.StringToType[c.typ])
			reply, _, err := (&dns.Client{Net: protocol, Timeout: time.Minute}).ExchangeContext(t.Context(), query, nameServer+":53")
			p.must(err)
			got := dns.RcodeToString[reply.Rcode]
			for _, record := range reply.Answer {
				got += " " + dns.TypeToString[record.Header().Rrtype]
			}
			if got != c.want {
				t.Errorf("%+v over %s: got %s", c, protocol, reply)
			}
		}
	}
	for _, resolver := range p.resolvers {
		p.must(stack.EventuallyAnswers(t.Context(), resolver+":53", "example.org", "MX", "10 mail.example.net"))
	}
	p.expect(names{"example.org.": "10.1.0.30", "www": "10.1.0.31", "private": "10.1.0.32"})
	p.expectQuiet()
}

// Only one of the servers in forward works.
func TestForwardingChangesNoAnswerOfTheOwnZone(t *testing.T) {
	const records = `
---
apiVersion: externaldns.k8s.io/v1alpha1
kind: DNSEndpoint
metadata: {name: own, namespace: default}
spec:
  endpoints: [{dnsName: sub.example.org, recordType: NS, targets: [ns.example.net]}]
`
	n := newNetwork(t)
	values := "backend: {coredns: {forward: [" + strings.Join(append(n.failingServers("example.org"), publicServer), ", ") + "]}}\n" +
		"externalDNS: {sources: [ingress, crd], managedRecordTypes: [A, CNAME, NS]}"
	p := newPod(n, "own-names", twoZones+values, records)
	p.publish(names{"a.b": "10.1.0.30", "api.shop": "10.1.0.31"})
	for _, c := range []struct{ name, typ, want string }{
		{"a.b", "A", "NOERROR aa A"},
		{"a.b", "MX", "NOERROR aa"},
		{"b", "A", "NOERROR aa"},
		{"b", "MX", "NOERROR aa"},
		{"missing", "A", "NXDOMAIN aa"},
		{"www.sub", "A", "NOERROR"}, // a referral
		{"www.sub", "MX", "NOERROR"},
		{"shop", "A", "NOERROR aa rd A"}, // CoreDNS cannot restore RD in a forwarded answer
	} {
		for range 10 { // CoreDNS chooses the first server at random
			query := new(dns.Msg).SetQuestion(qualified(c.name)+".", dns.StringToType[c.typ])
			query.RecursionDesired = false
			reply, _, err := (&dns.Client{Timeout: time.Minute}).ExchangeContext(t.Context(), query, nameServer+":53")
			p.must(err)
			if got := summary(reply); got != c.want {
				t.Fatalf("%+v: got %s", c, reply)
			}
		}
	}
}

// summary returns the code, the flags AA and RD, and the types in the answer.
func summary(reply *dns.Msg) string {
	text := dns.RcodeToString[reply.Rcode]
	if reply.Authoritative {
		text += " aa"
	}
	if reply.RecursionDesired {
		text += " rd"
	}
	for _, record := range reply.Answer {
		text += " " + dns.TypeToString[record.Header().Rrtype]
	}
	return text
}

// With views, the name in the zone's NS record does not exist.
func TestImpliedWildcardsAreOnlyInOtherViews(t *testing.T) {
	const views = `
externalDNS: {sources: [ingress, gateway-httproute]}
backend: {rfc2136: null, memory: {}}
publish: [{wildcard: true}, {wildcard: false}]
config:
  names: {fromCertificates: true} # otherwise, no view has them
  views:
    internal:
      ` + withForward
	p := newPod(newNetwork(t), "own-names-and-public", views,
		ingress("shop", "10.1.0.1", "", `tls: [{hosts: ["*.example.org", "*.apps.example.org", tls.example.org]}]`)+
			ingress("*.apps", "10.1.0.2", "", "")+
			route("redirect", "", "10.1.0.3", "")+
			strings.Replace(ingress("any", "10.1.0.5", "", `tls: [{hosts: ["*.any.example.org"]}]`), "rules: [", "rules: [{}, ", 1)+
			strings.NewReplacer("hostnames: []", "rules: [{backendRefs: [{name: web, port: 80}]}]", "*.", "*.all.").
				Replace(route("all", "", "10.1.0.6", ""))+
			route("preview", `"*.preview.example.org"`, "10.1.0.4", ""))
	p.expect(names{"shop": "10.1.0.1", "tls": "10.1.0.1", "a.apps": "10.1.0.2", "a.preview": "10.1.0.4"})
	p.expect(names{"a.any": "10.1.0.5", "a.all": "10.1.0.6", "blog": "203.0.113.81", "other": ""})

	explain := exec.CommandContext(t.Context(), os.Getenv(webhookVariable), "explain", "*.example.org", "--url=http://127.0.0.1:8080")
	out, err := explain.CombinedOutput()
	for _, want := range []string{"203.0.113.10", "only under tls or in a listener"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("want %q, got %v:\n%s", want, err, out)
		}
	}
}

// These are the values for k3s.
func TestNameServerAtTheAddressOfANodeHasItsName(t *testing.T) {
	const values = "coredns: {service: {type: NodePort, externalIPs: [" + nameServer + "]}}"
	p := newPod(newNetwork(t), "own-names", values, ingress("*", "10.1.0.1", "", ""))
	p.expect(names{"dns-webhook-dns.default": nameServer})
	p.expect(names{"shop": "10.1.0.1"})
}

// The apex cannot be an alias, so it gets the addresses of the ingress controller's Service.
func TestApexAtALoadBalancerWithAHostName(t *testing.T) {
	p := newPod(newNetwork(t), "own-names", "externalDNS: {extraArgs: [--resolve-service-load-balancer-hostname]}",
		loadBalancer("proxy", "lb.example.net", "annotations: {external-dns.kubernetes.io/hostname: example.org}")+
			ingress("example.org.", "lb.example.net", "annotations: {external-dns.kubernetes.io/controller: none}", "")+
			ingress("shop", "lb.example.net", "", ""))
	p.setOwnLoadBalancer(`{"hostname": "dns-lb.example.net"}`)
	p.expect(names{"example.org.": "198.51.100.7", "shop": "198.51.100.7", "dns-webhook-dns.default": nameServer})
	p.expectQuiet()
}

// setOwnLoadBalancer puts an entry into the status of the name server's Service.
func (p *pod) setOwnLoadBalancer(entry string) {
	p.Helper()
	patch := []byte(`{"status": {"loadBalancer": {"ingress": [` + entry + `]}}}`)
	services := p.api.Clientset.CoreV1().Services("default")
	_, err := services.Patch(p.Context(), "dns-webhook-dns", types.MergePatchType, patch, metav1.PatchOptions{}, "status")
	p.must(err)
	p.awaitSynchronization()
}
