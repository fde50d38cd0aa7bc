package charts_test

import (
	"os/exec"
	"path/filepath"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/spokedns/spokedns/e2e/stack"
)

// The output of kubectl kustomize must pass the same checks as a Helm release.
func (s server) acceptsKustomizeOverlays(t *testing.T) {
	kubectl, err := stack.Tool("kubectl")
	if err != nil {
		t.Fatal(err)
	}
	program := stack.WebhookProgram(t)
	version := version(t)

	for overlay, want := range map[string]struct{ image, dryRun, priority string }{
		"base":                 {image: "spokedns/webhook:" + version},
		"overlays/development": {image: "registry.example.org/spokedns/webhook:" + version, dryRun: "true"},
		"overlays/production":  {image: "registry.example.org/spokedns/webhook:" + version, priority: "system-cluster-critical"},
	} {
		t.Run(overlay, func(t *testing.T) {
			dir := filepath.Join(stack.Root(), "charts", "kustomize", overlay)
			out, err := exec.CommandContext(t.Context(), kubectl, "kustomize", dir).CombinedOutput()
			if err != nil {
				t.Fatalf("%v:\n%s", err, out)
			}
			r := parsed(t, string(out))
			s.on(t).acceptsObjects(r)
			s.on(t).admitsPods(r)
			config := get[corev1.ConfigMap](r, "ConfigMap", "spokedns-webhook").Data["config.yaml"]
			checkWebhookConfig(t, program, config)

			pod := get[appsv1.Deployment](r, "Deployment", "spokedns-webhook").Spec.Template.Spec
			if got := pod.InitContainers[0].Image; got != want.image {
				t.Errorf("image %s, want %s", got, want.image)
			}
			if got := wordAfter(config, "dryRun: "); got != want.dryRun {
				t.Errorf("dryRun %q, want %q", got, want.dryRun)
			}
			if overlay != "base" {
				got := get[appsv1.Deployment](r, "Deployment", "spokedns-ipcontroller").Spec.Template.Spec.Containers[0].Image
				if got != "registry.example.org/spokedns/ipcontroller:"+version {
					t.Errorf("ipcontroller has the image %s", got)
				}
			}
			if pod.PriorityClassName != want.priority {
				t.Errorf("priority %q, want %q", pod.PriorityClassName, want.priority)
			}
		})
	}
}
