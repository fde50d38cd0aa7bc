package main

import (
	"context"
	"fmt"
	"net"
	"time"

	"k8s.io/client-go/dynamic"

	"github.com/spokedns/spokedns/e2e/release"
	"github.com/spokedns/spokedns/e2e/stack"
)

// clusterScene is the default scene in a cluster with running pods, installed by helm from the examples.
type clusterScene struct {
	*release.Environment
	internal string // address of the central DNS, as reached from this machine
}

// inCluster is the scene of the charts.
func inCluster(dir string) (string, scene) {
	return "one zone, two audiences, in a cluster", &clusterScene{Environment: release.New(dir)}
}

func (c *clusterScene) exited() <-chan error { return nil }

func (c *clusterScene) start(ctx context.Context, out *screen) error {
	err := out.steps(ctx, []step{
		{"our images, from this checkout", c.Build},
		{"a Kubernetes cluster with running pods", func(ctx context.Context) error { return c.StartCluster(ctx) }},
		{"the Gateway API's definitions", c.gatewayAPI},
		{"BIND: the public DNS of example.org", c.StartServers},
	})
	if err != nil {
		return err
	}

	scenarios := map[string]release.Scenario{}
	for _, s := range c.Scenarios("", nil) {
		scenarios[s.Namespace] = s
	}
	spoke := scenarios[release.Spoke]
	spoke.Set = append(spoke.Set, `webhook.externalDNS.sources=["ingress","service","gateway-httproute"]`)
	err = out.steps(ctx, []step{
		{"helm install: landscape-center, the internal DNS", c.install(scenarios[release.Center])},
		{"helm install: split-horizon, external-dns and our webhook", c.install(spoke)},
	})
	if err != nil {
		return err
	}

	objects, err := dynamic.NewForConfig(c.Cluster.Config)
	if err != nil {
		return err
	}
	go cloud{objects}.run(ctx)
	c.internal, err = c.Addr(ctx, release.Center, release.Release+"-central-dns")
	return err
}

func (c *clusterScene) gatewayAPI(ctx context.Context) error {
	file, err := stack.GatewayAPICRDs("standard")
	if err != nil {
		return err
	}
	_, err = c.Kubectl(ctx, "apply", "--server-side", "--filename", file)
	return err
}

// install installs the scenario and waits for its pods.
func (c *clusterScene) install(s release.Scenario) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := c.Install(ctx, s); err != nil {
			return err
		}
		_, err := c.Kubectl(ctx, "wait", "--for=condition=Ready", "pod", "--namespace", s.Namespace,
			"--selector=app.kubernetes.io/part-of=spokedns", "--timeout=2m")
		return err
	}
}

func (c *clusterScene) play(ctx context.Context, out *screen) (bool, error) {
	rows, err := deploySamples(ctx, out, c.Public.Addr, c.internal, time.Minute, func(manifests string) error {
		_, err := c.Cluster.Kubectl(ctx, manifests, "apply", "--filename", "-")
		return err
	})
	if err != nil {
		return false, err
	}
	pods, err := c.Kubectl(ctx, "get", "pods", "--all-namespaces", "--selector=app.kubernetes.io/part-of=spokedns")
	if err != nil {
		return false, err
	}
	out.printf("\n%s", out.dim(pods))
	return show(out, rows), nil
}

// printNextSteps prints commands to try.
func (c *clusterScene) printNextSteps(out *screen) {
	out.printf("  Everything runs until Ctrl-C. Publish a name of your own, and query the public DNS server for it:\n\n")
	out.printf("    %s\n", out.bold(fmt.Sprintf("export KUBECONFIG=%s", c.Cluster.Kubeconfig)))
	out.printf("    %s\n", out.bold("kubectl create ingress hello --class=public --rule='hello.example.org/*=hello:80'"))
	host, port, _ := net.SplitHostPort(c.Public.Addr)
	out.printf("    %s\n\n", out.bold(fmt.Sprintf("dig @%s -p %s +short hello.example.org", host, port)))
	out.printf("  %s\n", out.dim(fmt.Sprintf("What was installed: helm list -A. Internal DNS: %s. Charts: %s", c.internal, c.Package.Dir)))
}
