package release_test

import (
	"context"
	"fmt"
	"time"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/release"
)

// publishesManyNames publishes 10,000 names through the HTTP API of PowerDNS, and changes their address.
func (h *suite) publishesManyNames() {
	hosts := h.createManyIngresses()

	for _, address := range []string{hub, "203.0.113.77"} {
		began := time.Now()
		h.upgradeScenario(release.PowerDNS,
			"--set-json", fmt.Sprintf(`webhook.zones=["example.org",%q]`, release.ManyNamesZone),
			"--set-json", fmt.Sprintf(`webhook.customIP=%q`, address))
		h.awaitAllAnswers(h.PowerDNS.Addr, hosts, address)
		h.Logf("PowerDNS answers %d names with %s, %s after helm began", len(hosts), address, time.Since(began).Round(time.Second))
	}

	pod := h.pod(release.PowerDNS, "webhook")
	for _, c := range append(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses...) {
		if c.RestartCount > 0 {
			h.Errorf("container %s was restarted: %+v", c.Name, c.LastTerminationState)
		}
	}

	// Later tests need the original scenario.
	h.upgradeScenario(release.PowerDNS)
	ingresses := h.api.NetworkingV1().Ingresses("default")
	h.must(ingresses.DeleteCollection(h.Context(), metav1.DeleteOptions{}, metav1.ListOptions{LabelSelector: "many=true"}))
	h.awaitAnswer(h.PowerDNS.Addr, shop, "A", hub)
	h.awaitReady(release.PowerDNS)
	// The provider lists all zones. On a busy machine, the large zone would make the listings time out during the later tests.
	h.eventually(func(ctx context.Context) error { return h.PowerDNS.DeleteZone(ctx, release.ManyNamesZone) })
}

// createManyIngresses creates Ingresses with an address and the label many=true, and returns their hosts.
func (h *suite) createManyIngresses() []string {
	const ingresses, hostsEach = 100, 100
	api := h.api.NetworkingV1().Ingresses("default")
	var hosts []string
	for i := range ingresses {
		ingress := &networkingv1.Ingress{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint("many-", i), Labels: map[string]string{"many": "true"}}}
		ingress.Spec.IngressClassName = new("public")
		for j := range hostsEach {
			host := fmt.Sprintf("h%d-%d.%s", i, j, release.ManyNamesZone)
			hosts = append(hosts, host)
			ingress.Spec.Rules = append(ingress.Spec.Rules, networkingv1.IngressRule{Host: host})
		}
		ingress, err := api.Create(h.Context(), ingress, metav1.CreateOptions{})
		h.must(err)
		ingress.Status.LoadBalancer.Ingress = []networkingv1.IngressLoadBalancerIngress{{IP: "10.1.0.40"}}
		_, err = api.UpdateStatus(h.Context(), ingress, metav1.UpdateOptions{})
		h.must(err)
	}
	return hosts
}
