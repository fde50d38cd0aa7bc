package install

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"helm.sh/helm/v4/pkg/action"
	"helm.sh/helm/v4/pkg/kube"
	"helm.sh/helm/v4/pkg/release/common"
	release "helm.sh/helm/v4/pkg/release/v1"
	"helm.sh/helm/v4/pkg/storage"
	"helm.sh/helm/v4/pkg/storage/driver"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/spokedns/spokedns/corednsconfig/internal/quickcheck"
)

// maxHistory is how many revisions of a release Helm keeps.
const maxHistory = 5

// actionTimeout limits one of Helm's actions. An action is not canceled when this process stops, because the release would
// remain incomplete. For the same reason it gets as much time as possible: only another process must not take it for interrupted.
const actionTimeout = pendingTimeout - time.Minute

// Whether an action withdraws the records, for validateObjects.
const (
	forDrain    = true
	notForDrain = false
)

// helmRelease implements managedRelease with the Helm SDK.
type helmRelease struct {
	*Engine
	wish     Wish // for a release that joins, with the values for this cluster
	coverage Coverage
	getter   *getter
	kube     kubernetes.Interface
	dynamic  dynamic.Interface

	ruleCounts   map[string]int            // of the specified roles, by nameOf
	hasNamespace bool                      // set by Namespace
	last         *release.Release          // the last revision, set by Find
	facts        *quickcheck.Facts         // what this step has read
	deadline     atomic.Pointer[time.Time] // of Helm's current action
}

// connect validates the release and creates the clients for one step. They are not reused, because their caches for many
// clusters would need much memory.
func (e *Engine) connect(ctx context.Context, c Cluster, w Wish) (_ *helmRelease, err error) {
	r := &helmRelease{Engine: e, wish: w, facts: quickcheck.New(e.opts.Call)}
	if w.wantsRelease() {
		if r.ruleCounts, err = e.validate(ctx, w); err != nil {
			return nil, err
		}
	}

	config := rest.CopyConfig(c.Config)
	config.Timeout = e.opts.Call // for each request
	config.WarningHandler = rest.NoWarnings{}
	// Some of Helm's actions have no context, so actionTimeout is enforced by refusing later requests.
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripper(func(request *http.Request) (*http.Response, error) {
			if end := r.deadline.Load(); end != nil && time.Now().After(*end) {
				return nil, context.DeadlineExceeded
			}
			return next.RoundTrip(request)
		})
	})

	r.getter = newGetter(config, w.Namespace)
	if r.kube, err = kubernetes.NewForConfig(config); err != nil {
		return nil, err
	}
	if r.dynamic, err = dynamic.NewForConfig(config); err != nil {
		return nil, err
	}
	if w.joins() {
		err = r.omitUnservedSources(ctx)
	}
	return r, err
}

// validate renders each specification once, and returns the number of rules in each of its roles.
func (e *Engine) validate(ctx context.Context, w Wish) (map[string]int, error) {
	digest := e.Digest(w)
	cached, _ := e.valid.Get(digest)
	if ruleCounts, isValid := cached.(map[string]int); isValid {
		return ruleCounts, nil
	}
	resources, err := e.opts.Chart.Render(ctx, w)
	if err != nil {
		return nil, err
	}
	ruleCounts := map[string]int{}
	for _, u := range resources {
		if rules := rulesOf(u); rules != nil {
			ruleCounts[nameOf(u)] = len(rules)
		}
	}
	e.valid.Add(digest, ruleCounts)
	return ruleCounts, nil
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// config returns the configuration for one of Helm's actions, and starts its timeout.
func (r *helmRelease) config() *action.Configuration {
	r.deadline.Store(new(time.Now().Add(actionTimeout)))
	c := action.NewConfiguration(action.ConfigurationSetLogger(slog.DiscardHandler))
	kubeClient := kube.New(r.getter)
	kubeClient.Namespace = r.wish.Namespace
	kubeClient.SetLogger(slog.DiscardHandler)
	secrets := driver.NewSecrets(r.kube.CoreV1().Secrets(r.wish.Namespace))
	secrets.SetLogger(slog.DiscardHandler)
	c.RESTClientGetter = r.getter
	c.KubeClient = kubeClient
	c.Releases = storage.Init(secrets)
	c.Releases.SetLogger(slog.DiscardHandler)
	return c
}

// Find implements managedRelease. It reads the state of the release, and stores its last revision in r.last.
func (r *helmRelease) Find(context.Context) (Found, error) {
	stored, err := r.config().Releases.History(r.wish.Release)
	if errors.Is(err, driver.ErrReleaseNotFound) {
		return Found{}, nil
	}
	if err != nil {
		return Found{}, fmt.Errorf("read release %s/%s: %w", r.wish.Namespace, r.wish.Release, err)
	}

	var all []*release.Release
	for _, s := range stored {
		if revision, ok := s.(*release.Release); ok {
			all = append(all, revision)
		}
	}
	if len(all) == 0 {
		return Found{}, nil
	}
	slices.SortFunc(all, func(a, b *release.Release) int { return a.Version - b.Version })
	r.last = all[len(all)-1]
	return releaseState(all, r.opts.Now()), nil
}

// releaseState returns the state of a release from its revisions, the oldest first.
func releaseState(all []*release.Release, now time.Time) Found {
	last := all[len(all)-1]
	f := Found{
		Ours: last.Labels[managedBy] == manager, Digest: last.Labels[digestLabel], Age: now.Sub(last.Info.LastDeployed),
		Keeps: keepsRecords(last.Chart, last.Config),
	}
	switch last.Info.Status {
	case common.StatusDeployed:
		f.Status = Stands
	case common.StatusPendingInstall, common.StatusPendingUpgrade, common.StatusPendingRollback:
		f.Status = Pending
	case common.StatusUninstalling, common.StatusUninstalled:
		f.Status = Leaving
	default:
		f.Status = Broken
	}
	for _, revision := range all[:len(all)-1] {
		if revision.Info.Status == common.StatusDeployed || revision.Info.Status == common.StatusSuperseded {
			f.Good = revision.Version // the newest earlier revision that was once deployed, for a rollback
		}
	}
	if since, err := strconv.ParseInt(last.Labels[drainLabel], 10, 64); err == nil {
		f.Drains = true
		f.DrainingFor = now.Sub(time.Unix(since, 0))
	}
	return f
}

func (r *helmRelease) Install(ctx context.Context, digest string) error {
	chart, err := r.opts.Chart.load()
	if err != nil {
		return err
	}

	install := action.NewInstall(r.config())
	install.ReleaseName = r.wish.Release
	install.Namespace = r.wish.Namespace
	install.Labels = map[string]string{managedBy: manager, digestLabel: digest}
	install.WaitStrategy = kube.HookOnlyStrategy
	install.Timeout = actionTimeout
	install.DisableHooks = true
	install.SkipCRDs = true
	install.DisableOpenAPIValidation = true
	install.PostRenderer = r.validateObjects(ctx, notForDrain)
	install.PostRenderStrategy = action.PostRenderStrategyNoHooks
	_, err = install.RunWithContext(context.WithoutCancel(ctx), chart, clone(r.wish.Values))
	return err
}

func (r *helmRelease) Upgrade(ctx context.Context, digest string) error {
	chart, err := r.opts.Chart.load()
	if err != nil {
		return err
	}
	u := r.upgrade(ctx, notForDrain)
	u.Labels = map[string]string{managedBy: manager, digestLabel: digest, drainLabel: dropLabel}
	_, err = u.RunWithContext(context.WithoutCancel(ctx), r.wish.Release, chart, clone(r.wish.Values))
	return err
}

// dropLabel is the value with which Helm removes a label.
const dropLabel = "null"

// Drain implements managedRelease. It makes external-dns withdraw its records, and stores in a label when that began.
// It uses the chart of the installed release, because its schema matches the values.
func (r *helmRelease) Drain(ctx context.Context) error {
	since := r.last.Labels[drainLabel]
	if since == "" {
		since = strconv.FormatInt(r.opts.Now().Unix(), 10)
	}
	u := r.upgrade(ctx, forDrain)
	u.Labels = map[string]string{managedBy: manager, drainLabel: since}
	_, err := u.RunWithContext(context.WithoutCancel(ctx), r.last.Name, r.last.Chart, withDrain(r.last.Config))
	return err
}

// upgrade returns an upgrade that also reverts changes by others.
func (r *helmRelease) upgrade(ctx context.Context, drains bool) *action.Upgrade {
	u := action.NewUpgrade(r.config())
	u.Namespace = r.wish.Namespace
	u.ResetValues = true
	u.MaxHistory = maxHistory
	u.ServerSideApply = "true"
	u.ForceConflicts = true
	u.WaitStrategy = kube.HookOnlyStrategy
	u.Timeout = actionTimeout
	u.DisableHooks = true
	u.SkipCRDs = true
	u.DisableOpenAPIValidation = true
	u.PostRenderer = r.validateObjects(ctx, drains)
	u.PostRenderStrategy = action.PostRenderStrategyNoHooks
	return u
}

func (r *helmRelease) Rollback(_ context.Context, revision int) error {
	rollback := action.NewRollback(r.config())
	rollback.Version = revision
	rollback.MaxHistory = maxHistory
	rollback.ServerSideApply = "true"
	rollback.ForceConflicts = true
	rollback.WaitStrategy = kube.HookOnlyStrategy
	rollback.Timeout = actionTimeout
	rollback.DisableHooks = true
	return rollback.Run(r.wish.Release)
}

// Release implements managedRelease. It marks an interrupted installation as failed, so that it can be repeated.
func (r *helmRelease) Release(context.Context) error {
	r.last.SetStatus(common.StatusFailed, "It was not completed; "+manager+" continues from here")
	return r.config().Releases.Update(r.last)
}

func (r *helmRelease) Uninstall(context.Context) error {
	u := action.NewUninstall(r.config())
	u.WaitStrategy = kube.HookOnlyStrategy
	u.Timeout = actionTimeout
	u.DisableHooks = true
	u.DeletionPropagation = "background"
	_, err := u.Run(r.wish.Release)
	return err
}
