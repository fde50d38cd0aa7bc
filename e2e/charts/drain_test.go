package charts_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

// During a drain, external-dns selects no objects and may delete all its records, regardless of other values. A label distinguishes the new
// pods from the old ones.
func TestADrainWithdrawsEverything(t *testing.T) {
	r := render(t, chartDir(t, "webhook"), "testdata/webhook/drain.yaml")
	pod := get[appsv1.Deployment](r, "Deployment", "edge-webhook").Spec.Template
	if pod.Labels["dns.spokedns.io/drain"] != "true" {
		t.Errorf("labels %v", pod.Labels)
	}

	compared := []string{"--source", "--label-filter", "--policy", "--interval", "--events", "--once", "--domain-filter", "--txt-owner-id"}
	got := slices.DeleteFunc(slices.Clone(pod.Spec.Containers[0].Args), func(arg string) bool {
		name, _, _ := strings.Cut(arg, "=")
		return !slices.Contains(compared, name)
	})
	want := []string{
		"--source=ingress", "--label-filter=dns.spokedns.io/drain,!dns.spokedns.io/drain", "--policy=sync",
		"--interval=2s", "--txt-owner-id=spoke-1", "--domain-filter=example.org",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}

	config := get[corev1.ConfigMap](r, "ConfigMap", "edge-webhook").Data["config.yaml"]
	for _, want := range []string{"maxDeleteShare: 1\n", "maxDeleteMin: 5\n", "deleteAfter: 0s\n"} {
		if !strings.Contains(config, want) {
			t.Errorf("the deletion limits could block the drain:\n%s", config)
		}
	}

	expectRejected(t, "webhook", "testdata/webhook/noop.yaml", []wrong{{"drain=true", "would delete those of others"}})
}
