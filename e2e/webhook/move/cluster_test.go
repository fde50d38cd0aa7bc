package move_test

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/spokedns/spokedns/e2e/stack"
)

// cluster is an API server, which one scenario after the other uses.
type cluster struct {
	*stack.APIServer
	objects []*unstructured.Unstructured
}

func startCluster(t *testing.T) *cluster {
	t.Helper()
	api := must(stack.ForTest(t).APIServer(t.Context(), stack.APIServerConfig{}))(t)
	c := &cluster{APIServer: api}
	manifests := definition("externaldns.k8s.io", "DNSEndpoint", "v1alpha1") +
		definition("gateway.networking.k8s.io", "HTTPRoute", "v1", "v1beta1") +
		definition("gateway.networking.k8s.io", "Gateway", "v1", "v1beta1") +
		definition("zalando.org", "RouteGroup", "v1") +
		definition("configuration.konghq.com", "TCPIngress", "v1beta1") +
		definition("getambassador.io", "Host", "v3alpha1")
	for name, address := range map[string]string{"a": "10.2.0.1", "b": "203.0.113.1"} {
		manifests += fmt.Sprintf(`---
{apiVersion: v1, kind: Namespace, metadata: {name: %[1]s}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: %[1]s, namespace: %[1]s, labels: {tier: %[1]s}}
spec:
  gatewayClassName: envoy
  listeners:
    - name: web
      protocol: HTTP
      port: 80
      allowedRoutes: {namespaces: {from: All}}
status:
  addresses: [{value: %[2]s}]
`, name, address)
	}
	// The Gateways are rejected until the server serves their new CRD.
	check(t, stack.Eventually(t.Context(), stack.Patience, func(ctx context.Context) error { return c.ApplyYAML(ctx, manifests) }))
	return c
}

// definition returns a CRD without a schema, because the validation of the real ones would take most of the test's time.
func definition(group, kind string, versions ...string) string {
	plural := strings.ToLower(kind) + "s"
	if strings.HasSuffix(kind, "s") {
		plural = strings.ToLower(kind) + "es"
	}
	manifest := fmt.Sprintf(`---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[1]s.%[2]s, annotations: {api-approved.kubernetes.io: unapproved}}
spec:
  group: %[2]s
  scope: Namespaced
  names: {plural: %[1]s, kind: %[3]s}
  versions:`, plural, group, kind)
	for i, version := range versions {
		isStored := i == 0
		manifest += fmt.Sprintf(`
    - name: %s
      served: true
      storage: %t
      schema:
        openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}`, version, isStored)
	}
	return manifest + "\n"
}

// replace makes these the only objects that request names.
func (c *cluster) replace(t *testing.T, objects ...*unstructured.Unstructured) {
	t.Helper()
	for _, old := range c.objects {
		if !slices.ContainsFunc(objects, isSameObject(old)) {
			manifest := must(old.MarshalJSON())(t)
			check(t, c.Delete(t.Context(), string(manifest)))
		}
	}
	for _, u := range objects {
		isUnchanged := func(old *unstructured.Unstructured) bool { return reflect.DeepEqual(old, u) }
		if !slices.ContainsFunc(c.objects, isUnchanged) {
			manifest := must(u.MarshalJSON())(t)
			check(t, c.ApplyYAML(t.Context(), string(manifest)))
		}
	}
	c.objects = objects
}

// put creates or replaces one object.
func (c *cluster) put(t *testing.T, u *unstructured.Unstructured) {
	t.Helper()
	c.replace(t, append(slices.DeleteFunc(slices.Clone(c.objects), isSameObject(u)), u)...)
}

func isSameObject(a *unstructured.Unstructured) func(*unstructured.Unstructured) bool {
	return func(b *unstructured.Unstructured) bool {
		return a.GetName() == b.GetName() && a.GetKind() == b.GetKind() && a.GetNamespace() == b.GetNamespace()
	}
}
