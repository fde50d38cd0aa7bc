// Package landscape runs two clusters with pods and a central DNS. Each cluster publishes its names into one etcd, and corednsconfig makes
// the cluster DNS of both forward the base domain to the central DNS.
package landscape

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/spokedns/spokedns/corednsconfig/central"
	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/e2e/stack/cluster"
)

// Base is the domain of the landscape's names; a cluster's are below <cluster>.<Base>.
const Base = "landscape.example"

// Shared is the zone in which both clusters publish.
const Shared = "all." + Base

// The clusters. West is also the management cluster: it has the DNSForwarding and East's kubeconfig Secret.
const (
	West = "west"
	East = "east"
)

const (
	// Platform is the namespace of the controller, in West.
	Platform = "spokedns"
	dnsPort  = 5353 // port 53 is reserved for each cluster's default upstream
	password = "of-the-demo"
)

// Landscape is a running landscape. In its methods, the parameter name selects a cluster: West or East.
type Landscape struct {
	*stack.Stack
	Clusters map[string]*cluster.Cluster
	// Controller is the running corednsconfig, nil before StartController.
	Controller *stack.Part
	// Installs makes the controller install external-dns and the webhook in both clusters. It replaces calls to Publish.
	Installs bool

	etcd    *stack.Etcd
	config  central.Landscape
	webhook string // path of the program
	program string // of corednsconfig
}

// New returns a landscape that is not started yet. The working directory dir must be on a disk.
func New(dir string) *Landscape {
	return &Landscape{Stack: stack.New(dir), Clusters: map[string]*cluster.Cluster{}, config: central.Landscape{
		Path: "/skydns", Zones: []string{Base}, Clusters: []central.Cluster{{Name: West}, {Name: East}}, SharedZones: []string{Shared},
	}}
}

// Names returns the names of the clusters.
func Names() []string { return []string{West, East} }

// Close stops all processes and both clusters.
func (l *Landscape) Close() {
	l.Stack.Close()
	for _, c := range l.Clusters {
		_ = c.Close() // package cluster tests its own cleanup
	}
}

// Build builds our programs from this checkout.
func (l *Landscape) Build(ctx context.Context) (err error) {
	if l.webhook, err = stack.Program(ctx, "webhook"); err != nil {
		return err
	}
	l.program, err = stack.Program(ctx, "corednsconfig")
	return err
}

// StartClusters starts both clusters concurrently.
func (l *Landscape) StartClusters(ctx context.Context) error {
	var g errgroup.Group
	var mu sync.Mutex
	for _, name := range Names() {
		g.Go(func() error {
			dir := filepath.Join(l.Dir, "cluster-"+name)
			if err := os.Mkdir(dir, 0o700); err != nil {
				return err
			}
			c, err := cluster.Up(ctx, dir, cluster.Options{Name: name})
			if err != nil {
				return fmt.Errorf("cluster %s: %w", name, err)
			}
			mu.Lock()
			defer mu.Unlock()
			l.Clusters[name] = c
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	return l.connect(ctx)
}

// connect adds routes, so that each cluster reaches all addresses of the central DNS, as in a real network.
func (l *Landscape) connect(ctx context.Context) error {
	for _, name := range Names() {
		c := l.Clusters[name]
		for _, addr := range l.Upstreams() {
			if addr == c.HostIP {
				continue
			}
			if _, err := c.Exec(ctx, "ip", "route", "add", addr.String()+"/32", "via", c.HostIP.String()); err != nil {
				return err
			}
		}
	}
	return nil
}

// Upstreams returns the addresses of the central DNS, which are the clusters' HostIPs.
func (l *Landscape) Upstreams() []netip.Addr {
	var addrs []netip.Addr
	for _, name := range Names() {
		addrs = append(addrs, l.Clusters[name].HostIP)
	}
	return addrs
}

// StartCentral starts etcd with its users, and the central CoreDNS.
func (l *Landscape) StartCentral(ctx context.Context) (err error) {
	if l.etcd, err = l.Etcd(ctx, stack.EtcdConfig{RootPassword: password, NoSync: true, Also: l.Upstreams()}); err != nil {
		return err
	}
	root, err := l.etcd.Client()
	if err != nil {
		return err
	}
	defer root.Close()

	l.config.NameServers = l.Upstreams()
	passwords := map[string]string{}
	for _, role := range l.config.Roles() {
		passwords[role.Name] = password
	}
	if _, err := central.Apply(ctx, root, l.config, passwords); err != nil {
		return err
	}
	if _, err := central.Seed(ctx, root, l.config); err != nil {
		return err
	}
	return l.startCoreDNS(ctx)
}

func (l *Landscape) startCoreDNS(ctx context.Context) error {
	server := central.Server{Port: dnsPort, Etcd: central.Etcd{
		Endpoints: []string{l.etcd.Endpoint}, User: l.config.CoreDNSRole(), PasswordEnv: "ETCD_PASSWORD",
	}}
	for _, addr := range l.Upstreams() {
		server.Bind = append(server.Bind, addr.String())
	}
	text, err := central.Corefile(l.config, server)
	if err != nil {
		return err
	}

	addr := netip.AddrPortFrom(l.Upstreams()[0], dnsPort).String()
	ready := func(ctx context.Context) error {
		_, err := stack.Query(ctx, addr, Base, "SOA")
		return err
	}
	_, err = l.RunCoreDNS(ctx, "", "central-coredns", text, ready, "ETCD_PASSWORD="+password)
	return err
}

// Zone returns the zone in which a cluster publishes its names.
func Zone(name string) string { return name + "." + Base }

// Publish runs external-dns and our webhook for a cluster: each LoadBalancer Service gets a name.
func (l *Landscape) Publish(ctx context.Context, name string) error {
	c := l.Clusters[name]
	config := fmt.Sprintf(`views:
  - name: internal
    zones: [%s, %s]
    ttl: 1m
    backend:
      etcd: {endpoints: [%q], prefix: %s, username: %s, password: %s}
    rules: [{action: keep, share: true, ready: true, ttl: 5s}]
externalDNS: {txtOwnerID: %[7]s, txtPrefix: "_owner-%%{record_type}.", txtWildcardReplacement: any}
`, Zone(name), Shared, l.etcd.Endpoint, l.config.Path, l.config.ClusterRole(name), password, name)
	webhook, err := l.Webhook(ctx,
		stack.WebhookConfig{Name: "webhook-" + name, Program: l.webhook, ConfigYAML: config, Kubeconfig: c.Kubeconfig})
	if err != nil {
		return err
	}
	_, err = l.ExternalDNS(ctx, stack.ExternalDNSConfig{
		Name: "external-dns-" + name, Kubeconfig: c.Kubeconfig, WebhookURL: webhook.Labelled, Owner: name, Sources: []string{"service"},
		ExtraArgs: []string{"--service-type-filter=LoadBalancer", "--fqdn-template={{.Name}}." + Zone(name)},
	})
	return err
}

// Expose makes a LoadBalancer Service with an address, as a cloud would.
func (l *Landscape) Expose(ctx context.Context, name, service, address string) error {
	return l.ExposeAs(ctx, name, service, "", address)
}

// ExposeAs is Expose with a host name of its own, and with the pods of a Deployment behind it.
func (l *Landscape) ExposeAs(ctx context.Context, name, service, host, address string) error {
	c := l.Clusters[name]
	annotations, selector := "", "" // both stay empty for Expose
	if host != "" {
		annotations = "annotations: {external-dns.kubernetes.io/hostname: " + host + "}"
		selector = "selector: {app: " + service + "}"
	}
	manifest := fmt.Sprintf(`apiVersion: v1
kind: Service
metadata:
  name: %s
  namespace: default
  %s
spec:
  type: LoadBalancer
  ports: [{port: 80}]
  %s
`, service, annotations, selector)
	if _, err := c.Kubectl(ctx, manifest, "apply", "--filename", "-"); err != nil {
		return err
	}
	_, err := c.Kubectl(ctx, "", "patch", "service", service, "--subresource=status", "--type=merge",
		fmt.Sprintf(`--patch={"status":{"loadBalancer":{"ingress":[{"ip":%q}]}}}`, address))
	return err
}

// Deploy runs a pod that does nothing, and waits until it is ready.
func (l *Landscape) Deploy(ctx context.Context, name, deployment string) error {
	manifest := fmt.Sprintf(`apiVersion: apps/v1
kind: Deployment
metadata: {name: %[1]s, namespace: default}
spec:
  selector:
    matchLabels: {app: %[1]s}
  template:
    metadata:
      labels: {app: %[1]s}
    spec:
      terminationGracePeriodSeconds: 0
      containers: [{name: pause, image: %[2]q}]
`, deployment, cluster.PauseRef)
	if _, err := l.Clusters[name].Kubectl(ctx, manifest, "apply", "--filename", "-"); err != nil {
		return err
	}
	_, err := l.Clusters[name].Kubectl(ctx, "", "rollout", "status", "deployment/"+deployment, "--timeout=120s")
	return err
}

// Scale changes how many pods a Deployment has.
func (l *Landscape) Scale(ctx context.Context, name, deployment string, pods int) error {
	_, err := l.Clusters[name].Kubectl(ctx, "", "scale", "deployment/"+deployment, fmt.Sprintf("--replicas=%d", pods))
	return err
}

// Resolve queries a cluster's DNS Service, and returns the addresses.
func (l *Landscape) Resolve(ctx context.Context, name, host string) ([]string, error) {
	c := l.Clusters[name]
	out, err := c.Exec(ctx, "dig", "+short", "+time=3", "+tries=1", "@"+c.DNSIP.String(), host, "A")
	if err != nil {
		return nil, err
	}
	return strings.Fields(out), nil
}

// ClusterName is a name that every cluster resolves by itself.
const ClusterName = "kubernetes.default.svc." + cluster.Domain

// Corefile returns the Corefile in a cluster's ConfigMap.
func (l *Landscape) Corefile(ctx context.Context, name string) (string, error) {
	return l.Clusters[name].Kubectl(ctx, "", "get", "configmap", "coredns", "--namespace=kube-system", "--output=jsonpath={.data.Corefile}")
}

// Forwarding is the DNSForwarding of the landscape.
func (l *Landscape) Forwarding() string {
	var upstreams []string
	for _, addr := range l.Upstreams() {
		upstreams = append(upstreams, fmt.Sprintf("%q", netip.AddrPortFrom(addr, dnsPort).String()))
	}
	text := fmt.Sprintf(`apiVersion: dns.spokedns.io/v1alpha1
kind: DNSForwarding
metadata: {name: landscape}
spec:
  mode: Apply
  rules:
    - zones: [%s]
      upstreams: [%s]
`, Base, strings.Join(upstreams, ", "))
	if l.Installs {
		text += l.installs()
	}
	return text
}

// StartController stores East's kubeconfig in West, and starts corednsconfig against West.
func (l *Landscape) StartController(ctx context.Context) error {
	west := l.Clusters[West]
	crd := filepath.Join(stack.Root(), "corednsconfig", "api", "v1alpha1", "dns.spokedns.io_dnsforwardings.yaml")
	if _, err := west.Kubectl(ctx, "", "apply", "--filename", crd); err != nil {
		return err
	}

	kubeconfig, err := l.account(ctx, East)
	if err != nil {
		return err
	}
	for _, args := range [][]string{
		{"create", "namespace", Platform},
		{"create", "secret", "generic", East, "--namespace=" + Platform, "--from-file=kubeconfig=" + kubeconfig},
		{"label", "secret", East, "--namespace=" + Platform, "dns.spokedns.io/kubeconfig=true"},
	} {
		if _, err := west.Kubectl(ctx, "", args...); err != nil {
			return err
		}
	}

	if l.Installs {
		if err := l.prepareInstalls(ctx); err != nil {
			return err
		}
	}
	return l.RunController(ctx)
}

// RunController starts the program and waits until it is ready.
func (l *Landscape) RunController(ctx context.Context) error {
	port, err := stack.FreePort()
	if err != nil {
		return err
	}
	listen := fmt.Sprintf("127.0.0.1:%d", port)
	ready := stack.AnswersOK(http.DefaultClient, "http://"+listen+"/readyz")
	cmd := exec.Command(l.program, "run", "--listen="+listen, "--kubeconfig="+l.Clusters[West].Kubeconfig, "--namespace="+Platform,
		"--source=Local,Kubeconfig", "--discover=2s")
	l.Controller, err = l.Start(ctx, "corednsconfig", ready, cmd)
	return err
}

// Plan returns the output of "corednsconfig plan" for one more zone in a cluster.
func (l *Landscape) Plan(ctx context.Context, name, zone string) (string, error) {
	upstream := netip.AddrPortFrom(l.Upstreams()[0], dnsPort).String()
	out, err := exec.CommandContext(ctx, l.program, "plan", "--kubeconfig="+l.Clusters[name].Kubeconfig,
		"--zone="+zone, "--upstream="+upstream).CombinedOutput()
	return string(out), err
}

// Apply creates or updates the DNSForwarding.
func (l *Landscape) Apply(ctx context.Context) error {
	_, err := l.Clusters[West].Kubectl(ctx, l.Forwarding(), "apply", "--filename", "-")
	return err
}

// Delete deletes the DNSForwarding and waits until its rules are removed from every cluster.
func (l *Landscape) Delete(ctx context.Context, within time.Duration) error {
	_, err := l.Clusters[West].Kubectl(ctx, "", "delete", "dnsforwarding", "landscape", "--timeout="+within.String())
	return err
}

// Ready waits until every cluster resolves the base domain.
func (l *Landscape) Ready(ctx context.Context, within time.Duration) error {
	return stack.Eventually(ctx, within, func(ctx context.Context) error {
		out, err := l.Clusters[West].Kubectl(ctx, "", "get", "dnsforwarding", "landscape", "--output=jsonpath={.status.ready}")
		want := fmt.Sprintf("%d/%d", len(Names()), len(Names()))
		if err == nil && out != want {
			err = fmt.Errorf("%q clusters are ready, want %s", out, want)
		}
		return err
	})
}
