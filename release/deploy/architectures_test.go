package main

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

func parsed[T any](t *testing.T, text string) (value T) {
	t.Helper()
	must(t, yaml.UnmarshalStrict([]byte(text), &value))
	return value
}

func TestImagesFitTheNodesOnWhichThePodsCanRun(t *testing.T) {
	node := func(architecture, taint string) string {
		return "{metadata: {labels: {kubernetes.io/arch: " + architecture + "}}, spec: {taints: [" + taint + "]}},"
	}
	const (
		system   = "{key: CriticalAddonsOnly, effect: NoSchedule}"
		notAMD64 = `{affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution:
			{nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/arch, operator: NotIn, values: [amd64]}]}]}}}}`
	)
	amd64, arm64 := node("amd64", ""), node("arm64", "")
	for name, c := range map[string]struct{ pods, nodes, want string }{
		"equal nodes":          {"{}", amd64 + amd64, "amd64"},
		"mixed nodes":          {"{}", arm64 + amd64, "amd64 arm64"},
		"no node yet":          {"{}", "", "amd64 arm64"},
		"only a system node":   {"{}", node("arm64", system), "amd64 arm64"},
		"also a system node":   {"{}", amd64 + node("arm64", system), "amd64"},
		"a toleration":         {"{tolerations: [{operator: Exists}]}", node("arm64", system), "arm64"},
		"a preference":         {"{}", node("arm64", "{key: spot, effect: PreferNoSchedule}"), "arm64"},
		"a cordoned node":      {"{}", amd64 + node("s390x", "{key: node.kubernetes.io/unschedulable, effect: NoSchedule}"), "amd64 s390x"},
		"a selector":           {"{nodeSelector: {kubernetes.io/arch: arm64}}", amd64 + arm64, "arm64"},
		"a selector, no node":  {"{nodeSelector: {kubernetes.io/arch: arm64}}", amd64, "arm64"},
		"a pool without nodes": {"{nodeSelector: {pool: dns}}", amd64, "amd64 arm64"},
		"an affinity":          {notAMD64, amd64 + arm64, "arm64"},
		"different pods":       {notAMD64 + ", {nodeSelector: {kubernetes.io/arch: amd64}}", amd64 + arm64, "amd64 arm64"},
	} {
		got := architecturesFor(parsed[[]corev1.PodSpec](t, "["+c.pods+"]"), parsed[[]corev1.Node](t, "["+c.nodes+"]"))
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %s", name, got, c.want)
		}
	}
}
