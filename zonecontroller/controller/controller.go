// Package controller publishes DNSZones with their DNSRecords on DNSServers, restores zones that servers have lost, and writes the
// statuses.
//
// It reconciles zones. Every event leads to the reconciliation of the affected zones, and there is only one at a time for
// each zone. Each step is stored before it is taken: the finalizer and the list of servers before a zone is created on a
// server, and the names of the RRsets before they are published. So the next process can continue if this one is killed
// between any two steps. Statuses are written asynchronously.
//
// To understand how records reach the servers, start with Reconcile; serve in reconcile.go calls all steps.
package controller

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
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/spokedns/spokedns/webhook/backend"
	"github.com/spokedns/spokedns/webhook/backend/rfc2136"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/content"
	"github.com/spokedns/spokedns/zonecontroller/internal/archive"
	"github.com/spokedns/spokedns/zonecontroller/internal/checkpoint"
	"github.com/spokedns/spokedns/zonecontroller/internal/zonelock"
	"github.com/spokedns/spokedns/zonecontroller/nameserver"
)

// Nameserver creates and deletes zones on a server. It is implemented by *nameserver.Server, which documents the methods.
type Nameserver interface {
	Probe(ctx context.Context) (nameserver.Health, error)
	Ensure(ctx context.Context, z nameserver.ZoneConfig, content nameserver.Content) (changed bool, err error)
	Refresh(ctx context.Context, zone string) error
	Remove(ctx context.Context, zone string) error
}

// DNS reads and writes the records of a server. It is implemented by *rfc2136.Zones.
type DNS interface {
	SOA(ctx context.Context, zone string) (rfc2136.SOA, error)
	Transfer(ctx context.Context, zone string) ([]backend.RRset, rfc2136.SOA, error)
	Apply(ctx context.Context, zone string, changes []backend.Change) error
	Answers(ctx context.Context, zone string, want []backend.RRset) []error
	DS(ctx context.Context, zone string) ([]string, error)
	Forget(zone string)
	Close() error
}

// Server is a DNS server. The controller also uses the methods Retransfer, Controls, EnsureAndReport, CheckFrozen and Signatures of
// *nameserver.Server, and Connections and Verbatim of *rfc2136.Zones, if they exist.
type Server struct {
	Nameserver
	DNS DNS
}

// Dial returns the clients for a server. It does not connect yet.
type Dial func(nameserver.Config) (Server, error)

// Ledger stores which RRsets we have published. It is implemented by *ledger.Ledger.
type Ledger interface {
	Load(ctx context.Context, zone types.UID) error
	Begin(zone types.UID)
	Has(zone types.UID, key backend.Key) bool
	Keys(zone types.UID) []backend.Key
	Add(ctx context.Context, zone types.UID, keys []backend.Key) error
	Strike(ctx context.Context, zone types.UID, keys []backend.Key) error
	Drop(ctx context.Context, zone types.UID) error
}

// Options configure a Controller.
type Options struct {
	Dial    Dial
	Ledger  Ledger
	Secrets client.Reader // reads Secrets one by one, not from a cache
	// ConfigMaps is an uncached client that stores checkpoints and the archive in Namespace; nil: nothing is stored.
	ConfigMaps client.Client
	Namespace  string
	// Preload returns the context for a reconciliation of a zone, with which Ledger and ConfigMaps may use one listing. It is optional.
	Preload func(ctx context.Context, zone types.UID) context.Context
	// Channel opens a control channel to rotate its key. The default is an rndc client.
	Channel func(nameserver.RNDC) (Channel, error)
	Log     *slog.Logger
	Metrics *Metrics // optional
	Events  *Events  // optional
	// Zones is the number of zones that are reconciled concurrently, mostly waiting for servers. The default is 16.
	Zones int
	// Writers is the number of statuses that are written at the same time. The default is 4.
	Writers int
	// Poll is the interval between two queries for a zone's serial. The default is 2 s.
	Poll time.Duration
	// Probe is the interval between two checks of a server and its Secrets. The default is 10 s.
	Probe time.Duration
	// Call is the timeout for one step with one server. The default is 30 s.
	Call time.Duration
}

// Controller reconciles DNSZones and DNSServers. Use New to create it.
type Controller struct {
	opts         Options
	client       client.Client
	connections  *connections
	memory       *memory
	checkpoints  *checkpoint.Store
	archive      *archive.Archive
	catalogs     sync.Map                                           // name → *catalog
	filling      zonelock.Locks                                     // held while a zone is created
	continuing   zonelock.Locks                                     // held while an ownership passes to another DNSZone
	statuses     *statusWriter                                      // writes statuses of DNSRecords and DNSServers
	zoneStatuses *statusWriter                                      // separate, because reconciliations wait for some writes
	triggers     chan event.TypedGenericEvent[types.NamespacedName] // zones to reconcile
}

// maxQueuedTriggers is the number of waiting requests from which reconcileSoon blocks.
const maxQueuedTriggers = 1024

// New returns a Controller. The client reads from a cache, and writes to the API server.
func New(c client.Client, opts Options) *Controller {
	opts.Zones = cmp.Or(opts.Zones, 16)
	opts.Writers = cmp.Or(opts.Writers, 4)
	opts.Poll = cmp.Or(opts.Poll, 2*time.Second)
	opts.Probe = cmp.Or(opts.Probe, 10*time.Second)
	opts.Call = cmp.Or(opts.Call, 30*time.Second)
	if opts.Channel == nil {
		opts.Channel = openChannel
	}
	memory := &memory{zones: map[types.NamespacedName]*zoneState{}, missing: map[types.NamespacedName]time.Time{}}
	if opts.Metrics == nil {
		opts.Metrics = NewMetrics(prometheus.NewRegistry())
	}
	connections := newConnections(opts.Secrets, opts.Dial)
	opts.Metrics.memory, opts.Metrics.connections = memory, connections
	return &Controller{
		opts: opts, client: c, memory: memory, connections: connections,
		checkpoints:  checkpoint.NewStore(opts.ConfigMaps, opts.Namespace),
		archive:      archive.New(opts.ConfigMaps, opts.Namespace),
		statuses:     newStatusWriter(c, opts.Writers, opts.Log, opts.Metrics),
		zoneStatuses: newStatusWriter(c, opts.Zones, opts.Log, opts.Metrics),
		triggers:     make(chan event.TypedGenericEvent[types.NamespacedName], maxQueuedTriggers),
	}
}

// Names of the indexes of the cache.
const (
	byZone      = "zone"      // DNSRecords by spec.zone
	bySelecting = "choosing"  // DNSZones with recordsFrom
	byZoneName  = "zoneName"  // DNSZones by their name in DNS
	byZoneAbove = "zoneAbove" // DNSZones by each of their parent domains
)

// Index adds the required indexes to a cache.
func Index(ctx context.Context, i client.FieldIndexer) error {
	return errors.Join(
		i.IndexField(ctx, &v1alpha1.DNSRecord{}, byZone, zoneOfRecord),
		i.IndexField(ctx, &v1alpha1.DNSZone{}, bySelecting, recordsFromIndexValues),
		i.IndexField(ctx, &v1alpha1.DNSZone{}, byZoneName, nameOfZone),
		i.IndexField(ctx, &v1alpha1.DNSZone{}, byZoneAbove, namesAboveZone),
	)
}

func zoneOfRecord(o client.Object) []string {
	return []string{content.ZoneOf(o.(*v1alpha1.DNSRecord)).String()}
}

func nameOfZone(o client.Object) []string { return []string{o.(*v1alpha1.DNSZone).Spec.ZoneName} }

func namesAboveZone(o client.Object) []string {
	var names []string
	_, parent, hasParent := strings.Cut(o.(*v1alpha1.DNSZone).Spec.ZoneName, ".")
	for hasParent {
		names = append(names, parent)
		_, parent, hasParent = strings.Cut(parent, ".")
	}
	return names
}

// SetupWithManager adds the controller to the manager, which runs it on the leader.
func (c *Controller) SetupWithManager(ctx context.Context, m manager.Manager) error {
	if err := Index(ctx, m.GetFieldIndexer()); err != nil {
		return err
	}
	// New requests are handled at once. After errors, the delay increases.
	limits := func() workqueue.TypedRateLimiter[reconcile.Request] {
		return workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](200*time.Millisecond, 30*time.Second)
	}
	changed := builder.WithPredicates(predicate.GenerationChangedPredicate{}) // includes the start of a deletion
	annotated := builder.WithPredicates(
		predicate.Or[client.Object](predicate.GenerationChangedPredicate{}, predicate.AnnotationChangedPredicate{}),
	)
	relabeled := builder.WithPredicates(predicate.Or[client.Object](predicate.GenerationChangedPredicate{}, predicate.LabelChangedPredicate{}))

	err := builder.ControllerManagedBy(m).Named("dnszone").
		For(&v1alpha1.DNSZone{}, annotated).
		Watches(&v1alpha1.DNSZone{}, handler.EnqueueRequestsFromMapFunc(c.relatedZones), builder.WithPredicates(placementChanged{})).
		Watches(&v1alpha1.DNSRecord{}, handler.EnqueueRequestsFromMapFunc(c.zonesOfRecord), relabeled).
		Watches(&v1alpha1.DNSZone{}, handler.EnqueueRequestsFromMapFunc(recordsOfZone), changed).
		Watches(&v1alpha1.DNSServer{}, handler.EnqueueRequestsFromMapFunc(c.zonesOfServer), relabeled).
		WatchesRawSource(source.TypedChannel(c.triggers, handler.TypedEnqueueRequestsFromMapFunc(requestZone))).
		WithOptions(controller.Options{MaxConcurrentReconciles: c.opts.Zones, RateLimiter: limits()}).
		Complete(c)
	if err != nil {
		return err
	}

	err = builder.ControllerManagedBy(m).Named("dnsserver").
		For(&v1alpha1.DNSServer{}, relabeled).
		WithOptions(controller.Options{MaxConcurrentReconciles: c.opts.Zones, RateLimiter: limits()}).
		Complete(reconcile.Func(c.ReconcileServer))
	if err != nil {
		return err
	}
	return m.Add(manager.RunnableFunc(c.Work))
}

func requestZone(_ context.Context, zone types.NamespacedName) []reconcile.Request {
	return []reconcile.Request{{NamespacedName: zone}}
}

// Work polls servers and writes statuses until ctx ends. The manager calls it.
func (c *Controller) Work(ctx context.Context) error {
	var wait sync.WaitGroup
	wait.Go(func() { c.poll(ctx) })
	wait.Go(func() { c.expireArchive(ctx) })
	wait.Go(func() { c.zoneStatuses.run(ctx) })
	c.statuses.run(ctx)
	wait.Wait()
	return nil
}

// placementChanged selects updates of a DNSZone's spec, and of the servers that have or serve it.
type placementChanged struct{ predicate.Funcs }

// Update reports whether related zones must be reconciled.
func (placementChanged) Update(e event.UpdateEvent) bool {
	old, now := e.ObjectOld.(*v1alpha1.DNSZone), e.ObjectNew.(*v1alpha1.DNSZone)
	return old.Generation != now.Generation || len(old.Status.Servers) != len(now.Status.Servers) ||
		!slices.Equal(servedOn(old), servedOn(now))
}

// relatedZones returns the zones that a change of a DNSZone may affect: zones with the same name, child zones in other namespaces, and
// parent zones, whose records the DNSZone can hide.
func (c *Controller) relatedZones(ctx context.Context, o client.Object) []reconcile.Request {
	z := o.(*v1alpha1.DNSZone)
	zones, err := c.listUpward(ctx, z.Spec.ZoneName)
	below, belowErr := c.listZones(ctx, client.MatchingFields{byZoneAbove: z.Spec.ZoneName})
	below = slices.DeleteFunc(below, func(o v1alpha1.DNSZone) bool { return o.Namespace == z.Namespace })
	return c.requests(z.UID, append(zones, below...), errors.Join(err, belowErr))
}

// requests returns a reconcile request for each zone whose UID is not excludedUID. It logs err, the error from listing them.
func (c *Controller) requests(excludedUID types.UID, zones []v1alpha1.DNSZone, err error) []reconcile.Request {
	if err != nil {
		c.opts.Log.Error("DNSZones cannot be listed", "error", err)
	}
	var requests []reconcile.Request
	for i := range zones {
		if zones[i].UID != excludedUID {
			requests = append(requests, reconcile.Request{NamespacedName: keyOf(&zones[i])})
		}
	}
	return requests
}

// listUpward lists the DNSZones for a name and for its parent domains.
func (c *Controller) listUpward(ctx context.Context, name string) ([]v1alpha1.DNSZone, error) {
	var all []v1alpha1.DNSZone
	for {
		zones, err := c.listZones(ctx, client.MatchingFields{byZoneName: name})
		if err != nil {
			return nil, err
		}
		all = append(all, zones...)
		_, parent, hasParent := strings.Cut(name, ".")
		if !hasParent {
			return all, nil
		}
		name = parent
	}
}

func (c *Controller) listZones(ctx context.Context, opts ...client.ListOption) ([]v1alpha1.DNSZone, error) {
	var list v1alpha1.DNSZoneList
	if err := c.client.List(ctx, &list, append(opts, client.UnsafeDisableDeepCopy)...); err != nil {
		return nil, fmt.Errorf("list DNSZones: %w", err)
	}
	return list.Items, nil
}

func (c *Controller) listRecords(ctx context.Context, zone types.NamespacedName) ([]v1alpha1.DNSRecord, error) {
	var list v1alpha1.DNSRecordList
	if err := c.client.List(ctx, &list, client.MatchingFields{byZone: zone.String()}, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list DNSRecords: %w", err)
	}
	return list.Items, nil
}

// zonesOfServer returns the zones that select a server or are on it, and those with the name of its catalog zone.
func (c *Controller) zonesOfServer(ctx context.Context, o client.Object) []reconcile.Request {
	server := o.(*v1alpha1.DNSServer)
	zones, err := c.listZones(ctx)
	zones = slices.DeleteFunc(zones, func(z v1alpha1.DNSZone) bool {
		selected, err := chooseServers(&z, []v1alpha1.DNSServer{*server})
		matches := err == nil && len(selected.servers)+len(selected.forbidden) > 0
		isOnServer := isOn(&z, keyOf(server)) || c.memory.has(&z, keyOf(server))
		isAffected := matches || isOnServer || catalogOf(server) == z.Spec.ZoneName
		return !isAffected
	})
	const excludeNone = ""
	return c.requests(excludeNone, zones, err)
}

// reconcileSoon requests the reconciliation of zones.
func (c *Controller) reconcileSoon(ctx context.Context, zones ...types.NamespacedName) {
	for _, zone := range zones {
		select {
		case c.triggers <- event.TypedGenericEvent[types.NamespacedName]{Object: zone}:
		case <-ctx.Done():
			return
		}
	}
}
