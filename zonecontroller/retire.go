package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/spokedns/spokedns/internal/interrupt"
	"github.com/spokedns/spokedns/internal/process"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/program"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// retireCommand removes the finalizers of DNSZones and DNSServers before the controller is uninstalled, because they could
// not be deleted afterwards. Published records are kept.
type retireCommand struct {
	program.Kubernetes `embed:""`
	Namespace          string `placeholder:"NAME" group:"Kubernetes" env:"NAMESPACE,POD_NAMESPACE" help:"Namespace of the Lease. Default: the pod's namespace."`
	Lease              string `default:"spokedns-zonecontroller" group:"Kubernetes" help:"Lease for leader election."`
}

func (r retireCommand) Run(ctx context.Context, s process.Streams) error {
	interrupt.NeedsCleanup(ctx)
	namespace, err := program.Namespace(r.Namespace, "the Lease")
	if err != nil {
		return err
	}
	r.Namespace = namespace
	api, err := connect(r.Kubernetes)
	if err != nil {
		return err
	}
	return r.retire(ctx, api, s)
}

const (
	// leaseHolder is the holder of the Lease while no replica may lead.
	leaseHolder = "zonecontroller retire"
	// retireTimeout is how long the Lease is held while finalizers are removed, and shutdownTimeout while the replicas are
	// stopped afterwards.
	retireTimeout   = 5 * time.Minute
	shutdownTimeout = 30 * time.Second
)

// retire takes the Lease first, because a leader would add the finalizers again.
func (r retireCommand) retire(ctx context.Context, api client.Client, s process.Streams) error {
	wait, err := r.takeLease(ctx, api, retireTimeout)
	if err != nil {
		return err
	}
	if wait > 0 {
		s.Log.Info("waiting for the leader to stop", "longest", wait)
		if sleep.For(ctx, wait) != nil {
			return ctx.Err()
		}
	}

	var zones v1alpha1.DNSZoneList
	var servers v1alpha1.DNSServerList
	if err := errors.Join(api.List(ctx, &zones), api.List(ctx, &servers)); err != nil {
		return fmt.Errorf("list the objects with finalizers: %w", err)
	}
	var errs []error
	for i := range zones.Items {
		errs = append(errs, removeFinalizer(ctx, api, &zones.Items[i]))
	}
	for i := range servers.Items {
		errs = append(errs, removeFinalizer(ctx, api, &servers.Items[i]))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}

	s.Log.Info("the controller can be uninstalled; published records are kept", "zones", len(zones.Items), "servers", len(servers.Items))
	// From now on, the Lease is only needed until the replicas are stopped.
	_, err = r.takeLease(ctx, api, shutdownTimeout)
	return err
}

// takeLease takes the Lease for some time, and returns how long the previous holder may still act as the leader.
func (r retireCommand) takeLease(ctx context.Context, api client.Client, duration time.Duration) (time.Duration, error) {
	for {
		l := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: r.Namespace, Name: r.Lease}}
		err := api.Get(ctx, client.ObjectKeyFromObject(l), l)
		if client.IgnoreNotFound(err) != nil {
			return 0, fmt.Errorf("read Lease %s/%s: %w", r.Namespace, r.Lease, err)
		}
		exists := err == nil

		previousDuration := durationOfOtherHolder(l.Spec)
		now := metav1.NowMicro()
		l.Spec.HolderIdentity = new(leaseHolder)
		l.Spec.LeaseDurationSeconds = new(int32(duration / time.Second))
		l.Spec.AcquireTime = &now
		l.Spec.RenewTime = &now
		if exists {
			err = api.Update(ctx, l)
		} else {
			err = api.Create(ctx, l)
		}
		switch {
		case err == nil:
			return previousDuration, nil
		case apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause): // in this namespace, no Lease can be created any more
			return shutdownTimeout, nil
		case apierrors.IsConflict(err), apierrors.IsAlreadyExists(err):
			continue // a replica has written the Lease in the meantime
		default:
			return 0, fmt.Errorf("take Lease %s/%s: %w", r.Namespace, r.Lease, err)
		}
	}
}

// durationOfOtherHolder returns the duration of a Lease that a replica holds, and otherwise 0.
func durationOfOtherHolder(spec coordinationv1.LeaseSpec) time.Duration {
	hasOtherHolder := spec.HolderIdentity != nil && *spec.HolderIdentity != "" && *spec.HolderIdentity != leaseHolder
	if !hasOtherHolder || spec.LeaseDurationSeconds == nil {
		return 0
	}
	return time.Duration(*spec.LeaseDurationSeconds) * time.Second
}

func removeFinalizer(ctx context.Context, api client.Client, o client.Object) error {
	original, ok := o.DeepCopyObject().(client.Object)
	if !ok || !controllerutil.RemoveFinalizer(o, v1alpha1.Finalizer) {
		return nil
	}
	err := api.Patch(ctx, o, client.MergeFromWithOptions(original, client.MergeFromWithOptimisticLock{}))
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("finalizer of %T %s: %w", o, client.ObjectKeyFromObject(o), err)
	}
	return nil
}
