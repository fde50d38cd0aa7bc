package resolvers_test

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/e2e/stack"
)

const (
	twoZones    = "zones: [example.org, example.com]\nttl: 2s\n"
	withForward = "backend: {coredns: {forward: [" + publicServer + "]}}\n"
)

// The name in the zone's NS record does not exist here, as with views.
func TestOwnNames(t *testing.T) {
	p := newPod(newNetwork(t), "own-names", twoZones, "")
	p.publish(names{"example.org.": "10.1.0.30"})
	p.expect(names{"example.org.": "10.1.0.30", "blog": ""})
	p.checkAllKinds(p)
	p.expectQuiet()
}

// The name in the zone's NS record is an alias here, as on EKS.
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
