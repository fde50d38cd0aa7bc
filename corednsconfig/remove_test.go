package main

import (
	"context"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/internal/process"
)

// clientWith returns a client for DNSForwardings with the controller's finalizer.
func clientWith(t *testing.T, names ...string) client.Client {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	b := fake.NewClientBuilder().WithScheme(scheme)
	for _, name := range names {
		f := &v1alpha1.DNSForwarding{}
		f.Name, f.Finalizers = name, []string{v1alpha1.Finalizer}
		f.Status.Clusters = []v1alpha1.ClusterStatus{{Name: "local/local"}}
		b = b.WithObjects(f)
	}
	return b.Build()
}

func TestRemoveWaitsForFinalizers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := clientWith(t, "one", "two", "other")
		s := process.Streams{Stdout: io.Discard, Log: slog.New(slog.DiscardHandler)}
		start := time.Now()
		go func() {
			time.Sleep(30 * time.Second)
			for _, name := range []string{"one", "two"} {
				var f v1alpha1.DNSForwarding
				if err := api.Get(context.Background(), client.ObjectKey{Name: name}, &f); err != nil || f.DeletionTimestamp == nil {
					t.Errorf("%s: %v, deleted %v", name, err, f.DeletionTimestamp)
				}
				f.Finalizers = nil
				if err := api.Update(context.Background(), &f); err != nil {
					t.Error(err)
				}
			}
		}()
		command := removeCommand{Names: []string{"one", "two", "gone"}, Patience: time.Minute}
		if err := command.remove(t.Context(), api, s); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(start); took < 30*time.Second {
			t.Errorf("it returned after %s, before the objects were deleted", took)
		}

		var other v1alpha1.DNSForwarding
		if err := api.Get(t.Context(), client.ObjectKey{Name: "other"}, &other); err != nil || other.DeletionTimestamp != nil {
			t.Errorf("the DNSForwarding that was not named: %v, deleted %v", err, other.DeletionTimestamp)
		}
	})
}

func TestRemoveTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := process.Streams{Stdout: io.Discard, Log: slog.New(slog.DiscardHandler)}
		command := removeCommand{Names: []string{"one"}, Patience: time.Minute}
		err := command.remove(t.Context(), clientWith(t, "one"), s)
		if err == nil || !strings.Contains(err.Error(), "not removed within 1m0s: one in 1 clusters. Check that the controller runs") {
			t.Error(err)
		}
	})
}
