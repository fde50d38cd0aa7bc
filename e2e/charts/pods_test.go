package charts_test

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
)

// podTemplates returns the pods of a release by the kind and name of their object.
func podTemplates(r release) map[string]corev1.PodTemplateSpec {
	pods := map[string]corev1.PodTemplateSpec{}
	for _, d := range all[appsv1.Deployment](r, "Deployment") {
		pods["Deployment "+d.Name] = d.Spec.Template
	}
	for _, s := range all[appsv1.StatefulSet](r, "StatefulSet") {
		pods["StatefulSet "+s.Name] = s.Spec.Template
	}
	for _, j := range all[batchv1.Job](r, "Job") {
		pods["Job "+j.Name] = j.Spec.Template
	}
	for _, p := range all[corev1.Pod](r, "Pod") {
		pods["Pod "+p.Name] = corev1.PodTemplateSpec{ObjectMeta: p.ObjectMeta, Spec: p.Spec}
	}
	return pods
}

func pullSecretsOf(pod corev1.PodTemplateSpec) []string {
	return names(pod.Spec.ImagePullSecrets, func(s corev1.LocalObjectReference) string { return s.Name })
}

func TestAllPodsGetTheGlobalPullSecret(t *testing.T) {
	everyCase(t, func(t *testing.T, _, dir, values string) {
		want := []string{"company"}
		if strings.Contains(readFile(t, strings.Split(values, ",")[0]), "\nimagePullSecrets:") {
			want = []string{"registry", "company"}
		}
		for name, pod := range podTemplates(render(t, dir, values, "--set", "global.imagePullSecrets[0].name=company")) {
			if got := pullSecretsOf(pod); !slices.Equal(got, want) {
				t.Errorf("%s has %q, want %q", name, got, want)
			}
		}
	})
}

// A parent chart may already have the value in one of the usual forms. With --reuse-values, it is missing.
func TestFormsOfTheGlobalPullSecrets(t *testing.T) {
	for global, want := range map[string][]string{
		"{imagePullSecrets: [company, own]}":  {"own", "company"},
		"{imagePullSecrets: company}":         {"own", "company"},
		"{imagePullSecrets: {name: company}}": {"own", "company"},
		`{imagePullSecrets: ""}`:              {"own"},
		"{imagePullSecrets: null}":            {"own"},
		"null":                                {"own"},
	} {
		values := valuesFile(t, "{imagePullSecrets: [{name: own}], global: "+global+"}")
		for name, pod := range podTemplates(render(t, chartDir(t, "nameserver"), "testdata/nameserver/least.yaml,"+values)) {
			if got := pullSecretsOf(pod); !slices.Equal(got, want) {
				t.Errorf("%s: %s has %q, want %q", global, name, got, want)
			}
		}
	}
}

// The standard restricted, which the API server enforces in other tests, allows a writable root file system.
func TestAllContainersHaveAReadOnlyRootFileSystem(t *testing.T) {
	everyCase(t, func(t *testing.T, _, dir, values string) {
		for name, pod := range podTemplates(render(t, dir, values)) {
			for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
				if isOfTheUser := strings.Contains(readFile(t, strings.Split(values, ",")[0]), "image: "+c.Image+"\n"); isOfTheUser {
					continue
				}
				if s := c.SecurityContext; s == nil || s.ReadOnlyRootFilesystem == nil || !*s.ReadOnlyRootFilesystem {
					t.Errorf("%s: container %s can write its root file system", name, c.Name)
				}
			}
		}
	})
}

func TestPodsStayOutOfAMesh(t *testing.T) {
	everyCase(t, func(t *testing.T, _, dir, values string) {
		for name, pod := range podTemplates(render(t, dir, values)) {
			if pod.Labels["sidecar.istio.io/inject"] != "false" || pod.Labels["istio.io/dataplane-mode"] != "none" {
				t.Errorf("%s has the labels %q", name, pod.Labels)
			}
			if mustEnd(name) && pod.Annotations["linkerd.io/inject"] != "disabled" {
				t.Errorf("%s has the annotations %q", name, pod.Annotations)
			}
		}
	})
}

func mustEnd(object string) bool {
	return strings.HasPrefix(object, "Job ") || strings.HasPrefix(object, "Pod ")
}

// Istio prefers the label to the annotation, so the default label would override the user's choice.
func TestOnlyPodsThatKeepRunningCanJoinAMesh(t *testing.T) {
	for values, want := range map[string]string{
		`podLabels: {sidecar.istio.io/inject: "true"}`:      "true none",
		`podAnnotations: {sidecar.istio.io/inject: "true"}`: " none",
		`podLabels: {istio.io/rev: stable}`:                 " none",
		`podLabels: {istio.io/dataplane-mode: ambient}`:     "false ambient",
	} {
		for name, pod := range podTemplates(render(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml,"+valuesFile(t, values))) {
			sidecar, mode := pod.Labels["sidecar.istio.io/inject"], pod.Labels["istio.io/dataplane-mode"]
			if mustEnd(name) && sidecar != "false" || !mustEnd(name) && sidecar+" "+mode != want {
				t.Errorf("%s: %s has the labels %q", values, name, pod.Labels)
			}
		}
	}
}
