package render

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
)

// cluster lets the function lookup of a chart find at most one object. The real cluster would need the permission to list Secrets.
type cluster struct {
	dynamic.NamespaceableResourceInterface // lookup calls no other methods than those below

	object *unstructured.Unstructured
	kind   string // the one that is looked up
}

// GetClientFor implements engine.ClientProvider.
func (c cluster) GetClientFor(_, kind string) (_ dynamic.NamespaceableResourceInterface, isNamespaced bool, _ error) {
	c.kind = kind
	return c, false, nil
}

// Get implements dynamic.ResourceInterface.
func (c cluster) Get(_ context.Context, name string, _ metav1.GetOptions, _ ...string) (*unstructured.Unstructured, error) {
	if c.object == nil || c.object.GetKind() != c.kind || c.object.GetName() != name {
		return nil, apierrors.NewNotFound(schema.GroupResource{}, name)
	}
	return c.object, nil
}

// List implements dynamic.ResourceInterface.
func (cluster) List(context.Context, metav1.ListOptions) (*unstructured.UnstructuredList, error) {
	return nil, apierrors.NewNotFound(schema.GroupResource{}, "")
}
