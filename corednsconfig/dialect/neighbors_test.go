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

func TestANodeCacheIsFoundByItsProgram(t *testing.T) {
	const revision, others = "controller-revision-hash", 400
	for _, selector := range []map[string]string{{"app.kubernetes.io/name": "cache"}, {"k8s-app": "dns-cache"}, {revision: "cache"}} {
		c := &firstPage{Client: cluster(t, "kubeadm-nodelocal")}
		for _, p := range mustDetect(t, c).NodeLocal.Pods {
			p.Labels = map[string]string{revision: "cache", "topology.kubernetes.io/zone": p.Name}
			maps.Copy(p.Labels, selector)
			if err := c.Update(t.Context(), &p); err != nil {
				t.Fatal(err)
			}
		}
		for i := range others {
			daemonSet := fmt.Sprint("agent", i%2)
			other := metav1.ObjectMeta{Namespace: "kube-system", Name: fmt.Sprint(daemonSet, "-", i), Labels: map[string]string{revision: daemonSet}}
			if err := c.Create(t.Context(), &corev1.Pod{ObjectMeta: other}); err != nil {
				t.Fatal(err)
			}
		}
		d := mustDetect(t, c)
		if d.NodeLocal == nil || !maps.Equal(d.NodeLocal.Selector, selector) {
			t.Fatalf("%v: the cache is %+v", selector, d.NodeLocal)
		}
		if change := mustPlan(t, d, openmcp()); len(change.Edits) != 2 || c.read > others/2 {
			t.Errorf("%v: %d pods were read for these edits:\n%s", selector, c.read, show(change))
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
