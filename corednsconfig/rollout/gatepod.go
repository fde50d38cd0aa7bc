package rollout

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/rand"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/spokedns/spokedns/corednsconfig/dialect"
	"github.com/spokedns/spokedns/internal/sleep"
)

// trialLabel marks our pods, so that they can be distinguished from those of the cluster DNS Service.
const trialLabel = "corednsconfig.spokedns.io/trial"

// trialLifetime is the time after which a trial pod ends even if it could not be deleted.
func (r *rollout) trialLifetime() time.Duration { return 2 * r.opts.Trial }

func (r *rollout) tryInPod(ctx context.Context, t trial) (trialResult, error) {
	pod, files, err := trialPod(r.dns.Cluster, r.configMaps, t, "spokedns-trial-"+rand.String(8), r.trialLifetime())
	if err != nil {
		return trialResult{}, err
	}
	if err := r.cluster.Create(ctx, pod); err != nil {
		if _, isResponse := errors.AsType[*apierrors.StatusError](err); !isResponse {
			deleteTrialPod(ctx, r.cluster, pod) // the API server may have created it
		}
		return trialResult{}, err
	}
	defer deleteTrialPod(ctx, r.cluster, pod)

	for _, f := range files {
		// The pod is the owner of the ConfigMap, so that both are deleted together. The kubelet waits until the ConfigMap exists.
		f.OwnerReferences = []metav1.OwnerReference{{APIVersion: "v1", Kind: "Pod", Name: pod.Name, UID: pod.UID}}
		if err := r.cluster.Create(ctx, f); err != nil {
			return trialResult{}, err
		}
	}

	if err := awaitStart(ctx, r.cluster, pod); err != nil {
		return trialResult{}, err
	}
	ended := func(ctx context.Context) (string, bool) {
		if err := r.cluster.Get(ctx, client.ObjectKeyFromObject(pod), pod); err != nil {
			return "", false
		}
		return exitMessage(pod)
	}
	return examineTrial(ctx, t, r.cluster.port(pod, dnsPort(r.dns.Cluster.Site)), ended), nil
}

// trialPod returns a pod that runs a configuration like the cluster's DNS, with the same image, arguments, service account
// and mounts, and copies of the changed ConfigMaps. The pod must become the owner of the copies.
func trialPod(
	s dialect.Server, configMaps []corev1.ConfigMap, t trial, name string, lifetime time.Duration,
) (*corev1.Pod, []*corev1.ConfigMap, error) {
	i := slices.IndexFunc(s.Template.Containers, func(c corev1.Container) bool { return c.Name == s.Container })
	if i < 0 || s.Source.Name == "" {
		return nil, nil, fmt.Errorf("no CoreDNS in container %q of the pods of cluster DNS", s.Container)
	}
	c := s.Template.Containers[i].DeepCopy()
	c.LivenessProbe, c.ReadinessProbe, c.StartupProbe, c.Lifecycle = nil, nil, nil, nil
	c.Ports, c.RestartPolicy = nil, nil
	c.TerminationMessagePolicy = corev1.TerminationMessageFallbackToLogsOnError

	meta := metav1.ObjectMeta{Namespace: s.Namespace, Name: name, Labels: map[string]string{managedBy: dialect.FieldOwner, trialLabel: "true"}}
	copies := trialConfigMaps(s, configMaps, t, meta)
	volumes, mounted := trialVolumes(s.Template.Volumes, c, copies)

	seconds := max(int64(lifetime.Seconds()), 1)
	return &corev1.Pod{
		ObjectMeta: meta,
		Spec: corev1.PodSpec{
			Containers:                    []corev1.Container{*c},
			Volumes:                       volumes,
			RestartPolicy:                 corev1.RestartPolicyNever,
			ActiveDeadlineSeconds:         &seconds,
			TerminationGracePeriodSeconds: new(int64(0)),
			ServiceAccountName:            s.Template.ServiceAccountName,
			AutomountServiceAccountToken:  s.Template.AutomountServiceAccountToken,
			DNSPolicy:                     s.Template.DNSPolicy,
			DNSConfig:                     s.Template.DNSConfig,
			NodeSelector:                  s.Template.NodeSelector,
			Tolerations:                   s.Template.Tolerations,
			ImagePullSecrets:              s.Template.ImagePullSecrets,
			SecurityContext:               s.Template.SecurityContext,
			RuntimeClassName:              s.Template.RuntimeClassName,
		},
	}, mounted, nil
}

// trialVolumes returns the volumes that the container mounts, with the copies in place of their ConfigMaps, and the copies that are used.
func trialVolumes(
	originals []corev1.Volume, c *corev1.Container, copies map[string]*corev1.ConfigMap,
) (volumes []corev1.Volume, mounted []*corev1.ConfigMap) {
	for _, v := range originals {
		if !slices.ContainsFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool { return m.Name == v.Name }) {
			continue
		}
		v = *v.DeepCopy()
		for _, files := range redirectToCopies(&v, copies) {
			if !slices.Contains(mounted, files) {
				mounted = append(mounted, files)
			}
		}
		volumes = append(volumes, v)
	}
	return volumes, mounted
}

// redirectToCopies replaces the volume's ConfigMaps by their copies, if they have one. The copies are never optional, because the
// kubelet would not wait for them.
func redirectToCopies(v *corev1.Volume, copies map[string]*corev1.ConfigMap) (used []*corev1.ConfigMap) {
	if ref := v.ConfigMap; ref != nil && copies[ref.Name] != nil {
		files := copies[ref.Name]
		ref.Name = files.Name
		ref.Items = dropMissingKeys(ref.Items, files)
		ref.Optional = nil
		used = append(used, files)
	}
	if v.Projected == nil {
		return used
	}
	for _, source := range v.Projected.Sources {
		if ref := source.ConfigMap; ref != nil && copies[ref.Name] != nil {
			files := copies[ref.Name]
			ref.Name = files.Name
			ref.Items = dropMissingKeys(ref.Items, files)
			ref.Optional = nil
			used = append(used, files)
		}
	}
	return used
}

func dropMissingKeys(items []corev1.KeyToPath, files *corev1.ConfigMap) []corev1.KeyToPath {
	return slices.DeleteFunc(items, func(item corev1.KeyToPath) bool { return files.BinaryData[item.Key] == nil })
}

// trialConfigMaps returns copies of the ConfigMaps that the trial changes, by the names of the originals.
func trialConfigMaps(s dialect.Server, originals []corev1.ConfigMap, t trial, meta metav1.ObjectMeta) map[string]*corev1.ConfigMap {
	copies := map[string]*corev1.ConfigMap{}
	put := func(name, key string, text []byte) {
		c := copies[name]
		if c == nil {
			c = &corev1.ConfigMap{ObjectMeta: meta, BinaryData: filesOfConfigMap(originals, s.Namespace, name)}
			c.Name = fmt.Sprintf("%s-%d", meta.Name, len(copies))
			copies[name] = c
		}
		if text == nil {
			delete(c.BinaryData, key)
		} else {
			c.BinaryData[key] = text
		}
	}

	put(s.Source.Name, s.Source.Key, t.Corefile)
	for _, e := range t.Edits {
		if e.Ref.Kind == "ConfigMap" && e.Ref.Namespace == s.Namespace {
			put(e.Ref.Name, e.Key, e.After)
		}
	}
	return copies
}

// filesOfConfigMap returns the text and binary files of one ConfigMap in a new map, which is empty if the ConfigMap does not exist.
func filesOfConfigMap(all []corev1.ConfigMap, namespace, name string) map[string][]byte {
	files := map[string][]byte{}
	for _, cm := range all {
		if cm.Namespace == namespace && cm.Name == name {
			maps.Copy(files, cm.BinaryData)
			for key, text := range cm.Data {
				files[key] = []byte(text)
			}
		}
	}
	return files
}

// deleteLeftovers deletes the pods of interrupted trials.
func (r *rollout) deleteLeftovers(ctx context.Context) {
	var pods corev1.PodList
	if err := r.cluster.List(ctx, &pods, client.InNamespace(r.dns.Cluster.Namespace), client.MatchingLabels{trialLabel: "true"}); err != nil {
		return // the next load test tries again
	}
	for _, p := range pods.Items {
		if time.Since(p.CreationTimestamp.Time) > r.trialLifetime() {
			deleteTrialPod(ctx, r.cluster, &p)
		}
	}
}

func deleteTrialPod(ctx context.Context, a *access, pod *corev1.Pod) {
	err := a.Delete(context.WithoutCancel(ctx), pod, client.GracePeriodSeconds(0))
	if err != nil && !apierrors.IsNotFound(err) {
		a.log.Warn("a trial pod was not deleted; the next test deletes it", "pod", pod.Name, "err", err)
	}
}

// awaitStart waits until the container has started or ended. An error means that the pod cannot run here.
func awaitStart(ctx context.Context, a *access, pod *corev1.Pod) error {
	cannotStart := []string{
		"ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull", "CreateContainerConfigError", "CreateContainerError",
	}
	for {
		if err := a.Get(ctx, client.ObjectKeyFromObject(pod), pod); err != nil && ctx.Err() == nil && !apierrors.IsNotFound(err) {
			a.log.Debug("cannot check the trial pod", "err", err)
		}
		for _, c := range pod.Status.ContainerStatuses {
			if c.State.Running != nil || c.State.Terminated != nil {
				return nil
			}
			if w := c.State.Waiting; w != nil && slices.Contains(cannotStart, w.Reason) {
				return fmt.Errorf("pod %s: %s: %s", pod.Name, w.Reason, w.Message)
			}
		}
		if pod.Status.Phase == corev1.PodFailed {
			return fmt.Errorf("pod %s: %s: %s", pod.Name, pod.Status.Reason, pod.Status.Message)
		}
		if err := sleep.For(ctx, 200*time.Millisecond); err != nil {
			return errors.New("pod " + pod.Name + " did not start in time: " + whyPending(pod))
		}
	}
}

func whyPending(pod *corev1.Pod) string {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Status != corev1.ConditionTrue {
			return c.Message
		}
	}
	return "phase " + string(pod.Status.Phase)
}

func exitMessage(pod *corev1.Pod) (string, bool) {
	for _, c := range pod.Status.ContainerStatuses {
		if t := c.State.Terminated; t != nil {
			return fmt.Sprintf("exit status %d: %s", t.ExitCode, t.Message), true
		}
	}
	return "", false
}
