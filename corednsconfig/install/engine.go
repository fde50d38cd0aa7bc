package install

import (
	"cmp"
	"context"
	"errors"
	"time"

	"helm.sh/helm/v4/pkg/kube"
	"k8s.io/utils/lru"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// Options configure an Engine.
type Options struct {
	Chart *Chart
	// Platform reads the Secrets to copy, in Namespace. It is a client of the management cluster.
	Platform  client.Reader
	Namespace string
	// Central issues the credentials of releases that join. Nil: they fail.
	Central Central
	// Call is the timeout of each request to a cluster. 0: 10 s.
	Call time.Duration
	// Now returns the current time. Nil: time.Now.
	Now func() time.Time
}

// Engine installs and removes external-dns. It is safe for concurrent use with one call per cluster at a time.
type Engine struct {
	opts    Options
	actions chan struct{} // has an element for each running action of Helm
	valid   *lru.Cache    // the result of validate, by the digest of a specification
}

const (
	// maxActions is how many actions of Helm run at the same time. They mostly need CPU time, so more would only make each one time out.
	maxActions = 8
	// maxValidated is more than the specifications of a large landscape during a rollout.
	maxValidated = 10_000
)

// New returns an Engine. It also sets Helm's field manager, for the whole process.
func New(opts Options) *Engine {
	opts.Call = cmp.Or(opts.Call, 10*time.Second)
	if opts.Now == nil {
		opts.Now = time.Now
	}
	if kube.ManagedFieldsManager != manager {
		kube.ManagedFieldsManager = manager
	}
	return &Engine{opts: opts, actions: make(chan struct{}, maxActions), valid: lru.New(maxValidated)}
}

// managedRelease is a release in a cluster, with its namespace and the copied Secrets.
type managedRelease interface {
	// Find returns the state of the release, without Drifted and Drained.
	Find(ctx context.Context) (Found, error)
	// Drifted returns the first object that others have changed, or "".
	Drifted(ctx context.Context) (string, error)
	// Drained reports whether external-dns has withdrawn all its records, and otherwise why not.
	Drained(ctx context.Context) (bool, string, error)
	// Up reports whether all pods of the release are available, and otherwise why not.
	Up(ctx context.Context) (bool, string, error)

	Install(ctx context.Context, digest string) error
	Upgrade(ctx context.Context, digest string) error
	Drain(ctx context.Context) error
	Rollback(ctx context.Context, revision int) error
	// Release marks an interrupted installation as failed, so that it can be repeated.
	Release(ctx context.Context) error
	Uninstall(ctx context.Context) error

	// Namespace reports whether the namespace exists. If it is being deleted, the result is false, with that as the reason.
	Namespace(ctx context.Context) (exists bool, reason string, err error)
	CreateNamespace(ctx context.Context) error
	// RemoveNamespace deletes the namespace if we created it and it has no other objects. Otherwise it returns why the
	// namespace is kept.
	RemoveNamespace(ctx context.Context) (string, error)
	// Copy creates and updates copies of Secrets. A problem that users must solve is returned as a reason.
	Copy(ctx context.Context, secrets []v1alpha1.SecretCopy) (Reason, string, error)
	// DeleteOtherCopies deletes the copies of Secrets that are not in the list.
	DeleteOtherCopies(ctx context.Context, secrets []v1alpha1.SecretCopy) error
}

// Delays before the next step.
const (
	atOnce        = time.Millisecond // 0 would mean that no step is necessary
	pollInterval  = 3 * time.Second
	retryInterval = 30 * time.Second
	// startTimeout is the time after which pods that are not available are reported as a failure.
	startTimeout = 5 * time.Minute
)

// Step takes the next step towards the specification. After an error, the same call can be repeated: the cluster was not
// reached, or a permission is missing. Problems that users must solve, and errors of Helm, are part of the [Report].
func (e *Engine) Step(ctx context.Context, c Cluster, w Wish) (Report, error) {
	release, err := e.connect(ctx, c, w)
	if invalid, ok := errors.AsType[*ValuesError](err); ok {
		return failed(BadValues, invalid.Error()), nil
	}
	if err != nil {
		return Report{}, err
	}
	if w.joins() {
		if reason, why, err := release.join(ctx, c.Name); err != nil || reason != "" {
			report := failed(reason, why)
			report.NamespaceReady = true
			return report, err
		}
	}
	report, err := e.step(ctx, release, release.wish)
	report.Coverage = release.coverage
	if report.State == Installed {
		report.Facts = release.facts
	}
	return report, err
}

// step is Step without the connection to the cluster.
func (e *Engine) step(ctx context.Context, release managedRelease, w Wish) (Report, error) {
	exists, reason, err := release.Namespace(ctx)
	isBeingDeleted := !exists && reason != ""
	switch {
	case err != nil:
		return Report{}, err
	case isBeingDeleted && w.wantsRelease(): // it is created again once it is gone
		return Report{State: Installing, Message: reason, Again: pollInterval}, nil
	case isBeingDeleted:
		return Report{State: Removing, Message: reason, Again: pollInterval}, nil
	case !exists && !w.wantsRelease():
		return Report{State: Gone, Message: "there is no namespace " + w.Namespace}, nil
	case !exists:
		if err := release.CreateNamespace(ctx); err != nil {
			return Report{}, err
		}
		// Permissions in the new namespace may have to be requested first, so the installation is a separate step.
		return Report{State: Installing, Message: "namespace " + w.Namespace + " was made", NamespaceReady: true, Again: atOnce}, nil
	}
	report, err := e.stepInNamespace(ctx, release, w)
	report.NamespaceReady = report.State != Gone
	return report, err
}

func (e *Engine) stepInNamespace(ctx context.Context, release managedRelease, w Wish) (Report, error) {
	wantedDigest := e.wantedDigest(w)
	if w.wantsRelease() {
		if reason, why, err := release.Copy(ctx, w.Secrets); err != nil || reason != "" {
			return failed(reason, why), err
		}
	}
	found, whyNotDrained, err := inspect(ctx, release, wantedDigest)
	if err != nil {
		return Report{}, err
	}

	step, why := Decide(wantedDigest, found, w.DrainTimeout)
	if err := e.runStep(ctx, release, step, wantedDigest, found); err != nil {
		return helmFailed(err)
	}

	awaitsDrain := !w.wantsRelease() && found.Drains && !found.Drained
	if awaitsDrain && whyNotDrained != "" {
		why += ": " + whyNotDrained
	}
	// Records stay in DNS if this external-dns cannot withdraw them, or has not done so before the drain timeout.
	cannotWithdraw := found.Keeps
	mayHaveRecords := cannotWithdraw || !found.Drained
	leavesRecords := step == Uninstall && mayHaveRecords
	report := Report{Message: why, Did: visibleStep(step), Left: leavesRecords}
	return e.finishStep(ctx, release, w, report, step, found)
}

// inspect returns the state of a release, including Drifted and Drained.
func inspect(ctx context.Context, release managedRelease, wantedDigest string) (found Found, whyNotDrained string, err error) {
	found, err = release.Find(ctx)
	if err != nil {
		return Found{}, "", err
	}
	if isDeployed := found.Status == Stands; !isDeployed {
		return found, "", nil
	}

	switch {
	case found.Drains: // external-dns is withdrawing its records
		drained, why, err := release.Drained(ctx)
		if err != nil { // this must not block the removal, which continues after the drain timeout
			why = "external-dns's metrics cannot be read: " + err.Error()
		}
		found.Drained = drained && err == nil
		whyNotDrained = why
	case found.Ours && found.Digest == wantedDigest:
		changedObject, err := release.Drifted(ctx)
		if err != nil {
			return Found{}, "", err
		}
		found.Drifted = changedObject != ""
	}
	return found, whyNotDrained, nil
}

// runStep waits for its turn, and calls Helm.
func (e *Engine) runStep(ctx context.Context, release managedRelease, step Step, digest string, found Found) error {
	if visibleStep(step) == DoNothing {
		return nil
	}
	select {
	case e.actions <- struct{}{}:
		defer func() { <-e.actions }()
	case <-ctx.Done():
		return ctx.Err()
	}

	switch step {
	case Install:
		return release.Install(ctx, digest)
	case Upgrade, Repair, Retry:
		return release.Upgrade(ctx, digest)
	case Rollback:
		lastDeployedRevision := found.Good
		return release.Rollback(ctx, lastDeployedRevision)
	case Release: // unlocks an interrupted installation
		return release.Release(ctx)
	case Drain:
		return release.Drain(ctx)
	case Uninstall:
		return release.Uninstall(ctx)
	}
	return nil
}

// finishStep completes the report of a step. After a removal, it also deletes the copied Secrets and the namespace.
func (e *Engine) finishStep(ctx context.Context, release managedRelease, w Wish, r Report, step Step, found Found) (Report, error) {
	withdrawsRecords := step == Drain || step == Wait
	endsInterruptedAction := step == Rollback || step == Release
	switch {
	case step == Refuse: // another program has installed the release
		return failed(ForeignRelease, r.Message), nil
	case step == Wait && found.Status == Pending: // another Helm action is still running
		r = failed(Busy, r.Message)
		r.Again = retryInterval
		return r, nil
	case endsInterruptedAction:
		return r.inProgress(Installing), nil
	case !w.wantsRelease() && withdrawsRecords:
		return r.inProgress(Draining), nil
	case !w.wantsRelease():
		return e.cleanUp(ctx, release, r)
	case step != DoNothing:
		return r.inProgress(Installing), nil
	}
	return confirmInstalled(ctx, release, w, r, found.Age)
}

// confirmInstalled checks the pods of a release that is as specified, and whose last action has the given age. Once they are available,
// it deletes the copies of Secrets that are no longer specified.
func confirmInstalled(ctx context.Context, release managedRelease, w Wish, r Report, age time.Duration) (Report, error) {
	up, why, err := release.Up(ctx)
	switch {
	case err != nil:
		return Report{}, err
	case up:
		r.State = Installed
		return r, release.DeleteOtherCopies(ctx, w.Secrets)
	case age >= startTimeout:
		r = failed(Unhealthy, why)
		r.Again = retryInterval
		return r, nil
	}
	const agePerDelay = 10 // pods that have not started after a while often never do
	r.State, r.Message, r.Again = Installing, why, max(pollInterval, age/agePerDelay)
	return r, nil
}

// cleanUp removes the copied Secrets and the namespace after the release was uninstalled.
func (e *Engine) cleanUp(ctx context.Context, release managedRelease, r Report) (Report, error) {
	if err := release.DeleteOtherCopies(ctx, nil); err != nil { // none is kept
		return Report{}, err
	}
	whyKept, err := release.RemoveNamespace(ctx)
	if err != nil {
		return Report{}, err
	}
	if whyKept != "" {
		r.State = Gone
		r.Message += "; the namespace stays: " + whyKept
		return r, nil
	}
	return r.inProgress(Removing), nil
}

// visibleStep returns the step for Report.Did, which omits steps that change nothing.
func visibleStep(s Step) Step {
	if s == Wait || s == Refuse {
		return DoNothing
	}
	return s
}

// inProgress returns the report with a state that is checked again soon.
func (r Report) inProgress(state State) Report {
	r.State = state
	r.Again = pollInterval
	return r
}

func failed(reason Reason, message string) Report {
	return Report{State: Failed, Reason: reason, Message: message}
}

// helmFailed returns a report for errors of Helm, and an error if the cluster was not reached.
func helmFailed(err error) (Report, error) {
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return Report{}, err
	}
	if rejected, ok := errors.AsType[*rejection](err); ok {
		err = rejected // without Helm's own text
	}
	return failed(HelmFailed, err.Error()), nil
}
