package main

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

// manifests is the output of `helm template`.
type manifests string

const separator = "\n---\n"

// programs returns the programs whose images the objects expect in a registry, with the charts' default tag. The values of joining
// clusters name an image without its tag.
func (m manifests) programs(registry, defaultTag string) (programs []string) {
	for _, program := range slices.Sorted(maps.Keys(tagKeys())) {
		image := regexp.QuoteMeta(registry+"/"+program) + "(:" + regexp.QuoteMeta(defaultTag) + ")?"
		if regexp.MustCompile(`[\s"']` + image + `($|[^\w.:@/-])`).MatchString(string(m)) {
			programs = append(programs, program)
		}
	}
	return programs
}

// crds returns the CustomResourceDefinitions among the objects.
func (m manifests) crds() string {
	isOther := func(object string) bool { return !strings.Contains(object, "\nkind: CustomResourceDefinition\n") }
	return strings.Join(slices.DeleteFunc(strings.Split(string(m), separator), isOther), separator)
}

// areOptional reports whether the only CustomResourceDefinition of a release is that of DNSNames.
func areOptional(crds string) bool {
	return strings.Count(crds, "\nkind: ") == 1 && strings.Contains(crds, "\n  name: dnsnames.dns.spokedns.io\n")
}

// contents is what the objects of a release say about its pods.
type contents struct {
	pods   []corev1.PodSpec // of the workloads and hooks
	roles  string           // as JSON
	others string           // the other objects, as JSON
}

func (m manifests) contents() (c contents, _ error) {
	isWorkload := regexp.MustCompile(`(?m)^kind: (Deployment|StatefulSet|DaemonSet|Job)$`)
	for object := range strings.SplitSeq(string(m), separator) {
		if strings.Contains(object, "\nkind: Pod\n") { // only helm test creates it
			continue
		}
		if !isWorkload.MatchString(object) {
			text, _ := yaml.YAMLToJSON([]byte(object)) // Helm has parsed it
			if strings.Contains(object, "\nkind: Role\n") {
				c.roles += string(text)
			} else {
				c.others += string(text)
			}
			continue
		}
		var workload struct {
			Spec struct{ Template corev1.PodTemplateSpec }
		}
		if err := yaml.Unmarshal([]byte(object), &workload); err != nil {
			return c, fmt.Errorf("VALUES: a pod of the release is invalid: %w", err)
		}
		c.pods = append(c.pods, workload.Spec.Template.Spec)
	}
	return c, nil
}

// podsWith returns the pods that have an image of a registry.
func (c contents) podsWith(registry string) []corev1.PodSpec {
	return slices.DeleteFunc(slices.Clone(c.pods), func(pod corev1.PodSpec) bool {
		return !slices.ContainsFunc(imagesOf(pod), func(image string) bool { return strings.HasPrefix(image, registry+"/") })
	})
}

func imagesOf(pod corev1.PodSpec) (images []string) {
	for _, c := range slices.Concat(pod.InitContainers, pod.Containers) {
		images = append(images, c.Image)
	}
	return images
}
