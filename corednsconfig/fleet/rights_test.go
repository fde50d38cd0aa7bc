package fleet_test

import (
	"fmt"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/spokedns/spokedns/corednsconfig/fleet"
)

// TestAdditionalPermissionsAreRequested checks that a cluster's additional permissions are requested, follow Options.Rights,
// and are kept while they are unknown.
func TestAdditionalPermissionsAreRequested(t *testing.T) {
	c := fakeClient([]schema.GroupVersionKind{mcp(), access()}, interceptor.Funcs{}, object(mcp(), "landscape", "m", nil))
	type additional struct {
		rights []fleet.Right
		known  bool
	}
	var current additional // what Options.Rights adds
	o := options(c)
	o.Rights = func(fleet.Cluster) ([]fleet.Right, bool) { return rightsWith(current.rights...), current.known }
	f := fleet.New(o)
	requestedNamespaces := func(more additional) string {
		t.Helper()
		current = more
		f.List(t.Context(), all) // writes the AccessRequest
		u := &unstructured.Unstructured{}
		u.SetGroupVersionKind(access())
		if err := c.Get(t.Context(), client.ObjectKey{Namespace: "landscape", Name: "m.spokedns-corednsconfig"}, u); err != nil {
			t.Fatal(err)
		}
		permissions, _, _ := unstructured.NestedSlice(u.Object, "spec", "token", "permissions")
		var out []string
		for _, p := range permissions {
			out = append(out, fmt.Sprint(p.(map[string]any)["namespace"]))
		}
		return fmt.Sprint(out)
	}

	if got := requestedNamespaces(additional{known: true}); got != "[kube-system]" {
		t.Errorf("without additional permissions: %s", got)
	}
	more := []fleet.Right{
		{Namespace: "external-dns",
			Rules: []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: []string{"get"}}}},
	}
	if got := requestedNamespaces(additional{rights: more, known: true}); got != "[kube-system external-dns]" {
		t.Errorf("with additional permissions: %s", got)
	}

	if got := requestedNamespaces(additional{known: false}); got != "[kube-system external-dns]" {
		t.Errorf("while the additional permissions are unknown: %s", got)
	}

	if got := requestedNamespaces(additional{known: true}); got != "[kube-system]" {
		t.Errorf("after the additional permissions were removed: %s", got)
	}
}
