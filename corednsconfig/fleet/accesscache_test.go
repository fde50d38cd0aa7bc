package fleet_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/spokedns/spokedns/corednsconfig/fleet"
)

func TestALargeFleetReadsItsKubeconfigsInTurn(t *testing.T) {
	const clusters, perListing = 150, 50
	secretOf := func(i int, token string) client.Object {
		return secret("tenant", fmt.Sprint("c", i, "-kubeconfig"), "value", kubeconfig(fmt.Sprint("https://c", i), "", "token: "+token), nil)
	}
	objects := []client.Object{object(capi(), "tenant", "without-secret", nil)}
	for i := range clusters {
		objects = append(objects, object(capi(), "tenant", fmt.Sprint("c", i), nil), secretOf(i, "first"))
	}
	var reads atomic.Int64
	c := fakeClient([]schema.GroupVersionKind{capi()}, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
			reads.Add(1)
			return c.Get(ctx, key, o, opts...)
		},
	}, objects...)
	f := fleet.New(options(c))
	listing := f.List(t.Context(), all)
	for i := range clusters {
		if err := c.Update(t.Context(), secretOf(i, "renewed")); err != nil {
			t.Fatal(err)
		}
	}

	for range clusters / perListing {
		reads.Store(0)
		listing = f.List(t.Context(), all)
		if got := reads.Load(); got != perListing+1 {
			t.Errorf("%d reads, want %d, and one for the cluster without a Secret", got, perListing)
		}
	}
	for i := range clusters {
		if got := listing.Clusters[fmt.Sprint("clusterapi/tenant/c", i)].Config.BearerToken; got != "renewed" {
			t.Errorf("cluster %d has the token %s", i, got)
		}
	}
}
