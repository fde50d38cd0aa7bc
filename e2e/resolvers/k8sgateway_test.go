package resolvers_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The expected answers are those of k8s_gateway with fallthrough, according to its source code.
func TestObjectsOfK8sGateway(t *testing.T) {
	const (
		own      = "10.1.0.1"
		public   = "annotations: {external-dns.alpha.kubernetes.io/"
		hostname = "annotations: {coredns.io/hostname: "
		ignored  = `labels: {k8s-gateway.dns/ignore: "true"}`
	)
	var objects strings.Builder
	want := names{"blog": "203.0.113.81", "missing": ""}
	for _, row := range []struct {
		object string
		want   names
	}{
		{loadBalancer("plain", own, ""), names{"plain.default": own}},
		{loadBalancer("mq", own, hostname+`"mqtt.example.org, Queue.example.org"}`), names{"mqtt": own, "queue": own, "mq.default": ""}},
		{loadBalancer("relative", own, hostname+`"nas, files.lan, smb.example.org"}`), names{"nas": own, "files.lan": own, "smb": own}},
		{loadBalancer("wildcard", own, hostname+`"*.apps.example.org"}`), names{"shop.apps": own}},
		{loadBalancer("apex", own, hostname+"example.org}"), names{"example.org.": own}},
		{loadBalancer("older", own, public+"hostname: db.example.org}"), names{"db": own, "older.default": ""}},
		{loadBalancer("lines", own, hostname+`"one.example.org,\ntwo.example.org\n"}`), names{"one": own, "two": own}},
		{loadBalancer("both", own, public+"hostname: wan.example.org, coredns.io/hostname: in.example.org}"), names{"in": own, "wan": ""}},
		{loadBalancer("target", own, public+"target: 203.0.113.10}"), names{"target.default": own}},
		{loadBalancer("ignored", own, ignored), names{"ignored.default": ""}},
		{headless("pods", own, `annotations: {k8s-gateway.dns/resolve-endpoints: "true"}`), names{"pods.default": own}},
		{headless("private", own, hostname+"private.example.org}"), names{"private": "", "private.default": ""}},
		{ingress("hidden", own, ignored, ""), names{"hidden": ""}},
		{ingress("shown", own, `labels: {k8s-gateway.dns/ignore: "false"}`, ""), names{"shown": own}},
		{ingress("wiki.", own, "", ""), names{"wiki": own}},
		{ingress("photos", own, public+"target: 203.0.113.10}", ""), names{"photos": own}},
		{ingress("tunnel", own, public+"target: lb.example.net}", ""), names{"tunnel": own}},
		{ingress("internal", own, public+"controller: none}", ""), names{"internal": own}},
		{ingress("named", own, public+"hostname: extra.example.org}", ""), names{"named": own, "extra": ""}},
		{ingress("secure", own, "", `tls: [{hosts: ["*.example.org"]}]`), names{"secure": own, "other": ""}},
		{route("redirect", "", own, ""), names{"other": ""}},
		{ingress("cloud", "lb.example.net", "", ""), names{"cloud": "198.51.100.7"}},
		{route("cart", "cart.example.org", own, public+"target: 203.0.113.10}"), names{"cart": own}},
	} {
		objects.WriteString(row.object)
		maps.Copy(want, row.want)
	}
	p := newPod(newNetwork(t), "k8s-gateway", withForward, objects.String())
	p.setOwnLoadBalancer(`{"ip": "` + nameServer + `"}`)
	p.expect(want)

	p.apply(loadBalancer("plain", own, hostname+"missing}"))
	p.await(names{"missing": own})
	p.must(stack.EventuallyAnswers(t.Context(), nameServer+":53", "plain.default.example.org", "A"))
	p.expectQuiet()
}
