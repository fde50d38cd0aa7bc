package stack

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// GatewayAPICRDs returns the path of the Gateway API's CRDs in the channel "standard" or "experimental".
func GatewayAPICRDs(channel string) (string, error) {
	return modulePath("sigs.k8s.io/gateway-api", "config/crd", channel)
}

// DNSEndpointCRD returns the path of external-dns's CRD.
func DNSEndpointCRD() (string, error) {
	return modulePath("sigs.k8s.io/external-dns", "config/crd/standard")
}

// IstioCRDs returns the path of Istio's CRDs, including Gateway and VirtualService.
func IstioCRDs() (string, error) {
	return modulePath("istio.io/api", "kubernetes/customresourcedefinitions.gen.yaml")
}

// TraefikCRDs returns the path of minimal CRDs for IngressRoute, IngressRouteTCP and IngressRouteUDP, which accept any content.
func TraefikCRDs() (string, error) {
	return filepath.Join(Root(), "e2e", "stack", "crds", "traefik.yaml"), nil
}

// ApplyCRDs installs every CustomResourceDefinition in the files and directories, and waits until the server serves them. It skips other
// objects in the files, which only guard upgrades.
func (a *APIServer) ApplyCRDs(ctx context.Context, paths ...string) error {
	var definitions []*unstructured.Unstructured
	for _, path := range paths {
		files, err := crdFiles(path)
		if err != nil {
			return err
		}
		for _, file := range files {
			applied, err := a.applyCRDFile(ctx, file)
			if err != nil {
				return fmt.Errorf("%s: %w", file, err)
			}
			definitions = append(definitions, applied...)
		}
	}
	if len(definitions) == 0 {
		return fmt.Errorf("no CustomResourceDefinition in %s", strings.Join(paths, ", "))
	}

	for _, crd := range definitions {
		if err := Eventually(ctx, 30*time.Second, func(ctx context.Context) error { return a.checkServed(ctx, crd) }); err != nil {
			return fmt.Errorf("definition %s: %w", crd.GetName(), err)
		}
	}
	return nil
}

// crdFiles returns the YAML files in a directory, or the path itself if it is a file.
func crdFiles(path string) ([]string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return []string{path}, nil
	}
	files, err := filepath.Glob(filepath.Join(path, "*.yaml"))
	if err != nil {
		return nil, err
	}
	// Skip the Gateway API's experimental group: no program here reads it, and older API servers reject its validation rules.
	return slices.DeleteFunc(files, func(file string) bool { return strings.Contains(file, ".x-k8s.io_") }), nil
}

func (a *APIServer) applyCRDFile(ctx context.Context, file string) (definitions []*unstructured.Unstructured, err error) {
	manifest, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	objects, err := parseManifest(manifest)
	if err != nil {
		return nil, err
	}
	for _, u := range objects {
		if u.GetKind() != "CustomResourceDefinition" {
			continue
		}
		// Generated files contain an empty status, which only the server should write.
		unstructured.RemoveNestedField(u.Object, "status")
		if err := a.Apply(ctx, u); err != nil {
			return nil, err
		}
		definitions = append(definitions, u)
	}
	return definitions, nil
}

// checkServed returns an error until the server lists the CRD's objects, and names their kind in discovery. Both begin a moment after the
// CRD is reported as established, in any order, and clients keep the first discovery that they read.
func (a *APIServer) checkServed(ctx context.Context, crd *unstructured.Unstructured) error {
	group, _, _ := unstructured.NestedString(crd.Object, "spec", "group")
	plural, _, _ := unstructured.NestedString(crd.Object, "spec", "names", "plural")
	kind, _, _ := unstructured.NestedString(crd.Object, "spec", "names", "kind")
	versions, _, _ := unstructured.NestedSlice(crd.Object, "spec", "versions")
	for _, v := range versions {
		v, ok := v.(map[string]any)
		if !ok || v["served"] != true {
			continue
		}
		name, _ := v["name"].(string)
		resource := a.Dynamic.Resource(schema.GroupVersionResource{Group: group, Version: name, Resource: plural})
		if _, err := resource.List(ctx, metav1.ListOptions{Limit: 1}); err != nil {
			return err
		}
		if _, err := a.mapper.RESTMapping(schema.GroupKind{Group: group, Kind: kind}, name); err != nil {
			a.mapper.Reset() // so that the next check reads discovery again
			return err
		}
	}
	return nil
}

// modulePath is a path inside one of the modules that e2e/tools/crds pins.
func modulePath(module string, elements ...string) (string, error) {
	cmd := exec.Command("go", "mod", "download", "-json", module)
	cmd.Dir = filepath.Join(Root(), "e2e", "tools", "crds")
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("find module %s: %w", module, err)
	}
	var found struct{ Dir string }
	if err := json.Unmarshal(out, &found); err != nil {
		return "", fmt.Errorf("find module %s: %w", module, err)
	}
	path := filepath.Join(append([]string{found.Dir}, elements...)...)
	_, err = os.Stat(path)
	return path, err
}
