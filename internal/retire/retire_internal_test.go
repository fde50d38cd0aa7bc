package retire

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

func TestAFinalizerThatWasAddedSinceTheListIsKept(t *testing.T) {
	const ours, theirs = "dns.spokedns.io/test", "example.org/backup"
	listed := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: "zone", Finalizers: []string{ours}}}
	c := Controller{Client: fake.NewFakeClient(listed), Finalizer: ours}
	current := listed.DeepCopy()
	current.Finalizers = []string{ours, theirs}
	if err := c.Client.Update(t.Context(), current); err != nil {
		t.Fatal(err)
	}

	if err := c.removeFinalizer(t.Context(), listed); err != nil {
		t.Fatal(err)
	}

	err := c.Client.Get(t.Context(), client.ObjectKeyFromObject(listed), current)
	if err != nil || !slices.Equal(current.Finalizers, []string{theirs}) {
		t.Errorf("the finalizers are %q (error: %v), want only %s", current.Finalizers, err, theirs)
	}
}
