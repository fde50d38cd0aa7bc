package main

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/spokedns/spokedns/e2e/stack"
	"github.com/spokedns/spokedns/internal/sleep"
)

// shapedCluster is an API server with the objects of a shape.
type shapedCluster struct {
	*cluster
	shape
	names      int
	all        []*object
	requesters []*object // the objects with hosts
}

// startShapedCluster starts a cluster without names, in which the webhook has the permissions of the chart.
func (b *bench) startShapedCluster(ctx context.Context, s shape) (*shapedCluster, error) {
	c, err := b.startClusterOfChart(ctx)
	if err != nil || s.perGateway == 0 {
		return &shapedCluster{cluster: c, shape: s}, err
	}
	gatewayAPI, err := stack.GatewayAPICRDs("standard")
	if err != nil {
		return nil, err
	}
	return &shapedCluster{cluster: c, shape: s}, c.api.ApplyCRDs(ctx, gatewayAPI)
}

// growTo creates objects until the cluster has this number of names.
func (c *shapedCluster) growTo(ctx context.Context, names int) error {
	added := c.objects(c.names, names)
	c.names, c.all = names, append(c.all, added...)
	for _, namespaces := range []bool{true, false} {
		g, ctx := errgroup.WithContext(ctx)
		g.SetLimit(concurrentRequests)
		for _, o := range added {
			if (o.kind == "Namespace") == namespaces {
				g.Go(func() error { return c.create(ctx, o) })
			}
		}
		if err := g.Wait(); err != nil {
			return err
		}
	}
	c.requesters = slices.DeleteFunc(slices.Clone(c.all), func(o *object) bool { return len(o.hosts) == 0 })
	return nil
}

func (c *shapedCluster) client(o *object) dynamic.ResourceInterface {
	return c.api.Dynamic.Resource(o.resource()).Namespace(o.namespace)
}

// create creates an object, and then writes its status as a controller does.
func (c *shapedCluster) create(ctx context.Context, o *object) error {
	var u unstructured.Unstructured
	if err := u.UnmarshalJSON([]byte(o.manifest())); err != nil {
		return err
	}
	if _, err := c.client(o).Create(ctx, &u, metav1.CreateOptions{}); err != nil || o.status == "" {
		return err
	}
	return c.writeStatus(ctx, o)
}

func (c *shapedCluster) writeStatus(ctx context.Context, o *object) error {
	_, err := c.client(o).Patch(ctx, o.name, types.MergePatchType, []byte(`{"status":`+o.status+`}`), metav1.PatchOptions{}, "status")
	return err
}

func (c *shapedCluster) remove(ctx context.Context, objects []*object) (err error) {
	for _, o := range objects {
		err = cmp.Or(err, c.client(o).Delete(ctx, o.name, metav1.DeleteOptions{}))
	}
	return err
}

func randomAddress() string { return fmt.Sprintf("10.255.%d.%d", rand.IntN(256), rand.IntN(256)) }

// newObject returns an object with a new name, which is not created yet.
func (c *shapedCluster) newObject() *object {
	return c.requesters[rand.IntN(len(c.requesters))].sibling(fmt.Sprint("new", rand.Uint64()), randomAddress())
}

// changeSteadily makes the changes of the shape until stop is called, which removes the added objects. Half of the changes are new names,
// a quarter new addresses, and a quarter deletions.
func (c *shapedCluster) changeSteadily(ctx context.Context) (stop func() error) {
	running, cancel := context.WithCancel(ctx)
	var g errgroup.Group
	g.Go(func() (err error) {
		var added []*object
		for i := 0; c.changesPerSecond > 0 && err == nil && sleep.For(running, time.Second/time.Duration(c.changesPerSecond)) == nil; i++ {
			switch i % 4 {
			case 2:
				o := added[rand.IntN(len(added))]
				o.setAddress(randomAddress())
				err = c.writeStatus(ctx, o)
			case 3:
				err, added = c.remove(ctx, added[:1]), added[1:]
			default:
				added = append(added, c.newObject())
				err = c.create(ctx, added[len(added)-1])
			}
		}
		return cmp.Or(err, c.remove(ctx, added))
	})
	return func() error {
		cancel()
		return g.Wait()
	}
}

// requests returns how many requests the programs have sent. Those of administrators and of the API server itself are in other flows.
func (c *shapedCluster) requests(ctx context.Context) (float64, error) {
	text, err := c.api.Clientset.Discovery().RESTClient().Get().AbsPath("/metrics").DoRaw(ctx)
	if err != nil {
		return 0, err
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	metrics, err := parser.TextToMetricFamilies(strings.NewReader(string(text)))
	return stack.Metrics(metrics).Sum("apiserver_flowcontrol_dispatched_requests_total", "flow_schema=global-default"), err
}
