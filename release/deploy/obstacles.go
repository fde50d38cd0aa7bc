package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/internal/plaintext"
	"github.com/spokedns/spokedns/internal/sleep"
	"github.com/spokedns/spokedns/release/images"
)

// plan is what Helm is about to install.
type plan struct {
	pods                []corev1.PodSpec // with their final tags
	inputs              []string         // the Secrets and ConfigMaps that only the user can create
	registry, namespace string
}

// obstacle returns why a pod of the plan cannot start until the user acts, or "". missing are the inputs that do not exist. It ignores the
// pods of an earlier installation, which this one may correct.
func (p plan) obstacle(pod corev1.Pod, missing []string) string {
	if pod.DeletionTimestamp != nil || pod.Status.Phase != corev1.PodPending || !p.includes(pod.Spec) {
		return ""
	}
	for _, input := range inputsOf(pod.Spec) {
		if slices.Contains(missing, input) {
			return fmt.Sprintf("%s does not exist in namespace %s. Create it, and deploy again (docs/install.md#credentials)", input, p.namespace)
		}
	}
	for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if c.State.Waiting == nil {
			continue
		}
		switch message := plaintext.Line(c.State.Waiting.Message); c.State.Waiting.Reason {
		case "ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName":
			return "its node cannot pull " + c.Image + ": " + message + p.pullAdvice(c.Image, message)
		case "CreateContainerConfigError":
			isAwaited := strings.HasSuffix(message, " not found") // the release itself creates that Secret or ConfigMap
			if !isAwaited {
				return message
			}
		}
	}
	return ""
}

func (p plan) pullAdvice(image, message string) string {
	switch {
	case !strings.HasPrefix(image, p.registry+"/"):
		return ""
	case p.registry == images.Registry:
		return "\nThe node lacks the image. Deploy again to load it, or set REGISTRY (docs/install.md#without-a-registry)."
	case strings.Contains(message, "no match for platform"), strings.Contains(message, "no image found in"): // containerd and CRI-O
		return "\nSet ARCH=\"amd64 arm64\", and deploy again."
	}
	return "\n" + images.PullAdvice(p.registry)
}

// includes reports whether a pod has the images, pull secrets and inputs of one in the plan. Admission controllers can add others.
func (p plan) includes(pod corev1.PodSpec) bool {
	return slices.ContainsFunc(p.pods, func(planned corev1.PodSpec) bool {
		return containsAll(imagesOf(pod), imagesOf(planned)) && containsAll(pod.ImagePullSecrets, planned.ImagePullSecrets) &&
			containsAll(inputsOf(pod), inputsOf(planned))
	})
}

func containsAll[T comparable](all, some []T) bool {
	return !slices.ContainsFunc(some, func(one T) bool { return !slices.Contains(all, one) })
}

// obstacles returns the obstacles of the release's pods by their names, or none if the pods cannot be read.
func (r release) obstacles(ctx context.Context, p plan) map[string]string {
	text, err := output(quiet(r.kubectl(ctx, "get", "pods", "--selector=app.kubernetes.io/instance="+r.name,
		"--field-selector=status.phase=Pending", "--output=json")))
	var pods corev1.PodList
	if err != nil || json.Unmarshal([]byte(text), &pods) != nil || len(pods.Items) == 0 {
		return nil
	}
	found, missing := map[string]string{}, r.missing(ctx, p.inputs)
	for _, pod := range pods.Items {
		if obstacle := p.obstacle(pod, missing); obstacle != "" {
			found[pod.Name] = obstacle
		}
	}
	return found
}

// retryBlockedPods deletes the pods that have never started because of an obstacle. The user may have removed that, but the kubelet waits
// up to five minutes before its next pull.
func (r release) retryBlockedPods(ctx context.Context, p plan) {
	for name := range r.obstacles(ctx, p) {
		_ = show(r.kubectl(ctx, "delete", "pod", name, "--wait=false", "--ignore-not-found")) // kubectl prints the error
	}
}

// awaitObstacle returns the first obstacle that lasts, or nil when ctx ends.
func awaitObstacle(ctx context.Context, obstacles func() map[string]string) error {
	const patience = 15 * time.Second // the kubelet repeats a failed pull after ten seconds
	since := map[string]time.Time{}
	for sleep.For(ctx, 2*time.Second) == nil {
		current := map[string]time.Time{}
		for pod, obstacle := range obstacles() {
			if current[pod] = since[pod]; current[pod].IsZero() {
				current[pod] = time.Now()
			}
			if time.Since(current[pod]) >= patience {
				return errors.New("pod " + pod + " cannot start: " + obstacle)
			}
		}
		since = current
	}
	return nil
}
