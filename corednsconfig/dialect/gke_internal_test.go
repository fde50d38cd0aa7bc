package dialect

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestGKEMark(t *testing.T) {
	const upstream = "registry.k8s.io/coredns/coredns:v1.13.1"
	marked := map[string]string{"components.gke.io/layer": "addon", "components.gke.io/component-name": "kube-dns"}
	for name, test := range map[string]struct {
		image, configMap string
		annotations      map[string]string
		want             string // "": none
	}{
		"image of the old registry": {
			image:     "gke.gcr.io/coredns:v1.13.1-gke.3",
			configMap: "coredns",
			want:      "image gke.gcr.io/",
		},
		"image of a region's registry": {
			image:     "us-central1-artifactregistry.gcr.io/gke-release/gke-release/coredns:v1.13.1-gke.3@sha256:01",
			configMap: "coredns",
			want:      "image us-central1-",
		},
		"annotated Corefile": {
			image:       upstream,
			configMap:   "coredns",
			annotations: marked,
			want:        "annotation components.gke.io/component-name of ConfigMap kube-system/coredns",
		},
		"self-managed CoreDNS on GKE": {
			image:       upstream,
			configMap:   "coredns",
			annotations: map[string]string{"mine": "yes"},
		},
		"self-managed, private registry": {
			image:     "europe-docker.pkg.dev/gke-release-tools/dns/coredns:v1.13.1",
			configMap: "coredns",
		},
		"self-managed, with stub domains": {image: upstream, configMap: "kube-dns", annotations: marked},
	} {
		t.Run(name, func(t *testing.T) {
			pod := corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system"}, Spec: corev1.PodSpec{
				Containers: []corev1.Container{
					{Name: "metrics", Image: "gke.gcr.io/prometheus-to-sd:v0.11"},
					{Name: "dns", Image: test.image, Args: []string{"-conf", "/c/Corefile"},
						VolumeMounts: []corev1.VolumeMount{{Name: "c", MountPath: "/c"}}},
				},
				Volumes: []corev1.Volume{{Name: "c", VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{
					LocalObjectReference: corev1.LocalObjectReference{Name: test.configMap},
				}}}},
			}}
			f := Facts{ConfigMaps: []corev1.ConfigMap{{ObjectMeta: metav1.ObjectMeta{
				Namespace: "kube-system", Name: test.configMap, Annotations: test.annotations,
			}}}}
			got := f.gkeMark(pod)
			isUnwanted := test.want == "" && got != ""
			if isUnwanted || !strings.HasPrefix(got, test.want) {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}
