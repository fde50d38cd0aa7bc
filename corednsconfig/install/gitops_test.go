package install_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/install"
)

// documents returns the documents of a YAML file below docs, by kind.
func documents(t *testing.T, path ...string) map[string]map[string]any {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(append([]string{"..", "..", "docs"}, path...)...))
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]map[string]any{}
	for document := range strings.SplitSeq("\n"+string(text), "\n---\n") {
		var object map[string]any
		if err := yaml.UnmarshalStrict([]byte(document), &object); err != nil {
			t.Fatal(err)
		}
		kind, _ := object["kind"].(string)
		out[kind] = object
	}
	return out
}

// rendered returns the objects of a release with these values.
func rendered(t *testing.T, namespace, release string, values any) []*unstructured.Unstructured {
	t.Helper()
	raw, err := json.Marshal(values)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := install.Values(raw, install.Place{})
	if err != nil {
		t.Fatal(err)
	}
	objects, err := chart(t).Render(t.Context(), install.Wish{Namespace: namespace, Release: release, Values: parsed})
	if err != nil {
		t.Fatal(err)
	}
	return objects
}

// TestGitOpsExamples checks that the examples for Flux and Argo CD create exactly the objects that corednsconfig
// installs with the example in docs/landscape/external-dns.md.
func TestGitOpsExamples(t *testing.T) {
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "landscape", "external-dns.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(page), "## Example")
	_, rest, _ = strings.Cut(rest, "```yaml\n")
	text, _, _ := strings.Cut(rest, "```")
	var f v1alpha1.DNSForwarding
	if err := yaml.UnmarshalStrict([]byte(text), &f); err != nil {
		t.Fatal(err)
	}
	mcp := map[string]string{v1alpha1.PurposeLabelPrefix + "mcp": "true"}
	index, err := install.Choose(f.Spec.ExternalDNS.Installs, v1alpha1.OpenMCP, mcp)
	if index != 0 || err != nil {
		t.Fatalf("%d, %v: the example does not select the cluster", index, err)
	}

	const drainTimeout = 0 // irrelevant for rendering
	const minObjects = 8   // so that the comparisons below are not trivial
	w, err := install.WishOf(f.Spec.ExternalDNS.Installs[0], install.Place{ClusterName: "spoke-1"}, drainTimeout)
	if err != nil {
		t.Fatal(err)
	}
	want, err := chart(t).Render(t.Context(), w)
	if err != nil || len(want) < minObjects {
		t.Fatalf("%d objects, %v", len(want), err)
	}

	stringAt := func(object map[string]any, path ...string) string {
		t.Helper()
		s, found, err := unstructured.NestedString(object, path...)
		if err != nil || !found {
			t.Fatalf("%v: %v", path, err)
		}
		return s
	}
	valueAt := func(object map[string]any, path ...string) any {
		t.Helper()
		v, found, err := unstructured.NestedFieldNoCopy(object, path...)
		if err != nil || !found {
			t.Fatalf("%v: %v", path, err)
		}
		return v
	}

	t.Run("Flux", func(t *testing.T) {
		release := documents(t, "examples", "gitops", "flux", "external-dns.yaml")["HelmRelease"]
		if name := stringAt(release, "spec", "chart", "spec", "chart"); name != "webhook" {
			t.Errorf("chart %s", name)
		}
		got := rendered(t, stringAt(release, "spec", "targetNamespace"), stringAt(release, "spec", "releaseName"),
			valueAt(release, "spec", "values"))
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("-want +got\n%s", diff)
		}
	})

	t.Run("Argo CD", func(t *testing.T) {
		application := documents(t, "examples", "gitops", "argocd", "external-dns.yaml")["Application"]
		if name := stringAt(application, "spec", "source", "chart"); name != "webhook" {
			t.Errorf("chart %s", name)
		}
		got := rendered(
			t, stringAt(application, "spec", "destination", "namespace"),
			stringAt(application, "spec", "source", "helm", "releaseName"),
			valueAt(application, "spec", "source", "helm", "valuesObject"),
		)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("-want +got\n%s", diff)
		}
	})
}
