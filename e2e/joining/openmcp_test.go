package joining

import (
	"context"
	"encoding/json"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

const clusterObject = `{apiVersion: v1, kind: Namespace, metadata: {name: %[1]s}}
---
apiVersion: clusters.openmcp.cloud/v1alpha1
kind: Cluster
metadata: {namespace: %[1]s, name: %[2]s, labels: {%[3]s}}
spec: {profile: kind, purposes: [workload], tenancy: Shared}
`

const roleWithBinding = `{apiVersion: rbac.authorization.k8s.io/v1, kind: %[1]s, metadata: {name: %[2]s, namespace: "%[3]s"}, rules: %[4]s}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: %[1]sBinding
metadata: {name: %[2]s, namespace: "%[3]s"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: %[1]s, name: %[2]s}
subjects: [{kind: ServiceAccount, namespace: kube-system, name: spokedns-corednsconfig}]
`

// addCluster creates an openMCP Cluster, and grants its AccessRequest whenever that changes.
func (c *center) addCluster(namespace, name string, m member) {
	c.Must(c.API.ApplyYAML(c.Context(), fmt.Sprintf(clusterObject, namespace, name, "")))
	secret := "granted-" + namespace
	c.addSecret(secret, m, nil)
	requests := c.API.Dynamic.Resource(
		schema.GroupVersionResource{Group: "clusters.openmcp.cloud", Version: "v1alpha1", Resource: "accessrequests"},
	).Namespace(namespace)
	c.repeat(func(ctx context.Context) {
		request, err := requests.Get(ctx, name+".spokedns-corednsconfig", metav1.GetOptions{})
		if err != nil {
			return
		}
		if granted, _, _ := unstructured.NestedInt64(request.Object, "status", "observedGeneration"); granted == request.GetGeneration() {
			return
		}
		request.Object["status"] = map[string]any{
			"phase": "Granted", "observedGeneration": request.GetGeneration(), "secretRef": map[string]any{"namespace": "dns", "name": secret},
		}
		if err = m.grant(ctx, request); err == nil {
			_, err = requests.UpdateStatus(ctx, request, metav1.UpdateOptions{})
		}
		if err != nil {
			c.Log("the grant is repeated:", err)
		}
	})
}

// grant gives the member's ServiceAccount exactly the requested permissions.
func (m member) grant(ctx context.Context, request *unstructured.Unstructured) error {
	if isSimulated := m.namespace != releaseNamespace; isSimulated {
		return nil // its proxy is an administrator
	}
	permissions, _, _ := unstructured.NestedSlice(request.Object, "spec", "token", "permissions")
	for i, p := range permissions {
		permission := p.(map[string]any)
		namespace, _ := permission["namespace"].(string)
		kind := "Role"
		if namespace == "" {
			kind = "ClusterRole"
		}
		rules, err := json.Marshal(permission["rules"])
		if err != nil {
			return err
		}
		if err := m.api.ApplyYAML(ctx, fmt.Sprintf(roleWithBinding, kind, fmt.Sprint("requested-", i), namespace, rules)); err != nil {
			return err
		}
	}
	return nil
}
