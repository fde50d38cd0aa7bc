package stack

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/dynamic"
)

// fieldManager identifies the tests in server-side apply.
const fieldManager = "spokedns-e2e"

// Apply creates or updates the objects. It also writes their status, because no controllers run. Objects need apiVersion and kind. The
// namespace defaults to "default".
func (a *APIServer) Apply(ctx context.Context, objects ...runtime.Object) error {
	for _, o := range objects {
		content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
		if err != nil {
			return err
		}
		u := &unstructured.Unstructured{Object: content}
		if err := a.apply(ctx, u); err != nil {
			return fmt.Errorf("apply %s %s/%s: %w", u.GetKind(), u.GetNamespace(), u.GetName(), err)
		}
	}
	return nil
}

// ApplyYAML is Apply for a manifest of one or more documents.
func (a *APIServer) ApplyYAML(ctx context.Context, manifest string) error {
	objects, err := parseManifest([]byte(manifest))
	if err != nil {
		return err
	}
	for _, u := range objects {
		if err := a.Apply(ctx, u); err != nil {
			return err
		}
	}
	return nil
}

// Delete deletes the objects of a manifest. It ignores objects that do not exist.
func (a *APIServer) Delete(ctx context.Context, manifest string) error {
	objects, err := parseManifest([]byte(manifest))
	if err != nil {
		return err
	}
	for _, u := range objects {
		resource, err := a.resource(u)
		if err != nil {
			return err
		}
		err = resource.Delete(ctx, u.GetName(), metav1.DeleteOptions{})
		if err != nil && !apierrors.IsNotFound(err) {
			return fmt.Errorf("delete %s %s/%s: %w", u.GetKind(), u.GetNamespace(), u.GetName(), err)
		}
	}
	return nil
}

func (a *APIServer) apply(ctx context.Context, u *unstructured.Unstructured) error {
	resource, err := a.resource(u)
	if err != nil {
		return err
	}
	options := metav1.ApplyOptions{FieldManager: fieldManager, Force: true}
	if _, err := resource.Apply(ctx, u.GetName(), u, options); err != nil {
		return err
	}
	if status, ok := u.Object["status"].(map[string]any); !ok || len(status) == 0 {
		return nil
	}
	// If the kind has no status subresource, the first Apply has already stored the status.
	if _, err := resource.ApplyStatus(ctx, u.GetName(), u, options); err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("status: %w", err)
	}
	return nil
}

// resource returns the client for u's kind and namespace. It repeats discovery if the kind is unknown.
func (a *APIServer) resource(u *unstructured.Unstructured) (dynamic.ResourceInterface, error) {
	gvk := u.GroupVersionKind()
	mapping, err := a.mapper.RESTMapping(gvk.GroupKind(), gvk.Version)
	if meta.IsNoMatchError(err) {
		a.mapper.Reset()
		mapping, err = a.mapper.RESTMapping(gvk.GroupKind(), gvk.Version)
	}
	if err != nil {
		return nil, err
	}
	if mapping.Scope.Name() == meta.RESTScopeNameRoot {
		return a.Dynamic.Resource(mapping.Resource), nil
	}
	namespace := cmp.Or(u.GetNamespace(), metav1.NamespaceDefault)
	return a.Dynamic.Resource(mapping.Resource).Namespace(namespace), nil
}

func parseManifest(manifest []byte) ([]*unstructured.Unstructured, error) {
	var objects []*unstructured.Unstructured
	const lookAhead = 4096 // bytes that the decoder reads to tell JSON from YAML
	documents := yaml.NewYAMLOrJSONDecoder(bytes.NewReader(manifest), lookAhead)
	for {
		u := &unstructured.Unstructured{}
		err := documents.Decode(&u.Object)
		if errors.Is(err, io.EOF) {
			return objects, nil
		}
		if err != nil {
			return nil, fmt.Errorf("manifest document %d: %w", len(objects)+1, err)
		}
		if len(u.Object) > 0 {
			objects = append(objects, u)
		}
	}
}
