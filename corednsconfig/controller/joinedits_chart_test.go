package controller_test

import (
	"context"
	"fmt"
	"path"
	"regexp"
	"testing"

	"helm.sh/helm/v4/pkg/chart/common"
	valuesutil "helm.sh/helm/v4/pkg/chart/common/util"
	helmchart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
	"helm.sh/helm/v4/pkg/engine"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/yaml"
)

const chartsDir = "../../charts"

// manifests has the rendered objects by kind and name, such as Service/dns-central-dns.
type manifests map[string]string

// decode reports whether an object exists, and decodes it.
func (m manifests) decode(t *testing.T, name string, into any) bool {
	t.Helper()
	if err := yaml.Unmarshal([]byte(m[name]), into); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return m[name] != ""
}

// renderUpgrade renders the chart spokedns as an upgrade of release dns in namespace dns. An error means that Helm refuses the values.
func renderUpgrade(t *testing.T, values map[string]any) (manifests, error) {
	chart := loadChart(t, "spokedns") // Helm modifies the chart, so it cannot be shared
	chart.SetDependencies()           // a checkout can have outdated packages of them
	for _, name := range []string{"webhook", "ipcontroller", "corednsconfig", "zonecontroller", "central-dns", "nameserver"} {
		chart.AddDependency(loadChart(t, name))
	}
	values = runtime.DeepCopyJSON(values)
	if err := chartutil.ProcessDependencies(chart, values); err != nil {
		return nil, err
	}
	all, err := valuesutil.ToRenderValues(chart, values, common.ReleaseOptions{Name: "dns", Namespace: "dns", IsUpgrade: true}, nil)
	if err != nil {
		return nil, err
	}
	files, err := engine.RenderWithClientProvider(chart, all, lookups{})
	if err != nil {
		return nil, err
	}

	objects, separator := manifests{}, regexp.MustCompile(`(?m)^---$`)
	for name, text := range files {
		if path.Ext(name) != ".yaml" {
			continue
		}
		for _, document := range separator.Split(text, -1) {
			var o metav1.PartialObjectMetadata
			if err := yaml.Unmarshal([]byte(document), &o); err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
			objects[o.Kind+"/"+o.Name] = document
		}
	}
	return objects, nil
}

func loadChart(t *testing.T, name string) *helmchart.Chart {
	t.Helper()
	chart, err := loader.LoadDir(path.Join(chartsDir, name))
	if err != nil {
		t.Fatal(err)
	}
	return chart
}

// lookups is an API server for Helm's function lookup. It only has the ConfigMap of the joined clusters.
type lookups struct{ dynamic.ResourceInterface }

func (l lookups) GetClientFor(_, _ string) (dynamic.NamespaceableResourceInterface, bool, error) {
	return l, true, nil
}

func (l lookups) Namespace(string) dynamic.ResourceInterface { return l }

func (lookups) List(context.Context, metav1.ListOptions) (*unstructured.UnstructuredList, error) {
	return &unstructured.UnstructuredList{}, nil
}

func (lookups) Get(_ context.Context, name string, _ metav1.GetOptions, _ ...string) (*unstructured.Unstructured, error) {
	if name != "spokedns-corednsconfig-subdomains" {
		return nil, apierrors.NewNotFound(schema.GroupResource{}, name)
	}
	return &unstructured.Unstructured{Object: map[string]any{"data": map[string]any{"c000": "{}"}}}, nil
}
