package doctor

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/internal/listwatch"
	"github.com/spokedns/spokedns/webhook/command/internal/pod"
	"github.com/spokedns/spokedns/webhook/config"
	"github.com/spokedns/spokedns/webhook/server/backendkind"
)

// checkLocalServer queries the name server of the chart's backend coredns at the addresses of its Service.
func (d *doctor) checkLocalServer(ctx context.Context, v config.View, r *report) {
	namespace, name := serviceOf(v)
	if name == "" || d.settings.Cluster == nil {
		r.add(skipped, "access", "each replica has its own zone files, which only the running webhook can check", "")
		return
	}
	service, err := d.readService(ctx, namespace, name)
	if d.isInPod() && listwatch.Refused(err, http.StatusNotFound) {
		r.add(failed, "server", "service/"+name+" does not exist, so no client reaches the name server", "upgrade the release")
		return
	} else if err != nil {
		r.add(skipped, "server", "the name server is not queried, because service/"+name+" cannot be read: "+err.Error(), "")
		return
	}
	for _, p := range pod.AddressProblems(service) {
		r.add(warning, "server", p.Message, p.Fix)
	}

	r.Probes = probesFor(v, service, externalHosts(service))
	switch {
	case d.isInPod():
		r.Checks = slices.Concat(r.Checks, d.queryClusterIPs(ctx, v, service), sendProbes(ctx, r.Probes, routeFromPod(service)))
	case len(r.Probes) == 0:
		r.add(skipped, "server", "the name server is not queried, because service/"+name+" has no external address", "")
	default:
		r.Checks = append(r.Checks, sendProbes(ctx, r.Probes, withoutPod)...)
	}
}

// serviceOf returns the Service of a view's local server, if the chart has named that server, as in dns-webhook-dns.NAMESPACE.*.
func serviceOf(v config.View) (namespace, name string) {
	if labels := strings.Split(backendkind.LocalServer(v), "."); len(labels) == 3 && strings.HasSuffix(labels[0], "-dns") && labels[2] == "*" {
		return labels[1], labels[0]
	}
	return "", ""
}

func (d *doctor) readService(ctx context.Context, namespace, name string) (*corev1.Service, error) {
	api, err := listwatch.New(d.settings.Cluster)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, d.Timeout)
	defer cancel()
	service := &corev1.Service{}
	return service, api.Get(ctx, "/api/v1/namespaces/"+namespace+"/services/"+name, service)
}

// queryClusterIPs repeats failed queries for some seconds, because a pod that has just started is not yet an endpoint of its Service.
func (d *doctor) queryClusterIPs(ctx context.Context, v config.View, s *corev1.Service) (results []result) {
	const maxRetryTime = 10 * time.Second
	await(ctx, min(maxRetryTime, d.Timeout), func() bool {
		results = sendProbes(ctx, probesFor(v, s, s.Spec.ClusterIPs), podToClusterIP)
		return !slices.ContainsFunc(results, func(c result) bool { return c.Status != passed })
	})
	return results
}

// externalHosts returns the addresses and host names at which clients outside the cluster reach a Service.
func externalHosts(s *corev1.Service) []string {
	hosts := slices.Clone(s.Spec.ExternalIPs)
	for _, ingress := range s.Status.LoadBalancer.Ingress {
		hosts = append(hosts, cmp.Or(ingress.IP, ingress.Hostname))
	}
	slices.Sort(hosts)
	return slices.DeleteFunc(slices.Compact(hosts), func(host string) bool { return host == "" })
}

// routeFromPod returns the route to a Service's external addresses. Source ranges can exclude the pod, and a load balancer that preserves
// the clients' addresses may not be able to send a query back to the node from which it came.
func routeFromPod(s *corev1.Service) route {
	hasHostName := slices.ContainsFunc(s.Status.LoadBalancer.Ingress, func(i corev1.LoadBalancerIngress) bool { return i.IP == "" })
	if hasHostName || len(s.Spec.LoadBalancerSourceRanges) > 0 || s.Spec.ExternalTrafficPolicy == corev1.ServiceExternalTrafficPolicyLocal {
		return podToRestricted
	}
	return podToExternal
}

// probesFor returns a probe for each zone of a view, host, and port of a Service.
func probesFor(v config.View, s *corev1.Service, hosts []string) (probes []probe) {
	for _, zone := range v.CanonicalZones() {
		for _, host := range hosts {
			for _, port := range s.Spec.Ports {
				probes = append(probes, probe{
					View: v.Name, Zone: zone, Server: s.Name + "." + s.Namespace + "." + zone,
					Address: net.JoinHostPort(host, strconv.Itoa(int(port.Port))), Protocol: string(port.Protocol),
				})
			}
		}
	}
	return probes
}
