// Package release finds external-dns and the configuration of the webhook in rendered manifests, such as the output of helm template.
package release

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/spokedns/spokedns/webhook/dryrun/externaldns"
	"github.com/spokedns/spokedns/webhook/dryrun/manifest"
	"github.com/spokedns/spokedns/webhook/server/commandline"
)

// Release is an installation of external-dns, of the webhook, or of both.
type Release struct {
	manifest.Ref                      // the workload
	Objects      *manifest.Objects    // all objects in the file
	ExternalDNS  *externaldns.Running // nil if the file only has the configuration
	Webhook      *commandline.Pod     // nil if external-dns runs without this webhook
}

// ParseAll returns the releases in a file, at least one. namespace is the default for objects without a namespace.
func ParseAll(name string, content []byte, namespace string) ([]*Release, error) {
	if err := commandline.RejectHelmValues(name, content); err != nil {
		return nil, err
	}
	objects, problems := manifest.Read(manifest.Input{
		Paths: []string{"-"}, Stdin: bytes.NewReader(content), StdinName: name, Namespace: namespace,
	})
	switch all := find(name, objects); {
	case len(all) > 0:
		return all, nil
	case len(objects.OfKind("HelmRelease", "Application")) > 0:
		return nil, errors.New("no Deployment there runs external-dns: for a release of Flux or Argo CD, use --like=deployment/NAME")
	case len(problems) > 0:
		return nil, fmt.Errorf("must be the output of helm template: %w", problems[0])
	}
	return nil, errors.New("no Deployment there runs external-dns: must be the output of helm template, which may have failed")
}

// Parse returns the only release in a file. namespace also selects among several releases.
func Parse(name string, content []byte, namespace string) (*Release, error) {
	all, err := ParseAll(name, content, namespace)
	if err != nil {
		return nil, err
	}
	all = prefer(all, func(r *Release) bool { return r.Webhook != nil })
	all = prefer(all, func(r *Release) bool { return r.Namespace == namespace })
	if len(all) > 1 {
		return nil, fmt.Errorf("both %s and %s run external-dns: must have one release, or one in the namespace of --namespace",
			all[0].Ref, all[1].Ref)
	}
	return all[0], nil
}

// prefer returns the releases that match, or all if none does.
func prefer(all []*Release, matches func(*Release) bool) []*Release {
	if !slices.ContainsFunc(all, matches) {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), func(r *Release) bool { return !matches(r) })
}

// find returns the workloads that run external-dns. If there are none, it returns the configurations that charts with companionOnly have.
func find(file string, objects *manifest.Objects) []*Release {
	if all := findWorkloads(file, objects); len(all) > 0 {
		return all
	}
	return findConfigurations(file, objects)
}

func newRelease(u *unstructured.Unstructured, objects *manifest.Objects) *Release {
	return &Release{Ref: manifest.Ref{Kind: u.GetKind(), Namespace: u.GetNamespace(), Name: u.GetName()}, Objects: objects}
}

// findWorkloads returns a release for each workload that runs external-dns. It skips invalid workloads, which CheckWorkloads reports.
func findWorkloads(file string, objects *manifest.Objects) (all []*Release) {
	for _, u := range objects.OfKind("Deployment", "StatefulSet") {
		var workload appsv1.Deployment // a StatefulSet has the same pod template
		if runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &workload) != nil {
			continue
		}
		r := newRelease(u, objects)
		pod := &workload.Spec.Template.Spec
		r.ExternalDNS = externaldns.RunningIn(pod)
		if r.ExternalDNS != nil {
			r.ExternalDNS.Workload, r.ExternalDNS.Metadata = workload.ObjectMeta, workload.Spec.Template.ObjectMeta
			r.Webhook = r.webhookIn(file, pod)
			all = append(all, r)
		}
	}
	return all
}

// findConfigurations returns a release without external-dns for each ConfigMap with a configuration of the webhook.
func findConfigurations(file string, objects *manifest.Objects) (all []*Release) {
	for _, u := range objects.OfKind("ConfigMap") {
		isOfWebhook := u.GetLabels()["app.kubernetes.io/name"] == "spokedns-webhook"
		isOfHelmHook := u.GetAnnotations()["helm.sh/hook"] != ""
		if isOfWebhook && !isOfHelmHook {
			r := newRelease(u, objects)
			r.Webhook = r.webhookFromConfigMap(file, r.Name, "config.yaml")
			if r.Webhook != nil {
				all = append(all, r)
			}
		}
	}
	return all
}

// webhookIn returns the container that reads its configuration from a ConfigMap of the release, or nil.
func (r *Release) webhookIn(file string, pod *corev1.PodSpec) *commandline.Pod {
	for _, c := range slices.Concat(pod.InitContainers, pod.Containers) {
		env := map[string]string{}
		for _, e := range c.Env {
			env[e.Name] = e.Value
		}
		configPath, given := externaldns.FlagValue(c.Args, "config")
		if !given {
			configPath = env["CONFIG"]
		}
		for _, mount := range c.VolumeMounts {
			key, isMounted := PathInVolume(mount, configPath)
			i := slices.IndexFunc(pod.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name && v.ConfigMap != nil })
			if !isMounted || i < 0 {
				continue
			}
			if found := r.webhookFromConfigMap(file, pod.Volumes[i].ConfigMap.Name, key); found != nil {
				found.Args, found.Env = c.Args, env
				return found
			}
		}
	}
	return nil
}

// ProviderFlags returns the arguments of the other containers in the webhook's pod, by their names. These are providers behind the webhook.
func (r *Release) ProviderFlags() map[string][]string {
	if r == nil || r.ExternalDNS == nil || r.Webhook == nil {
		return nil
	}
	flags := map[string][]string{}
	pod := r.ExternalDNS.Pod
	for _, c := range slices.Concat(pod.InitContainers, pod.Containers) {
		isWebhook := slices.Equal(c.Args, r.Webhook.Args)
		if c.Name != r.ExternalDNS.Container.Name && !isWebhook {
			flags[c.Name] = c.Args
		}
	}
	return flags
}

// SecretWithFileIn returns the name of a Secret of the pod if a message has the path of one of its files, or else "".
func (r *Release) SecretWithFileIn(message string) string {
	if r.ExternalDNS == nil {
		return ""
	}
	pod := r.ExternalDNS.Pod
	for _, c := range slices.Concat(pod.InitContainers, pod.Containers) {
		for _, mount := range c.VolumeMounts {
			i := slices.IndexFunc(pod.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name && v.Secret != nil })
			if i >= 0 && strings.Contains(message, path.Clean(mount.MountPath)+"/") {
				return pod.Volumes[i].Secret.SecretName
			}
		}
	}
	return ""
}

// PathInVolume returns where a file of a container is in the volume of a mount, and whether it is in that volume at all.
func PathInVolume(mount corev1.VolumeMount, file string) (_ string, isMounted bool) {
	// With the slashes, only whole path elements match.
	below, isMounted := strings.CutPrefix(file+"/", path.Clean(mount.MountPath)+"/")
	return path.Join(mount.SubPath, below), isMounted
}

// webhookFromConfigMap returns a webhook with the configuration in a ConfigMap, or nil.
func (r *Release) webhookFromConfigMap(file, name, key string) *commandline.Pod {
	ref := manifest.Ref{Kind: "ConfigMap", Namespace: r.Namespace, Name: name}
	u := r.Objects.Find(ref)
	if u == nil {
		return nil
	}
	text, found, _ := unstructured.NestedString(u.Object, "data", key)
	if !found {
		return nil
	}
	return &commandline.Pod{Name: fmt.Sprintf("%s: %s: %s", file, ref, key), Config: []byte(text)}
}
