package main

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/spokedns/spokedns/e2e/stack"
)

// traefikConfig returns a configuration that publishes the address of Traefik's Service for every name.
func traefikConfig(nameServer string) string {
	const rule = "{action: rewrite, target: edge, evenWithoutAddress: true}"
	const targets = "targets: {edge: {service: {namespace: default, name: traefik}}}\n"
	return viewConfig(appsZone, stack.RFC2136Backend(benchKey(), nameServer), rule) + targets + ownershipConfig
}

// loadBalancerAddress returns the address of Traefik's Service after k changes.
func loadBalancerAddress(k int) string { return fmt.Sprintf("10.200.0.%d", 1+k) }

// traefik measures IngressRoutes, which have no address, with a target that follows a Service.
func (b *bench) traefik(ctx context.Context) ([]row, error) {
	c, err := b.startCluster(ctx, stack.ReadTraefik())
	if err != nil {
		return nil, err
	}
	if err := b.createIngressRoutes(ctx, c, b.nameCount/10); err != nil {
		return nil, err
	}
	nameServer, err := b.startZones(ctx, zoneFile{name: appsZone})
	if err != nil {
		return nil, err
	}

	created := row{
		work:  fmt.Sprintf("an IngressRoute is created → DNS answers it, %d names", c.hostCount),
		peers: []cell{textCell("", "only with a target annotation")},
	}
	followed := row{
		work:  fmt.Sprintf("a load balancer's address changes → %d names follow", c.hostCount),
		peers: []cell{textCell("", "only if each annotation is changed")},
	}

	createdTimes, followedTimes, err := b.measureTraefik(ctx, c, c.webhook, nameServer)
	if err != nil {
		return nil, err
	}
	lastReleaseTimes, err := b.ingressRoutesOfLastRelease(ctx, c)
	if err != nil {
		return nil, err
	}
	externalDNSTimes, err := b.externalDNSPartOfRoutes(ctx, c)
	if err != nil {
		return nil, err
	}
	c.hostCount = b.nameCount / 10 // leave out the IngressRoutes that the measurements have added
	update, err := updateAll(ctx, c, nameServer)
	if err != nil {
		return nil, err
	}

	created.limits = []cell{timeCell("external-dns's own part", externalDNSTimes)}
	created.ours = []cell{timeCell("", createdTimes)}
	followed.limits = []cell{timeCell("a plain update", update)}
	followed.ours = []cell{timeCell("", followedTimes)}
	created.reason = "The limit does not include the requests to the API server and to BIND."
	created.compareWithLastRelease(lastReleaseTimes, created.limits[0])
	followed.targetWithin(time.Second, followed.ours[0])
	return []row{created, followed}, nil
}

// measureTraefik runs the webhook and external-dns with the settings of the chart. It changes the address, and then adds IngressRoutes.
func (b *bench) measureTraefik(ctx context.Context, c *cluster, program, nameServer string) (created, followed samples, err error) {
	if err := c.setLoadBalancer(ctx, loadBalancerAddress(0)); err != nil {
		return nil, nil, err
	}
	p, err := b.startPod(ctx, c,
		stack.WebhookConfig{Program: program, ConfigYAML: traefikConfig(nameServer), Patient: true},
		stack.ExternalDNSConfig{Sources: []string{"traefik-proxy"}})
	if err != nil {
		return nil, nil, err
	}
	defer p.stop()

	followed, err = c.changeAddress(ctx, nameServer, loadBalancerAddress, c.setLoadBalancer)
	if err != nil {
		return nil, nil, p.withLogs(err)
	}
	const factor = 5 // with the usual number of samples, the median varies by a quarter
	created, err = c.ingressRouteLatency(ctx, nameServer, factor*b.latencySamples())
	if err != nil {
		return nil, nil, p.withLogs(err)
	}
	return created, followed, nil
}

// ingressRoutesOfLastRelease measures new IngressRoutes with the last release, in an empty zone. The address changes come first here, too,
// so that both programs have done the same work.
func (b *bench) ingressRoutesOfLastRelease(ctx context.Context, c *cluster) (samples, error) {
	program, err := b.buildLastRelease(ctx)
	if err != nil {
		return nil, err
	}
	nameServer, err := b.startZones(ctx, zoneFile{name: appsZone})
	if err != nil {
		return nil, err
	}
	created, _, err := b.measureTraefik(ctx, c, program, nameServer)
	return created, err
}

// externalDNSPartOfRoutes measures how long external-dns itself takes to request the records of a new IngressRoute.
// external-dns skips IngressRoutes without a target annotation, so the existing ones are first replaced with annotated ones.
func (b *bench) externalDNSPartOfRoutes(ctx context.Context, c *cluster) (samples, error) {
	if err := c.ingressRoutes().DeleteCollection(ctx, metav1.DeleteOptions{}, metav1.ListOptions{}); err != nil {
		return nil, err
	}
	c.hostCount = 0
	c.routeAnnotations = map[string]any{"external-dns.kubernetes.io/target": loadBalancerAddress(0)}
	if err := b.createIngressRoutes(ctx, c, b.nameCount/10); err != nil {
		return nil, err
	}
	_, added, err := b.externalDNSPartOf(ctx, c, "traefik-proxy", b.latencySamples(), func() error {
		return c.createIngressRoute(ctx, c.host(c.nextHost()))
	})
	return added, err
}

// ingressRouteLatency creates one IngressRoute after the other, and measures the time until DNS answers it.
func (c *cluster) ingressRouteLatency(ctx context.Context, nameServer string, times int) (samples, error) {
	currentAddress := loadBalancerAddress(wanChanges) // the last one that changeAddress has written
	return afterPauses(ctx, times, func() (time.Duration, error) {
		host := c.host(c.nextHost())
		return elapsed(func() error {
			if err := c.createIngressRoute(ctx, host); err != nil {
				return err
			}
			return awaitAddress(ctx, nameServer, host, currentAddress)
		})
	})
}

func (c *cluster) ingressRoutes() dynamic.ResourceInterface {
	resource := schema.GroupVersionResource{Group: "traefik.io", Version: "v1alpha1", Resource: "ingressroutes"}
	return c.api.Dynamic.Resource(resource).Namespace("default")
}

// createIngressRoutes installs Traefik's CRDs, and creates n IngressRoutes in place of the cluster's Ingresses.
func (b *bench) createIngressRoutes(ctx context.Context, c *cluster, n int) error {
	crds, err := stack.TraefikCRDs()
	if err != nil {
		return err
	}
	if err := c.api.ApplyCRDs(ctx, crds); err != nil {
		return err
	}
	b.logf("  creating %d IngressRoutes", n)
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(concurrentRequests)
	for ; c.hostCount < n; c.hostCount++ {
		host := c.host(c.hostCount)
		g.Go(func() error { return c.createIngressRoute(ctx, host) })
	}
	return g.Wait()
}

// createIngressRoute creates an IngressRoute. Its name is its host.
func (c *cluster) createIngressRoute(ctx context.Context, host string) error {
	_, err := c.ingressRoutes().Create(ctx, &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "traefik.io/v1alpha1", "kind": "IngressRoute", "metadata": map[string]any{"name": host, "annotations": c.routeAnnotations},
		"spec": map[string]any{"routes": []any{map[string]any{"kind": "Rule", "match": "Host(`" + host + "`)"}}},
	}}, metav1.CreateOptions{})
	return err
}

// setLoadBalancer writes Traefik's Service with this address.
func (c *cluster) setLoadBalancer(ctx context.Context, address string) error {
	return c.api.ApplyYAML(ctx, `apiVersion: v1
kind: Service
metadata: {name: traefik}
spec: {type: LoadBalancer, ports: [{port: 443}]}
status: {loadBalancer: {ingress: [{ip: `+address+`}]}}`)
}
