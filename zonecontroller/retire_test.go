package main

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/spokedns/spokedns/internal/process"
	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
)

// TestRetireWaitsForTheLeader checks that finalizers are removed only after the leader has stopped, that those of others are kept, and
// that no new leader is elected until the replicas are stopped.
func TestRetireWaitsForTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		scheme := runtime.NewScheme()
		if err := v1alpha1.AddToScheme(scheme); err != nil {
			t.Fatal(err)
		}
		if err := coordinationv1.AddToScheme(scheme); err != nil {
			t.Fatal(err)
		}
		const otherFinalizer = "example.org/theirs"
		zone, s := &v1alpha1.DNSZone{}, &v1alpha1.DNSServer{}
		zone.Namespace = "team"
		zone.Name = "zone"
		zone.Finalizers = []string{otherFinalizer, v1alpha1.Finalizer}
		s.Namespace = "dns"
		s.Name = "a"
		s.Finalizers = []string{v1alpha1.Finalizer}
		leader, seconds := "zones-1", int32(15)
		l := &coordinationv1.Lease{Spec: coordinationv1.LeaseSpec{HolderIdentity: &leader, LeaseDurationSeconds: &seconds}}
		l.Namespace, l.Name = "dns", "spokedns-zonecontroller"
		api := fake.NewClientBuilder().WithScheme(scheme).WithObjects(zone, s, l).Build()
		read := func() {
			t.Helper()
			for _, o := range []client.Object{zone, s, l} {
				if err := api.Get(t.Context(), client.ObjectKeyFromObject(o), o); err != nil {
					t.Fatal(err)
				}
			}
		}

		r := retireCommand{Namespace: "dns", Lease: "spokedns-zonecontroller"}
		done := make(chan error)
		go func() {
			done <- r.retire(t.Context(), api, process.Streams{Stdout: io.Discard, Log: slog.New(slog.DiscardHandler)})
		}()
		time.Sleep(14 * time.Second) // one second less than the leader's Lease
		read()
		if *l.Spec.HolderIdentity == leader || len(zone.Finalizers) != 2 || len(s.Finalizers) != 1 {
			t.Errorf("while the former leader may still work: %s has the Lease, %q, %q", *l.Spec.HolderIdentity, zone.Finalizers, s.Finalizers)
		}

		if err := <-done; err != nil {
			t.Fatal(err)
		}
		read()
		if !slices.Equal(zone.Finalizers, []string{otherFinalizer}) || len(s.Finalizers) != 0 {
			t.Errorf("afterwards: %q, %q", zone.Finalizers, s.Finalizers)
		}
		if *l.Spec.HolderIdentity == leader || *l.Spec.LeaseDurationSeconds != 30 {
			t.Errorf("%s has the Lease for %d s", *l.Spec.HolderIdentity, *l.Spec.LeaseDurationSeconds)
		}
		if err := api.Delete(t.Context(), s); err != nil {
			t.Error(err)
		}
		if err := api.Get(t.Context(), client.ObjectKeyFromObject(s), s); !apierrors.IsNotFound(err) {
			t.Errorf("it cannot be deleted: %v", err)
		}
	})
}

func TestAStoppingControllerOnlyRetiresIfItsDeploymentIsDeleted(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := errors.Join(v1alpha1.AddToScheme(scheme), coordinationv1.AddToScheme(scheme), appsv1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	running := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: "running"}}
	pruned := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{
		Namespace: "dns", Name: "pruned", DeletionTimestamp: new(metav1.Now()), Finalizers: []string{metav1.FinalizerDeleteDependents},
	}}
	stopped, stop := context.WithCancel(t.Context())
	stop()
	for deployment, wantFinalizers := range map[string]int{"running": 1, "pruned": 0, "gone": 0} {
		server := &v1alpha1.DNSServer{ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: "a", Finalizers: []string{v1alpha1.Finalizer}}}
		api := fake.NewClientBuilder().WithScheme(scheme).WithObjects(running, pruned, server).Build()
		r := retireCommand{Namespace: "dns", Lease: "spokedns-zonecontroller"}
		err := r.retireIfRemoved(stopped, api, deployment, process.Streams{Log: slog.New(slog.DiscardHandler)})
		if err = errors.Join(err, api.Get(t.Context(), client.ObjectKeyFromObject(server), server)); err != nil {
			t.Fatal(err)
		}
		if len(server.Finalizers) != wantFinalizers {
			t.Errorf("%s: the DNSServer has the finalizers %q, want %d", deployment, server.Finalizers, wantFinalizers)
		}
	}
}
