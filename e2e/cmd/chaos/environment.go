package main

import (
	"context"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"syscall"

	rbacv1 "k8s.io/api/rbac/v1"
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

	deletedRecords map[string]string // the manifests of deleted DNSRecords, by their names
}

func newEnvironment(dir string) *environment {
	primaries := map[string][]string{}
	for _, g := range groups() {
		primaries[g.name] = g.primaries
	}
	env := &environment{Stack: stack.New(dir), servers: map[string]*server{}, model: newModel(primaries), killed: map[*stack.Part]bool{}}
	env.otherWriter = &otherWriter{environment: env, pending: map[rrsetRef]string{}}
	return env
}

// start starts all processes, and creates the permanent zones.
func (env *environment) start(ctx context.Context) error {
	steps := []func(context.Context) error{
		env.startCluster, env.startServers, env.startFollower, env.startController, env.startZones, env.startWebhookAndExternalDNS,
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (env *environment) startCluster(ctx context.Context) (err error) {
	if env.api, err = env.APIServer(ctx, stack.APIServerConfig{CRDs: []string{stack.ZoneControllerCRDs()}}); err != nil {
		return err
	}
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		return err
	}
	if env.objects, err = client.New(env.api.Config, client.Options{Scheme: scheme}); err != nil {
		return err
	}
	return env.api.ApplyYAML(ctx, "{apiVersion: v1, kind: Namespace, metadata: {name: "+namespace+"}}")
}

// startServers starts the primaries. The second of a group runs the latest BIND.
func (env *environment) startServers(ctx context.Context) error {
	versions, err := stack.BINDVersions(ctx)
	if err != nil {
		return err
	}
	for _, g := range groups() {
		for i, name := range g.primaries {
			version := versions[min(i, len(versions)-1)] // some systems have only one version
			s, err := newServer(ctx, env.Stack, name, version)
			if err != nil {
				return err
			}
			env.servers[name] = s
			err = env.api.ApplyPrimary(ctx, stack.Primary{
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

func (env *environment) startFollower(ctx context.Context) (err error) {
	var primaries []string
	for _, p := range []string{"one", "two"} {
		host, port, _ := net.SplitHostPort(env.servers[p].Addr)
		primaries = append(primaries, fmt.Sprintf("%s port %s key %q;", host, port, env.servers[p].Key.Name))
	}
	from := strings.Join(primaries, " ")
	env.follower, err = env.BIND(ctx, stack.BINDConfig{
		Name:       "follower",
		Options:    fmt.Sprintf(`catalog-zones { zone "catalog.pair" default-primaries { %s } min-update-interval 0; }; request-ixfr no;`, from),
		Statements: fmt.Sprintf(`zone "catalog.pair" { type secondary; file "catalog.db"; primaries { %s }; };`, from),
	})
	if err != nil {
		return err
	}
	return env.api.ApplyYAML(ctx, env.follower.Key.SecretYAML("follower", namespace)+fmt.Sprintf(`
---
apiVersion: dns.spokedns.io/v1alpha1
kind: DNSServer
metadata: {name: follower, namespace: %s, labels: {home: pair}}
spec:
  role: Secondary
  address: %q
  tsig: {name: follower}
  control: {catalog: {zone: catalog.pair}}
`, namespace, env.follower.Addr))
}

func (env *environment) startController(ctx context.Context) (err error) {
	env.controller, err = env.ZoneController(ctx, stack.ZoneControllerConfig{
		Cluster: env.api, Namespace: namespace, Args: []string{"--probe=1s", "--log-level=debug"},
	})
	return err
}

// startZones creates the permanent zones with records of other writers, and takes a first backup of each server.
func (env *environment) startZones(ctx context.Context) error {
	for _, g := range groups() {
		for _, zone := range g.zones {
			if err := env.makeZone(ctx, zone, g.name); err != nil {
				return err
			}
		}
	}
	for _, g := range groups() {
		for _, name := range g.primaries {
			for _, zone := range g.zones {
				err := stack.EventuallyAnswers(ctx, env.servers[name].Addr, "ns1."+zone, "A", "192.0.2.53")
				if err != nil {
					return fmt.Errorf("%w\n%s", err, env.controller.LogTail(20))
				}
			}
			if err := env.otherWriter.populate(ctx, name, "big."+g.name+".example"); err != nil {
				return err
			}
			if err := env.backUpServer(ctx, env.servers[name]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (env *environment) startWebhookAndExternalDNS(ctx context.Context) (err error) {
	// Without the Lease and the owner ID, which the chart sets, a restarted webhook awaits a restore for longer than a round may take. The
	// model of the zones has no heartbeats.
	config := `server: {stateLease: spokedns-webhook}
externalDNS: {txtOwnerID: e2e, txtPrefix: '_owner-%{record_type}.', txtWildcardReplacement: any}
heartbeat: false
views:
`
	for _, g := range groups() {
		var servers []string
		for _, name := range g.primaries {
			servers = append(servers, env.servers[name].dns.address())
		}
		key := env.servers[g.primaries[0]].Key
		config += fmt.Sprintf(`- name: %s
  zones: [web.%[1]s.example]
  ttl: 1m
  rules: [{action: keep}]
  backend:
    %[2]s
`, g.name, stack.RFC2136Backend(key, servers...))
	}

	env.webhookConfig = stack.WebhookConfig{
		Cluster: env.api, ConfigYAML: config, Permissions: []rbacv1.PolicyRule{stack.UseLeases()}, Env: []string{"POD_NAMESPACE=" + namespace},
	}
	if env.webhook, err = env.Webhook(ctx, env.webhookConfig); err != nil {
		return err
	}
	env.webhookConfig.APIPort = env.webhook.APIPort // a restarted webhook must listen on the same port

	env.dnsConfig = stack.ExternalDNSConfig{Cluster: env.api, WebhookURL: env.webhook.Labelled, Sources: []string{"ingress"}}
	env.dns, err = env.ExternalDNS(ctx, env.dnsConfig)
	return err
}

// stop stops all processes and unmounts the servers' disks, so that the directory can be removed.
func (env *environment) stop() {
	env.Close()
	for name := range env.servers {
		_ = syscall.Unmount(filepath.Join(env.Dir, name), syscall.MNT_DETACH)
	}
}
