package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/sleep"
)

// The settings of the chart for backend coredns, for a directory and a port.
const (
	ownNamesCorefile = appsZone + ":%[2]d {\n bind 127.0.0.1\n file %[1]s/db." + appsZone + " {\n reload 200ms\n }\n}\n"
	ownNamesConfig   = "views: [{name: default, zones: [" + appsZone + "], prefer: [ingress, service],\n" +
		"  backend: {file: {directory: %s, localServer: ns.*}}}]\nrails: {deleteAfter: 0s, maxDeleteMin: 999999}\n"
	ownNamesTemplate = `--fqdn-template={{if eq .Kind "Service"}}{{.Name}}.{{.Namespace}}.` + appsZone + `{{end}}`
)

// ownNames measures the CoreDNS in the webhook's pod.
func (b *bench) ownNames(ctx context.Context) ([]row, error) {
	c, err := b.startCluster(ctx)
	if err != nil {
		return nil, err
	}
	if err := b.createIngresses(ctx, c, b.nameCount/10); err != nil {
		return nil, err
	}
	r := row{section: mainFigures, work: fmt.Sprintf("an object changes → the cluster's own CoreDNS answers it, %d names", c.hostCount)}
	p, nameServer, err := b.startOwnNames(ctx, c)
	if err != nil {
		return nil, err
	}
	defer p.stop()

	var all samples
	for k := range b.fewSamples() {
		times, err := c.changeEachKind(ctx, nameServer, k)
		if err != nil {
			return nil, p.withLogs(err)
		}
		all = append(all, times...)
	}
	slowest := timeCell(fmt.Sprintf("slowest of %d", len(all)), samples{slices.Max(all)})
	r.limits = []cell{textCell("", "CoreDNS reads the file every 200 ms")}
	r.ours = []cell{timeCell("", all), slowest}
	r.targetWithin(3*time.Second, slowest)
	return []row{r}, nil
}

// startOwnNames starts the programs of the pod, and returns when CoreDNS has all names.
func (b *bench) startOwnNames(ctx context.Context, c *cluster) (p *pod, nameServer string, err error) {
	directory := filepath.Join(b.stack.Dir, "zones")
	if err := os.Mkdir(directory, 0o700); err != nil {
		return nil, "", err
	}
	port, err := stack.FreePort()
	if err != nil {
		return nil, "", err
	}
	p, err = b.startPod(ctx, c,
		stack.WebhookConfig{ConfigYAML: fmt.Sprintf(ownNamesConfig, directory) + ownershipConfig, Patient: true},
		stack.ExternalDNSConfig{ExtraArgs: []string{ownNamesTemplate, "--combine-fqdn-annotation", "--service-type-filter=LoadBalancer"}})
	if err != nil {
		return nil, "", err
	}
	nameServer = fmt.Sprintf("127.0.0.1:%d", port)
	hasAllNames := func(ctx context.Context) error { return c.awaitSample(ctx, nameServer) }
	_, err = b.stack.RunCoreDNS(ctx, "", b.partName("coredns"), fmt.Sprintf(ownNamesCorefile, directory, port), hasAllNames)
	return p, nameServer, err
}

// changeEachKind returns the times of four changes: a new and a changed Ingress, and a new and a deleted load balancer.
func (c *cluster) changeEachKind(ctx context.Context, nameServer string, k int) (samples, error) {
	const maxPause, service = 2 * time.Second, "traefik.default." + appsZone
	added, err := c.latency(ctx, nameServer, 1, maxPause, c.newIngress)
	if err != nil {
		return nil, err
	}
	changed, err := c.latency(ctx, nameServer, 1, maxPause, c.existingIngress)
	if err != nil {
		return nil, err
	}
	all := slices.Concat(added, changed)
	for _, step := range []struct{ change, await func() error }{
		{
			func() error { return c.setLoadBalancer(ctx, loadBalancerAddress(k)) },
			func() error { return awaitAddress(ctx, nameServer, service, loadBalancerAddress(k)) },
		},
		{
			func() error {
				return c.api.Clientset.CoreV1().Services("default").Delete(ctx, "traefik", metav1.DeleteOptions{})
			},
			func() error { return awaitNoAddress(ctx, nameServer, service) },
		},
	} {
		if err := sleep.For(ctx, rand.N(maxPause)); err != nil {
			return nil, err
		}
		if err := all.add(step.change, step.await); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func awaitNoAddress(ctx context.Context, nameServer, name string) error {
	return poll(ctx, func(ctx context.Context) error {
		got, err := stack.Query(ctx, nameServer, name, "A")
		if err == nil && len(got) > 0 {
			err = fmt.Errorf("%s still answers %s with %v", nameServer, name, got)
		}
		return err
	})
}
