package dialect_test

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// firstPage returns only the first page of pods, and counts them.
type firstPage struct {
	client.Client
	read int
}

func (c *firstPage) List(ctx context.Context, l client.ObjectList, opts ...client.ListOption) error {
	err := c.Client.List(ctx, l, opts...)
	if pods, arePods := l.(*corev1.PodList); arePods {
		var options client.ListOptions
		options.ApplyOptions(opts)
		if limit := int(options.Limit); len(pods.Items) > limit {
			pods.Items, pods.Continue = pods.Items[:limit], "more"
		}
		c.read += len(pods.Items)
	}
	return err
}

// revisionLabel has the same value on all pods of a DaemonSet.
const revisionLabel = "controller-revision-hash"

// TestANodeCacheIsFoundByItsProgram checks that a cache without the usual label is found among many other pods, without reading most
// of them.
func TestANodeCacheIsFoundByItsProgram(t *testing.T) {
	const otherPods = 400
	for _, selector := range []map[string]string{{"app.kubernetes.io/name": "cache"}, {"k8s-app": "dns-cache"}, {revisionLabel: "cache"}} {
		c := &firstPage{Client: cluster(t, "kubeadm-nodelocal")}
		relabelNodeCache(t, c, selector)
		createPodsOfTwoDaemonSets(t, c, otherPods)

		d := mustDetect(t, c)
		if d.NodeLocal == nil || !maps.Equal(d.NodeLocal.Selector, selector) {
			t.Fatalf("%v: the cache is %+v", selector, d.NodeLocal)
		}
		const wantEdits = 2 // of the cluster DNS and of the cache
		if change := mustPlan(t, d, openmcp()); len(change.Edits) != wantEdits || c.read > otherPods/2 {
			t.Errorf("%v: %d pods were read for these edits:\n%s", selector, c.read, show(change))
		}
	}
}

// relabelNodeCache replaces the labels of the cache's pods. Each pod also gets a label of its own, which a selector must not use.
func relabelNodeCache(t *testing.T, c client.Client, shared map[string]string) {
	t.Helper()
	for _, p := range mustDetect(t, c).NodeLocal.Pods {
		p.Labels = map[string]string{revisionLabel: "cache", "topology.kubernetes.io/zone": p.Name}
		maps.Copy(p.Labels, shared)
		if err := c.Update(t.Context(), &p); err != nil {
			t.Fatal(err)
		}
	}
}

// createPodsOfTwoDaemonSets creates pods whose names are listed before those of the cache.
func createPodsOfTwoDaemonSets(t *testing.T, c client.Client, count int) {
	t.Helper()
	for i := range count {
		daemonSet := fmt.Sprint("agent", i%2)
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
			Namespace: "kube-system", Name: fmt.Sprint(daemonSet, "-", i), Labels: map[string]string{revisionLabel: daemonSet},
		}}
		if err := c.Create(t.Context(), pod); err != nil {
			t.Fatal(err)
		}
	}
}

// withNodeClasses has the API of EKS Auto Mode.
type withNodeClasses struct{ client.Client }

func (withNodeClasses) RESTMapper() meta.RESTMapper {
	version := schema.GroupVersion{Group: "eks.amazonaws.com", Version: "v1"}
	mapper := meta.NewDefaultRESTMapper([]schema.GroupVersion{version})
	mapper.Add(version.WithKind("NodeClass"), meta.RESTScopeRoot)
	return mapper
}

func TestEKSAutoModeIsNamed(t *testing.T) {
	const advice = "Route 53 Resolver"
	if _, err := detect(t, withNodeClasses{cluster(t, "no-service")}); !strings.Contains(fmt.Sprint(err), advice) {
		t.Errorf("without other nodes: %v", err)
	}
	plain := cluster(t, "eks-self-managed")
	change := mustPlan(t, mustDetect(t, plain), openmcp())
	if len(change.Edits) != 1 || strings.Contains(fmt.Sprint(change.Warnings), advice) {
		t.Errorf("without Auto Mode: warnings %q, edits\n%s", change.Warnings, show(change))
	}
	change = mustPlan(t, mustDetect(t, withNodeClasses{plain}), openmcp())
	if len(change.Edits) != 1 || !strings.Contains(fmt.Sprint(change.Warnings), advice) {
		t.Errorf("with Auto Mode: warnings %q, edits\n%s", change.Warnings, show(change))
	}
}
