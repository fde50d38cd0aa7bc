package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/controller"
	"github.com/spokedns/spokedns/corednsconfig/fleet"
	"github.com/spokedns/spokedns/corednsconfig/install"
	"github.com/spokedns/spokedns/corednsconfig/internal/join"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
	"github.com/spokedns/spokedns/internal/interrupt"
	"github.com/spokedns/spokedns/internal/probes"
	"github.com/spokedns/spokedns/internal/process"
	"github.com/spokedns/spokedns/internal/program"
	"github.com/spokedns/spokedns/internal/rbac"
)

// runCommand runs the controller.
type runCommand struct {
	program.Kubernetes `embed:""`
	Namespace          string `placeholder:"NAME" group:"Kubernetes" env:"NAMESPACE,POD_NAMESPACE" help:"Namespace of the kubeconfig Secrets and the Lease. Default: the pod's own."`
	SecretsNamespace   string `placeholder:"NAME" group:"Kubernetes" help:"Separate namespace for kubeconfig Secrets and Secrets to copy into clusters. Default: the Lease's namespace."`
	Lease              string `default:"spokedns-corednsconfig" group:"Kubernetes" help:"Lease used for leader election."`

	program.Election `embed:""`

	Sources    []string      `name:"source" placeholder:"SOURCE" default:"Local,Kubeconfig,ClusterAPI,OpenMCP" enum:"Local,Kubeconfig,ClusterAPI,OpenMCP" group:"Clusters" help:"Sources of clusters: Local, Kubeconfig, ClusterAPI, OpenMCP."`
	Annotation string        `default:"dns.openmcp.cloud/base-domain" group:"Clusters" help:"Annotation set to the base domain on each Cluster object once its cluster resolves that domain."`
	Discover   time.Duration `default:"10s" group:"Clusters" help:"Interval between cluster discovery runs."`
	Resync     time.Duration `default:"30m" group:"Clusters" help:"Interval between full checks of an unchanged cluster."`
	Drift      time.Duration `default:"1m" group:"Clusters" help:"Interval between quick checks of a cluster's forwarding rules."`
	Parallel   int           `default:"50" group:"Clusters" help:"Number of clusters configured concurrently."`
	Call       time.Duration `default:"10s" group:"Clusters" help:"Timeout for one request to a cluster."`
	Converge   time.Duration `default:"150s" group:"Clusters" help:"Timeout for a cluster's DNS replicas to load a new configuration."`
	CoreDNS    []string      `name:"load-gate-command" placeholder:"COMMAND" group:"Clusters" help:"Local CoreDNS command, with arguments, that tests a configuration if a cluster cannot run the test pod. -conf FILE is appended."`

	ExternalDNS install.Source `embed:"" prefix:"external-dns-" group:"external-dns"`

	CentralConfig string `placeholder:"FILE" group:"Joining" help:"File that describes the central DNS, for installs with join: true. Clusters also trust the CAs in trusted-cas.crt beside it."`
	CentralCA     string `name:"central-ca" placeholder:"DIRECTORY" group:"Joining" help:"Directory with tls.crt and tls.key of the central etcd's CA."`
	CentralMode   string `default:"Join" enum:"Join,Leave" group:"Joining" help:"Join, or Leave: no cluster joins, but those that leave still lose their credentials. The files may then be missing."`

	Listen string `default:":8080" group:"Operations" help:"Address of /metrics, /healthz and /readyz."`
}

// complete sets the defaults that depend on the pod, and validates the flags.
func (c *runCommand) complete() error {
	namespace, err := program.Namespace(c.Namespace, "the kubeconfig Secrets")
	c.Namespace = namespace
	c.SecretsNamespace = cmp.Or(c.SecretsNamespace, namespace)
	return errors.Join(
		err, c.Election.Check(), c.checkCentral(),
		process.AtLeast("--discover", c.Discover, time.Second),
		process.AtLeast("--resync", c.Resync, time.Second),
		process.AtLeast("--drift", c.Drift, time.Second),
		process.AtLeast("--call", c.Call, time.Second),
		process.AtLeast("--converge", c.Converge, 10*time.Second),
		process.AtLeast("--parallel", c.Parallel, 1),
	)
}

func (c *runCommand) checkCentral() error {
	if (c.CentralConfig == "") != (c.CentralCA == "") {
		return fmt.Errorf("--central-config is %q, and --central-ca is %q: must be both set or both empty", c.CentralConfig, c.CentralCA)
	}
	return nil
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

	s.Log.Info("starting", "version", program.Version(version), "namespace", c.Namespace, "sources", strings.Join(c.Sources, ","))
	management := rest.CopyConfig(cfg)
	management.QPS, management.Burst = 50, 100
	return process.Controller{
		Status: probes.Server{
			Address: c.Listen, Version: program.Version(version), Leader: "spokedns_corednsconfig_leader",
			Kind: &v1alpha1.DNSForwardingList{}, Unready: "DNSForwardings cannot be read", Log: s.Log,
		},
		Election: c.Election,
		Memory:   160 << 20, // enough for 200 clusters
		Types:    []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, v1alpha1.AddToScheme},
		Manager:  manager.Options{LeaderElectionID: c.Lease, LeaderElectionNamespace: c.Namespace},
	}.Run(ctx, management, func(_ context.Context, m manager.Manager, metrics prometheus.Registerer) error {
		return c.setup(m, cfg, metrics, s.Log)
	})
}

// setup adds the controller to the manager. cfg is the management cluster's.
func (c *runCommand) setup(m manager.Manager, cfg *rest.Config, metrics prometheus.Registerer, log *slog.Logger) error {
	direct, err := client.New(m.GetConfig(), client.Options{Scheme: m.GetScheme()}) // Secrets must not be cached
	if err != nil {
		return err
	}
	var sources []v1alpha1.Source
	for _, source := range c.Sources {
		sources = append(sources, v1alpha1.Source(source))
	}

	var reconciler *controller.Controller // is set below; the fleet and the engine call it, and it needs both
	clusters := fleet.New(fleet.Options{
		Local: cfg, Client: direct, Sources: sources, Namespace: c.SecretsNamespace,
		Annotation: c.Annotation, UserAgent: userAgent(),
		Rights: func(cluster fleet.Cluster) ([]fleet.Right, bool) { return rightsToRequest(reconciler, cluster) },
	})
	var installer *install.Engine // the same for the registry
	joining, leaving, err := c.addRegistry(m, join.Options{
		Client: direct, Log: log, Metrics: join.NewMetrics(metrics), Changed: func() { reconciler.CheckCredentials() },
		Rivals: func(ctx context.Context, cluster, subdomain string) []join.Rival {
			return rivalsOf(ctx, cluster, reconciler.Applicants(subdomain), installer)
		},
		LacksCredential: func(ctx context.Context, cluster string) bool {
			return lacksCredential(ctx, cluster, reconciler, installer)
		},
	})
	if err != nil {
		return err
	}
	installer, err = newInstaller(
		c.ExternalDNS, install.Options{Platform: direct, Namespace: c.SecretsNamespace, Central: joining, Call: c.Call},
	)
	if err != nil {
		return err
	}
	engine, err := rollout.New(rollout.Options{
		Log: log, Call: c.Call, Converge: c.Converge, Command: c.CoreDNS, Platform: cachedClusterID(direct),
		Notify: func(cluster string, e rollout.Event) { reconciler.Notify(cluster, e) },
	})
	if err != nil {
		return err
	}

	reconciler = controller.New(m.GetClient(), controller.Options{
		Engine: engine, Fleet: clusters, Installer: installer, Namespace: c.Namespace, Log: log, Metrics: controller.NewMetrics(metrics),
		Central: leaving, Events: controller.NewEvents(m.GetEventRecorder(ownName)),
		Parallel: c.Parallel, Resync: c.Resync, Drift: c.Drift, Discover: c.Discover,
	})
	return reconciler.SetupWithManager(m)
}

// rightsToRequest returns the permissions for a cluster's AccessRequest, and whether they are known.
func rightsToRequest(reconciler *controller.Controller, cluster fleet.Cluster) ([]fleet.Right, bool) {
	rendered, known := reconciler.Rights(cluster)
	forExternalDNS := rbac.As[rbac.Right](rendered) // As only converts between the packages' types for permissions
	var needed need                                 // the zero value includes the permissions to write
	if !reconciler.Writes(cluster) {
		needed.Mode = string(v1alpha1.Plan)
		forExternalDNS = readOnly(forExternalDNS)
	}
	forClusterDNS := rights(needed, kubeSystem)
	all := slices.Concat(forClusterDNS, forExternalDNS)
	return rbac.As[fleet.Right](all), known
}

// cachedClusterID returns a function that identifies the cluster of the reader, by the UID of kube-system, which never changes.
func cachedClusterID(r client.Reader) func(context.Context) (string, error) {
	var mu sync.Mutex
	var uid string
	return func(ctx context.Context) (string, error) {
		mu.Lock()
		defer mu.Unlock()
		if uid != "" {
			return uid, nil
		}
		var n corev1.Namespace
		if err := r.Get(ctx, client.ObjectKey{Name: kubeSystem}, &n); err != nil {
			return "", fmt.Errorf("identify this cluster: %w", err)
		}
		uid = string(n.UID)
		return uid, nil
	}
}
