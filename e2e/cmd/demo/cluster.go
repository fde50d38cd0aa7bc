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

func (i *clusterScene) exited() <-chan error { return nil }

func (i *clusterScene) start(ctx context.Context, out *screen) error {
	err := out.steps(ctx, []step{
		{"our images, from this checkout", i.Build},
		{"a Kubernetes cluster with running pods", func(ctx context.Context) error { return i.StartCluster(ctx) }},
		{"the Gateway API's definitions", i.gatewayAPI},
		{"BIND: the public DNS of example.org", i.StartServers},
	})
	if err != nil {
		return err
	}

	scenarios := map[string]release.Scenario{}
	for _, s := range i.Scenarios("", nil) {
		scenarios[s.Namespace] = s
	}
	spoke := scenarios[release.Spoke]
	spoke.Set = append(spoke.Set, `webhook.externalDNS.sources=["ingress","service","gateway-httproute"]`)
	err = out.steps(ctx, []step{
		{"helm install: landscape-center, the internal DNS", i.install(scenarios[release.Center])},
		{"helm install: split-horizon, external-dns and our webhook", i.install(spoke)},
	})
	if err != nil {
		return err
	}

	objects, err := dynamic.NewForConfig(i.Cluster.Config)
	if err != nil {
		return err
	}
	go cloud{objects}.run(ctx)
	i.internal, err = i.Addr(ctx, release.Center, release.Release+"-central-dns")
	return err
}

func (i *clusterScene) gatewayAPI(ctx context.Context) error {
	file, err := stack.GatewayAPICRDs("standard")
	if err != nil {
		return err
	}
	_, err = i.Kubectl(ctx, "apply", "--server-side", "--filename", file)
	return err
}

// install installs the scenario and waits for its pods.
func (i *clusterScene) install(s release.Scenario) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := i.Install(ctx, s); err != nil {
			return err
		}
		_, err := i.Kubectl(ctx, "wait", "--for=condition=Ready", "pod", "--namespace", s.Namespace,
			"--selector=app.kubernetes.io/part-of=spokedns", "--timeout=2m")
		return err
	}
}

func (i *clusterScene) play(ctx context.Context, out *screen) (bool, error) {
	rows, err := deploySamples(ctx, out, i.Public.Addr, i.internal, time.Minute, func(manifests string) error {
		_, err := i.Cluster.Kubectl(ctx, manifests, "apply", "--filename", "-")
		return err
	})
	if err != nil {
		return false, err
	}
	pods, err := i.Kubectl(ctx, "get", "pods", "--all-namespaces", "--selector=app.kubernetes.io/part-of=spokedns")
	if err != nil {
		return false, err
	}
	out.printf("\n%s", out.dim(pods))
	return show(out, rows), nil
}

// printNextSteps prints commands to try.
func (i *clusterScene) printNextSteps(out *screen) {
	out.printf("  Everything runs until Ctrl-C. Publish a name of your own, and query the public DNS server for it:\n\n")
	out.printf("    %s\n", out.bold(fmt.Sprintf("export KUBECONFIG=%s", i.Cluster.Kubeconfig)))
	out.printf("    %s\n", out.bold("kubectl create ingress hello --class=public --rule='hello.example.org/*=hello:80'"))
	host, port, _ := net.SplitHostPort(i.Public.Addr)
	out.printf("    %s\n\n", out.bold(fmt.Sprintf("dig @%s -p %s +short hello.example.org", host, port)))
	out.printf("  %s\n", out.dim(fmt.Sprintf("What was installed: helm list -A. Internal DNS: %s. Charts: %s", i.internal, i.Package.Dir)))
}
