package main

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/internal/process"
)

// clientWith returns a client for DNSForwardings with the controller's finalizer.
func clientWith(t *testing.T, names ...string) client.Client {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := errors.Join(v1alpha1.AddToScheme(scheme), clientgoscheme.AddToScheme(scheme)); err != nil {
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

func TestRemoveWaitsForTheUsersOwnDeletions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := clientWith(t, "own")
		if err := api.Delete(t.Context(), &v1alpha1.DNSForwarding{ObjectMeta: metav1.ObjectMeta{Name: "own"}}); err != nil {
			t.Fatal(err)
		}
		err := removeCommand{Patience: time.Minute}.remove(t.Context(), api, process.Streams{Log: slog.New(slog.DiscardHandler)})
		if err == nil || !strings.Contains(err.Error(), "own in 1 clusters") {
			t.Errorf("got %v, want it to wait for the DNSForwarding", err)
		}
	})
}

func TestRemoveOnlyDeletesAfterASuccessfulRevision(t *testing.T) {
	for name, c := range map[string]struct {
		revision, succeeded string
		wantDeletion        bool
	}{
		"certainly intended":          {"", "first", true},
		"the revision has succeeded":  {"second", "second", true},
		"the installation has failed": {"first", "", false},
		"an upgrade has failed":       {"second", "first", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			api := clientWith(t, "landscape")
			r := releaseState{Namespace: "dns", Lease: "lease", RevisionID: c.revision, SucceededID: c.succeeded, SucceededConfigMap: "ok"}
			command := removeCommand{Names: []string{"landscape"}, Patience: time.Minute, OrphanAfter: time.Second, Release: r}
			err := command.run(t.Context(), api, process.Streams{Log: slog.New(slog.DiscardHandler)})

			var f v1alpha1.DNSForwarding
			if err := api.Get(t.Context(), client.ObjectKey{Name: "landscape"}, &f); err != nil {
				t.Fatal(err)
			}
			isRemoved := f.DeletionTimestamp != nil && f.Spec.OrphanAfter.Duration == time.Second && err != nil // no controller runs
			isRetired := f.DeletionTimestamp == nil && len(f.Finalizers) == 0 && err == nil
			if isRemoved != c.wantDeletion || isRetired == c.wantDeletion {
				t.Errorf("%s: error %v, object %+v", name, err, f)
			}
		})
	}
}

func TestRemoveDeletesTheConfigMapOfTheHook(t *testing.T) {
	api := clientWith(t)
	succeeded := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: "succeeded"}}
	command := removeCommand{Patience: time.Minute, Release: releaseState{Namespace: "dns", SucceededID: "1", SucceededConfigMap: "succeeded"}}
	err := errors.Join(api.Create(t.Context(), succeeded), command.run(t.Context(), api, process.Streams{Log: slog.New(slog.DiscardHandler)}))
	if err != nil {
		t.Fatal(err)
	}
	if err := api.Get(t.Context(), client.ObjectKeyFromObject(succeeded), succeeded); !apierrors.IsNotFound(err) {
		t.Errorf("got %v, want no ConfigMap", err)
	}
}
