package convert

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// objectReference is a field of a pod that names a Secret or ConfigMap.
type objectReference struct {
	kind  string
	name  *string
	items []corev1.KeyToPath // the keys that a volume selects
}

// objectsIn returns the Secrets and ConfigMaps of a volume.
func objectsIn(v *corev1.VolumeSource) (all []objectReference) {
	switch {
	case v.Secret != nil:
		return []objectReference{{"Secret", &v.Secret.SecretName, v.Secret.Items}}
	case v.ConfigMap != nil:
		return []objectReference{{"ConfigMap", &v.ConfigMap.Name, v.ConfigMap.Items}}
	case v.Projected == nil:
		return nil
	}
	for _, s := range v.Projected.Sources {
		if s.Secret != nil {
			all = append(all, objectReference{"Secret", &s.Secret.Name, s.Secret.Items})
		} else if s.ConfigMap != nil {
			all = append(all, objectReference{"ConfigMap", &s.ConfigMap.Name, s.ConfigMap.Items})
		}
	}
	return all
}

// objectsOf returns the Secrets and ConfigMaps that a pod has in volumes and variables.
func objectsOf(pod *corev1.PodSpec) (all []objectReference) {
	for i := range pod.Volumes {
		all = append(all, objectsIn(&pod.Volumes[i].VolumeSource)...)
	}
	for _, c := range slices.Concat(pod.InitContainers, pod.Containers) {
		for _, from := range c.EnvFrom {
			if from.SecretRef != nil {
				all = append(all, objectReference{kind: "Secret", name: &from.SecretRef.Name})
			} else if from.ConfigMapRef != nil {
				all = append(all, objectReference{kind: "ConfigMap", name: &from.ConfigMapRef.Name})
			}
		}
		for _, e := range c.Env {
			from := e.ValueFrom
			if from == nil {
				continue
			}
			if from.SecretKeyRef != nil {
				all = append(all, objectReference{kind: "Secret", name: &from.SecretKeyRef.Name})
			} else if from.ConfigMapKeyRef != nil {
				all = append(all, objectReference{kind: "ConfigMap", name: &from.ConfigMapKeyRef.Name})
			}
		}
	}
	return all
}

// renameCopies prefixes the names of an instance's Secrets and ConfigMaps with its namespace, if users must copy them to the namespace of
// the release. With the old names, its view could get the credentials that another instance has under the same name.
func (in *instance) renameCopies(namespace string) {
	if in.namespace == namespace {
		return
	}
	prefix := in.namespace + "-"
	get := in.get
	for _, ref := range objectsOf(in.Pod) {
		in.prepare("Copy %s %s/%s to %s/%s.", ref.kind, in.namespace, *ref.name, namespace, prefix+*ref.name)
		*ref.name = prefix + *ref.name
	}
	// The copies do not exist yet, so later lookups of the new names must read the originals.
	in.get = func(kind, name string, into any) bool { return get(kind, strings.TrimPrefix(name, prefix), into) }
}
