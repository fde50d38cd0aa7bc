// Package controller applies DNSForwardings to the clusters of a landscape, in steps, and writes the results to their statuses.
//
// These are the steps from an event to the status:
//
//	Reconcile     reads all DNSForwardings, and lists the clusters in regular intervals
//	decide        updates the status of each cluster (selected, in conflict, next in the rollout), and creates its job
//	write         writes the statuses; after an error, no job is started
//	enqueue       adds clusters with a changed job to the queue
//	work          runs the job of one cluster
//	recordResult  adds the result to the same statuses, which Reconcile writes next
//
// So every change in a cluster is listed in a status first. Reconcile and work belong to two controllers with separate queues. The
// first has a single request for all DNSForwardings, because they share clusters. The second has one for each cluster.
package controller

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/rollout"
)

// Options configure a Controller.
type Options struct {
	Engine Engine
	Fleet  Fleet
	// Installer installs external-dns; nil: external-dns is not managed.
	Installer Installer
	// Central revokes the credentials that Installer has given to clusters; nil: it gives none.
	Central Central
	// Namespace is the namespace in which this program runs.
	Namespace string
	Log       *slog.Logger
	Metrics   *Metrics
	Events    *Events
	// Parallel is the number of clusters that are changed at the same time. Most of the time is spent waiting for
	// replicas. 0: 50.
	Parallel int
	// Resync is the interval between full checks of a cluster. 0: 10 min.
	Resync time.Duration
	// Drift is the interval between quick checks for changes by others, which need only a few reads. 0: 1 min.
	Drift time.Duration
	// Discover is the interval between listings of the clusters. 0: 30 s.
	Discover time.Duration
	// Settle is how long events are collected before they are handled together. 0: 500 ms.
	Settle time.Duration
}

// Controller reconciles all DNSForwardings together, and the clusters one by one. Use New to create it.
type Controller struct {
	opts    Options
	client  client.Client
	trigger chan event.GenericEvent
	queue   priorityqueue.PriorityQueue[request]
	retries workqueue.TypedRateLimiter[request]

	mu                sync.Mutex // for the fields that both controllers use
	forwardings       map[string]*forwarding
	clusters          map[string]*clusterState
	jobs              map[request]*job             // the last ones that were enqueued
	permissionCache   map[string]cachedPermissions // for external-dns, by cluster
	credentialChanges int                          // the number of calls of CheckCredentials

	pausedUntil atomic.Int64 // Unix time in milliseconds, before which events are only collected

	// Only Reconcile uses these fields.
	orphans   map[string]struct{} // clusters whose membership in the central DNS is still to be ended
	listed    time.Time           // when the clusters were last listed
	selection string              // digest of the specs at the last listing
}

// New returns a Controller. The client reads DNSForwardings, possibly from a cache, and writes them.
func New(c client.Client, opts Options) *Controller {
	opts.Resync = cmp.Or(opts.Resync, 10*time.Minute)
	opts.Drift = cmp.Or(opts.Drift, time.Minute)
	opts.Discover = cmp.Or(opts.Discover, 30*time.Second)
	opts.Settle = cmp.Or(opts.Settle, 500*time.Millisecond)
	opts.Parallel = cmp.Or(opts.Parallel, 50)
	return &Controller{
		opts:            opts,
		client:          c,
		trigger:         make(chan event.GenericEvent, 1),
		queue:           priorityqueue.New[request]("cluster"),
		retries:         workqueue.NewTypedItemExponentialFailureRateLimiter[request](firstRetry, longestRetry),
		forwardings:     map[string]*forwarding{},
		clusters:        map[string]*clusterState{},
		permissionCache: map[string]cachedPermissions{},
		orphans:         map[string]struct{}{},
	}
}

// SetupWithManager adds both controllers to the manager, which runs them on the leader.
func (c *Controller) SetupWithManager(m manager.Manager) error {
	// Events within a short time are handled together.
	type queue = workqueue.TypedRateLimitingInterface[reconcile.Request]
	enqueueSoon := func(q queue) {
		q.AddAfter(reconcile.Request{}, max(c.opts.Settle, time.Until(time.UnixMilli(c.pausedUntil.Load()))))
	}
	afterSettling := handler.Funcs{
		CreateFunc:  func(_ context.Context, _ event.CreateEvent, q queue) { enqueueSoon(q) },
		UpdateFunc:  func(_ context.Context, _ event.UpdateEvent, q queue) { enqueueSoon(q) },
		DeleteFunc:  func(_ context.Context, _ event.DeleteEvent, q queue) { enqueueSoon(q) },
		GenericFunc: func(_ context.Context, _ event.GenericEvent, q queue) { enqueueSoon(q) },
	}

	changed := predicate.Or[client.Object](predicate.GenerationChangedPredicate{}, predicate.AnnotationChangedPredicate{})
	err := builder.ControllerManagedBy(m).Named("dnsforwarding").
		Watches(&v1alpha1.DNSForwarding{}, afterSettling, builder.WithPredicates(changed)).
		WatchesRawSource(source.Channel(c.trigger, afterSettling)).
		Complete(c)
	if err != nil {
		return err
	}
	return m.Add(manager.RunnableFunc(c.Work))
}

// triggerReconcile requests another call of Reconcile.
func (c *Controller) triggerReconcile() {
	select {
	case c.trigger <- event.GenericEvent{Object: &v1alpha1.DNSForwarding{}}:
	default: // it is already requested
	}
}

// Notify is called by the rollout engine. It counts an event in a cluster, and creates Kubernetes Events on its
// DNSForwardings.
func (c *Controller) Notify(cluster string, e rollout.Event) {
	c.opts.Metrics.countEvent(e)
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, fwd := range c.forwardings {
		if fwd.clusters[cluster] != nil {
			c.opts.Events.emit(fwd.object, e, cluster)
		}
	}
}

// Reconcile reads all DNSForwardings, and updates their statuses and the clusters' jobs.
func (c *Controller) Reconcile(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
	var list v1alpha1.DNSForwardingList
	if err := c.client.List(ctx, &list); err != nil {
		return reconcile.Result{}, fmt.Errorf("list DNSForwardings: %w", err)
	}
	if err := c.addFinalizers(ctx, list.Items); err != nil {
		return c.retryAfterError(err)
	}

	c.read(list.Items)
	c.discover(ctx)
	start := time.Now()
	jobs := c.decide(start)
	if err := c.dismissOrphans(ctx); err != nil {
		return c.retryAfterError(err)
	}
	if err := c.write(ctx); err != nil {
		return c.retryAfterError(err) // a job may only start if a status lists its cluster
	}
	c.enqueue(jobs)
	// The status of a large landscape takes a second to write. Without a pause, a rollout would keep the API server busy with that.
	const pausePerWork = 2
	c.pausedUntil.Store(time.Now().Add(pausePerWork * time.Since(start)).UnixMilli())
	return reconcile.Result{RequeueAfter: max(c.opts.Settle, c.opts.Discover-time.Since(c.listed))}, nil
}

// retryAfterError requests another call of Reconcile after an error. A conflict with another writer is not logged as an error.
func (c *Controller) retryAfterError(err error) (reconcile.Result, error) {
	if apierrors.IsConflict(err) {
		return reconcile.Result{RequeueAfter: c.opts.Settle}, nil
	}
	return reconcile.Result{}, err
}

// addFinalizers adds our finalizer to new objects, so that their forwarding rules are removed before they are deleted.
func (c *Controller) addFinalizers(ctx context.Context, items []v1alpha1.DNSForwarding) error {
	var errs []error
	for i := range items {
		f := &items[i]
		if f.DeletionTimestamp != nil || controllerutil.ContainsFinalizer(f, v1alpha1.Finalizer) {
			continue
		}
		before := f.DeepCopy()
		controllerutil.AddFinalizer(f, v1alpha1.Finalizer)
		if err := c.client.Patch(ctx, f, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})); err != nil {
			errs = append(errs, fmt.Errorf("put a finalizer on DNSForwarding %s: %w", f.Name, err))
		}
	}
	return errors.Join(errs...)
}

// discover lists the clusters if the interval has passed, or if the DNSForwardings may now select others.
func (c *Controller) discover(ctx context.Context) {
	var specs []any
	for _, fwd := range c.byAge() {
		specs = append(specs, fwd.uid(), fwd.object.Spec.ClusterSelector, fwd.object.Spec.ExternalDNS, fwd.planning(), fwd.deleting())
	}
	selection := digest(specs)
	if selection == c.selection && time.Since(c.listed) < c.opts.Discover {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	listing := c.opts.Fleet.List(ctx, c.wanted)
	for source, err := range listing.Failed {
		c.opts.Log.Warn("clusters cannot be listed; the known ones are kept unchanged", "source", source, "error", err)
	}
	c.updateClusters(listing)
	c.opts.Metrics.setCertificateExpiry(listing)
	c.selection = selection
	c.listed = time.Now()
}

// write writes the statuses that have changed.
func (c *Controller) write(ctx context.Context) error {
	var errs []error
	for _, fwd := range c.byAge() {
		if err := c.writeOne(ctx, fwd); err != nil {
			errs = append(errs, fmt.Errorf("write DNSForwarding %s: %w", fwd.name(), err))
		}
	}
	return errors.Join(errs...)
}

func (c *Controller) writeOne(ctx context.Context, fwd *forwarding) error {
	c.mu.Lock()
	next := fwd.status()
	finished := fwd.finished()
	c.mu.Unlock()

	if !equality.Semantic.DeepEqual(fwd.written, next) {
		// The cached object can be older than our last write. There is no other writer, so the whole status is replaced.
		f := fwd.object.DeepCopy()
		f.Status = next
		patch, err := statusPatch(fwd.uid(), next)
		if err != nil {
			return err
		}
		if err := c.client.Status().Patch(ctx, f, patch); err != nil {
			return client.IgnoreNotFound(err)
		}
		c.reportFailedChange(fwd, next)
		fwd.written = next
	}

	if !finished || !controllerutil.ContainsFinalizer(fwd.object, v1alpha1.Finalizer) {
		return nil
	}
	f := fwd.object.DeepCopy()
	controllerutil.RemoveFinalizer(f, v1alpha1.Finalizer)
	err := c.client.Patch(ctx, f, client.MergeFromWithOptions(fwd.object, client.MergeFromWithOptimisticLock{}))
	return client.IgnoreNotFound(err)
}

// statusPatch replaces the status if the object still has this UID.
func statusPatch(uid types.UID, status v1alpha1.DNSForwardingStatus) (client.Patch, error) {
	text, err := json.Marshal([]map[string]any{
		{"op": "test", "path": "/metadata/uid", "value": uid},
		{"op": "add", "path": "/status", "value": status},
	})
	return client.RawPatch(types.JSONPatchType, text), err
}
