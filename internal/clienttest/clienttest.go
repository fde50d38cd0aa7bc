// Package clienttest makes the fake client of controller-runtime fast enough for tests that simulate hours. By default, that client spends
// most of a test's time on managed fields, and on converting each object that is read to JSON and back.
package clienttest

import (
	"context"
	"fmt"
	"reflect"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	clienttesting "k8s.io/client-go/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

// Build returns a client without managed fields, which reuses the result of a read until the next write.
// Interceptors of reads must wrap the returned client, because those of the builder do not see repeated reads.
func Build(s *runtime.Scheme, b *fake.ClientBuilder) client.WithWatch {
	t := &tracker{ObjectTracker: clienttesting.NewObjectTracker(s, serializer.NewCodecFactory(s).UniversalDecoder())}
	return &cachingClient{WithWatch: b.WithScheme(s).WithObjectTracker(t).Build(), tracker: t}
}

type cachingClient struct {
	client.WithWatch
	tracker *tracker
	results sync.Map // It maps a request to its last result.
}

type request struct {
	goType    reflect.Type
	kind      schema.GroupVersionKind // Unstructured objects of all kinds have the same Go type.
	key       client.ObjectKey
	selectors string
}

type result struct {
	object runtime.Object
	writes uint64 // The tracker had this count before the read.
}

func (c *cachingClient) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	return c.read(request{key: key}, o, func() error { return c.WithWatch.Get(ctx, key, o, opts...) })
}

func (c *cachingClient) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	o := (&client.ListOptions{}).ApplyOptions(opts)
	// The selectors for everything and for nothing differ only in their types.
	selectors := fmt.Sprintf("%[1]T %[1]v; %[2]T %[2]v", o.LabelSelector, o.FieldSelector)
	r := request{key: client.ObjectKey{Namespace: o.Namespace}, selectors: selectors}
	return c.read(r, list, func() error { return c.WithWatch.List(ctx, list, opts...) })
}

func (c *cachingClient) read(r request, into runtime.Object, readAgain func() error) error {
	r.goType, r.kind = reflect.TypeOf(into), into.GetObjectKind().GroupVersionKind()
	c.tracker.mu.RLock()
	writes := c.tracker.writes
	c.tracker.mu.RUnlock()
	if last, found := c.results.Load(r); found && last.(result).writes == writes {
		reflect.ValueOf(into).Elem().Set(reflect.ValueOf(last.(result).object.DeepCopyObject()).Elem())
		return nil
	}
	if err := readAgain(); err != nil {
		return err
	}
	c.results.Store(r, result{into.DeepCopyObject(), writes})
	return nil
}

// tracker stores the objects, and counts their writes.
type tracker struct {
	clienttesting.ObjectTracker
	mu     sync.RWMutex
	writes uint64
}

func (t *tracker) write(do func() error) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.writes++
	return do()
}

func (t *tracker) Create(r schema.GroupVersionResource, o runtime.Object, namespace string, opts ...metav1.CreateOptions) error {
	return t.write(func() error { return t.ObjectTracker.Create(r, o, namespace, opts...) })
}

func (t *tracker) Update(r schema.GroupVersionResource, o runtime.Object, namespace string, opts ...metav1.UpdateOptions) error {
	return t.write(func() error { return t.ObjectTracker.Update(r, o, namespace, opts...) })
}

func (t *tracker) Patch(r schema.GroupVersionResource, o runtime.Object, namespace string, opts ...metav1.PatchOptions) error {
	return t.write(func() error { return t.ObjectTracker.Patch(r, o, namespace, opts...) })
}

func (t *tracker) Apply(r schema.GroupVersionResource, o runtime.Object, namespace string, opts ...metav1.PatchOptions) error {
	return t.write(func() error { return t.ObjectTracker.Apply(r, o, namespace, opts...) })
}

func (t *tracker) Delete(r schema.GroupVersionResource, namespace, name string, opts ...metav1.DeleteOptions) error {
	return t.write(func() error { return t.ObjectTracker.Delete(r, namespace, name, opts...) })
}
