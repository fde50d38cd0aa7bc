package ledger_test

import (
	"context"
	"errors"
	"maps"
	"strconv"
	"sync"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// cluster is a fake API server for ConfigMaps with resource versions. Other requests panic.
type cluster struct {
	client.Client

	mu      sync.Mutex
	objects map[string]*corev1.ConfigMap
	version int
	writes  int
	active  int // requests in progress
	maxSeen int // highest value of active
	// fault returns whether the next write fails, either before it takes effect, or because its response is lost.
	fault func() (refused, lost bool)
	// onRequest is called at the start of each request, and can delay it.
	onRequest func()
}

func newCluster() *cluster {
	noFault := func() (refused, lost bool) { return false, false }
	return &cluster{objects: map[string]*corev1.ConfigMap{}, onRequest: func() {}, fault: noFault}
}

var (
	errRefused = errors.New("the API server is not reached")
	errLost    = errors.New("the answer is lost")
	resource   = schema.GroupResource{Resource: "configmaps"}
)

// begin counts a request, and locks the cluster until end is called.
func (c *cluster) begin() (end func()) {
	c.mu.Lock()
	c.active++
	c.maxSeen = max(c.maxSeen, c.active)
	c.mu.Unlock()
	c.onRequest()
	c.mu.Lock()
	return func() {
		c.active--
		c.mu.Unlock()
	}
}

func (c *cluster) Get(_ context.Context, key client.ObjectKey, obj client.Object, _ ...client.GetOption) error {
	end := c.begin()
	defer end()
	existing, ok := c.objects[key.String()]
	if !ok {
		return apierrors.NewNotFound(resource, key.Name)
	}
	existing.DeepCopyInto(obj.(*corev1.ConfigMap))
	return nil
}

// write stores obj if check returns no error.
func (c *cluster) write(obj client.Object, check func(existing *corev1.ConfigMap) error) error {
	end := c.begin()
	defer end()
	key := client.ObjectKeyFromObject(obj).String()
	if err := check(c.objects[key]); err != nil {
		return err
	}
	refused, lost := c.fault()
	if refused {
		return errRefused
	}
	c.version++
	c.writes++
	cm := obj.(*corev1.ConfigMap).DeepCopy()
	cm.ResourceVersion = strconv.Itoa(c.version)
	c.objects[key] = cm
	if lost {
		return errLost
	}
	obj.SetResourceVersion(cm.ResourceVersion)
	return nil
}

func (c *cluster) Create(_ context.Context, obj client.Object, _ ...client.CreateOption) error {
	return c.write(obj, func(existing *corev1.ConfigMap) error {
		if existing != nil {
			return apierrors.NewAlreadyExists(resource, obj.GetName())
		}
		return nil
	})
}

func (c *cluster) Update(_ context.Context, obj client.Object, _ ...client.UpdateOption) error {
	return c.write(obj, func(existing *corev1.ConfigMap) error {
		switch {
		case existing == nil:
			return apierrors.NewNotFound(resource, obj.GetName())
		case existing.ResourceVersion != obj.GetResourceVersion():
			return apierrors.NewConflict(resource, obj.GetName(), errors.New("another version"))
		}
		return nil
	})
}

func (c *cluster) Delete(_ context.Context, obj client.Object, _ ...client.DeleteOption) error {
	end := c.begin()
	defer end()
	key := client.ObjectKeyFromObject(obj).String()
	if c.objects[key] == nil {
		return apierrors.NewNotFound(resource, obj.GetName())
	}
	delete(c.objects, key)
	return nil
}

// stored returns the names of the ConfigMaps.
func (c *cluster) stored() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var names []string
	for _, cm := range maps.All(c.objects) {
		names = append(names, cm.Name)
	}
	return names
}
