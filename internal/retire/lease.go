package retire

import (
	"context"
	"fmt"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// holder returns the holder of the Lease while no replica may lead.
func (c Controller) holder() string { return c.Program + " retire" }

// takeLease takes the Lease for some time, and returns how long the previous holder may still act as the leader.
func (c Controller) takeLease(ctx context.Context, duration time.Duration) (time.Duration, error) {
	for {
		l := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: c.Lease}}
		err := c.Client.Get(ctx, client.ObjectKeyFromObject(l), l)
		if client.IgnoreNotFound(err) != nil {
			return 0, fmt.Errorf("read Lease %s/%s: %w", c.Namespace, c.Lease, err)
		}
		exists := err == nil

		previousDuration := c.durationOfOtherHolder(l.Spec)
		now := metav1.NowMicro()
		l.Spec.HolderIdentity = new(c.holder())
		l.Spec.LeaseDurationSeconds = new(int32(duration / time.Second))
		l.Spec.AcquireTime = &now
		l.Spec.RenewTime = &now
		if exists {
			err = c.Client.Update(ctx, l)
		} else {
			err = c.Client.Create(ctx, l)
		}
		switch {
		case err == nil:
			return previousDuration, nil
		case apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause): // in this namespace, no Lease can be created any more
			return shutdownTimeout, nil
		case apierrors.IsConflict(err), apierrors.IsAlreadyExists(err):
			continue // a replica has written the Lease in the meantime
		default:
			return 0, fmt.Errorf("take Lease %s/%s: %w", c.Namespace, c.Lease, err)
		}
	}
}

// durationOfOtherHolder returns the duration of a Lease that a replica holds, and otherwise 0.
func (c Controller) durationOfOtherHolder(spec coordinationv1.LeaseSpec) time.Duration {
	hasOtherHolder := spec.HolderIdentity != nil && *spec.HolderIdentity != "" && *spec.HolderIdentity != c.holder()
	if !hasOtherHolder || spec.LeaseDurationSeconds == nil {
		return 0
	}
	return time.Duration(*spec.LeaseDurationSeconds) * time.Second
}
