package rollout

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/dialect"
)

// handleEarlierRevert counts a revert if another program has undone our verified rules. After too many reverts it returns errReported,
// so that the rules are not written again.
func (r *rollout) handleEarlierRevert(ctx context.Context) error {
	wasVerified := r.state.Phase == settled && sameForwards(r.state.Good, r.wish.Forwards)
	if !wasVerified || !r.state.reverted(r.change.Edits) {
		return nil
	}
	if r.state.stoppedAfterReverts() {
		return nil // the conflict was already reported, and the user has requested a new attempt
	}

	by := reverterOf(ctx, r.cluster, r.change)
	if err := r.countRevert(ctx, by); err != nil {
		return err
	}
	if r.state.stoppedAfterReverts() { // this revert was one too many
		if err := r.observe(ctx); err != nil {
			return err
		}
		return errReported
	}
	r.notify(EventRepaired, "%s reverted the configuration; writing it again", by)
	return nil
}

// stoppedAfterReverts reports whether we have given way to a program that keeps reverting our rules.
func (s *state) stoppedAfterReverts() bool { return s.GivenWay != nil }

// countRevert stores the revert, and the conflict after too many of them.
func (r *rollout) countRevert(ctx context.Context, by string) error {
	now := time.Now()
	if tooMany := r.state.addRevert(now, by); !tooMany {
		return r.state.save(ctx, r.cluster)
	}
	why := fmt.Sprintf("%s reverted the configuration %d times within %s, so corednsconfig stopped applying it. Resolve "+
		"the conflict, then set another value of annotation dns.spokedns.io/retry on the DNSForwarding",
		strings.Join(r.state.revertedBy(), ", "), len(r.state.Reverts), revertWindow)
	r.state.GivenWay = &rejectedWish{Wish: r.wish.Forwards, Attempt: r.wish.Attempt, Why: why, At: now}
	r.state.Reverts = nil
	if err := r.state.save(ctx, r.cluster); err != nil {
		return err
	}
	r.report.setApplied(r.change, r.state, r.wish)
	r.notify(EventConflict, "%s", why)
	return nil
}

// handleConcurrentEdits plans the change again if another program has edited our texts during the rollout. If our rules are still
// there, the rollout continues, and the replicas have to load the edited text. Otherwise it ends with an error.
func (r *rollout) handleConcurrentEdits(ctx context.Context) error {
	if stillWritten(ctx, r.cluster, r.state.Entries) {
		return nil
	}
	if err := r.detect(ctx); err != nil {
		r.cluster.log.Warn("cannot read the configuration", "err", err)
		return nil // the next round of the verification tries again
	}
	change, err := r.opts.Planner(r.dns, r.wish.Forwards)
	if err != nil {
		return r.abortAfterRevert(ctx) // an edit that makes planning impossible counts as a revert, too
	}
	r.change = change
	if rulesAreIntact := len(change.Edits) == 0; rulesAreIntact {
		return nil
	}
	return r.abortAfterRevert(ctx)
}

// abortAfterRevert reports and counts a revert during the rollout. It always returns an error.
func (r *rollout) abortAfterRevert(ctx context.Context) error {
	by := reverterOf(ctx, r.cluster, r.change)
	r.report.Drifted = true
	r.report.setFalse(Applied, "Undone", "%s reverted the configuration before the replicas had loaded it", by)
	r.report.setFalse(Loaded, "NotWritten", "the configuration is no longer written")
	if err := r.countRevert(ctx, by); err != nil {
		return err
	}
	return errReported
}

// stillWritten reports whether all texts are unchanged since they were written. It only checks ConfigMaps.
func stillWritten(ctx context.Context, a *access, entries []entry) bool {
	for _, e := range entries {
		name, ok := e.configMap()
		if !ok {
			continue
		}
		var cm corev1.ConfigMap
		if err := a.Get(ctx, name, &cm); err != nil && !apierrors.IsNotFound(err) {
			continue // an unreadable object is not a revert
		}
		if !dialect.SameText(dialect.TextOf(&cm, e.Key), e.After) {
			return false
		}
	}
	return true
}

// reverterOf returns the last other writer of the changed objects.
func reverterOf(ctx context.Context, a *access, change dialect.Change) string {
	for _, edit := range change.Edits {
		var object metav1.PartialObjectMetadata
		object.SetGroupVersionKind(edit.Ref.GroupVersionKind)
		if err := a.Get(ctx, client.ObjectKey{Namespace: edit.Ref.Namespace, Name: edit.Ref.Name}, &object); err != nil {
			continue // it may be deleted; use the owners from the plan
		}
		if name := lastWriter(object.ManagedFields); name != "" {
			return name
		}
	}
	return strings.TrimSpace(ownersOf(change))
}

func lastWriter(fields []metav1.ManagedFieldsEntry) string {
	others := slices.DeleteFunc(slices.Clone(fields), func(f metav1.ManagedFieldsEntry) bool {
		return f.Manager == dialect.FieldOwner || f.Subresource != "" || f.Time == nil
	})
	if len(others) == 0 {
		return ""
	}
	return slices.MaxFunc(others, func(a, b metav1.ManagedFieldsEntry) int { return a.Time.Compare(b.Time.Time) }).Manager
}
