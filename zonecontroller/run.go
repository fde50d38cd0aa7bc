package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/spokedns/spokedns/internal/interrupt"
	"github.com/spokedns/spokedns/internal/probes"
	"github.com/spokedns/spokedns/internal/process"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/controller"
	"github.com/spokedns/spokedns/zonecontroller/internal/preload"
	"github.com/spokedns/spokedns/zonecontroller/ledger"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
	"github.com/spokedns/spokedns/zonecontroller/nameserver/seed"
)

// runCommand runs the controller.
type runCommand struct {
	program.Kubernetes `embed:""`
	Namespace          string  `placeholder:"NAME" group:"Kubernetes" env:"NAMESPACE,POD_NAMESPACE" help:"Namespace of the ledger and the Lease. Default: the pod's namespace."`
	Lease              string  `default:"spokedns-zonecontroller" group:"Kubernetes" help:"Lease for leader election."`
	Deployment         string  `placeholder:"NAME" group:"Kubernetes" help:"Deployment of this pod. If that is deleted, the controller runs retire when it stops."`
	QPS                float32 `name:"kube-qps" default:"500" group:"Kubernetes" help:"Maximum requests per second to the API server. Each new record's status needs one request."`

	program.Election `embed:""`

	Zones     int           `default:"16" group:"Servers" help:"Number of zones synchronized concurrently."`
	Writers   int           `default:"4" group:"Servers" help:"Number of concurrent status updates. DNS changes do not wait for them."`
	Poll      time.Duration `default:"2s" group:"Servers" help:"Interval between queries for a zone's serial, which also detect a lost zone."`
	Probe     time.Duration `default:"10s" group:"Servers" help:"Interval between checks of a server and its Secrets, which also detect new keys."`
	Call      time.Duration `default:"30s" group:"Servers" help:"Timeout for one operation on one server."`
	Listen    string        `name:"transfer-listen" default:":8053" group:"Servers" help:"TCP and UDP address from which servers transfer the initial content of zones."`
	Advertise string        `name:"transfer-advertise" placeholder:"HOST[:PORT]" env:"TRANSFER_ADVERTISE,POD_IP" group:"Servers" help:"Transfer address advertised to servers. Default: the listening address."`

	Operations string `name:"listen" default:":8080" group:"Operations" help:"Address of /metrics, /healthz and /readyz."`
}

// complete sets the defaults that depend on the pod, and validates the flags.
func (c *runCommand) complete() error {
	namespace, err := program.Namespace(c.Namespace, "the ledger and the Lease")
	c.Namespace = namespace
	errs := []error{
		err, c.Election.Check(),
		process.AtLeast("--poll", c.Poll, 100*time.Millisecond),
		process.AtLeast("--probe", c.Probe, time.Second),
		process.AtLeast("--call", c.Call, time.Second),
		process.AtLeast("--zones", c.Zones, 1),
		process.AtLeast("--writers", c.Writers, 1),
	}
	if c.QPS <= 0 {
		errs = append(errs, fmt.Errorf("--kube-qps: %g: must be more than 0", c.QPS))
	}
	_, port, err := net.SplitHostPort(c.Listen)
	if err != nil {
		errs = append(errs, fmt.Errorf("--transfer-listen: %q: must be host:port or :port", c.Listen))
	}
	if _, _, err := net.SplitHostPort(c.Advertise); err != nil && c.Advertise != "" {
		c.Advertise = net.JoinHostPort(strings.Trim(c.Advertise, "[]"), port)
	}
	return errors.Join(errs...)
}

// Run runs the controller until ctx ends.
func (c *runCommand) Run(ctx context.Context, s process.Streams) error {
	interrupt.NeedsCleanup(ctx)
	if err := c.complete(); err != nil {
		return err
	}
	cfg, err := c.Config(userAgent())
	if err != nil {
		return err
	}
	cfg.QPS = c.QPS
	cfg.Burst = int(2 * c.QPS)
	s.Log.Info("starting", "version", program.Version(version), "namespace", c.Namespace)
	err = process.Controller{
		Status: probes.Server{
			Address: c.Operations, Version: program.Version(version), Leader: "spokedns_zone_leader",
			Kind: &v1alpha1.DNSZoneList{}, Unready: "DNSZones cannot be read", Log: s.Log,
		},
		Election: c.Election,
		Memory:   64 << 20, // enough for 10,000 records
		Types:    []func(*runtime.Scheme) error{corev1.AddToScheme, v1alpha1.AddToScheme},
		Manager: manager.Options{
			LeaderElectionID: c.Lease, LeaderElectionNamespace: c.Namespace, Cache: cache.Options{DefaultTransform: withoutMetadata},
		},
	}.Run(ctx, cfg, func(ctx context.Context, m manager.Manager, metrics prometheus.Registerer) error {
		return c.setup(ctx, m, metrics, s.Log)
	})
	if c.Deployment == "" || ctx.Err() == nil {
		return err
	}
	api, connectErr := newClient(cfg)
	if connectErr != nil {
		return errors.Join(err, connectErr)
	}
	return errors.Join(err, retireCommand{Namespace: c.Namespace, Lease: c.Lease}.retireIfRemoved(ctx, api, c.Deployment, s))
}

// withoutMetadata removes managed fields and annotations from cached objects. The controller only reads the annotations of DNSZones.
func withoutMetadata(o any) (any, error) {
	if object, ok := o.(client.Object); ok {
		object.SetManagedFields(nil)
		if _, isZone := o.(*v1alpha1.DNSZone); !isZone {
			object.SetAnnotations(nil)
		}
	}
	return o, nil
}

// setup adds the controller, and the server from which new zones are transferred, to the manager.
func (c *runCommand) setup(ctx context.Context, m manager.Manager, metrics prometheus.Registerer, log *slog.Logger) error {
	direct, err := client.New(m.GetConfig(), client.Options{Scheme: m.GetScheme()}) // the ledger must not be cached
	if err != nil {
		return err
	}
	contents, err := seed.New(ctx, seed.Config{Listen: c.Listen, Advertise: c.Advertise, Log: log})
	if err != nil {
		return err
	}
	configMaps := preload.New(direct, m.GetClient(), c.Namespace)
	var pool rfc2136.Pool
	reconciler := controller.New(m.GetClient(), controller.Options{
		Dial: func(n nameserver.Config) (controller.Server, error) {
			n.Seed = contents
			n.Pool = &pool
			n.Timeout = c.Call
			n.Log = log
			s, err := nameserver.New(n)
			if err != nil {
				return controller.Server{}, err
			}
			return controller.Server{Nameserver: s, DNS: s.DNS()}, nil
		},
		Ledger: ledger.New(configMaps, c.Namespace), ConfigMaps: configMaps, Preload: configMaps.For, Namespace: c.Namespace,
		Secrets: m.GetAPIReader(), Log: log,
		Metrics: controller.NewMetrics(metrics), Events: controller.NewEvents(m.GetEventRecorder(programName)),
		Zones: c.Zones, Writers: c.Writers, Poll: c.Poll, Probe: c.Probe, Call: c.Call,
	})
	return errors.Join(reconciler.SetupWithManager(ctx, m), m.Add(manager.RunnableFunc(contents.Serve)))
}
