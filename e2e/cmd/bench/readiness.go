package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	discoveryv1 "k8s.io/api/discovery/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/external-dns/endpoint"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/webhook/policy"
)

const (
	readyTTL     = 2 * time.Second
	otherAddress = "203.0.113.9" // of the cluster that keeps its pods
)

// The number of addresses in an answer.
const (
	otherClusterOnly = 1
	bothClusters     = 2
)

func sharingConfig(nameServer, ruleSettings string) string {
	rule := fmt.Sprintf("{action: keep, %s, ttl: %s}", ruleSettings, readyTTL)
	return viewConfig(appsZone, stack.RFC2136Backend(benchKey(), nameServer), rule) + "externalDNS: {txtOwnerID: e2e}\n"
}

// readiness measures from the EndpointSlice without a ready pod until the shared names are answered without the cluster's addresses.
func (b *bench) readiness(ctx context.Context) ([]row, error) {
	c, err := b.startCluster(ctx, rbacv1.PolicyRule{
		APIGroups: []string{"discovery.k8s.io"}, Resources: []string{"endpointslices"}, Verbs: []string{"get", "list", "watch"},
	})
	if err != nil {
		return nil, err
	}
	if err := b.createIngresses(ctx, c, b.nameCount/10); err != nil {
		return nil, err
	}
	nameServer, err := b.startZones(ctx, zoneFile{name: appsZone})
	if err != nil {
		return nil, err
	}
	if err := publishElsewhere(ctx, c, nameServer, &policy.Share{Mode: policy.ShareAll}); err != nil {
		return nil, err
	}
	if err := c.setReady(ctx, true); err != nil {
		return nil, err
	}

	p, err := b.startPod(ctx, c,
		stack.WebhookConfig{ConfigYAML: sharingConfig(nameServer, "share: true, ready: true")},
		stack.ExternalDNSConfig{Sources: []string{"ingress"}, Interval: time.Hour, NoPrefix: true})
	if err != nil {
		return nil, err
	}
	defer p.stop()
	if err := c.awaitAddresses(ctx, nameServer, bothClusters); err != nil {
		return nil, p.withLogs(err)
	}

	removed, added, err := c.toggleReadiness(ctx, nameServer, b.slowRepeats())
	if err != nil {
		return nil, p.withLogs(err)
	}

	r := row{
		work:  fmt.Sprintf("last ready pod gone → %d shared names answered without its cluster", c.hostCount),
		peers: []cell{textCell("the project k8gb", "its interval, 30 s by default")},
		ours:  []cell{timeCell("", removed), timeCell("added again, after its delay", added)},
	}
	r.targetWithin(2*time.Second, r.ours[0])
	r.targetWithin(2*time.Second, r.ours[1])
	return []row{r}, nil
}

// toggleReadiness repeatedly makes the only pod unready and ready again. It returns the times until the cluster's addresses are removed
// from DNS, and until they are added again.
func (c *cluster) toggleReadiness(ctx context.Context, nameServer string, repeats int) (removed, added samples, err error) {
	setAndAwait := func(ready bool, addressCount int) (time.Duration, error) {
		return elapsed(func() error {
			if err := c.setReady(ctx, ready); err != nil {
				return err
			}
			return c.awaitAddresses(ctx, nameServer, addressCount)
		})
	}

	const ready, unready = true, false
	delay := readyTTL // the webhook waits on purpose before it adds an address again, twice as long each time
	for range repeats {
		took, err := setAndAwait(unready, otherClusterOnly)
		if err != nil {
			return nil, nil, err
		}
		removed = append(removed, took)

		took, err = setAndAwait(ready, bothClusters)
		if err != nil {
			return nil, nil, err
		}
		added = append(added, max(0, took-delay))
		delay *= 2
	}
	return removed, added, nil
}

// publishElsewhere publishes the hosts from another cluster, too.
func publishElsewhere(ctx context.Context, c *cluster, nameServer string, share *policy.Share) error {
	const clusterNumber = 1
	other, err := newPublisher(nameServer, appsZone, clusterNumber, share)
	if err != nil {
		return err
	}
	defer other.backend.Close()
	var eps []*endpoint.Endpoint
	for k := range c.hostCount {
		owner := endpoint.NewEndpoint("a-"+c.host(k), endpoint.RecordTypeTXT, `"heritage=external-dns,external-dns/owner=cluster-1"`)
		owner.Labels["ownedRecord"] = c.host(k)
		address := endpoint.NewEndpointWithTTL(c.host(k), endpoint.RecordTypeA, endpoint.TTL(readyTTL/time.Second), otherAddress)
		eps = append(eps, address, owner)
	}
	return other.publish(ctx, eps)
}

// awaitAddresses waits until a sample of the hosts has n addresses, including the other cluster's.
func (c *cluster) awaitAddresses(ctx context.Context, nameServer string, n int) error {
	return c.sample(func(k int) error {
		return stack.Eventually(ctx, 3*time.Minute, func(ctx context.Context) error {
			got, err := stack.Query(ctx, nameServer, c.host(k), "A")
			if err != nil {
				return err
			}
			if len(got) != n || !slices.Contains(got, otherAddress) {
				return fmt.Errorf("%s has the addresses %v, must have %d", c.host(k), got, n)
			}
			return nil
		})
	})
}

// setReady writes the EndpointSlice of the Ingresses' Service, which has one pod.
func (c *cluster) setReady(ctx context.Context, ready bool) error {
	slice := &discoveryv1.EndpointSlice{
		ObjectMeta:  metav1.ObjectMeta{Name: "app-1", Labels: map[string]string{discoveryv1.LabelServiceName: "app"}},
		AddressType: discoveryv1.AddressTypeIPv4,
		Endpoints:   []discoveryv1.Endpoint{{Addresses: []string{"10.0.0.1"}, Conditions: discoveryv1.EndpointConditions{Ready: &ready}}},
	}
	client := c.api.Clientset.DiscoveryV1().EndpointSlices("default")
	_, err := client.Create(ctx, slice, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		_, err = client.Update(ctx, slice, metav1.UpdateOptions{})
	}
	return err
}
