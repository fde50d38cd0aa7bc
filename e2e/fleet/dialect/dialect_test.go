package dialect_test

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/corefile"
	"github.com/spokedns/spokedns/corednsconfig/dialect"
	"github.com/spokedns/spokedns/e2e/stack"
)

// distribution is the name of a fixture, and the dialect that must be detected for it.
type distribution struct {
	name      string
	kind      dialect.Kind
	nodeLocal bool
}

func TestEveryDistributionIsChangedAndRestored(t *testing.T) {
	api, err := stack.ForTest(t).APIServer(t.Context(), stack.APIServerConfig{})
	if err != nil {
		t.Fatal(err)
	}

	// These run before the CRDs are installed, because a kind that the server does not know must not cause an error.
	for _, d := range []distribution{
		{name: "kubeadm", kind: dialect.Corefile},
		{name: "kubeadm-nodelocal", kind: dialect.Corefile, nodeLocal: true},
		{name: "aks", kind: dialect.CustomConfigMap},
		{name: "k3s", kind: dialect.CustomConfigMap},
		{name: "gke-standard", kind: dialect.StubDomains},
		{name: "gke-coredns", kind: dialect.StubDomains},
		{name: "microshift", kind: dialect.Corefile},
	} {
		t.Run(d.name, func(t *testing.T) { testLifecycle(t, api, d) })
	}

	if err := api.ApplyCRDs(t.Context(), crdPaths(t)...); err != nil {
		t.Fatal(err)
	}
	for _, d := range []distribution{
		{name: "openshift", kind: dialect.OpenShift},
		{name: "rke2", kind: dialect.HelmChartConfig},
		{name: "rke2-adjusted", kind: dialect.HelmChartConfig},
	} {
		t.Run(d.name, func(t *testing.T) { testLifecycle(t, api, d) })
	}
	t.Run("printed permissions", func(t *testing.T) { testPrintedPermissions(t, api) })
	t.Run("conflicts", func(t *testing.T) { testConflicts(t, api) })
}

// testLifecycle adds, changes and removes forwarding rules, with only the permissions that the dialect lists.
func testLifecycle(t *testing.T, api *stack.APIServer, distro distribution) {
	ctx := t.Context()
	createObjects(t, api, distro.name)
	admin := clientOf(t, api, asAdmin)
	reader := clientWith(t, api, distro.name+"-reader", dialect.ReadRights())
	d := detect(t, reader)
	hasNodeLocal := d.NodeLocal != nil
	if d.Kind != distro.kind || hasNodeLocal != distro.nodeLocal {
		t.Fatalf("kind %s, node-local %v: want %+v", d.Kind, d.NodeLocal, distro)
	}

	// The write permissions can be listed for the detected cluster, or for its kind alone. Both lists must suffice, so the steps alternate
	// between two users.
	writer := clientWith(t, api, distro.name+"-writer", slices.Concat(dialect.ReadRights(), d.WriteRights()))
	writerOfKind := clientWith(t, api, distro.name+"-by-kind",
		slices.Concat(dialect.ReadRights(), dialect.WriteRights(distro.kind, distro.nodeLocal)))

	plan := func(rules []corefile.Forward) dialect.Change {
		t.Helper()
		change, err := detect(t, writer).Plan(rules)
		if err != nil {
			t.Fatal(err)
		}
		return change
	}
	// write makes a planned change as the user, and checks that the cluster then has the rules.
	write := func(step string, user client.Client, change dialect.Change, rules []corefile.Forward) {
		t.Helper()
		if len(change.Edits) == 0 {
			t.Fatalf("%s: nothing to do", step)
		}
		for _, e := range change.Edits {
			if err := e.Write(ctx, reader); !apierrors.IsForbidden(err) {
				t.Errorf("%s: the read-only user's write is not forbidden: %v", step, err)
			}
			if err := e.Write(ctx, user); err != nil {
				t.Fatalf("%s: %v", step, err)
			}
		}
		for _, e := range plan(rules).Edits {
			t.Errorf("%s: still to do: %s %s %s\n%s\n->\n%s", step, e.How, e.Ref, e.Key, e.Before, e.After)
		}
	}

	oneZone := forwards("10.200.0.53", "openmcp.cluster")
	twoZones := forwards("10.200.0.54", "openmcp.cluster", "other.example")
	var noZones []corefile.Forward

	addition := plan(oneZone)
	before := snapshots(t, admin, addition)
	write("add", writer, addition, oneZone)
	write("change", writerOfKind, plan(twoZones), twoZones)
	write("change back", writer, plan(oneZone), oneZone)

	removal := plan(noZones)
	write("remove", writerOfKind, removal, noZones)
	if diff := cmp.Diff(before, snapshots(t, admin, removal)); diff != "" {
		t.Errorf("the objects are not restored: -before +after\n%s", diff)
	}
	checkOtherAccessIsForbidden(t, writer)
}

func forwards(upstream string, zones ...string) []corefile.Forward {
	return []corefile.Forward{{Zones: zones, Upstreams: []netip.AddrPort{
		netip.AddrPortFrom(netip.MustParseAddr(upstream), 53), netip.MustParseAddrPort("10.200.1.53:5353"),
	}}}
}

func detect(t *testing.T, c client.Reader) *dialect.Dialect {
	t.Helper()
	facts, err := dialect.Read(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	d, err := dialect.Detect(facts)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// snapshots returns the objects that a change writes, without the metadata that changes with each write.
func snapshots(t *testing.T, c client.Client, change dialect.Change) []string {
	t.Helper()
	var all []string
	for _, e := range change.Edits {
		var u unstructured.Unstructured
		u.SetGroupVersionKind(e.Ref.GroupVersionKind)
		err := c.Get(t.Context(), client.ObjectKey{Namespace: e.Ref.Namespace, Name: e.Ref.Name}, &u)
		if apierrors.IsNotFound(err) {
			all = append(all, e.Ref.String()+" is not there")
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		u.SetManagedFields(nil)
		u.SetResourceVersion("")
		u.SetGeneration(0)
		text, err := u.MarshalJSON()
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, string(text))
	}
	return all
}

func checkOtherAccessIsForbidden(t *testing.T, c client.Client) {
	t.Helper()
	ctx := t.Context()
	other := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "extension-apiserver-authentication"}}
	for what, err := range map[string]error{
		"list ConfigMaps":         c.List(ctx, &corev1.ConfigMapList{}, client.InNamespace("kube-system")),
		"list pods everywhere":    c.List(ctx, &corev1.PodList{}),
		"list Secrets":            c.List(ctx, &corev1.SecretList{}, client.InNamespace("kube-system")),
		"read another ConfigMap":  c.Get(ctx, client.ObjectKeyFromObject(other), other.DeepCopy()),
		"write another ConfigMap": c.Update(ctx, other.DeepCopy()),
		"create a ConfigMap":      c.Create(ctx, &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "another"}}),
	} {
		if !apierrors.IsForbidden(err) {
			t.Errorf("%s: want it forbidden, got %v", what, err)
		}
	}
}

// testConflicts checks that another user's change between Plan and Write is kept.
func testConflicts(t *testing.T, api *stack.APIServer) {
	admin := clientOf(t, api, asAdmin)
	for name, concurrentEdit := range map[string]func(t *testing.T){
		"kubeadm": func(t *testing.T) {
			edit(t, admin, "coredns", func(m *corev1.ConfigMap) { m.Data["Corefile"] = "# mine\n" + m.Data["Corefile"] })
		},
		"gke-standard": func(t *testing.T) {
			edit(t, admin, "kube-dns", func(m *corev1.ConfigMap) { m.Data["stubDomains"] = `{"mine.example": ["10.1.1.1"]}` })
		},
		"aks": func(t *testing.T) {
			edit(t, admin, "coredns-custom", func(m *corev1.ConfigMap) { m.Data["spokedns.server"] = "# mine\n" })
		},
		"k3s": func(t *testing.T) {
			m := &corev1.ConfigMap{
				ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "coredns-custom"},
				Data:       map[string]string{"spokedns.server": "# mine\n"},
			}
			if err := admin.Create(t.Context(), m); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() {
				if err := admin.Delete(context.Background(), m); err != nil {
					t.Error(err)
				}
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			createObjects(t, api, name)
			change, err := detect(t, admin).Plan(forwards("10.200.0.53", "openmcp.cluster"))
			if err != nil {
				t.Fatal(err)
			}

			concurrentEdit(t)
			for _, e := range change.Edits {
				if err := e.Write(t.Context(), admin); !apierrors.IsConflict(err) {
					t.Errorf("%s: want a conflict, got %v", e.Ref, err)
				}
			}

			// A new plan contains both changes.
			change, err = detect(t, admin).Plan(forwards("10.200.0.53", "openmcp.cluster"))
			if err != nil {
				t.Fatal(err)
			}
			for _, e := range change.Edits {
				if err := e.Write(t.Context(), admin); err != nil {
					t.Error(err)
				}
				if text := string(e.After); !strings.Contains(text, "mine") || !strings.Contains(text, "openmcp.cluster") {
					t.Errorf("%s: want both changes, got\n%s", e.Ref, text)
				}
			}
		})
	}
}

func edit(t *testing.T, c client.Client, name string, change func(*corev1.ConfigMap)) {
	t.Helper()
	var m corev1.ConfigMap
	if err := c.Get(t.Context(), client.ObjectKey{Namespace: "kube-system", Name: name}, &m); err != nil {
		t.Fatal(err)
	}
	change(&m)
	if err := c.Update(t.Context(), &m, client.FieldOwner("kubectl-edit")); err != nil {
		t.Fatal(err)
	}
}
