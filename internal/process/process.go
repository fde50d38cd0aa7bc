// Package process runs the commands of a program, and controllers with leader election, metrics and probes.
package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"slices"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/spokedns/spokedns/internal/probes"
	"github.com/spokedns/spokedns/internal/program"
)

// Streams are the outputs of a command.
type Streams struct {
	Stdout io.Writer
	Log    *slog.Logger
}

// Run parses args into commandLine, a pointer to a struct with kong's tags, and calls the method Run of the selected command.
func Run(ctx context.Context, commandLine interface{ Logger(io.Writer) *slog.Logger }, f program.Flags, args []string) error {
	parser, err := f.Parser(commandLine)
	if err != nil {
		return err
	}
	command, err := parser.Parse(Arguments(args))
	if err != nil || command == nil { // help or the version has been printed
		return err
	}
	command.BindTo(ctx, (*context.Context)(nil)) // kong identifies an interface type by a nil pointer to it
	return command.Run(Streams{Stdout: f.Stdout, Log: commandLine.Logger(f.Stderr)})
}

// Arguments converts the commands help and version, which users of other programs expect, to flags.
func Arguments(args []string) []string {
	switch {
	case len(args) == 0:
		return args
	case args[0] == "version":
		return []string{"--version"}
	case args[0] == "help":
		return append(slices.Clone(args[1:]), "--help")
	}
	return args
}

// AtLeast returns an error if the value of a flag is below its minimum.
func AtLeast[T cmp.Ordered](flag string, value, minimum T) error {
	if value >= minimum {
		return nil
	}
	return fmt.Errorf("%s: %v: must be at least %v", flag, value, minimum)
}

// Controller describes a process that reconciles objects while it is the leader.
type Controller struct {
	Status   probes.Server // Run sets its fields Registry and Manager
	Election program.Election
	Memory   uint64          // passed to [program.Frugal], in bytes
	Manager  manager.Options // the Lease and other options of this controller; Run adds the common options
	Types    []func(*runtime.Scheme) error
}

// Run runs the controller that setup adds to the manager, until ctx ends.
func (c Controller) Run(
	ctx context.Context, cfg *rest.Config, setup func(context.Context, manager.Manager, prometheus.Registerer) error,
) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go program.Frugal(ctx, c.Memory)
	logger := logr.FromSlogHandler(c.Status.Log.Handler())
	ctrl.SetLogger(logger)
	klog.SetLogger(logger)

	o, err := c.managerOptions(logger)
	if err != nil {
		return err
	}
	m, err := manager.New(cfg, o)
	if err != nil {
		return err
	}

	c.Status.Manager = m
	c.Status.Registry = prometheus.NewRegistry()
	served, err := c.Status.Serve(ctx, cancel)
	if err != nil {
		return err
	}

	err = setup(ctx, m, c.Status.Registry)
	if err == nil {
		err = m.Start(ctx)
	}
	cancel()
	return errors.Join(err, <-served)
}

// managerOptions returns the controller's own options together with the common ones.
func (c Controller) managerOptions(logger logr.Logger) (manager.Options, error) {
	o := c.Manager
	o.Logger = logger
	o.Metrics = server.Options{BindAddress: "0"} // disables the manager's own server, because Status serves the metrics
	o.Scheme = runtime.NewScheme()
	for _, add := range c.Types {
		if err := add(o.Scheme); err != nil {
			return o, err
		}
	}

	o.LeaderElection = true
	o.LeaderElectionReleaseOnCancel = true
	o.RenewDeadline = &c.Election.RenewDeadline
	o.RetryPeriod = &c.Election.RetryPeriod
	// A Lease has whole seconds. client-go would round down, so that another replica could lead before the leader has stopped.
	seconds := math.Ceil(c.Election.LeaseDuration.Seconds())
	o.LeaseDuration = new(time.Duration(seconds) * time.Second)
	return o, nil
}
