package charts_test

import (
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"helm.sh/helm/v4/pkg/action"
	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/cli/values"
	"helm.sh/helm/v4/pkg/kube"
	helmrelease "helm.sh/helm/v4/pkg/release/v1"
)

// Helm also runs in this process, where it would spend a third of its time collecting garbage.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800)
	m.Run()
}

// template is `helm template --include-crds` for Kubernetes 1.36. It uses helm as a library, because starting the CLI takes longer than
// rendering. It supports the flags for values and --kube-version, each followed by its value.
func template(t *testing.T, name, namespace, dir string, flags ...string) (string, error) {
	t.Helper()
	install := action.NewInstall(action.NewConfiguration(action.ConfigurationSetLogger(slog.DiscardHandler)))
	install.DryRunStrategy = action.DryRunClient
	install.WaitStrategy = kube.HookOnlyStrategy
	install.IncludeCRDs = true
	install.ReleaseName = name
	install.Namespace = namespace
	install.Replace = true

	version := "v1.36.0"
	given := values.Options{}
	for pair := range slices.Chunk(flags, 2) {
		flag, value := pair[0], pair[1]
		switch flag {
		case "--values":
			given.ValueFiles = append(given.ValueFiles, strings.Split(value, ",")...)
		case "--set":
			given.Values = append(given.Values, value)
		case "--set-json":
			given.JSONValues = append(given.JSONValues, value)
		case "--kube-version":
			version = value
		default:
			t.Fatalf("template does not know %s", flag)
		}
	}

	var err error
	if install.KubeVersion, err = common.ParseKubeVersion(version); err != nil {
		return "", err
	}
	chart, err := loader.Load(dir)
	if err != nil {
		return "", err
	}
	set, err := given.MergeValues(nil)
	if err != nil {
		return "", err
	}
	made, err := install.RunWithContext(t.Context(), chart, set)
	if err != nil {
		return "", err
	}

	rendered, ok := made.(*helmrelease.Release)
	if !ok {
		return "", fmt.Errorf("helm rendered a %T", made)
	}
	text := strings.TrimSpace(rendered.Manifest) + "\n"
	for _, hook := range rendered.Hooks {
		text += fmt.Sprintf("---\n# Source: %s\n%s\n", hook.Path, hook.Manifest)
	}
	return text, nil
}

// The other tests use the library, but users run the CLI.
func TestHelmCLIAndLibraryRenderTheSame(t *testing.T) {
	for _, chart := range chartNames(t) {
		dir := chartDir(t, chart)
		values := cases(t, chart)[0]
		ours, err := manifest(t, dir, values)
		if err != nil {
			t.Fatal(err)
		}
		theirs, err := helm(t, "template", "edge", dir, "--namespace", namespace,
			"--kube-version", "v1.36.0", "--include-crds", "--values", values)
		if err != nil {
			t.Fatal(err)
		}
		if ours != theirs {
			t.Errorf("%s: the program renders\n%s\nthe library\n%s", chart, theirs, ours)
		}
	}
}
