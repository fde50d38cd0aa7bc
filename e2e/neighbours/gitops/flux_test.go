package gitops_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"helm.sh/helm/v4/pkg/action"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/cli"
	"helm.sh/helm/v4/pkg/cli/values"
	"helm.sh/helm/v4/pkg/kube"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/spokedns/spokedns/e2e/release"
)

// flux is a HelmRelease with remediation: it uninstalls a failed installation, and rolls a failed upgrade back.
type flux struct {
	*journey
	config   *action.Configuration
	deployed int // the last successful revision; 0 without a release
	latest   int
}

func newFlux(j *journey) tool {
	settings := cli.New()
	settings.KubeConfig = j.Cluster.Kubeconfig
	settings.SetNamespace(j.example)
	f := &flux{journey: j, config: action.NewConfiguration(action.ConfigurationSetLogger(slog.DiscardHandler))}
	j.must(f.config.Init(settings.RESTClientGetter(), j.example, "secret"))
	f.config.HookOutputFunc = nil // so Helm panics if a hook has an output policy
	return f
}

func (f *flux) apply(ctx context.Context, timeout time.Duration, set []string) error {
	chart, err := loader.Load(f.Package.Dir)
	if err != nil {
		return err
	}
	merged, err := (&values.Options{ValueFiles: []string{f.exampleFile()}, JSONValues: set}).MergeValues(nil)
	if err != nil {
		return err
	}

	f.latest++
	if f.deployed == 0 {
		install := action.NewInstall(f.config)
		install.ReleaseName, install.Namespace, install.PostRenderer = release.Release, f.example, uniqueObjects{}
		install.ServerSideApply, install.ForceConflicts, install.TakeOwnership = true, true, true
		install.WaitStrategy, install.WaitForJobs, install.Timeout = kube.StatusWatcherStrategy, true, timeout
		_, err = install.RunWithContext(ctx, chart, merged)
	} else {
		upgrade := action.NewUpgrade(f.config)
		upgrade.Namespace, upgrade.PostRenderer, upgrade.ResetValues = f.example, uniqueObjects{}, true
		upgrade.ServerSideApply, upgrade.ForceConflicts, upgrade.TakeOwnership = "true", true, true
		upgrade.WaitStrategy, upgrade.WaitForJobs, upgrade.Timeout = kube.StatusWatcherStrategy, true, timeout
		_, err = upgrade.RunWithContext(ctx, release.Release, chart, merged)
	}
	if err != nil {
		f.must(f.remediate(ctx, err))
		return err
	}
	f.deployed = f.latest
	return nil
}

func (f *flux) remediate(ctx context.Context, failure error) (err error) {
	if f.deployed == 0 {
		err = f.remove(ctx)
	} else {
		rollback := action.NewRollback(f.config)
		rollback.Version, rollback.ServerSideApply, rollback.ForceConflicts = f.deployed, "true", true
		rollback.WaitStrategy, rollback.WaitForJobs, rollback.Timeout = kube.StatusWatcherStrategy, true, patience
		err = rollback.Run(release.Release)
		f.latest++
	}
	if err != nil {
		return fmt.Errorf("the remediation of %q: %w", failure.Error(), err)
	}
	return nil
}

func (f *flux) forget(ctx context.Context) error {
	f.deployed, f.latest = 0, 0
	_, err := f.Kubectl(ctx, "delete", "secrets", "--namespace", f.example, "--selector=owner=helm")
	return err
}

func (f *flux) remove(context.Context) error {
	f.deployed, f.latest = 0, 0
	uninstall := action.NewUninstall(f.config)
	uninstall.WaitStrategy, uninstall.DeletionPropagation, uninstall.Timeout = kube.StatusWatcherStrategy, "background", patience
	_, err := uninstall.Run(release.Release)
	return err
}

// uniqueObjects is a post-renderer. Flux always has one, which also gets the hooks, and refuses two objects with the same name.
type uniqueObjects struct{}

func (uniqueObjects) Run(rendered *bytes.Buffer) (*bytes.Buffer, error) {
	objects, err := parse(rendered.String())
	seen := sets.New[string]()
	for _, u := range objects {
		if seen.Has(idOf(u)) {
			err = errors.Join(err, fmt.Errorf("%s is rendered twice", idOf(u)))
		}
		seen.Insert(idOf(u))
	}
	return rendered, err
}
