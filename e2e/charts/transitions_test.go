package charts_test

import (
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"helm.sh/helm/v4/pkg/action"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/cli"
	"helm.sh/helm/v4/pkg/cli/values"
	"helm.sh/helm/v4/pkg/kube"
)

// An upgrade must work from each of a chart's values files to every other.
func (s server) changesValues(t *testing.T) {
	for _, chart := range chartNames(t) {
		t.Run(chart, func(t *testing.T) {
			s := s.on(t)
			dir := chartDir(t, chart)
			var tried []string
			for _, values := range cases(t, chart) {
				if strings.Contains(values, ",") { // overlays change no immutable fields
					continue
				}
				tried = append(tried, values)
				for _, u := range render(t, dir, values).objects {
					if u.GetNamespace() != "" {
						s.ensureNamespace(u.GetNamespace())
					}
				}
			}

			h := s.helm(dir)
			current := ""
			for _, next := range allTransitions(tried) {
				if err := h.upgrade(next); err != nil {
					t.Errorf("from %s to %s: %v", filepath.Base(current), filepath.Base(next), err)
				}
				current = next
			}
			if err := h.uninstall(); err != nil {
				t.Error(err)
			}
		})
	}
}

// allTransitions returns a sequence in which each element directly follows every other element once: for a, b and c, it is
// a b a c b c a.
func allTransitions(all []string) (sequence []string) {
	for i, one := range all {
		for _, other := range all[i+1:] {
			sequence = append(sequence, one, other)
		}
	}
	return append(sequence, all[0])
}

// helmLibrary uses helm as a library, because hundreds of upgrades with the CLI take minutes.
type helmLibrary struct {
	server
	config *action.Configuration
	chart  string
}

func (s server) helm(chart string) helmLibrary {
	s.Helper()
	settings := cli.New()
	settings.KubeConfig = s.api.Kubeconfig
	settings.QPS = 1000
	settings.BurstLimit = 1000
	settings.SetNamespace(namespace)
	h := helmLibrary{server: s, chart: chart, config: action.NewConfiguration(action.ConfigurationSetLogger(slog.DiscardHandler))}
	if err := h.config.Init(settings.RESTClientGetter(), namespace, "secret"); err != nil {
		s.Fatal(err)
	}
	return h
}

func (h helmLibrary) upgrade(file string) error {
	chart, err := loader.Load(h.chart)
	if err != nil {
		return err
	}
	set, err := (&values.Options{ValueFiles: []string{file}}).MergeValues(nil)
	if err != nil {
		return err
	}

	if _, err := h.config.Releases.Last("edge"); err != nil { // not installed yet
		install := action.NewInstall(h.config)
		install.ReleaseName = "edge"
		install.Namespace = namespace
		install.DisableHooks = true
		install.WaitStrategy = kube.HookOnlyStrategy
		_, err = install.RunWithContext(h.Context(), chart, set)
		return err
	}

	upgrade := action.NewUpgrade(h.config)
	upgrade.Namespace = namespace
	upgrade.DisableHooks = true
	upgrade.WaitStrategy = kube.HookOnlyStrategy
	upgrade.MaxHistory = 2
	// These validations take most of the time, and do not depend on the previous values. acceptsEveryRelease makes them for each file.
	upgrade.DisableOpenAPIValidation = true
	upgrade.SkipSchemaValidation = true
	_, err = upgrade.RunWithContext(h.Context(), "edge", chart, set)
	return err
}

func (h helmLibrary) uninstall() error {
	uninstall := action.NewUninstall(h.config)
	uninstall.DisableHooks = true
	uninstall.WaitStrategy = kube.HookOnlyStrategy
	_, err := uninstall.Run("edge")
	return err
}
