package preload_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/zonecontroller/api/v1alpha1"
	"github.com/spokedns/spokedns/zonecontroller/internal/preload"
)

// cluster has the DNSZones "old" and "late", and the ConfigMaps "a" and "b" on two pages. It counts the requests for single objects.
type cluster struct {
	client.Client
	listErr error
	gets    int
}

func (c *cluster) List(_ context.Context, into client.ObjectList, options ...client.ListOption) error {
	switch list := into.(type) {
	case *v1alpha1.DNSZoneList:
		list.Items = []v1alpha1.DNSZone{{ObjectMeta: metav1.ObjectMeta{UID: "old"}}, {ObjectMeta: metav1.ObjectMeta{UID: "late"}}}
		return nil
	case *corev1.ConfigMapList:
		list.Items, list.Continue = []corev1.ConfigMap{*configMap("a")}, "next"
		if new(client.ListOptions).ApplyOptions(options).Continue != "" {
			list.Items, list.Continue = []corev1.ConfigMap{*configMap("b")}, ""
		}
	}
	return c.listErr
}

func (c *cluster) Get(context.Context, client.ObjectKey, client.Object, ...client.GetOption) error {
	c.gets++
	return nil
}

func (*cluster) Update(context.Context, client.Object, ...client.UpdateOption) error { return nil }

func configMap(name string) *corev1.ConfigMap {
	return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "dns", Name: name}, Data: map[string]string{"name": name}}
}

// source returns where a ConfigMap comes from.
func source(ctx context.Context, api *cluster, c *preload.Client, name string) string {
	var got corev1.ConfigMap
	before := api.gets
	switch err := c.Get(ctx, client.ObjectKey{Namespace: "dns", Name: name}, &got); {
	case api.gets > before:
		return "request"
	case apierrors.IsNotFound(err):
		return "missing"
	}
	return "listed " + got.Data["name"]
}

func TestOnlyTheFirstReconciliationOfAnOlderZoneUsesTheListing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := &cluster{}
		c := preload.New(api, api, "dns")
		expect := func(ctx context.Context, name, want string) {
			t.Helper()
			if got := source(ctx, api, c, name); got != want {
				t.Errorf("%s: got %s, want %s", name, got, want)
			}
		}
		first := c.For(t.Context(), "old")
		expect(first, "a", "listed a")
		expect(first, "b", "listed b")
		expect(first, "c", "missing")
		expect(first, "spokedns-archive-1", "request")
		if err := c.Update(first, configMap("a")); err != nil {
			t.Fatal(err)
		}
		expect(first, "a", "request")
		expect(c.For(t.Context(), "old"), "b", "request")
		expect(c.For(t.Context(), "restored"), "c", "request")
		time.Sleep(2 * time.Minute)
		expect(c.For(t.Context(), "late"), "b", "request")
	})
}

func TestWithoutThePermissionToListEachConfigMapIsRequested(t *testing.T) {
	api := &cluster{listErr: errors.New("forbidden")}
	c := preload.New(api, api, "dns")
	if got := source(c.For(t.Context(), "old"), api, c, "a"); got != "request" {
		t.Errorf("got %s", got)
	}
}
