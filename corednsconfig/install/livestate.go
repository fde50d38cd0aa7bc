package install

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/dynamic"

	"github.com/spokedns/spokedns/corednsconfig/api/v1alpha1"
	"github.com/spokedns/spokedns/corednsconfig/internal/quickcheck"
)

// Drifted implements managedRelease. It describes the first object that must be written again, or returns "".
//
// It compares an object that may have changed with the result of a dry run, in which the API server applies the manifest again. So
// differences in notation do not matter, and fields that others have added are ignored.
func (r *helmRelease) Drifted(ctx context.Context) (string, error) {
	resources, err := parseManifest(r.last.Manifest, r.wish.Namespace)
	if err != nil {
		return "", err
	}
	for _, u := range resources {
		name := u.GetKind() + " " + u.GetName()
		client, err := r.resource(u)
		if err != nil {
			return "", fmt.Errorf("%s: %w", name, err)
		}
		existing, err := client.Get(ctx, u.GetName(), metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			return name + " is gone", nil
		}
		if err != nil {
			return "", err
		}

		if u.GetKind() == "Deployment" {
			path := "/apis/apps/v1/namespaces/" + u.GetNamespace() + "/deployments/" + u.GetName()
			r.facts.AddVersion(quickcheck.Rarely, path, existing.GetResourceVersion())
		}
		if !isUntouched(existing, r.withHelmMetadata(u)) {
			desired, err := r.dryRun(ctx, u)
			if err != nil {
				return "", fmt.Errorf("%s: %w", name, err)
			}
			if !equalObjects(existing, desired) {
				return name + " was changed", nil
			}
		}
		if r.canGrantMore(ctx, u) {
			return name + " can now have all its permissions", nil
		}
	}
	return "", nil
}

// withHelmMetadata returns a copy with the labels and annotations by which Helm recognizes its objects.
func (r *helmRelease) withHelmMetadata(u *unstructured.Unstructured) *unstructured.Unstructured {
	u = u.DeepCopy()
	unstructured.RemoveNestedField(u.Object, "metadata", "annotations", "postrenderer.helm.sh/postrender-filename")
	annotations := labels.Set{"meta.helm.sh/release-name": r.wish.Release, "meta.helm.sh/release-namespace": r.wish.Namespace}
	u.SetAnnotations(labels.Merge(u.GetAnnotations(), annotations))
	u.SetLabels(labels.Merge(u.GetLabels(), labels.Set{managedBy: "Helm"}))
	return u
}

// equalObjects compares two versions of an object without the API server's own metadata.
func equalObjects(a, b *unstructured.Unstructured) bool {
	withoutServerFields := func(u *unstructured.Unstructured) map[string]any {
		u = u.DeepCopy()
		for _, field := range []string{"managedFields", "resourceVersion", "generation"} {
			unstructured.RemoveNestedField(u.Object, "metadata", field)
		}
		return u.Object
	}
	return equality.Semantic.DeepEqual(withoutServerFields(a), withoutServerFields(b))
}

// resource returns a client for the kind and namespace of u. If the kind has no namespaces, it removes the namespace from u.
func (r *helmRelease) resource(u *unstructured.Unstructured) (dynamic.ResourceInterface, error) {
	gvk := u.GroupVersionKind()
	mapping, err := r.getter.mapper.RESTMapping(gvk.GroupKind(), gvk.Version)
	if err != nil {
		return nil, err
	}
	if mapping.Scope.Name() == meta.RESTScopeNameRoot {
		u.SetNamespace("")
		return r.dynamic.Resource(mapping.Resource), nil
	}
	return r.dynamic.Resource(mapping.Resource).Namespace(u.GetNamespace()), nil
}

// Up implements managedRelease. It reports whether all Deployments of the release are available, and otherwise why not.
func (r *helmRelease) Up(ctx context.Context) (bool, string, error) {
	resources, err := parseManifest(r.last.Manifest, r.wish.Namespace)
	if err != nil {
		return false, "", err
	}
	for _, u := range resources {
		if u.GetKind() != "Deployment" {
			continue
		}
		d, err := r.kube.AppsV1().Deployments(u.GetNamespace()).Get(ctx, u.GetName(), metav1.GetOptions{})
		if err != nil {
			return false, "", err
		}
		if available(d) {
			continue
		}
		pods, err := r.pods(ctx)
		if err != nil {
			return false, "", err
		}
		return false, "Deployment " + d.Name + " is not up" + podProblem(pods), nil
	}
	return true, "", nil
}

func available(d *appsv1.Deployment) bool {
	want := int32(1)
	if d.Spec.Replicas != nil {
		want = *d.Spec.Replicas
	}
	s := d.Status
	isUpdated := s.ObservedGeneration >= d.Generation && s.UpdatedReplicas >= want
	hasOldPods := s.Replicas != s.UpdatedReplicas
	return isUpdated && !hasOldPods && s.AvailableReplicas >= want
}

// podProblem returns the first reason why a pod is not ready, as the end of a message that begins with ": ", or "".
func podProblem(pods []corev1.Pod) string {
	for i := range pods {
		status := pods[i].Status
		for _, c := range append(status.InitContainerStatuses, status.ContainerStatuses...) {
			if w := c.State.Waiting; w != nil && w.Reason != "PodInitializing" && w.Reason != "ContainerCreating" {
				return fmt.Sprintf(": container %s: %s %s", c.Name, w.Reason, w.Message)
			}
			if end := c.State.Terminated; end != nil && end.ExitCode != 0 {
				return fmt.Sprintf(": container %s ended with %d: %s", c.Name, end.ExitCode, end.Reason)
			}
		}
		for _, c := range status.Conditions {
			if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse {
				return ": " + c.Message
			}
		}
		for _, c := range append(status.InitContainerStatuses, status.ContainerStatuses...) {
			if c.State.Running != nil && !c.Ready {
				return ": container " + c.Name + " is not ready"
			}
		}
	}
	return ""
}

// pods returns the pods of the release.
func (r *helmRelease) pods(ctx context.Context) ([]corev1.Pod, error) {
	list, err := r.kube.CoreV1().Pods(r.wish.Namespace).List(
		ctx, metav1.ListOptions{LabelSelector: "app.kubernetes.io/instance=" + r.wish.Release},
	)
	if err != nil {
		return nil, err
	}
	return list.Items, nil
}

// drainingPod is the label of pods that withdraw records. idleRuns counts synchronizations of external-dns without changes.
const (
	drainingPod = v1alpha1.Group + "/drain"
	idleRuns    = "external_dns_controller_no_op_runs_total"
	metricsPort = "7979"
)

// Drained implements managedRelease. It reports whether external-dns has withdrawn all its records, and otherwise why not. During the
// withdrawal, external-dns has no sources. So a synchronization without changes proves that no record is left.
func (r *helmRelease) Drained(ctx context.Context) (bool, string, error) {
	pods, err := r.pods(ctx)
	if err != nil {
		return false, "", err
	}
	for i := range pods {
		pod := &pods[i]
		if pod.Labels[drainingPod] != "true" || pod.DeletionTimestamp != nil || pod.Status.Phase != corev1.PodRunning {
			continue
		}
		text, err := r.kube.CoreV1().Pods(pod.Namespace).ProxyGet("http", pod.Name, metricsPort, "metrics", nil).DoRaw(ctx)
		if err != nil {
			return false, "", fmt.Errorf("metrics of pod %s: %w", pod.Name, err)
		}
		if metricValue(text, idleRuns) > 0 {
			return true, "", nil
		}
		return false, "external-dns still finds records of its own, or cannot read them", nil
	}
	return false, "the pod that withdraws the records does not run yet" + podProblem(pods), nil
}

// metricValue returns the value of a metric without labels in Prometheus's text format, or 0.
func metricValue(text []byte, metric string) float64 {
	lines := bufio.NewScanner(bytes.NewReader(text))
	const maxLineBytes = 1 << 20
	lines.Buffer(nil, maxLineBytes)
	for lines.Scan() {
		name, value, _ := strings.Cut(lines.Text(), " ")
		if name != metric {
			continue
		}
		n, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
		if err == nil {
			return n
		}
	}
	return 0
}
