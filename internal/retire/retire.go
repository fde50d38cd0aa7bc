// Package retire removes a controller's finalizers before the controller is uninstalled, because its objects could not be deleted
// afterwards. What the controller has published is kept, and a later controller continues with it.
package retire

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/spokedns/spokedns/internal/sleep"
)

// Controller describes the controller that is retired.
type Controller struct {
	Program          string
	Namespace, Lease string // of its leader election
	Finalizer        string
	Kinds            []client.ObjectList // empty lists of the kinds that can have the finalizer
	Client           client.Client
	Log              *slog.Logger
}

const (
	// longestRun is how long the Lease is held at most while finalizers are removed, and shutdownTimeout while the replicas are stopped
	// afterwards.
	longestRun      = 5 * time.Minute
	shutdownTimeout = 30 * time.Second
)

// Retire takes the Lease first, because a leader would add the finalizers again.
func (c Controller) Retire(ctx context.Context) error {
	duration := longestRun
	if deadline, hasDeadline := ctx.Deadline(); hasDeadline {
		duration = min(duration, time.Until(deadline)+shutdownTimeout)
	}
	wait, err := c.takeLease(ctx, duration)
	if err != nil {
		return err
	}
	if wait > 0 {
		c.Log.Info("waiting for the leader to stop", "longest", wait)
		if sleep.For(ctx, wait) != nil {
			return ctx.Err()
		}
	}

	var errs []error
	for _, list := range c.Kinds {
		errs = append(errs, c.removeFinalizers(ctx, list))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}

	c.Log.Info("the finalizers are removed, so the controller can be uninstalled; DNS is unchanged")
	// From now on, the Lease is only needed until the replicas are stopped.
	_, err = c.takeLease(ctx, shutdownTimeout)
	return err
}

func (c Controller) removeFinalizers(ctx context.Context, list client.ObjectList) error {
	err := c.Client.List(ctx, list)
	if meta.IsNoMatchError(err) { // an installation has failed before it created the CRD
		return nil
	}
	if err != nil {
		return fmt.Errorf("list the objects with finalizers: %w", err)
	}
	var errs []error
	err = meta.EachListItem(list, func(item runtime.Object) error {
		if o, isObject := item.(client.Object); isObject && controllerutil.ContainsFinalizer(o, c.Finalizer) {
			errs = append(errs, c.removeFinalizer(ctx, o))
		}
		return nil
	})
	return errors.Join(append(errs, err)...)
}

func (c Controller) removeFinalizer(ctx context.Context, o client.Object) error {
	err := retry.RetryOnConflict(retry.DefaultRetry, func() error {
		original, isObject := o.DeepCopyObject().(client.Object)
		if !isObject || !controllerutil.RemoveFinalizer(o, c.Finalizer) {
			return nil
		}
		err := c.Client.Patch(ctx, o, client.MergeFromWithOptions(original, client.MergeFromWithOptimisticLock{}))
		if apierrors.IsConflict(err) { // the next attempt needs the current version
			return cmp.Or(c.Client.Get(ctx, client.ObjectKeyFromObject(o), o), err)
		}
		return err
	})
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("finalizer of %T %s: %w", o, client.ObjectKeyFromObject(o), err)
	}
	return nil
}
