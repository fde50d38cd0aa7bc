package dialect_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
)

// restricted is a client with these permissions. Like an API server, it rejects all other requests.
type restricted struct {
	client.Client
	rights []dialect.Right
}

func (limited restricted) allow(verb, namespace, name string, o client.Object) error {
	kind, err := apiutil.GVKForObject(o, limited.Scheme())
	if err != nil {
		return err
	}
	resource := strings.ToLower(kind.Kind) + "s"
	if kind.Kind == "DNS" {
		resource = "dnses"
	}
	allows := func(p rbacv1.PolicyRule) bool {
		coversResource := slices.Contains(p.APIGroups, kind.Group) && slices.Contains(p.Resources, resource)
		coversName := len(p.ResourceNames) == 0 || slices.Contains(p.ResourceNames, name)
		return slices.Contains(p.Verbs, verb) && coversResource && coversName
	}
	for _, r := range limited.rights {
		if r.Namespace != "" && r.Namespace != namespace {
			continue
		}
		if slices.ContainsFunc(r.Rules, allows) {
			return nil
		}
	}
	return apierrors.NewForbidden(
		schema.GroupResource{Group: kind.Group, Resource: resource}, name, fmt.Errorf("no rule allows to %s it in %q", verb, namespace),
	)
}

func (limited restricted) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	if err := limited.allow("get", key.Namespace, key.Name, o); err != nil {
		return err
	}
	return limited.Client.Get(ctx, key, o, opts...)
}

func (limited restricted) List(ctx context.Context, l client.ObjectList, opts ...client.ListOption) error {
	options := (&client.ListOptions{}).ApplyOptions(opts)
	var one client.Object = &corev1.Pod{}
	if _, ok := l.(*corev1.ServiceList); ok {
		one = &corev1.Service{}
	}
	if err := limited.allow("list", options.Namespace, "", one); err != nil {
		return err
	}
	return limited.Client.List(ctx, l, opts...)
}

// TestListedRightsSuffice checks for every distribution that ReadRights and WriteRights are sufficient.
func TestListedRightsSuffice(t *testing.T) {
	clusters := map[string]client.Client{"k3s with chart-custom": cluster(t, "k3s", "chart-custom")}
	for _, name := range supported(t) {
		clusters[name] = cluster(t, name)
		if !strings.Contains(name, "nodelocal") {
			clusters[name+" with chart-cache"] = cluster(t, name, "chart-cache")
			clusters[name+" with renamed-chart-cache"] = cluster(t, name, "renamed-chart-cache")
		}
	}
	for name, c := range clusters {
		t.Run(name, func(t *testing.T) { checkListedRights(t, c) })
	}
}

func checkListedRights(t *testing.T, c client.Client) {
	t.Helper()
	d := mustDetect(t, restricted{c, dialect.ReadRights()})
	if want := mustDetect(t, c).Kind; d.Kind != want {
		t.Errorf("%s with the listed permissions, %s with all", d.Kind, want)
	}
	for _, e := range mustPlan(t, d, openmcp()).Edits {
		if e.How == dialect.Report {
			continue
		}
		for what, rights := range map[string][]dialect.Right{
			"the dialect's rights": d.WriteRights(), "the rights of the kind": dialect.WriteRights(d.Kind, d.NodeLocal != nil),
		} {
			limited := restricted{c, rights}
			verb := map[dialect.How]string{dialect.Update: "update", dialect.Apply: "patch"}[e.How]
			if err := limited.allow(verb, e.Ref.Namespace, e.Ref.Name, e.Object); err != nil {
				t.Errorf("%s: %v", what, err)
			}
		}
	}
}

func TestOpenShiftNeedsNoRightsInKubeSystem(t *testing.T) {
	rights := slices.DeleteFunc(dialect.ReadRights(), func(r dialect.Right) bool { return r.Namespace == "kube-system" })
	d := mustDetect(t, restricted{cluster(t, "openshift"), rights})
	if d.Kind != dialect.OpenShift {
		t.Errorf("the dialect is %s", d.Kind)
	}
	const warning = "a DNS cache on the nodes would not get the zones: the permission to list pods in namespace kube-system is missing"
	if got := mustPlan(t, d, openmcp()).Warnings; !strings.Contains(fmt.Sprint(got), warning) {
		t.Errorf("the warnings are %q, want %q", got, warning)
	}
	const missing = "the permission to list services in namespace kube-system is missing"
	if _, err := dialect.Read(t.Context(), restricted{cluster(t, "kubeadm"), rights}); !strings.Contains(fmt.Sprint(err), missing) {
		t.Errorf("without OpenShift: got %v, want %q", err, missing)
	}
}

func TestMissingRightIsNamed(t *testing.T) {
	for name, missing := range map[string]struct{ resource, message string }{
		"kubeadm":            {"pods", "the permission to list pods in namespace kube-system is missing"},
		"aks":                {"configmaps", "the permission to get configmaps coredns in namespace kube-system is missing"},
		"kubeadm-nodelocal":  {"services", "the permission to list services in namespace kube-system is missing"},
		"gardener-nodelocal": {"configmaps", "the permission to get configmaps coredns in namespace kube-system is missing"},
		"openshift":          {"dnses", "the permission to get dnses.operator.openshift.io default in the cluster is missing"},
		"rke2":               {"helmcharts", "the permission to get helmcharts.helm.cattle.io rke2-coredns in namespace kube-system is missing"},
	} {
		rights := dialect.ReadRights()
		for i := range rights {
			rights[i].Rules = slices.DeleteFunc(rights[i].Rules, func(r rbacv1.PolicyRule) bool { return r.Resources[0] == missing.resource })
		}
		_, err := dialect.Read(context.Background(), restricted{cluster(t, name), rights})
		var forbidden *dialect.Forbidden
		if !errors.As(err, &forbidden) || !apierrors.IsForbidden(err) {
			t.Errorf("%s: want a *Forbidden, got %v", name, err)
			continue
		}
		if got := err.Error(); !strings.HasPrefix(got, missing.message) {
			t.Errorf("%s: %q does not start with %q", name, got, missing.message)
		}
	}
}

// TestHiddenNodeLocalConfigMapIsAWarning checks that an unreadable ConfigMap of the cache on the nodes only causes a
// warning.
func TestHiddenNodeLocalConfigMapIsAWarning(t *testing.T) {
	d, err := detect(t, restricted{cluster(t, "gardener-nodelocal-old"), dialect.ReadRights()})
	if err != nil {
		t.Fatal(err)
	}
	change := mustPlan(t, d, openmcp())
	if len(change.Edits) != 1 ||
		!strings.Contains(fmt.Sprint(change.Warnings), "the permission to get ConfigMap kube-system/node-local-dns-1a2b3c4d is missing") {
		t.Errorf("warnings %q, edits\n%s", change.Warnings, show(change))
	}
}

func TestHiddenHelmChartIsAWarning(t *testing.T) {
	const warning = "the permission to get HelmChart kube-system/coredns is missing"
	c := cluster(t, "coredns-chart")
	if change := mustPlan(t, mustDetect(t, c), openmcp()); len(change.Warnings) > 0 {
		t.Errorf("with all permissions: warnings %q", change.Warnings)
	}
	change := mustPlan(t, mustDetect(t, restricted{c, dialect.ReadRights()}), openmcp())
	if len(change.Edits) != 1 || !strings.Contains(fmt.Sprint(change.Warnings), warning) {
		t.Errorf("warnings %q, edits\n%s", change.Warnings, show(change))
	}
}

func TestOtherErrorsAreReturned(t *testing.T) {
	_, err := dialect.Read(context.Background(), failing{cluster(t, "kubeadm")})
	if err == nil || !strings.Contains(err.Error(), `read services in namespace "kube-system": connection refused`) {
		t.Errorf("got %v", err)
	}
}

type failing struct{ client.Client }

func (failing) List(context.Context, client.ObjectList, ...client.ListOption) error {
	return errors.New("connection refused")
}

// TestFactsSurviveJSON checks that the plan is the same for facts that were stored as JSON.
func TestFactsSurviveJSON(t *testing.T) {
	for _, name := range supported(t) {
		facts, err := dialect.Read(context.Background(), cluster(t, name))
		if err != nil {
			t.Fatal(err)
		}
		text, err := json.Marshal(facts)
		if err != nil {
			t.Fatal(err)
		}
		var again dialect.Facts
		if err := json.Unmarshal(text, &again); err != nil {
			t.Fatal(err)
		}
		plan := func(f dialect.Facts) dialect.Change {
			d, err := dialect.Detect(f)
			if err != nil {
				t.Fatal(err)
			}
			return mustPlan(t, d, []corefile.Forward{forward("openmcp.cluster")})
		}
		if diff := cmp.Diff(plan(facts), plan(again)); diff != "" {
			t.Errorf("%s: -read +stored\n%s", name, diff)
		}
	}
}

// TestPodsAreReadInPages checks that the pods of a cache on many nodes are read in pages.
func TestPodsAreReadInPages(t *testing.T) {
	c := cluster(t, "kubeadm-nodelocal")
	var one corev1.Pod
	if err := c.Get(context.Background(), client.ObjectKey{Namespace: "kube-system", Name: "node-local-dns-aaaaa"}, &one); err != nil {
		t.Fatal(err)
	}
	d := mustDetect(t, paged{c, one, 2600})
	if got := len(d.NodeLocal.Pods); got != 2600 {
		t.Errorf("%d pods, want 2600", got)
	}
	if change := mustPlan(t, d, openmcp()); len(change.Edits) != 2 {
		t.Errorf("want two edits:\n%s", show(change))
	}
}

// paged returns copies of one pod, in pages.
type paged struct {
	client.Client
	pod   corev1.Pod
	count int
}

func (p paged) List(ctx context.Context, l client.ObjectList, opts ...client.ListOption) error {
	pods, ok := l.(*corev1.PodList)
	options := (&client.ListOptions{}).ApplyOptions(opts)
	if !ok || options.LabelSelector.String() != "k8s-app=node-local-dns" {
		return p.Client.List(ctx, l, opts...)
	}
	from := 0
	if options.Continue != "" {
		if _, err := fmt.Sscan(options.Continue, &from); err != nil {
			return err
		}
	}
	for i := from; i < p.count; i++ {
		if i == from+int(options.Limit) {
			pods.Continue = fmt.Sprint(i)
			break
		}
		pod := p.pod.DeepCopy()
		pod.Name = fmt.Sprint("node-local-dns-", i)
		pods.Items = append(pods.Items, *pod)
	}
	return nil
}
