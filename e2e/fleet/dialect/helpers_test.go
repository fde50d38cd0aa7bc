// Package dialect_test tests reading and writing each dialect on a real API server, with only the listed permissions, and with the CRDs
// that OpenShift and RKE2 ship.
package dialect_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/dialect"
	"github.com/spokedns/spokedns/e2e/stack"
)

// crdPaths returns the original CRDs of OpenShift's DNS operator and RKE2's Helm controller.
func crdPaths(t *testing.T) []string {
	t.Helper()
	return []string{
		moduleFile(t, "github.com/openshift/api", "operator/v1/zz_generated.crd-manifests/0000_70_dns_00_dnses.crd.yaml"),
		moduleFile(t, "github.com/k3s-io/helm-controller", "pkg/crds/yaml/generated"),
	}
}

func moduleFile(t *testing.T, module, path string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "mod", "download", "-json", module)
	cmd.Dir = filepath.Join(stack.Root(), "e2e", "tools", "dnscrds")
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("find module %s: %v\n%s", module, err, out)
	}
	var found struct{ Dir string }
	if err := json.Unmarshal(out, &found); err != nil {
		t.Fatal(err)
	}
	path = filepath.Join(found.Dir, filepath.FromSlash(path))
	if _, err := os.Stat(path); err != nil {
		t.Fatal(err)
	}
	return path
}

func fixturePath(name string) string {
	return filepath.Join(stack.Root(), "corednsconfig", "dialect", "testdata", name+".yaml")
}

// fixture reads the objects of a distribution from the testdata of package dialect.
func fixture(t *testing.T, name string) []*unstructured.Unstructured {
	t.Helper()
	file, err := os.Open(fixturePath(name))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	var objects []*unstructured.Unstructured
	const bufferSize = 64 << 10
	decoder := yaml.NewYAMLOrJSONDecoder(file, bufferSize)
	for {
		var u unstructured.Unstructured
		err := decoder.Decode(&u.Object)
		if errors.Is(err, io.EOF) {
			return objects
		}
		if err != nil {
			t.Fatal(err)
		}
		if u.Object != nil {
			objects = append(objects, &u)
		}
	}
}

// forServer removes the fields that the API server sets, and moves the addresses of Services into its range.
func forServer(u *unstructured.Unstructured) *unstructured.Unstructured {
	u.SetManagedFields(nil)
	u.SetResourceVersion("")
	if u.GetKind() != "Service" {
		return u
	}
	ip, _, _ := unstructured.NestedString(u.Object, "spec", "clusterIP")
	if !strings.HasPrefix(ip, "10.96.") {
		lastOctet := ip[strings.LastIndex(ip, ".")+1:]
		ip = "10.96.200." + lastOctet
		_ = unstructured.SetNestedField(u.Object, ip, "spec", "clusterIP")
		_ = unstructured.SetNestedStringSlice(u.Object, []string{ip}, "spec", "clusterIPs")
	}
	return u
}

// createObjects creates the objects of a distribution, and deletes them when the test ends.
func createObjects(t *testing.T, api *stack.APIServer, name string) {
	t.Helper()
	for _, original := range fixture(t, name) {
		u := forServer(original.DeepCopy())
		for _, o := range append(prerequisites(u), u) {
			if err := api.Apply(t.Context(), o); err != nil {
				t.Fatal(err)
			}
		}
		// The add-on of EKS is recognized by the field manager that has applied its Corefile.
		for _, m := range original.GetManagedFields() {
			if m.Operation != metav1.ManagedFieldsOperationApply {
				continue
			}
			fields := client.ApplyConfigurationFromUnstructured(u.DeepCopy())
			if err := clientOf(t, api, asAdmin).Apply(t.Context(), fields, client.FieldOwner(m.Manager)); err != nil {
				t.Fatal(err)
			}
		}
		if u.GetKind() == "Namespace" {
			continue // no namespace controller runs here to complete the deletion
		}
		t.Cleanup(func() { deleteAtOnce(t, api, u) })
	}
}

// deleteAtOnce deletes an object without waiting for a kubelet or an operator, neither of which runs here.
func deleteAtOnce(t *testing.T, api *stack.APIServer, u *unstructured.Unstructured) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	admin := clientOf(t, api, asAdmin)
	noGracePeriod := int64(0)
	if u.GetKind() == "DNS" { // has the finalizer of OpenShift's DNS operator
		u.SetFinalizers(nil)
		if err := api.Apply(ctx, u); err != nil {
			t.Error(err)
		}
	}
	if err := client.IgnoreNotFound(admin.Delete(ctx, u, &client.DeleteOptions{GracePeriodSeconds: &noGracePeriod})); err != nil {
		t.Error(err)
	}
}

// prerequisites returns the objects without which the API server rejects u: its namespace and, for a pod, its service account.
func prerequisites(u *unstructured.Unstructured) []runtime.Object {
	var objects []runtime.Object
	namespace := u.GetNamespace()
	if namespace != "" && namespace != "kube-system" {
		objects = append(objects, &corev1.Namespace{
			TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Namespace"},
			ObjectMeta: metav1.ObjectMeta{Name: namespace},
		})
	}
	if u.GetKind() == "Pod" {
		account, _, _ := unstructured.NestedString(u.Object, "spec", "serviceAccountName")
		objects = append(objects, &corev1.ServiceAccount{
			TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "ServiceAccount"},
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: cmp.Or(account, "default")},
		})
	}
	return objects
}

// asAdmin makes clientOf use the administrator's kubeconfig.
const asAdmin = ""

// clientOf is a client that caches nothing.
func clientOf(t *testing.T, api *stack.APIServer, kubeconfig string) client.Client {
	t.Helper()
	if kubeconfig == asAdmin {
		kubeconfig = api.Kubeconfig
	}
	cfg, err := stack.ConfigFor(kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	c, err := client.New(cfg, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// clientWith returns the client of a service account with exactly these permissions.
func clientWith(t *testing.T, api *stack.APIServer, name string, permissions []dialect.Right) client.Client {
	t.Helper()
	return clientOf(t, api, accountWith(t, api, name, permissions))
}

// accountWith returns the kubeconfig file of a service account with exactly these permissions.
func accountWith(t *testing.T, api *stack.APIServer, name string, permissions []dialect.Right) string {
	t.Helper()
	kubeconfig, err := api.Account(t.Context(), "spokedns", &rbacv1.Role{ObjectMeta: metav1.ObjectMeta{Name: name}})
	if err != nil {
		t.Fatal(err)
	}

	subjects := []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Name: name, Namespace: "spokedns"}}
	for i, r := range permissions {
		roleMeta := metav1.ObjectMeta{Namespace: r.Namespace, Name: fmt.Sprintf("%s-%d", name, i)}
		mayBeMissing := r.Namespace != "" && r.Namespace != "kube-system"
		if mayBeMissing && !namespaceExists(t, api, r.Namespace) {
			continue // as in a cluster that does not have the namespace
		}
		if err := api.Apply(t.Context(), roleAndBinding(roleMeta, r.Rules, subjects)...); err != nil {
			t.Fatal(err)
		}
	}
	return kubeconfig
}

// roleAndBinding returns the objects that grant the rules in the namespace of roleMeta, or in the whole cluster if it has none.
func roleAndBinding(roleMeta metav1.ObjectMeta, rules []rbacv1.PolicyRule, subjects []rbacv1.Subject) []runtime.Object {
	if roleMeta.Namespace == "" {
		return []runtime.Object{
			&rbacv1.ClusterRole{TypeMeta: rbacKind("ClusterRole"), ObjectMeta: roleMeta, Rules: rules},
			&rbacv1.ClusterRoleBinding{
				TypeMeta:   rbacKind("ClusterRoleBinding"),
				ObjectMeta: roleMeta,
				Subjects:   subjects,
				RoleRef:    roleRef("ClusterRole", roleMeta.Name),
			},
		}
	}
	return []runtime.Object{
		&rbacv1.Role{TypeMeta: rbacKind("Role"), ObjectMeta: roleMeta, Rules: rules},
		&rbacv1.RoleBinding{
			TypeMeta:   rbacKind("RoleBinding"),
			ObjectMeta: roleMeta,
			Subjects:   subjects,
			RoleRef:    roleRef("Role", roleMeta.Name),
		},
	}
}

func namespaceExists(t *testing.T, api *stack.APIServer, namespace string) bool {
	t.Helper()
	err := clientOf(t, api, asAdmin).Get(t.Context(), client.ObjectKey{Name: namespace}, &corev1.Namespace{})
	if client.IgnoreNotFound(err) != nil {
		t.Fatal(err)
	}
	return err == nil
}

func rbacKind(kind string) metav1.TypeMeta {
	return metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: kind}
}

func roleRef(kind, name string) rbacv1.RoleRef {
	return rbacv1.RoleRef{Kind: kind, APIGroup: rbacv1.GroupName, Name: name}
}
