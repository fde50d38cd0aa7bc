package fleet

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
)

// The parts of openMCP's API that this package uses.
const (
	openMCPGroup     = "clusters.openmcp.cloud"
	operation        = "openmcp.cloud/operation"     // annotation of a Cluster
	dnsOperation     = "dns.openmcp.cloud/operation" // the same for DNS only, with precedence over operation
	phaseGranted     = "Granted"
	phaseDenied      = "Denied"
	requestSuffix    = ".spokedns-corednsconfig"
	managedBy        = "app.kubernetes.io/managed-by"
	manager          = "spokedns-corednsconfig"
	digestAnnotation = v1alpha1.Group + "/access" // digest of the permissions in an AccessRequest
)

// openMCP returns the clusters of openMCP. An AccessRequest requests the permissions for a cluster. Once it is granted,
// its status names the Secret with the kubeconfig.
func (f *Fleet) openMCP(ctx context.Context, wanted func(Cluster) bool) ([]Cluster, error) {
	objects, err := f.objects(ctx, schema.GroupKind{Group: openMCPGroup, Kind: "Cluster"})
	if err != nil {
		return nil, err
	}
	return inParallel(objects, func(u *unstructured.Unstructured) Cluster {
		c := f.fromObject(v1alpha1.OpenMCP, u)
		addPurposeLabels(c.Labels, u)
		if isIgnored(u.GetAnnotations()) {
			return c.withConfig(nil, &Unusable{Ignored, fmt.Sprintf("annotation %s or %s says ignore", dnsOperation, operation)})
		}
		isWanted, version := wanted(c), u.GetResourceVersion()
		if isWanted {
			rights, _ := f.opts.Rights(c)
			text, _ := json.Marshal(rights) // cannot fail for strings
			version += fmt.Sprintf(" %x", sha256.Sum256(text))
		}
		return f.withCachedAccess(c, version, func() Cluster { return f.syncAccess(ctx, c, isWanted) })
	}), nil
}

// addPurposeLabels adds a label for each purpose of a Cluster object, unless its name would be invalid.
func addPurposeLabels(labels map[string]string, u *unstructured.Unstructured) {
	purposes, _, _ := unstructured.NestedStringSlice(u.Object, "spec", "purposes")
	for _, purpose := range purposes {
		label := v1alpha1.PurposeLabelPrefix + purpose
		if problems := validation.IsQualifiedName(label); len(problems) == 0 {
			labels[label] = "true"
		}
	}
}

func isIgnored(annotations map[string]string) bool {
	if value, ok := annotations[dnsOperation]; ok {
		return value == "ignore"
	}
	return annotations[operation] == "ignore"
}

// syncAccess creates, updates or deletes the cluster's AccessRequest, and returns the cluster with its kubeconfig if access
// has been granted.
func (f *Fleet) syncAccess(ctx context.Context, c Cluster, wanted bool) Cluster {
	existing, err := f.readRequest(ctx, c)
	if err != nil {
		return c.withRequestError(AccessPending, err)
	}

	if !wanted {
		if err := f.deleteRequestIfOurs(ctx, existing); err != nil {
			return c.withRequestError(NotRequested, err)
		}
		return c.withConfig(nil, &Unusable{NotRequested, "no DNSForwarding selects the cluster, so no access to it was requested"})
	}
	if existing != nil && !isOurRequest(existing) {
		err := fmt.Errorf("it exists without the label %s=%s, so another program manages it, and it is not changed", managedBy, manager)
		return c.withRequestError(AccessDenied, err)
	}

	request, err := f.ensureRequest(ctx, c, existing)
	if err != nil {
		return c.withRequestError(AccessPending, err)
	}
	return f.withGrantedAccess(ctx, c, request)
}

func (c Cluster) requestKey() client.ObjectKey {
	return client.ObjectKey{Namespace: c.Namespace, Name: c.Name + requestSuffix}
}

// withRequestError returns the cluster as unusable because of its AccessRequest.
func (c Cluster) withRequestError(reason Reason, err error) Cluster {
	return c.withConfig(nil, &Unusable{reason, fmt.Sprintf("AccessRequest %s: %s", c.requestKey(), firstLine(err))})
}

func isOurRequest(request *unstructured.Unstructured) bool {
	return request.GetLabels()[managedBy] == manager
}

// readRequest returns the cluster's AccessRequest, or nil if there is none.
func (f *Fleet) readRequest(ctx context.Context, c Cluster) (*unstructured.Unstructured, error) {
	request := &unstructured.Unstructured{}
	request.SetGroupVersionKind(c.object.gvk.GroupVersion().WithKind("AccessRequest"))
	if err := f.opts.Client.Get(ctx, c.requestKey(), request); err != nil {
		return nil, client.IgnoreNotFound(err)
	}
	return request, nil
}

func (f *Fleet) deleteRequestIfOurs(ctx context.Context, request *unstructured.Unstructured) error {
	if request == nil || !isOurRequest(request) || request.GetDeletionTimestamp() != nil {
		return nil
	}
	return client.IgnoreNotFound(f.opts.Client.Delete(ctx, request))
}

// ensureRequest creates the AccessRequest if existing is nil, or updates its permissions. It returns the current request.
func (f *Fleet) ensureRequest(ctx context.Context, c Cluster, existing *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	rights, areComplete := f.opts.Rights(c)
	desired, digest, err := f.desiredRequest(c, rights)
	if err != nil {
		return nil, err
	}
	if existing != nil {
		isUpToDate := existing.GetAnnotations()[digestAnnotation] == digest
		if isUpToDate || !areComplete { // an incomplete list would withdraw permissions
			return existing, nil
		}
	}
	err = f.opts.Client.Apply(ctx, client.ApplyConfigurationFromUnstructured(desired), client.FieldOwner(manager), client.ForceOwnership)
	return desired, err
}

// withGrantedAccess returns the cluster with the kubeconfig of its AccessRequest, or with the reason why there is none.
func (f *Fleet) withGrantedAccess(ctx context.Context, c Cluster, request *unstructured.Unstructured) Cluster {
	phase, _, _ := unstructured.NestedString(request.Object, "status", "phase")
	observed, hasObserved, _ := unstructured.NestedInt64(request.Object, "status", "observedGeneration")
	switch {
	case phase == phaseGranted && hasObserved && observed != request.GetGeneration():
		err := errors.New("phase Granted, but for earlier permissions; waiting until the current ones are granted")
		return c.withRequestError(AccessPending, err)
	case phase == phaseDenied:
		return c.withRequestError(AccessDenied, errors.New("phase Denied: "+conditionMessage(request)))
	case phase != phaseGranted:
		return c.withRequestError(AccessPending, fmt.Errorf("phase %q, waiting for Granted", phase))
	}

	name, _, _ := unstructured.NestedString(request.Object, "status", "secretRef", "name")
	namespace, _, _ := unstructured.NestedString(request.Object, "status", "secretRef", "namespace")
	if name == "" {
		return c.withRequestError(AccessPending, errors.New("phase Granted, but status.secretRef.name is empty"))
	}
	namespace = cmp.Or(namespace, request.GetNamespace())
	return c.withConfig(f.readKubeconfig(ctx, namespace, name, "kubeconfig"))
}

// conditionMessage returns the message of the first condition that is not True.
func conditionMessage(u *unstructured.Unstructured) string {
	conditions, _, _ := unstructured.NestedSlice(u.Object, "status", "conditions")
	for _, c := range conditions {
		if c, ok := c.(map[string]any); ok && c["status"] != "True" && c["message"] != nil {
			return fmt.Sprint(c["message"])
		}
	}
	return "no condition says why"
}

// desiredRequest returns the desired AccessRequest and a digest of its spec.
func (f *Fleet) desiredRequest(c Cluster, rights []Right) (*unstructured.Unstructured, string, error) {
	var permissions []any
	for _, right := range rights {
		permission := map[string]any{}
		if right.Namespace != "" {
			permission["namespace"] = right.Namespace
		}
		var rules []any
		for _, rule := range right.Rules {
			r, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&rule)
			if err != nil {
				return nil, "", err
			}
			rules = append(rules, r)
		}
		permission["rules"] = rules
		permissions = append(permissions, permission)
	}

	spec := map[string]any{
		"clusterRef": map[string]any{"name": c.Name, "namespace": c.Namespace},
		"token":      map[string]any{"permissions": permissions},
	}
	text, err := json.Marshal(spec)
	if err != nil {
		return nil, "", err
	}
	sum := sha256.Sum256(text)
	const digestBytes = 8
	digest := hex.EncodeToString(sum[:digestBytes])

	u := &unstructured.Unstructured{Object: map[string]any{"spec": spec}}
	u.SetGroupVersionKind(c.object.gvk.GroupVersion().WithKind("AccessRequest"))
	u.SetNamespace(c.Namespace)
	u.SetName(c.Name + requestSuffix)
	u.SetLabels(map[string]string{managedBy: manager})
	u.SetAnnotations(map[string]string{digestAnnotation: digest})
	// When the Cluster is deleted, Kubernetes also deletes the AccessRequest, and openMCP the account with its
	// permissions.
	u.SetOwnerReferences([]metav1.OwnerReference{{
		APIVersion: c.object.gvk.GroupVersion().String(), Kind: c.object.gvk.Kind, Name: c.Name, UID: c.object.uid,
	}})
	return u, digest, nil
}

// inParallel calls cluster for all objects, 16 at a time, because each call makes one or two requests.
func inParallel(objects []*unstructured.Unstructured, cluster func(*unstructured.Unstructured) Cluster) []Cluster {
	const limit = 16
	out := make([]Cluster, len(objects))
	slots := make(chan struct{}, limit)
	var wait sync.WaitGroup
	for i, u := range objects {
		slots <- struct{}{}
		wait.Go(func() {
			out[i] = cluster(u)
			<-slots
		})
	}
	wait.Wait()
	return out
}
