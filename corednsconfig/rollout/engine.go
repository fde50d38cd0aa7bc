package rollout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
)

// Engine configures clusters. It has no state, and is safe for concurrent use with one call per cluster at a time.
type Engine struct {
	opts   Options
	client func(*rest.Config) (client.Client, error)
}

const (
	defaultCall     = 10 * time.Second  // for a request to the API server
	defaultConverge = 150 * time.Second // for all replicas to load a change
	defaultTrial    = 45 * time.Second  // for the test whether CoreDNS can load a change
)

// New returns an Engine.
func New(opts Options) (*Engine, error) {
	if opts.Call < 0 || opts.Converge < 0 || opts.Trial < 0 {
		return nil, fmt.Errorf("roll-out: Call %s, Converge %s, Trial %s: must not be negative", opts.Call, opts.Converge, opts.Trial)
	}
	opts.Call = cmp.Or(opts.Call, defaultCall)
	opts.Converge = cmp.Or(opts.Converge, defaultConverge)
	opts.Trial = cmp.Or(opts.Trial, defaultTrial)
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	if opts.Notify == nil {
		opts.Notify = func(string, Event) {}
	}
	if dial := opts.Dial; dial != nil {
		opts.Dial = func(ctx context.Context, c Cluster, pod *corev1.Pod, port int) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, opts.Call)
			defer cancel()
			return dial(ctx, c, pod, port)
		}
	} else {
		portForwarder := make(forwarder, maxForwards) // a channel, whose capacity limits the connections
		opts.Dial = portForwarder.dial
	}
	if opts.Planner == nil {
		opts.Planner = (*dialect.Dialect).Plan
	}
	newClient := func(cfg *rest.Config) (client.Client, error) {
		return client.New(cfg, client.Options{Scheme: scheme.Scheme})
	}
	return &Engine{opts: opts, client: newClient}, nil
}

// rollout is one call for one cluster.
type rollout struct {
	opts      Options
	cluster   *access
	platform  string   // ID of the management cluster, see Options.Platform
	wish      Wish     // the desired state
	keptZones []string // the zones in wish that keepExistingZones has added
	report    Report

	dns        *dialect.Dialect   // the last known configuration
	configMaps []corev1.ConfigMap // mounted by its pods
	change     dialect.Change     // the planned change
	state      *state             // stored in a Secret in the cluster; its Wish has the rules that were last written

	replicaAnswers map[string]answers // of the last queries for the forwarded zones
}

func (r *rollout) notify(reason EventReason, format string, args ...any) {
	message := fmt.Sprintf(format, args...)
	level := slog.LevelInfo
	if reason.Warning() {
		level = slog.LevelWarn
	}
	r.cluster.log.Log(context.Background(), level, message, "event", string(reason))
	r.opts.Notify(r.cluster.name, Event{Reason: reason, Message: clip(message)})
}

// errReported ends a call whose report already contains the reason. It is not returned to callers of this package.
var errReported = errors.New("see the report for the reason")

// withCluster detects the cluster's DNS and calls a function. If the cluster is not supported, the report contains the
// reason.
func (e *Engine) withCluster(ctx context.Context, c Cluster, w Wish, do func(*rollout) error) (Report, error) {
	r := &rollout{opts: e.opts, wish: w, report: newReport()}
	err := ctx.Err()
	if err == nil && e.opts.Platform != nil {
		r.platform, err = e.opts.Platform(ctx)
	}
	if err != nil {
		return r.report, err
	}
	if r.cluster, err = e.open(c); err != nil {
		return r.report, err
	}

	err = r.inspect(ctx)
	if err == nil {
		r.keepExistingZones()
		err = do(r)
		r.report.Facts = r.facts()
		for _, f := range r.state.Wish {
			r.report.Forwarded = append(r.report.Forwarded, f.Zones...)
		}
	}
	if errors.Is(err, errReported) {
		err = nil
	}
	return r.report, err
}

// Plan returns what Apply would write, after the static check. It changes nothing.
func (e *Engine) Plan(ctx context.Context, c Cluster, w Wish) (p Plan, err error) {
	p.Report, err = e.withCluster(ctx, c, w, func(r *rollout) error {
		if err := r.plan(); err != nil {
			return err
		}
		r.report.setApplied(r.change, r.state, r.wish)
		p.Diff = diff(r.change.Edits)
		p.Warnings = r.change.Warnings
		if w.Beside {
			p.Warnings = slices.Concat(r.unknownZones(), p.Warnings)
		}
		return nil
	})
	return p, err
}

// unknownZones returns a warning for each forwarded zone that keepExistingZones could not keep, because the stored state lacks it. The plan
// shows such a zone as removed. The controller would keep it if a DNSForwarding specifies it, but a plan for one cluster cannot read those.
func (r *rollout) unknownZones() (warnings []string) {
	kept := zonesOf(r.wish.Forwards)
	for _, zone := range r.dns.Forwarded() {
		if !slices.Contains(kept, canonicalZone(zone)) {
			warnings = append(warnings, fmt.Sprintf("zone %s is removed as shown only if no DNSForwarding specifies it for this cluster, "+
				"and kept otherwise. The plan cannot tell, because Secret %s/%s is missing or does not list the zone",
				zone, r.dns.Cluster.Namespace, SecretName))
		}
	}
	return warnings
}

// keepExistingZones adds the zones that are already forwarded to the desired ones, if Wish.Beside requests that.
func (r *rollout) keepExistingZones() {
	if !r.wish.Beside {
		return
	}
	specified := zonesOf(r.wish.Forwards)
	r.keptZones = slices.DeleteFunc(zonesOf(r.state.Wish), func(zone string) bool { return slices.Contains(specified, zone) })
	r.wish.Forwards = mergeForwards(r.state.Wish, r.wish.Forwards)
}

// mergeForwards adds forwarding rules to the existing ones, and replaces those for the same zones.
func mergeForwards(existing, wanted []corefile.Forward) []corefile.Forward {
	zones := zonesOf(wanted)
	var all []corefile.Forward
	for _, f := range existing {
		f.Zones = slices.DeleteFunc(slices.Clone(f.Zones), func(zone string) bool { return slices.Contains(zones, canonicalZone(zone)) })
		if len(f.Zones) > 0 {
			all = append(all, f)
		}
	}
	return append(all, wanted...)
}

// access is the connection to a cluster's API server, and by port-forwarding to its pods.
type access struct {
	client.Client
	name    string // of the cluster, for messages
	log     *slog.Logger
	timeout time.Duration // of each request
	// dial opens a TCP connection to a port of a pod. If errors.Is(err, syscall.ECONNREFUSED) is true,
	// the port is closed. Any other error can be caused by the connection to the cluster.
	dial func(ctx context.Context, pod *corev1.Pod, port int) (net.Conn, error)
}

// open creates the clients for a cluster, without any request.
func (e *Engine) open(c Cluster) (*access, error) {
	if c.Config == nil {
		return nil, fmt.Errorf("cluster %s: no client configuration", c.Name)
	}
	cfg := rest.CopyConfig(c.Config)
	cfg.Timeout = e.opts.Call
	if cfg.QPS == 0 {
		cfg.QPS, cfg.Burst = 50, 100 // enough to query every replica
	}
	cfg.UserAgent = cmp.Or(cfg.UserAgent, dialect.FieldOwner)
	api, err := e.client(cfg)
	if err != nil {
		return nil, fmt.Errorf("cluster %s: %w", c.Name, err)
	}
	return &access{
		Client: client.WithFieldOwner(api, dialect.FieldOwner),
		name:   c.Name, log: e.opts.Log.With("cluster", c.Name), timeout: e.opts.Call,
		dial: func(ctx context.Context, pod *corev1.Pod, port int) (net.Conn, error) {
			return e.opts.Dial(ctx, Cluster{Name: c.Name, Config: cfg}, pod, port)
		},
	}, nil
}

func (a *access) port(pod *corev1.Pod, port int) dialer {
	return func(ctx context.Context) (net.Conn, error) { return a.dial(ctx, pod, port) }
}

// withTimeout limits a request, including the time for which the client's rate limiter delays it.
func (a *access) withTimeout(ctx context.Context, request func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, a.timeout)
	defer cancel()
	return request(ctx)
}

func (a *access) Get(ctx context.Context, key client.ObjectKey, object client.Object, opts ...client.GetOption) error {
	return a.withTimeout(ctx, func(ctx context.Context) error { return a.Client.Get(ctx, key, object, opts...) })
}

func (a *access) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	return a.withTimeout(ctx, func(ctx context.Context) error { return a.Client.List(ctx, list, opts...) })
}

func (a *access) Create(ctx context.Context, object client.Object, opts ...client.CreateOption) error {
	return a.withTimeout(ctx, func(ctx context.Context) error { return a.Client.Create(ctx, object, opts...) })
}

func (a *access) Update(ctx context.Context, object client.Object, opts ...client.UpdateOption) error {
	return a.withTimeout(ctx, func(ctx context.Context) error { return a.Client.Update(ctx, object, opts...) })
}

func (a *access) Apply(ctx context.Context, object runtime.ApplyConfiguration, opts ...client.ApplyOption) error {
	return a.withTimeout(ctx, func(ctx context.Context) error { return a.Client.Apply(ctx, object, opts...) })
}

func (a *access) Delete(ctx context.Context, object client.Object, opts ...client.DeleteOption) error {
	return a.withTimeout(ctx, func(ctx context.Context) error { return a.Client.Delete(ctx, object, opts...) })
}
