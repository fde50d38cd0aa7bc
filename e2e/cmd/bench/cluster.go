package main

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	networkingv1 "k8s.io/api/networking/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/sleep"
)

// appsZone is the zone of the Ingresses' hosts.
const appsZone = "apps.test"

// ingressClass is the class that the values of the README publish.
const ingressClass = "public"

// concurrentRequests is the number of objects that are created at a time.
const concurrentRequests = 16

// cluster is an API server with Ingresses, one host each, numbered from 0. It has no nodes.
type cluster struct {
	api                   *stack.APIServer
	webhook               string // path of the program
	webhookKubeconfig     string
	externalDNSKubeconfig string
	values                values         // of new installations
	hasLease              bool           // see startClusterOfChart
	hostCount             int            // number of Ingresses
	routeAnnotations      map[string]any // of new IngressRoutes

	firstAddress func(k int) string // of the Ingresses from createIngresses

	mu        sync.Mutex
	addresses map[int]string // in the status of each Ingress
}

// startCluster starts a cluster in which the webhook has its usual permissions and these additional ones.
func (b *bench) startCluster(ctx context.Context, permissions ...rbacv1.PolicyRule) (*cluster, error) {
	c := &cluster{addresses: map[int]string{}, values: values{config: classConfig, sources: []string{"ingress"}}}
	c.firstAddress = func(k int) string { return hostAddress(k, firstGeneration) }
	var err error
	if c.webhook = b.webhook; c.webhook == "" {
		if c.webhook, err = stack.Program(ctx, "webhook"); err != nil {
			return nil, err
		}
	}
	if c.api, err = b.stack.APIServer(ctx, stack.APIServerConfig{}); err != nil {
		return nil, err
	}
	if c.webhookKubeconfig, err = c.api.WebhookIdentity(ctx, permissions...); err != nil {
		return nil, err
	}
	c.externalDNSKubeconfig, err = c.api.ExternalDNSIdentity(ctx)
	return c, err
}

// startClusterOfChart starts a cluster in which the webhook has a Lease and DNSNames, as with the chart's defaults.
func (b *bench) startClusterOfChart(ctx context.Context) (*cluster, error) {
	c, err := b.startCluster(ctx,
		stack.UseLeases(),
		rbacv1.PolicyRule{APIGroups: []string{"dns.spokedns.io"}, Resources: []string{"dnsnames"}, Verbs: []string{"*"}})
	if err != nil {
		return nil, err
	}
	c.hasLease = true
	return c, c.api.ApplyCRDs(ctx, filepath.Join(stack.Root(), "charts", "webhook", "crds"))
}

// startPodOfChart is startPod with the chart's settings. Like the kubelet, it starts external-dns as soon as the webhook listens.
func (b *bench) startPodOfChart(ctx context.Context, c *cluster, program, config string, sources []string) (*pod, error) {
	w := stack.WebhookConfig{Program: program, ConfigYAML: config, Patient: true, Args: []string{"--idle-wait=5m"}}
	if c.hasLease {
		const lease = "webhook"
		w.Args, w.Env = append(w.Args, "--lease="+lease), []string{"STATE_LEASE=" + lease, "SINGLE_REPLICA=true", "STANDBY_WAIT=24h"}
		w.Unready = true
	}
	return b.startPod(ctx, c, w, stack.ExternalDNSConfig{Sources: sources, ExtraArgs: []string{"--webhook-provider-read-timeout=25h"}})
}

// pod is a webhook and its external-dns, which the chart would run in one pod. Here they are local processes.
type pod struct {
	webhook    *stack.Webhook
	dns        *stack.ExternalDNS
	dnsStarted time.Time
}

// startPod starts both programs, and connects them to the cluster and to each other.
func (b *bench) startPod(ctx context.Context, c *cluster, w stack.WebhookConfig, dns stack.ExternalDNSConfig) (*pod, error) {
	program, err := b.withChartMemory(cmp.Or(w.Program, c.webhook))
	if err != nil {
		return nil, err
	}
	w.Name, w.Program, w.Kubeconfig = b.partName("webhook"), program, c.webhookKubeconfig
	if w, err = c.api.DescribePod(ctx, w, dns); err != nil {
		return nil, err
	}
	webhook, err := b.stack.Webhook(ctx, w)
	if err != nil {
		return nil, err
	}

	p := &pod{webhook: webhook, dnsStarted: time.Now()}
	dns.Name = b.partName("external-dns")
	dns.Kubeconfig = c.externalDNSKubeconfig
	dns.WebhookURL = webhook.Labelled
	p.dns, err = b.startExternalDNS(ctx, dns)
	return p, err
}

func (p *pod) withLogs(err error) error {
	return fmt.Errorf("%w\n%s\n%s", err, p.dns.LogTail(5), p.webhook.LogTail(5))
}

func (p *pod) stop() {
	p.dns.Stop()
	p.webhook.Stop()
}

// viewConfig returns a webhook configuration with one view. The rules are the items of a YAML flow sequence.
func viewConfig(zone, backend, rules string) string {
	return fmt.Sprintf(`views:
  - name: public
    zones: [%s]
    addresses: [public, private]
    backend:
      %s
    rules: [%s]
`, zone, backend, rules)
}

func (c *cluster) host(k int) string { return fmt.Sprintf("app%06d.%s", k, appsZone) }

// createIngresses creates Ingresses with addresses until the cluster has n.
func (b *bench) createIngresses(ctx context.Context, c *cluster, n int) error {
	b.logf("  creating %d Ingresses", n-c.hostCount)
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(concurrentRequests)
	for ; c.hostCount < n; c.hostCount++ {
		k := c.hostCount
		g.Go(func() error {
			if err := c.createIngress(ctx, k); err != nil {
				return err
			}
			return c.setAddress(ctx, k, c.firstAddress(k))
		})
	}
	return g.Wait()
}

func (c *cluster) createIngress(ctx context.Context, k int) error {
	service := &networkingv1.IngressServiceBackend{Name: "app", Port: networkingv1.ServiceBackendPort{Number: 80}}
	_, err := c.api.Clientset.NetworkingV1().Ingresses("default").Create(ctx, &networkingv1.Ingress{
		ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprintf("app%06d", k)},
		Spec: networkingv1.IngressSpec{
			IngressClassName: new(ingressClass),
			DefaultBackend:   &networkingv1.IngressBackend{Service: service},
			Rules:            []networkingv1.IngressRule{{Host: c.host(k)}},
		},
	}, metav1.CreateOptions{})
	return err
}

// setAddress writes the status as an ingress controller does.
func (c *cluster) setAddress(ctx context.Context, k int, address string) error {
	patch := fmt.Sprintf(`{"status":{"loadBalancer":{"ingress":[{"ip":%q}]}}}`, address)
	if address == "" {
		patch = `{"status":{"loadBalancer":{"ingress":[]}}}`
	}
	c.mu.Lock()
	c.addresses[k] = address
	c.mu.Unlock()
	_, err := c.api.Clientset.NetworkingV1().Ingresses("default").Patch(ctx, fmt.Sprintf("app%06d", k), types.MergePatchType,
		[]byte(patch), metav1.PatchOptions{}, "status")
	return err
}

// awaitSample waits until DNS answers a sample of the hosts with their addresses.
func (c *cluster) awaitSample(ctx context.Context, nameServer string) error {
	return c.sample(func(k int) error { return awaitAddress(ctx, nameServer, c.host(k), c.answer(k)) })
}

// awaitOwner waits until a host has its ownership record. external-dns's own provider writes these after all addresses.
func awaitOwner(ctx context.Context, nameServer, host string) error {
	return poll(ctx, func(ctx context.Context) error {
		got, err := stack.Query(ctx, nameServer, "_owner-a."+host, "TXT")
		if err == nil && len(got) == 0 {
			err = fmt.Errorf("%s has no ownership record of %s", nameServer, host)
		}
		return err
	})
}

// timeWithdrawal gives an Ingress a class that the rules exclude, and returns the time until DNS no longer answers its name. Then it
// publishes the name again.
func (c *cluster) timeWithdrawal(ctx context.Context, nameServer string) (time.Duration, error) {
	k := rand.IntN(c.hostCount)
	setClass := func(class string) error {
		_, err := c.api.Clientset.NetworkingV1().Ingresses("default").Patch(ctx, fmt.Sprintf("app%06d", k), types.MergePatchType,
			fmt.Appendf(nil, `{"spec":{"ingressClassName":%q}}`, class), metav1.PatchOptions{})
		return err
	}
	isGone := func(ctx context.Context) error {
		if got, _ := stack.Query(ctx, nameServer, c.host(k), "A"); len(got) > 0 {
			return fmt.Errorf("%s still answers %s", nameServer, c.host(k))
		}
		return nil
	}
	took, err := elapsed(func() error { return cmp.Or(setClass("internal"), poll(ctx, isGone)) })
	return took, cmp.Or(err, setClass(ingressClass), awaitAddress(ctx, nameServer, c.host(k), c.answer(k)))
}

// answer returns the address that DNS must have for a host.
func (c *cluster) answer(k int) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return cmp.Or(c.values.firewall, c.addresses[k])
}

// sample checks about a hundred Ingresses, including the first and the last.
func (c *cluster) sample(check func(k int) error) error {
	stride := max(1, c.hostCount/100)
	for k := 0; k < c.hostCount; k += stride {
		if err := check(k); err != nil {
			return err
		}
	}
	return check(c.hostCount - 1)
}

// existingIngress returns a random Ingress.
func (c *cluster) existingIngress(context.Context) (int, error) { return rand.IntN(c.hostCount), nil }

// newIngress creates an Ingress without an address.
func (c *cluster) newIngress(ctx context.Context) (int, error) {
	k := c.nextHost()
	return k, c.createIngress(ctx, k)
}

func (c *cluster) nextHost() int {
	c.hostCount++
	return c.hostCount - 1
}

// newNames measures one new name after the other.
func (c *cluster) newNames(ctx context.Context, nameServer string, times int) (samples, error) {
	return afterPauses(ctx, times, func() (time.Duration, error) { return c.timeNewName(ctx, nameServer, c.nextHost()) })
}

// afterPauses repeats a measurement, with pauses like those of latency.
func afterPauses(ctx context.Context, times int, measure func() (time.Duration, error)) (all samples, _ error) {
	for _, i := range rand.Perm(times) {
		if err := sleep.For(ctx, spreadPause(i, times, 3*time.Second)); err != nil {
			return nil, err
		}
		took, err := measure()
		if err != nil {
			return nil, err
		}
		all = append(all, took)
	}
	return all, nil
}

// timeNewName creates an Ingress, gives it an address at once, and returns the time until DNS answers its name. That time includes the
// creation, because a rule can publish an Ingress before it has an address.
func (c *cluster) timeNewName(ctx context.Context, nameServer string, k int) (time.Duration, error) {
	return elapsed(func() error {
		if err := cmp.Or(c.createIngress(ctx, k), c.setAddress(ctx, k, hostAddress(k, firstGeneration))); err != nil {
			return err
		}
		return awaitAddress(ctx, nameServer, c.host(k), c.answer(k))
	})
}

// latency gives one Ingress after the other a new address, and measures the time until DNS answers it. Its pauses are evenly
// spread up to maxPause, to cover the intervals of the programs. With random ones, the median would need hundreds of samples.
func (c *cluster) latency(
	ctx context.Context, nameServer string, times int, maxPause time.Duration, next func(context.Context) (int, error),
) (samples, error) {
	var all samples
	for _, i := range rand.Perm(times) {
		k, err := next(ctx)
		if err != nil {
			return nil, err
		}
		address := fmt.Sprintf("10.255.%d.%d", rand.IntN(256), rand.IntN(256))
		if err := sleep.For(ctx, spreadPause(i, times, maxPause)); err != nil {
			return nil, err
		}
		change := func() error { return c.setAddress(ctx, k, address) }
		await := func() error { return awaitAddress(ctx, nameServer, c.host(k), address) }
		if err := all.add(change, await); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// spreadPause returns pause i of n, which are evenly spread up to longest.
func spreadPause(i, n int, longest time.Duration) time.Duration {
	return longest * time.Duration(2*i+1) / time.Duration(2*n)
}

// awaitAddress waits until the server answers the name with only this address.
func awaitAddress(ctx context.Context, nameServer, name, address string) error {
	return poll(ctx, func(ctx context.Context) error { return checkAddress(ctx, nameServer, name, address) })
}

func checkAddress(ctx context.Context, nameServer, name, address string) error {
	typ := "A"
	if strings.Contains(address, ":") {
		typ = "AAAA"
	}
	got, err := stack.Query(ctx, nameServer, name, typ)
	if err == nil && (len(got) != 1 || got[0] != address) {
		err = fmt.Errorf("%s answers %s with %v, must be %s", nameServer, name, got, address)
	}
	return err
}

// fullBuild is the variant of external-dns that has all its libraries, like the released one.
const fullBuild = "full"

func (b *bench) startExternalDNS(ctx context.Context, c stack.ExternalDNSConfig) (*stack.ExternalDNS, error) {
	c.Version = fullBuild
	return b.stack.ExternalDNS(ctx, c)
}
