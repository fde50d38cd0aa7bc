package rollout

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/spokedns/spokedns/corednsconfig/dialect"
	"github.com/spokedns/spokedns/internal/sleep"
)

// maxAttempts is how often a write is planned again after conflicts.
const maxAttempts = 5

// retry repeats planning and writing after conflicts with other writers.
func retry(ctx context.Context, write func(isRetry bool) error) (err error) {
	backoff := wait.Backoff{Duration: 50 * time.Millisecond, Factor: 2, Jitter: 1, Steps: maxAttempts}
	for try := range maxAttempts {
		if try > 0 && sleep.For(ctx, backoff.Step()) != nil {
			return ctx.Err()
		}
		err = write(try > 0)
		if !isRetryable(err) {
			return err
		}
	}
	return fmt.Errorf("%d times in a row: %w", maxAttempts, err)
}

// isRetryable reports whether other programs wrote at the same time, or the pods are temporarily missing (dialect.Unsupported).
func isRetryable(err error) bool {
	var unsupported *dialect.Unsupported
	isVersionConflict := apierrors.IsConflict(err) && !fieldConflict(err)
	return isVersionConflict || apierrors.IsNotFound(err) || apierrors.IsAlreadyExists(err) || errors.As(err, &unsupported)
}

// write stores the state that a rollback needs, and then writes the change. tested means that a CoreDNS has loaded the change in a test.
// rejectedReloads are the counters of the CoreDNS processes before the write, so that a rejection of this change can be recognized.
func (r *rollout) write(ctx context.Context, tested bool, rejectedReloads map[string]float64) error {
	err := retry(ctx, func(isRetry bool) (err error) {
		if isRetry {
			testedSite := r.dns.Cluster.Site
			if err = r.planAgain(ctx); err != nil {
				return err
			}
			// The test only holds for the CoreDNS setup that it ran with: the same version, port, and so on.
			tested = tested && reflect.DeepEqual(testedSite, r.dns.Cluster.Site)
		}
		if len(r.change.Edits) == 0 {
			return nil
		}

		r.state.Platform = r.platform
		r.state.begin(time.Now(), r.wish, r.change.Edits, tested, rejectedReloads)
		if err = r.state.save(ctx, r.cluster); err != nil {
			return err
		}
		return r.send(ctx, r.change.Edits)
	})
	if err == nil || errors.Is(err, errReported) {
		return err
	}

	r.report.setFalse(Applied, reasonOf(err), "%v", err)
	if fieldConflict(err) {
		r.report.setTrue(Conflict, "FieldOwner", "%v", err)
		r.notify(EventConflict, "%v", err)
		return errReported
	}
	return err
}

// planAgain reads the configuration and the stored state again, and replaces r.change.
func (r *rollout) planAgain(ctx context.Context) error {
	if err := r.detect(ctx); err != nil {
		return err
	}
	stored, err := readState(ctx, r.cluster, r.dns.Cluster.Namespace)
	if err != nil {
		return err
	}
	r.state = stored
	return r.plan()
}

func (r *rollout) send(ctx context.Context, edits []dialect.Edit) error {
	for _, edit := range edits {
		if err := edit.Write(ctx, r.cluster); err != nil {
			return err
		}
		r.report.Changed = true
	}
	return nil
}

// fieldConflict reports whether another field manager owns a field of a server-side apply.
func fieldConflict(err error) bool {
	return apierrors.IsConflict(err) && apierrors.HasStatusCause(err, metav1.CauseTypeFieldManagerConflict)
}

func reasonOf(err error) string {
	if isRetryable(err) {
		return "Busy"
	}
	if r := apierrors.ReasonForError(err); r != metav1.StatusReasonUnknown {
		return string(r)
	}
	return "WriteFailed"
}
