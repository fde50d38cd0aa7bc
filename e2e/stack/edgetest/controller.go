package edgetest

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/spokedns/spokedns/e2e/stack"
)

// Controller is a Traefik with its class, its Service in the namespace traefik, and its Gateway in the namespace network.
type Controller struct {
	*stack.Part
	Address string // on which it listens, and which its Service has at first

	site                    *Site
	class, service, gateway string
}

func (s *Site) startController(c Controller) *Controller {
	s.Helper()
	c.site = s
	s.Apply(fmt.Sprintf(`
apiVersion: v1
kind: Service
metadata: {name: %[2]s, namespace: traefik}
spec: {type: LoadBalancer, ports: [{port: %[4]d}]}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: %[1]s}
spec: {controller: traefik.io/ingress-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: %[1]s, labels: {class: %[1]s}}
spec: {controllerName: traefik.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: %[3]s, namespace: network}
spec:
  gatewayClassName: %[1]s
  listeners: [{name: web, protocol: HTTP, port: %[4]d, allowedRoutes: {namespaces: {from: All}}}]
`, c.class, c.service, c.gateway, s.HTTPPort))
	c.SetAddresses(c.Address)

	var err error
	c.Part, err = s.Stack.Traefik(s.Context(), stack.TraefikConfig{
		Cluster: s.API, Class: c.class, Service: "traefik/" + c.service, Host: c.Address, Port: s.HTTPPort,
	})
	s.Must(err)
	return &c
}

// SetAddresses writes the status of the controller's Service, as a load balancer does. All other statuses are left to Traefik.
func (c *Controller) SetAddresses(addresses ...string) {
	s := c.site
	s.Helper()
	services := s.API.Clientset.CoreV1().Services("traefik")
	service, err := services.Get(s.Context(), c.service, metav1.GetOptions{})
	s.Must(err)
	service.Status.LoadBalancer.Ingress = nil
	for _, address := range addresses {
		service.Status.LoadBalancer.Ingress = append(service.Status.LoadBalancer.Ingress, corev1.LoadBalancerIngress{IP: address})
	}
	_, err = services.UpdateStatus(s.Context(), service, metav1.UpdateOptions{})
	s.Must(err)
}

// AwaitGateway waits until Traefik has written exactly these addresses into the status of its Gateway.
func (c *Controller) AwaitGateway(addresses ...string) {
	c.site.Helper()
	gateways := c.site.API.Dynamic.Resource(
		schema.GroupVersionResource{Group: "gateway.networking.k8s.io", Version: "v1", Resource: "gateways"})
	c.site.Eventually(func(ctx context.Context) error {
		gateway, err := gateways.Namespace("network").Get(ctx, c.gateway, metav1.GetOptions{})
		if err != nil {
			return err
		}
		entries, _, err := unstructured.NestedSlice(gateway.Object, "status", "addresses")
		hasValue := func(entry any, address string) bool { return entry.(map[string]any)["value"] == address }
		if err == nil && !slices.EqualFunc(entries, addresses, hasValue) {
			err = fmt.Errorf("the Gateway %s has the addresses %v, want %q", c.gateway, entries, addresses)
		}
		return err
	})
}
