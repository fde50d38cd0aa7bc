package pod

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

func TestArgumentsOmitWhatSelectsThePod(t *testing.T) {
	p := &Pod{args: []string{"--config=c"}}
	given := "--plugin --pod a --write --kubeconfig=k --kube-context x --context y --context=z --wait 3s"
	got := strings.Join(p.Arguments(strings.Fields(given)), " ")
	if want := "--config=c --write --wait 3s"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestProblemOfAPod(t *testing.T) {
	for status, want := range map[string]string{
		`containerStatuses: [{name: c, state: {terminated: {exitCode: 1, reason: Error}}}]`:               "exited with status 1 (Error)",
		`initContainerStatuses: [{name: c, lastState: {terminated: {exitCode: 137, reason: OOMKilled}}}]`: "(OOMKilled)",
		`containerStatuses: [{name: c, ready: true, lastState: {terminated: {exitCode: 1}}}]`:             "is not ready yet",
		`containerStatuses: [{name: c, state: {waiting: {message: secret "token" not found}}}]`:           `start: secret "token" not found`,
		`conditions: [{type: PodScheduled, status: "False", message: Insufficient memory}]`:               "has no node: Insufficient memory",
	} {
		var p corev1.Pod
		if err := yaml.UnmarshalStrict([]byte(status), &p.Status); err != nil {
			t.Fatal(err)
		}
		if got := problemOf(&p).Message; !strings.HasSuffix(got, want) {
			t.Errorf("%s: got %q, want %q", status, got, want)
		}
		fix := problemOf(&p).Fix
		wantMemoryAdvice := strings.Contains(status, "OOMKilled")
		if got := strings.Contains(fix, "memory limit"); got != wantMemoryAdvice {
			t.Errorf("%s: the fix is %q", status, fix)
		}
	}
}
