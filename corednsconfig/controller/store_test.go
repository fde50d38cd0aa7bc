package controller_test

import (
	"context"
	"strconv"
	"sync"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// store is an API server with only the calls of the controller. It encodes nothing, so it is fast enough for hundreds of edits.
type store struct {
	client.WithWatch
	mu      sync.Mutex
	objects map[string]*v1alpha1.DNSForwarding
	created int
}

// sync creates, updates and deletes objects, like a GitOps tool. It reports false if a name is still being deleted.
func (s *store) sync(specs map[string]v1alpha1.DNSForwardingSpec) (complete bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	complete = true
	for name, spec := range specs {
		f := s.objects[name]
		switch {
		case f == nil:
			s.created++
			f = forwarding(name)
			f.Spec, f.UID = spec, types.UID(strconv.Itoa(s.created))
			s.objects[name] = f
		case f.DeletionTimestamp != nil:
			complete = false
		case !equality.Semantic.DeepEqual(f.Spec, spec):
			f.Spec = spec
			f.Generation++
		}
	}
	for name, f := range s.objects {
		if _, specified := specs[name]; !specified && f.DeletionTimestamp == nil {
			f.DeletionTimestamp = new(metav1.Now())
			f.Generation++
		}
	}
	return complete
}

// lose deletes all objects without running their finalizers.
func (s *store) lose() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.objects)
}

func (s *store) all() (items []v1alpha1.DNSForwarding) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.objects {
		items = append(items, *f.DeepCopy())
	}
	return items
}

func (s *store) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	list.(*v1alpha1.DNSForwardingList).Items = s.all()
	return nil
}

// Patch changes the finalizers.
func (s *store) Patch(_ context.Context, o client.Object, _ client.Patch, _ ...client.PatchOption) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.objects[o.GetName()].Finalizers = o.GetFinalizers()
	if len(o.GetFinalizers()) == 0 {
		delete(s.objects, o.GetName())
	}
	return nil
}

func (s *store) Status() client.SubResourceWriter { return statusWriter{store: s} }

type statusWriter struct {
	client.SubResourceWriter
	store *store
}

func (w statusWriter) Patch(_ context.Context, o client.Object, _ client.Patch, _ ...client.SubResourcePatchOption) error {
	w.store.mu.Lock()
	defer w.store.mu.Unlock()
	w.store.objects[o.GetName()].Status = *o.(*v1alpha1.DNSForwarding).Status.DeepCopy()
	return nil
}
