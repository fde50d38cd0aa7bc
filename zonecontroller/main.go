// Command zonecontroller creates and updates zones and records on DNS servers, as objects in a cluster specify them. It also
// has commands to import and export zones.
package main

import (
	"context"
	"errors"
	"io"
	"os"

	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/internal/interrupt"
	"github.com/spokedns/spokedns/internal/kubectl"
	"github.com/spokedns/spokedns/internal/process"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// version is set by the release build: -ldflags "-X main.version=v1.2.3".
var version string

func main() {
	program.BypassProxyInCluster()
	err := interrupt.Run(func(ctx context.Context) error { return run(ctx, os.Args[1:], os.Stdout, os.Stderr) })
	if err != nil {
		program.PrintError(os.Stderr, "zonecontroller", err.Error())
		os.Exit(1)
	}
}

// run is main without signal handling and os.Exit. It runs the command until ctx ends.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	return process.Run(ctx, &commandLine{}, program.Flags{
		Name: "zonecontroller", About: about, Version: program.Version(version), Stdout: stdout, Stderr: stderr,
	}, args)
}

// connect returns the client of a command, which uses the same cluster as kubectl.
func connect(k program.Kubernetes) (client.Client, error) {
	cfg, err := kubectl.Config(k, userAgent())
	if err != nil {
		return nil, err
	}
	return newClient(cfg)
}

// newClient returns a client of the API server for our objects, Leases and Deployments.
func newClient(cfg *rest.Config) (client.Client, error) {
	scheme := runtime.NewScheme()
	if err := errors.Join(v1alpha1.AddToScheme(scheme), coordinationv1.AddToScheme(scheme), appsv1.AddToScheme(scheme)); err != nil {
		return nil, err
	}
	return client.New(cfg, client.Options{Scheme: scheme})
}

func userAgent() string { return "spokedns-zonecontroller/" + program.Version(version) }
