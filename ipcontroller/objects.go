package main

import (
	"context"
	"fmt"
	"net/netip"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/spokedns/spokedns/ipcontroller/detect"
)

// objects reads addresses from Services and Nodes, for the detection modes service and node.
type objects struct{ core coreclient.CoreV1Interface }

// ServiceAddresses returns the IPv4 and IPv6 addresses in the status of a Service.
func (o objects) ServiceAddresses(ctx context.Context, namespace, name string) ([]netip.Addr, error) {
	service, err := o.core.Services(namespace).Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, fmt.Errorf("%w: %w", detect.ErrGone, err)
	}
	if err != nil {
		return nil, err
	}
	var out []netip.Addr
	for _, ingress := range service.Status.LoadBalancer.Ingress {
		if a, err := netip.ParseAddr(ingress.IP); err == nil { // an entry without an IP address has a host name
			out = append(out, a)
		}
	}
	return out, nil
}

// NodeAddresses returns the IPv4 and IPv6 addresses of type ExternalIP of all nodes.
func (o objects) NodeAddresses(ctx context.Context) ([]netip.Addr, error) {
	nodes, err := o.core.Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	var out []netip.Addr
	for i := range nodes.Items {
		for _, address := range nodes.Items[i].Status.Addresses {
			if a, err := netip.ParseAddr(address.Address); err == nil && address.Type == corev1.NodeExternalIP {
				out = append(out, a)
			}
		}
	}
	return out, nil
}
