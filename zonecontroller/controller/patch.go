package controller

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// patch is a JSON patch (RFC 6902). If one of its tests fails, nothing is changed.
type patch []operation

type operation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value"`
}

// Type implements client.Patch.
func (patch) Type() types.PatchType { return types.JSONPatchType }

// Data implements client.Patch.
func (p patch) Data(client.Object) ([]byte, error) { return json.Marshal(p) }

// patchFinalizers replaces the finalizers of an object. It fails if they have changed since the object was read. Other
// changes, such as a status that is written at the same time, do not matter.
func (c *Controller) patchFinalizers(ctx context.Context, o client.Object, finalizers []string) error {
	err := c.client.Patch(ctx, o.DeepCopyObject().(client.Object), patch{
		{"test", "/metadata/uid", o.GetUID()}, {"test", "/metadata/finalizers", o.GetFinalizers()}, {"add", "/metadata/finalizers", finalizers},
	})
	if err != nil {
		return fmt.Errorf("finalizers of %s: %w", keyOf(o), err)
	}
	return nil
}

// addFinalizer adds our finalizer, so that the object is kept until its zones are removed.
func (c *Controller) addFinalizer(ctx context.Context, o client.Object) error {
	if controllerutil.ContainsFinalizer(o, v1alpha1.Finalizer) {
		return nil
	}
	return c.patchFinalizers(ctx, o, append(slices.Clone(o.GetFinalizers()), v1alpha1.Finalizer))
}

func (c *Controller) removeFinalizer(ctx context.Context, o client.Object) error {
	if !controllerutil.ContainsFinalizer(o, v1alpha1.Finalizer) {
		return nil
	}
	rest := slices.DeleteFunc(slices.Clone(o.GetFinalizers()), func(f string) bool { return f == v1alpha1.Finalizer })
	return client.IgnoreNotFound(c.patchFinalizers(ctx, o, rest))
}
