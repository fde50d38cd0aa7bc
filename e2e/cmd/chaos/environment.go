package main

import (
	"context"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"syscall"

	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// namespace contains all objects, including the zonecontroller's ledger.
const namespace = "chaos"

// group is a set of primaries that serve the same zones.
type group struct {
	name      string
	primaries []string
	zones     []string // exist during the whole run; external-dns publishes into the zones named web.*
}

func groups() []group {
	return []group{
		{name: "solo", primaries: []string{"solo"}, zones: []string{"web.solo.example", "big.solo.example"}},
		{name: "pair", primaries: []string{"one", "two"}, zones: []string{"web.pair.example", "big.pair.example"}},
	}
}

// environment contains all processes of a run, and the model.
type environment struct {
	*stack.Stack
	api           *stack.APIServer
	objects       client.Client
	servers       map[string]*server
	follower      *stack.BIND // a secondary of the group "pair", configured by a catalog zone
	controller    *stack.ZoneController
	webhook       *stack.Webhook
	webhookConfig stack.WebhookConfig
	dns           *stack.ExternalDNS
	dnsConfig     stack.ExternalDNSConfig
	model         *model
	otherWriter   *otherWriter
	killed        map[*stack.Part]bool
}

func newEnvironment(dir string) *environment {
	primaries := map[string][]string{}
	for _, g := range groups() {
		primaries[g.name] = g.primaries
	}
	w := &environment{Stack: stack.New(dir), servers: map[string]*server{}, model: newModel(primaries), killed: map[*stack.Part]bool{}}
	w.otherWriter = &otherWriter{environment: w, pending: map[rrsetRef]string{}}
	return w
}

// start starts all processes, and creates the permanent zones.
func (w *environment) start(ctx context.Context) error {
	steps := []func(context.Context) error{
		w.startCluster, w.startServers, w.startFollower, w.startController, w.startZones, w.startWebhookAndExternalDNS,
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (w *environment) startCluster(ctx context.Context) (err error) {
	if w.api, err = w.APIServer(ctx, stack.APIServerConfig{CRDs: []string{stack.ZoneControllerCRDs()}}); err != nil {
		return err
	}
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		return err
	}
	if w.objects, err = client.New(w.api.Config, client.Options{Scheme: scheme}); err != nil {
		return err
	}
	return w.api.ApplyYAML(ctx, "{apiVersion: v1, kind: Namespace, metadata: {name: "+namespace+"}}")
}

// startServers starts the primaries. The second of a group runs the latest BIND.
func (w *environment) startServers(ctx context.Context) error {
	versions, err := stack.BINDVersions(ctx)
	if err != nil {
		return err
	}
	for _, g := range groups() {
		for i, name := range g.primaries {
			s, err := newServer(ctx, w.Stack, name, versions[min(i, len(versions)-1)])
			if err != nil {
				return err
			}
			w.servers[name] = s
			err = w.api.ApplyPrimary(ctx, stack.Primary{
				Name: name, Namespace: namespace, Label: "home: " + g.name,
				Key: s.Key, Address: s.dns.address(), TransferAddress: s.Addr, Control: s.control.address(),
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *environment) startFollower(ctx context.Context) (err error) {
	var primaries []string
	for _, p := range []string{"one", "two"} {
		host, port, _ := net.SplitHostPort(w.servers[p].Addr)
		primaries = append(primaries, fmt.Sprintf("%s port %s key %q;", host, port, w.servers[p].Key.Name))
	}
	from := strings.Join(primaries, " ")
	w.follower, err = w.BIND(ctx, stack.BINDConfig{
		Name:       "follower",
		Options:    fmt.Sprintf(`catalog-zones { zone "catalog.pair" default-primaries { %s } min-update-interval 0; }; request-ixfr no;`, from),
		Statements: fmt.Sprintf(`zone "catalog.pair" { type secondary; file "catalog.db"; primaries { %s }; };`, from),
	})
	if err != nil {
		return err
	}
	return w.api.ApplyYAML(ctx, w.follower.Key.SecretYAML("follower", namespace)+fmt.Sprintf(`
---
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSServer
metadata: {name: follower, namespace: %s, labels: {home: pair}}
spec:
  role: Secondary
  address: %q
  tsig: {name: follower}
  control: {catalog: {zone: catalog.pair}}
`, namespace, w.follower.Addr))
}

func (w *environment) startController(ctx context.Context) (err error) {
	w.controller, err = w.ZoneController(ctx, stack.ZoneControllerConfig{
		Cluster: w.api, Namespace: namespace, Args: []string{"--probe=1s", "--log-level=debug"},
	})
	return err
}

// startZones creates the permanent zones with records of other writers, and takes a first backup of each server.
func (w *environment) startZones(ctx context.Context) error {
	for _, g := range groups() {
		for _, zone := range g.zones {
			if err := w.makeZone(ctx, zone, g.name); err != nil {
				return err
			}
		}
	}
	for _, g := range groups() {
		for _, name := range g.primaries {
			for _, zone := range g.zones {
				err := stack.EventuallyAnswers(ctx, w.servers[name].Addr, "ns1."+zone, "A", "192.0.2.53")
				if err != nil {
					return fmt.Errorf("%w\n%s", err, w.controller.LogTail(20))
				}
			}
			if err := w.otherWriter.populate(ctx, name, "big."+g.name+".example"); err != nil {
				return err
			}
			if err := w.doOnServer(ctx, w.servers[name], "backup", ""); err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *environment) startWebhookAndExternalDNS(ctx context.Context) (err error) {
	config := "views:\n"
	for _, g := range groups() {
		var servers []string
		for _, name := range g.primaries {
			servers = append(servers, w.servers[name].dns.address())
		}
		key := w.servers[g.primaries[0]].Key
		config += fmt.Sprintf(`- name: %s
  zones: [web.%[1]s.example]
  ttl: 1m
  rules: [{action: keep}]
  backend:
    %[2]s
`, g.name, stack.RFC2136Backend(key, servers...))
	}

	w.webhookConfig = stack.WebhookConfig{Cluster: w.api, ConfigYAML: config}
	if w.webhook, err = w.Webhook(ctx, w.webhookConfig); err != nil {
		return err
	}
	w.webhookConfig.APIPort = w.webhook.APIPort // a restarted webhook must listen on the same port

	w.dnsConfig = stack.ExternalDNSConfig{Cluster: w.api, WebhookURL: w.webhook.Labelled, Sources: []string{"ingress"}}
	w.dns, err = w.ExternalDNS(ctx, w.dnsConfig)
	return err
}

// stop stops all processes and unmounts the servers' disks, so that the directory can be removed.
func (w *environment) stop() {
	w.Close()
	for name := range w.servers {
		_ = syscall.Unmount(filepath.Join(w.Dir, name), syscall.MNT_DETACH)
	}
}
