package install

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"helm.sh/helm/v4/pkg/action"
	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/loader/archive"
	helmchart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/kube"
	release "helm.sh/helm/v4/pkg/release/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
)

// Chart is the chart to install. Use [OpenChart] or [NamedChart] to create it. It is safe for concurrent use.
type Chart struct {
	digest string
	slots  chan struct{} // limits concurrent rendering, which needs some megabytes
	fetch  func() ([]*archive.BufferedFile, error)

	mu        sync.Mutex
	files     []*archive.BufferedFile // nil until they are fetched
	nextFetch time.Time               // time of the next attempt after an error
	err       error                   // of the last attempt
}

// maxRenders is how many charts are rendered at the same time. Rendering only needs CPU time.
const maxRenders = 4

// OpenChart reads a chart from a directory of a file system.
func OpenChart(files fs.FS, dir string) (*Chart, error) {
	c := &Chart{slots: make(chan struct{}, maxRenders)}
	sum := sha256.New()
	err := fs.WalkDir(files, dir, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || d.Name() == "README.md" || d.Name() == "values.constraints.yaml" { // they do not affect the release
			return err
		}
		data, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		name = strings.TrimPrefix(name, path.Clean(dir)+"/")
		fmt.Fprintf(sum, "%s\n%d\n%s", name, len(data), data)
		c.files = append(c.files, &archive.BufferedFile{Name: name, Data: data})
		return nil
	})
	if err != nil {
		return nil, err
	}
	c.digest = hex.EncodeToString(sum.Sum(nil))
	_, err = c.load() // to report an invalid chart early
	return c, err
}

// fetchRetry is the time after an error until the chart is fetched again.
const fetchRetry = 30 * time.Second

// load parses the chart. Helm modifies charts, so every caller gets its own.
func (c *Chart) load() (*helmchart.Chart, error) {
	c.mu.Lock()
	if c.files == nil && time.Now().After(c.nextFetch) {
		c.files, c.err = c.fetch()
		c.nextFetch = time.Now().Add(fetchRetry)
	}
	files, err := c.files, c.err
	c.mu.Unlock()
	if err != nil {
		return nil, err
	}
	chart, err := loader.LoadFiles(files)
	if err != nil {
		return nil, err
	}
	// No CRDs are installed, so by default, a cluster need not grant the permissions for DNSNames.
	if roles, _ := chart.Values["rbac"].(map[string]any); roles["dnsNames"] != nil {
		roles["dnsNames"] = false
	}
	return chart, nil
}

// Render returns the objects of a release, without access to a cluster. An error in the values is a [ValuesError].
func (c *Chart) Render(ctx context.Context, w Wish) ([]*unstructured.Unstructured, error) {
	if companion, _ := w.Values["companionOnly"].(bool); companion {
		return nil, &ValuesError{"values.companionOnly", "true: must be false, because corednsconfig installs external-dns itself"}
	}
	select {
	case c.slots <- struct{}{}:
		defer func() { <-c.slots }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}

	chart, err := c.load()
	if err != nil {
		return nil, err
	}
	config := action.NewConfiguration(action.ConfigurationSetLogger(slog.DiscardHandler))
	install := action.NewInstall(config)
	install.DryRunStrategy = action.DryRunClient
	install.ReleaseName = w.Release
	install.Namespace = w.Namespace
	install.WaitStrategy = kube.HookOnlyStrategy
	install.KubeVersion = &common.KubeVersion{Version: minKubernetes, Major: "1", Minor: "29"}

	resources, err := install.RunWithContext(ctx, chart, clone(w.Values))
	if err != nil {
		return nil, &ValuesError{"values", strings.TrimSpace(err.Error())}
	}
	rendered, ok := resources.(*release.Release)
	if !ok {
		return nil, fmt.Errorf("helm rendered a %T", resources)
	}
	return parseManifest(rendered.Manifest, w.Namespace)
}

// minKubernetes is the oldest Kubernetes version that the chart supports. The installation checks the cluster's own
// version.
const minKubernetes = "v1.29.0"

// parseManifest parses a manifest. Objects without a namespace get the given one, except for well-known cluster-wide types.
func parseManifest(manifest, namespace string) ([]*unstructured.Unstructured, error) {
	var out []*unstructured.Unstructured
	const lookaheadBytes = 4096 // to tell JSON from YAML
	d := yaml.NewYAMLOrJSONDecoder(bytes.NewBufferString(manifest), lookaheadBytes)
	for {
		u := &unstructured.Unstructured{}
		if err := d.Decode(&u.Object); errors.Is(err, io.EOF) {
			return out, nil
		} else if err != nil {
			return nil, &ValuesError{"values", "the chart renders invalid YAML from them: " + err.Error()}
		}
		if len(u.Object) == 0 {
			continue
		}
		if u.GetNamespace() == "" && !clusterWide(u.GetKind()) {
			u.SetNamespace(namespace)
		}
		out = append(out, u)
	}
}

// clusterWide reports whether objects of a type have no namespace. It knows the types in charts of external-dns.
func clusterWide(kind string) bool {
	return slices.Contains([]string{"ClusterRole", "ClusterRoleBinding", "Namespace", "CustomResourceDefinition"}, kind)
}

// withDrain returns values with which external-dns withdraws all its records.
func withDrain(values map[string]any) map[string]any {
	out := clone(values)
	out["drain"] = true
	return out
}

// keepsRecords reports whether the records remain after an uninstallation: external-dns never deletes any, or does not
// know which ones it owns, or the chart has no value drain.
func keepsRecords(chart *helmchart.Chart, values map[string]any) bool {
	if chart == nil || chart.Values["drain"] == nil {
		return true
	}
	settings, _ := values["externalDNS"].(map[string]any)
	policy, _ := settings["policy"].(string)
	registry, _ := settings["registry"].(string)
	neverDeletes := policy != "" && policy != "sync"
	return neverDeletes || registry == "noop"
}

// clone copies nested values, because Helm modifies them.
func clone(values map[string]any) map[string]any {
	out := map[string]any{}
	maps.Copy(out, values)
	for key, v := range out {
		if m, ok := v.(map[string]any); ok {
			out[key] = clone(m)
		}
	}
	return out
}
