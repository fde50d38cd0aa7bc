package charts_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
)

// The pod of helm test has the webhook's identity, files and providers, but is not selected as one of its pods.
func TestHelmTestRunsLikeTheWebhook(t *testing.T) {
	for _, values := range []string{"full", "providers"} {
		r := render(t, chartDir(t, "webhook"), "testdata/webhook/"+values+".yaml")
		deployment := all[appsv1.Deployment](r, "Deployment")[0]
		pod := deployment.Spec.Template
		test := get[corev1.Pod](r, "Pod", deployment.Name+"-test")
		webhook := pod.Spec.InitContainers[len(pod.Spec.InitContainers)-1]
		doctor := test.Spec.Containers[0]
		// Only these labels differ in the pod of the test.
		pod.Labels["app.kubernetes.io/name"] = "spokedns-webhook-check"
		pod.Labels["sidecar.istio.io/inject"] = "false"

		const mainContainers = 2 // the webhook and external-dns
		otherContainers := len(pod.Spec.InitContainers) + len(pod.Spec.Containers) - mainContainers
		want := []any{
			append([]string{"doctor", "--write"}, webhook.Args...), webhook.Env, webhook.VolumeMounts, pod.Labels,
			pod.Spec.ServiceAccountName, pod.Spec.Volumes, otherContainers,
		}
		got := []any{
			doctor.Args, doctor.Env, doctor.VolumeMounts, test.Labels,
			test.Spec.ServiceAccountName, test.Spec.Volumes, len(test.Spec.InitContainers),
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: -want +got\n%s", values, diff)
		}
	}
}

// A Secret that the release creates is not reported as missing, and its old content blocks no upgrade.
func TestTheCheckKnowsTheSecretsOfTheRelease(t *testing.T) {
	for _, set := range []string{
		`extraObjects=[{"apiVersion":"v1","kind":"Secret","metadata":{"name":"tsig"}}]`,
		`externalSecrets=[{"name":"tsig","secretStoreRef":{"name":"s"},"data":[{"secretKey":"k","remoteRef":{"key":"x"}}]}]`,
	} {
		r := render(t, chartDir(t, "webhook"), "testdata/webhook/least.yaml", "--set-json", set)
		env := get[batchv1.Job](r, "Job", "edge-webhook-check").Spec.Template.Spec.Containers[0].Env
		if diff := cmp.Diff([]corev1.EnvVar{{Name: "SECRET_MOUNTS"}, {Name: "CHECK_ACCESS", Value: "warn"}}, env[:2]); diff != "" {
			t.Errorf("%s: -want +got\n%s", set, diff)
		}
	}
}

// Without a cluster, as in Argo CD, every release may be an existing one, whose objects must keep their names.
func TestLongReleasesKeepTheirNames(t *testing.T) {
	const maxReleaseName = 53 // Helm's limit
	long := strings.Repeat("x", maxReleaseName)
	// kept is how many characters of the release's name a chart uses.
	for chart, kept := range map[string]int{
		"webhook": 42, "ipcontroller": 37, "central-dns": 33, "corednsconfig": 31, "nameserver": 31, "zonecontroller": 31,
	} {
		text, err := template(t, long, namespace, chartDir(t, chart), "--values", "testdata/"+chart+"/least.yaml")
		if err != nil {
			t.Fatal(err)
		}
		want := "Service " + long[:kept] + "-" + chart
		got := parsed(t, text).kinds()
		if !slices.Contains(got, want) {
			t.Errorf("no %s among %q", want, got)
		}
	}
}
