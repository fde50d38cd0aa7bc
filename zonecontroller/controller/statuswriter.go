package controller

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

type kind string

const (
	zoneKind   kind = "DNSZone"
	recordKind kind = "DNSRecord"
	serverKind kind = "DNSServer"
)

// statusWriter writes statuses asynchronously with a few workers, and for each object only the latest one. The status is
// dropped if the object was deleted or replaced.
type statusWriter struct {
	client  client.Client
	log     *slog.Logger
	metrics *Metrics
	workers int
	queue   workqueue.TypedRateLimitingInterface[statusKey]

	mu      sync.Mutex
	pending map[statusKey]*pendingStatus
}

// statusKey identifies an object.
type statusKey struct {
	kind   kind
	object types.NamespacedName
}

// pendingStatus is a status that is not written yet.
type pendingStatus struct {
	uid     types.UID
	status  any
	waiting []chan error // callers of writeNow
}

func newStatusWriter(c client.Client, workers int, log *slog.Logger, m *Metrics) *statusWriter {
	limits := workqueue.NewTypedItemExponentialFailureRateLimiter[statusKey](50*time.Millisecond, 10*time.Second)
	return &statusWriter{
		client: c, log: log, metrics: m, workers: workers, pending: map[statusKey]*pendingStatus{},
		queue: workqueue.NewTypedRateLimitingQueue(limits),
	}
}

// write queues a status. The caller must not change the status afterwards.
func (w *statusWriter) write(k kind, o metav1.Object, status any) {
	w.enqueue(statusKey{k, keyOf(o)}, &pendingStatus{uid: o.GetUID(), status: status})
}

// writeNow writes a status, and returns when it or a newer one is stored.
func (w *statusWriter) writeNow(ctx context.Context, k kind, o metav1.Object, status any) error {
	written := make(chan error, 1)
	w.enqueue(statusKey{k, keyOf(o)}, &pendingStatus{uid: o.GetUID(), status: status, waiting: []chan error{written}})
	select {
	case err := <-written:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// enqueue replaces an object's pending status. Callers that wait for the old status then wait for the new one.
func (w *statusWriter) enqueue(key statusKey, next *pendingStatus) {
	w.mu.Lock()
	if old := w.pending[key]; old != nil && old.uid == next.uid {
		next.waiting = append(old.waiting, next.waiting...)
	}
	w.pending[key] = next
	w.mu.Unlock()
	w.queue.Add(key)
}

// run writes statuses until ctx ends.
func (w *statusWriter) run(ctx context.Context) {
	var wait sync.WaitGroup
	for range w.workers {
		wait.Go(func() {
			for {
				key, closed := w.queue.Get()
				if closed {
					return
				}
				w.writeNext(ctx, key)
				w.queue.Done(key)
			}
		})
	}
	<-ctx.Done()
	w.queue.ShutDown()
	wait.Wait()
}

func (w *statusWriter) writeNext(ctx context.Context, key statusKey) {
	w.mu.Lock()
	next := w.pending[key]
	delete(w.pending, key)
	w.mu.Unlock()
	if next == nil || ctx.Err() != nil {
		return
	}
	err := w.patch(ctx, key, next)
	w.metrics.wroteStatus(key.kind, err)
	isReplaced := apierrors.IsInvalid(err) // the patch tests the UID, which fails for another object with this name
	if err == nil || apierrors.IsNotFound(err) || isReplaced {
		w.queue.Forget(key)
	} else {
		w.log.Debug("a status could not be written and is tried again", "kind", key.kind, "object", key.object, "error", err)
		w.mu.Lock()
		if hasNewerStatus := w.pending[key] != nil; !hasNewerStatus {
			w.pending[key] = &pendingStatus{uid: next.uid, status: next.status}
		}
		w.mu.Unlock()
		w.queue.AddRateLimited(key)
	}
	for _, written := range next.waiting {
		written <- err
	}
}

// patch replaces the status if the object still has this UID.
func (w *statusWriter) patch(ctx context.Context, key statusKey, next *pendingStatus) error {
	// With this type, the response does not contain the whole object.
	o := &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Namespace: key.object.Namespace, Name: key.object.Name}}
	o.SetGroupVersionKind(v1alpha1.GroupVersion().WithKind(string(key.kind)))
	if err := w.client.Status().Patch(ctx, o, patch{{"test", "/metadata/uid", next.uid}, {"add", "/status", next.status}}); err != nil {
		return fmt.Errorf("status of %s %s: %w", key.kind, key.object, err)
	}
	return nil
}
